//! The retention thread: finds expired events by the rules of `retention` and has the state machine drop them.
//!
//! It runs at startup, periodically, and when rules, holds or marks change. Data protected by a hold or a keep rule
//! stays, along with everything after it in its log, because a log is only truncated at the front.
//!
//! For its own logs a node writes a retention mark, at once and then at most every six hours, and all nodes delete what
//! is below it. Events deleted early by `free_disk` get no mark, and results list them as `dropped_here`, because other
//! nodes may still hold them.

mod bodies;
mod clock_guard;
mod grace_period;
mod guards;
pub(crate) mod legal_holds;
mod pass;
mod plan;
mod report;
pub(crate) mod service;
mod status;

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use crossbeam_channel::{RecvTimeoutError, Sender};
use vigil_crdt::control::{Control, Mark};
use vigil_crdt::{LogHead, LogStore};
use vigil_model::{ClassSet, LogId, NodeId, Timestamp};
use vigil_node::RetireWhy;
use vigil_settings::retention_rules::{FreeDisk, Rules};

use self::bodies::Totals;
pub(crate) use self::bodies::{Bodies, floor, listed};
pub(crate) use self::clock_guard::ClockGuard;
use self::grace_period::Change;
use self::legal_holds::hold_filter;
use self::pass::{RetentionPass, Truncation, data, totals};
pub(crate) use self::status::RetentionTracker;
use super::engine::message::CoreMessage;
use super::os::clock;
use super::shared::Shared;

/// Maximum interval between two passes.
const INTERVAL_MAX: Duration = Duration::from_secs(15 * 60);
/// Minimum interval between two passes. Within these limits, the interval is a tenth of the shortest retention age.
const INTERVAL_MIN: Duration = Duration::from_secs(1);
/// How often free disk space is checked, which is also the time allowed for a cleanup to take effect.
const FREE_DISK_INTERVAL: Duration = Duration::from_secs(5);
/// Interval while waiting for a peer to confirm the time, which usually happens soon after a start.
const UNCONFIRMED_CLOCK_INTERVAL: Duration = Duration::from_secs(5);
/// Maximum time by which this thread delays shutdown.
const SLICE: Duration = Duration::from_millis(250);

/// State of the retention thread.
pub(super) struct RetentionWorker {
    pub(super) store: Arc<dyn LogStore>,
    pub(super) shared: Arc<Shared>,
    pub(super) core: Sender<CoreMessage>,
    pub(super) dir: PathBuf,
    pub(super) node: NodeId,
    /// The newest seal time in the headers when this process started.
    pub(super) last_sealed: Option<Timestamp>,
}

/// The control state and retention marks for one pass.
struct Evidence {
    control: Control,
    marks: Vec<Mark>,
}

impl RetentionWorker {
    /// Runs passes until the node stops.
    pub(super) fn work(self) {
        let mut clock_guard =
            (ClockGuard::open(self.dir.join("retention.looked")), Change::open(self.dir.join("retention.rules")));
        let mut sums = Totals::default();
        let mut next = Instant::now();
        while !self.shared.is_stopping() {
            let woken = self.shared.retention.wait(SLICE);
            let now = Instant::now();
            if !woken && now < next {
                continue;
            }
            let rules = self.shared.retention.rules();
            next = now + pause(&rules);
            if catch_unwind(AssertUnwindSafe(|| self.run_pass(&rules, &mut clock_guard, &mut sums))).is_err() {
                tracing::error!("a retention pass panicked; it will be retried");
                next = now + INTERVAL_MAX;
            } else if clock_guard.0.is_distrusting() {
                next = next.min(now + UNCONFIRMED_CLOCK_INTERVAL);
            }
        }
    }

    fn run_pass(&self, rules: &Rules, (clock_guard, change): &mut (ClockGuard, Change), sums: &mut Totals) {
        let Some(evidence) = self.evidence() else { return };
        for op in hold_filter::erasures_due(&self.node, &evidence.control, &*self.store) {
            // A failed request is due again in the next pass.
            let _ =
                self.core.send(CoreMessage::Administer { op: Box::new(op), reply: tokio::sync::oneshot::channel().0 });
        }
        let (heads, now) = (self.store.log_heads(), clock::now());
        let marks = pending(&evidence.marks, &heads);
        if rules.is_empty() && marks.is_empty() {
            change.forget();
            return self.shared.retention.problem.lock().clear();
        }
        let peer_time = heads.iter().filter(|head| head.log.node != self.node).map(sealed).max();
        if let Err(why) = clock_guard.check(now, self.last_sealed, peer_time) {
            let mut problem = self.shared.retention.problem.lock();
            if problem.is_empty() {
                tracing::warn!("{why}");
            }
            *problem = why;
            return;
        }
        let pause = change.pause(rules, now);
        let rules = if pause.is_some() { &rules.paused() } else { rules };
        *self.shared.retention.problem.lock() = pause.unwrap_or_default();
        let guards = RetentionPass::guards(rules, &evidence.control, &*self.store, now);
        let retention_pass = RetentionPass { store: &*self.store, rules, heads: &heads, marks: &marks, guards, now };
        let mut all = Vec::new();
        for class in ClassSet::ALL.iter().filter(|class| retention_pass.concerns(*class)) {
            all.extend(retention_pass.class(class, &mut totals(sums, &*self.store, class)));
        }
        let again = self.shared.retention.take_retry();
        all.iter().filter_map(|truncation| truncation.pending(again)).for_each(|(log, class, until)| {
            self.shared.retention.retired.fetch_add(1, Ordering::Relaxed);
            self.propose(RetireWhy::Rule, log, class, until);
        });
        self.free_space(&retention_pass, all);
    }

