//! Limits of formats, protocols, stages and sources.

use vigil_model::limits::{NESTING_MAX, RECORD_BYTES_MAX};

/// Bytes of one request body with an idempotency key, which is buffered completely.
pub const KEYED_REQUEST_BYTES_MAX: usize = 32 * 1024 * 1024;
/// Bytes of one input line or protocol event; longer lines are truncated. Kubernetes audit events contain a request and
/// a response of up to 1.5 MiB each.
pub const LINE_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Bytes of an identifier or parameter name in syslog structured data; with longer ones, the data is treated as text.
pub const SYSLOG_NAME_BYTES_MAX: usize = 128;
/// Total bytes of buffered bodies with an idempotency key; beyond this, requests are refused as busy.
pub const KEYED_BYTES_MAX: usize = 128 * 1024 * 1024;
/// Requests with an idempotency key whose decisions a pipeline remembers for a retry; the oldest are forgotten.
pub const UNFINISHED_REQUESTS_MAX: usize = 1_024;
/// Forgotten requests that a pipeline still recognises, so as not to count their events again.
pub const EVICTED_REQUESTS_MAX: usize = 65_536;
/// Events of all remembered requests. Each takes a byte.
pub const UNFINISHED_EVENTS_MAX: usize = 16 * 1024 * 1024;
/// Submissions of one request that wait for the disk at once; beyond this, the socket is not read.
pub const REQUEST_SUBMISSIONS_MAX: usize = 8;
/// Base-2 logarithm of the window that a zstd body may require: 8 MiB, as RFC 9659 specifies for HTTP.
pub const ZSTD_WINDOW_LOG_MAX: u32 = 23;
/// Rejected lines listed individually in a response; the rest are only counted.
pub const REJECTS_NAMED_MAX: usize = 100;

