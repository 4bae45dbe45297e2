//! The table of all settings: path, kind, default and help. Validation, environment variables, `config show`,
//! `config init` and docs/reference/settings.md all use it.

use vigil_backend::limits::CONNECTIONS_MAX;

use super::kind::Kind;

/// One setting.
#[derive(Debug)]
pub struct Setting {
    /// Dotted path in the file, such as `storage.sync`.
    pub path: &'static str,
    /// Type and bounds of the value.
    pub(crate) kind: Kind,
    /// The default as text. If empty, [`super::default_text`] determines it.
    pub(crate) default: &'static str,
    /// Help text of one or two sentences.
    pub(crate) help: &'static str,
}

const MIB: u64 = 1 << 20;
const TIB: u64 = 1 << 40;
const YEAR_MS: u64 = 366 * 24 * 3_600_000;
/// Maximum number of addresses in a ticket.
const ADVERTISED_MAX: usize = 4;

/// Former and current paths of renamed settings. The former path, with its variable and flag, is still accepted but
/// never shown.
pub(crate) const RENAMED: &[(&str, &str)] = &[("peers.lane", "peers.pull_transport")];

/// All settings, in the order of the file.
pub const SETTINGS: &[Setting] = &[
    Setting { path: "data_dir", kind: Kind::Path, default: "", help: "Directory for the log, the index and the key." },
    Setting {
        path: "profile",
        kind: Kind::Word(&["full", "edge"]),
        default: "full",
        help: "Defaults for unset options. An edge node stores only the events that it ingests, within \
            storage.max_disk.",
    },
    Setting {
        path: "http",
        kind: Kind::Address,
        default: "127.0.0.1:8080",
        help: "HTTP listen address. Beyond loopback it needs tls, or insecure_http.",
    },
    Setting {
        path: "listen",
        kind: Kind::Address,
        default: "0.0.0.0:7701",
        help: "Listen address for peers (UDP). The bulk lane listens on the next port.",
    },
    Setting {
        path: "name",
        kind: Kind::Text(64),
        default: "",
        help: "The node's name. If empty, the stored name is used, or else one is generated.",
    },
    Setting {
        path: "site",
        kind: Kind::Text(63),
        default: "",
        help: "The name of the place where the node runs, such as a data centre. Placement spreads copies over sites. \
            If empty, the node is a site of its own.",
    },
    Setting {
        path: "insecure_http",
        kind: Kind::Flag,
        default: "false",
        help: "Serve plain HTTP beyond loopback: anyone on the network path can read events and tokens.",
    },
    Setting {
        path: "tls",
        kind: Kind::Flag,
        default: "false",
        help: "Serve HTTPS with a certificate that the node generates and stores; clients pin its fingerprint.",
    },
    Setting {
        path: "tls_cert",
        kind: Kind::PathOrNone,
        default: "none",
        help: "Serve HTTPS with this certificate (PEM, followed by any intermediate certificates). A renewed one is loaded \
            without a restart.",
    },
    Setting { path: "tls_key", kind: Kind::PathOrNone, default: "none", help: "The private key of tls_cert (PEM)." },
    Setting {
        path: "filters.meaning",
        kind: Kind::Word(&["auto", "search", "literal"]),
        default: "auto",
        help: "Whether the filters of pipelines and retention mean what they do in a search, or test only stored fields. \
            `auto` means `search`, except in a data directory that an earlier release created.",
    },
    Setting {
        path: "certificates.warn_before",
        kind: Kind::Duration(0, YEAR_MS),
        default: "21d",
        help: "How long before a listener's certificate expires the node warns and opens an incident.",
    },
    Setting {
        path: "web.public_url",
        kind: Kind::PublicUrl,
        default: "none",
        help: "The address that people open, with a proxy's path prefix. Links, cookies, redirects and origin checks \
            use it.",
    },
    Setting {
        path: "web.trusted_proxies",
        kind: Kind::Networks(64),
        default: "none",
        help: "Proxies whose X-Forwarded-For header names the client, for limits and audit events.",
    },
    Setting {
        path: "status_page.listen",
        kind: Kind::AddressOrNone,
        default: "none",
        help: "A listen address that serves the published status pages and nothing else.",
    },
    Setting {
        path: "status_page.tls_cert",
        kind: Kind::PathOrNone,
        default: "none",
        help: "Serve HTTPS at status_page.listen with this certificate (PEM). A renewed one is loaded without a restart.",
    },
    Setting {
        path: "status_page.tls_key",
        kind: Kind::PathOrNone,
        default: "none",
        help: "The private key of status_page.tls_cert (PEM).",
    },
    Setting {
        path: "accounts.second_factor",
        kind: Kind::Word(&["optional", "required"]),
        default: "optional",
        help: "Whether a local account needs more than its password to sign in on this node.",
    },
    Setting {
        path: "accounts.max_offline",
        kind: Kind::AgeOrNone(10_000, YEAR_MS),
        default: "none",
        help: "After this long without word from another full member, the node refuses tokens and users, which \
            may have been revoked. It still accepts events.",
    },
    Setting {
        path: "peers.advertise",
        kind: Kind::Addresses("auto", ADVERTISED_MAX),
        default: "auto",
        help: "Up to four addresses at which peers reach this node, as written in tickets. auto uses this machine's \
            addresses.",
    },
    Setting {
        path: "peers.bandwidth",
        kind: Kind::SizeOrNone(16 << 10, TIB),
        default: "none",
        help: "Maximum bytes per second sent to all peers combined.",
    },
    Setting {
        path: "peers.compression",
        kind: Kind::Word(&["fast", "best"]),
        default: "fast",
        help: "How new events are compressed for peers: with the least CPU time, or into the fewest bytes. A peer that \
            catches up always gets the fewest.",
    },
    Setting {
        path: "peers.pull_transport",
        kind: Kind::Word(&["auto", "streams", "bulk"]),
        default: "auto",
        help: "Transport for large block ranges: whichever measures best, streams only, or the bulk lane for lossy \
            links.",
    },
    Setting {
        path: "peers.classes",
        kind: Kind::Words(&["all", "none"], &["logs", "metrics", "traces"]),
        default: "all",
        help: "Classes whose bodies are fetched from other nodes. Control, audit and findings always are.",
    },
    Setting {
        path: "peers.nodes",
        kind: Kind::Names("all", 64),
        default: "all",
        help: "Nodes whose bodies are fetched, by name or id prefix.",
    },
    Setting {
        path: "peers.mdns",
        kind: Kind::Flag,
        default: "false",
        help: "Find members on the local network by multicast DNS.",
    },
    Setting {
        path: "peers.kademlia",
        kind: Kind::Flag,
        default: "false",
        help: "Find addresses of members by asking members (Kademlia); for many nodes whose addresses change.",
    },
    Setting {
        path: "peers.relay",
        kind: Kind::Flag,
        default: "false",
        help: "Relay for members behind NAT, use members as relays, and try to punch holes.",
    },
    Setting {
        path: "peers.gossipsub",
        kind: Kind::Flag,
        default: "false",
        help: "Announce through a gossipsub mesh too; for more than about twenty nodes.",
    },
    Setting {
        path: "join.ticket_file",
        kind: Kind::PathOrNone,
        default: "none",
        help: "File with a ticket. A node that is in no cluster yet joins with it before it serves; \
            VIGIL_JOIN_TICKET may hold the ticket itself.",
    },
    Setting {
        path: "join.secret_file",
        kind: Kind::PathOrNone,
        default: "none",
        help: "File with a random secret of at least 32 characters. This node admits every node that has it, and \
            joins with it through join.url.",
    },
    Setting {
        path: "join.restricted_secret_file",
        kind: Kind::PathOrNone,
        default: "none",
        help: "File with another such secret, which admits only restricted members. A node without join.secret_file \
            joins with it through join.url.",
    },
    Setting {
        path: "join.url",
        kind: Kind::Urls(256),
        default: "none",
        help: "HTTP addresses of members, which may include this node. A node that is in no cluster yet joins \
            through them before it serves.",
    },
    Setting {
        path: "join.founder",
        kind: Kind::Text(64),
        default: "",
        help: "Name of the one node that founds the cluster if no member answers at join.url.",
    },
    Setting {
        path: "join.rejoin",
        kind: Kind::Flag,
        default: "false",
        help: "A removed member joins again through join.url at its next start, with a new key and its events. The \
            Helm chart sets it.",
    },
    Setting {
        path: "bootstrap.admin",
        kind: Kind::Text(254),
        default: "",
        help: "User name of the first administrator, whom the founder creates if the cluster never had a user.",
    },
    Setting {
        path: "bootstrap.admin_password_file",
        kind: Kind::PathOrNone,
        default: "none",
        help: "File with the first password of bootstrap.admin.",
    },
    Setting {
        path: "bootstrap.tokens_file",
        kind: Kind::PathOrNone,
        default: "none",
        help: "File with lines NAME ROLE SECRET. The founder creates each token whose name and secret the cluster \
            never had.",
    },
    Setting {
        path: "bootstrap.closed",
        kind: Kind::Flag,
        default: "false",
        help: "Until the first token or account exists, serve only local requests, even with insecure_http. It applies \
            to data directories that were created or restored with it. The container image sets it.",
    },
    Setting {
        path: "storage.sync",
        kind: Kind::Word(&["always", "interval"]),
        default: "always",
        help: "When events are acknowledged: after the fsync, or after the write.",
    },
    Setting {
        path: "storage.sync_interval",
        kind: Kind::Duration(1, 60_000),
        default: "1s",
        help: "Time between fsyncs when storage.sync is interval.",
    },
    Setting {
        path: "storage.merge_interval",
        kind: Kind::Duration(100, 86_400_000),
        default: "5m",
        help: "How often new events are merged into packs, which are smaller and faster to search.",
    },
    Setting {
        path: "storage.max_disk",
        kind: Kind::SizeOrNone(64 * MIB, 1 << 60),
        default: "none",
        help: "Maximum size of log and index; beyond it ingest is refused.",
    },
    Setting {
        path: "storage.when_full",
        kind: Kind::Word(&["refuse", "drop_peers", "drop_replicated"]),
        default: "refuse",
        help: "Refuse ingest at max_disk, or before that drop the oldest data that another member keeps: only that of \
            other nodes (drop_peers), or after that this node's too (drop_replicated).",
    },
    Setting {
        path: "storage.peer_age",
        kind: Kind::AgeOrNone(1_000, 100 * YEAR_MS),
        default: "none",
        help: "Drop other nodes' logs, metrics and traces at this age, once another member has confirmed that it keeps them.",
    },
    Setting {
        path: "storage.compaction",
        kind: Kind::Word(&["auto", "always", "never"]),
        default: "auto",
        help: "Remove the headers of expired events and obsolete control records, once all members agree. `auto` means \
            `always`, except in a data directory that an earlier release created.",
    },
    Setting {
        path: "storage.prune_headers",
        kind: Kind::Flag,
        default: "false",
        help: "Also prune the headers of events that only this node has deleted. From then on, this node cannot admit members.",
    },
    Setting {
        path: "storage.prune_headers_after",
        kind: Kind::Age(1_000, 100 * YEAR_MS),
        default: "30d",
        help: "How old a header must be before it is compacted or pruned. Keep it above the age of the backups that you rely on.",
    },
    Setting {
        path: "storage.header_copies",
        kind: Kind::Count(1, 16),
        default: "2",
        help: "How many other members that prune nothing must hold a header before this node prunes it.",
    },
    Setting {
        path: "storage.min_free",
        kind: Kind::Size(0, 1 << 60),
        default: "64MiB",
        help: "Minimum free disk space; ingest is refused to preserve it.",
    },
    Setting {
        path: "storage.reserve",
        kind: Kind::Size(0, TIB),
        default: "256MiB",
        help: "Space for control and audit records beyond max_disk and min_free; without it a member stops serving data.",
    },
    Setting {
        path: "storage.restricted_quota",
        kind: Kind::Size(1024, TIB),
        default: "64MiB",
        help: "Control records that this node accepts from each restricted member; beyond that it refuses the member's events too.",
    },
    Setting {
        path: "storage.cache",
        kind: Kind::Size(4 * MIB, TIB),
        default: "64MiB",
        help: "Size of the read cache for file blocks and packs.",
    },
    Setting {
        path: "storage.encryption.key_file",
        kind: Kind::PathOrNone,
        default: "none",
        help: "File with the master key for encryption at rest; VIGIL_ENCRYPTION_KEY may hold the key itself.",
    },
    Setting {
        path: "storage.encryption.old_key_file",
        kind: Kind::PathOrNone,
        default: "none",
        help: "File with the previous master key, for the start at which the key is rotated.",
    },
    Setting {
        path: "backup.to",
        kind: Kind::PathOrNone,
        default: "none",
        help: "Directory on another disk, or s3://, az:// or gs:// and a bucket, for scheduled backups. Without it there \
               are none.",
    },
    Setting {
        path: "backup.endpoint",
        kind: Kind::Text(1_024),
        default: "",
        help: "Like archive.endpoint, for backups in a bucket.",
    },
    Setting {
        path: "backup.region",
        kind: Kind::Text(64),
        default: "",
        help: "Like archive.region, for backups in a bucket.",
    },
    Setting {
        path: "backup.every",
        kind: Kind::Duration(1_000, YEAR_MS),
        default: "24h",
        help: "Time between scheduled backups.",
    },
    Setting {
        path: "backup.keep",
        kind: Kind::Count(1, 10_000),
        default: "7",
        help: "Number of this node's newest backups that are kept in backup.to.",
    },
    Setting {
        path: "archive.to",
        kind: Kind::Text(1_024),
        default: "",
        help: "Cold storage for old bodies: file:///mnt/archive, s3://bucket/prefix, az://container/prefix or \
            gs://bucket/prefix. Empty disables it.",
    },
    Setting {
        path: "archive.classes",
        kind: Kind::Words(&["all"], &["logs", "metrics", "traces"]),
        default: "all",
        help: "Classes whose bodies go to cold storage.",
    },
    Setting {
        path: "archive.after",
        kind: Kind::Duration(1_000, 200 * YEAR_MS),
        default: "30d",
        help: "Age at which events are copied to cold storage.",
    },
    Setting {
        path: "archive.keep_local",
        kind: Kind::Age(1_000, 200 * YEAR_MS),
        default: "30d",
        help: "Age at which events that are in cold storage are removed from this node's disk.",
    },
    Setting {
        path: "archive.keep",
        kind: Kind::Age(0, 200 * YEAR_MS),
        default: "0s",
        help: "Age at which events are permanently deleted from cold storage and every node. 0 is never.",
    },
    Setting {
        path: "archive.object_size",
        kind: Kind::Size(64 << 10, 256 * MIB),
        default: "8MiB",
        help: "Size of one object in cold storage.",
    },
    Setting {
        path: "archive.cache",
        kind: Kind::Size(MIB, TIB),
        default: "1GiB",
        help: "Disk cache for data that queries fetch from cold storage; no query fetches more.",
    },
    Setting {
        path: "archive.query",
        kind: Kind::Word(&["on_request", "always"]),
        default: "on_request",
        help: "Which queries read cold storage: those that ask with archive=true, or all that reach into its time.",
    },
    Setting {
        path: "archive.query_budget",
        kind: Kind::Size(64 << 10, TIB),
        default: "256MiB",
        help: "Most that a query reads from cold storage unless it asks with archive=true.",
    },
    Setting {
        path: "archive.query_wait",
        kind: Kind::Duration(100, 3_600_000),
        default: "10s",
        help: "Longest that such a query waits for cold storage. Its answer names what it has not read.",
    },
    Setting {
        path: "archive.old_versions_expire",
        kind: Kind::Flag,
        default: "false",
        help: "Confirms that a versioned bucket deletes old versions by itself, which ends the warning about them.",
    },
    Setting {
        path: "archive.endpoint",
        kind: Kind::Text(1_024),
        default: "",
        help: "https://host:port of a compatible store or an emulator. Empty: AWS_ENDPOINT_URL for S3, else the cloud's.",
    },
    Setting {
        path: "archive.region",
        kind: Kind::Text(64),
        default: "",
        help: "Region of the S3 store. Empty: AWS_REGION, else that of AWS_PROFILE.",
    },
    Setting {
        path: "lake.to",
        kind: Kind::Text(1_024),
        default: "",
        help: "Where to export Delta tables: file:///mnt/lake or s3://bucket/prefix. Empty disables it.",
    },
    Setting {
        path: "lake.classes",
        kind: Kind::Words(&["all"], &["logs", "traces"]),
        default: "logs",
        help: "Classes that are exported, each to a table of its own.",
    },
    Setting {
        path: "lake.interval",
        kind: Kind::Duration(1_000, 86_400_000),
        default: "5m",
        help: "Time between exports. Each writes one file for every day that has new events.",
    },
    Setting {
        path: "lake.endpoint",
        kind: Kind::Text(1_024),
        default: "",
        help: "Like archive.endpoint, for lake.to.",
    },
    Setting { path: "lake.region", kind: Kind::Text(64), default: "", help: "Like archive.region, for lake.to." },
    Setting {
        path: "lake.old_versions_expire",
        kind: Kind::Flag,
        default: "false",
        help: "Confirms that a versioned bucket deletes old versions by itself. Until then, erasures wait for it.",
    },
    Setting {
        path: "index.commit_interval",
        kind: Kind::Duration(20, 600_000),
        default: "1s",
        help: "How often the index commits. Queries see everything acknowledged at any setting.",
    },
    Setting {
        path: "index.memory",
        kind: Kind::Size(16 * MIB, TIB),
        default: "64MiB",
        help: "Memory of the index writer, which uses at most 4000MiB.",
    },
    Setting {
        path: "rules.memory",
        kind: Kind::Size(4 * MIB, TIB),
        default: "256MiB",
        help: "Memory for the counts of window rules; beyond it the oldest windows are dropped.",
    },
    Setting {
        path: "query.concurrency",
        kind: Kind::Count(1, 1_024),
        default: "16",
        help: "Concurrent queries of clients, besides a reserve for fairness; a few more wait for up to two seconds, \
            others get 429.",
    },
    Setting {
        path: "query.max_bytes",
        kind: Kind::Size(MIB, 1 << 60),
        default: "64GiB",
        help: "Uncompressed bytes that one query may read; beyond it the result is marked as partial.",
    },
    Setting {
        path: "query.memory",
        kind: Kind::SizeOrAuto(MIB, 1 << 60),
        default: "auto",
        help: "Memory for all running queries together; beyond it a large one fails. auto is a quarter of the memory \
            of the machine or its cgroup.",
    },
    Setting {
        path: "query.threads",
        kind: Kind::Count(0, 256),
        default: "0",
        help: "Number of query threads, which have lower priority than ingest. 0 is one for each core.",
    },
    Setting {
        path: "query.remote",
        kind: Kind::Flag,
        default: "true",
        help: "Ask other members for the events that this node does not hold. It answers their requests either way.",
    },
    Setting {
        path: "query.holder_timeout",
        kind: Kind::Duration(10, 3_600_000),
        default: "5s",
        help: "How long a member may take for its part of a query before another one with the same events is asked too.",
    },
    Setting {
        path: "query.slow",
        kind: Kind::Duration(0, 3_600_000),
        default: "1s",
        help: "Queries that take longer, in wall-clock or CPU time, are logged. 0 is never.",
    },
    Setting {
        path: "metrics.max_series",
        kind: Kind::Count(1, 100_000_000),
        default: "1000000",
        help: "Series that this node takes in, counting those written in this hour or the last. Beyond it, new series \
            are refused and the others go on. Rules and small metrics have a reserve.",
    },
    Setting {
        path: "metrics.max_labels",
        kind: Kind::Count(1, 1_000),
        default: "64",
        help: "Labels of one series, including its name. A series with more is refused.",
    },
    Setting {
        path: "metrics.max_label_name",
        kind: Kind::Size(16, 512),
        default: "256B",
        help: "Size of a label's name. A series with a longer one is refused.",
    },
    Setting {
        path: "metrics.max_label_value",
        kind: Kind::Size(16, 128 * 1024),
        default: "4KiB",
        help: "Size of a label's value. A series with a longer one is refused.",
    },
    Setting {
        path: "metrics.replica_labels",
        kind: Kind::Names("none", 8),
        default: "__replica__,prometheus_replica",
        help: "Labels that tell apart several senders of the same series. They are removed, and queries see one series.",
    },
    Setting {
        path: "metrics.resource_labels",
        kind: Kind::Names("none", 32),
        default: "none",
        help: "Attributes of OpenTelemetry resources, such as k8s.pod.name, that become labels of every series.",
    },
    Setting {
        path: "checks.allow",
        kind: Kind::Ranges(256),
        default: "none",
        help: "The networks that uptime checks may contact, besides the public ones of fleet.delegate. Link-local and \
            metadata addresses need a range of their own.",
    },
    Setting { path: "checks.deny", kind: Kind::Ranges(256), default: "none", help: "Exceptions from checks.allow." },
    Setting {
        path: "checks.secrets",
        kind: Kind::Names("none", 256),
        default: "none",
        help: "Those of alerts.secrets that checks may send to their hosts.",
    },
    Setting {
        path: "actions.socket",
        kind: Kind::Path,
        default: vigil_actions::protocol::DEFAULT_SOCKET,
        help: "The socket of this host's `vigil-executor`, which carries out response actions.",
    },
    Setting {
        path: "audit.checkpoint_every",
        kind: Kind::Duration(1_000, 30 * 86_400_000),
        default: "24h",
        help: "How often a node writes a checkpoint of its logs, for others to witness.",
    },
    Setting {
        path: "audit.queries",
        kind: Kind::Word(&["exports", "all", "off"]),
        default: "exports",
        help: "Which requests for events are recorded in the audit log: exports, all searches too, or none.",
    },
    Setting {
        path: "audit.scrub_every",
        kind: Kind::Duration(0, 366 * 86_400_000),
        default: "7d",
        help: "Duration of one pass of the continuous scan of the whole log for damage. 0 is never.",
    },
    Setting {
        path: "privacy.deadline",
        kind: Kind::Duration(60_000, 10 * YEAR_MS),
        default: "30d",
        help: "Time within which every member should complete an erasure; beyond it its status is late.",
    },
    Setting {
        path: "privacy.late_window",
        kind: Kind::Duration(0, 10 * YEAR_MS),
        default: "30d",
        help: "How long the filter of an erasure is kept on the node that received the request, for late events. 0 \
            disables this.",
    },
    Setting {
        path: "assistant.provider",
        kind: Kind::Word(&["none", "openai", "anthropic", "ollama", "local"]),
        default: "none",
        help: "The kind of language model for summaries and questions. With none, nothing is sent anywhere.",
    },
    Setting {
        path: "assistant.model",
        kind: Kind::Text(4096),
        default: "",
        help: "The model's name, or for the provider local, the path of a GGUF file.",
    },
    Setting {
        path: "assistant.url",
        kind: Kind::Text(2048),
        default: "",
        help: "The address of the model's server, such as http://127.0.0.1:11434.",
    },
    Setting {
        path: "assistant.api_key_file",
        kind: Kind::PathOrNone,
        default: "none",
        help: "File with the API key. It is read for each request.",
    },
    Setting {
        path: "assistant.program",
        kind: Kind::Path,
        default: "llama-completion",
        help: "The program of llama.cpp that runs a local model.",
    },
    Setting {
        path: "assistant.runbooks",
        kind: Kind::PathOrNone,
        default: "none",
        help: "Directory with files named RULE_ID.md. The model gets the one of an incident's rule.",
    },
    Setting {
        path: "assistant.json_schema",
        kind: Kind::Flag,
        default: "true",
        help: "Hold the model to a JSON schema. Turn this off for a server without structured output.",
    },
    Setting {
        path: "assistant.context_tokens",
        kind: Kind::Count(1_280, 1_000_000),
        default: "8192",
        help: "The most tokens of a request and its answer together. Evidence is left out to fit.",
    },
    Setting {
        path: "assistant.output_tokens",
        kind: Kind::Count(64, 100_000),
        default: "2048",
        help: "The most tokens of an answer, including the model's reasoning.",
    },
    Setting {
        path: "assistant.tokens_per_day",
        kind: Kind::Count(0, 1_000_000_000_000),
        default: "1000000",
        help: "The most tokens that this node uses in a day (UTC).",
    },
    Setting {
        path: "assistant.max_lines",
        kind: Kind::Count(1, 200),
        default: "40",
        help: "The most findings, events and rows that the model gets for one answer.",
    },
    Setting {
        path: "assistant.sample_percent",
        kind: Kind::Count(0, 100),
        default: "100",
        help: "The share of incidents whose page asks for a summary by itself. The others offer a button.",
    },
    Setting {
        path: "assistant.timeout",
        kind: Kind::Duration(1_000, 1_800_000),
        default: "2m",
        help: "How long a request to the model may take, including waiting and retries.",
    },
    Setting {
        path: "limits.connections",
        kind: Kind::Count(8, CONNECTIONS_MAX as u64),
        default: "1024",
        help: "Maximum number of HTTP connections. Beyond it the longest idle one is closed; if none is idle, the new \
            one gets 503.",
    },
    Setting {
        path: "limits.requests_per_token",
        kind: Kind::Count(1, 10_000_000),
        default: "50000",
        help: "HTTP requests per second with one token or by one user, and twice as many in a burst; others get 429.",
    },
    Setting {
        path: "limits.requests_per_address",
        kind: Kind::Count(1, 10_000_000),
        default: "100000",
        help: "HTTP requests per second from one address or IPv6 /64, and twice as many in a burst; others get 429.",
    },
];

