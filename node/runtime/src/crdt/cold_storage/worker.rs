//! The cold storage worker: uploads old bodies, drops uploaded ones from disk, and expires old objects.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use vigil_cold::pack::{self, ErasureFilter, Limits};
use vigil_crdt::LogHead;
use vigil_crdt::control::{ColdObject, Control, Op};
use vigil_data_dir::COLD_CLOCK_FILE;
use vigil_fate::ColdView;
use vigil_model::{Backoff, BlockRef, Class, LogId, NodeId, Timestamp, ranges};
use vigil_node::{BodyRanges, RetireWhy};

use super::ColdStorage;
use super::encryption::RecoveryKey;
use super::error::ColdStorageError;
use super::lost::only_in_cold_storage;
use super::orphans::Orphans;
use super::removed_members::RemovedMembers;
use super::voided::VoidedObjects;
use crate::base::clock;
use crate::base::clock::Instant;
use crate::base::headers::sealed;
use crate::base::worker::{BlockingWorker, Next, Outcome};
use crate::base::writing::message::CoreMessage;
use crate::crdt::retention::ClockGuard;
use crate::crdt::retention::hold_filter;

/// Bounds of the interval between passes, which is a tenth of `archive.after`.
const PAUSE: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(15 * 60));
/// Initial backoff after a failure, doubled each time up to half the maximum interval.
const RETRY: Duration = Duration::from_secs(5);
/// A partly filled object is uploaded once its first body has waited this long, or a quarter of `archive.after` if that
/// is shorter.
const WAIT_MAX: Duration = Duration::from_secs(24 * 60 * 60);

/// How often to look whether the store is still there, if passes are rarer than that.
const PROBE_INTERVAL: Duration = Duration::from_secs(60);
/// How often to look whether the bucket keeps old versions. Each look leaves a version of the marker there.
const VERSIONING_INTERVAL: Duration = Duration::from_secs(24 * 60 * 60);

/// How long to wait for the control records of a peer, which may list objects.
const PEER_TIMEOUT: Duration = Duration::from_secs(5 * 60);
/// How often to look for missing bodies that only cold storage has, even if this node has no access to it.
const LOST_CHECK_INTERVAL: Duration = Duration::from_secs(3);
/// How often to check for erasures that concern the objects of removed members.
const ORPHAN_CHECK_INTERVAL: Duration = Duration::from_secs(2);

/// State of the cold storage worker.
pub(crate) struct ColdStorageWorker {
    cold_storage: Arc<ColdStorage>,
    me: NodeId,
    clock_guard: ClockGuard,
    last_sealed: Option<Timestamp>,
    /// The number of expired blocks in this node's logs at the last sweep.
    swept: Option<u64>,
    /// When to look next whether the bucket keeps old versions.
    versioning_due: Instant,
    /// When this process started; `None` once the search for unlisted objects has run.
    unlisted: Option<Instant>,
    /// Objects listed by that search or after a removal, until erasures are applied to them: earlier requests did
    /// not know of them.
    adopted: Vec<ColdObject>,
    /// Numbers of erased events and of released holds at the last search for such events that exist only in cold
    /// storage.
    erased: (u64, usize),
    /// The number of requests when the objects of removed members were last looked at.
    erasure_requests: usize,
    /// The result of the last look for bodies that only cold storage has.
    lost: BTreeSet<(LogId, Class, u64)>,
    lost_check_due: Instant,
    orphans: Orphans,
    orphan_check_due: Instant,
    removed_members: RemovedMembers,
    voided: VoidedObjects,
    pass_due: Instant,
    probe_due: Instant,
    /// The recovery key at the last pass. A new one ends the wait for it, and has the store marked at once.
    recovery_key: Option<RecoveryKey>,
    backoff: Backoff,
}

