//! This node's detection rules, kept in sync with the documents in the log.
//!
//! Detection uses [`Rules::active`] to get the active rules and to watch for changes.

mod data_check;
mod data_warnings;
pub mod faults;
mod filing;
mod incoming;
mod newer_durations;
mod reading;
mod responses;
mod runner;
pub(crate) mod service;
mod snapshot;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::watch;
use vigil_backend::Metrics;
use vigil_detect::window::Learning;
use vigil_documents::kinds::rules::KIND;

use crate::base::subsystem::Tasks;
use crate::base::task::blocking;
use crate::base::worker::{Next, Outcome, Plan, Signal, Worker};
use crate::node::documents::control_log::ControlLog;

pub(crate) use data_check::DataCheck;
pub use reading::{ReadRules, read_rules};
pub(crate) use runner::RuleRunner;
pub(crate) use snapshot::ActiveRules;
use snapshot::RulesSnapshot;
use vigil_model::Backoff;

/// Pause between two attempts to read a change of a rule from a damaged log.
const RETRY: Duration = Duration::from_secs(2);

/// The rules stored in the log.
pub(crate) struct Rules {
    log: Arc<ControlLog>,
    cached: Mutex<Arc<RulesSnapshot>>,
    active: watch::Sender<ActiveRules>,
    /// Number of live [`Hold`]s.
    holds: AtomicUsize,
    released: Signal,
    /// Raised when the active rules have changed.
    pub(super) changed: Signal,
    /// The rules that cannot fire yet, as detection last reported them.
    pub(super) learning: Mutex<BTreeMap<String, Learning>>,
}

/// Freezes the active rules while it lives: a change of many rules takes several records and must apply atomically.
struct Hold<'r>(&'r Rules);

impl Drop for Hold<'_> {
    fn drop(&mut self) {
        if self.0.holds.fetch_sub(1, Ordering::AcqRel) == 1 {
            self.0.released.raise();
        }
    }
}

impl Rules {
    /// Creates an empty set; the rules are loaded on first use.
    pub(crate) fn new(log: Arc<ControlLog>) -> Arc<Rules> {
        let (active, _) = watch::channel(ActiveRules::default());
        Arc::new(Rules {
            log,
            cached: Mutex::default(),
            active,
            holds: AtomicUsize::new(0),
            released: Signal::default(),
            changed: Signal::default(),
            learning: Mutex::default(),
        })
    }

    fn hold(&self) -> Hold<'_> {
        self.holds.fetch_add(1, Ordering::AcqRel);
        Hold(self)
    }

    fn is_held(&self) -> bool {
        self.holds.load(Ordering::Acquire) > 0
    }

    /// Subscribes to the active rules. Subscribers are only woken by actual changes.
    pub(crate) fn active(&self) -> watch::Receiver<ActiveRules> {
        self.active.subscribe()
    }

    /// Returns the active rules, loading them if needed.
    pub(crate) fn now(&self) -> ActiveRules {
        self.snapshot().active.clone()
    }

    /// Adds the current values to a scrape.
    pub(crate) fn collect_metrics(&self, metrics: &mut Metrics) {
        let active = self.active().borrow().rules.len();
        metrics.gauge("vigil_rules_active", "Detection rules in force here.", active);
    }

    /// Returns the current snapshot. May be slow, because it parses what changed.
    fn snapshot(&self) -> Arc<RulesSnapshot> {
        let mut cached = self.cached.lock();
        // Checked before and after reading the records, because a hold may begin or end in between.
        let was_held = self.is_held();
        let documents = self.log.listing(&KIND);
        let whole = !was_held && !self.is_held();
        if !cached.shows(&documents) {
            *cached = Arc::new(cached.next(documents));
        }
        let has_changed = self.active.send_if_modified(|known| {
            let changed = whole && known.version() != cached.active.version();
            if changed {
                known.clone_from(&cached.active);
            }
            changed
        });
        if has_changed {
            self.changed.raise();
        }
        cached.clone()
    }
}

/// Keeps the active rules in sync with the log.
pub(crate) fn follow(rules: Arc<Rules>, tasks: &Tasks) {
    let plan = Plan::new("rules")
        .wake_on(tasks.control_changes())
        .wake_on(rules.released.changes())
        .retry(Backoff::constant(RETRY))
        .stop_when(&tasks.shared.stopped);
    tasks.worker(plan, rules);
}

impl Worker for Arc<Rules> {
    /// Applies the changes of rules, unless a [`Hold`] will ask for that later.
    async fn round(&mut self) -> Outcome {
        if self.is_held() {
            return Ok(Next::OnChange);
        }
        let rules = self.clone();
        let is_outdated = blocking(move || {
            // Asked first, so that the snapshot is at least as new as the answer.
            let is_outdated = rules.log.is_outdated(&KIND);
            rules.snapshot();
            is_outdated
        });
        // The repair of the log is no change of the control records.
        Ok(if is_outdated.await? { Next::OnChangeOrAfter(RETRY) } else { Next::OnChange })
    }
}
