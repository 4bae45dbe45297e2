//! Evaluates the thresholds of workflows, on every member and for the same instants.
//!
//! A workflow that has no other trigger reports them as alerts, as a metric rule does. That gives it an incident for
//! each series, which people can acknowledge and which ends by itself.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures::StreamExt;
use vigil_lifecycle::{Condition, Footing, Gap, Lack, Lifecycle, Shortage, Timing};
use vigil_model::{GroupKey, Timestamp};
use vigil_node::Refusal;
use vigil_respond::alerts::{ALERT_NAME, AlertChange, AlertDetails, AlertKey, AlertSource, MISSING_DATA, Observation};
use vigil_respond::{Case, EndReason, Labels};
use vigil_workflows::limits::THRESHOLD_SERIES_MAX;
use vigil_workflows::{Active, Threshold, Trigger};

use super::Workflows;
use super::driver::IDLE_PAUSE;
use super::measure::{MeasureError, Measurement};
use crate::alerts::metric_rules::reporter::{Findings, SETTLING};
use crate::alerts::rule_health::{self, Trouble};
use crate::base::clock;
use crate::base::limits::RULE_GROUPS_AT_ONCE_MAX;
use crate::base::subsystem::Tasks;
use crate::base::worker::{Next, Outcome, Plan, Worker};

const PAUSE: Duration = Duration::from_millis(500);
/// At so many earlier instants, a node that has just started looks whether an alert was pending.
const LOOKS_BACK: i64 = 10;
/// A threshold is late if its evaluation ends this long after its instant.
const DELAY_MAX: Duration = Duration::from_secs(120);

