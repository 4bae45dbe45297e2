//! `info`, which adds the labels of info series to the series of the same target.

use std::collections::BTreeMap;

use vigil_query::logql::Whole;
use vigil_query::series::{DenseSeries, Steps};

use super::select::{Lookup, Reading, Timing};
use super::{Evaluator, Result, Sink, Vector};
use crate::ast::{Expr, ExprKind};
use crate::labels::{DROPS_NAME, METADATA, value_of};
use crate::{EvalErrorKind, LabelMatcher, LabelSet, METRIC_NAME, TextTest, Value};

/// The labels that identify a target.
const IDENTIFYING_LABELS: [&str; 2] = ["instance", "job"];
/// The info metric that is used if the query names none.
const DEFAULT_METRIC: &str = "target_info";
/// The info metrics that are used if the query only excludes names.
const ANY_METRIC: &str = ".+_info";

/// An info series. Its values are the times of its samples.
type InfoSeries = DenseSeries<Value>;

/// The second argument of `info`.
struct InfoMatchers {
    names: Vec<LabelMatcher>,
    /// If there are any, only the labels that they test are added.
    data: Vec<LabelMatcher>,
}

impl Evaluator<'_> {
    pub(super) fn info(&self, inner: &Expr, matchers: Option<&Expr>, steps: &Steps, sink: Sink<'_>) -> Result<()> {
        let matchers = InfoMatchers::new(matchers.and_then(Expr::selector).map_or(&[], |selector| &selector.matchers));
        let input = self.vector(inner, steps)?;
        let infos = self.info_series(inner, &matchers, steps)?;
        let mut by_target: BTreeMap<[&str; 2], Vec<&InfoSeries>> = BTreeMap::new();
        for info in &infos.series {
            if let Some(target) = target_of(&info.labels) {
                by_target.entry(target).or_default().push(info);
            }
        }
        let mut output = Vector::new(&self.budget);
        for series in input.series {
            if matchers.is_info_series(&series.labels) {
                output.push(series)?;
                continue;
            }
            let candidates = target_of(&series.labels).and_then(|target| by_target.get(&target).cloned());
            enrich(series, &candidates.unwrap_or_default(), &matchers, &mut output)?;
        }
        output.merged()?.emit(sink)
    }

    /// Selects the info series, at the times at which the first selector of `inner` looks.
    fn info_series(&self, inner: &Expr, matchers: &InfoMatchers, steps: &Steps) -> Result<Vector<'_>> {
        let lookup = Lookup {
            matchers: &[&matchers.names[..], &matchers.data[..]].concat(),
            timing: self.first_timing(inner)?.unwrap_or_default(),
            reading: Reading::Time,
            is_smoothed: false,
        };
        let mut infos = Vector::new(&self.budget);
        self.look_up(inner, lookup, steps, &mut |row| infos.push_row(row))?;
        Ok(infos)
    }

    /// Returns the timing of the first selector in `expr`, with that of the subqueries around it.
    fn first_timing(&self, expr: &Expr) -> Result<Option<Timing>> {
        match &*expr.kind {
            ExprKind::Selector(selector) => self.timing(&selector.shift).map(Some),
            ExprKind::Subquery(subquery) => {
                let outer = self.timing(&subquery.shift)?;
                Ok(self.first_timing(&subquery.inner)?.map(|inner| outer.around(inner)))
            }
            other => other.children().into_iter().find_map(|child| self.first_timing(child).transpose()).transpose(),
        }
    }
}

impl InfoMatchers {
    fn new(matchers: &[LabelMatcher]) -> InfoMatchers {
        let (mut names, data): (Vec<_>, Vec<_>) =
            matchers.iter().cloned().partition(|matcher| matcher.label == METRIC_NAME);
        let name_matcher = |test| LabelMatcher { label: METRIC_NAME.to_owned(), test };
        if names.is_empty() {
            names.push(name_matcher(TextTest::Equal(DEFAULT_METRIC.to_owned())));
        } else if names.iter().all(|matcher| {
            matches!(matcher.test, TextTest::NotEqual(_) | TextTest::NotMatches(_) | TextTest::NotListed(_))
        }) {
            names.push(name_matcher(TextTest::Matches(Whole::new(ANY_METRIC).expect("the pattern is valid"))));
        }
        InfoMatchers { names, data }
    }

