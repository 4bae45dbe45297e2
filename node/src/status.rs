//! The state machine's status, as shown by `/v1/status` and `/metrics`.

use std::collections::BTreeMap;
use std::fmt;

use vigil_gossip::Fault;
use vigil_model::{Hash, LogId};

use crate::effect::Refusal;
use crate::quota::QuotaUse;

/// A count of submissions and their records.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Count {
    pub submissions: u64,
    pub records: u64,
}

impl Count {
    pub(crate) fn add(&mut self, records: u32) {
        self.submissions += 1;
        self.records += u64::from(records);
    }

    pub(crate) fn subtract(&mut self, records: u32) {
        assert!(self.submissions > 0 && self.records >= u64::from(records), "only what was counted is taken away");
        self.submissions -= 1;
        self.records -= u64::from(records);
    }
}

/// Refused submissions, by reason.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Refused {
    /// Queues were full.
    pub busy: Count,
    /// The disk was full.
    pub no_space: Count,
    /// The store failed.
    pub store: Count,
    /// The node was stopping.
    pub stopping: Count,
    /// The node was fenced.
    pub fenced: Count,
    /// An idempotency key was reused with a different body.
    pub key_reused: Count,
}

impl Refused {
    pub(crate) fn add(&mut self, refusal: &Refusal, records: u32) {
        let count = match refusal {
            Refusal::Busy { .. } => &mut self.busy,
            Refusal::NoSpace(_) => &mut self.no_space,
            Refusal::Store(_) => &mut self.store,
            Refusal::Stopping => &mut self.stopping,
            Refusal::Fenced(_) => &mut self.fenced,
            Refusal::KeyReused => &mut self.key_reused,
        };
        count.add(records);
    }

    /// Returns each count with its metric label.
    pub fn by_reason(&self) -> [(&'static str, Count); 6] {
        [
            ("busy", self.busy),
            ("no_space", self.no_space),
            ("store", self.store),
            ("stopping", self.stopping),
            ("fenced", self.fenced),
            ("key_reused", self.key_reused),
        ]
    }
}

/// Whether the node accepts submissions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Mode {
    /// Accepting submissions.
    Ok,
    /// The disk is full. The node resumes automatically.
    NoSpace(String),
    /// The store is failing. The node resumes automatically when it recovers.
    Store(String),
    /// Permanently read-only: another process has its identity, or it was removed. Replication continues.
    Fenced(String),
    /// Shutting down.
    Stopping,
    Stopped,
}

impl fmt::Display for Mode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Mode::Ok => f.write_str("ok"),
            Mode::NoSpace(why) => write!(f, "no space: {why}"),
            Mode::Store(why) => write!(f, "store: {why}"),
            Mode::Fenced(why) => write!(f, "fenced: {why}"),
            Mode::Stopping => f.write_str("stopping"),
            Mode::Stopped => f.write_str("stopped"),
        }
    }
}

/// Counters of data received from peers since the process started.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Received {
    /// Blocks made durable.
    pub blocks: u64,
    /// Backfills made durable.
    pub backfills: u64,
    /// Unencoded bytes of all these bodies.
    pub bytes: u64,
    /// Offers dropped because they were already stored.
    pub duplicates: u64,
    /// Offers dropped for lack of capacity or because an earlier block is missing. They are pulled again.
    pub dropped: u64,
    /// Blocks whose author's clock is more than ten minutes ahead of ours.
    pub ahead: u64,
    /// Rejected offers, by fault.
    pub faults: BTreeMap<Fault, u64>,
}

/// A snapshot of the state machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Status {
    /// Whether it accepts submissions.
    pub mode: Mode,
    /// Why the store last failed, until its next successful write. Meanwhile submissions are accepted as a probe, but
    /// the node should not be reported as healthy.
    pub unproven: Option<String>,
    /// Why the node cannot store blocks that its peers hold. These may revoke access or erase events, so it must not
    /// serve data meanwhile.
    pub misses_control: Option<String>,
    /// The log that it writes.
    pub log: LogId,
    /// The seq after the last settled block.
    pub next_seq: u64,
    /// Accepted since the process started.
    pub accepted: Count,
    /// Acknowledged since the process started.
    pub acknowledged: Count,
    /// Refused since the process started, immediately or after being accepted.
    pub refused: Refused,
    /// Accepted, not yet answered.
    pub pending: Count,
    /// Size of the pending submissions in bytes.
    pub pending_bytes: u64,
    /// Sealed, not yet written.
    pub blocks_in_flight: usize,
    /// Written, not yet synced; always 0 with `sync: always`.
    pub blocks_unsynced: usize,
    /// Everything up to this local sequence number is durable.
    pub durable_local_seq: u64,
    /// Everything up to this local sequence number is indexed, as last reported.
    pub index_local_seq: u64,
    /// Durable bytes that are not in the index yet.
    pub index_lag_bytes: u64,
    /// Digest of what this node holds durably of all logs; at most 100 ms old.
    pub frontier: Hash,
    /// Number of known logs.
    pub logs: usize,
    /// Current number of cluster members.
    pub members: usize,
    /// Number of logs known to be forked.
    pub forks: usize,
    /// Number of erasure requests that are unfinished or lack a receipt here.
    pub erasing: usize,
    /// Counters of data received from peers.
    pub received: Received,
    /// Bytes of peers' blocks that are not durable yet.
    pub received_pending_bytes: u64,
    /// Peers' blocks that are being checked or wait for the disk; not included in `blocks_in_flight`.
    pub received_in_flight: usize,
    /// Why it must no longer write.
    pub fenced: Option<String>,
    /// The log of another process that was found to run with this key.
    pub cloned_node: Option<LogId>,
    /// The restricted members that have used at least half of their quota of control records.
    pub quotas: Vec<QuotaUse>,
    /// The restricted members of which a log is refused, because it alone reports a removed member's fork.
    pub refused_fork_reporters: Vec<vigil_model::NodeId>,
}
