//! Limits of the runtime's queues and caches.

use vigil_gossip::limits::PENDING_BYTES_MAX;
use vigil_ingest::limits::REQUEST_SUBMISSIONS_MAX;
use vigil_model::limits::BODY_BYTES_MAX;

/// Queued queries; further ones are refused immediately.
pub const QUERIES_WAITING_MAX: usize = 64;

/// Bytes of peers' blocks that were read from the network but not yet written; beyond this, reading pauses.
pub const OFFERED_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Bytes of an import that are in flight to the disk.
pub const IMPORT_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Blocks of an import that are in flight to the disk; below the state machine's limit for peers' blocks.
pub const IMPORT_BLOCKS_MAX: usize = 256;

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

/// Cached host names of addresses.
pub const NAMES_KEPT_MAX: usize = 64 * 1024;
/// Addresses queued for a name lookup; beyond this, an event gets no name.
pub const NAME_LOOKUPS_QUEUED_MAX: usize = 256;

const _: () =
    assert!(REQUEST_SUBMISSIONS_MAX * BODY_BYTES_MAX <= PENDING_BYTES_MAX, "one request alone does not fill the queue");