/// Looks up a setting by its current or former path.
pub(crate) fn find(path: &str) -> Option<&'static Setting> {
    let path = RENAMED.iter().find(|(former, _)| *former == path).map_or(path, |(_, current)| *current);
    SETTINGS.iter().find(|setting| setting.path == path)
}

/// Returns the environment variable for a path, such as `VIGIL_STORAGE__SYNC`.
pub(crate) fn variable(path: &str) -> String {
    format!("VIGIL_{}", path.replace('.', "__").to_ascii_uppercase())
}

/// Returns the `vigil up` flag for a path, if it has one.
pub(crate) fn flag(path: &str) -> Option<String> {
    let name = path.strip_prefix("peers.").unwrap_or(path);
    (!name.contains('.')).then(|| format!("--{}", name.replace('_', "-")))
}

impl Setting {
    /// Returns the setting's `vigil up` flag, if it has one.
    pub fn flag(&self) -> Option<String> {
        flag(self.path)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_default_reads_and_reads_back() {
        for setting in SETTINGS.iter().filter(|setting| !matches!(setting.kind, Kind::Path)) {
            let value = setting.kind.read(setting.default).expect(setting.path);
            let text = value.to_string();
            assert_eq!(setting.kind.read(text.trim_matches('"')).ok(), Some(value), "{}", setting.path);
        }
    }

    #[test]
    fn names_derive_from_the_path() {
        assert_eq!(variable("storage.sync"), "VIGIL_STORAGE__SYNC");
        assert_eq!(flag("storage.sync"), None);
        assert_eq!(flag("data_dir").as_deref(), Some("--data-dir"));
        assert_eq!(flag("peers.pull_transport").as_deref(), Some("--pull-transport"));
    }
}
