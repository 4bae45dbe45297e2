//! Gathers the facts for [`vigil_fate`] and performs its decisions, as the runtime's workers do.
//!
//! Calls between members take no time, and an object in cold storage exists as soon as it is listed.

use std::time::Duration;

use vigil_crdt::control::{ColdObject, Hold, Op, StoragePolicy};
use vigil_crdt::memory::{MemoryDisk, MemoryStore};
use vigil_crdt::{LogHead, LogStore};
use vigil_fate::reopening::{OldBodies, Reopening, available};
use vigil_fate::rules::Rules;
use vigil_fate::{
    BodyInfo, ClusterView, ColdView, Floors, Guards, HandoverChoice, Holding, LegalHolds, Lifetimes, Replica,
    RetentionPass, Retirement, Unheld, members_to_ask, old_bodies, policy, reported_by_peers,
};
use vigil_model::{Class, ClassSet, Hash, NodeId, Timestamp};
use vigil_node::{BodyRanges, Input, RetireWhy};

use super::{ColdSettings, Upkeep};
use crate::checkers::CheckResult;
use crate::cluster::Cluster;
use crate::cluster::event::{Event, ProcessId};
use crate::cluster::process::Process;
use crate::cluster::users::Purpose;
use crate::mutants::Mutant;

/// The class that goes to cold storage.
const COLD: Class = Class::Logs;
const OBJECT_BODIES_MAX: usize = 4;
/// `storage.peer_age` of a site with local limits.
const PEER_AGE: Duration = Duration::from_secs(1);

impl Process {
    pub(super) fn replica(&self, now: Timestamp) -> Replica<'_> {
        Replica { store: &self.store, control: self.node.control(), memory: &self.memory, me: self.log.node, now }
    }

    fn cold_view(&self, now: Timestamp) -> ColdView<'_> {
        ColdView { store: &self.store, control: self.node.control(), me: self.log.node, now }
    }

    pub(super) fn holds(&self) -> Vec<Hold> {
        self.node.control().holds().active().cloned().collect()
    }
}

