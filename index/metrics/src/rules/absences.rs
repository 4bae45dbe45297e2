//! Finds the series that a rule is missing because members are out of reach.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::NodeId;
use vigil_promql::{Distortion, LabelNames, LabelSet, METRIC_NAME, Query, Storage, StorageError};

use super::doubt::abandoned_series;
use super::{Doubt, Doubts};
use crate::query::TimeSpan;
use crate::span_series;

/// How long the series of a member that is back may take to go on. If it was down, so were its scrapes, and its senders
/// are waiting to retry.
const RESUMING_MS: i64 = 2 * 60_000;

/// A member some of whose samples this node lacks.
#[derive(Clone, Debug)]
pub struct AbsentMember {
    pub node: NodeId,
    pub name: String,
    /// The time of its latest sample that this node knows of.
    pub latest_sample: Option<i64>,
    /// The time up to which this node has all of its blocks, if that is known.
    pub complete_until: Option<i64>,
    /// Whether it may have series that this node has never seen.
    pub is_unseen: bool,
    /// Otherwise it is connected, and its samples may still be arriving.
    pub is_offline: bool,
}

/// The members that are missing at one time, or were a moment before.
#[derive(Clone, Debug, Default)]
pub struct Absences {
    time: i64,
    /// Each with the last time at which it was missing.
    members: BTreeMap<NodeId, (AbsentMember, i64)>,
    /// The names of the members whose spans are missing.
    of_spans: Vec<String>,
}

/// The samples that a node has.
pub struct SamplesAtHand<'s> {
    pub all: &'s dyn Storage,
    /// Those that came through each of the [absent members](Absences::nodes).
    pub by_member: BTreeMap<NodeId, &'s dyn Storage>,
    /// The metrics that rules write. Any node continues them, so it does not matter who wrote them last.
    pub derived: &'s BTreeSet<String>,
}

impl AbsentMember {
    fn reason(&self) -> String {
        format!("missing data: this node lacks samples of {}", self.name)
    }
}

impl Absences {
    /// Takes what is missing for the evaluations at `time`.
    pub fn observe(&mut self, absent: Vec<AbsentMember>, of_spans: Vec<String>, time: i64) {
        self.members.retain(|_, (_, last_missing)| time < *last_missing + RESUMING_MS);
        self.members.values_mut().for_each(|(member, _)| member.is_unseen = false);
        self.members.extend(absent.into_iter().map(|member| (member.node, (member, time))));
        self.of_spans = of_spans;
        self.time = time;
    }

    pub fn is_empty(&self) -> bool {
        self.members.is_empty() && self.of_spans.is_empty()
    }

    pub fn nodes(&self) -> impl Iterator<Item = &NodeId> {
        self.members.keys()
    }

    /// Returns the members that may have series of which this node does not even know the labels.
    pub fn unseen(&self) -> impl Iterator<Item = NodeId> {
        self.members.values().filter(|(member, _)| member.is_unseen).map(|(member, _)| member.node)
    }

    pub fn lacks_spans_of(&self, name: &str) -> bool {
        self.of_spans.iter().any(|member| member == name)
    }

    /// Returns how many of the members behind these doubts are offline, and not just behind.
    pub fn offline_behind(&self, doubts: &Doubts) -> usize {
        let reasons = doubts.reasons();
        self.members
            .values()
            .filter(|(member, _)| member.is_offline && reasons.contains(member.reason().as_str()))
            .count()
    }

    /// Names the members that are out of reach.
    pub fn caveat(&self) -> Option<String> {
        let absent = self.members.values().filter(|(_, last_missing)| *last_missing == self.time);
        let names: Vec<&str> = absent.map(|(member, _)| member.name.as_str()).collect();
        (!names.is_empty()).then(|| format!("missing data: this node may lack new series of {}", names.join(", ")))
    }

    /// Returns the results of a query that the missing series can influence.
    pub fn doubts(
        &self,
        query: &Query,
        inherited: &LabelNames,
        samples: &SamplesAtHand<'_>,
    ) -> Result<Doubts, StorageError> {
        let mut doubts = Doubts::default();
        let is_derived = |labels: &LabelSet| labels.get(METRIC_NAME).is_some_and(|name| samples.derived.contains(name));
        for dependency in query.dependencies() {
            // Any member may hold spans of any service.
            if !self.of_spans.is_empty() && span_series::is_selected_by(dependency.matchers) {
                let reason = format!("missing data: this node lacks spans of {}", self.of_spans.join(", "));
                doubts.add(&Doubt::of_everything(reason, self.time), Distortion::UNDERCOUNTED, &dependency, inherited);
            }
            for (member, last_missing) in self.members.values() {
                if member.is_unseen
                    && let Some(doubt) = Doubt::of_unseen_series(&dependency, member.reason(), self.time)
                {
                    doubts.add(&doubt, Distortion::INCOMPLETE, &dependency, inherited);
                }
                let Some(cut_off) = self.cut_off(member, *last_missing) else { continue };
                let mut series =
                    abandoned_series(samples.by_member[&member.node], samples.all, &dependency, cut_off, self.time)?;
                series.retain(|labels| !is_derived(labels));
                doubts.add(
                    &Doubt::of_series(series, member.reason(), self.time),
                    Distortion::STOPPED,
                    &dependency,
                    inherited,
                );
            }
        }
        Ok(doubts)
    }

    /// Returns when a member was cut off, and up to when its samples count. It is `None` if this node has none.
    fn cut_off(&self, member: &AbsentMember, last_missing: i64) -> Option<TimeSpan> {
        let latest = member.latest_sample?;
        let start = member.complete_until.unwrap_or(latest).min(last_missing);
        // Once it is back, its own new samples show that a series goes on.
        Some(TimeSpan { start, end: if last_missing == self.time { self.time } else { start } })
    }
}
