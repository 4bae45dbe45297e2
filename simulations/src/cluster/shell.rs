//! The simulated shell of a cluster node: feeds inputs to the state machine and performs its effects, as the runtime
//! does.

use std::collections::BTreeSet;

use vigil_crdt::control::Op;
use vigil_crdt::{CommitError, LogStore};
use vigil_model::{LogId, Timestamp};
use vigil_node::{Effect, Input, NoRoom, SubmissionId, Ticket, WriteFailure};

use crate::checkers::{CheckResult, ensure};
use crate::cluster::Cluster;
use crate::cluster::event::{Condition, Event, Front, ProcessId};
use crate::cluster::process::{Job, Process, Work};
use crate::cluster::retiring::Retirement;
use crate::cluster::users::Purpose;
use crate::mutants::Mutant;
use crate::shell::NOTHING_FREE;

/// How long a deadline that has already passed is postponed, and how many times in a row that is allowed.
const SPIN_NS: i64 = 100_000;
const SPINS_MAX: u32 = 1_000;
/// Factor by which a slow disk takes longer.
const SLOW_TIMES: u64 = 40;
/// Bodies are merged after one in this many reports of the index.
const MERGE_ONE_IN: u64 = 8;

impl Cluster<'_> {
    /// Returns the process, if it is still running.
    pub(crate) fn process(&mut self, who: ProcessId) -> Option<&mut Process> {
        self.sites[who.site].process.as_mut().filter(|process| process.who == who)
    }

    pub(crate) fn runs(&self, who: ProcessId) -> bool {
        self.sites[who.site].who() == Some(who)
    }

    pub(crate) fn name(&self, who: ProcessId) -> String {
        self.sites[who.site].name.clone()
    }

    pub(crate) fn wall(&self, site: usize) -> Timestamp {
        Timestamp(crate::world::WALL_START_NS + self.now_ns as i64 + self.sites[site].skew_ns)
    }

    /// Feeds an input to a state machine and queues its effects.
    pub(crate) fn feed(&mut self, who: ProcessId, input: Input) -> CheckResult {
        let wall = self.wall(who.site);
        self.trace_input(who, &input);
        let Some(process) = self.process(who) else { return Ok(()) };
        let mut effects = std::mem::take(&mut process.effects);
        assert!(effects.is_empty(), "a machine is fed when its last effects are done");
        process.node.handle(input, wall, &mut effects);
        self.todo.extend(effects.drain(..).map(|effect| (who, effect)));
        if let Some(process) = self.process(who) {
            process.effects = effects;
        }
        self.check_machine(who)?;
        self.set_timer(who)
    }

    /// Performs the queued effects in order. No effect is performed while a state machine handles an input.
    pub(crate) fn do_all(&mut self) -> CheckResult {
        while let Some((who, effect)) = self.todo.pop_front() {
            if self.runs(who) {
                self.perform(who, effect)?;
            }
        }
        Ok(())
    }

    fn set_timer(&mut self, who: ProcessId) -> CheckResult {
        let wall = self.wall(who.site);
        let now_ns = self.now_ns;
        let Some(process) = self.process(who) else { return Ok(()) };
        let Some((at, why)) = process.node.wake_at() else { return Ok(()) };
        process.spins = if at > wall { 0 } else { process.spins + 1 };
        ensure(process.spins < SPINS_MAX, "the machine does not spin", || {
            format!("it wants to be woken at {at}, now is {wall}: {why}")
        })?;
        let wake_ns = now_ns + ((at.0 - wall.0).max(SPIN_NS)) as u64;
        if process.wake_ns != Some(wake_ns) {
            process.wake_ns = Some(wake_ns);
            self.heap.set(wake_ns, Event::Wake(who));
        }
        Ok(())
    }

    pub(crate) fn wake(&mut self, who: ProcessId) -> CheckResult {
        let now_ns = self.now_ns;
        let Some(process) = self.process(who) else { return Ok(()) };
        if process.wake_ns != Some(now_ns) {
            return Ok(());
        }
        process.wake_ns = None;
        self.feed(who, Input::Wake)
    }

    fn perform(&mut self, who: ProcessId, effect: Effect) -> CheckResult {
        self.trace_effect(who, &effect);
        match effect {
            Effect::Hash { ticket, parts } => self.hash(who, ticket, &parts),
            Effect::Persist { ticket, local_seq, header, idempotency } => {
                self.check_sealed(who, &header)?;
                self.write(who, Job { ticket, local_seq, work: Work::Seal(header, idempotency) });
            }
            Effect::Store { ticket, local_seq, log, seq, backfill } => {
                self.write(who, Job { ticket, local_seq, work: Work::Store { log, seq, backfill } });
            }
            Effect::Check { ticket, offer } => {
                let wait = self.random.within(self.rates.hash_us.clone());
                self.alive(who).check(ticket, offer);
                self.after_us(wait, Event::Checked(who, ticket));
            }
            Effect::Discard { offer } => self.alive(who).discard(offer),
            Effect::Withdraw { from } => {
                self.alive(who).withdraw(from);
                self.writer_goes_on(who);
            }
            Effect::Gossip(effect) => return self.effect(who, effect),
            Effect::Control => return self.control_changed(who),
            Effect::Author(_) if self.has(Mutant::SilentWitness) => {}
            Effect::Author(op) => {
                self.check_receipt(who, &op)?;
                trace_line!(
                    self,
                    "{} writes by itself: {}",
                    self.sites[who.site].name,
                    crate::cluster::users::name_op(&op)
                );
                return self.write_control(who, *op, Purpose::Control).map(drop);
            }
            Effect::Fence { why } => return self.fenced(who, why),
            Effect::Acknowledge(receipt) => return self.acknowledged(who, receipt),
            Effect::Refuse { submission, refusal } => return self.refused(who, submission, &refusal),
            Effect::Follow { local_seq } => return self.followed(who, local_seq),
            Effect::CheckSpace => {
                let wait = self.random.within(10..20_000);
                self.after_us(wait, Event::Space(who));
            }
            Effect::Drop { log, class, until, bytes } => {
                let wait = self.random.within(100..50_000);
                self.after_us(wait, Event::Drop(who, Front { log, class, until, bytes }));
            }
            Effect::Retire { why, log, class, seqs } => {
                self.alive(who).retiring = Some(Retirement { why, log, class, seqs });
                let wait = self.random.within(100..50_000);
                self.after_us(wait, Event::Retire(who));
            }
            Effect::Reopen(bodies) => {
                self.alive(who).reopening = Some(bodies);
                let wait = self.random.within(100..50_000);
                self.after_us(wait, Event::Reopen(who));
            }
            Effect::Erase { request, targets } => {
                self.alive(who).erasing = Some((request, targets));
                let wait = self.random.within(100..50_000);
                self.after_us(wait, Event::Erase(who));
            }
            Effect::Purge { ranges, .. } => {
                self.alive(who).purging = ranges;
                let wait = self.random.within(1_000..500_000);
                self.after_us(wait, Event::Purge(who));
            }
            Effect::ExpireIdempotency { before } => drop(self.alive(who).store.expire_idempotency(before)),
            Effect::Stopped => return self.stopped(who),
        }
        Ok(())
    }

    /// Returns the process whose effects are being performed.
    pub(crate) fn alive(&mut self, who: ProcessId) -> &mut Process {
        self.process(who).expect("effects are done for running processes only")
    }

    fn hash(&mut self, who: ProcessId, ticket: Ticket, parts: &[SubmissionId]) {
        let wait = self.random.within(self.rates.hash_us.clone());
        self.alive(who).gather(ticket, parts);
        self.after_us(wait, Event::Hashed(who, ticket));
    }

    pub(crate) fn hashed(&mut self, who: ProcessId, ticket: Ticket) -> CheckResult {
        let Some(process) = self.sites[who.site].process.as_mut().filter(|process| process.who == who) else {
            return Ok(());
        };
        let (bodies, control) = process.hash(ticket, &mut self.random);
        self.feed(who, Input::Hashed { ticket, bodies, control })
    }

    pub(crate) fn checked(&mut self, who: ProcessId, ticket: Ticket) -> CheckResult {
        let mutant = self.mutant;
        let process = self.sites[who.site].process.as_mut().filter(|process| process.who == who);
        let outcome = process.and_then(|process| process.checked(ticket, &mut self.signatures, mutant));
        let Some(outcome) = outcome else { return Ok(()) };
        if let Err(fault) = &outcome {
            self.stats.faults += 1;
            trace_line!(self, "{} finds a bad block: {fault:?}", self.sites[who.site].name);
        }
        self.feed(who, Input::Checked { ticket, outcome })
    }

    fn write(&mut self, who: ProcessId, job: Job) {
        self.alive(who).writer.write(job);
        self.writer_goes_on(who);
    }

    /// Starts the next write when the writer is idle.
    fn writer_goes_on(&mut self, who: ProcessId) {
        let size = self.random.within(self.rates.group.clone());
        let Some(process) = self.process(who) else { return };
        if process.writer.take_group(size.max(1)) {
            let wait = self.disk_us(who);
            self.after_us(wait, Event::Commit(who));
        }
    }

    fn disk_us(&mut self, who: ProcessId) -> u64 {
        let wait = self.random.within(self.rates.write_us.clone());
        if self.sites[who.site].is(Condition::Slow) { SLOW_TIMES * wait } else { wait }
    }

    /// Writes the group to disk. It is synced at once, or later so that a crash can occur in between.
    pub(crate) fn commit(&mut self, who: ProcessId) -> CheckResult {
        let at_once = self.random.chance(50) && !self.has(Mutant::NoSync) && !self.has(Mutant::ReportBeforeSync);
        let lossy = self.has(Mutant::LostBackfill);
        let process = self.sites[who.site].process.as_mut().filter(|process| process.who == who);
        let Some(process) = process else { return Ok(()) };
        match process.commit(at_once, lossy, &mut self.signatures) {
            Ok(()) => self.committed(who, at_once),
            Err(error) => self.commit_failed(who, error),
        }
    }

    fn commit_failed(&mut self, who: ProcessId, error: CommitError) -> CheckResult {
        self.stats.failed_writes += 1;
        let failure = match error {
            CommitError::Full(why) => WriteFailure::Full(why),
            CommitError::Io(why) | CommitError::Damaged(why) => WriteFailure::Io(why),
        };
        let ticket = self.alive(who).writer.fail();
        if self.has(Mutant::DeafWriter) {
            self.alive(who).writer.forget_failure();
            self.writer_goes_on(who);
        }
        self.feed(who, Input::PersistFailed { ticket, failure })
    }

    fn committed(&mut self, who: ProcessId, synced: bool) -> CheckResult {
        if let Some(process) = self.sites[who.site].process.as_ref().filter(|_| self.plan.has_fate()) {
            self.promises.sealed.note(process);
        }
        let process = self.alive(who);
        let ticket = process.writer.group.last().expect("a group holds at least one block").ticket;
        process.writer.written = Some(ticket);
        self.stats.blocks += process.writer.group.len() as u64;
        if synced {
            return self.synced(who);
        }
        let wait = self.disk_us(who);
        self.after_us(wait, Event::Synced(who));
        if self.has(Mutant::ReportBeforeSync) {
            self.feed(who, Input::Persisted { ticket })?;
        }
        if self.strikes_between_write_and_sync() {
            self.after_us(1, Event::CrashNow(who));
        }
        Ok(())
    }

    pub(crate) fn sync_done(&mut self, who: ProcessId) -> CheckResult {
        if !self.runs(who) {
            return Ok(());
        }
        let real = !self.has(Mutant::NoSync);
        if !real {
            return self.synced(who);
        }
        let Some(process) = self.process(who) else { return self.synced(who) };
        if process.store.sync().is_err() {
            self.after_us(50_000, Event::Synced(who));
            return Ok(());
        }
        self.synced(who)
    }

    /// Handles a completed sync of everything written so far.
    fn synced(&mut self, who: ProcessId) -> CheckResult {
        self.note_synced(who);
        let process = self.alive(who);
        let backfilled = process.backfilled_logs();
        process.writer.group.clear();
        process.writer.busy = false;
        process.writer.synced = process.writer.written;
        let ticket = process.writer.written.expect("only what was written is synced");
        self.report_missing(who, &backfilled)?;
        self.feed(who, Input::Persisted { ticket })?;
        self.writer_goes_on(who);
        Ok(())
    }

    /// Reports which bodies the store still lacks of the logs that were backfilled.
    fn report_missing(&mut self, who: ProcessId, backfilled: &BTreeSet<LogId>) -> CheckResult {
        let silent = self.has(Mutant::SilentStore);
        let heads = if silent || backfilled.is_empty() { Vec::new() } else { self.alive(who).store.log_heads() };
        for head in heads.into_iter().filter(|head| backfilled.contains(&head.log)) {
            self.feed(who, Input::Missing { log: head.log, missing: head.missing })?;
        }
        Ok(())
    }

    pub(crate) fn space(&mut self, who: ProcessId) -> CheckResult {
        if self.has(Mutant::Chatter) && who.site == 0 && self.runs(who) {
            let node = self.sites[0].node;
            let name = self.name(who);
            self.author(who, Op::Rename { node, name })?.ok();
        }
        let site = &self.sites[who.site];
        let used = site.disk.bytes();
        // The limit is lifted in the calm phase: all nodes must get in sync, and control records and headers are never
        // dropped.
        let room = match site.edge {
            _ if site.is(Condition::Full) || site.is(Condition::Failing) => Err(NOTHING_FREE),
            Some(max_disk) if used >= max_disk && !self.calm => Err(NoRoom::MaxDisk { used, max_disk }),
            _ => Ok(()),
        };
        self.feed(who, Input::SpaceChecked { room, used })
    }

    /// Reports that the index has caught up with what it may read.
    pub(crate) fn index(&mut self, who: ProcessId) -> CheckResult {
        let wait = self.random.within(20..300);
        self.after_ms(wait, Event::Index(who));
        let Some(process) = self.process(who) else { return Ok(()) };
        let local_seq = process.followed;
        if wait.is_multiple_of(MERGE_ONE_IN) {
            self.merge_bodies(who, local_seq);
        }
        self.feed(who, Input::Indexed { local_seq, lag_bytes: 0 })
    }

    /// Merges durable bodies into packs. As in the runtime, the state machine is not told, and a failure is ignored.
    fn merge_bodies(&mut self, who: ProcessId, durable: u64) {
        let before = self.sites[who.site].disk.bytes();
        let store = &self.alive(who).store;
        let upto = durable.min(store.last_local_seq());
        while store.merge_bodies(upto).is_ok_and(|merged| merged < upto) {}
        self.stats.merges += u64::from(self.sites[who.site].disk.bytes() < before);
    }

    fn followed(&mut self, who: ProcessId, local_seq: u64) -> CheckResult {
        let process = self.alive(who);
        let before = std::mem::replace(&mut process.followed, local_seq);
        ensure(local_seq > before, "what is followed only grows", || format!("{local_seq} after {before}"))
    }

    /// Updates the members that the transport accepts, after membership or forks changed.
    pub(crate) fn control_changed(&mut self, who: ProcessId) -> CheckResult {
        let friends = self.sites[who.site].friends.clone();
        let me = self.sites[who.site].node;
        let process = self.alive(who);
        process.hide_known();
        let control = process.node.control();
        let known = control.authors();
        let mut members: BTreeSet<_> = control.active_members().copied().collect();
        members.extend(friends.into_iter().filter(|node| !known.contains(node)));
        members.remove(&me);
        let gone: Vec<_> =
            process.peers.iter().filter(|(_, peer)| !members.contains(peer)).map(|(link, _)| *link).collect();
        process.members = members;
        for link in gone {
            if let Some((id, side)) = self.net.find(who, link) {
                self.lost(id, side)?;
            }
        }
        self.check_control(who)?;
        self.restate(who)
    }

    fn fenced(&mut self, who: ProcessId, why: String) -> CheckResult {
        self.stats.fenced += 1;
        trace_line!(self, "{} stops writing: {why}", self.sites[who.site].name);
        self.check_fence(who, &why)?;
        self.alive(who).fenced = Some(why);
        Ok(())
    }
}
