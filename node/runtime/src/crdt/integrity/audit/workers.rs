//! The workers that look for damage and repair it.

use std::sync::Arc;
use std::time::Duration;

use super::Auditor;
use super::files::{FileRepair, FileScan};
use super::repair::{self, Repairer};
use super::scrub::Scrub;
use crate::base::subsystem::Tasks;
use crate::base::worker::{BlockingWorker, Next, Outcome, Plan};

/// The pause between the steps of a repair, or of a scan of the files that nobody waits for.
const STEP_PAUSE: Duration = Duration::from_millis(200);
/// How often to look for damage that a compaction has met, which nothing announces.
const COMPACTION_CHECK_EVERY: Duration = Duration::from_secs(10);
const LOWEST_PRIORITY: i32 = 19;

pub(super) fn start(auditor: &Arc<Auditor>, tasks: &mut Tasks) {
    // This also loads the damage that the previous process left open.
    let scrub = Scrub::load(&auditor.data_dir, auditor.scrub_every, &auditor.tracker, &*auditor.store);
    auditor.publish();
    let plan = Plan::new("verify").wake_on(auditor.tracker.requested.changes()).niceness(LOWEST_PRIORITY);
    tasks.blocking_worker(plan.long_rounds(), Checks { auditor: auditor.clone(), scrub, files: FileScan::default() });

    // Repairs have normal priority: a busy machine must not postpone them, and writes wait for some of their steps.
    let plan = Plan::new("repair").wake_on(auditor.damage_reports.arrived.changes()).long_rounds();
    let repairs = Repairs { auditor: auditor.clone(), repairer: Repairer::default(), files: FileRepair::new() };
    tasks.blocking_worker(plan, repairs);
}

struct Checks {
    auditor: Arc<Auditor>,
    scrub: Scrub,
    files: FileScan,
}

impl Checks {
    /// Takes a step of a requested verification. Returns whether there is one.
    fn verify(&mut self) -> bool {
        let auditor = &*self.auditor;
        let verification = &auditor.tracker.verification;
        // Asked first, because a request for the scan precedes the start of its verification.
        let is_running = verification.is_running();
        if auditor.tracker.take_file_scan() {
            self.files.begin();
        }
        if !is_running {
            return false;
        }
        // A verification scans the files first, so that its result covers them.
        if self.files.step(&auditor.store) {
            auditor.publish();
        } else if let Some(damages) = verification.step(&*auditor.store) {
            repair::note(auditor, &damages);
        }
        true
    }
}

impl BlockingWorker for Checks {
    fn round(&mut self) -> Outcome {
        while self.verify() {
            if self.auditor.shared.is_stopping() {
                return Ok(Next::Never);
            }
        }
        let auditor = &*self.auditor;
        let passed = *auditor.tracker.last_whole.lock();
        repair::note(auditor, &self.scrub.step_if_due(auditor));
        if passed != *auditor.tracker.last_whole.lock() {
            self.files.begin_unless_running();
        }
        let is_scanning = self.files.step(&auditor.store);
        let due_in = self.scrub.due_in();
        Ok(Next::OnChangeOrAfter(if is_scanning { due_in.min(STEP_PAUSE) } else { due_in }))
    }

    fn finish(&mut self) {
        self.scrub.save(&self.auditor.tracker, &self.auditor.data_dir);
    }
}

struct Repairs {
    auditor: Arc<Auditor>,
    repairer: Repairer,
    files: FileRepair,
}

impl BlockingWorker for Repairs {
    fn round(&mut self) -> Outcome {
        let auditor = &*self.auditor;
        repair::note(auditor, &auditor.new_reports());
        self.repairer.recheck_if_due(auditor);
        auditor.publish();
        // A verification reports the damage that there was when it began.
        if !auditor.tracker.verification.is_running() {
            repair::note(auditor, &self.files.replace_if_due(auditor));
        }
        let is_sound = auditor.tracker.open().is_empty() && auditor.store.engine().damaged_files().is_empty();
        Ok(if is_sound { Next::Poll(COMPACTION_CHECK_EVERY) } else { Next::OnChangeOrAfter(STEP_PAUSE) })
    }
}
