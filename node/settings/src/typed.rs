//! A node's typed settings and their defaults, resolved from files, environment and flags.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use vigil_backend::PublicUrl;
use vigil_crdt_object_store::{S3, StoreLocation};
use vigil_data_dir::KeyFiles;
use vigil_fate::rules::Rules;
use vigil_gossip_libp2p::{Discovery, LaneChoice};
use vigil_model::ClassSet;
use vigil_net::Network;

/// When events are acknowledged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Sync {
    /// After the fsync.
    #[default]
    Always,
    /// After the write; the fsync follows within `interval_ms`.
    Interval,
}

/// What happens near `storage.max_disk`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum WhenFull {
    /// Refuse ingest at the limit, and do nothing before it.
    #[default]
    Refuse,
    /// Drop other nodes' oldest data that a member has confirmed. If there is none, behave like `Refuse`.
    DropPeers,
    /// Do the same, and then drop this node's oldest data that peers have replicated. If there is none, behave like `Refuse`.
    DropReplicated,
}

/// All settings of a running node.
#[derive(Clone, Debug, PartialEq)]
pub struct Settings {
    /// Directory for the log, the index and the key.
    pub data_dir: PathBuf,
    /// HTTP listen address.
    pub http: SocketAddr,
    /// UDP listen address for peers. The bulk lane uses the next port.
    pub listen: SocketAddr,
    /// The node's name. If empty, the stored name is used, or else one is generated.
    pub name: String,
    /// The name of its site; empty if it is a site of its own.
    pub site: String,
    /// Serve plain HTTP beyond loopback.
    pub insecure_http: bool,
    /// `limits.connections`: maximum number of open HTTP connections.
    pub connections: usize,
    /// `limits.requests_per_token`, in a second.
    pub requests_per_token: u64,
    /// `limits.requests_per_address`, in a second.
    pub requests_per_address: u64,
    /// TLS mode of the HTTP server.
    pub tls: Tls,
    /// `certificates.warn_before`
    pub certificate_warning: Duration,
    /// Scheduled backups; `None` without `backup.to`.
    pub backup: Option<BackupSettings>,
    /// `backup.endpoint` and `backup.region`, which also apply to backups on request.
    pub backup_store: S3,
    /// `web.public_url`
    pub public_url: Option<PublicUrl>,
    /// `web.trusted_proxies`
    pub trusted_proxies: Vec<Network>,
    /// `status_page.*`
    pub status_page: Option<crate::StatusPageListener>,
    /// `accounts.second_factor`
    pub second_factor_required: bool,
    /// `accounts.max_offline`
    pub max_offline: Option<Duration>,
    /// The proxy and certificate authorities for outside services.
    pub outbound: vigil_client::Outbound,
    /// The language model.
    pub assistant: vigil_assistant::ModelSettings,
    pub peers: Peers,
    /// How the node joins a cluster at its start.
    pub join: JoinSettings,
    /// The first credentials of a cluster.
    pub bootstrap: BootstrapSettings,
    pub storage: Storage,
    /// Cold storage for old bodies.
    pub cold_storage: ColdStorageSettings,
    /// The export to Delta tables.
    pub lake: LakeSettings,
    /// `retention`: how long events are kept. Reloaded while the node runs.
    pub retention: Rules,
    /// `fleet`: what fleet settings may do here. Reloaded while the node runs.
    pub fleet: crate::fleet::FleetSettings,
    pub index: Index,
    pub query: QuerySettings,
    /// `metrics.*`: which samples the node takes in.
    pub metrics: vigil_metrics::writer::WriterSettings,
    /// `checks.*`
    pub checks: crate::CheckSettings,
    /// `actions.socket`
    pub executor_socket: PathBuf,
    /// Checkpoints and integrity scans of the log.
    pub audit: Audit,
    /// `rules.memory`: bytes for the counts of window rules.
    pub rules_memory: u64,
    /// Erasure settings.
    pub privacy: PrivacySettings,
}

/// `join.*`
#[derive(Clone, Debug, PartialEq)]
pub struct JoinSettings {
    /// `join.ticket_file`
    pub ticket_file: Option<PathBuf>,
    /// `join.secret_file`
    pub secret_file: Option<PathBuf>,
    /// `join.restricted_secret_file`
    pub restricted_secret_file: Option<PathBuf>,
    /// `join.url`
    pub urls: Vec<String>,
    /// `join.founder`
    pub founder: Option<String>,
    /// `join.rejoin`
    pub rejoin: bool,
    /// Whether `profile` is `edge`. A node that joins with the secret is admitted with its own profile.
    pub edge: bool,
}

/// `bootstrap.*`
#[derive(Clone, Debug, PartialEq)]
pub struct BootstrapSettings {
    /// `bootstrap.admin` and `bootstrap.admin_password_file`
    pub admin: Option<(String, PathBuf)>,
    /// `bootstrap.tokens_file`
    pub tokens_file: Option<PathBuf>,
    /// `bootstrap.closed`
    pub closed: bool,
}