impl Cluster<'_> {
    pub(super) fn upkeep(&self, site: usize) -> &Upkeep {
        self.sites[site].upkeep.as_ref().expect("every site of this world has rules")
    }

    /// Runs one round of each worker of a site, and schedules the next.
    pub(crate) fn upkeep_round(&mut self, site: usize) -> CheckResult {
        let wait = self.random.within(200..900);
        self.after_ms(wait, Event::Rules(site));
        let Some(who) = self.sites[site].who() else { return Ok(()) };
        // Before the round too, because queries do not wait for the workers.
        self.check_nothing_live_is_expired(who)?;
        self.retention_pass(who)?;
        self.ask_members(who)?;
        self.tend_cold_storage(who)?;
        self.chosen_reopenings(who).into_iter().try_for_each(|input| self.feed(who, input))?;
        let saved = self.alive(who).memory.unchecked().clone();
        self.sites[site].upkeep.iter_mut().for_each(|upkeep| upkeep.saved.clone_from(&saved));
        self.check_nothing_live_is_expired(who)?;
        self.repeat_unreported(who)?;
        self.declare_and_search(who)
    }

    fn retention_pass(&mut self, who: ProcessId) -> CheckResult {
        let now = self.retention_time(who.site);
        let Upkeep { rules: configured, paused_until_ns, cold, .. } = self.upkeep(who.site);
        let (configured, cold) = (configured.clone(), *cold);
        let rules = if self.now_ns < *paused_until_ns { configured.paused() } else { Rules::clone(&configured) };
        let is_disk_low = rules.free_disk.is_some() && !self.calm && self.random.chance(15);
        let mutant = self.mutant;

        let archive_age_ms = cold.and_then(|cold| cold.keep).map(policy::millis);
        let fixed = StoragePolicy { archive_age_ms, ..self.sites[who.site].policy_of_settings() };
        let process = self.alive(who);
        let view = ClusterView::of(&process.node, rules.classes.keys().copied().collect());
        let declared = policy::of(&configured, &rules, &fixed, view.control.ever_placed());
        process.memory.policy = declared.clone();
        if mutant == Some(Mutant::ForgottenDeletions) {
            process.memory.note_guards(&MemoryStore::open(MemoryDisk::new()).expect("an empty store"), &view);
        }
        process.memory.note_guards(&process.store, &view);
        process.memory.floors = Floors::look_up(&process.node, &process.replica(now).possible_holders());

        let guards = match mutant {
            Some(Mutant::IgnoredHolds) => Guards::new(&rules, &[], now),
            Some(Mutant::IgnoredKeepRules) => Guards::new(&Rules::default(), &process.holds(), now),
            _ => Guards::new(&rules, &process.holds(), now),
        };
        let pass = RetentionPass {
            store: &process.store,
            rules: &rules,
            heads: &process.store.log_heads(),
            view: &view,
            guards: &guards,
            archived: if cold.is_some() { ClassSet::one(COLD) } else { ClassSet::NONE },
            replaced: Default::default(),
            is_stopping: &|| false,
        };
        let decision = pass.decide(&mut process.survey, if is_disk_low { 500 } else { 0 });
        decision.given_up.iter().for_each(|bodies| process.memory.note_unread(&process.store, &view.control, bodies));
        self.sites[who.site].upkeep.iter_mut().for_each(|upkeep| upkeep.policy.clone_from(&declared));

        let ignores_marks = mutant == Some(Mutant::IgnoredMarks) && rules.is_empty();
        for Retirement { why, bodies, .. } in decision.retirements.into_iter().filter(|_| !ignores_marks) {
            self.check_may_go(who, &rules, why, &bodies)?;
            self.propose(who, why, bodies)?;
        }
        Ok(())
    }

    fn propose(&mut self, who: ProcessId, why: RetireWhy, BodyRanges { log, class, seqs }: BodyRanges) -> CheckResult {
        trace_line!(self, "{} chooses {class} of {} {seqs:?}: {why:?}", self.name(who), self.log_name(&log));
        self.feed(who, Input::Retire { why, log, class, seqs })
    }

    /// Asks about the deleted bodies whose fate is in doubt, and about the missing ones that may have expired.
    fn ask_members(&mut self, who: ProcessId) -> CheckResult {
        if self.has(Mutant::UnaskedMembers) {
            return Ok(());
        }
        let now = self.retention_time(who.site);
        for bodies in self.running(who).replica(now).doubtful() {
            if let Some(unheld) = self.unheld(who, &bodies) {
                self.note_vanished(who, &bodies);
                self.stats.doubts += u64::from(!unheld.seqs.is_empty());
                self.alive(who).memory.note_unheld(&bodies, unheld);
            }
        }
        let process = self.running(who);
        for bodies in process.replica(now).awaited(|author: &NodeId| process.node.gossip().fetches(author)) {
            let Some(unheld) = self.unheld(who, &bodies) else { continue };
            let replica = self.running(who).replica(now);
            let seqs = replica.to_give_up(bodies.log, bodies.class, &unheld);
            if !seqs.is_empty() {
                let given_up = BodyRanges { seqs, ..bodies };
                self.note_vanished(who, &given_up);
                self.propose(who, replica.why_given_up(&given_up.log), given_up)?;
            }
        }
        Ok(())
    }

    /// Returns `None` if a member that may hold some of the bodies cannot be reached.
    fn unheld(&self, who: ProcessId, bodies: &BodyRanges) -> Option<Unheld> {
        let process = self.running(who);
        let mut unheld = Unheld::among(bodies.seqs.clone());
        let mut has_all_answers = true;
        for member in members_to_ask(process.node.control(), process.log.node, &bodies.log) {
            match self.reachable_from(who).find(|other| other.log.node == member) {
                Some(other) => unheld.add(member, Holding::of(&other.store, bodies.clone())),
                None => has_all_answers = false,
            }
        }
        (has_all_answers || unheld.seqs.is_empty()).then_some(unheld)
    }

    fn tend_cold_storage(&mut self, who: ProcessId) -> CheckResult {
        self.give_up_archived(who)?;
        let Some(cold) = self.upkeep(who.site).cold else { return Ok(()) };
        let now = self.retention_time(who.site);
        for head in self.running(who).store.log_heads() {
            let due = self.running(who).cold_view(now).local_drop(&head, COLD, now.minus(cold.keep_local));
            let until = due.and_then(|due| due.until(due.objects.last()?.until));
            if let Some(until) = until.map(|until| until + u64::from(self.has(Mutant::HastyColdDrop))) {
                let bodies = BodyRanges { log: head.log, class: COLD, seqs: Vec::from_iter(std::iter::once(0..until)) };
                self.leave_to_cold_storage(who, bodies)?;
            }
        }
        // The runtime waits for each record that it writes.
        let is_writing = self.flights.values().any(|it| it.site == who.site && matches!(it.errand, Purpose::Control));
        if is_writing || !self.administers(who.site) {
            return Ok(());
        }
        for op in self.cold_records(who, cold) {
            self.check_objects_may_end(who, &op)?;
            self.stats.cold_records += u64::from(self.author(who, op)?.is_ok());
        }
        Ok(())
    }

    fn leave_to_cold_storage(&mut self, who: ProcessId, bodies: BodyRanges) -> CheckResult {
        self.check_archived(who, &bodies)?;
        let process = self.alive(who);
        process.memory.note_unread(&process.store, process.node.control(), &bodies);
        self.propose(who, RetireWhy::Archived, bodies)
    }

    /// Returns the records that list new objects, and end old ones.
    fn cold_records(&self, who: ProcessId, cold: ColdSettings) -> Vec<Op> {
        let process = self.running(who);
        let view = process.cold_view(self.retention_time(who.site));
        let upkeep = self.upkeep(who.site);
        let lifetimes =
            Lifetimes { rules: upkeep.rules.clone(), policy: upkeep.policy.clone(), archive_keep: cold.keep };
        let holds = LegalHolds::new(&process.holds());

        let own = process.store.log_heads().into_iter().filter(|head| head.log.node == view.me);
        let objects = own.filter_map(|head| next_object(&view, &head, view.now.minus(cold.after)));
        let mut ops: Vec<Op> = objects.map(|object| Op::ColdObjects { objects: vec![object] }).collect();
        let positions = view.ended(ClassSet::one(COLD), &lifetimes, &holds);
        if !positions.is_empty() {
            ops.push(Op::Retire { positions });
        }
        for orphans in view.control.orphaned_objects().values() {
            let objects = view.ended_orphans(orphans, &lifetimes, &holds);
            if !objects.is_empty() {
                ops.push(Op::ReplaceObjects { objects });
            }
        }
        ops
    }

    /// Stops waiting for the bodies that only cold storage has.
    fn give_up_archived(&mut self, who: ProcessId) -> CheckResult {
        let process = self.running(who);
        let is_reachable = |member: &NodeId| self.reachable_from(who).any(|other| other.log.node == *member);
        if !process.node.control().active_members().all(|member| *member == process.log.node || is_reachable(member)) {
            return Ok(());
        }
        let view = process.cold_view(self.retention_time(who.site));
        let only_archived = |head: LogHead| {
            let gaps = view.archived_gaps(&head, COLD);
            let reported = reported_by_peers(&process.node, &head.log, COLD, self.wall(who.site))?;
            let until = view.only_archived_until(&head, COLD, &gaps, &reported)?;
            Some(BodyRanges { log: head.log, class: COLD, seqs: Vec::from_iter(std::iter::once(0..until)) })
        };
        let has_objects = view.control.cold_objects().next().is_some();
        let heads = if has_objects { process.store.log_heads() } else { Vec::new() };
        for bodies in Vec::from_iter(heads.into_iter().filter_map(only_archived)) {
            self.leave_to_cold_storage(who, bodies)?;
        }
        Ok(())
    }

    /// Returns the inputs that make a process fetch deleted bodies again.
    fn chosen_reopenings(&self, who: ProcessId) -> Vec<Input> {
        let process = self.running(who);
        let rules = &self.upkeep(who.site).rules;
        let now = self.retention_time(who.site);
        let reopening = Reopening { store: &process.store, control: process.node.control(), rules, now };
        let candidates = if self.has(Mutant::FinalDeletions) { Vec::new() } else { reopening.candidates() };
        let available = available(&process.node, candidates);
        let confirm = |bodies: &BodyRanges| Input::Gossip(vigil_gossip::Event::Confirm { log: bodies.log });
        let chosen = reopening.choose(&available, &mut OldBodies::default());
        available.iter().map(confirm).chain([Input::Reopen(chosen)]).collect()
    }

    /// Returns the bodies that a process should hand over.
    pub(crate) fn chosen_handovers(&self, who: ProcessId) -> Vec<BodyRanges> {
        let process = self.running(who);
        let choice = HandoverChoice::new(&process.store, process.node.surplus(), self.retention_time(who.site));
        let site = &self.sites[who.site];
        if !site.storage_policy().limits_peers {
            return choice.all();
        }
        choice.oldest(site.peer_bodies_max.map(|_| PEER_AGE), process.node.excess_bytes())
    }
}

/// Returns the listing of the next bodies of a log that are old enough for cold storage.
fn next_object(view: &ColdView<'_>, head: &LogHead, before: Timestamp) -> Option<ColdObject> {
    let from = view.first_unarchived(head, COLD);
    let bodies: Vec<BodyInfo> = old_bodies(view.store, head, COLD, from, before).take(OBJECT_BODIES_MAX).collect();
    Some(ColdObject {
        log: head.log,
        class: COLD,
        from,
        until: bodies.last()?.seq + 1,
        records: bodies.iter().map(|body| body.records).sum(),
        erased: 0,
        first: bodies.iter().map(|body| body.first).min()?,
        last: bodies.iter().map(|body| body.last).max()?,
        bytes: bodies.iter().map(|body| body.bytes).sum(),
        hash: Hash::of("vigil simulation object", &from.to_le_bytes()),
    })
}
