//! Deletes bodies by simpler rules than those of the world `fate`, to try the state machine. Sites differ: some delete bodies by age, some keep only a few bodies of each peer, and all follow
//! the authors' marks.

use vigil_crdt::control::StoragePolicy;
use vigil_crdt::{Deletion, LogHead, LogStore};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{BlockRef, Class, ClassSet, Timestamp};
use vigil_node::{Input, RetireWhy};

use crate::checkers::CheckResult;
use crate::cluster::Cluster;
use crate::cluster::checks::held_seqs;
use crate::cluster::event::{Event, ProcessId};
use crate::cluster::process::Process;
use crate::cluster::site::Site;
use crate::mutants::Mutant;
use crate::world::MS;

/// Milliseconds between two retention passes of a site.
const RETENTION_INTERVAL_MS: u64 = 900;

/// The classes that expire by age.
const AGING: ClassSet = ClassSet::ALL.without(ClassSet::one(Class::Control));
/// The classes that a size limit applies to.
pub(super) const DATA: ClassSet = ClassSet::ALL.without(ClassSet::ALWAYS);

impl Site {
    pub(crate) fn storage_policy(&self) -> StoragePolicy {
        self.upkeep.as_ref().map_or_else(|| self.policy_of_settings(), |upkeep| upkeep.policy.clone())
    }

    /// Returns the policy without the rules of the world `fate`.
    pub(crate) fn policy_of_settings(&self) -> StoragePolicy {
        StoragePolicy {
            max_age_ms: AGING.iter().filter_map(|class| Some((class, self.retention?))).collect(),
            size_limited: if self.bodies_max.is_some() { DATA } else { ClassSet::NONE },
            archive_age_ms: None,
            frees_disk: ClassSet::NONE,
            keep_rules: 0,
            relies_on_copies: self.edge.is_some(),
            prunes_headers: false,
            defaults: 0,
            limits_peers: self.edge.is_some() || self.peer_bodies_max.is_some(),
            site: self.location.to_owned(),
            offered: self.interest.common(DATA),
            may_quarantine: false,
        }
    }
}

