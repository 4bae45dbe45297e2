//! Tracks whether the disk accepts writes and schedules disk space checks.

use std::collections::BTreeMap;

use vigil_model::{Class, NodeId};

use crate::clock::Elapsed;
use crate::effect::Refusal;
use crate::input::{NoRoom, WriteFailure};

/// Milliseconds between checks while writes are refused.
const CHECK_CLOSED_MS: u64 = 500;
/// Milliseconds between checks while data flows.
const CHECK_OPEN_MS: u64 = 1_000;
/// Milliseconds after a failed write during which the disk is assumed to have no reserve.
const NO_RESERVE_MS: u64 = 10_000;
/// Number of accepted bytes that triggers an early check.
const CHECK_BYTES: u64 = 64 << 20;
/// Bytes that a block takes on disk besides its bodies.
const HEADER_BYTES: u64 = 400;

/// Whether the disk accepts writes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum SpaceState {
    Open,
    NoSpace(String),
    Broken(String),
}

/// What is left of the space for essential records while the disk is full. The node's own records have a separate part,
/// so that requests to this node, which are audited, cannot keep it from following its peers.
#[derive(Clone, Copy, Debug)]
struct Reserve {
    for_own: u64,
    for_peers: u64,
}

impl Reserve {
    fn of(bytes: u64) -> Reserve {
        Reserve { for_own: bytes / 4, for_peers: bytes - bytes / 4 }
    }
}

/// Monitors the disk, with at most one check in flight and none while idle.
#[derive(Debug)]
pub(crate) struct Space {
    state: SpaceState,
    checked_at: Elapsed,
    accepted: u64,
    /// Number of accepted bytes that triggers an early check.
    check_bytes: u64,
    /// Space is being freed, so checks continue even without traffic.
    pressed: bool,
    check_pending: bool,
    /// The check in flight started before the last failure, so its result is ignored.
    stale: bool,
    /// Why the store failed, until its next successful write: free space alone does not prove recovery.
    unproven: Option<String>,
    /// When a write last failed.
    failed: Option<Elapsed>,
    /// See [`crate::Input::DiskExhausted`].
    exhausted: bool,
    reserve_bytes: u64,
    reserve: Reserve,
    /// The bytes that each member's logs have taken of the reserve.
    reserve_used: BTreeMap<NodeId, u64>,
}

impl Space {
    /// Creates a monitor. A node that frees space itself within `max_disk` bytes checks often enough for that budget.
    pub(crate) fn new(max_disk: Option<u64>, reserve_bytes: u64) -> Space {
        let check_bytes = max_disk.map_or(CHECK_BYTES, |max| (max / 32).min(CHECK_BYTES));
        Space {
            check_bytes,
            state: SpaceState::Open,
            checked_at: Elapsed::default(),
            accepted: 0,
            pressed: false,
            check_pending: false,
            stale: false,
            unproven: None,
            failed: None,
            exhausted: false,
            reserve_bytes,
            reserve: Reserve::of(reserve_bytes),
            reserve_used: BTreeMap::new(),
        }
    }

    pub(crate) fn state(&self) -> &SpaceState {
        &self.state
    }

    /// Returns the reason if writes are currently refused.
    pub(crate) fn refusal(&self) -> Option<Refusal> {
        match &self.state {
            SpaceState::Open => None,
            SpaceState::NoSpace(why) => Some(Refusal::NoSpace(why.clone())),
            SpaceState::Broken(why) => Some(Refusal::Store(why.clone())),
        }
    }

    /// Whether a small write may succeed although a limit is reached, because none has failed recently.
    pub(crate) fn has_reserve(&self) -> bool {
        self.failed.is_none_or(|failed| self.checked_at >= failed.plus_millis(NO_RESERVE_MS))
    }

    /// Whether peers' essential records may be written although a limit is reached.
    pub(crate) fn has_reserve_for_peers(&self) -> bool {
        self.has_reserve() && !self.exhausted && self.reserve.for_peers > 0
    }

    /// Whether peers have used more than half of their part of the reserve.
    pub(crate) fn is_reserve_low(&self) -> bool {
        self.reserve.for_peers < Reserve::of(self.reserve_bytes).for_peers / 2
    }