/// `backup.*`
#[derive(Clone, Debug, PartialEq)]
pub struct BackupSettings {
    /// `backup.to`: the directory that holds the backups, or the URL of a bucket.
    pub to: PathBuf,
    /// `backup.every`
    pub every: Duration,
    /// `backup.keep`: number of backups to keep.
    pub keep: usize,
}

/// `privacy.*`
#[derive(Clone, Debug, PartialEq)]
pub struct PrivacySettings {
    /// `privacy.deadline`: milliseconds within which every member should have erased.
    pub deadline_ms: u64,
    /// `privacy.late_window`: milliseconds for which a filter is kept; 0 for not at all.
    pub late_ms: u64,
}

/// `tls`, `tls_cert`, `tls_key`
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Tls {
    /// Plain HTTP.
    #[default]
    Off,
    /// HTTPS with a certificate that the node generates and stores in its data directory.
    Generated,
    /// HTTPS with these PEM files.
    Files {
        /// The certificate, followed by any intermediate certificates.
        cert: PathBuf,
        /// The private key.
        key: PathBuf,
    },
}

/// How new events are compressed for peers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Compression {
    /// They are sent as they are stored.
    Fast,
    /// They are encoded again, and compressed against the earlier ones.
    Best,
}

/// `peers.*`
#[derive(Clone, Debug, PartialEq)]
pub struct Peers {
    /// `peers.mdns`, `peers.kademlia`, `peers.relay`, `peers.gossipsub`
    pub discovery: Discovery,
    /// `peers.bandwidth`: maximum bytes per second sent to all peers combined.
    pub bandwidth: Option<u64>,
    /// `peers.compression`
    pub compression: Compression,
    /// `peers.pull_transport`
    pub pull_transport: LaneChoice,
    /// `peers.classes`: classes whose bodies this node fetches. Always includes those that every node replicates.
    pub classes: ClassSet,
    /// `peers.nodes`: nodes whose bodies are fetched, by name or id prefix. `None` means all.
    pub nodes: Option<Vec<String>>,
    /// `peers.advertise`: the `host:port` addresses written in tickets. `None` uses the detected ones.
    pub advertise: Option<Vec<String>>,
}

/// `storage.*`
#[derive(Clone, Debug, PartialEq)]
pub struct Storage {
    /// `storage.sync`
    pub sync: Sync,
    /// `storage.sync_interval`: milliseconds between fsyncs when `sync` is `interval`.
    pub interval_ms: u64,
    /// `storage.max_disk`: bytes of log and index beyond which ingest is refused.
    pub max_disk: Option<u64>,
    /// `storage.when_full`
    pub when_full: WhenFull,
    /// `storage.peer_age`
    pub peer_age: Option<Duration>,
    /// `storage.merge_interval`, in milliseconds.
    pub merge_ms: u64,
    /// `storage.compaction`
    pub compaction: CompactionMode,
    /// `storage.prune_headers_after`
    pub prune_after: Duration,
    /// Set if `storage.prune_headers` is.
    pub header_pruning: Option<HeaderPruning>,
    /// `storage.min_free`: minimum free disk space in bytes.
    pub min_free: u64,
    /// `storage.reserve`: bytes of control and audit records that a full node still writes.
    pub reserve: u64,
    /// `storage.restricted_quota`: bytes of control records that are accepted from one restricted member.
    pub restricted_quota: u64,
    /// `storage.cache`: bytes of cached file blocks and packs.
    pub cache: u64,
    /// `storage.encryption`
    pub keys: KeyFiles,
}

/// `storage.compaction`
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CompactionMode {
    /// Like `Always`, unless an earlier release created the data directory.
    Auto,
    Always,
    Never,
}

/// When the headers of deleted events are pruned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HeaderPruning {
    /// `storage.header_copies`
    pub copies: usize,
}

/// `archive.*`
#[derive(Clone, Debug, PartialEq)]
pub struct ColdStorageSettings {
    /// `archive.to`, `archive.endpoint`, `archive.region`. Cold storage is disabled while the first is empty.
    pub location: StoreLocation,
    /// `archive.classes`
    pub classes: ClassSet,
    /// `archive.after`: age at which events are copied to cold storage.
    pub after: Duration,
    /// `archive.keep_local`: age at which they are removed from the local disk.
    pub keep_local: Duration,
    /// `archive.keep`: age at which they expire. `None` means never.
    pub keep: Option<Duration>,
    /// `archive.object_size`: size of an object in bytes.
    pub object_size: u64,
    /// `archive.cache`: size in bytes of the cache for fetched data.
    pub cache: u64,
    /// `archive.query: always`: queries read cold storage without asking for it.
    pub in_every_query: bool,
    /// `archive.query_budget`: the bytes that such a query may read.
    pub query_budget: u64,
    /// `archive.query_wait`: how long it may wait for them.
    pub query_wait: Duration,
    /// `archive.old_versions_expire`
    pub old_versions_expire: bool,
}

