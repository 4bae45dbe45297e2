//! Limits of replication: messages, links and pulls.

use vigil_model::limits::{BODY_BYTES_MAX, WIRE_FRAME_BYTES_MAX};

/// Bytes accepted but not yet durable; beyond this, submissions are refused as busy.
pub const PENDING_BYTES_MAX: usize = 32 * 1024 * 1024;

/// Peers' blocks that are being checked or wait for the disk; further ones are dropped and pulled later.
pub const RECEIVED_BLOCKS_MAX: usize = 1_024;

/// Bytes of one encoded message between two replication state machines.
pub const GOSSIP_MESSAGE_BYTES_MAX: usize = 64 * 1024;
/// Unsent bytes on the sync stream of one link; beyond this, nothing more is sent on it.
pub const LINK_QUEUE_BYTES_MAX: usize = 1024 * 1024;
/// Queued bytes on a link beyond which announcements omit their bodies.
pub const LINK_EAGER_BYTES_MAX: usize = 256 * 1024;
/// Queued bytes on a link beyond which nothing is announced; frontier comparison catches up later.
pub const LINK_ANNOUNCE_BYTES_MAX: usize = 512 * 1024;
/// Bytes of bodies included in an announcement by default; a larger block is pulled.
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
/// Ranges in one request to confirm copies.
pub const KEEPS_RANGES_MAX: usize = 64;
/// Peers whose state is remembered.
pub const PEERS_MAX: usize = 16 * 1024;
/// Nodes listed in an interest; beyond this, a node replicates all.
pub const INTEREST_NODES_MAX: usize = 1_024;

const _: () = assert!(PENDING_BYTES_MAX >= 64 * BODY_BYTES_MAX, "the queue holds more than the blocks in flight");
const _: () = assert!(LINK_EAGER_BYTES_MAX <= LINK_ANNOUNCE_BYTES_MAX, "bodies are left out before headers are");
const _: () = assert!(
    LINK_ANNOUNCE_BYTES_MAX + EAGER_BLOCK_BYTES_MAX + GOSSIP_MESSAGE_BYTES_MAX <= LINK_QUEUE_BYTES_MAX,
    "what was still allowed fits the queue"
);
const _: () = assert!(PULL_BYTES_MIN <= PULL_BYTES_MAX && PULL_BYTES_MAX <= LINK_CREDIT_BYTES_MAX, "one pull fits");
const _: () = assert!(LINK_SERVES_MAX >= LINK_PULLS_MAX, "a peer that keeps the limit is never refused for it");
const _: () = assert!(INTEREST_NODES_MAX * 32 < GOSSIP_MESSAGE_BYTES_MAX - 1_024, "an interest fits a greeting");
const _: () = assert!(WIRE_FRAME_BYTES_MAX <= LINK_QUEUE_BYTES_MAX, "one frame alone never ends a link");