    pub(crate) fn largest_user_of_reserve(&self) -> Option<&NodeId> {
        self.reserve_used.iter().max_by_key(|(_, bytes)| **bytes).map(|(node, _)| node)
    }

    /// Whether this node may write records of `class` although a limit is reached. Control records are few, and one may
    /// revoke a stolen token, so they are tried for as long as the disk takes them.
    pub(crate) fn has_reserve_for(&self, class: Class) -> bool {
        match class {
            Class::Control => self.has_reserve(),
            Class::Audit | Class::Findings => self.has_reserve() && !self.exhausted && self.reserve.for_own > 0,
            _ => false,
        }
    }

    /// Whether control records of this node are currently written.
    pub(crate) fn takes_control(&self) -> bool {
        match self.state {
            SpaceState::Open => true,
            SpaceState::NoSpace(_) => self.has_reserve_for(Class::Control),
            SpaceState::Broken(_) => false,
        }
    }

    pub(crate) fn set_exhausted(&mut self, exhausted: bool) {
        self.exhausted = exhausted;
    }

    /// Counts bytes of this node's own records.
    pub(crate) fn accepted(&mut self, bytes: u32) {
        self.accepted += u64::from(bytes);
        if self.state != SpaceState::Open {
            self.reserve.for_own = self.reserve.for_own.saturating_sub(HEADER_BYTES + u64::from(bytes));
        }
    }

    /// Counts a peer's block with `bytes` of bodies.
    pub(crate) fn received(&mut self, author: NodeId, bytes: u32) {
        let bytes = HEADER_BYTES + u64::from(bytes);
        self.accepted += bytes;
        if self.state != SpaceState::Open {
            self.reserve.for_peers = self.reserve.for_peers.saturating_sub(bytes);
            *self.reserve_used.entry(author).or_default() += bytes;
        }
    }

    /// Returns when the next check is due.
    pub(crate) fn due_at(&self) -> Option<Elapsed> {
        if self.check_pending {
            return None;
        }
        match self.state {
            SpaceState::Open if self.accepted == 0 && !self.pressed => None,
            SpaceState::Open if self.accepted >= self.check_bytes => Some(self.checked_at),
            SpaceState::Open => Some(self.checked_at.plus_millis(CHECK_OPEN_MS)),
            SpaceState::NoSpace(_) if self.accepted >= self.check_bytes => Some(self.checked_at),
            SpaceState::NoSpace(_) | SpaceState::Broken(_) => Some(self.checked_at.plus_millis(CHECK_CLOSED_MS)),
        }
    }

    /// Sets whether space is being freed.
    pub(crate) fn press(&mut self, pressed: bool) {
        self.pressed = pressed;
    }

    /// Schedules a check as soon as possible.
    pub(crate) fn hurry(&mut self) {
        self.accepted = self.accepted.max(self.check_bytes);
    }

    pub(crate) fn ask(&mut self, now: Elapsed) {
        assert!(!self.check_pending, "one question at a time");
        self.check_pending = true;
        self.checked_at = now;
        self.accepted = 0;
    }

    pub(crate) fn answered(&mut self, room: Result<(), NoRoom>, now: Elapsed) {
        let counts = self.check_pending && !self.stale;
        self.check_pending = false;
        self.stale = false;
        self.checked_at = now;
        if !counts {
            return;
        }
        match room {
            Ok(()) => {
                self.reserve = Reserve::of(self.reserve_bytes);
                self.reserve_used.clear();
                self.state = SpaceState::Open;
            }
            Err(limit) => self.state = SpaceState::NoSpace(limit.to_string()),
        }
    }

    /// Records a failed write. Writes are refused until a check that starts later succeeds.
    pub(crate) fn failed(&mut self, failure: WriteFailure, now: Elapsed) {
        self.stale = self.check_pending;
        // The store checks the limits too, and may be the first to refuse events. The reserve has not been tried then.
        let may_be_limit = self.state == SpaceState::Open && matches!(failure, WriteFailure::Full(_));
        if !may_be_limit {
            self.failed = Some(now);
        }
        self.checked_at = now;
        self.state = match failure {
            WriteFailure::Full(why) => SpaceState::NoSpace(why),
            WriteFailure::Io(why) => {
                self.unproven = Some(why.clone());
                SpaceState::Broken(why)
            }
        };
    }

