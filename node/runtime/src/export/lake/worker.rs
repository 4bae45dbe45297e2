//! The lake's worker: exports at every interval, and cleans a table as soon as an erasure waits for it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use vigil_crdt::control::Control;
use vigil_lake_parquet::Sweep;
use vigil_model::{Backoff, Class, LogId};

use super::Lake;
use super::error::LakeError;
use super::export::Reach;
use crate::base::clock;
use crate::base::clock::Instant;
use crate::base::subsystem::Tasks;
use crate::base::worker::{BlockingWorker, Next, Outcome, Plan};

/// How long changes of the control records gather before a round looks for erasures among them.
const GATHER: Duration = Duration::from_millis(100);
/// The pause after a failed pass. It doubles up to the interval.
const RETRY: Duration = Duration::from_secs(2);
/// Minimum time between passes that a lack of disk space asks for.
const URGENT_PAUSE: Duration = Duration::from_secs(5);
/// How often to delete the files that were kept for their readers, and those that another node's crash has left.
const SWEEP_EVERY: Duration = Duration::from_secs(60 * 60);

pub(super) struct Worker {
    lake: Arc<Lake>,
    last_pass: Instant,
    /// The time from the start of the last pass to the next.
    pause: Duration,
    backoff: Backoff,
    last_sweep: Instant,
    /// The number of blocks of each log at the last pass.
    seen: BTreeMap<LogId, u64>,
    /// The control state in which erasures were last looked for.
    control: Arc<Control>,
}

impl BlockingWorker for Worker {
    fn round(&mut self) -> Outcome {
        self.step();
        let mut pause = self.pause;
        if self.lake.is_urgent.load(Ordering::Relaxed) {
            pause = pause.min(URGENT_PAUSE);
        }
        // A pass leaves the changes of the control records to the next round.
        if !Arc::ptr_eq(&self.lake.members.snapshot(), &self.control) {
            pause = Duration::ZERO;
        }
        Ok(Next::OnChangeOrAfter(pause.saturating_sub(self.last_pass.elapsed()).max(GATHER)))
    }

    fn after_panic(&mut self) {
        *self.lake.tracker.problem.lock() = "the export failed unexpectedly; see the node's log".to_owned();
    }
}

impl Worker {
    pub(super) fn start(lake: Arc<Lake>, tasks: &mut Tasks) {
        let plan = Plan::new("lake")
            // Like a query, an export first learns what was erased while this node was offline.
            .start_when(&tasks.shared.startup_barrier)
            .wake_on(tasks.control_changes())
            .wake_on(lake.hurried.changes())
            .debounce(GATHER)
            .long_rounds();
        let now = Instant::now();
        let worker = Worker {
            last_pass: now,
            pause: Duration::ZERO,
            backoff: Backoff::doubling(RETRY, lake.settings.interval),
            last_sweep: now,
            seen: BTreeMap::new(),
            control: lake.members.snapshot(),
            lake,
        };
        tasks.blocking_worker(plan, worker);
    }

    fn step(&mut self) {
        let since = self.last_pass.elapsed();
        let is_urgent = since >= URGENT_PAUSE && self.lake.is_urgent.swap(false, Ordering::Relaxed);
        if is_urgent || since >= self.pause {
            return self.pass(is_urgent);
        }
        let control = self.lake.members.snapshot();
        if Arc::ptr_eq(&control, &self.control) {
            return;
        }
        let has_release = control.holds().released() != self.control.holds().released();
        self.control = control;
        for class in self.lake.served_classes().iter() {
            if has_release || self.lake.owes_cleaning(&self.control, class) {
                let settled = self.lake.with_table(class, |open| self.lake.settle(open, &[]));
                if let Err(error) = settled {
                    // A whole pass tries again and reports the problem.
                    tracing::debug!(%class, %error, "cannot erase from the lake");
                    self.pause = self.pause.min(self.backoff.peek());
                }
            }
        }
    }

    fn pass(&mut self, is_urgent: bool) {
        let interval = self.lake.settings.interval;
        self.last_pass = Instant::now();
        self.pause = interval;
        let mut reach = self.lake.everything();
        let before = std::mem::replace(&mut self.seen, reach.blocks.clone());
        if !is_urgent {
            // An author gets one interval to export its own blocks, so that nodes rarely do the same work.
            let me = self.lake.members.me();
            let of_others = reach.blocks.iter_mut().filter(|(log, _)| log.node != me);
            of_others.for_each(|(log, blocks)| *blocks = before.get(log).copied().unwrap_or(0));
            reach.is_urgent = false;
        }
        let sweeps = self.last_sweep.elapsed() >= SWEEP_EVERY;
        if sweeps {
            self.last_sweep = Instant::now();
        }
        if self.lake.pass(&reach, sweeps).is_ok() {
            self.backoff.reset();
            if is_urgent {
                // What was held back can go now.
                self.lake.retention.wake_up();
            }
        } else {
            self.pause = interval.min(self.last_pass.elapsed() + self.backoff.fail());
        }
    }
}

impl Lake {
    /// Returns the reach of an export of all that this node has now.
    pub(super) fn everything(&self) -> Reach {
        Reach { blocks: self.store.log_heads().iter().map(|head| (head.log, head.seq + 1)).collect(), is_urgent: true }
    }

    /// Brings all tables up to date. Returns the first problem, which the status shows too.
    pub(super) fn pass(&self, reach: &Reach, sweeps: bool) -> Result<(), String> {
        let _span = tracing::debug_span!("lake_pass").entered();
        let begun = clock::now();
        let of_class = |class| self.pass_of(class, reach, sweeps).map_err(|error| format!("{class}: {error}"));
        let outcomes: Vec<Result<(), String>> = self.served_classes().iter().map(of_class).collect();
        let outcome: Result<(), String> = outcomes.into_iter().collect();
        let mut problem = self.tracker.problem.lock();
        match &outcome {
            Ok(()) => {
                problem.clear();
                *self.tracker.exported_at.lock() = Some(begun);
            }
            Err(_) if self.waiter.check().is_err() => {}
            Err(why) => {
                if problem.is_empty() {
                    tracing::warn!(why, "cannot update the lake; retrying");
                }
                problem.clone_from(why);
                self.tracker.failures.fetch_add(1, Ordering::Relaxed);
            }
        }
        outcome
    }

    fn pass_of(&self, class: Class, reach: &Reach, sweeps: bool) -> Result<(), LakeError> {
        if self.rows.restored().is_some() {
            return Err(LakeError::Restored);
        }
        // An unreadable body or file, or an erasure that waits, must not stop the other steps. Its error comes last.
        let mut first_error = None;
        let mut defer = |outcome: Result<(), LakeError>| match outcome {
            Err(error) if error.is_partial() => {
                first_error.get_or_insert(error);
                Ok(())
            }
            other => other,
        };
        if self.exports(class) {
            defer(self.export(class, reach))?;
        }
        defer(self.with_table(class, |open| self.settle(open, &[])))?;
        if sweeps {
            self.with_table(class, |open| Ok(open.table.sweep(Sweep::SparingReaders)?))?;
        }
        if self.exports(class) {
            let gaps = self.gaps(class)?;
            self.tracker.gaps.lock().insert(class, gaps);
        }
        defer(self.merge(class))?;
        first_error.map_or(Ok(()), Err)
    }
}
