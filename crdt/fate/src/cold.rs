//! Decides which bodies move to cold storage, when they leave the disk, and when their objects end.

use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use vigil_crdt::control::{ColdObject, Control, Mark, StoragePolicy};
use vigil_crdt::{Dropped, LogHead, LogStore};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{BlockRef, Class, ClassSet, LogId, NodeId, Timestamp};
use vigil_node::Node;

use crate::bodies::{Bodies, BodyInfo, floor, has_body_from, listed, may_list_body};
use crate::legal_holds::LegalHolds;
use crate::numberings::{NUMBERING_TIME_MAX, Numberings};
use crate::rules::Rules;

/// How long a node's settings let events live.
pub struct Lifetimes {
    pub rules: Arc<Rules>,
    /// Has the ages that are past their grace period.
    pub policy: StoragePolicy,
    /// `archive.keep`
    pub archive_keep: Option<Duration>,
}

impl Lifetimes {
    /// Returns the age at which all events of a class have expired under the rules in force, kept ones included.
    pub fn of_events(&self, class: Class) -> Option<Duration> {
        let age = Duration::from_millis(*self.policy.max_age_ms.get(&class)?);
        Some(self.rules.keep.iter().map(|rule| rule.age).fold(age, Duration::max))
    }

    /// Returns the age at which `archive.keep` ends an object.
    fn by_archive_keep(&self, class: Class) -> Option<Duration> {
        // It changes only at a restart, so reloaded rules may keep events for longer. An ambiguous one may too.
        self.archive_keep.filter(|keep| self.rules.ambiguous.is_empty() && !self.rules.keep_longer_than(class, *keep))
    }

    /// Returns the age at which an object ends, by either setting.
    pub fn of_objects(&self, class: Class) -> Option<Duration> {
        self.by_archive_keep(class).into_iter().chain(self.of_events(class)).min()
    }
}

/// Returns the bodies from a seq on that age from before a time, up to the first that is younger or absent.
pub fn old_bodies<'s>(
    store: &'s dyn LogStore,
    head: &LogHead,
    class: Class,
    from: u64,
    before: Timestamp,
) -> impl Iterator<Item = BodyInfo> + use<'s> {
    let absent = head.absent_seqs(class).into_iter().find(|range| range.end > from);
    let hole = absent.map_or(u64::MAX, |range| range.start);
    Bodies::from(store, head.number, class, from).take_while(move |body| body.seq < hole && body.aged_from() < before)
}

/// What a node knows about cold storage at one moment.
#[derive(Clone, Copy)]
pub struct ColdView<'a> {
    pub store: &'a dyn LogStore,
    pub control: &'a Control,
    pub me: NodeId,
    pub now: Timestamp,
}

/// Uploaded bodies that may leave the disk, as far as their objects turn out to be sound.
pub struct LocalDrop<'a> {
    /// Ascending and consecutive.
    pub objects: Vec<&'a ColdObject>,
    view: ColdView<'a>,
    head: &'a LogHead,
    class: Class,
}

impl LocalDrop<'_> {
    /// Returns the seq below which bodies may go if the objects are sound up to a seq; `None` if that frees nothing.
    pub fn until(&self, sound_until: u64) -> Option<u64> {
        let floor = floor(self.head, self.class);
        let numberings = Numberings { store: self.view.store, head: self.head, now: self.view.now };
        let needs_boundary = self.class == Class::Metrics && sound_until > floor;
        let until = if needs_boundary { numberings.boundary_before(sound_until) } else { sound_until };
        (until > floor).then_some(until)
    }
}

impl<'a> ColdView<'a> {
    /// Returns the first seq of a class of a log that is in no object. Bodies that only peers hold for this node are
    /// skipped and never uploaded.
    pub fn first_unarchived(&self, head: &LogHead, class: Class) -> u64 {
        let dropped = head.dropped_seqs(class);
        let mut first = 0;
        loop {
            first = self.control.cold_storage_until(&head.log, class, first);
            match ranges::containing(&dropped, first) {
                Some(range) => first = range.end,
                None => return first,
            }
        }
    }

    /// Whether all bodies of a class of a log below `until` are in cold storage, apart from those that a rule has deleted.
    pub fn has_all_below(&self, head: &LogHead, class: Class, until: u64) -> bool {
        // Their author may not have marked them yet, or never will.
        let retired = head.dropped.get(&class).map_or_else(Vec::new, Dropped::by_rule);
        let settled = [retired, self.control.expired(&head.log, class), self.control.archived(&head.log, class)];
        let others = ranges::subtract(std::slice::from_ref(&(0..until)), &ranges::normalise(settled.concat()));
        !may_list_body(self.store, head.number, class, &others)
    }