    /// Drops the oldest data early while free disk space is below the minimum.
    fn free_space<'a>(&self, retention_pass: &RetentionPass<'a>, mut all: Vec<Truncation<'a>>) {
        let Some((free, least)) = retention_pass.rules.free_disk.and_then(|least| self.free(least)) else { return };
        if free >= least {
            return;
        }
        let classes: Vec<_> = data(retention_pass.rules).collect();
        all.retain(|truncation| classes.contains(&truncation.class));
        let before: Vec<u64> = all.iter().map(|truncation| truncation.prefix.until).collect();
        retention_pass.free(&mut all, least - free);
        let mut fronts = 0;
        for (truncation, before) in
            all.iter().zip(before).filter(|(truncation, before)| truncation.prefix.until > *before)
        {
            tracing::debug!(log = %truncation.head.log, class = %truncation.class, before, "dropping to free disk \
                space");
            self.propose(RetireWhy::Room, truncation.head.log, truncation.class, truncation.prefix.until);
            fronts += 1;
        }
        self.shared.retention.cleanups.fetch_add(fronts, Ordering::Relaxed);
        let done = if fronts > 0 {
            "the oldest data was deleted early"
        } else {
            "nothing more can be deleted: it is under a hold, or no data is left"
        };
        let message = format!(
            "{}: {free} bytes of the disk were free, retention.free_disk keeps {least}; {done}",
            retention_pass.now
        );
        tracing::warn!("{message}");
        *self.shared.retention.last_cleanup.lock() = message;
    }

    /// Returns the free bytes of the disk and the required minimum.
    fn free(&self, least: FreeDisk) -> Option<(u64, u64)> {
        let stat = rustix::fs::statvfs(&self.dir).ok()?;
        let bytes = |blocks: u64| blocks.saturating_mul(stat.f_frsize);
        Some((bytes(stat.f_bavail), least.bytes_of(bytes(stat.f_blocks))))
    }

    fn propose(&self, why: RetireWhy, log: LogId, class: vigil_model::Class, until: u64) {
        // If the core thread is gone, the process is exiting.
        let _ = self.core.send(CoreMessage::Retire { why, log, class, until });
    }

    fn evidence(&self) -> Option<Evidence> {
        let (reply, answer) = crossbeam_channel::bounded(1);
        let inspect = move |node: &vigil_node::Node| drop(reply.send(evidence(node.control())));
        self.core.send(CoreMessage::Inspect(Box::new(inspect))).ok()?;
        // The core thread of a stopping node may never reply.
        loop {
            match answer.recv_timeout(SLICE) {
                Ok(evidence) => return Some(evidence),
                Err(RecvTimeoutError::Timeout) if !self.shared.is_stopping() => {}
                Err(_) => return None,
            }
        }
    }
}

fn evidence(control: &Control) -> Evidence {
    Evidence { control: control.clone(), marks: control.retired_all().collect() }
}

/// Returns the marks that have not been applied locally yet.
fn pending(marks: &[Mark], heads: &[LogHead]) -> Vec<Mark> {
    let retired = |head: &LogHead, class| head.dropped.get(&class).map_or(0, |dropped| dropped.retired);
    let heads: BTreeMap<LogId, &LogHead> = heads.iter().map(|head| (head.log, head)).collect();
    let pending = |(log, class, mark): &&Mark| {
        heads.get(log).is_some_and(|head| retired(head, *class) < (*mark).min(head.seq + 1))
    };
    marks.iter().filter(pending).copied().collect()
}

/// Returns the seal time of a log's newest block.
pub(super) fn sealed(head: &LogHead) -> Timestamp {
    Timestamp::from_millis(i64::try_from(head.sealed.millis()).unwrap_or(i64::MAX))
}

fn pause(rules: &Rules) -> Duration {
    let ages = rules.classes.values().filter_map(|rule| rule.age).chain(rules.keep.iter().map(|rule| rule.age));
    let by_age = ages.min().map_or(INTERVAL_MAX, |age| (age / 10).clamp(INTERVAL_MIN, INTERVAL_MAX));
    let sized = rules.classes.values().any(|rule| rule.size.is_some());
    let by_size = if sized { Duration::from_secs(60) } else { INTERVAL_MAX };
    let by_room = if rules.free_disk.is_some() { FREE_DISK_INTERVAL } else { INTERVAL_MAX };
    by_age.min(by_size).min(by_room)
}
