//! Evaluates the rules of one group for one instant, and writes what follows.
//!
//! Every node computes the recorded series, but storing them once is enough. A node that has written all series of a
//! round therefore ends it with a *receipt*, a sample for which the next node looks before it begins. The receipt
//! travels with the series, so after a crash, with a full disk and in a partition, the next node writes them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

use vigil_backend::{MetricRuleHealth, PromqlFailure, requester};
use vigil_index::Requester;
use vigil_lifecycle::Shortage;
use vigil_metrics::rules::{
    ALERTS_FOR_STATE, Absences, Alerting, AnomalyQueries, Doubt, Doubts, Evaluation, Group, ORIGIN, RECEIPT,
    ResultError, Rule, Standings, add_series,
};
use vigil_metrics::{Samples, span_series};
use vigil_model::{GroupKey, Timestamp};
use vigil_node::Refusal;
use vigil_promql::{Answer, Distortion, LabelSet, METRIC_NAME, Query, QueryResult, Series, StorageError, Times, Value};
use vigil_respond::alerts::{AlertKey, AlertSource};

use super::MetricRules;
use super::absences::MissingSeries;
use super::doubting::{Withheld, distortion};
use super::group::RuleState;
use super::reporter::Findings;
use super::status::Outcome;
use crate::base::clock;
use crate::base::limits::{RULE_BACKFILL_STEPS_MAX, RULE_QUERY_TIME_MAX};
use crate::base::task::{TaskError, blocking};

/// How long after this node's start its scrapes and senders may need to resume.
const STARTING_MS: i64 = 2 * 60_000;

