//! The state machine's configuration and identity, fixed at startup.

use vigil_gossip::limits::{PENDING_BYTES_MAX, RECEIVED_BLOCKS_MAX};
use vigil_model::limits::{BLOCK_RECORDS_MAX, BODY_BYTES_MAX};

use crate::limits;
use vigil_model::{ClusterId, LogId, NodeId};

/// When writes are acknowledged. In both modes, the index and the tail wait for the fsync.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum Sync {
    /// After the fsync.
    #[default]
    Always,
    /// After the write; the fsync follows, and the shell reports both.
    Interval,
}

/// Settings of the state machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Config {
    /// When writes are acknowledged.
    pub sync: Sync,
    /// Milliseconds that the oldest record of a partly filled block waits, on a single node.
    pub seal_interval_ms: u64,
    /// Sustained rate of partly filled blocks per second for the whole cluster. Each member's interval grows to fit its
    /// share.
    pub part_filled_per_second: u32,
    /// Sustained rate of blocks per second, for the whole cluster, that are sealed early for a single waiting client.
    pub seal_now_per_second: u32,
    /// Seconds of that rate that can be saved up.
    pub seal_now_saved_seconds: u32,
    /// What this node replicates, and the replication timeouts. Its `me`, `instance` and `log` are overridden by the
    /// [`Identity`].
    pub gossip: vigil_gossip::Config,
    /// Disk budget in bytes. Near this limit the node drops the oldest bodies that peers hold: first those of other
    /// members, then its own.
    pub drop_replicated: Option<u64>,
    /// Like `drop_replicated`, but the node drops only bodies of other members.
    pub drop_peers: Option<u64>,
    /// Whether the shell hands over other members' bodies from a certain age on.
    pub has_peer_age: bool,
    /// Milliseconds for which the holders must not have changed before this node hands over what is not assigned to it.
    /// Changes come in bursts, and each may assign the same bodies back.
    pub handover_delay_ms: u64,
    /// Bytes of control records, audit events, findings and headers that are still written once the disk is full.
    pub reserve_bytes: u64,
    /// Bytes of control records that this node accepts from one restricted member.
    pub restricted_quota: u64,
    /// Limits of all queues.
    pub limits: Limits,
}

impl Config {
    /// Returns the bytes within which the node stays by dropping bodies.
    pub(crate) fn disk_budget(&self) -> Option<u64> {
        self.drop_replicated.or(self.drop_peers)
    }

    /// Whether the node keeps only the newest bodies of other members.
    pub fn limits_peers(&self) -> bool {
        self.disk_budget().is_some() || self.has_peer_age
    }
}

impl Default for Config {
    fn default() -> Config {
        Config {
            sync: Sync::Always,
            seal_interval_ms: limits::SEAL_INTERVAL_MS,
            part_filled_per_second: limits::PART_FILLED_PER_SECOND_MAX,
            seal_now_per_second: limits::SEAL_NOW_PER_SECOND_MAX,
            seal_now_saved_seconds: limits::SEAL_NOW_SAVED_SECONDS,
            gossip: vigil_gossip::Config::new(0, LogId::default()),
            drop_replicated: None,
            drop_peers: None,
            has_peer_age: false,
            handover_delay_ms: 5_000,
            reserve_bytes: 256 << 20,
            restricted_quota: 64 << 20,
            limits: Limits::default(),
        }
    }
}

/// Limits of all queues: those of [`vigil_model::limits`], or lower ones that a simulation can reach.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Records in one block.
    pub block_records: usize,
    /// Bytes in one body.
    pub body_bytes: usize,
    /// Bytes accepted but not yet acknowledged.
    pub pending_bytes: usize,
    /// Blocks sealed but not yet written.
    pub pending_blocks: usize,
    /// Blocks written but not yet synced.
    pub unsynced_blocks: usize,
    /// Durable bytes that the index may lag behind.
    pub index_lag_bytes: usize,
    /// Idempotency keys in current or recent use.
    pub idempotency_keys: usize,
    /// Bytes of peers' blocks that are not durable yet.
    pub received_bytes: usize,
    /// Peers' blocks that are being checked or wait for the disk.
    pub received_blocks: usize,
}

impl Default for Limits {
    fn default() -> Limits {
        Limits {
            block_records: BLOCK_RECORDS_MAX,
            body_bytes: BODY_BYTES_MAX,
            pending_bytes: PENDING_BYTES_MAX,
            pending_blocks: limits::PENDING_BLOCKS_MAX,
            unsynced_blocks: limits::UNSYNCED_BLOCKS_MAX,
            index_lag_bytes: limits::INDEX_LAG_BYTES_MAX,
            idempotency_keys: limits::IDEMPOTENCY_KEYS_MAX,
            received_bytes: limits::RECEIVED_BYTES_MAX,
            received_blocks: RECEIVED_BLOCKS_MAX,
        }
    }
}

impl Limits {
    /// Asserts that no limit exceeds the default and that the queues hold at least one block.
    pub(crate) fn assert_sound(&self) {
        let maximum = Limits::default();
        assert!((1..=maximum.block_records).contains(&self.block_records), "a block holds records, within the limit");
        assert!((1..=maximum.body_bytes).contains(&self.body_bytes), "a body holds bytes, within the limit");
        assert!(self.pending_bytes >= self.body_bytes, "one full body may always be accepted");
        assert!(self.pending_bytes <= maximum.pending_bytes, "pending bytes stay within the limit");
        assert!((1..=maximum.pending_blocks).contains(&self.pending_blocks), "at least one block may be in flight");
        assert!((1..=maximum.unsynced_blocks).contains(&self.unsynced_blocks), "at least one block may be unsynced");
        assert!(self.index_lag_bytes <= maximum.index_lag_bytes, "the index lag stays within the limit");
        assert!((1..=maximum.idempotency_keys).contains(&self.idempotency_keys), "at least one key may be in use");
        assert!(self.received_bytes >= self.body_bytes, "one full body of a peer may always come");
        assert!(self.received_bytes <= maximum.received_bytes, "received bytes stay within the limit");
        assert!((1..=maximum.received_blocks).contains(&self.received_blocks), "at least one block of a peer may come");
    }
}

/// The identity of this process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Identity {
    /// The cluster that it writes for.
    pub cluster: ClusterId,
    /// The log that it writes: its key and a fresh epoch.
    pub log: LogId,
    /// The founder's key, as received when joining; `None` for a cluster of one. A new node needs it to know whose
    /// records count.
    pub founder: Option<NodeId>,
    /// A random number per process. A peer that sees the same key with a different number has met a cloned node.
    pub instance: u64,
}