impl Cluster<'_> {
    /// Returns the time by which a site's events age. Nothing ages during the calm phase, so that all nodes can get in
    /// sync.
    pub(crate) fn retention_time(&self, site: usize) -> Timestamp {
        let calm_ms = self.now_ns.saturating_sub(self.plan.storm_ms.end * MS) / MS;
        self.wall(site).plus_millis(-calm_ms.cast_signed())
    }

    /// Runs the periodic work of a site's shell, and schedules the next run.
    pub(crate) fn rules(&mut self, site: usize) -> CheckResult {
        self.after_ms(RETENTION_INTERVAL_MS, Event::Rules(site));
        let Some(who) = self.sites[site].who() else { return Ok(()) };
        for input in self.retirements(who) {
            self.feed(who, input)?;
        }
        self.declare_and_search(who)
    }

    pub(crate) fn declare_and_search(&mut self, who: ProcessId) -> CheckResult {
        let site = who.site;
        let Some(process) = self.sites[site].process.as_ref() else { return Ok(()) };
        if !self.administers(site) {
            return Ok(());
        }
        if let Some(op) = process.node.control().declaration_due(&process.log.node, &self.sites[site].storage_policy())
        {
            let _due_again_if_refused = self.author(who, op)?;
        }
        self.serve_searches(who)
    }

    /// Returns the bodies that a site should delete now.
    fn retirements(&self, who: ProcessId) -> Vec<Input> {
        let site = &self.sites[who.site];
        let Some(process) = &site.process else { return Vec::new() };
        let before = site.retention.map(|age| self.retention_time(who.site).plus_millis(-age.cast_signed()));
        let mut inputs = Vec::new();
        for head in process.store.log_heads() {
            let aged = before.map_or(0, |before| blocks_before(process, &head, before));
            for class in AGING.iter() {
                let mut propose = |why, seqs: Ranges| {
                    let seqs = ranges::subtract(&seqs, &held_seqs(&head.log, class));
                    let is_new = !ranges::subtract(&seqs, &head.dropped_seqs(class)).is_empty();
                    if is_new || (!seqs.is_empty() && is_unreported(process, &head, class)) {
                        inputs.push(Input::Retire { why, log: head.log, class, seqs });
                    }
                };
                let marked = ranges::clip(&process.node.control().expired(&head.log, class), 0..head.seq + 1);
                propose(RetireWhy::Age, ranges::union(&marked, &prefix(aged)));
                if let Some(bodies_max) = site.bodies_max
                    && DATA.has(class)
                    && head.log.node != site.node
                {
                    let until = match self.has(Mutant::Unreliable) {
                        true => u64::MAX,
                        false => process.node.evictable_until(&head.log, class),
                    };
                    propose(RetireWhy::Size, prefix(oversize(process, &head, class, bodies_max).min(until)));
                }
                if is_unreported(process, &head, class) && head.dropped[&class].is_retired() {
                    inputs.push(Input::Retire {
                        why: RetireWhy::Size,
                        log: head.log,
                        class,
                        seqs: head.dropped_seqs(class),
                    });
                }
            }
        }
        inputs
    }

    /// Repeats the deletions that seemed to fail, as the runtime does.
    pub(crate) fn repeat_unreported(&mut self, who: ProcessId) -> CheckResult {
        for head in self.alive(who).store.log_heads() {
            for (&class, dropped) in &head.dropped {
                if is_unreported(self.alive(who), &head, class) {
                    let why = if dropped.is_retired() { RetireWhy::Size } else { RetireWhy::FreeDisk };
                    self.feed(who, Input::Retire { why, log: head.log, class, seqs: dropped.ranges() })?;
                }
            }
        }
        Ok(())
    }

    /// Retires the bodies that the state machine selected, and reports the outcome.
    pub(crate) fn retire_now(&mut self, who: ProcessId) -> CheckResult {
        let Some(process) = self.process(who) else { return Ok(()) };
        let Retirement { why, log, class, seqs } = process.retiring.take().expect("a retirement was asked for");
        let dropped = |process: &Process| process.store.log_head(&log).map(|head| head.dropped_seqs(class));
        let before = dropped(process).unwrap_or_default();
        let deletion = if matches!(why, RetireWhy::HandedOver | RetireWhy::FreeDisk) {
            Deletion::Early
        } else {
            Deletion::Planned
        };
        let retired = process.store.retire(&log, class, &seqs, deletion).ok();
        let after = dropped(process).unwrap_or_default();
        if why == RetireWhy::HandedOver {
            process.handing_over.insert((log, class), ranges::subtract(&seqs, &after));
        }
        match why {
            // They were judged when they were chosen.
            _ if self.plan.has_fate() && why != RetireWhy::HandedOver => {
                let deleted = ranges::subtract(&after, &before);
                let is_of_other_edge =
                    |site: &Site| site.node == log.node && site.edge.is_some() && site.who() != Some(who);
                if matches!(why, RetireWhy::Size | RetireWhy::FreeDisk) && self.sites.iter().any(is_of_other_edge) {
                    deleted.iter().try_for_each(|seqs| self.check_dropped(who, &log, class, seqs.clone()))?;
                }
                self.stats.retired += 1;
                // An age also ends the bodies that had been handed over.
                let spanned = if why == RetireWhy::Age { ranges::common(&seqs, &before) } else { Vec::new() };
                let ended = ranges::union(&deleted, &self.due_among(who, log, class, &spanned));
                self.promises.note_expired(&log, class, &ended);
            }
            RetireWhy::Age => self.check_expired(who, &log, class, &seqs, &after)?,
            RetireWhy::HandedOver => self.check_handed_over(who, &log, class, &ranges::subtract(&after, &before))?,
            _ => self.check_evicted(who, &log, class, &ranges::subtract(&after, &before))?,
        }
        self.feed(who, Input::Retired { retired: retired.map(Box::new) })
    }
}

/// See [`vigil_node::Effect::Retire`].
pub(crate) struct Retirement {
    pub(crate) why: RetireWhy,
    pub(crate) log: vigil_model::LogId,
    pub(crate) class: Class,
    pub(crate) seqs: Ranges,
}

fn prefix(until: u64) -> Ranges {
    ranges::normalise(std::iter::once(0..until).collect())
}

/// Returns the number of blocks of a log that were sealed before a time.
fn blocks_before(process: &Process, head: &LogHead, before: Timestamp) -> u64 {
    let is_old = |seq: &u64| {
        let header = process.store.header(BlockRef { log: head.number, seq: *seq }).ok().flatten();
        header.is_some_and(|header| header.header.sealed.time() < before)
    };
    (0..=head.seq).take_while(is_old).count() as u64
}

/// Returns the seq below which bodies must go so that at most `bodies_max` stay.
pub(super) fn oversize(process: &Process, head: &LogHead, class: Class, bodies_max: usize) -> u64 {
    let stored = process.store.sequences(head.number, class, 0, usize::MAX).unwrap_or_default();
    stored.iter().rev().nth(bodies_max).map_or(0, |seq| seq + 1)
}

/// Whether the store has deleted bodies that the state machine does not know of, because the write seemed to fail.
fn is_unreported(process: &Process, head: &LogHead, class: Class) -> bool {
    let Some(dropped) = head.dropped.get(&class) else { return false };
    let ends = dropped.ranges().into_iter().flat_map(|range| [range.start, range.end - 1]);
    ends.into_iter().any(|seq| !process.node.has_dropped(&head.log, class, seq))
}
