//! Read-only accessors of the state machine.

use vigil_crdt::control::{Control, ControlError, Op};
use vigil_gossip::{Bound, Gossip, LogView, PeerView};
use vigil_model::{Hash, LogId, Timestamp};

use crate::node::Node;
use crate::space::SpaceState;
use crate::status::{Mode, Status};
use crate::stop::Phase;

impl Node {
    /// Returns a snapshot of the node's status.
    pub fn status(&self) -> Status {
        Status {
            mode: self.mode(),
            unproven: self.space.unproven().map(str::to_owned),
            misses_control: self.missed.as_ref().map(|missed| missed.why.clone()),
            log: self.log(),
            next_seq: self.logs.own_settled(),
            accepted: self.ledger.accepted,
            acknowledged: self.ledger.acknowledged,
            refused: self.ledger.refused,
            pending: self.ledger.pending,
            pending_bytes: self.ledger.pending_bytes,
            blocks_in_flight: self.pipeline.own_blocks(),
            blocks_unsynced: self.pipeline.unsynced(),
            durable_local_seq: self.durable_local_seq,
            index_local_seq: self.lag.local_seq(),
            index_lag_bytes: self.lag.bytes(),
            frontier: self.frontier.digest(),
            logs: self.logs.len(),
            members: self.members,
            forks: self.known_forks,
            erasing: self.erasing.pending(),
            received: self.inbox.received.clone(),
            received_pending_bytes: self.pipeline.peer_bytes(),
            received_in_flight: self.pipeline.peer_blocks(),
            fenced: self.fenced.clone(),
            cloned_node: self.cloned_node(),
            refused_fork_reporters: self.refused_fork_reporters(),
            quotas: self.quotas.running_out(&self.control),
        }
    }

    /// Returns every log that is known here.
    pub fn logs(&self) -> impl Iterator<Item = &LogId> {
        self.holdings.logs()
    }

    /// Whether this node has deleted the body of a class at `seq`, if there ever was one.
    pub fn has_dropped(&self, log: &LogId, class: vigil_model::Class, seq: u64) -> bool {
        self.holdings.has_dropped(log, class, seq)
    }

    fn mode(&self) -> Mode {
        match (self.phase, &self.fenced, self.space.state()) {
            (Phase::Stopped, _, _) => Mode::Stopped,
            (Phase::Stopping, _, _) => Mode::Stopping,
            (Phase::Running, Some(why), _) => Mode::Fenced(why.clone()),
            (Phase::Running, None, SpaceState::Open) => Mode::Ok,
            (Phase::Running, None, SpaceState::NoSpace(why)) => Mode::NoSpace(why.clone()),
            (Phase::Running, None, SpaceState::Broken(why)) => Mode::Store(why.clone()),
        }
    }

    /// Returns the control records that this node keeps rewriting until they count; none in a quiescent cluster. Scans
    /// every record.
    pub fn pending_ops(&self) -> Vec<Op> {
        let me = self.log().node;
        let mut ops = self.unstated();
        if self.may_write() {
            let is_known = |log: &LogId, seq: u64| self.control.is_forked(log, seq);
            ops.extend(self.forks.unrecorded_proofs(is_known).filter(|op| self.control.admissible(&me, op).is_ok()));
        }
        ops
    }

    /// Returns the log that this node writes.
    pub fn log(&self) -> LogId {
        self.logs.own()
    }

    /// Returns membership, access and forks according to the durable control records.
    pub fn control(&self) -> &Control {
        &self.control
    }

    /// Returns the control heads that a record written now has seen.
    pub fn control_heads(&self) -> Vec<(LogId, u64)> {
        self.control.heads()
    }

    /// Checks that this node may perform `op` now and that it would have an effect. Grants in a forked log never count,
    /// so a caller that retries until they do would never finish; denials hold wherever they are written.
    pub fn admissible(&self, op: &Op) -> Result<(), ControlError> {
        let denies = matches!(op, Op::Remove { .. } | Op::Void { .. } | Op::RevokeToken { .. } | Op::Fork { .. });
        if !denies && matches!(self.bound(&self.log()), Bound::Frozen(_)) {
            return Err(ControlError::LogForked);
        }
        self.control.admissible(&self.log().node, op)
    }

    /// Returns the replication state machine.
    pub fn gossip(&self) -> &Gossip {
        &self.gossip
    }

    /// Returns the digest of what this node holds durably of its cluster's logs. It is equal on two nodes exactly when
    /// they hold the same blocks.
    pub fn frontier(&self) -> Hash {
        self.gossip.digest()
    }

    /// Returns the durable state of a log.
    pub fn view(&self, log: &LogId) -> Option<LogView> {
        self.holdings.view(log)
    }

    /// Returns every known log with its durable state, in ascending id order.
    pub fn views(&self) -> impl Iterator<Item = (LogId, LogView)> {
        self.holdings.logs().filter_map(|log| Some((*log, self.holdings.view(log)?)))
    }

    /// Returns the replication status of every peer that was connected since the start. Scans every log, so do not call
    /// it for every input.
    pub fn peers(&self) -> Vec<PeerView> {
        let mut peers = self.gossip.status(self.clock.elapsed().millis());
        self.add_unexplained_holes(&mut peers);
        peers
    }

    /// Converts a time of the replication state machine ([`PeerView::last_heard`]) to wall clock time.
    pub fn wall_of(&self, millis: u64) -> Timestamp {
        let ago = self.clock.elapsed().millis().saturating_sub(millis);
        self.now.plus_millis(-i64::try_from(ago).unwrap_or(i64::MAX))
    }
}