/// Bytes of lines or line fragments that are joined into one event; the excess starts the next event.
pub const JOINED_BYTES_MAX: usize = 192 * 1024;
/// Default limit of lines in one event.
pub const MULTILINE_LINES_USUAL: usize = 500;
/// Highest configurable limit of lines in one event.
pub const MULTILINE_LINES_MAX: usize = 10_000;
/// Bytes of a request's items whose lines are read together. Beyond the first figure, that ends before the next line that
/// is no part of a stack trace.
pub const PUSHED_BYTES_USUAL: usize = 2 * 1024 * 1024;
pub const PUSHED_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Senders on one connection whose formats are remembered from one message to the next, and the bytes of fields that
/// each may have.
pub const PUSHED_STREAMS_KEPT_MAX: usize = 32;
pub const PUSHED_STREAM_BYTES_KEPT_MAX: usize = 8 * 1024;
/// Streams per container whose partial lines are buffered; there are normally two, `stdout` and `stderr`.
pub const CONTAINER_STREAMS_MAX: usize = 4;
/// Bytes kept of one journal field; a longer one, such as a core dump, is truncated.
pub const JOURNAL_FIELD_BYTES_MAX: usize = 192 * 1024;
/// Bytes of a journal field name.
pub const JOURNAL_NAME_BYTES_MAX: usize = 64;
/// Bytes of a journal field that can be skipped; a greater length is invalid, and the entry is rejected.
pub const JOURNAL_SKIPPED_BYTES_MAX: u64 = 16 * 1024 * 1024 * 1024;
/// Chunks of one GELF message, per the specification.
pub const GELF_CHUNKS_MAX: usize = 128;
/// Incomplete GELF messages; beyond this, the oldest is dropped.
pub const GELF_MESSAGES_MAX: usize = 1_024;
/// Bytes of chunks of incomplete GELF messages; beyond this, the oldest message is dropped.
pub const GELF_WAITING_BYTES_MAX: usize = 16 * 1024 * 1024;
/// How long a GELF message waits for missing chunks, per the specification.
pub const GELF_WAIT_MS: i64 = 5_000;
/// Bytes of a line in a format whose fields repeat parts of it (raw, under ECS names, in the message): three times this
/// plus the names fits a record. A longer line is kept as plain text.
pub const PARSED_LINE_BYTES_MAX: usize = 60 * 1024;
/// Patterns of a source with a custom format.
pub const PATTERNS_MAX: usize = 64;
/// Bytes of one pattern with all references expanded.
pub const PATTERN_BYTES_MAX: usize = 64 * 1024;
/// Bytes of one such pattern compiled.
pub const PATTERN_COMPILED_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Depth of references between patterns.
pub const PATTERN_DEPTH_MAX: usize = 16;
/// Columns of a table that are told apart, as many as a spreadsheet has.
pub const TABLE_COLUMNS_MAX: usize = 16_384;
/// Named captures in one pattern.
pub const PATTERN_NAMES_MAX: usize = 256;
/// Stages of one source.
pub const STAGES_MAX: usize = 64;
/// File size of a stage's lookup table: a GeoIP database, CSV or a list of indicators.
pub const TABLE_BYTES_MAX: usize = 256 * 1024 * 1024;
/// Pages of a TAXII collection. Together they count as one file.
pub const TAXII_PAGES_MAX: usize = 10_000;
/// Titles above the header of a lookup table or a list of indicators, apart from comments and empty lines.
pub const TITLE_LINES_MAX: usize = 20;
/// Rows of a CSV lookup table.
pub const TABLE_ROWS_MAX: usize = 1_000_000;
/// Keys of a lookup table. A range of addresses counts as the networks that cover it, which can be hundreds.
pub const TABLE_KEYS_MAX: usize = 5_000_000;
/// Indicators of one list.
pub const INDICATORS_MAX: usize = 2_000_000;
/// Lists of indicators of one stage.
pub const INDICATOR_LISTS_MAX: usize = 64;
/// Names of matching indicators that are added to one event.
pub const INDICATORS_MATCHED_MAX: usize = 16;
/// Fields by which a stage groups events.
pub const STAGE_KEYS_MAX: usize = 8;
/// Groups that a stage tracks at once (dedupe, limit); beyond this, the oldest are closed early, or the remaining
/// groups share one.
pub const STAGE_GROUPS_MAX: usize = 10_000;
/// Bytes of text that a summary event quotes.
pub const SUMMARY_TEXT_BYTES_MAX: usize = 256;
/// Summaries that are queued, and that one stage emits at once; further ones are reported as a total.
pub const SUMMARIES_MAX: usize = 1_000;
/// Maximum window in which repeats are deduplicated into their first event.
pub const DEDUPE_WINDOW_SECONDS_MAX: u64 = 24 * 3_600;
/// Names that the settings of one scrubbing stage may add or remove.
pub const SCRUB_NAMES_MAX: usize = 256;
/// Patterns that the settings of one scrubbing stage may add.
pub const SCRUB_PATTERNS_MAX: usize = 64;
/// Sources in the settings.
pub const SOURCES_MAX: usize = 256;
/// Default limit of concurrent connections per source.
pub const SOURCE_CONNECTIONS_USUAL: usize = 256;
/// Highest configurable limit of concurrent connections per source.
pub const SOURCE_CONNECTIONS_MAX: usize = 4_096;
/// Bytes of the sample of an unparsable line that `status` shows.
pub const SAMPLE_BYTES_MAX: usize = 256;
/// Lines at the start of a body that are used for format detection.
pub const DETECT_LINES_MAX: usize = 32;
/// Bytes searched for those lines.
pub const DETECT_BYTES_MAX: usize = 64 * 1024;
/// Parts (elements, attributes, texts) of one record of the Windows event log.
pub const EVTX_TOKENS_MAX: usize = 16 * 1024;
/// Nesting depth of templates and fragments in one such record.
pub const EVTX_DEPTH_MAX: usize = 16;
/// Bytes of a body that is buffered completely before parsing: Loki, `_bulk`, OTLP and similar. Elasticsearch clients
/// fill requests up to Elasticsearch's limit, which is the same.
pub const WHOLE_BODY_BYTES_MAX: usize = 100 * 1024 * 1024;
/// Bytes of a HEC body, whose events are held in addition to the body. Its clients send a few megabytes at most.
pub const HEC_BODY_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Actions in one Elasticsearch `_bulk` body; each gets its own result.
pub const BULK_ITEMS_MAX: usize = 100_000;
/// Bytes of one message of the forward protocol, as sent and again after decompression.
pub const FORWARD_MESSAGE_BYTES_MAX: usize = WHOLE_BODY_BYTES_MAX;
/// Nesting depth of a MessagePack value, allowing for an event in a list in a message.
pub const MSGPACK_DEPTH_MAX: usize = 8 * NESTING_MAX;
/// Seconds that a partial container line waits for its next part before it becomes an event.
pub const PART_SECONDS: u64 = 10;
/// Bytes of one request's events that are buffered until the last one is read: HEC, Loki push.
pub const WHOLE_BATCH_BYTES_MAX: usize = KEYED_BYTES_MAX;

const _: () =
    assert!(RECORD_BYTES_MAX <= LINE_BYTES_MAX, "a line longer than a record can be read, and its longest values cut");
const _: () = assert!(JOINED_BYTES_MAX + 32 * 1024 <= RECORD_BYTES_MAX, "lines put together make a record");
const _: () = assert!(JOURNAL_FIELD_BYTES_MAX + 32 * 1024 <= RECORD_BYTES_MAX, "a field of the journal fits a record");
const _: () = assert!(KEYED_REQUEST_BYTES_MAX <= KEYED_BYTES_MAX, "one keyed request alone is never refused as busy");
const _: () = assert!(
    WHOLE_BODY_BYTES_MAX <= KEYED_BYTES_MAX && HEC_BODY_BYTES_MAX <= KEYED_BYTES_MAX,
    "a body that is allowed finds room on an idle node"
);