impl BlockingWorker for ColdStorageWorker {
    fn round(&mut self) -> Outcome {
        if Instant::now() >= self.lost_check_due {
            self.lost_check_due = Instant::now() + LOST_CHECK_INTERVAL;
            self.give_up_lost();
        }
        if !self.cold_storage.is_on() {
            let has_objects = self.cold_storage.members.snapshot().cold_objects().next().is_some();
            return Ok(if has_objects { Next::After(LOST_CHECK_INTERVAL) } else { Next::OnChange });
        }
        if Instant::now() >= self.orphan_check_due {
            if let Err(error) = self.voided.list_again(&self.cold_storage, &mut self.adopted) {
                self.report(error.to_string());
            }
            self.visit_removed_if_due();
            self.orphans.work(&self.cold_storage);
            self.orphan_check_due = Instant::now() + ORPHAN_CHECK_INTERVAL;
        }
        let recovery_key = RecoveryKey::of(&self.cold_storage.members.snapshot());
        if Instant::now() >= self.pass_due || recovery_key != self.recovery_key || self.has_lost_store() {
            self.recovery_key = recovery_key;
            let pause = self.run_and_report();
            self.pass_due = Instant::now() + pause;
            self.probe_due = Instant::now() + PROBE_INTERVAL;
        }
        let due = self.pass_due.min(self.orphan_check_due).min(self.lost_check_due);
        Ok(Next::After(due.saturating_duration_since(Instant::now())))
    }

    fn after_panic(&mut self) {
        self.report(ColdStorageError::Panicked.to_string());
        self.pass_due = Instant::now() + self.backoff.fail();
    }
}

impl ColdStorageWorker {
    /// `last_sealed` is the newest seal time in the headers when this process started.
    pub(crate) fn new(cold_storage: Arc<ColdStorage>, last_sealed: Option<Timestamp>) -> ColdStorageWorker {
        let me = cold_storage.members.me();
        let clock_guard = ClockGuard::open(cold_storage.dir.join(COLD_CLOCK_FILE));
        ColdStorageWorker {
            cold_storage,
            me,
            clock_guard,
            last_sealed,
            swept: None,
            versioning_due: Instant::now(),
            unlisted: Some(Instant::now()),
            adopted: Vec::new(),
            erased: (0, 0),
            erasure_requests: 0,
            lost: BTreeSet::new(),
            lost_check_due: Instant::now() + LOST_CHECK_INTERVAL,
            orphans: Orphans::default(),
            orphan_check_due: Instant::now() + ORPHAN_CHECK_INTERVAL,
            removed_members: RemovedMembers::default(),
            voided: VoidedObjects::default(),
            pass_due: Instant::now(),
            probe_due: Instant::now() + PROBE_INTERVAL,
            recovery_key: None,
            backoff: Backoff::doubling(RETRY, PAUSE.1 / 2),
        }
    }

    /// Whether the store has become unreachable since a pass that went well. A failed pass has its own retries.
    fn has_lost_store(&mut self) -> bool {
        if Instant::now() < self.probe_due || !self.cold_storage.tracker.problem.lock().is_empty() {
            return false;
        }
        self.probe_due = Instant::now() + PROBE_INTERVAL;
        self.cold_storage.unreachable().is_some()
    }

    /// Runs a pass, and returns the pause after it. Its failure must not delay the other checks of a round.
    fn run_and_report(&mut self) -> Duration {
        // Its removal would void the list of new objects, and the bodies on disk are being handed over.
        if self.cold_storage.admin.is_departing() {
            return PAUSE.0;
        }
        if let Err(error) = self.run_pass() {
            self.report(error.to_string());
            return self.backoff.fail();
        }
        self.report(String::new());
        self.backoff.reset();
        if self.unlisted.is_some() { PAUSE.0 } else { (self.cold_storage.settings.after / 10).clamp(PAUSE.0, PAUSE.1) }
    }

