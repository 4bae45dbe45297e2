//! The maximum size of every buffer and queue, in one place.
//!
//! Dependencies between limits are asserted at compile time, each with its reason.

mod detection;
mod inputs;

pub use detection::*;
pub use inputs::{
    BULK_ITEMS_MAX, CONTAINER_STREAMS_MAX, CONTINUATION_MILLISECONDS, DATAGRAMS_WAITING_BYTES_MAX,
    DATAGRAMS_WAITING_MAX, DEDUPE_WINDOW_SECONDS_MAX, DETECT_BYTES_MAX, DETECT_LINES_MAX, EVTX_DEPTH_MAX,
    EVTX_TOKENS_MAX, FILE_CHUNK_BYTES, FILES_KNOWN_MAX, FILES_OPEN_MAX, FILTER_PATHS_MAX, FORWARD_MESSAGE_BYTES_MAX,
    GATHER_MILLISECONDS, GELF_CHUNKS_MAX, GELF_MESSAGES_MAX, GELF_WAIT_MS, GELF_WAITING_BYTES_MAX, HANDSHAKE_SECONDS,
    HEC_ACKS_BYTES_MAX, HEC_BODY_BYTES_MAX, INDICATOR_LISTS_MAX, INDICATORS_MATCHED_MAX, INDICATORS_MAX,
    JOINED_BYTES_MAX, JOURNAL_FIELD_BYTES_MAX, JOURNAL_NAME_BYTES_MAX, JOURNAL_SKIPPED_BYTES_MAX, MSGPACK_DEPTH_MAX,
    MULTILINE_LINES_MAX, MULTILINE_LINES_USUAL, NAME_LOOKUPS_QUEUED_MAX, NAMES_KEPT_MAX, PARSED_LINE_BYTES_MAX,
    PART_SECONDS, PATTERN_BYTES_MAX, PATTERN_COMPILED_BYTES_MAX, PATTERN_DEPTH_MAX, PATTERN_NAMES_MAX, PATTERNS_MAX,
    POD_LABELS_MAX, PODS_KEPT_MAX, REQUEST_FIELD_NAMES_MAX, SAMPLE_BYTES_MAX, SCRUB_NAMES_MAX, SCRUB_PATTERNS_MAX,
    SOCKET_BUFFER_BYTES, SOURCE_CONNECTIONS_MAX, SOURCE_CONNECTIONS_USUAL, SOURCE_SILENT_SECONDS, SOURCES_MAX,
    STAGE_GROUPS_MAX, STAGE_KEYS_MAX, STAGES_MAX, SUMMARIES_MAX, SUMMARY_TEXT_BYTES_MAX, TABLE_BYTES_MAX,
    TABLE_ROWS_MAX, WHOLE_BATCH_BYTES_MAX, WHOLE_BODY_BYTES_MAX,
};

/// Bytes of a file of environment variables.
pub const ENV_FILE_BYTES_MAX: usize = 1024 * 1024;
/// Bytes of one record, encoded. The longest values of a larger event are cut.
pub const RECORD_BYTES_MAX: usize = 256 * 1024;
/// Fields in one record. Real events stay below 400; more indicates a broken producer.
pub const RECORD_FIELDS_MAX: usize = 2_000;
/// Bytes of one field name.
pub const FIELD_NAME_BYTES_MAX: usize = 512;
/// Nesting depth of objects and lists in one event; deeper events are rejected.
pub const NESTING_MAX: usize = 32;

/// Records in one block, across all classes. A block is sealed when it reaches this.
pub const BLOCK_RECORDS_MAX: usize = 1_024;
/// Bytes of one body, unencoded. A block is sealed when it reaches this.
pub const BODY_BYTES_MAX: usize = 256 * 1024;
/// Milliseconds that the oldest record of a partly filled block waits on a single node.
pub const SEAL_INTERVAL_MS: u64 = 20;