    /// Returns the time from which an object ages: that of its newest event, but no later than its arrival.
    pub fn aged_from(&self, object: &ColdObject) -> Timestamp {
        let last_block = self.store.log_number(&object.log).map(|log| BlockRef { log, seq: object.until - 1 });
        match last_block.map(|block| self.store.header(block)) {
            Some(Ok(Some(signed))) => object.last.min(signed.header.sealed.time()),
            // The later of the two times deletes nothing early.
            None | Some(Ok(None) | Err(_)) => object.last,
        }
    }

    /// Whether an object whose blocks have expired has events that the configured ages would keep, and that were not
    /// recovered. Somebody has then put it back, after a wrong age.
    pub fn is_put_back(&self, log: &LogId, class: Class, seqs: Range<u64>, ages: [Option<Duration>; 2]) -> bool {
        let Some(head) = self.store.log_head(log) else { return false };
        let kept_from = ages.into_iter().flatten().min().map_or(Timestamp::MIN, |age| self.now.minus(age));
        let unrecovered = ranges::subtract(std::slice::from_ref(&seqs), self.control.recovered(log, class));
        matches!(class, Class::Logs | Class::Traces)
            && self.control.has_expired(log, class, &seqs)
            && unrecovered.into_iter().any(|seqs| has_body_from(self.store, &head, class, seqs, kept_from))
    }

