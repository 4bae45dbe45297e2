//! Limits of the state machine's queues and rates.

use vigil_model::limits::BODY_BYTES_MAX;

/// Milliseconds that the oldest record of a partly filled block waits on a single node.
pub const SEAL_INTERVAL_MS: u64 = 20;

/// Blocks that may be hashing or waiting for the disk at once.
pub const PENDING_BLOCKS_MAX: usize = 512;
/// Durable bytes that the index may lag behind before ingest is refused as busy.
pub const INDEX_LAG_BYTES_MAX: usize = 96 * 1024 * 1024;

/// Bytes of peers' blocks that are being checked or wait for the disk; beyond this, nothing is pulled.
pub const RECEIVED_BYTES_MAX: usize = 32 * 1024 * 1024;
/// Damaged bodies that are refetched at once; further ones are found and fetched later.
pub const DAMAGED_BODIES_MAX: usize = 4_096;
/// Suspected fork headers awaiting comparison, and forks being reported. Frontier comparison eventually finds any
/// others.
pub const SUSPECTS_MAX: usize = 64;
/// Holes that are remembered for each peer until an erasure explains them. Further ones are found when their bodies are
/// requested again.
pub const UNEXPLAINED_HOLES_MAX: usize = 256;
/// Sustained rate of partly filled blocks per second for the whole cluster. Bounds the headers that every node receives
/// under light load.
pub const PART_FILLED_PER_SECOND_MAX: u32 = 100;
/// Maximum milliseconds that the oldest record of a partly filled block waits, regardless of cluster size. A client
/// waits that long for its receipt.
pub const SEAL_INTERVAL_MAX_MS: u64 = 1_000;

/// Sustained rate of blocks per second, for the whole cluster, that are sealed early for a single waiting client.
pub const SEAL_NOW_PER_SECOND_MAX: u32 = 100;
/// Seconds of that rate that can be saved up for a burst: about 10 MB of headers.
pub const SEAL_NOW_SAVED_SECONDS: u32 = 300;
/// Blocks handed to the operating system but not yet synced (`sync: interval`). Beyond this the disk is not keeping up,
/// and submissions are refused as busy.
pub const UNSYNCED_BLOCKS_MAX: usize = 8 * PENDING_BLOCKS_MAX;
/// Idempotency keys in current or recent use; beyond this, keyed submissions are refused as busy.
pub const IDEMPOTENCY_KEYS_MAX: usize = 64 * 1024;
/// Maximum age of a key's store lookup when its first submission arrives. The state machine remembers finished keys for
/// this long.
pub const IDEMPOTENCY_LOOKUP_MS: u64 = 10_000;

/// How long a receipt is kept for its idempotency key.
pub const IDEMPOTENCY_HOURS: u64 = 24;

/// Bytes that a control record counts towards `storage.restricted_quota` besides its own: its header and its indexes.
pub const CONTROL_RECORD_OVERHEAD_BYTES: u64 = 512;
/// Bytes by which each erasure request raises that quota, because every member has to answer it with a receipt.
pub const QUOTA_PER_ERASURE_BYTES: u64 = 4 * 1024;

/// Erasure receipts that a node writes at once; the rest follow right after.
pub const RECEIPTS_AT_ONCE_MAX: usize = 64;

/// Bytes of bodies dropped in one step when the disk fills; the writer is blocked meanwhile.
pub const DROP_BYTES_MAX: u64 = 16 * 1024 * 1024;
/// Classes of logs of which bodies are being handed over at once; the others follow.
pub const HANDOVERS_MAX: usize = 256;

const _: () = assert!(RECEIVED_BYTES_MAX >= 6 * BODY_BYTES_MAX, "any one block of a peer can come in whole");
const _: () = assert!(SEAL_INTERVAL_MS <= SEAL_INTERVAL_MAX_MS, "the interval grows from one to the other");