/// Records in one frame, the run of consecutive records that the row layout of a body compresses as a unit.
pub const FRAME_RECORDS_MAX: usize = 64;
/// Bytes of one frame, unencoded; a single larger record has a frame to itself.
pub const FRAME_BYTES_MAX: usize = 64 * 1024;
/// Consecutive blocks whose bodies can be merged into one pack.
pub const PACK_BLOCKS_MAX: u64 = 256;
/// Records in one pack.
pub const PACK_RECORDS_MAX: usize = 16_384;
/// Bytes of one pack, unencoded. Larger packs compress better, but take longer to read a single event from.
pub const PACK_BYTES_MAX: usize = 2 * 1024 * 1024;

/// Bytes of header extensions.
pub const HEADER_EXTENSION_BYTES_MAX: usize = 4 * 1024;
/// Bytes of one signed header: its fixed part, six classes, extensions.
pub const HEADER_BYTES_MAX: usize = HEADER_EXTENSION_BYTES_MAX + 1024;

/// Ranges of missing bodies per class and log. At the limit, a body that would split a range is not accepted before
/// those that precede it.
pub const MISSING_RANGES_MAX: usize = 1_024;
/// Bytes of one body as stored and transferred. Incompressible data grows slightly, and more so if records were erased
/// and the salts are stored individually.
pub const ENCODED_BODY_BYTES_MAX: usize = BODY_BYTES_MAX + 48 * 1024;
/// Bytes of one frame on a stream between two nodes; a block with its header is one frame.
pub const WIRE_FRAME_BYTES_MAX: usize = 1024 * 1024;

/// Records in one submission to the state machine; a request is split into submissions.
pub const SUBMISSION_RECORDS_MAX: usize = BLOCK_RECORDS_MAX;
/// Bytes accepted but not yet durable; beyond this, submissions are refused as busy.
pub const PENDING_BYTES_MAX: usize = 32 * 1024 * 1024;
/// Blocks that may be hashing or waiting for the disk at once.
pub const PENDING_BLOCKS_MAX: usize = 512;
/// Durable bytes that the index may lag behind before ingest is refused as busy.
pub const INDEX_LAG_BYTES_MAX: usize = 96 * 1024 * 1024;

/// Bytes of peers' blocks that are being checked or wait for the disk; beyond this, nothing is pulled.
pub const RECEIVED_BYTES_MAX: usize = 32 * 1024 * 1024;
/// Peers' blocks that are being checked or wait for the disk; further ones are dropped and pulled later.
pub const RECEIVED_BLOCKS_MAX: usize = 1_024;
/// Damaged bodies that are refetched at once; further ones are found and fetched later.
pub const DAMAGED_BODIES_MAX: usize = 4_096;
/// Damaged items that a verification reports in detail; the rest are only counted.
pub const AUDIT_DAMAGES_MAX: usize = 1_000;
/// Blocks that a verification checks in one step; it can be stopped and resumed between steps.
pub const AUDIT_CLAIMS_MAX: usize = 64;
/// Suspected fork headers awaiting comparison, and forks being reported. Frontier comparison eventually finds any
/// others.
pub const SUSPECTS_MAX: usize = 64;
/// Sustained rate of partly filled blocks per second for the whole cluster. Bounds the headers that every node receives
/// under light load.
pub const PART_FILLED_PER_SECOND_MAX: u32 = 100;
/// Maximum milliseconds that the oldest record of a partly filled block waits, regardless of cluster size. A client
/// waits that long for its receipt.
pub const SEAL_INTERVAL_MAX_MS: u64 = 1_000;

/// Submissions per second that are sealed immediately at the client's request; further ones wait as usual.
pub const SEAL_NOW_PER_SECOND_MAX: u32 = 100;
/// Blocks handed to the operating system but not yet synced (`sync: interval`). Beyond this the disk is not keeping up,
/// and submissions are refused as busy.
pub const UNSYNCED_BLOCKS_MAX: usize = 8 * PENDING_BLOCKS_MAX;
/// Idempotency keys in current or recent use; beyond this, keyed submissions are refused as busy.
pub const IDEMPOTENCY_KEYS_MAX: usize = 64 * 1024;
/// Maximum age of a key's store lookup when its first submission arrives. The state machine remembers finished keys for
/// this long.
pub const IDEMPOTENCY_LOOKUP_MS: u64 = 10_000;

