//! Evaluates Prometheus's recording and alerting rules, and takes in the alerts of Prometheus servers.
//!
//! Each group of rules is a task ([`group`]). What the tasks find goes into the log as reports about alerts
//! ([`reporter`]), from which the notifying worker makes incidents.

mod absences;
pub(super) mod doubting;
mod group;
pub(super) mod received;
pub(crate) mod reporter;
mod round;
mod status;
mod supervisor;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use parking_lot::Mutex;
use tokio::sync::Semaphore;
use vigil_backend::{Boxed, MetricRuleBackend, MetricRuleGroup, Metrics, Status};
use vigil_crdt::PlacedBlock;
use vigil_metrics::rules::{FormerIdentities, Group, UnstoredSeries};
use vigil_model::{GroupKey, LogId, Timestamp};
use vigil_node::Refusal;

use self::doubting::Withheld;
use self::reporter::Reporter;
use self::status::Outcome;
use super::outages;
use super::rules::Rules;
use super::state::AlertState;
use crate::base::clock;
use crate::base::error::RunError;
use crate::base::limits::RULE_GROUPS_AT_ONCE_MAX;
use crate::base::subsystem::{Foundation, Subsystem, Tasks};
use crate::index::promql::Promql;
use crate::index::search::queries::Queries;
use crate::index::series::SeriesStore;

/// What the tasks of all groups share.
pub(crate) struct MetricRules {
    rules: Arc<Rules>,
    series: SeriesStore,
    promql: Promql,
    queries: Arc<Queries>,
    reporter: Reporter,
    started: Timestamp,
    /// When the node last came back after it was stopped, suspended or full, so that series may seem to have ended.
    returned: Mutex<Option<Timestamp>>,
    /// All groups are due at once, and must leave query slots to people.
    turns: Semaphore,
    /// Of the last evaluation, by the identity of the rule.
    outcomes: Mutex<BTreeMap<GroupKey, Outcome>>,
    /// The series that each rule has left unwritten, which rules that read them must doubt too.
    withheld: Mutex<BTreeMap<GroupKey, Arc<Withheld>>>,
    /// What recording rules have made of the data at hand instead, for the rules that read them.
    unstored: Mutex<BTreeMap<GroupKey, Arc<UnstoredSeries>>>,
    former: Mutex<FormerIdentities>,
    evaluations: AtomicU64,
    missed_rounds: AtomicU64,
}

impl MetricRules {
    pub(crate) fn new(
        foundation: &Foundation,
        rules: Arc<Rules>,
        series: SeriesStore,
        queries: Arc<Queries>,
        state: Arc<AlertState>,
    ) -> Arc<MetricRules> {
        let was_down = outages::was_down_before_start(&*foundation.store, foundation.identity.log, clock::now());
        Arc::new(MetricRules {
            returned: Mutex::new(was_down.then(clock::now)),
            rules,
            // With a queue of their own, rules do not wait behind the queries of a dashboard.
            promql: Promql::new(series.clone(), queries.clone()),
            series,
            queries,
            reporter: Reporter { admin: foundation.admin.clone(), state },
            started: clock::now(),
            turns: Semaphore::new(RULE_GROUPS_AT_ONCE_MAX),
            outcomes: Mutex::default(),
            withheld: Mutex::default(),
            unstored: Mutex::default(),
            former: Mutex::default(),
            evaluations: AtomicU64::new(0),
            missed_rounds: AtomicU64::new(0),
        })
    }

    fn active_groups(&self) -> Arc<[Arc<Group>]> {
        self.rules.active().borrow().groups.clone()
    }
}

impl Subsystem for Arc<MetricRules> {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        supervisor::start(self.clone(), tasks);
        Ok(())
    }

    fn status(&self, status: &mut Status) {
        status.warnings.extend(self.warnings());
    }

    fn metrics(&self, metrics: &mut Metrics) {
        self.collect_metrics(metrics);
    }
}

impl MetricRuleBackend for MetricRules {
    fn groups(&self) -> Vec<MetricRuleGroup> {
        self.group_statuses()
    }

    fn receive_alerts(&self, log: LogId, events: Vec<PlacedBlock>) -> Boxed<'_, Result<(), Refusal>> {
        Box::pin(received::report(self.reporter.clone(), self.queries.clone(), log, events))
    }
}
