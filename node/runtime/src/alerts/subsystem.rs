//! The alerts subsystem: follows the rules, and runs detection and notification.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::sync::broadcast;
use tokio::task::JoinHandle;
use vigil_backend::{Metrics, Status};
use vigil_detect::{Figure, Rule, RuleKind, ValueForm, WindowTest};

use super::assets::{self, Assets};
use super::context::AlertContext;
use super::evidence::Evidence;
use super::notifying::full_peers::FullPeers;
use super::notifying::{self, CallQueue, IncidentService};
use super::routing::Alerting;
use super::rules::{self, Rules};
use super::state::AlertState;
use crate::alerts::uptime::board::Maintenance;
use crate::base::error::RunError;
use crate::base::metrics;
use crate::base::subsystem::{Foundation, Subsystem, Tasks};
use crate::base::worker::Latch;
use crate::crdt::retention::RetentionTracker;
use crate::index::reader::LogReader;
use crate::node::briefing::Briefing;

/// Number of incident changes that a subscriber may lag behind before it skips some.
const CHANGES_QUEUE: usize = 1_024;

pub(crate) struct Alerts {
    context: AlertContext,
    full_peers: FullPeers,
    stop: Latch,
    workers: Mutex<Option<JoinHandle<()>>>,
    runtime: Handle,
}

impl Alerts {
    /// `begins_after` is the local sequence number at which this process started.
    #[expect(clippy::too_many_arguments, reason = "it names all that alerting takes from other subsystems")]
    pub(crate) fn new(
        foundation: &Foundation,
        alerting: Alerting,
        assets: Arc<Assets>,
        briefing: Arc<Briefing>,
        reader: Arc<LogReader>,
        rules: Arc<Rules>,
        retention: Arc<RetentionTracker>,
        begins_after: u64,
    ) -> Alerts {
        let calls = CallQueue::new();
        let context = AlertContext {
            log: foundation.identity.log,
            identity: foundation.identity.clone(),
            store: foundation.store.clone(),
            admin: foundation.admin.clone(),
            members: foundation.members.clone(),
            rows: foundation.rows.clone(),
            shared: foundation.shared.clone(),
            state: Arc::new(AlertState::new(alerting, assets, foundation.settings.outbound.clone())),
            evidence: Evidence::new(reader.clone(), foundation.members.clone(), calls.clone()),
            reader,
            briefing,
            rules,
            retention,
            calls,
            changes: broadcast::Sender::new(CHANGES_QUEUE),
            begins_after,
            data_dir: foundation.settings.data_dir.clone(),
            window_bytes: foundation.settings.rules_memory as usize,
        };
        Alerts {
            context,
            full_peers: FullPeers::new(foundation),
            stop: Latch::default(),
            workers: Mutex::default(),
            runtime: foundation.runtime.clone(),
        }
    }

    pub(crate) fn state(&self) -> Arc<AlertState> {
        self.context.state.clone()
    }

    fn escalation_warning(&self) -> Option<String> {
        let AlertContext { rows, members, state, .. } = &self.context;
        let names: Vec<String> = rows.outdated_members().iter().map(|node| members.name(node)).collect();
        if names.is_empty() || state.alerting.routing().settings.policies.is_empty() {
            return None;
        }
        let names = names.join(", ");
        Some(format!(
            "escalation policies page nobody from {names} during a partition, alerts posted to the Alertmanager API there \
             open no incident, and incidents of such alerts cannot be acknowledged there; upgrade Vigil there"
        ))
    }

    /// Only the member that ingests an event evaluates it, so a rule misses the events of one that cannot read it.
    fn outdated_member_warning(&self) -> Option<String> {
        let AlertContext { rows, members, rules, .. } = &self.context;
        let names: Vec<String> = rows.outdated_members().iter().map(|node| members.name(node)).collect();
        if names.is_empty() {
            return None;
        }
        let active = rules.active().borrow().clone();
        let (rule, feature) = active.rules.iter().find_map(|rule| Some((&rule.id, newer_feature(rule)?)))?;
        let names = names.join(", ");
        Some(format!("rules with `{feature}`, such as {rule}, miss all events of {names}; upgrade Vigil there"))
    }

    fn quoting_advice(&self) -> Option<String> {
        let settings = &self.context.state.alerting.routing().settings;
        let has_earlier_default = settings.quote_lines.is_none() && !self.context.quotes_lines_by_default();
        let has_log_rules = !self.context.rules.active().borrow().rules.is_empty();
        let advice = "notifications can quote a scrubbed line of the log; set `alerts.quote_lines` to true, or to false to keep lines out";
        (has_earlier_default && has_log_rules && settings.notifies()).then(|| advice.to_owned())
    }

    fn set_aside_warning(&self) -> Option<String> {
        let names = self.context.rules.active().borrow().set_aside.clone();
        let first = names.first()?;
        Some(format!("active rules that this node has set aside: {}; `vigil rules show {first}` says why", names.len()))
    }