    fn report(&self, problem: String) {
        if self.cold_storage.is_stopping() {
            return;
        }
        let tracker = &self.cold_storage.tracker;
        tracker.failures.fetch_add(u64::from(!problem.is_empty()), Ordering::Relaxed);
        *tracker.problem.lock() = problem;
        self.cold_storage.report_health();
    }

    fn run_pass(&mut self) -> Result<(), ColdStorageError> {
        let heads = self.cold_storage.store.log_heads();
        let now = clock::now();
        let me = self.me;
        let _span = tracing::debug_span!("cold_storage_pass").entered();
        // It could not list its objects, so no erasure would find them.
        if self.cold_storage.members.snapshot().is_restricted(&me) {
            return Err(ColdStorageError::Restricted);
        }
        // Check reachability once, not for each log.
        self.cold_storage.objects()?;
        self.look_for_versioning();
        self.cold_storage.tracker.awaited.lock().forget_foreign(me);
        let classes: Vec<Class> = self.cold_storage.settings.classes.iter().collect();
        self.list_unlisted()?;
        if self.unlisted.is_some() {
            return Ok(());
        }
        let mut problems = Vec::new();
        problems.extend(self.cold_storage.check_encryption_mark().err());
        problems.extend(self.cold_storage.list_restored(&mut self.adopted).err());
        problems.extend(self.visit_removed().err());
        problems.extend(self.cold_storage.repair_from_disk().err());
        problems.extend(self.erase_adopted().err());
        problems.extend(self.erase_unheld().err());
        for head in heads.iter().filter(|head| head.log.node == me) {
            for class in &classes {
                // Damage in one log does not prevent uploading the others.
                problems.extend(self.pack(head, *class, now).err());
            }
        }
        let mut trusted_now = None;
        let lifetimes = self.cold_storage.retention.lifetimes();
        if classes.iter().any(|class| lifetimes.of_objects(*class).is_some()) {
            let peer_time = heads.iter().filter(|head| head.log.node != me).map(sealed).max();
            match self.clock_guard.check(now, self.last_sealed, peer_time) {
                Ok(()) => {
                    trusted_now = Some(now);
                    problems.extend(self.end(now).err());
                }
                Err(jump) => problems.push(jump.into()),
            }
        }
        problems.extend(self.removed_members.tend(&self.cold_storage, trusted_now).err());
        problems.extend(self.sweep_if_due().err());
        problems.extend(self.cold_storage.count_plain_objects().err());
        for head in &heads {
            for class in &classes {
                if let Err(why) = self.drop_local(head, *class, now.minus(self.cold_storage.settings.keep_local)) {
                    problems.push(why);
                    // Skip the others while the object store is unreachable.
                    self.cold_storage.objects()?;
                }
            }
        }
        // The status has room for the first only.
        for error in &problems {
            tracing::debug!(%error, "a step of the pass failed");
        }
        problems.into_iter().next().map_or(Ok(()), Err)
    }

    fn look_for_versioning(&mut self) {
        if Instant::now() < self.versioning_due {
            return;
        }
        match self.cold_storage.look_for_versions() {
            Ok(_) => self.versioning_due = Instant::now() + VERSIONING_INTERVAL,
            // Uploads report a store that refuses writes.
            Err(error) => tracing::debug!(%error, "cannot tell whether the bucket keeps old versions"),
        }
    }

    /// Removes obsolete objects at the start, and whenever more of this node's blocks have expired.
    fn sweep_if_due(&mut self) -> Result<(), ColdStorageError> {
        let control = self.cold_storage.members.snapshot();
        let classes = self.cold_storage.settings.classes;
        let marked = control.marked().filter(|(log, class)| log.node == self.me && classes.has(*class));
        let expired = marked.map(|(log, class)| ranges::count(&control.expired(&log, class))).sum();
        if self.swept != Some(expired) || !self.cold_storage.tracker.put_back.lock().is_empty() {
            self.cold_storage.sweep()?;
            self.swept = Some(expired);
        }
        Ok(())
    }

