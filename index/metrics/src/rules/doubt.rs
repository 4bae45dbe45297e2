//! Decides which results of a rule are unknown because the node lacks samples.
//!
//! A member that is cut off takes its series out of view. Its alerts would then resolve, `absent` would fire, and sums
//! would drop. But suspending every rule that could match one of its series would suspend `up == 0` for the whole
//! cluster. So only the results that a missing series can influence are in doubt.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

use vigil_promql::{
    Dependency, Distortion, LabelMatcher, LabelNames, LabelSet, METRIC_NAME, Options, Run, Selection, Storage,
    StorageError, TextTest, is_stale,
};

use crate::query::TimeSpan;

/// How long before a member was cut off a series must have had a sample to count as one of its current series.
const CURRENT_MS: i64 = 10 * 60_000;
/// One target reports to one site, so a result about a target that this node sees lacks nothing.
pub(super) const TARGET_LABEL: &str = "instance";

/// Series of which only some labels are known. It covers every series that agrees with one of them in these labels.
#[derive(Clone, Debug)]
pub struct Doubt {
    names: LabelNames,
    series: BTreeSet<LabelSet>,
    /// A sentence about what is missing.
    reason: String,
    /// When the lack of samples behind it was last observed.
    pub observed: i64,
}

/// The results of one evaluation that missing series can influence.
#[derive(Clone, Debug, Default)]
pub struct Doubts {
    results: Vec<Doubt>,
    /// The selectors through which they do.
    selectors: Vec<(Vec<LabelMatcher>, Distortion)>,
}

impl Doubt {
    pub fn of_series(series: BTreeSet<LabelSet>, reason: String, observed: i64) -> Doubt {
        Doubt { names: LabelNames::ALL, series, reason, observed }
    }

    pub fn of_everything(reason: String, observed: i64) -> Doubt {
        Doubt { names: LabelNames::NONE, series: BTreeSet::from([LabelSet::new()]), reason, observed }
    }

    /// Returns the doubt about a selector on a node that does not even know which series it lacks.
    pub fn of_unseen_series(dependency: &Dependency<'_>, reason: String, observed: i64) -> Option<Doubt> {
        if dependency.shared.contains(TARGET_LABEL) { None } else { Some(Doubt::of_everything(reason, observed)) }
    }
}

impl From<Doubt> for Doubts {
    fn from(doubt: Doubt) -> Doubts {
        Doubts { results: vec![doubt], selectors: Vec::new() }
    }
}

impl Doubts {
    /// Adds the results that depend, through one selector, on series in doubt. `inherited` are the labels that the
    /// rule leaves as they are.
    pub fn add(&mut self, doubt: &Doubt, distortion: Distortion, dependency: &Dependency<'_>, inherited: &LabelNames) {
        let testable: Vec<&LabelMatcher> =
            dependency.matchers.iter().filter(|matcher| doubt.names.contains(&matcher.label)).collect();
        let is_selected = |labels: &&LabelSet| {
            testable.iter().all(|matcher| matcher.test.holds(labels.get(&matcher.label).map_or("", String::as_str)))
        };
        let names = doubt.names.intersection(&dependency.shared).intersection(inherited);
        let series: BTreeSet<_> = doubt.series.iter().filter(is_selected).map(|labels| names.select(labels)).collect();
        if series.is_empty() {
            return;
        }
        self.selectors.push((dependency.matchers.to_vec(), distortion));
        self.insert(Doubt { names, series, reason: doubt.reason.clone(), observed: doubt.observed });
    }

    /// Returns how the series of a selector are affected; `None` if it lacks nothing.
    pub fn of_selector(&self, matchers: &[LabelMatcher]) -> Option<Distortion> {
        let of_selector = self.selectors.iter().filter(|(selector, _)| selector == matchers);
        of_selector.map(|(_, distortion)| *distortion).reduce(Distortion::and)
    }

    fn insert(&mut self, doubt: Doubt) {
        // Merged, or their number would double with each rule in a chain.
        match self.results.iter_mut().find(|known| known.names == doubt.names && known.reason == doubt.reason) {
            Some(known) => {
                known.series.extend(doubt.series);
                known.observed = known.observed.max(doubt.observed);
            }
            None => self.results.push(doubt),
        }
    }