    fn newer_duration_warning(&self) -> Option<String> {
        let AlertContext { rows, members, rules, .. } = &self.context;
        let rule = rules.active().borrow().with_newer_duration.clone()?;
        let names: Vec<String> = rows.members_with_simple_durations().iter().map(|node| members.name(node)).collect();
        if names.is_empty() {
            return None;
        }
        let names = names.join(", ");
        Some(format!(
            "rule {rule} misses all events of {names}; write its durations like 90m and leave out `for`, \
             `keep_firing_for` and `flap_window`, or upgrade Vigil there"
        ))
    }

    /// Returns the service that answers requests about incidents and silences.
    pub(crate) fn incident_service(&self, maintenance: Arc<dyn Maintenance>) -> IncidentService {
        let AlertContext { admin, members, rows, state, calls, changes, retention, .. } = &self.context;
        IncidentService {
            maintenance,
            retention: retention.clone(),
            admin: admin.clone(),
            members: members.clone(),
            rows: rows.clone(),
            state: state.clone(),
            calls: calls.clone(),
            changes: changes.clone(),
        }
    }
}

/// Returns what the release `d8d5714` cannot read in a rule.
fn newer_feature(rule: &Rule) -> Option<&'static str> {
    let RuleKind::Window(window) = &rule.kind else { return None };
    match &window.test {
        WindowTest::Anomaly(..) => Some("anomaly of"),
        WindowTest::Outlier(..) => Some("outlier by"),
        WindowTest::New(values, _)
        | WindowTest::Rarest(values, ..)
        | WindowTest::Figure(Figure::Different(values), _)
        | WindowTest::Deviation(Figure::Different(values), ..)
            if values.form == ValueForm::Pattern =>
        {
            Some("pattern of")
        }
        _ if window.sliding => Some("sliding"),
        _ if rule.confidence.is_some() => Some("confidence"),
        _ => rule.runbook.is_some().then_some("runbook"),
    }
}

impl Subsystem for Alerts {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        rules::follow(self.context.rules.clone(), tasks);
        assets::start_upkeep(self.context.state.assets.clone(), tasks);
        self.context.evidence.start(tasks);
        self.full_peers.start(tasks);
        *self.workers.get_mut() = Some(notifying::start(&self.context, &self.stop, tasks));
        Ok(())
    }

    /// Waits for both workers, because they have final records to write to the log.
    fn stop(&self) {
        self.stop.open();
        let Some(workers) = self.workers.lock().take() else { return };
        if self.runtime.block_on(workers).is_err() {
            tracing::error!("alerting panicked during shutdown");
        }
    }

    fn status(&self, status: &mut Status) {
        let overflow = &self.context.state.overflow;
        status.warnings.extend(overflow.warnings());
        status.warnings.extend(self.outdated_member_warning());
        status.warnings.extend(self.set_aside_warning());
        status.warnings.extend(self.newer_duration_warning());
        status.warnings.extend(self.context.state.alerting.warnings());
        status.warnings.extend(self.escalation_warning());
        status.warnings.extend(self.context.state.lost_receivers.lock().iter().map(|name| {
            format!(
                "the receiver {name} was removed or renamed, or its list of channels changed, during an incident, and \
                 this node can no longer tell it of the end; undo that change until the incident is \
                 over, or close the alert there by hand"
            )
        }));
        status.advice.extend(self.quoting_advice());
        status.warnings.extend(self.context.state.assets.warnings(&self.context.state.alerting.routing().settings));
        status.add_problems(self.context.state.courier.problems(&self.context.state.alerting.routing().settings));
        if let Some(security) = &mut status.security {
            security.secrets_without_path = self.context.state.alerting.routing().secrets.without_path();
        }
        let held = overflow.held();
        status.resources.window_bytes = held.window_bytes as u64;
        status.resources.window_bytes_limit = self.context.window_bytes as u64;
        status.resources.findings = held.findings as u64;
        status.resources.incidents = held.incidents as u64;
    }

    fn metrics(&self, metrics: &mut Metrics) {
        let AlertContext { rules, state, members, .. } = &self.context;
        rules.collect_metrics(metrics);
        let routing = state.alerting.routing();
        metrics.gauge("vigil_routing_problems", "Problems that `vigil oncall check` lists.", routing.problems.len());
        metrics.gauge("vigil_assets", "Hosts, users and services in the inventory.", state.assets.inventory().len());
        let steps = state.escalation_steps.load(Ordering::Relaxed);
        metrics.counter("vigil_escalation_steps_total", "Steps that this node has taken, per incident.", steps);
        state.overflow.collect_metrics(metrics);
        let problems = state.member_problems.lock().clone();
        let named = problems.iter().map(|(node, problem)| (members.name(node), problem.rule()));
        metrics::collect_member_problems(metrics, &named.collect());
    }
}