#[derive(Debug, thiserror::Error)]
enum Problem {
    #[error(transparent)]
    Measure(#[from] MeasureError),
    #[error("cannot write to the log: {0}")]
    Write(#[from] Refusal),
    #[error("`{0}` is no saved search, and has no samples in the window")]
    NoData(String),
    #[error("more than {THRESHOLD_SERIES_MAX} series cross the threshold, and only so many have an incident")]
    TooManySeries,
}

/// The series of the first threshold that cross it, if all thresholds hold.
#[derive(Default)]
struct Verdict {
    firing: BTreeMap<GroupKey, AlertDetails>,
    basis: Basis,
    /// The series that are known not to fire, whatever is missing.
    clear: BTreeSet<GroupKey>,
    /// Whether a connected member has the missing data, and decides.
    is_left_to_others: bool,
    /// The number of members with missing data that are offline, added up over the thresholds.
    offline: usize,
    problem: Option<Problem>,
}

/// The data that a verdict rests on.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Basis {
    #[default]
    Complete,
    /// Some is missing, and the rest decides.
    AtHand,
    /// A threshold is crossed, but perhaps only because some is missing, or it cannot be measured at all.
    Insufficient,
}

/// What is kept of a workflow between its evaluations.
#[derive(Default)]
struct Watch {
    instant: Option<Timestamp>,
    /// The pending and firing ones, by their labels.
    alerts: BTreeMap<GroupKey, Lifecycle>,
    footings: BTreeMap<GroupKey, Footing>,
    lack: Lack,
    trouble: Option<Trouble>,
}

impl Watch {
    fn condition(&mut self, verdict: &Verdict, labels: GroupKey, gap: Option<Gap>, at: Timestamp) -> Condition {
        let lifecycle = self.alerts.entry(labels).or_default();
        let footing = self.footings.entry(labels).or_default();
        if verdict.firing.contains_key(&labels) {
            *footing = Footing::of_holding(lifecycle, at, gap);
            return Condition::Holds;
        }
        if verdict.basis == Basis::Complete || verdict.clear.contains(&labels) {
            return Condition::Clear;
        }
        footing.condition(lifecycle, gap.filter(|_| verdict.basis == Basis::AtHand))
    }
}

pub(super) fn start(workflows: Workflows, tasks: &Tasks) {
    let plan = Plan::new("thresholds").wake_on(tasks.control_changes()).debounce(PAUSE);
    tasks.worker(plan, Evaluator { workflows, watches: BTreeMap::new() });
}

struct Evaluator {
    workflows: Workflows,
    /// By workflow.
    watches: BTreeMap<String, Watch>,
}

impl Worker for Evaluator {
    async fn round(&mut self) -> Outcome {
        let Evaluator { workflows, watches } = self;
        // Until then, every alert would seem new.
        if !workflows.reporter.state.is_book_loaded.load(Ordering::Acquire) {
            return Ok(Next::After(PAUSE));
        }
        let now = clock::now().millis();
        let mut before = std::mem::take(watches);
        let mut due = Vec::new();
        for active in workflows.catalog().active() {
            let Some(interval) = active.workflow.thresholds.iter().map(Threshold::interval).min() else { continue };
            let instant = Timestamp::from_millis(now - now % interval);
            let watch = before.remove(&active.id).unwrap_or_default();
            if watch.instant == Some(instant) {
                watches.insert(active.id.clone(), watch);
            } else {
                due.push(evaluate(workflows.clone(), active.clone(), watch, instant));
            }
        }
        watches.extend(futures::stream::iter(due).buffer_unordered(RULE_GROUPS_AT_ONCE_MAX).collect::<Vec<_>>().await);
        for id in before.into_keys() {
            workflows.crossed.lock().remove(&id);
            workflows.threshold_problems.lock().remove(&id);
            // If this fails, its alerts end once nobody has repeated them for a while.
            let _ = workflows.end_alerts(&id).await;
        }
        let troubles = watches.iter().filter_map(|(id, watch)| Some((watch.trouble?, origin(id))));
        workflows.reporter.state.rule_health.note(rule_health::Evaluator::Thresholds, troubles);
        Ok(if watches.is_empty() { Next::Poll(IDLE_PAUSE) } else { Next::After(PAUSE) })
    }
}

async fn evaluate(workflows: Workflows, active: Active, mut watch: Watch, instant: Timestamp) -> (String, Watch) {
    let Active { id, workflow, .. } = &active;
    let lacked_ms = watch.lack.lasted(instant).unwrap_or_default().as_millis() as i64;
    let mut verdict = workflows.verdict(&active, instant, lacked_ms).await.unwrap_or_else(|error| Verdict {
        basis: Basis::Insufficient,
        problem: Some(error.into()),
        ..Verdict::default()
    });
    if watch.instant.replace(instant).is_none() {
        watch.alerts = workflows.pending_before(&active, &verdict, instant).await;
    }
    watch
        .lack
        .note(Shortage { causes: usize::from(verdict.basis != Basis::Complete), offline: verdict.offline }, instant);
    let reach = workflow.thresholds.iter().map(Threshold::reach).max().unwrap_or_default();
    let gap = watch.lack.gap(watch.lack.lasted(instant) < Some(reach));
    let reported = match workflow.trigger {
        Trigger::Thresholds => workflows.report(id, &workflow.timing, &verdict, gap, &mut watch, instant).await,
        _ => workflows.end_alerts(id).await,
    };

    let problem = reported.err().map(Problem::from).or(verdict.problem.take());
    watch.trouble = match problem {
        Some(Problem::Measure(_) | Problem::Write(_) | Problem::TooManySeries) => Some(Trouble::Failing),
        _ if clock::now() > instant.plus(DELAY_MAX) => Some(Trouble::Late),
        _ if verdict.is_left_to_others => None,
        _ => (verdict.basis == Basis::Insufficient || watch.alerts.values().any(|it| it.is_unknown))
            .then_some(Trouble::Unknown),
    };
    match problem {
        None => workflows.threshold_problems.lock().remove(id),
        Some(problem) => workflows.threshold_problems.lock().insert(id.clone(), problem.to_string()),
    };
    if verdict.firing.is_empty() {
        workflows.crossed.lock().remove(id);
    } else {
        workflows.crossed.lock().insert(id.clone());
    }
    (active.id, watch)
}

fn origin(id: &str) -> String {
    format!("{}{id}", Case::WORKFLOW_ORIGIN)
}

fn source(id: &str) -> AlertSource {
    AlertSource::Rule(GroupKey::of([origin(id).as_str()]))
}

impl Workflows {
    async fn verdict(&self, active: &Active, instant: Timestamp, lacked_ms: i64) -> Result<Verdict, MeasureError> {
        let mut verdict = Verdict::default();
        for (index, threshold) in active.workflow.thresholds.iter().enumerate() {
            let Measurement { values, caveat, lack, promql } = self.measure(threshold, instant).await?;
            verdict.basis = verdict.basis.max(if caveat.is_some() { Basis::AtHand } else { Basis::Complete });
            verdict.offline += lack.as_ref().map_or(0, |it| it.offline);
            if values.is_empty() && !promql.is_empty() {
                verdict.problem = Some(Problem::NoData(threshold.metric.clone()));
            }
            let (mut crossing, others): (Vec<_>, Vec<_>) =
                values.into_iter().partition(|(_, value)| threshold.is_crossed_by(*value));
            let is_search = promql.is_empty();
            let is_in_doubt =
                |labels: &Labels| caveat.is_some() && lack.as_ref().is_none_or(|it| it.doubts.cover(labels));
            if index == 0 {
                // Missing events only lower a count, so one that is high enough is certain.
                let is_certain = is_search && !threshold.is_upper();
                let clear = others.iter().filter(|(labels, _)| is_certain || !is_in_doubt(labels));
                verdict.clear.extend(clear.map(|(labels, _)| AlertKey::hash_of(labels)));
            }
            let is_left_to_others = lack.as_ref().is_some_and(|it| it.is_left_to_others);
            let has_doubts = crossing.iter().any(|(labels, _)| is_in_doubt(labels));
            verdict.is_left_to_others |= is_left_to_others;
            if has_doubts && (is_left_to_others || threshold.may_be_misled(is_search, lacked_ms)) {
                verdict.basis = Basis::Insufficient;
                crossing.retain(|(labels, _)| !is_in_doubt(labels));
            }
            if crossing.is_empty() {
                verdict.firing.clear();
            } else if index == 0 {
                if crossing.len() > THRESHOLD_SERIES_MAX {
                    verdict.problem = Some(Problem::TooManySeries);
                }
                for (mut labels, value) in crossing.into_iter().take(THRESHOLD_SERIES_MAX) {
                    let hash = AlertKey::hash_of(&labels);
                    labels.insert(ALERT_NAME.to_owned(), active.workflow.name.clone());
                    labels.insert("severity".to_owned(), active.workflow.severity.name().to_owned());
                    let mut annotations = Labels::from([("summary".to_owned(), format!("{threshold}: {value}"))]);
                    annotations.extend(caveat.clone().map(|caveat| (MISSING_DATA.to_owned(), caveat)));
                    let expr = promql.clone();
                    verdict.firing.insert(hash, AlertDetails { labels, annotations, expr, ..AlertDetails::default() });
                }
            }
        }
        Ok(verdict)
    }