    fn is_info_series(&self, labels: &LabelSet) -> bool {
        self.names.iter().all(|matcher| matcher.test.holds(value_of(labels, METRIC_NAME)))
    }

    /// Whether a sample without an info series is dropped.
    fn requires_info(&self) -> bool {
        self.data.iter().any(|matcher| !matcher.test.holds(""))
    }

    fn adds(&self, name: &str) -> bool {
        let is_data = name != DROPS_NAME && !METADATA.contains(&name) && !IDENTIFYING_LABELS.contains(&name);
        is_data && (self.data.is_empty() || self.data.iter().any(|matcher| matcher.label == name))
    }
}

/// Returns the identifying labels, unless all are missing.
fn target_of(labels: &LabelSet) -> Option<[&str; 2]> {
    Some(IDENTIFYING_LABELS.map(|name| value_of(labels, name))).filter(|target| *target != ["", ""])
}

/// Adds the samples of `series` to `output`, as one series for each stretch of steps with the same info series.
fn enrich(
    mut series: DenseSeries<Value>,
    candidates: &[&InfoSeries],
    matchers: &InfoMatchers,
    output: &mut Vector<'_>,
) -> Result<()> {
    let mut steps_by_choice: BTreeMap<Vec<usize>, Vec<usize>> = BTreeMap::new();
    for step in (0..series.values.len()).filter(|step| series.values[*step].is_some()) {
        steps_by_choice.entry(newest_of_each_metric(candidates, step)?).or_default().push(step);
    }
    for (choice, steps) in steps_by_choice {
        if choice.is_empty() && matchers.requires_info() {
            continue;
        }
        let labels = with_data_labels(&series.labels, choice.iter().map(|index| candidates[*index]), matchers)?;
        let mut values = vec![None; series.values.len()];
        for step in steps {
            values[step] = series.values[step].take();
        }
        output.push(DenseSeries { labels, values })?;
    }
    Ok(())
}

/// Returns, for each info metric, the index of the candidate with the newest sample at `step`.
fn newest_of_each_metric(candidates: &[&InfoSeries], step: usize) -> Result<Vec<usize>> {
    let time_of = |index: usize| candidates[index].values[step].as_ref().and_then(Value::float);
    let metric_of = |index: usize| value_of(&candidates[index].labels, METRIC_NAME);
    let mut present: Vec<usize> = (0..candidates.len()).filter(|index| time_of(*index).is_some()).collect();
    let newer_first = |a: usize, b: usize| time_of(b).unwrap_or(0.0).total_cmp(&time_of(a).unwrap_or(0.0));
    present.sort_by(|a, b| metric_of(*a).cmp(metric_of(*b)).then(newer_first(*a, *b)));
    let newest = |same_metric: &[usize]| match *same_metric {
        [first, second, ..] if time_of(first) == time_of(second) => {
            Err(EvalErrorKind::AmbiguousInfo { metric: metric_of(first).to_owned() }.into())
        }
        _ => Ok(same_metric[0]),
    };
    present.chunk_by(|a, b| metric_of(*a) == metric_of(*b)).map(newest).collect()
}

/// Returns `own` with the data labels of `infos` that it lacks.
fn with_data_labels<'a>(
    own: &LabelSet,
    infos: impl Iterator<Item = &'a InfoSeries>,
    matchers: &InfoMatchers,
) -> Result<LabelSet> {
    let mut labels = own.clone();
    for (name, value) in infos.flat_map(|info| &info.labels) {
        if matchers.adds(name)
            && !own.contains_key(name)
            && labels.insert(name.clone(), value.clone()).is_some_and(|earlier| earlier != *value)
        {
            return Err(EvalErrorKind::ConflictingInfo { label: name.clone() }.into());
        }
    }
    Ok(labels)
}