/// Bytes of one request body, as sent and again after decompression.
pub const REQUEST_BYTES_MAX: usize = 1024 * 1024 * 1024;
/// Bytes of one request body with an idempotency key, which is buffered completely.
pub const KEYED_REQUEST_BYTES_MAX: usize = 32 * 1024 * 1024;
/// Bytes of one input line or protocol event; longer lines are truncated. Kubernetes audit events contain a request and
/// a response of up to 1.5 MiB each.
pub const LINE_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Bytes of an identifier or parameter name in syslog structured data; with longer ones, the data is treated as text.
pub const SYSLOG_NAME_BYTES_MAX: usize = 128;
/// Total bytes of buffered bodies with an idempotency key; beyond this, requests are refused as busy.
pub const KEYED_BYTES_MAX: usize = 128 * 1024 * 1024;
/// Visible characters of an idempotency key.
pub const IDEMPOTENCY_KEY_BYTES_MAX: usize = 255;
/// Submissions of one request that wait for the disk at once; beyond this, the socket is not read.
pub const REQUEST_SUBMISSIONS_MAX: usize = 8;
/// Concurrent ingest requests; further ones are refused as busy.
pub const INGEST_REQUESTS_MAX: usize = 256;
/// Default limit of open connections; beyond it, the longest idle one is closed for a new one.
pub const CONNECTIONS_USUAL: usize = 1_024;
/// Highest configurable limit of open connections.
pub const CONNECTIONS_MAX: usize = 65_536;
/// Connections that are being refused at once; further ones are closed without a response.
pub const CONNECTIONS_REFUSED_MAX: usize = 256;
/// Bytes of buffered responses that clients have not read yet; beyond this, large responses are refused as busy.
pub const ANSWERS_UNREAD_BYTES_MAX: usize = 512 * 1024 * 1024;
/// Live tails open at once; each evaluates every event that comes in.
pub const TAILS_MAX: usize = 64;
/// Rate-limit keys (tokens, addresses) tracked at once; beyond this, the least active are evicted.
pub const RATE_KEYS_MAX: usize = 4_096;
/// Bytes of a request about members or tokens: a few names and a filter.
pub const CLUSTER_REQUEST_BYTES_MAX: usize = 16 * 1024;
/// Bytes of a token's scope filter, which is stored in the control log of every node.
pub const TOKEN_FILTER_BYTES_MAX: usize = 4 * 1024;
/// Seconds that a request may wait for other nodes, for copies of events or until in sync.
pub const WAIT_SECONDS_MAX: u64 = 600;
/// Bytes drained from a body that is refused early, so that the client sees the response.
pub const DRAIN_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Base-2 logarithm of the window that a zstd body may require: 8 MiB, as RFC 9659 specifies for HTTP.
pub const ZSTD_WINDOW_LOG_MAX: u32 = 23;
/// Rejected lines listed individually in a response; the rest are only counted.
pub const REJECTS_NAMED_MAX: usize = 100;
/// Streams of one HTTP/2 connection at once; further requests on it wait.
pub const HTTP2_STREAMS_MAX: u32 = 128;
/// Unread body bytes across all streams of one HTTP/2 connection.
pub const HTTP2_CONNECTION_BYTES_MAX: u32 = 1024 * 1024;
/// Unread body bytes of one HTTP/2 stream.
pub const HTTP2_STREAM_BYTES_MAX: u32 = 256 * 1024;
/// Bytes of the headers of one HTTP/2 request.
pub const HTTP2_HEADERS_BYTES_MAX: u32 = 64 * 1024;
/// How long a receipt is kept for its idempotency key.
pub const IDEMPOTENCY_HOURS: u64 = 24;

