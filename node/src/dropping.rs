//! Frees disk space by dropping the oldest bodies of this node's own logs that peers hold.
//!
//! Dropping starts at 90% of the disk budget and continues down to 80%. It proceeds from the start of the oldest log,
//! one class and one step at a time, and checks the disk after each step. Only bodies that a member has confirmed as
//! durable are dropped. When none are left, the disk fills and ingest is refused as on any other node. A placement rule
//! or a legal hold raises the number of members that must have confirmed them.
//!
//! Bodies of other members go first, by a handover (`placement/handover.rs`), and none are fetched above the 90%.
//!
//! A copy counts only if the member itself reported it as durable on its last link, for a class that it follows. Equal
//! digests say nothing about bodies, so such peers are asked (`Who`). A report stays valid while the member is
//! unreachable, because an edge node needs the space to keep working alone. It does not count while the member's
//! current log is known to be forked: two processes then answer under its name, and may hold different data.
//!
//! A body that has expired on the other members will never be confirmed, and would block all later ones. While space is
//! short, retention therefore applies their ages to this node's own logs ([`Node::outlived`]).
//!
//! Unlike a retention mark, the floor is local and unsigned. It is reported as a gap, so peers do not request those
//! bodies, and this node does not fetch them back.

use std::collections::BTreeMap;

use vigil_crdt::Recovered;
use vigil_crdt::control::StoragePolicy;
use vigil_gossip::Event;
use vigil_model::{Class, ClassSet, LogId, NodeId};

use crate::effect::{Effect, Effects};
use crate::input::NoRoom;
use crate::limits::DROP_BYTES_MAX;
use crate::node::Node;

/// High watermark, in tenths of the disk budget: dropping starts here.
const HIGH_TENTHS: u64 = 9;
/// Low watermark: dropping stops here.
const LOW_TENTHS: u64 = 8;

/// Maximum number of logs per disk check for which peers are asked what they hold.
const ASK_LOGS: usize = 8;

/// Number of members that must have a body while a legal hold is in force for its class.
const COPIES_UNDER_HOLD: usize = 2;

/// Bodies of an own log that no other member wants any more once they have an age.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Outlived {
    /// It applies to the bodies below this seq.
    pub until: u64,
    pub age_ms: u64,
}

/// The state of dropping.
#[derive(Debug)]
pub(crate) struct Dropping {
    /// Disk budget in bytes; `None` disables dropping.
    max_disk: Option<u64>,
    /// This node's logs, oldest first.
    own: Vec<LogId>,
    /// Bytes still to be freed; 0 when idle.
    wanted: u64,
    /// Whether the usage is above the high watermark.
    is_nearly_full: bool,
    /// Whether bodies of other members can go, so that this node's own stay for now.
    pub(crate) waits_for_handovers: bool,
    /// Round-robin position among the logs that peers are asked about.
    confirm_cursor: usize,
    /// The step in progress.
    under_way: Option<(LogId, Class)>,
    /// The seq below which a member has confirmed each body at some time since the start.
    delivered: BTreeMap<(NodeId, LogId, Class), u64>,
}

impl Dropping {
    /// Own logs that are later fetched back from peers are included only after the next restart.
    pub(crate) fn recover(max_disk: Option<u64>, log: LogId, durable: &Recovered) -> Dropping {
        let mut heads: Vec<_> = durable.heads.iter().filter(|head| head.log.node == log.node).collect();
        heads.sort_by_key(|head| (head.sealed, head.number));
        let own = heads.iter().map(|head| head.log).chain([log]).collect();
        Dropping {
            max_disk,
            own,
            wanted: 0,
            is_nearly_full: false,
            waits_for_handovers: false,
            confirm_cursor: 0,
            under_way: None,
            delivered: BTreeMap::new(),
        }
    }

    /// Records the disk usage. Returns whether anything must be dropped.
    fn record_usage(&mut self, used: u64) -> bool {
        let Some(max) = self.max_disk else { return false };
        let high = max / 10 * HIGH_TENTHS;
        let low = max / 10 * LOW_TENTHS;
        self.is_nearly_full = used > high;
        // Once dropping has begun, it goes on down to the low watermark.
        let threshold = if self.wanted > 0 { low } else { high };
        self.wanted = if used > threshold { used - low } else { 0 };
        self.wanted > 0
    }
}

impl Node {
    /// Returns the bytes that must be freed to stay within the disk budget.
    pub fn excess_bytes(&self) -> u64 {
        self.dropping.wanted
    }

