//! Simulates erasure requests and legal holds, and the shell's handling of them.

use vigil_crdt::control::{Control, Op, Receipt, Request, Target};
use vigil_crdt::memory::MemoryStore;
use vigil_crdt::{CommitError, LogStore};
use vigil_model::{BlockRef, Class, ClassSet, EventId, HoldId, LogId, Record, Records, RequestId, Timestamp};
use vigil_node::{Destroyed, Input, WriteFailure};

use crate::checkers::{CheckResult, ensure};
use crate::cluster::Cluster;
use crate::cluster::checks::{live, targets};
use crate::cluster::event::{Fault, ProcessId};
use crate::cluster::fate::covers;
use crate::cluster::process::Process;
use crate::mutants::Mutant;

/// Maximum number of events in one request.
const EVENTS_MAX: u64 = 6;
/// Maximum number of simultaneous requests. They name neighbouring events, so they overlap in time and in blocks.
const REQUESTS_MAX: u64 = 4;
/// Length of the time range that a hold covers. Records are one millisecond apart.
const HOLD_MS: std::ops::Range<u64> = 5..300;

/// Whether an active hold protects a record.
pub(crate) fn is_kept(control: &Control, class: Class, record: &Record<'_>) -> bool {
    control.holds().active().any(|hold| covers(hold, class, record))
}

/// Returns the offsets that no hold protects, including those with no record left.
pub(crate) fn free(control: &Control, class: Class, records: &Records, offsets: &[u32]) -> Vec<u32> {
    let kept = |offset: &u32| {
        let record = records.get(*offset as usize);
        record.is_some_and(|record| is_kept(control, class, &record))
    };
    offsets.iter().copied().filter(|offset| !kept(offset)).collect()
}

/// Reads the body of a target from the store.
pub(crate) fn stored(store: &MemoryStore, target: &Target) -> Option<(BlockRef, Records)> {
    let block = BlockRef { log: store.log_number(&target.log)?, seq: target.seq };
    let (_, records) = store.body(block, target.class).ok().flatten()?;
    Some((block, records))
}

impl Process {
    fn destroy(&mut self, targets: &[Target], mutant: Option<Mutant>) -> Result<Destroyed, CommitError> {
        let mut destroyed = 0;
        let mut held = 0;
        self.hide_batch();
        for target in targets {
            let Some((block, before)) = stored(&self.store, target) else { continue };
            let free = free(self.node.control(), target.class, &before, &target.offsets);
            self.store.erase(block, target.class, &free)?;
            self.note_destroyed(target, &before, &free);
            let newly: Vec<u32> =
                free.iter().copied().filter(|offset| before.get(*offset as usize).is_some()).collect();
            let kept: Vec<u32> = target.offsets.iter().copied().filter(|offset| !free.contains(offset)).collect();
            self.hide_destroyed((block, target.class), &newly, &kept);
            if mutant == Some(Mutant::HiddenTogether) {
                self.hide_whole_body((block, target.class));
            }
            let (_, after) = stored(&self.store, target).expect("it was there a moment ago");
            let here = target.offsets.iter().filter(|offset| (**offset as usize) < after.len());
            let gone = here.clone().filter(|offset| after.is_erased(**offset as usize)).count();
            destroyed += gone as u64;
            held += (here.count() - gone) as u64;
        }
        Ok(Destroyed { destroyed, held })
    }

    fn note_destroyed(&mut self, target: &Target, before: &Records, free: &[u32]) {
        for offset in free {
            let event = (target.log, target.seq, target.class, *offset);
            if !(before.is_erased(*offset as usize) && self.purged.contains(&event)) {
                self.unscoured.insert(event);
            }
        }
    }
}

