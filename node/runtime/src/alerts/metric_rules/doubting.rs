//! What a round does about the results that missing series can influence.

use std::collections::BTreeSet;
use std::sync::Arc;

use vigil_index::Requester;
use vigil_lifecycle::Lack;
use vigil_metrics::rules::{Absences, AtHand, Doubt, Doubts, Rule};
use vigil_model::{GroupKey, Timestamp};
use vigil_promql::{Absence, Distortion, LabelNames, LabelSet, Query, Series, Times, Value};

use super::MetricRules;
use super::absences::MissingSeries;
use super::round::{Round, RuleError};
use crate::base::limits::RULE_BACKFILL_STEPS_MAX;
use crate::base::task::blocking;

/// How long a rule waits for missing series before it decides on those at hand. A restart takes less.
const WAIT_MS: i64 = 30_000;

/// The results that a rule has left unwritten.
#[derive(Default)]
pub(super) struct Withheld {
    pub(super) doubts: Doubts,
    /// How far off those are that it has computed from the data at hand.
    pub(super) distortion: Option<Distortion>,
}

/// Returns how far off the results of a rule are that it computes from the data at hand.
pub(super) fn distortion(rule: &Rule, doubts: &Doubts, lack: &Lack, at: Timestamp) -> Option<Distortion> {
    let lasted_ms = lack.lasted(at)?.as_millis() as i64;
    Absence { lasted_ms, of_selector: &|it| doubts.of_selector(it) }.distortion(&rule.expr)
}

/// What missing members mean for a query that belongs to no rule.
pub(crate) struct QueryDoubts {
    pub(crate) doubts: Doubts,
    /// Whether this node lacks samples by design, and a connected member has them.
    pub(crate) is_left_to_others: bool,
    /// The number of members behind the doubts that are offline.
    pub(crate) offline: usize,
}

/// A query that may read what rules write.
struct Reader<'a> {
    query: &'a Query,
    /// The labels of its results that are left as they are.
    inherited: LabelNames,
    /// Of its rule, if it has one.
    identity: Option<GroupKey>,
}

impl MetricRules {
    /// Returns `None` if no member is missing, or if it cannot tell which results are affected.
    pub(crate) async fn doubts_about(&self, query: Query, time: i64) -> Option<QueryDoubts> {
        let missing = Arc::new(MissingSeries::observe(&mut Absences::default(), self, time).await?);
        let is_left_to_others = missing.has_better_informed_peer();
        let supervisor = self.queries.memory.supervise(Requester::Rules);
        let _cancel = supervisor.stop_on_drop();
        let (asked, lacked) = (query.clone(), missing.clone());
        let mut doubts = blocking(move || lacked.doubts(&asked, &LabelNames::ALL, &supervisor)).await.ok()?.ok()?;
        self.inherit_doubts(
            &Reader { query: &query, inherited: LabelNames::ALL, identity: None },
            time,
            true,
            &mut doubts,
        );
        Some(QueryDoubts { offline: missing.absences.offline_behind(&doubts), doubts, is_left_to_others })
    }

    /// Adds the doubts about the series that a query reads and rules have left unwritten.
    fn inherit_doubts(&self, reader: &Reader<'_>, time: i64, lacks_members: bool, doubts: &mut Doubts) {
        let withheld = self.withheld.lock().clone();
        if !lacks_members && withheld.values().all(|it| it.doubts.is_empty()) {
            return;
        }
        let dependencies = reader.query.dependencies();
        let mut unevaluated = Withheld::default();
        if lacks_members {
            unevaluated.doubts =
                Doubt::of_everything("a rule that it reads has not been evaluated yet".to_owned(), time).into();
        }
        for group in self.active_groups().iter() {
            // Rules that read each other would otherwise keep a doubt alive for ever.
            let oldest = time - group.offset_ms - 2 * group.interval_ms;
            let is_current = |doubt: &&Doubt| lacks_members || doubt.observed >= oldest;
            for writer in group.rules.iter().filter(|writer| Some(writer.identity) != reader.identity) {
                let upstream = withheld.get(&writer.identity).map_or(&unevaluated, Arc::as_ref);
                let distortion = upstream.distortion.unwrap_or(Distortion::STOPPED);
                for dependency in &dependencies {
                    let read =
                        writer.outputs().into_iter().flat_map(|metric| upstream.doubts.for_reader(metric, dependency));
                    read.filter(is_current)
                        .for_each(|doubt| doubts.add(doubt, distortion, dependency, &reader.inherited));
                }
            }
        }
    }
}