#[derive(Debug, thiserror::Error)]
pub(super) enum RuleError {
    #[error(transparent)]
    Query(#[from] PromqlFailure),
    #[error("the query took longer than {} s", RULE_QUERY_TIME_MAX.as_secs())]
    Timeout,
    #[error(transparent)]
    Result(#[from] ResultError),
    #[error("cannot read series: {0}")]
    Storage(#[from] StorageError),
    #[error("cannot write to the log: {0}")]
    Write(#[from] Refusal),
    #[error("{}", .0.message)]
    SeriesRefused(vigil_metrics::Refusal),
    #[error(transparent)]
    Task(#[from] TaskError),
}

pub(super) struct Round<'a> {
    pub(super) shared: &'a MetricRules,
    pub(super) group: &'a Arc<Group>,
    instant: i64,
    /// The time of its queries and samples.
    pub(super) time: i64,
    pub(super) missing: Option<Arc<MissingSeries>>,
    /// When the alerts began that were active before this task was.
    restored: BTreeMap<LabelSet, i64>,
    /// Whether another node has written the series of this round.
    is_recorded: bool,
    /// Whether this node knows of all series, and no rule so far has failed or left series unwritten.
    is_complete: bool,
    /// The samples that are yet to be written, and the rules that they are of.
    samples: Samples,
    unwritten: Vec<Evaluated<'a>>,
}

struct Evaluated<'a> {
    rule: &'a Rule,
    withheld: Withheld,
    outcome: Outcome,
}

impl<'a> Round<'a> {
    pub(super) async fn begin(
        shared: &'a MetricRules,
        group: &'a Arc<Group>,
        instant: i64,
        absences: &mut Absences,
        is_first: bool,
    ) -> Round<'a> {
        let time = instant - group.offset_ms;
        // Before the queries, because the data can only grow meanwhile.
        let missing = MissingSeries::observe(absences, shared, time).await.map(Arc::new);
        // A node that lacks whole series, as an edge node does, lacks their results even if no rule is in doubt.
        let is_complete = !missing.as_ref().is_some_and(|missing| missing.has_unseen());
        let mut round = Round {
            shared,
            group,
            instant,
            time,
            missing,
            restored: BTreeMap::new(),
            is_recorded: false,
            is_complete,
            samples: Samples::default(),
            unwritten: Vec::new(),
        };
        let receipts = round.look_up(&format!("{RECEIPT}{{id=\"{}\"}}", round.group_id())).await;
        round.is_recorded = receipts.values().any(|recorded| *recorded == time);
        if is_first {
            round.restored = round.look_up(ALERTS_FOR_STATE).await;
        }
        round
    }

    pub(super) fn instant(&self) -> Timestamp {
        Timestamp::from_millis(self.instant)
    }

    pub(super) async fn evaluate(mut self, states: &mut BTreeMap<GroupKey, RuleState>) {
        let group = self.group;
        for (position, rule) in group.rules.iter().enumerate() {
            if self.unwritten.iter().flat_map(|earlier| earlier.rule.outputs()).any(|metric| rule.reads(metric)) {
                self.write().await;
            }
            let begun = Instant::now();
            let state = states.entry(rule.identity).or_default();
            let mut doubts = Doubts::default();
            let result = self.evaluate_rule(position, state, &mut doubts).await;
            let mut outcome = Outcome::new(self.instant, begun.elapsed(), &doubts, &state.alerts);
            match result {
                Ok(()) => outcome.learning = self.learning(rule).await,
                Err(error) => outcome.fail(&error),
            }
            self.shared.evaluations.fetch_add(1, Ordering::Relaxed);
            self.is_complete &= outcome.health == MetricRuleHealth::Ok;
            outcome.is_left_to_others = !doubts.is_empty() && self.is_left_to_others();
            // The series of alerts that are unknown are left out.
            let distortion = match rule.alerting {
                Some(_) => Some(Distortion::INCOMPLETE),
                None => distortion(rule, &doubts, &state.lack, self.instant()),
            };
            self.unwritten.push(Evaluated { rule, withheld: Withheld { doubts, distortion }, outcome });
        }
        if self.is_complete && !self.is_recorded {
            add_series(&self.receipt(), &mut self.samples);
        }
        self.write().await;
    }

    /// Fills `doubts` as far as it gets.
    async fn evaluate_rule(
        &mut self,
        position: usize,
        state: &mut RuleState,
        doubts: &mut Doubts,
    ) -> Result<(), RuleError> {
        let group = self.group;
        let rule = &group.rules[position];
        if let Some(missing) = self.missing.clone() {
            let group = group.clone();
            let supervisor = self.shared.queries.memory.supervise(Requester::Rules);
            let _cancel = supervisor.stop_on_drop();
            let found = blocking(move || {
                let rule = &group.rules[position];
                missing.doubts(&rule.expr, &rule.inherited_labels(), &supervisor)
            });
            *doubts = tokio::time::timeout(RULE_QUERY_TIME_MAX, found).await.map_err(|_| RuleError::Timeout)???;
        }
        self.inherit_doubts(rule, doubts);
        let answer = self.query(rule.expr.clone(), Times::At(self.time)).await?;
        for warning in answer.storage_warnings {
            let doubt = Doubt::of_everything(warning, self.time);
            for dependency in rule.expr.dependencies() {
                let is_of_spans = span_series::is_selected_by(dependency.matchers);
                let distortion = if is_of_spans { Distortion::UNDERCOUNTED } else { Distortion::INCOMPLETE };
                doubts.add(&doubt, distortion, &dependency, &rule.inherited_labels());
            }
        }
        let offline = self.missing.as_ref().map_or(0, |missing| missing.absences.offline_behind(doubts));
        // The texts of the reasons may name a time.
        state.lack.note(Shortage { causes: doubts.reasons().len(), offline }, self.instant());
        let results = group.results(answer.result, self.time)?;
        let series = if let Some(alerting) = &rule.alerting {
            self.alert(rule, alerting, state, &results, doubts).await?;
            state.alerts.series(self.time)
        } else {
            if !doubts.is_empty() {
                self.keep_unstored(rule, &results, doubts)?;
            }
            rule.recorded(results, doubts)?
        };
        let mut discarded = Samples::default();
        state.output.write(
            series,
            doubts,
            self.time,
            if self.is_recorded { &mut discarded } else { &mut self.samples },
        );
        if rule.alerting.is_some() {
            return Ok(());
        }
        if !doubts.is_empty() {
            state.withheld_since.get_or_insert(self.time);
        } else if let Some(since) = state.withheld_since.take() {
            self.shared.unstored.lock().remove(&rule.identity);
            self.backfill(rule, since).await?;
        }
        Ok(())
    }

    async fn alert(
        &self,
        rule: &Rule,
        alerting: &Alerting,
        state: &mut RuleState,
        results: &[Series<Value>],
        doubts: &Doubts,
    ) -> Result<(), RuleError> {
        let reporter = &self.shared.reporter;
        let source = AlertSource::Rule(rule.identity);
        let is_starting = clock::now() < self.shared.started.plus_millis(STARTING_MS);
        let has_just_returned =
            self.shared.returned.lock().is_some_and(|at| clock::now() < at.plus_millis(STARTING_MS));
        let suspect = if has_just_returned { self.due_to_downtime(rule, results).await? } else { BTreeSet::new() };
        let at_hand = self.at_hand(rule, results, doubts, &state.lack).await?;
        let missing_members =
            self.missing.as_ref().filter(|_| !rule.is_per_target()).and_then(|missing| missing.absences.caveat());
        let observations = if results.is_empty() { None } else { self.observations(rule).await };
        let former = self.shared.former.lock().clone();
        let identity = rule.identity;
        let standings = reporter.with_book(move |book| Standings::of(identity, book, &former)).await?;
        let evaluation = Evaluation {
            observations: &observations.unwrap_or_default(),
            instant: self.instant,
            results,
            doubts,
            at_hand: at_hand.as_ref(),
            missing_members: missing_members.as_deref(),
            reported: &standings.by_labels,
            restored: &self.restored,
            suspect: &suspect,
            may_lack_series: is_starting || self.missing.as_ref().is_some_and(|missing| missing.has_unseen()),
        };
        // Expanding the templates of thousands of alerts takes a while.
        let changes = tokio::task::block_in_place(|| state.alerts.advance(rule, alerting, &evaluation))?;

        let at = self.instant();
        let key = |labels| standings.key(labels, || AlertKey::new(source, &self.group.file, &rule.name, labels));
        let changes = changes.into_iter().map(|(labels, change)| (key(labels), change)).collect();
        Ok(reporter.write(Findings { source, at, changes, unknown: state.alerts.unknown() }).await?)
    }

    /// Returns the progress of a rule about anomalies that cannot judge any series yet.
    async fn learning(&self, rule: &Rule) -> Option<String> {
        let samples = self.query(AnomalyQueries::of(&rule.expr)?.samples, Times::At(self.time)).await.ok()?;
        AnomalyQueries::learning(samples.result)
    }

    /// Returns what a rule about anomalies saw and expected. If that fails, its alerts still fire.
    async fn observations(&self, rule: &Rule) -> Option<BTreeMap<LabelSet, String>> {
        let queries = AnomalyQueries::of(&rule.expr)?;
        let seen = self.query(queries.seen, Times::At(self.time)).await.ok()?;
        let expected = self.query(queries.expected, Times::At(self.time)).await.ok()?;
        Some(AnomalyQueries::observations(seen.result, expected.result))
    }

    /// Records the times from `since` on, for which series were left unwritten while a member was missing.
    async fn backfill(&mut self, rule: &Rule, since: i64) -> Result<(), RuleError> {
        let step = self.group.interval_ms;
        let steps = ((self.time - since) / step).min(RULE_BACKFILL_STEPS_MAX);
        if steps <= 0 {
            return Ok(());
        }
        let times = Times::Range { start: self.time - steps * step, end: self.time - step, step };
        if let QueryResult::Matrix(results) = self.query(rule.expr.clone(), times).await?.result {
            let recorded = rule.recorded(results, &Doubts::default())?;
            recorded.iter().for_each(|series| add_series(series, &mut self.samples));
        }
        Ok(())
    }

    /// Writes the samples so far. Only then do other groups learn what these rules no longer withhold.
    async fn write(&mut self) {
        let written = self.write_samples().await;
        self.is_complete &= written.is_ok();
        for Evaluated { rule, withheld, mut outcome } in self.unwritten.drain(..) {
            if let Err(error) = &written {
                outcome.fail(error);
            }
            let health = outcome.health;
            self.shared.withheld.lock().insert(rule.identity, Arc::new(withheld));
            let before = self.shared.outcomes.lock().insert(rule.identity, outcome);
            // The reason may quote labels, so it is left to the API.
            if before.map_or(MetricRuleHealth::Ok, |before| before.health) != health {
                tracing::info!(
                    file = self.group.file,
                    rule = rule.name,
                    ?health,
                    "the health of a metric rule changed"
                );
            }
        }
    }

    async fn write_samples(&mut self) -> Result<(), RuleError> {
        let mut samples = std::mem::take(&mut self.samples);
        if samples.floats.is_empty() && samples.histograms.is_empty() {
            return Ok(());
        }
        samples.origin = ORIGIN.to_owned();
        let report = self.shared.series.write(samples).await?;
        report.refusal.map_or(Ok(()), |refusal| Err(RuleError::SeriesRefused(refusal)))
    }

    pub(super) async fn query(&self, query: Query, times: Times) -> Result<Answer, RuleError> {
        let unstored = self.shared.unstored.lock().values().cloned().collect();
        let read = self.shared.promql.evaluate_rule(query, times, unstored);
        let read = requester::scope(Requester::Rules, read);
        Ok(tokio::time::timeout(RULE_QUERY_TIME_MAX, read).await.map_err(|_| RuleError::Timeout)??.value)
    }

    /// Returns the selected series, without their name, whose values are times in seconds. A failure gives none: the
    /// node then writes duplicates, or waits out `for` again.
    async fn look_up(&self, selector: &str) -> BTreeMap<LabelSet, i64> {
        let query = Query::parse(selector).expect("the selectors of this module are valid");
        let answer = self.query(query, Times::At(self.time)).await;
        let Ok(Answer { result: QueryResult::Vector(found), .. }) = answer else { return BTreeMap::new() };
        let time_of = |mut series: Series<Value>| {
            let (_, Value::Float(seconds)) = series.samples.pop()? else { return None };
            series.labels.remove(METRIC_NAME);
            Some((series.labels, (seconds * 1000.0).round() as i64))
        };
        found.into_iter().filter_map(time_of).collect()
    }

    /// Names the group without characters that a selector must escape or that scrubbing might mask.
    fn group_id(&self) -> String {
        let hash = GroupKey::of([self.group.file.as_str(), &self.group.name]);
        format!("{:x}", u128::from_be_bytes(hash.0) >> 64)
    }

    fn receipt(&self) -> Series<Value> {
        let id = self.group_id();
        let labels = [(METRIC_NAME, RECEIPT), ("file", &self.group.file), ("group", &self.group.name), ("id", &id)];
        Series {
            labels: labels.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect(),
            samples: vec![(self.time, Value::Float(self.time as f64 / 1000.0))],
        }
    }
}