    /// Returns since when the series that cross now have done so, so that a restart does not begin their `for` anew.
    async fn pending_before(
        &self,
        active: &Active,
        now: &Verdict,
        instant: Timestamp,
    ) -> BTreeMap<GroupKey, Lifecycle> {
        let step_ms = active.workflow.timing.pending.as_millis() as i64 / LOOKS_BACK;
        let mut holding: BTreeSet<GroupKey> = now.firing.keys().copied().collect();
        let mut alerts = BTreeMap::new();
        for look in 1..=LOOKS_BACK {
            let at = instant.plus_millis(-look * step_ms);
            if step_ms == 0 || holding.is_empty() || at < active.since {
                break;
            }
            let earlier = self.verdict(active, at, 0).await.unwrap_or_default();
            holding.retain(|labels| earlier.firing.contains_key(labels));
            let pending = Lifecycle { holding_since: Some(at), ..Lifecycle::default() };
            alerts.extend(holding.iter().map(|labels| (*labels, pending)));
        }
        alerts
    }

    /// Writes what no member has reported yet.
    async fn report(
        &self,
        id: &str,
        timing: &Timing,
        verdict: &Verdict,
        gap: Option<Gap>,
        watch: &mut Watch,
        at: Timestamp,
    ) -> Result<(), Refusal> {
        let source = source(id);
        let mut standings = Vec::from_iter(self.reporter.standings(source).await?);
        // By their labels alone, so that renaming a workflow opens no second incident.
        standings.sort_by_key(|(_, standing)| (standing.occurrence.is_open(), standing.last_at));
        let known: BTreeMap<_, _> = standings.iter().map(|(key, standing)| (key.labels, (key, standing))).collect();
        let open = known.iter().filter(|(_, (_, standing))| standing.occurrence.is_open()).map(|(labels, _)| labels);
        let active: BTreeSet<GroupKey> =
            open.chain(verdict.firing.keys()).chain(watch.alerts.keys()).copied().collect();

        let mut findings = Findings { source, at, changes: Vec::new(), unknown: BTreeSet::new() };
        for labels in active {
            let (key, standing) = known.get(&labels).copied().unzip();
            let is_open = standing.is_some_and(|standing| standing.occurrence.is_open());
            watch.alerts.entry(labels).or_default().adopt(standing.map(|standing| standing.occurrence));
            let condition = watch.condition(verdict, labels, gap, at);
            if condition == Condition::Unknown {
                findings.unknown.insert(labels);
            }
            let details = verdict.firing.get(&labels);
            let observation =
                Observation { condition, at, timing, standing, settling: SETTLING, has_new_details: false };
            let change =
                observation.apply(watch.alerts.entry(labels).or_default(), || details.cloned().unwrap_or_default());
            let named = details
                .filter(|_| !is_open)
                .map(|it| AlertKey::new(source, &origin(id), &it.labels[ALERT_NAME], labels));
            findings.changes.extend(named.or(key.cloned()).zip(change));
        }
        watch.alerts.retain(|_, lifecycle| lifecycle.active_since().is_some());
        watch.footings.retain(|labels, _| watch.alerts.contains_key(labels));
        self.reporter.write(findings).await
    }

    /// Ends the alerts of a workflow that no longer raises any.
    async fn end_alerts(&self, id: &str) -> Result<(), Refusal> {
        let source = source(id);
        let open = self.reporter.standings(source).await?.into_iter().filter(|(_, it)| it.occurrence.is_open());
        let changes = open
            .map(|(key, it)| {
                (key, AlertChange::Resolved { since: it.occurrence.since, reason: EndReason::NoLongerWatched })
            })
            .collect();
        self.reporter.write(Findings { source, at: clock::now(), changes, unknown: BTreeSet::new() }).await
    }
}