/// Bytes of frames queued on one link. Beyond this the link is closed, because queued data could no longer be
/// distinguished from lost data. The replication state machine stays far below it.
pub const TRANSPORT_QUEUE_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Transport events queued for the shell; beyond this, links and streams are not read.
pub const TRANSPORT_EVENTS_MAX: usize = 64;
/// Open pull responses per link; further ones are closed immediately.
pub const SERVINGS_PER_LINK_MAX: usize = 32;
/// Open connections from non-members; further ones are closed.
pub const STRANGERS_MAX: usize = 32;
/// Open connections from non-members per IP address.
pub const STRANGERS_PER_ADDRESS_MAX: usize = 8;
/// Seconds that a non-member may stay connected.
pub const STRANGER_SECONDS: u64 = 10;
/// Bytes of a request or response at the join endpoint.
pub const JOIN_REQUEST_BYTES_MAX: usize = 64 * 1024;
/// Open connections per member, allowing for simultaneous dials and a relayed connection.
pub const CONNECTIONS_PER_MEMBER_MAX: u32 = 6;
/// Incoming connections that have not finished the handshake; further ones are dropped.
pub const HANDSHAKES_MAX: u32 = 256;
/// Bytes of one announcement that spreads by gossip; a larger one goes on the sync streams only.
pub const ANNOUNCEMENT_BYTES_MAX: usize = 2 * 1024;
/// Announcements queued for one peer; further ones are dropped, since they are only hints.
pub const ANNOUNCEMENTS_PER_PEER_MAX: usize = 512;
/// Addresses remembered and dialled for one member.
pub const MEMBER_ADDRESSES_MAX: usize = 16;

/// Bytes of one query text.
pub const QUERY_BYTES_MAX: usize = 64 * 1024;
/// Nesting depth of parentheses in a query.
pub const QUERY_DEPTH_MAX: usize = 64;
/// Queued queries; further ones are refused immediately.
pub const QUERIES_WAITING_MAX: usize = 64;
/// Functions, operators and stages of one LogQL query.
pub const LOGQL_PARTS_MAX: usize = 512;
/// Steps of one LogQL range query, the same limit as in Prometheus and Grafana.
pub const LOGQL_STEPS_MAX: usize = 11_000;
/// Series in a LogQL result or intermediate result.
pub const LOGQL_SERIES_MAX: usize = 20_000;
/// Samples of all series of one part of a LogQL query.
pub const LOGQL_SAMPLES_MAX: usize = 2_000_000;
/// Time buckets from which the overlapping windows of a LogQL query are assembled.
pub const LOGQL_BUCKETS_MAX: i64 = 4 * LOGQL_STEPS_MAX as i64;
/// Windows that one event of a LogQL query may be in: range divided by step.
pub const LOGQL_WINDOWS_MAX: u64 = 1_000;
/// Bytes that a compiled regular expression of a query may take.
pub const REGEX_BYTES_MAX: usize = 1024 * 1024;
/// Regular expressions in one query text, which bounds their total compiled size.
pub const QUERY_REGEXES_MAX: usize = 128;
/// Rows in one query result.
pub const ANSWER_ROWS_MAX: usize = 10_000;
/// Default number of rows in a query result.
pub const ANSWER_ROWS_DEFAULT: usize = 100;
/// Lines in one response to a Loki client.
pub const LOKI_ENTRIES_MAX: usize = 5_000;
/// Fields detected in lines for a Loki client.
pub const LOKI_FIELDS_MAX: usize = 5_000;
/// Patterns returned to a Loki client.
pub const LOKI_PATTERNS_MAX: usize = 500;
/// Filters that a request adds to its query.
pub const EXTRA_FILTERS_MAX: usize = 64;
/// Fields by which a histogram is split.
pub const HISTOGRAM_FIELDS_MAX: usize = 16;
/// Buckets of one series of a histogram that has a bucket for each step of its range.
pub const HISTOGRAM_BUCKETS_MAX: usize = 11_000;
/// Neighbours of an event, on each side of it.
pub const CONTEXT_ROWS_MAX: usize = 1_000;
/// Bytes of bodies that a resumed tail reads at once while catching up.
pub const TAIL_CATCH_UP_BYTES: usize = 1024 * 1024;
/// Groups in one aggregation; beyond this, the result is marked as partial.
pub const GROUPS_MAX: usize = 100_000;
/// Rows that a sort holds or that one pipe passes to the next; beyond this, the result is marked as partial.
pub const ROWS_HELD_MAX: usize = 100_000;
/// Bytes of rows or group keys that one query holds; beyond this, the page is shortened or the result is partial.
pub const ANSWER_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Values per group up to which quantiles are exact; beyond this, they are within 0.4 %.
pub const QUANTILE_EXACT_MAX: usize = 4_096;
/// Distinct values per group that are counted exactly; beyond this, the count is within about 1 %.
pub const COUNT_UNIQ_EXACT_MAX: usize = 16_384;
/// Values in one list of `values` or `uniq_values`; beyond this, the result is marked as partial.
pub const VALUES_MAX: usize = 10_000;
/// Bytes of the values of one such list.
pub const VALUES_BYTES_MAX: usize = 1024 * 1024;
/// Bytes of rows that one pipe passes to the next in memory; a row takes a few times the size of its record.
pub const ROWS_BYTES_MAX: usize = 4 * ANSWER_BYTES_MAX;
/// Bytes of intermediate rows that a query's pipes produce from one event. The excess is omitted, and the result
/// reports that.
pub const STEP_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Rows that a query's pipes produce from one event; enforced like [`STEP_BYTES_MAX`].
pub const STEP_ROWS_MAX: usize = ROWS_HELD_MAX;
/// Rows of a subquery. More is an error, because an omitted value would make rows appear or disappear.
pub const SUBQUERY_ROWS_MAX: usize = ANSWER_ROWS_MAX;
/// Nesting depth of subqueries.
pub const SUBQUERY_DEPTH_MAX: usize = 4;
/// Subqueries in one query, at any depth.
pub const SUBQUERIES_MAX: usize = 32;
/// Blocks searched for neighbours on each side of an event. Most blocks contain some, but few do for a rare class.
pub const CONTEXT_BLOCKS_MAX: usize = 256;
/// Events of one result whose neighbours are fetched; beyond this, the result is marked as partial.
pub const CONTEXT_EVENTS_MAX: usize = 1_000;
/// Problems listed individually in one result; the rest are only counted.
pub const PROBLEMS_NAMED_MAX: usize = 20;
/// Bytes of one cursor, as text.
pub const CURSOR_BYTES_MAX: usize = 512;

