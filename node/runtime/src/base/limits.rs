//! Limits of the runtime's queues and caches.

use std::time::Duration;

use vigil_gossip::limits::PENDING_BYTES_MAX;
use vigil_ingest::limits::REQUEST_SUBMISSIONS_MAX;
use vigil_model::limits::BODY_BYTES_MAX;

/// The arrivals that one job of downsampling takes, apart from the rest of its last numbering.
pub(crate) const DOWNSAMPLED_PERIOD_MAX: Duration = Duration::from_secs(24 * 60 * 60);
/// Bytes of definitions that a VQL query of samples keeps for the next bodies. One numbering may be larger.
pub(crate) const SAMPLE_DEFINITIONS_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Fetched objects of cold storage in the cache, and in one query. Each is an open file.
pub(crate) const COLD_OBJECTS_OPEN_MAX: usize = 2_048;
/// Permits for all transfers that queries make from cold storage. An object takes one for each MiB.
pub(crate) const COLD_TRANSFER_PERMITS: u32 = 32;
/// Indexes in cold storage of which a node remembers whether and how they are encrypted.
pub(crate) const COLD_INDEX_FORMS_MAX: usize = 16_384;
/// Archive keys that a node takes from its own objects and passes on. Whoever can write to the store can add some.
pub(crate) const COLD_KEYS_MAX: usize = 1_024;
/// Queued queries of one client; further ones are refused immediately.
pub const QUERIES_WAITING_MAX: usize = 64;
/// Requests to holders that one client has under way. All clients have at most twice as many, which leaves a quarter of
/// the calls on a link to the node's own work.
pub(crate) const CLIENT_CALLS_MAX: usize = vigil_gossip_libp2p::limits::CALLS_PER_LINK_MAX * 3 / 8;
/// Members that are asked for one block, one after the other, before it counts as missing.
pub(crate) const HOLDERS_TRIED_MAX: usize = 6;
/// Bytes of one holder's partial result. They also count against `query.memory` on both sides.
pub(crate) const REMOTE_RESULT_BYTES_MAX: usize = 1024 * 1024 * 1024;
/// Bytes of such a result in one reply.
pub(crate) const REMOTE_PIECE_BYTES: usize = 1024 * 1024;
/// Headers that are read to count the events for which no holder has answered; beyond this, their number is unknown.
pub(crate) const UNANSWERED_HEADERS_MAX: u64 = 20_000;
/// Blocks of which records are fetched from their holders in one request.
pub(crate) const FETCHED_BLOCKS_MAX: usize = 1_024;
/// Bytes of the records that one holder sends for such a request.
pub(crate) const FETCHED_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Bodies that fit into the reply to such a request, however large they are.
pub(crate) const BODIES_AT_ONCE: usize = FETCHED_BYTES_MAX / vigil_model::limits::ENCODED_BODY_BYTES_MAX;
const _: () = assert!(BODIES_AT_ONCE > 0 && BODIES_AT_ONCE <= FETCHED_BLOCKS_MAX);
/// Events of other members that are kept or awaited for the labels of incidents, and their bytes.
pub(crate) const EVIDENCE_EVENTS_MAX: usize = 200_000;
pub(crate) const EVIDENCE_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Queued reads of series of one client; further ones are refused immediately.
pub(crate) const SERIES_READS_WAITING_MAX: usize = 1_024;
/// Stack of a query's own thread. The deepest PromQL needs about 1 MiB, and pages that are not touched cost nothing.
pub const QUERY_STACK_BYTES: usize = 16 * 1024 * 1024;
/// Bytes of the name of a text, and of a field, that each error in a rule repeats.
pub(crate) const RULE_FAULT_NAME_BYTES_MAX: usize = 1_024;
/// Groups of metric rules that are evaluated at once.
pub const RULE_GROUPS_AT_ONCE_MAX: usize = 2;
/// How long the query of a metric rule may take.
pub const RULE_QUERY_TIME_MAX: Duration = Duration::from_secs(60);
/// Evaluations that a recording rule makes up for when a missing member is back; the latest ones.
pub const RULE_BACKFILL_STEPS_MAX: i64 = 1_440;

/// Bytes of peers' blocks that were read from the network but not yet written; beyond this, reading pauses.
pub const OFFERED_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Bytes of an import that are in flight to the disk.
pub const IMPORT_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Blocks of an import that are in flight to the disk; below the state machine's limit for peers' blocks.
pub const IMPORT_BLOCKS_MAX: usize = 256;