    /// Runs once, before anything is uploaded or removed. Waits for members first, because they may list the objects of
    /// a restored node.
    fn list_unlisted(&mut self) -> Result<(), ColdStorageError> {
        let is_ready =
            |began: &Instant| self.cold_storage.rows.has_control_of_a_peer() || began.elapsed() > PEER_TIMEOUT;
        if self.unlisted.as_ref().is_some_and(is_ready) {
            self.cold_storage.list_unlisted(&mut self.adopted)?;
            self.unlisted = None;
        }
        Ok(())
    }

    /// A removal does not wait for the next pass. Nor does an erasure: a member that was cut off may still be uploading.
    fn visit_removed_if_due(&mut self) {
        let requests = self.cold_storage.members.snapshot().erasures().requests().count();
        let has_new_request = std::mem::replace(&mut self.erasure_requests, requests) != requests;
        // A store that fails is tried again by the passes, with their backoff.
        let is_working = self.cold_storage.tracker.problem.lock().is_empty();
        if !is_working || !(has_new_request || self.cold_storage.may_have_unknown_objects()) {
            return;
        }
        let adopted = self.adopted.len();
        let outcome = self.visit_removed();
        // The pass reports a failure, and applies earlier erasures to what was found.
        if outcome.is_err() || self.adopted.len() > adopted {
            self.pass_due = Instant::now();
        }
    }

    fn visit_removed(&mut self) -> Result<(), ColdStorageError> {
        let mut owners = self.cold_storage.removed_members().into_iter();
        owners.try_for_each(|owner| self.cold_storage.visit_removed(owner, &mut self.adopted))
    }

    /// Applies erasures to the objects that were found unlisted.
    fn erase_adopted(&mut self) -> Result<(), ColdStorageError> {
        let mut outcome = Ok(());
        // One that fails, for example because it is frozen, does not hold up the others.
        self.adopted.retain(|object| self.cold_storage.clean(object).map_err(|error| outcome = Err(error)).is_err());
        outcome
    }

    /// Applies erasures to objects whose blocks are not stored locally, because requests do not find those in the log.
    fn erase_unheld(&mut self) -> Result<(), ColdStorageError> {
        let control = self.cold_storage.members.snapshot();
        let erased_events = control.erasures().requests().map(|(_, request)| request.events()).sum();
        // Events under a hold are erased when it is released.
        let wanted = (erased_events, control.holds().released());
        if wanted == self.erased {
            return Ok(());
        }
        let blocks = |log: &LogId| self.cold_storage.store.log_head(log).map_or(0, |head| head.seq + 1);
        let own = control.cold_objects().filter(|object| object.log.node == self.me);
        own.filter(|object| object.until > blocks(&object.log))
            .try_for_each(|object| self.cold_storage.clean(object))?;
        self.erased = wanted;
        Ok(())
    }

    /// Uploads all bodies of a class of a log that are old enough.
    fn pack(&self, head: &LogHead, class: Class, now: Timestamp) -> Result<(), ColdStorageError> {
        let settings = &self.cold_storage.settings;
        let old = now.minus(settings.after);
        let waited = now.minus(settings.after + (settings.after / 4).min(WAIT_MAX));
        let limits = Limits { before: old, waited, bytes: settings.object_size };
        while !self.cold_storage.is_stopping() {
            let mut packer = self.cold_storage.busy.lock();
            let control = self.cold_storage.members.snapshot();
            let legal_holds = hold_filter::legal_holds(control.holds(), &*self.cold_storage.store);
            let erasure_filter = ErasureFilter { erasures: control.erasures(), legal_holds: &legal_holds };
            packer.layout = self.cold_storage.layout();
            let from = self.cold_storage.view(&control, now).first_unarchived(head, class);
            let packed = packer.next(&*self.cold_storage.store, (head, class, from), &limits, &erasure_filter);
            let Some(packed) = packed? else { return Ok(()) };
            self.cold_storage.upload(packed.listed, packed.bytes)?;
        }
        Ok(())
    }

