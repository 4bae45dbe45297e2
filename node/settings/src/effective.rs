//! Converts the effective values to the node's `Settings`.

use std::path::PathBuf;
use std::time::Duration;

use vigil_crdt_object_store::{S3, StoreLocation};
use vigil_data_dir::KeyFiles;
use vigil_gossip_libp2p::{Discovery, LaneChoice};
use vigil_metrics::writer::WriterSettings;
use vigil_model::{Class, ClassSet};
use vigil_net::Network;

use super::{Loaded, Value};
use crate::ambiguous_age::NEVER;
use crate::typed::{
    Audit, BackupSettings, BootstrapSettings, ColdStorageSettings, CompactionMode, Compression, HeaderPruning, Index,
    JoinSettings, LakeSettings, Peers, PrivacySettings, QuerySettings, Settings, Storage, Sync, Tls, WhenFull,
};

/// Looks up the value at a setting path.
type At<'a> = dyn Fn(&str) -> &'a Value + 'a;

impl Loaded {
    /// Builds the node's settings. Call this only if there are no errors.
    pub fn settings(&self) -> Settings {
        let at = |path: &str| &self.values.get(path).expect("every setting has at least its default").value;
        let (mut fleet, _) = crate::fleet::read(&self.sections);
        if self.delegates_all {
            fleet.delegate_all();
        }
        if !fleet.enabled {
            fleet.delegate = crate::fleet::Delegation::default();
        }
        Settings {
            data_dir: path_of(at("data_dir")),
            http: address_of(at("http")),
            listen: address_of(at("listen")),
            name: at("name").to_string().trim_matches('"').to_owned(),
            site: at("site").to_string().trim_matches('"').to_owned(),
            insecure_http: *at("insecure_http") == Value::Flag(true),
            connections: usize::try_from(number_of(at("limits.connections"))).unwrap_or(usize::MAX),
            requests_per_token: number_of(at("limits.requests_per_token")),
            requests_per_address: number_of(at("limits.requests_per_address")),
            tls: tls(&at),
            certificate_warning: Duration::from_millis(number_of(at("certificates.warn_before"))),
            assistant: crate::assistant::settings(&self.values),
            backup: backup(&at),
            backup_store: S3 {
                endpoint: text_of(at("backup.endpoint")).unwrap_or_default(),
                region: text_of(at("backup.region")).unwrap_or_default(),
            },
            checks: crate::checks::settings(&self.values, fleet.delegate),
            public_url: at("web.public_url").to_string().parse().ok(),
            trusted_proxies: list_of(at("web.trusted_proxies"))
                .iter()
                .flatten()
                .flat_map(|item| Network::parse_exception(item))
                .collect(),
            status_page: crate::status_page::listener(&self.values),
            second_factor_required: at("accounts.second_factor").to_string() == "required",
            max_offline: age_of(at("accounts.max_offline")),
            outbound: self.outbound.clone(),
            peers: peers(&at),
            join: JoinSettings {
                ticket_file: file_of(at("join.ticket_file")),
                secret_file: file_of(at("join.secret_file")),
                restricted_secret_file: file_of(at("join.restricted_secret_file")),
                urls: list_of(at("join.url")).unwrap_or_default(),
                founder: text_of(at("join.founder")),
                rejoin: flag_of(at("join.rejoin")),
                edge: at("profile").to_string() == "edge",
            },
            bootstrap: BootstrapSettings {
                admin: text_of(at("bootstrap.admin")).zip(file_of(at("bootstrap.admin_password_file"))),
                tokens_file: file_of(at("bootstrap.tokens_file")),
                closed: flag_of(at("bootstrap.closed")),
            },
            storage: Storage {
                sync: if at("storage.sync").to_string() == "interval" { Sync::Interval } else { Sync::Always },
                interval_ms: number_of(at("storage.sync_interval")),
                max_disk: Some(at("storage.max_disk")).filter(|value| **value != Value::None).map(number_of),
                when_full: match at("storage.when_full").to_string().as_str() {
                    "drop_peers" => WhenFull::DropPeers,
                    "drop_replicated" => WhenFull::DropReplicated,
                    _ => WhenFull::Refuse,
                },
                peer_age: age_of(at("storage.peer_age")),
                merge_ms: number_of(at("storage.merge_interval")),
                compaction: match at("storage.compaction").to_string().as_str() {
                    "always" => CompactionMode::Always,
                    "never" => CompactionMode::Never,
                    _ => CompactionMode::Auto,
                },
                prune_after: age_of(at("storage.prune_headers_after")).unwrap_or(NEVER),
                header_pruning: flag_of(at("storage.prune_headers")).then(|| HeaderPruning {
                    copies: usize::try_from(number_of(at("storage.header_copies"))).unwrap_or(usize::MAX),
                }),
                min_free: number_of(at("storage.min_free")),
                reserve: number_of(at("storage.reserve")),
                restricted_quota: number_of(at("storage.restricted_quota")),
                cache: number_of(at("storage.cache")),
                keys: KeyFiles {
                    key: file_of(at("storage.encryption.key_file")),
                    old: file_of(at("storage.encryption.old_key_file")),
                },
            },
            cold_storage: cold_storage(&at),
            lake: lake(&at),
            retention: super::sections::retention(&self.sections).0,
            fleet,
            index: Index {
                commit_ms: number_of(at("index.commit_interval")),
                memory: number_of(at("index.memory")).min(Index::MEMORY_MAX),
            },
            rules_memory: number_of(at("rules.memory")),
            query: QuerySettings {
                concurrency: usize::try_from(number_of(at("query.concurrency"))).unwrap_or(usize::MAX),
                max_bytes: number_of(at("query.max_bytes")),
                memory: if let Value::Size(bytes) = at("query.memory") { Some(*bytes) } else { None },
                threads: usize::try_from(number_of(at("query.threads"))).unwrap_or(usize::MAX),
                remote: flag_of(at("query.remote")),
                holder_timeout_ms: number_of(at("query.holder_timeout")),
                slow_ms: number_of(at("query.slow")),
            },
            metrics: metrics(&at),
            executor_socket: path_of(at("actions.socket")),
            audit: Audit {
                checkpoint_ms: number_of(at("audit.checkpoint_every")),
                scrub_every_ms: number_of(at("audit.scrub_every")),
                queries: match at("audit.queries").to_string().as_str() {
                    "off" => vigil_backend::AuditedQueries::Off,
                    "all" => vigil_backend::AuditedQueries::All,
                    _ => vigil_backend::AuditedQueries::Exports,
                },
            },
            privacy: PrivacySettings {
                deadline_ms: number_of(at("privacy.deadline")),
                late_ms: number_of(at("privacy.late_window")),
            },
        }
    }
}