/// Bytes of cached decrypted index data, across all index partitions.
pub const INDEX_PAGES_BYTES: usize = 32 * 1024 * 1024;

/// Logs in a control record's list of seen heads, which omits implied ones. Further ones are left out; that makes the
/// record look older than it is, but no right depends on it.
pub const CONTROL_SEEN_MAX: usize = 1_024;
/// Logs listed by one removal. Every process start creates a log; beyond this, those with the most blocks are listed
/// and the others do not count.
pub const CONTROL_POSITIONS_MAX: usize = 6_144;
/// Earlier logs that one admission adopts.
pub const CONTROL_ADOPTED_MAX: usize = 1_024;
/// Events in one erasure control record; a larger request takes several records.
pub const ERASE_IDS_MAX: usize = 4_096;
/// Bodies that contain the events of one erasure control record.
pub const ERASE_BODIES_MAX: usize = 2_048;
/// Erasure receipts that a node writes at once; the rest follow right after.
pub const RECEIPTS_AT_ONCE_MAX: usize = 64;
/// Bytes of a legal hold's filter, which is stored in the control log of every node.
pub const HOLD_FILTER_BYTES_MAX: usize = 4 * 1024;
/// Positions of one retention mark: a log and a class each.
pub const RETIRE_POSITIONS_MAX: usize = 2_048;
/// Ranges of blocks in one record about expired bodies.
pub const EXPIRE_RANGES_MAX: usize = 2_048;
/// Separate ranges of deleted bodies per log and class, between bodies that stay.
pub const DROPPED_RANGES_MAX: usize = 65_536;
/// Cold storage objects that one control record lists.
pub const COLD_OBJECTS_PER_RECORD_MAX: usize = 512;
/// Bytes of one cold storage object: four times the configurable maximum.
pub const COLD_OBJECT_BYTES_MAX: u64 = 1 << 30;
/// Logs of one checkpoint; a node with more writes several.
pub const CHECKPOINT_POSITIONS_MAX: usize = 2_048;
/// Addresses of one member.
pub const CONTROL_ADDRESSES_MAX: usize = 8;
/// Bytes of one address: a name of 253, a colon, a port; rounded up.
pub const ADDRESS_BYTES_MAX: usize = 264;
/// Characters in the name of a member or a token: one DNS label.
pub const NAME_BYTES_MAX: usize = 63;
/// Bytes of the reason of a removal.
pub const CONTROL_REASON_BYTES_MAX: usize = 1_024;
/// Events in one erasure request: 245 control records, and 70 MB of ids during sorting.
pub const ERASURE_EVENTS_MAX: usize = 1_000_000;
/// Bytes of an erasure request that lists event ids, about 130,000 of them.
pub const ERASURE_REQUEST_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Ids shown as a sample of the matching events.
pub const ERASURE_SAMPLES_MAX: usize = 10;
/// Members that restate a removal in their own logs, so that it outlives the log in which it was written.
pub const REMOVAL_WITNESSES: usize = 16;
/// Addresses in one ticket.
pub const TICKET_ADDRESSES_MAX: usize = 4;