    /// Returns the objects whose bodies are old enough to leave the disk; `None` if no stored body would go.
    pub fn local_drop(&self, head: &'a LogHead, class: Class, before: Timestamp) -> Option<LocalDrop<'a>> {
        let floor = floor(head, class);
        let dropped = head.dropped_seqs(class);
        let mut objects = Vec::new();
        let mut end = floor;
        for object in self.control.cold_objects_of(&head.log, class).filter(|object| object.until > floor) {
            let skipped = ranges::subtract(std::slice::from_ref(&(end..object.from.max(end))), &dropped);
            if may_list_body(self.store, head.number, class, &skipped) || self.aged_from(object) >= before {
                break;
            }
            end = object.until;
            objects.push(object);
        }
        let local_drop = LocalDrop { objects, view: *self, head, class };
        let until = local_drop.until(end)?;
        let first = Bodies::from(self.store, head.number, class, floor).next()?;
        (first.seq < until).then_some(local_drop)
    }

    /// Returns the sorted marks that end this node's old objects on all members, unless a legal hold may cover them.
    pub fn ended(&self, classes: ClassSet, lifetimes: &Lifetimes, holds: &LegalHolds) -> Vec<Mark> {
        let mut marks = Vec::new();
        // Some logs only exist in cold storage.
        let logs: BTreeSet<LogId> = self.control.cold_objects().map(|object| object.log).collect();
        for log in logs.into_iter().filter(|log| log.node == self.me) {
            let blocks = self.store.log_head(&log).map_or(0, |head| head.seq + 1);
            for class in classes.iter() {
                let objects = || self.control.cold_objects_of(&log, class);
                // Retention ends by itself the objects whose headers it has.
                let has_headers = objects().all(|object| object.until <= blocks);
                let life = if has_headers { lifetimes.by_archive_keep(class) } else { lifetimes.of_objects(class) };
                let Some(life) = life else { continue };
                let mut until = 0;
                for object in objects().take_while(|object| self.is_due(object, life, holds)) {
                    // The mark also ends the bodies between the objects, which only peers hold.
                    if self.may_be_held(&log, class, until..object.from, holds) {
                        break;
                    }
                    until = until.max(object.until);
                }
                marks.extend((until > 0).then_some((log, class, until)));
            }
        }
        marks.sort_unstable();
        marks
    }

    /// Returns the end marks for those of a removed member's sorted objects that are too old, unless a legal hold may
    /// cover them. That deletes their events on all members, which is why every member's rule must agree.
    pub fn ended_orphans(&self, objects: &[ColdObject], lifetimes: &Lifetimes, holds: &LegalHolds) -> Vec<ColdObject> {
        let mut marks = Vec::new();
        for of_log in objects.chunk_by(|a, b| (a.log, a.class) == (b.log, b.class)) {
            let ColdObject { log, class, .. } = of_log[0];
            let Some(life) = self.life_of_orphans(&log.node, class, lifetimes) else { continue };
            let is_due = |object: &&ColdObject| self.is_due(object, life, holds);
            if class == Class::Metrics {
                // The samples of the following objects may need the definitions in one that stays.
                marks.extend(of_log.iter().take_while(is_due).map(ColdObject::end_mark));
            } else {
                marks.extend(of_log.iter().filter(is_due).map(ColdObject::end_mark));
            }
        }
        marks
    }

    /// Whether a legal hold may cover an unexpired body within `seqs`, judging by its header.
    fn may_be_held(&self, log: &LogId, class: Class, seqs: Range<u64>, holds: &LegalHolds) -> bool {
        let Some(head) = self.store.log_head(log).filter(|_| !seqs.is_empty()) else { return false };
        let unexpired = ranges::subtract(std::slice::from_ref(&seqs), &self.control.expired(log, class));
        let mut bodies = unexpired.into_iter().flat_map(|seqs| listed(self.store, &head, class, seqs));
        bodies.any(|body| holds.may_keep(class, body.first, body.last))
    }

    fn is_due(&self, object: &ColdObject, life: Duration, holds: &LegalHolds) -> bool {
        // The samples of the following objects may need the definitions in this one.
        let life = if object.class == Class::Metrics { life.saturating_add(NUMBERING_TIME_MAX) } else { life };
        self.aged_from(object) < self.now.minus(life) && !holds.may_keep(object.class, object.first, object.last)
    }

    /// Returns the age at which a removed member's objects end; `None` if some rule may keep their events for ever.
    fn life_of_orphans(&self, owner: &NodeId, class: Class, lifetimes: &Lifetimes) -> Option<Duration> {
        let control = self.control;
        let mut life = lifetimes.of_objects(class)?;
        let age_ms = |node: &NodeId| {
            let policy = control.storage_policy(node)?;
            policy.max_age_ms.get(&class).copied().max(policy.archive_age_ms)
        };
        let keep_rules = |node: &NodeId| control.storage_policy(node).map_or(0, |policy| policy.keep_rules);
        // The author would have ended the events on all members, whatever their own rules.
        let ends_everywhere = age_ms(owner).is_some();
        for node in control.full_members().chain([owner]).filter(|node| **node != self.me) {
            // Only the digest of another node's keep rules is known.
            if ![0, keep_rules(&self.me)].contains(&keep_rules(node)) {
                return None;
            }
            match age_ms(node) {
                Some(age_ms) => life = life.max(Duration::from_millis(age_ms)),
                None if ends_everywhere || node == owner => {}
                None => return None,
            }
        }
        Some(life)
    }

    /// Returns the first missing bodies of a log, as far as cold storage has them and no earlier body is here. Expired
    /// bodies may lie between them, which a removed author never marks.
    pub fn archived_gaps(&self, head: &LogHead, class: Class) -> Ranges {
        let ColdView { store, control, .. } = *self;
        let first_held = LazyCell::new(|| Bodies::from(store, head.number, class, floor(head, class)).next());
        let covered =
            LazyCell::new(|| ranges::union(&control.archived(&head.log, class), &control.expired(&head.log, class)));
        let mut gaps = Ranges::new();
        for gap in &head.missing[usize::from(class.number())] {
            let Some(until) = ranges::containing(&covered, gap.start).map(|covered| covered.end.min(gap.end)) else {
                break;
            };
            if first_held.is_some_and(|body| body.seq < until) {
                break;
            }
            gaps.push(gap.start..until);
            if may_list_body(store, head.number, class, std::slice::from_ref(&(until..gap.end))) {
                break;
            }
        }
        gaps
    }

    /// Returns the end of the [archived gaps](ColdView::archived_gaps), if no member has reported a body in them. A node
    /// that joined late would otherwise request those for ever.
    pub fn only_archived_until(&self, head: &LogHead, class: Class, gaps: &Ranges, reported: &Ranges) -> Option<u64> {
        // A report includes the blocks that have no body of the class.
        let is_offered =
            gaps.iter().any(|gap| may_list_body(self.store, head.number, class, &ranges::clip(reported, gap.clone())));
        if is_offered { None } else { gaps.last().map(|last| last.end) }
    }
}

/// Returns the bodies that the other members have reported; `None` unless this node has heard all that each has to say.
pub fn reported_by_peers(node: &Node, log: &LogId, class: Class, now: Timestamp) -> Option<Ranges> {
    let peers = || node.control().active_members().filter(|member| **member != node.log().node);
    let freshness = node.freshness();
    let is_heard = peers().all(|peer| freshness.caught_up_at(peer, Class::Control, now).is_some());
    let reported = peers().flat_map(|peer| node.gossip().bodies_with(peer, log, class));
    is_heard.then(|| ranges::normalise(reported.collect()))
}