/// `lake.*`
#[derive(Clone, Debug, PartialEq)]
pub struct LakeSettings {
    /// `lake.to`, `lake.endpoint`, `lake.region`. Nothing is exported while the first is empty.
    pub location: StoreLocation,
    /// `lake.classes`. Never one that holds accounts, tokens or documents.
    pub classes: ClassSet,
    /// `lake.interval`
    pub interval: Duration,
    /// `lake.old_versions_expire`
    pub old_versions_expire: bool,
}

/// `index.*`
#[derive(Clone, Debug, PartialEq)]
pub struct Index {
    /// `index.commit_interval`: milliseconds between commits of the index.
    pub commit_ms: u64,
    /// `index.memory`: memory of the index writer, in bytes.
    pub memory: u64,
}

/// `audit.*`
#[derive(Clone, Debug, PartialEq)]
pub struct Audit {
    /// `audit.checkpoint_every`: milliseconds between checkpoints of this node's logs.
    pub checkpoint_ms: u64,
    /// `audit.scrub_every`: duration in milliseconds of one background scan of the whole log; 0 disables it.
    pub scrub_every_ms: u64,
    /// `audit.queries`: which requests for events are audited.
    pub queries: vigil_backend::AuditedQueries,
}

/// `query.*`
#[derive(Clone, Debug, PartialEq)]
pub struct QuerySettings {
    /// `query.concurrency`: maximum number of concurrent queries.
    pub concurrency: usize,
    /// `query.max_bytes`: uncompressed bytes that one query may read.
    pub max_bytes: u64,
    /// `query.memory`: bytes that all running queries may hold together; `None` derives it from the machine.
    pub memory: Option<u64>,
    /// `query.threads`: size of the thread pool shared by all queries; 0 means one per core.
    pub threads: usize,
    /// `query.remote`: whether other members are asked for the events that this node does not hold.
    pub remote: bool,
    /// `query.holder_timeout`: milliseconds after which another holder is asked as well.
    pub holder_timeout_ms: u64,
    /// `query.slow`: threshold in milliseconds for logging a query as slow; 0 disables it.
    pub slow_ms: u64,
}

impl Default for Peers {
    fn default() -> Peers {
        let discovery = Discovery::default();
        let pull_transport = LaneChoice::default();
        Peers {
            discovery,
            bandwidth: None,
            compression: Compression::Fast,
            pull_transport,
            classes: ClassSet::ALL,
            nodes: None,
            advertise: None,
        }
    }
}

impl Storage {
    /// Returns the disk limit if the node drops data to stay within it.
    pub fn drop_replicated_limit(&self) -> Option<u64> {
        if self.when_full == WhenFull::DropReplicated { self.max_disk } else { None }
    }

    /// Returns the disk limit if the node drops only other nodes' data to stay within it.
    pub fn drop_peers_limit(&self) -> Option<u64> {
        if self.when_full == WhenFull::DropPeers { self.max_disk } else { None }
    }

    /// Whether the node keeps only the newest data of other nodes.
    pub fn limits_peers(&self) -> bool {
        self.peer_age.is_some() || self.drops_when_full()
    }

    /// Whether the node drops data to stay within `max_disk`.
    pub fn drops_when_full(&self) -> bool {
        self.drop_replicated_limit().or(self.drop_peers_limit()).is_some()
    }
}

impl Default for Storage {
    fn default() -> Storage {
        Storage {
            sync: Sync::Always,
            interval_ms: 1_000,
            max_disk: None,
            when_full: WhenFull::Refuse,
            compaction: CompactionMode::Auto,
            prune_after: Duration::from_secs(30 * 86_400),
            header_pruning: None,
            peer_age: None,
            merge_ms: 300_000,
            min_free: 64 << 20,
            reserve: 256 << 20,
            restricted_quota: 64 << 20,
            cache: 64 << 20,
            keys: KeyFiles::default(),
        }
    }
}

impl Index {
    /// The most that an index writer can use, since it addresses its memory with 32 bits.
    pub const MEMORY_MAX: u64 = 4_000 << 20;
}

impl Default for Index {
    fn default() -> Index {
        Index { commit_ms: 1_000, memory: 64 << 20 }
    }
}

impl Default for Audit {
    fn default() -> Audit {
        Audit { checkpoint_ms: 24 * 3_600_000, scrub_every_ms: 7 * 86_400_000, queries: Default::default() }
    }
}

impl Default for QuerySettings {
    fn default() -> QuerySettings {
        QuerySettings {
            concurrency: 16,
            max_bytes: 64 << 30,
            memory: None,
            threads: 0,
            remote: true,
            holder_timeout_ms: 5_000,
            slow_ms: 1_000,
        }
    }
}