/// Bytes of one response that the CLI reads: a result has up to [`ANSWER_BYTES_MAX`] of rows, and JSON escaping can
/// turn one byte into six.
pub const CLIENT_ANSWER_BYTES_MAX: usize = 8 * ANSWER_BYTES_MAX;
/// Bytes of one batch that the CLI sends; small enough for a request with an idempotency key.
pub const CLIENT_BATCH_BYTES_MAX: usize = KEYED_REQUEST_BYTES_MAX / 2;

/// Bytes of peers' blocks that were read from the network but not yet written; beyond this, reading pauses.
pub const OFFERED_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Logs of one archive.
pub const ARCHIVE_LOGS_MAX: usize = 64 * 1024;
/// Bytes of an archive's manifest: the maximum number of logs with a few dozen hashes each.
pub const ARCHIVE_MANIFEST_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Upper bound for the seqs in an archive; practically unreachable.
pub const ARCHIVE_SEQ_MAX: u64 = 1 << 56;
/// Bytes of one imported archive.
pub const ARCHIVE_BYTES_MAX: usize = 1 << 40;
/// Bytes of an import that are in flight to the disk.
pub const IMPORT_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Blocks of an import that are in flight to the disk; below the state machine's limit for peers' blocks.
pub const IMPORT_BLOCKS_MAX: usize = 256;

/// Bytes of bodies dropped in one step when the disk fills; the writer is blocked meanwhile.
pub const DROP_BYTES_MAX: u64 = 16 * 1024 * 1024;
/// Nodes awaiting approval, and logs that each of them may bring along.
pub const JOIN_PENDING_MAX: usize = 256;
/// Maximum validity of a ticket.
pub const INVITE_SECONDS_MAX: u64 = 30 * 24 * 3_600;
/// Maximum clock skew of a joining node.
pub const JOIN_CLOCK_OFF_MAX_MS: u64 = 5 * 60 * 1000;

/// How far ahead another clock may be before it no longer advances ours.
pub const CLOCK_AHEAD_MAX_MS: u64 = 10 * 60 * 1000;
/// Witnesses in the proof of one event; if there are more, the first by key are used.
pub const PROOF_WITNESSES_MAX: usize = 8;
/// Decoded bytes of the proof of one event: the event, a checkpoint and its witnesses.
pub const PROOF_BYTES_MAX: usize = (2 + PROOF_WITNESSES_MAX) * (RECORD_BYTES_MAX + HEADER_BYTES_MAX + 4 * 1024);
/// Bytes of a proof file: escaping makes JSON text up to six times as long, and base64 adds a third.
pub const PROOF_TEXT_BYTES_MAX: usize = 6 * RECORD_BYTES_MAX + PROOF_BYTES_MAX / 2 * 3;
/// Logs in an externally stored checkpoint; if there are more, those with the most blocks are written.
pub const KEPT_LOGS_MAX: usize = 65_536;
/// Bytes of a file with such a checkpoint.
pub const KEPT_BYTES_MAX: usize = KEPT_LOGS_MAX * 320;
/// Logs per checkpoint record that a node writes; more take several records. Small, because the proof of one event
/// includes the whole record.
pub const CHECKPOINT_LOGS_MAX: usize = 4;
/// Logs whose header subtrees are cached for proofs; the least recently used is evicted.
pub const PROOF_LOGS_MAX: usize = 1_024;