    /// Whether it is unknown if there is a result with these labels, or what its value is.
    pub fn cover(&self, labels: &LabelSet) -> bool {
        self.results.iter().any(|doubt| doubt.series.contains(&doubt.names.select(labels)))
    }

    pub fn is_empty(&self) -> bool {
        self.results.is_empty()
    }

    /// Returns the doubts that a selector inherits if it reads `metric`, which a rule with these doubts writes.
    pub fn for_reader(&self, metric: &str, dependency: &Dependency<'_>) -> &[Doubt] {
        if admits_metric(dependency.matchers, metric) { &self.results } else { &[] }
    }

    /// Returns the distinct reasons.
    pub fn reasons(&self) -> BTreeSet<&str> {
        self.results.iter().map(|doubt| doubt.reason.as_str()).collect()
    }
}

pub(super) fn admits_metric(matchers: &[LabelMatcher], metric: &str) -> bool {
    matchers.iter().filter(|matcher| matcher.label == METRIC_NAME).all(|matcher| matcher.test.holds(metric))
}

/// Returns the selected series that a member was writing when it was cut off, and that nobody has continued by `now`.
///
/// `member` holds only the samples that came through that member, and `all` those of every node. The member was cut off
/// at `cut_off.start`, and its samples count up to `cut_off.end`.
pub(super) fn abandoned_series(
    member: &dyn Storage,
    all: &dyn Storage,
    dependency: &Dependency<'_>,
    cut_off: TimeSpan,
    now: i64,
) -> Result<BTreeSet<LabelSet>, StorageError> {
    let matchers = dependency.matchers;
    let mut last_times: BTreeMap<LabelSet, i64> = BTreeMap::new();
    let start = cut_off.start - dependency.range_ms.max(CURRENT_MS);
    member.select(&Selection::new(matchers, start, cut_off.end), &mut |run| {
        let last = LastSample::of(&run, start, cut_off.end);
        if let Some(last) = last.filter(|last| !last.is_stale) {
            last_times.insert(label_set(&run), last.time);
        }
        ControlFlow::Continue(())
    })?;
    if last_times.is_empty() {
        return Ok(BTreeSet::new());
    }
    let recent = now - Options::default().lookback;
    remove_continued(all, &Selection::new(matchers, recent, now), &mut last_times)?;

    // A series may have been continued and have ended since. Asking only for the targets that are left avoids reading
    // the samples of all others for the whole outage.
    let Some(start) = last_times.values().copied().min().filter(|earliest| *earliest < recent) else {
        return Ok(last_times.into_keys().collect());
    };
    let target_of = |labels: &LabelSet| labels.get(TARGET_LABEL).cloned().unwrap_or_default();
    let targets: BTreeSet<String> = last_times.keys().map(target_of).collect();
    for target in targets {
        let mut of_target = matchers.to_vec();
        of_target.push(LabelMatcher { label: TARGET_LABEL.to_owned(), test: TextTest::Equal(target) });
        remove_continued(all, &Selection::new(&of_target, start, recent), &mut last_times)?;
    }
    Ok(last_times.into_keys().collect())
}

/// Removes the series that have a selected sample after their time in `last_times`.
fn remove_continued(
    all: &dyn Storage,
    selection: &Selection<'_>,
    last_times: &mut BTreeMap<LabelSet, i64>,
) -> Result<(), StorageError> {
    all.select(selection, &mut |run| {
        let labels = label_set(&run);
        let last = LastSample::of(&run, selection.start, selection.end);
        if let (Some(last), Some(of_member)) = (last, last_times.get(&labels))
            && last.time > *of_member
        {
            last_times.remove(&labels);
        }
        ControlFlow::Continue(())
    })?;
    Ok(())
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct LastSample {
    time: i64,
    is_stale: bool,
}

impl LastSample {
    fn of(run: &Run<'_>, start: i64, end: i64) -> Option<LastSample> {
        let floats = run.floats.between(start, end);
        let float = floats.times.last().zip(floats.values.last());
        let float = float.map(|(time, value)| LastSample { time: *time, is_stale: is_stale(*value) });
        let histogram = run.histograms.between(start, end).times.last();
        float.max(histogram.map(|time| LastSample { time: *time, is_stale: false }))
    }
}

pub(super) fn label_set(run: &Run<'_>) -> LabelSet {
    run.labels.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
}