    /// Returns the ages at which bodies of an own log may go although no member holds them; none unless space is short.
    /// The shell must still spare those that a legal hold or a keep rule of this node covers.
    pub fn outlived(&self, log: &LogId, class: Class) -> Vec<Outlived> {
        let is_short_of_space = self.config.drop_replicated.is_some() && self.dropping.wanted > 0;
        if !is_short_of_space || !self.dropping.own.contains(log) || ClassSet::ALWAYS.has(class) || !self.may_write() {
            return Vec::new();
        }
        let members = Vec::from_iter(self.wanting(log, class).map(|it| (*it, self.outlived_at(it, log, class))));
        let of_all: Option<Vec<Outlived>> = members.iter().map(|(_, outlived)| *outlived).collect();
        let later = |a: Outlived, b: Outlived| Outlived { until: a.until.min(b.until), age_ms: a.age_ms.max(b.age_ms) };
        let everywhere = of_all.and_then(|of_all| of_all.into_iter().reduce(later));

        // Such a body would have been dropped when it was confirmed, had space been short then.
        let (_, copies) = self.required_copies(log, class);
        let once_delivered = members.iter().filter(|_| copies <= 1).filter_map(|(member, outlived)| {
            let delivered = *self.dropping.delivered.get(&(*member, *log, class))?;
            outlived.map(|it| Outlived { until: it.until.min(delivered), ..it })
        });
        let floor = self.holdings.floor(log, class);
        let all = everywhere.into_iter().chain(once_delivered).chain(self.deleted_for_good(log, class));
        all.filter(|it| it.until > floor).collect()
    }

    /// Returns the bodies that all members have deleted, if none fetches anything again. They were delivered and have
    /// expired, although the ages may have been raised since.
    fn deleted_for_good(&self, log: &LogId, class: Class) -> Option<Outlived> {
        let settled = |member: &NodeId| {
            let has_size_limit = self.control.storage_policy(member).is_some_and(|it| it.size_limited.has(class));
            if has_size_limit { self.gossip.dropped_below(member, log, class) } else { 0 }
        };
        Some(Outlived { until: self.wanting(log, class).map(settled).min()?, age_ms: 0 })
    }

    /// Yields the other full members that may want bodies of a log's class. Those that have said nothing yet count.
    fn wanting(&self, log: &LogId, class: Class) -> impl Iterator<Item = &NodeId> {
        self.control.full_members().filter(move |member| {
            let is_edge = self.control.storage_policy(member).is_some_and(|it| it.relies_on_copies && it.limits_peers);
            let fetches = self.gossip.dropped_below(member, log, class) < u64::MAX;
            **member != log.node && fetches && !is_edge
        })
    }

    /// Returns `None` if the member keeps the class for ever.
    fn outlived_at(&self, member: &NodeId, log: &LogId, class: Class) -> Option<Outlived> {
        let StoragePolicy { max_age_ms, keep_rules, .. } = self.control.storage_policy(member)?;
        // Keep rules spare events past the age, and the member has applied its own only to the bodies that it has settled.
        let until = if *keep_rules == 0 { u64::MAX } else { self.gossip.settled_with(member, log, class) };
        Some(Outlived { until, age_ms: *max_age_ms.get(&class)? })
    }

    /// Remembers what is confirmed now, because a member stops reporting a body when it has expired there.
    fn note_delivered(&mut self) {
        let mut delivered = BTreeMap::new();
        let all = self.dropping.own.iter().flat_map(|log| data().map(move |class| (log, class)));
        for (log, class) in all.filter(|(log, class)| self.holdings.floor(log, *class) < self.holdings.blocks(log)) {
            for member in self.wanting(log, class) {
                let key = (*member, *log, class);
                let from = self.dropping.delivered.get(&key).copied().unwrap_or(0).max(self.holdings.floor(log, class));
                delivered.insert(key, self.gossip.held_until(log, class, from, |peer| peer == member));
            }
        }
        self.dropping.delivered = delivered;
    }

    /// Whether the rest of the disk budget is for this node's own events.
    pub(crate) fn has_no_room_for_peers(&self) -> bool {
        self.dropping.is_nearly_full && self.follows_data()
    }

    fn follows_data(&self) -> bool {
        data().any(|class| self.config.gossip.interest.classes.has(class))
    }

    pub(crate) fn space_checked(&mut self, room: Result<(), NoRoom>, used: u64, effects: &mut Effects) {
        self.space.answered(room, self.clock.elapsed());
        let was_idle = self.dropping.wanted == 0;
        let must_drop = self.dropping.record_usage(used);
        self.space.press(must_drop);
        if self.config.drop_replicated.is_none() {
            return;
        }
        self.note_delivered();
        if must_drop && was_idle {
            self.dropping.waits_for_handovers = self.follows_data() && !self.surplus().is_empty();
            // Ask peers first and wait for the next check, so that the oldest data is dropped, not whatever is already
            // confirmed.
            self.ask_who_holds();
        } else {
            self.drop_next(effects);
        }
    }