    /// Records a successful write.
    pub(crate) fn proven(&mut self) {
        self.unproven = None;
    }

    /// Returns why the store failed, if no write has succeeded since.
    pub(crate) fn unproven(&self) -> Option<&str> {
        self.unproven.as_deref()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FULL: Result<(), NoRoom> = Err(NoRoom::MaxDisk { used: 9, max_disk: 9 });

    #[test]
    fn an_idle_node_does_not_check_disk_space() {
        let mut space = Space::new(None, 0);
        assert_eq!(space.due_at(), None);
        space.accepted(1);
        assert_eq!(space.due_at(), Some(Elapsed(1_000_000_000)));
        space.accepted(64 << 20);
        assert_eq!(space.due_at(), Some(Elapsed(0)));
    }

    #[test]
    fn free_space_does_not_prove_that_a_broken_store_recovered() {
        let mut space = Space::new(None, 0);
        space.failed(WriteFailure::Io("input/output error".to_owned()), Elapsed(1));
        space.ask(Elapsed(2));
        space.answered(Ok(()), Elapsed(3));
        assert_eq!(space.refusal(), None, "the next write is the probe");
        assert_eq!(space.unproven(), Some("input/output error"), "and until then the store is not reported as healthy");
        space.proven();
        assert_eq!(space.unproven(), None);
    }

    #[test]
    fn a_limit_leaves_a_reserve_and_a_failed_write_does_not() {
        let mut space = Space::new(None, 0);
        space.ask(Elapsed(1));
        space.answered(FULL, Elapsed(2));
        assert!(space.refusal().is_some() && space.has_reserve());
        space.failed(WriteFailure::Full("0 bytes free".to_owned()), Elapsed(3));
        assert!(!space.has_reserve());
        space.ask(Elapsed(3).plus_millis(NO_RESERVE_MS));
        space.answered(FULL, Elapsed(3).plus_millis(NO_RESERVE_MS));
        assert!(space.has_reserve(), "it is tried again");
    }

    #[test]
    fn events_that_the_store_refuses_leave_the_reserve() {
        let mut space = Space::new(None, 40_000);
        space.failed(WriteFailure::Full("storage.min_free".to_owned()), Elapsed(1));
        assert!(space.has_reserve_for(Class::Control) && space.has_reserve_for_peers());
        space.failed(WriteFailure::Full("0 bytes free".to_owned()), Elapsed(2));
        assert!(!space.has_reserve_for(Class::Control) && !space.has_reserve_for_peers());
    }

    #[test]
    fn own_records_cannot_use_up_the_reserve_for_peers() {
        let mut space = Space::new(None, 40_000);
        let check = |space: &mut Space, room| {
            space.ask(Elapsed(1));
            space.answered(room, Elapsed(1));
        };
        check(&mut space, FULL);
        assert!(space.has_reserve_for(Class::Audit) && !space.has_reserve_for(Class::Logs));
        space.accepted(50_000);
        assert!(!space.has_reserve_for(Class::Audit));
        assert!(space.has_reserve_for(Class::Control) && space.has_reserve_for_peers());
        space.received(NodeId([2; 32]), 10_000);
        assert!(!space.is_reserve_low());
        space.received(NodeId([1; 32]), 20_000);
        assert!(space.is_reserve_low());
        assert_eq!(space.largest_user_of_reserve(), Some(&NodeId([1; 32])));
        assert!(!space.has_reserve_for_peers());
        check(&mut space, Ok(()));
        assert!(space.has_reserve_for_peers(), "room restores the reserve");
        space.set_exhausted(true);
        assert!(!space.has_reserve_for_peers());
    }

    #[test]
    fn a_space_check_from_before_a_failure_is_ignored() {
        let mut space = Space::new(None, 0);
        space.ask(Elapsed(1));
        space.failed(WriteFailure::Full("0 bytes free".to_owned()), Elapsed(2));
        space.answered(Ok(()), Elapsed(3));
        assert_eq!(space.refusal(), Some(Refusal::NoSpace("0 bytes free".to_owned())));
        assert_eq!(space.due_at(), Some(Elapsed(500_000_003)));
        space.ask(Elapsed(500_000_003));
        space.answered(Ok(()), Elapsed(500_000_004));
        assert_eq!(space.refusal(), None);
    }
}