pub(super) fn path_of(value: &Value) -> PathBuf {
    let Value::Path(path) = value else { unreachable!("the table says that this is a path") };
    path.clone()
}

/// Returns the path of a setting that may be `none`.
pub(super) fn file_of(value: &Value) -> Option<PathBuf> {
    Some(value).filter(|value| **value != Value::None).map(path_of)
}

/// Returns a text unless it is empty.
pub(super) fn text_of(value: &Value) -> Option<String> {
    match value {
        Value::Text(text) if !text.is_empty() => Some(text.clone()),
        _ => None,
    }
}

pub(super) fn flag_of(value: &Value) -> bool {
    *value == Value::Flag(true)
}

/// Returns the items, or `None` if the value is a single keyword.
fn list_of(value: &Value) -> Option<Vec<String>> {
    match value {
        Value::List(items) => Some(items.clone()),
        _ => None,
    }
}

fn tls(at: &At<'_>) -> Tls {
    match (at("tls_cert"), at("tls_key")) {
        (Value::Path(cert), Value::Path(key)) => Tls::Files { cert: cert.clone(), key: key.clone() },
        _ if flag_of(at("tls")) => Tls::Generated,
        _ => Tls::Off,
    }
}

fn backup(at: &At<'_>) -> Option<BackupSettings> {
    Some(BackupSettings {
        // Without a slash at its end, a URL is the parent of its backups.
        to: file_of(at("backup.to"))?.components().as_path().to_owned(),
        every: Duration::from_millis(number_of(at("backup.every"))),
        keep: usize::try_from(number_of(at("backup.keep"))).unwrap_or(usize::MAX),
    })
}