const _: () = assert!(
    CONTROL_SEEN_MAX * 58 + CONTROL_POSITIONS_MAX * 26 + 16 * 1024 <= RECORD_BYTES_MAX,
    "a removal with both lists full is one record"
);
const _: () = assert!(
    CONTROL_SEEN_MAX * 58 + CONTROL_ADOPTED_MAX * 90 + 16 * 1024 <= RECORD_BYTES_MAX,
    "an admission with both lists full is one record"
);
const _: () = assert!(
    CONTROL_SEEN_MAX * 58 + ERASE_BODIES_MAX * 64 + ERASE_IDS_MAX * 5 + 16 * 1024 <= RECORD_BYTES_MAX,
    "an erasure with both lists full is one record"
);
const _: () = assert!(
    CONTROL_SEEN_MAX * 58 + RETIRE_POSITIONS_MAX * 59 + 16 * 1024 <= RECORD_BYTES_MAX,
    "a retention mark with both lists full is one record"
);
const _: () = assert!(
    CONTROL_SEEN_MAX * 58 + COLD_OBJECTS_PER_RECORD_MAX * 152 + 16 * 1024 <= RECORD_BYTES_MAX,
    "a list of cold storage objects with both lists full is one record"
);
const _: () = assert!(
    CONTROL_SEEN_MAX * 58 + CHECKPOINT_POSITIONS_MAX * 90 + 16 * 1024 <= RECORD_BYTES_MAX,
    "a checkpoint with both lists full is one record"
);
/// Bytes of one encoded message between two replication state machines.
pub const GOSSIP_MESSAGE_BYTES_MAX: usize = 64 * 1024;
/// Unsent bytes on the sync stream of one link; beyond this, nothing more is sent on it.
pub const LINK_QUEUE_BYTES_MAX: usize = 1024 * 1024;
/// Queued bytes on a link beyond which announcements omit their bodies.
pub const LINK_EAGER_BYTES_MAX: usize = 256 * 1024;
/// Queued bytes on a link beyond which nothing is announced; frontier comparison catches up later.
pub const LINK_ANNOUNCE_BYTES_MAX: usize = 512 * 1024;
/// Bytes of bodies included in an announcement; a larger block is pulled.
pub const EAGER_BLOCK_BYTES_MAX: usize = 64 * 1024;
/// Byte credit of one pull.
pub const PULL_BYTES_MAX: usize = 1024 * 1024;
/// Byte credit of the smallest pull; with less capacity, no pull is made.
pub const PULL_BYTES_MIN: usize = 64 * 1024;
/// Blocks requested by one pull.
pub const PULL_BLOCKS_MAX: u64 = 4_096;
/// Byte credit of all pulls in progress on one link.
pub const LINK_CREDIT_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Pulls in progress on one link.
pub const LINK_PULLS_MAX: usize = 32;
/// Pulls served concurrently for one peer; further ones are declined as busy.
pub const LINK_SERVES_MAX: usize = 2 * LINK_PULLS_MAX;
/// Pulls served concurrently for all peers; further ones are declined as busy.
pub const SERVES_MAX: usize = 512;
/// Logs per link that the peer claims to hold and of which nothing is here yet.
pub const LINK_CLAIMS_MAX: usize = 8 * 1024;
/// Headers looked up at once on behalf of one link.
pub const LINK_LOOKUPS_MAX: usize = 16;
/// Searches for a first difference in progress on one link.
pub const LINK_SEARCHES_MAX: usize = 4;
/// Ranges of missing bodies reported per log and class. Further ones are merged, which understates what is held.
pub const GAPS_REPORTED_MAX: usize = 16;
/// Peers whose state is remembered.
pub const PEERS_MAX: usize = 16 * 1024;
/// Nodes listed in an interest; beyond this, a node replicates all.
pub const INTEREST_NODES_MAX: usize = 1_024;

const _: () = assert!(RECORD_BYTES_MAX <= BODY_BYTES_MAX, "a record must fit in a body");
const _: () =
    assert!(RECORD_BYTES_MAX <= LINE_BYTES_MAX, "a line longer than a record can be read, and its longest values cut");