    /// Retires old objects for all nodes, unless a legal hold may cover them.
    fn end(&self, now: Timestamp) -> Result<(), ColdStorageError> {
        let control = self.cold_storage.members.snapshot();
        let legal_holds = hold_filter::legal_holds(control.holds(), &*self.cold_storage.store);
        let lifetimes = self.cold_storage.retention.lifetimes();
        let over =
            self.cold_storage.view(&control, now).ended(self.cold_storage.settings.classes, &lifetimes, &legal_holds);
        if over.is_empty() {
            return Ok(());
        }
        for positions in over.chunks(vigil_crdt::limits::RETIRE_POSITIONS_MAX) {
            self.cold_storage.change(Op::Retire { positions: positions.to_vec() })?;
        }
        self.cold_storage.retention.wake_up();
        Ok(())
    }

    /// Drops uploaded bodies that are old enough. Their objects are verified right before, because they may then be the
    /// only copy.
    fn drop_local(&self, head: &LogHead, class: Class, before: Timestamp) -> Result<(), ColdStorageError> {
        let control = self.cold_storage.members.snapshot();
        let view = self.cold_storage.view(&control, clock::now());
        let Some(due) = view.local_drop(head, class, before) else { return Ok(()) };
        let mut until = 0;
        let mut all_sound = true;
        let checked = due.objects.iter().take_while(|object| self.is_searched(head, object)).try_for_each(|object| {
            // Other nodes may use their own object stores.
            let is_ours = head.log.node == self.me;
            if !all_sound && !is_ours {
                return Ok(());
            }
            let is_sound = self.cold_storage.check(object)?;
            // A rewritten object is verified in the next pass; its events and all later ones stay until then.
            all_sound &= is_sound;
            if all_sound {
                until = object.until;
            }
            if is_ours && !is_sound {
                self.cold_storage.write_again(&mut self.cold_storage.busy.lock(), object, &pack::Bodies::new())?;
            }
            Ok(())
        });
        if let Some(until) = due.until(until) {
            self.retire(head.log, class, until);
        }
        checked
    }

    fn is_searched(&self, head: &LogHead, object: &ColdObject) -> bool {
        let searched_up_to = self.cold_storage.searched_up_to.load(Ordering::Acquire);
        let arrived = self.cold_storage.store.header_local_seq(BlockRef { log: head.number, seq: object.until - 1 });
        // A header that is gone or damaged counts as an old one.
        !arrived.is_ok_and(|arrived| arrived.is_some_and(|arrived| arrived > searched_up_to))
    }

    fn retire(&self, log: LogId, class: Class, until: u64) {
        let ColdStorage { store, members, retention, core, .. } = &*self.cold_storage;
        let bodies = BodyRanges { log, class, seqs: std::iter::once(0..until).collect() };
        retention.gaps.remember(|known| known.note_unread(&**store, &members.snapshot(), &bodies));
        // If the core thread is gone, the process is exiting.
        let _ = core.send(CoreMessage::Retire { why: RetireWhy::Archived, log, class, seqs: bodies.seqs, holds: None });
    }

    /// Stops requesting bodies that only exist in cold storage. A node that joined late would otherwise request them
    /// forever.
    fn give_up_lost(&mut self) {
        let lost = only_in_cold_storage(&self.cold_storage);
        // A peer that has just connected reports its bodies before the next check.
        for (log, class, until) in lost.intersection(&self.lost) {
            self.retire(*log, *class, *until);
        }
        self.lost = lost;
    }
}

impl ColdStorage {
    pub(super) fn view<'a>(&'a self, control: &'a Control, now: Timestamp) -> ColdView<'a> {
        ColdView { store: &*self.store, control, me: self.members.me(), now }
    }
}