/// Headers that are read to count what waits for the lake, or to judge one range of blocks that it lacks.
pub(crate) const LAKE_HEADERS_MAX: usize = 20_000;

/// Nodes awaiting approval, and logs that each of them may bring along.
pub const JOIN_PENDING_MAX: usize = 256;
/// Maximum validity of a ticket.
pub const INVITE_SECONDS_MAX: u64 = 30 * 24 * 3_600;
/// Maximum clock skew of a joining node.
pub const JOIN_CLOCK_OFF_MAX_MS: u64 = 5 * 60 * 1000;

/// Logs per checkpoint record that a node writes; more take several records. Small, because the proof of one event
/// includes the whole record.
pub const CHECKPOINT_LOGS_MAX: usize = 4;
/// Logs whose header subtrees are cached for proofs; the least recently used is evicted.
pub const PROOF_LOGS_MAX: usize = 1_024;

/// Submissions of one write of samples that are pending at once.
pub const SAMPLE_SUBMISSIONS_MAX: usize = 8;
/// Memory of the series index for recent samples and definitions; beyond it they are written to files.
pub const SERIES_HEAD_BYTES_MAX: usize = 256 * 1024 * 1024;
/// Memory for cached pages of the series index.
pub const SERIES_PAGES_BYTES: usize = 64 * 1024 * 1024;

/// Targets that one node scrapes or stands by for.
pub const SCRAPE_TARGETS_MAX: usize = 20_000;
/// Objects in one list or watch of Kubernetes. The largest supported cluster has 150,000 pods.
pub const SCRAPE_KUBERNETES_OBJECTS_MAX: usize = 200_000;
/// Dropped targets of one job that are listed.
pub const SCRAPE_DROPPED_TARGETS_MAX: usize = 100;
/// Scrapes in progress; further ones wait. A low limit on open files lowers it.
pub const SCRAPE_CONNECTIONS_MAX: usize = 4_096;
/// Lookups of targets' names in progress, each of which occupies a thread; further ones wait.
pub const SCRAPE_LOOKUPS_MAX: usize = 64;
/// Bytes of all responses that wait to be parsed; a scrape that needs more fails.
pub const SCRAPE_RESPONSES_BYTES_MAX: usize = 500 * 1024 * 1024;
/// Writes of scraped samples in progress; further ones wait.
pub const SCRAPE_WRITES_MAX: usize = 128;
/// Redirects that one scrape follows.
pub const SCRAPE_REDIRECTS_MAX: usize = 10;

/// Spans that one VQL query reads in order to find copies. It says which times remain, and the next one continues there.
pub const SPANS_CHECKED_FOR_COPIES_MAX: usize = 2_000_000;
/// Ranges of one log in which a holder names the bodies of spans that may match a query.
pub(crate) const MATCHING_RANGES_MAX: usize = 1_024;

/// Runs of records in the receipts that a node keeps ready for other members. Most receipts have one.
pub(crate) const RECENT_RECEIPT_RUNS_MAX: usize = 16 * 1024;
/// Members that follow this node's receipts. Each takes one of the calls that a node serves at a time.
pub(crate) const RECEIPT_FOLLOWERS_MAX: usize = 128;

/// Cached host names of addresses.
pub const NAMES_KEPT_MAX: usize = 64 * 1024;
/// Addresses queued for a name lookup; beyond this, an event gets no name.
pub const NAME_LOOKUPS_QUEUED_MAX: usize = 256;

const _: () =
    assert!(REQUEST_SUBMISSIONS_MAX * BODY_BYTES_MAX <= PENDING_BYTES_MAX, "one request alone does not fill the queue");

/// Maximum number of items that a restricted member fetches with one call.
pub(crate) const BRIEFING_ITEMS_PER_CALL_MAX: usize = 256;
/// A reply with items ends once it has this many bytes.
pub(crate) const BRIEFING_REPLY_BYTES: usize = 512 * 1024;
/// Maximum number of sign-outs and used codes that a restricted member remembers.
pub(crate) const LOCAL_MARKS_MAX: usize = 20_000;
/// Maximum number of events that a restricted member reports for an erasure with one call.
pub(crate) const ERASURE_FINDS_PER_CALL_MAX: usize = 10_000;