    pub(crate) fn dropped(&mut self, log: LogId, class: Class, floor: u64) {
        assert_eq!(self.dropping.under_way.take(), Some((log, class)), "one step is made at a time");
        // If the store failed, the next check retries.
        if self.holdings.raise_floor(log, class, floor) {
            self.choose_reported(&log, class);
            self.show(log, 0, None);
            self.space.hurry();
        }
    }

    /// Starts the next step if one is needed and possible.
    fn drop_next(&mut self, effects: &mut Effects) {
        let bytes = self.dropping.wanted.min(DROP_BYTES_MAX);
        // If another process uses this node's key, peers may hold that process's blocks instead.
        let is_waiting = self.dropping.under_way.is_some() || self.dropping.waits_for_handovers;
        if bytes == 0 || is_waiting || !self.may_write() {
            return;
        }
        match self.droppable() {
            Some((log, class, until)) => {
                self.dropping.under_way = Some((log, class));
                effects.push(Effect::Drop { log, class, until, bytes });
            }
            None => self.ask_who_holds(),
        }
    }

    /// Returns the log, class and end seq of the oldest bodies that may be dropped.
    fn droppable(&self) -> Option<(LogId, Class, u64)> {
        self.dropping.own.iter().find_map(|log| {
            let class = |class| {
                let floor = self.holdings.floor(log, class);
                let until = self.replicated(log, class);
                (floor < until).then_some((floor, class, until))
            };
            let (_, class, until) = data().filter_map(class).min()?;
            Some((*log, class, until))
        })
    }

    /// Returns the seq (exclusive) up to which enough members hold the bodies of a class, counting from the oldest
    /// stored here.
    fn replicated(&self, log: &LogId, class: Class) -> u64 {
        let (keepers, copies) = self.required_copies(log, class);
        let until = if copies > 1 {
            let of_keeper = |keeper: &NodeId| self.confirmed_until(log, class, |peer| peer == keeper);
            let mut ends: Vec<u64> = keepers.iter().map(of_keeper).collect();
            ends.sort_unstable();
            ends[ends.len() - copies]
        } else {
            self.confirmed_until(log, class, |peer| self.control.active(peer))
        };
        until.min(self.holdings.blocks(log))
    }

    /// Returns the members whose copies a placement rule or a legal hold counts, and how many of them it needs.
    fn required_copies(&self, log: &LogId, class: Class) -> (Vec<NodeId>, usize) {
        let is_other = |member: &NodeId| *member != log.node;
        let rule = self.control.placement_rules().find(|(placed, _)| *placed == class);
        let (keepers, copies): (Vec<NodeId>, usize) = if let Some((_, rule)) = rule {
            (self.holders(&log.node, class).iter().copied().filter(is_other).collect(), usize::from(rule.copies))
        } else if self.control.holds().active().any(|hold| hold.classes.has(class)) {
            let fetches = |member: &NodeId| self.gossip.dropped_below(member, log, class) < u64::MAX;
            let keeps = |member: &NodeId| self.control.storage_policy(member).is_none_or(|it| !it.limits_peers);
            let others = self.control.full_members().copied().filter(is_other);
            (others.filter(fetches).filter(keeps).collect(), COPIES_UNDER_HOLD)
        } else {
            (Vec::new(), 1)
        };
        // A cluster that is too small for them must not stop this node.
        let copies = copies.min(keepers.len());
        (keepers, copies)
    }

    /// Asks peers to confirm what they hold. They may hold more than they reported, since equal frontiers are not
    /// exchanged.
    fn ask_who_holds(&mut self) {
        let unconfirmed =
            |log: &&LogId| data().any(|class| self.holdings.floor(log, class) < self.holdings.blocks(log));
        let logs: Vec<LogId> = self.dropping.own.iter().filter(unconfirmed).copied().collect();
        let next = self.dropping.confirm_cursor.checked_rem(logs.len()).unwrap_or(0);
        let to_confirm: Vec<LogId> = logs.iter().cycle().skip(next).take(logs.len().min(ASK_LOGS)).copied().collect();
        self.dropping.confirm_cursor = next + to_confirm.len();
        to_confirm.into_iter().for_each(|log| self.queue_gossip(Event::Confirm { log }));
    }
}

/// Returns the classes whose bodies may be dropped.
fn data() -> impl Iterator<Item = Class> {
    ClassSet::ALL.without(ClassSet::ALWAYS).iter()
}