impl Round<'_> {
    pub(super) fn inherit_doubts(&self, rule: &Rule, doubts: &mut Doubts) {
        let reader = Reader { query: &rule.expr, inherited: rule.inherited_labels(), identity: Some(rule.identity) };
        self.shared.inherit_doubts(&reader, self.time, self.missing.is_some(), doubts);
    }

    pub(super) fn is_left_to_others(&self) -> bool {
        self.missing.as_ref().is_some_and(|missing| missing.has_better_informed_peer())
    }

    /// Returns what the data at hand says about an alerting rule's results, once it has waited for the rest.
    pub(super) async fn at_hand(
        &self,
        rule: &Rule,
        results: &[Series<Value>],
        doubts: &Doubts,
        lack: &Lack,
    ) -> Result<Option<AtHand>, RuleError> {
        let at = self.instant();
        if lack.began().is_none_or(|began| at < began.plus_millis(WAIT_MS)) || self.is_left_to_others() {
            return Ok(None);
        }
        let lasted_ms = lack.lasted(at).unwrap_or_default().as_millis() as i64;
        let part = Absence { lasted_ms, of_selector: &|it| doubts.of_selector(it) }.trusted_part(&rule.expr);
        let Some(part) = part else { return Ok(None) };
        let trusted = self.labels_of_part(rule, part, results).await?;
        let is_fading = distortion(rule, doubts, lack, at).is_some_and(Distortion::is_fading);
        Ok(lack.gap(is_fading).map(|gap| AtHand { trusted, gap }))
    }

    /// Returns those `results` of a rule that may be due to the samples that this node has missed while it was down.
    pub(super) async fn due_to_downtime(
        &self,
        rule: &Rule,
        results: &[Series<Value>],
    ) -> Result<BTreeSet<LabelSet>, RuleError> {
        let part = Absence { lasted_ms: 0, of_selector: &|_| Some(Distortion::INCOMPLETE) }.trusted_part(&rule.expr);
        let Some(part) = part else { return Ok(labels_of(results)) };
        Ok(&labels_of(results) - &self.labels_of_part(rule, part, results).await?)
    }

    /// Evaluates some alternatives of a rule's expression, given the `results` of all.
    async fn labels_of_part(
        &self,
        rule: &Rule,
        part: Query,
        results: &[Series<Value>],
    ) -> Result<BTreeSet<LabelSet>, RuleError> {
        if results.is_empty() || part.to_string() == rule.expr.to_string() {
            return Ok(labels_of(results));
        }
        Ok(labels_of(&self.group.results(self.query(part, Times::At(self.time)).await?.result, self.time)?))
    }

    /// Keeps a recording rule's results in doubt in memory, as far back as other rules read them.
    pub(super) fn keep_unstored(
        &self,
        rule: &Rule,
        results: &[Series<Value>],
        doubts: &Doubts,
    ) -> Result<(), RuleError> {
        let groups = self.shared.active_groups();
        let readers = groups.iter().flat_map(|group| &group.rules).filter(|reader| reader.reads(&rule.name));
        let Some(reach_ms) = readers.map(|reader| reader.expr.reach_ms()).max() else { return Ok(()) };
        let in_doubt = results.iter().filter(|series| doubts.cover(&series.labels)).cloned().collect();
        let recorded = rule.recorded(in_doubt, &Doubts::default())?;
        let mut all = self.shared.unstored.lock();
        let series = Arc::make_mut(all.entry(rule.identity).or_default());
        series.record(recorded, self.time);
        series.forget_before(self.time - reach_ms.min(RULE_BACKFILL_STEPS_MAX * self.group.interval_ms));
        Ok(())
    }
}

fn labels_of(results: &[Series<Value>]) -> BTreeSet<LabelSet> {
    results.iter().map(|series| series.labels.clone()).collect()
}