impl Cluster<'_> {
    /// Erases the batch that the state machine requested.
    pub(crate) fn erase_now(&mut self, who: ProcessId) -> CheckResult {
        let mutant = self.mutant;
        let Some(process) = self.process(who) else { return Ok(()) };
        let (request, targets) = process.erasing.take().expect("a batch was asked for");
        let outcome = process.destroy(&targets, mutant).map_err(failure);
        self.stats.erased += outcome.as_ref().map_or(0, |it| it.destroyed);
        self.feed(who, Input::Erased { request, outcome })
    }

    /// Reports receipts that the log contradicts to the state machine, as the runtime does at startup. A copy of the
    /// directory or an earlier release may have written them.
    pub(crate) fn recheck_receipts(&mut self, who: ProcessId) -> CheckResult {
        let process = self.alive(who);
        let erasures = process.node.control().erasures().clone();
        let me = process.node.log().node;
        let left = |id: &RequestId, receipt: &Receipt| {
            let here: usize = targets(process, id).iter().map(|target| live(process, target).len()).sum();
            (here as u64).saturating_sub(receipt.held)
        };
        let undone = |(id, request): (&RequestId, &Request)| {
            let receipt = erasures.receipts(id).get(&me).filter(|it| it.covers(request))?;
            Some((*id, left(id, receipt))).filter(|(_, left)| *left > 0)
        };
        let undone: Vec<(RequestId, u64)> = erasures.requests().filter_map(undone).collect();
        for (request, left) in undone {
            self.feed(who, Input::Undone { request, left })?;
        }
        Ok(())
    }

    /// Purges erased events from all files.
    pub(crate) fn purge_now(&mut self, who: ProcessId) -> CheckResult {
        let hasty = self.has(Mutant::HastyReceipt);
        let Some(process) = self.process(who) else { return Ok(()) };
        let mut outcome = Ok(());
        for (log, class, range) in std::mem::take(&mut process.purging) {
            if hasty {
                continue;
            }
            outcome = outcome.and(process.store.purge(&[(log, class, range.clone())]).map_err(failure));
            let inside =
                |(other, seq, of, _): &(LogId, u64, Class, u32)| (*other, *of) == (log, class) && range.contains(seq);
            process.purged.extend(process.unscoured.iter().filter(|event| inside(event)));
            process.unscoured.retain(|event| !inside(event));
        }
        process.index_forgot();
        let seen = process.seen_again();
        ensure(seen.is_none(), "what is to be erased stays hidden until it is destroyed", || format!("{seen:?}"))?;
        self.feed(who, Input::Purged { outcome: outcome.map(|()| [].into()) })
    }

    /// Requests the erasure of some events, in one request or several at once. In runs that remove members the founder
    /// does so, since it is never removed: a request beyond the end of its log would no longer account for the erasures
    /// that it caused (`crdt/src/control/erasure.rs`).
    pub(crate) fn strike_erase(&mut self) -> CheckResult {
        let Some(who) = self.officer() else { return Ok(()) };
        if self.may_search() && self.random.chance(15) {
            return self.open_search(who);
        }
        let requests = if self.random.chance(50) { 1 } else { self.random.within(2..REQUESTS_MAX + 1) };
        for _ in 0..requests {
            let count = self.random.within(1..EVENTS_MAX + 1);
            let mut events: Vec<_> = (0..count).filter_map(|_| self.promises.some_event(&mut self.random)).collect();
            if requests > 1 {
                events.extend(self.promises.some_newest_event(&mut self.random));
            }
            self.erase_events(who, &events)?;
        }
        Ok(())
    }

    fn erase_events(&mut self, who: ProcessId, events: &[EventId]) -> CheckResult {
        let request = RequestId(self.random.bytes());
        for op in Op::erase(request, events.iter().copied(), "the simulation says so") {
            // The requesting node may have crashed in the meantime.
            if self.runs(who) && self.author(who, op)?.is_ok() {
                self.stats.requests += 1;
                self.promises.record_request(events);
            }
        }
        Ok(())
    }

    /// Places or releases a legal hold.
    pub(crate) fn strike_hold(&mut self) -> CheckResult {
        let Some(who) = self.officer() else { return Ok(()) };
        let active: Vec<HoldId> = self.alive(who).node.control().holds().active().map(|hold| hold.id).collect();
        let op = if !active.is_empty() && self.random.chance(60) {
            Op::Release { id: self.random.pick(&active) }
        } else if self.plan.has_fate() {
            self.draw_case_hold(self.wall(who.site))
        } else {
            let from = self.random.below(self.numbers + 1);
            let to = from + self.random.within(HOLD_MS);
            let [from, to] = [from, to].map(|millis| Some(Timestamp::from_millis(millis as i64)));
            let name = "case".to_owned();
            let filter = String::new();
            let reason = String::new();
            Op::Hold { id: HoldId(self.random.bytes()), name, from, to, classes: ClassSet::ALL, filter, reason }
        };
        if self.author(who, op)?.is_ok() {
            self.stats.holds += 1;
        }
        Ok(())
    }

    /// Picks the process that requests an erasure or a hold.
    fn officer(&mut self) -> Option<ProcessId> {
        let removes = self.plan.faults.contains_key(&Fault::Remove);
        let site = if removes { 0 } else { self.some_member()? };
        let who = self.sites[site].who()?;
        self.administers(site).then_some(who)
    }
}

fn failure(error: CommitError) -> WriteFailure {
    match error {
        CommitError::Full(why) => WriteFailure::Full(why),
        CommitError::Io(why) | CommitError::Damaged(why) => WriteFailure::Io(why),
    }
}