fn peers(at: &At<'_>) -> Peers {
    Peers {
        discovery: Discovery {
            mdns: flag_of(at("peers.mdns")),
            kademlia: flag_of(at("peers.kademlia")),
            relay: flag_of(at("peers.relay")),
            gossipsub: flag_of(at("peers.gossipsub")),
        },
        bandwidth: Some(at("peers.bandwidth")).filter(|value| **value != Value::None).map(number_of),
        compression: match at("peers.compression").to_string().as_str() {
            "best" => Compression::Best,
            _ => Compression::Fast,
        },
        pull_transport: match at("peers.pull_transport").to_string().as_str() {
            "streams" => LaneChoice::Streams,
            "bulk" => LaneChoice::Bulk,
            _ => LaneChoice::Auto,
        },
        classes: classes_of(at("peers.classes")),
        nodes: list_of(at("peers.nodes")),
        advertise: list_of(at("peers.advertise")),
    }
}

fn cold_storage(at: &At<'_>) -> ColdStorageSettings {
    let text = |path| at(path).to_string().trim_matches('"').to_owned();
    let age = |path| Duration::from_millis(number_of(at(path)));
    ColdStorageSettings {
        location: StoreLocation {
            to: text("archive.to"),
            s3: S3 { endpoint: text("archive.endpoint"), region: text("archive.region") },
        },
        classes: classes_of(at("archive.classes")).without(ClassSet::ALWAYS),
        after: age("archive.after"),
        keep_local: age_of(at("archive.keep_local")).unwrap_or(NEVER),
        keep: age_of(at("archive.keep")).filter(|keep| !keep.is_zero()),
        object_size: number_of(at("archive.object_size")),
        cache: number_of(at("archive.cache")),
        in_every_query: at("archive.query").to_string() == "always",
        query_budget: number_of(at("archive.query_budget")),
        query_wait: age("archive.query_wait"),
        old_versions_expire: *at("archive.old_versions_expire") == Value::Flag(true),
    }
}

fn lake(at: &At<'_>) -> LakeSettings {
    let text = |path| text_of(at(path)).unwrap_or_default();
    let exportable = ClassSet::one(Class::Logs).with(Class::Traces);
    LakeSettings {
        location: StoreLocation {
            to: text("lake.to"),
            s3: S3 { endpoint: text("lake.endpoint"), region: text("lake.region") },
        },
        classes: classes_of(at("lake.classes")).common(exportable),
        interval: Duration::from_millis(number_of(at("lake.interval"))),
        old_versions_expire: *at("lake.old_versions_expire") == Value::Flag(true),
    }
}

fn metrics(at: &At<'_>) -> WriterSettings {
    let count = |path| usize::try_from(number_of(at(path))).unwrap_or(usize::MAX);
    WriterSettings {
        series_max: count("metrics.max_series"),
        labels_max: count("metrics.max_labels"),
        label_name_bytes_max: count("metrics.max_label_name"),
        label_value_bytes_max: count("metrics.max_label_value"),
        resource_labels: list_of(at("metrics.resource_labels")).unwrap_or_default(),
        replica_labels: list_of(at("metrics.replica_labels")).unwrap_or_default(),
    }
}

/// Returns an age, unless it is `none` or ambiguous.
fn age_of(value: &Value) -> Option<Duration> {
    if let Value::Duration(age) = value { Some(*age) } else { None }
}

fn classes_of(value: &Value) -> ClassSet {
    let named = |names: &[String]| Class::ALL.into_iter().filter(|class| names.contains(&class.to_string())).collect();
    match value {
        Value::List(names) => ClassSet::ALWAYS.union(named(names)),
        Value::Text(word) if word == "none" => ClassSet::ALWAYS,
        _ => ClassSet::ALL,
    }
}

pub(super) fn address_of(value: &Value) -> std::net::SocketAddr {
    let Value::Address(address) = value else { unreachable!("the table says that this is an address") };
    *address
}

/// Returns a size in bytes, a duration in milliseconds, or a count.
pub(super) fn number_of(value: &Value) -> u64 {
    match value {
        Value::Size(n) | Value::Count(n) => *n,
        Value::Duration(span) | Value::AmbiguousDuration(_, span) => {
            u64::try_from(span.as_millis()).unwrap_or(u64::MAX)
        }
        _ => unreachable!("the table says that this is a number"),
    }
}