const _: () = assert!(JOINED_BYTES_MAX + 32 * 1024 <= RECORD_BYTES_MAX, "lines put together make a record");
const _: () = assert!(JOURNAL_FIELD_BYTES_MAX + 32 * 1024 <= RECORD_BYTES_MAX, "a field of the journal fits a record");
const _: () = assert!(KEYED_REQUEST_BYTES_MAX <= KEYED_BYTES_MAX, "one keyed request alone is never refused as busy");
const _: () =
    assert!(REQUEST_SUBMISSIONS_MAX * BODY_BYTES_MAX <= PENDING_BYTES_MAX, "one request alone does not fill the queue");
const _: () = assert!(RECEIVED_BYTES_MAX >= 6 * BODY_BYTES_MAX, "any one block of a peer can come in whole");
const _: () = assert!(SEAL_INTERVAL_MS <= SEAL_INTERVAL_MAX_MS, "the interval grows from one to the other");
const _: () = assert!(
    HEADER_BYTES_MAX + 3 * ENCODED_BODY_BYTES_MAX <= WIRE_FRAME_BYTES_MAX,
    "a block of full bodies of three classes fits a frame; a node seals when all classes together are one body long"
);
const _: () = assert!(FRAME_RECORDS_MAX <= BLOCK_RECORDS_MAX, "a frame is a part of a body");
const _: () = assert!(
    BLOCK_RECORDS_MAX <= u16::MAX as usize,
    "a frame number of a block fits 16 bits even at one record a frame"
);
const _: () = assert!(PENDING_BYTES_MAX >= 64 * BODY_BYTES_MAX, "the queue holds more than the blocks in flight");
const _: () = assert!(PACK_RECORDS_MAX < u16::MAX as usize, "16 bits name every value of a pack, and the missing one");
const _: () = assert!(ANSWER_ROWS_MAX <= ROWS_HELD_MAX, "a page of sorted rows can be held");
const _: () = assert!(VALUES_BYTES_MAX * 4 <= ANSWER_BYTES_MAX, "no one list fills an answer");
const _: () = assert!(RECORD_BYTES_MAX <= VALUES_BYTES_MAX, "any one value is in a list");
const _: () = assert!(RECORD_BYTES_MAX <= ANSWER_BYTES_MAX, "any one row can be answered");
const _: () = assert!(LOKI_ENTRIES_MAX <= ANSWER_ROWS_MAX, "the lines of an answer are one page");
const _: () = assert!(ANSWER_ROWS_DEFAULT <= ANSWER_ROWS_MAX, "the default is allowed");
const _: () = assert!(
    CLIENT_BATCH_BYTES_MAX + LINE_BYTES_MAX <= KEYED_REQUEST_BYTES_MAX,
    "a batch and the line that fills it fit one keyed request"
);
const _: () = assert!(LINK_EAGER_BYTES_MAX <= LINK_ANNOUNCE_BYTES_MAX, "bodies are left out before headers are");
const _: () = assert!(
    LINK_ANNOUNCE_BYTES_MAX + EAGER_BLOCK_BYTES_MAX + GOSSIP_MESSAGE_BYTES_MAX <= LINK_QUEUE_BYTES_MAX,
    "what was still allowed fits the queue"
);
const _: () = assert!(PULL_BYTES_MIN <= PULL_BYTES_MAX && PULL_BYTES_MAX <= LINK_CREDIT_BYTES_MAX, "one pull fits");
const _: () = assert!(LINK_SERVES_MAX >= LINK_PULLS_MAX, "a peer that keeps the limit is never refused for it");
const _: () = assert!(INTEREST_NODES_MAX * 32 < GOSSIP_MESSAGE_BYTES_MAX - 1_024, "an interest fits a greeting");
const _: () = assert!(BODY_BYTES_MAX * 3 <= WIRE_FRAME_BYTES_MAX, "a full body of each class of data fits one frame");
const _: () = assert!(WIRE_FRAME_BYTES_MAX <= LINK_QUEUE_BYTES_MAX, "one frame alone never ends a link");
const _: () = assert!(STRANGERS_PER_ADDRESS_MAX < STRANGERS_MAX, "one address cannot close the join endpoint to all");
