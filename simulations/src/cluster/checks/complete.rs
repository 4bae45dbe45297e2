//! Checks that an answer that is called complete holds every event acknowledged up to its `as_of`.
//!
//! Not verified: events of restored, cloned and removed members, events from before their author joined, and answers
//! shortly after the clock of their node was set. An event that a node has deleted counts while it is on another member
//! and has not expired there.

use vigil_crdt::{Dropped, LogHead, LogStore};
use vigil_fate::{Fate, Floors, Memory, Replica};
use vigil_model::{BlockRef, Class, LogId, NodeId, Timestamp, ranges};
use vigil_node::LAG_MAX_MS;

use super::dropped::was_dropped;
use super::durable::{Acknowledged, holds};
use crate::checkers::{CheckResult, Violation, ensure};
use crate::cluster::Cluster;
use crate::cluster::process::Process;
use crate::cluster::site::Site;
use crate::mutants::Mutant;
use crate::world::MS;

/// Number of the newest events up to `as_of` that are looked up for one answer.
const LOOKUPS: usize = 16;

impl Cluster<'_> {
    /// Asks a site what an answer about each class would cover now, and checks those that it calls complete.
    pub(crate) fn check_complete(&mut self, site: usize) -> CheckResult {
        let it = &self.sites[site];
        let clock_is_steady = self.clock_is_steady(site);
        let Some(process) = it.process.as_ref() else { return Ok(()) };
        if !it.counts() || !clock_is_steady || self.plan.has_fate() {
            return Ok(());
        }
        let now = self.wall(site);
        let freshness = process.node.freshness();
        let mut complete = 0;
        let mut complete_after_deletion = 0;
        for class in [Class::Logs, Class::Audit].into_iter().filter(|class| it.follows(*class)) {
            let coverage = freshness.coverage(process.node.control(), class, now);
            if !coverage.missing.is_empty() || process.lacks_by_placement(class) || self.lacks_deleted(process, class) {
                continue;
            }
            complete += 1;
            complete_after_deletion += u64::from(self.check_deleted(site, process, class)?);
            let as_of_ns = self.virtual_time(coverage.as_of, now);
            let newest_first = self.promises.acknowledged.iter().rev();
            let covered = newest_first.filter(|event| event.at_ns < as_of_ns && event.receipt.placed.class == class);
            for event in covered.take(LOOKUPS).filter(|event| self.is_live(process, event)) {
                ensure(
                    holds(&process.store, &event.receipt),
                    "a complete answer holds every event up to its as_of",
                    || format!("{} lacks {:?} of {} ns as of {as_of_ns} ns", it.name, event.receipt, event.at_ns),
                )?;
            }
        }
        self.stats.complete += complete;
        self.stats.complete_after_deletion += complete_after_deletion;
        Ok(())
    }

    pub(crate) fn clock_is_steady(&self, site: usize) -> bool {
        self.sites[site].clock_set_ns.is_none_or(|at| self.now_ns > at + 2 * LAG_MAX_MS as u64 * MS)
    }

    /// Whether a site would call an answer incomplete for the bodies that it has deleted.
    fn lacks_deleted(&self, process: &Process, class: Class) -> bool {
        let is_lacking = |head: &LogHead| self.holders_of_deleted(process, head, class).is_some();
        !self.has(Mutant::SilentGaps) && process.store.log_heads().iter().any(is_lacking)
    }

    /// Returns the members that a process believes may hold what it has deleted of a log; `None` if nothing is lacking.
    pub(crate) fn holders_of_deleted(&self, process: &Process, head: &LogHead, class: Class) -> Option<Vec<NodeId>> {
        let site = process.who.site;
        let control = process.node.control();
        let dropped = head.dropped.get(&class)?;
        // Simulated events age from their seal time.
        let newest = sealed(process, &head.log, dropped.ranges().last().map_or(0, |last| last.end - 1));
        let dropped = Dropped { first: newest, last: newest, ..dropped.clone() };
        let mut memory = Memory::default();
        memory.policy = self.sites[site].storage_policy();
        let members = control.active_members().copied().collect();
        memory.floors = Floors::look_up(&process.node, &[((head.log, class), members)].into());
        let now = self.retention_time(site);
        let replica = Replica { store: &process.store, control, memory: &memory, me: process.log.node, now };
        let mut lacking = replica.fates_of_deleted(head.log, class, &dropped);
        lacking.retain(|portion| portion.fate != Fate::Expired);
        (!lacking.is_empty())
            .then(|| lacking.into_iter().filter_map(|it| it.deleted).flat_map(|it| it.holders).collect())
    }

    /// Checks that no other member holds unexpired events that a site has deleted. Returns whether it has deleted any.
    fn check_deleted(&self, site: usize, process: &Process, class: Class) -> Result<bool, Violation> {
        let control = process.node.control();
        let now = self.retention_time(site);
        let is_deleted = |event: &&Acknowledged| {
            event.receipt.placed.class == class
                && process.node.has_dropped(&event.receipt.log, class, event.receipt.placed.seq)
        };
        let deleted: Vec<_> = self.promises.acknowledged.iter().rev().filter(is_deleted).take(LOOKUPS).collect();
        for event in &deleted {
            let log = event.receipt.log;
            let seq = event.receipt.placed.seq;
            let age_ms = now.millis() - sealed(process, &log, seq).millis();
            let has_expired_on = |site: &Site| site.retention.is_some_and(|max_ms| age_ms >= max_ms.cast_signed());
            let is_marked = ranges::containing(&control.expired(&log, class), seq).is_some();
            if is_marked || self.sites.iter().any(|author| author.node == log.node && has_expired_on(author)) {
                continue;
            }
            let counted = self.counted().into_iter();
            let mut members = counted.filter(|(it, _)| control.active(&it.node) && !it.restored && !has_expired_on(it));
            let holder = members.find(|(_, other)| holds(&other.store, &event.receipt));
            ensure(
                holder.is_none() || !self.is_sound(process, event),
                "a complete answer lacks nothing that a member keeps",
                || {
                    format!(
                        "{} has deleted {:?}, held by {:?}",
                        self.sites[site].name,
                        event.receipt,
                        holder.map(|(it, _)| &it.name)
                    )
                },
            )?;
        }
        Ok(!deleted.is_empty())
    }

    /// Converts a time on a site's clock, which reads `now`, to virtual time. The state machine counts whole
    /// milliseconds, so this rounds down by one.
    pub(crate) fn virtual_time(&self, at: Timestamp, now: Timestamp) -> u64 {
        self.now_ns.saturating_sub(now.0.abs_diff(at.0) + MS)
    }

    /// Whether a process must hold an event, unless it says that it lacks it.
    fn is_live(&self, process: &Process, event: &Acknowledged) -> bool {
        let log = &event.receipt.log;
        let placed = event.receipt.placed;
        let is_deleted = was_dropped(process, log, placed.seq, placed.class);
        self.is_sound(process, event) && !is_deleted && !self.promises.has_expired(log, placed.class, placed.seq)
    }

    /// Whether an event counts in the cluster of a process, and cannot have been lost with a disk.
    fn is_sound(&self, process: &Process, event: &Acknowledged) -> bool {
        let log = event.receipt.log;
        let control = process.node.control();
        let mut authors = self.sites.iter().filter(|site| site.node == log.node);
        let author_is_sound = authors.all(|author| author.counts() && !author.restored);
        let counts = event.cluster == control.cluster() && control.active(&log.node) && control.fork(&log).is_none();
        author_is_sound && counts && !event.excused
    }
}

/// Returns the seal time of a block.
fn sealed(process: &Process, log: &LogId, seq: u64) -> Timestamp {
    let header = process.store.log_number(log).and_then(|log| process.store.header(BlockRef { log, seq }).ok()?);
    header.map_or(Timestamp::MAX, |signed| signed.header.sealed.time())
}
