//! Runs the anomaly detector over the windows of one group.
//!
//! No detector is stored. Each evaluation replays the counts from a start that depends only on the number of the window,
//! so a node that has just started reaches the same verdict as one that has run for weeks.

use std::collections::BTreeMap;

use vigil_anomaly::limits::{HISTORY, LEARNING};
use vigil_anomaly::{Chart, ChartPoint, Monitor, Verdict, rounded};

use super::plan::Plan;
use super::series::Cell;
use super::{DAY, MILLISECOND};
use crate::limits::CHART_WINDOWS_MAX;
use crate::rule::{AnomalyTest, Figure, WindowTest};

/// An empty window is not judged unless about one in this many has events. That spares the replay for rare groups.
const SPARSE: i64 = 8;
/// An episode with more windows than this may be a new level.
const LASTING: i64 = 8;

/// What was seen and expected in an episode. It holds numbers, and no values of events.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Observation {
    pub sentence: String,
    pub chart: Chart,
}

/// Returns the history of a rule without a `baseline`: four weeks, within limits on the number of windows.
pub(super) fn default_history(span: i64) -> i64 {
    (28 * DAY / span).clamp(2 * LEARNING as i64, HISTORY as i64 / 2) * span
}

impl AnomalyTest {
    /// Returns how far back a replay can start, in nanoseconds.
    pub(super) fn reach(&self) -> i64 {
        self.history + self.history / 2
    }
}

/// Judges the windows of a group. Asking in ascending order is cheapest.
pub(super) struct Replay<'a> {
    cells: &'a BTreeMap<i64, Box<Cell>>,
    plan: &'a Plan,
    figure: &'a Figure,
    test: &'a AnomalyTest,
    monitor: Monitor,
    /// The windows that the detector has seen.
    fed: std::ops::Range<i64>,
}

impl<'a> Replay<'a> {
    /// Returns `None` unless the rule is about anomalies.
    pub(super) fn of(cells: &'a BTreeMap<i64, Box<Cell>>, plan: &'a Plan) -> Option<Replay<'a>> {
        let WindowTest::Anomaly(figure, test) = &plan.window.test else { return None };
        let monitor = Monitor::new(plan.window.span / MILLISECOND);
        Some(Replay { cells, plan, figure, test, monitor, fed: 0..0 })
    }

    pub(super) fn holds(&mut self, number: i64) -> bool {
        let Some(verdict) = self.verdict(number).filter(Verdict::is_anomaly) else { return false };
        self.test.score.holds(verdict.score) && self.test.direction.is_none_or(|wanted| wanted == verdict.direction)
    }

    fn seen(&self, number: i64) -> Option<f64> {
        self.figure.of(self.cells.get(&number).map(|cell| &cell.whole)).filter(|seen| seen.is_finite())
    }

    /// Returns the first window of the history of `number`. It moves in strides, so that many windows share a replay.
    fn start(&self, number: i64) -> Option<i64> {
        let history = self.test.history / self.plan.window.span;
        let earliest = number - number.rem_euclid(history / 2) - history;
        // A group's first window is incomplete.
        self.cells.range(earliest - 1..number).next().map(|(first, _)| first + 1)
    }

    /// Whether few of the windows have events. The empty ones at the end do not count, because they may be an outage.
    fn is_sparse(&self, windows: std::ops::Range<i64>) -> bool {
        let start = windows.start;
        let mut filled = self.cells.range(windows);
        let length = filled.clone().next_back().map_or(0, |(last, _)| last - start);
        filled.nth((length.max(LEARNING as i64) / SPARSE) as usize).is_none()
    }

    fn verdict(&mut self, number: i64) -> Option<Verdict> {
        let start = self.start(number)?;
        if !self.cells.contains_key(&number) && self.is_sparse(start..number) {
            return None;
        }
        if self.fed.start != start || self.fed.end > number {
            self.monitor = Monitor::new(self.plan.window.span / MILLISECOND);
            self.fed = start..start;
        }
        let mut verdict = None;
        for next in self.fed.end..=number {
            verdict = self.monitor.judge(self.seen(next).unwrap_or(f64::NAN));
        }
        self.fed.end = number + 1;
        verdict
    }

    /// Describes the episode of the windows `first..=last`.
    pub(super) fn observation(mut self, first: i64, last: i64) -> Option<Observation> {
        let measure = measure(self.figure);
        let mut verdict = None;
        let chart = chart(self.plan, measure.clone(), self.start(first)?, (first, last), |number| {
            let of_window = self.verdict(number);
            if number == first {
                verdict = of_window;
            }
            ChartPoint { seen: self.seen(number), expected: of_window.map(|verdict| verdict.expected) }
        });
        let verdict = verdict?;
        let seen = rounded(self.seen(first)?);
        let mut sentence = format!("The {measure} was {seen}; about {} was expected.", rounded(verdict.expected));
        if let width @ 2.. = verdict.sign.width() {
            let side = if verdict.direction.is_gt() { "high" } else { "low" };
            sentence.push_str(&format!(" Taken together, the last {width} windows were unusually {side}."));
        }
        if last - first >= LASTING {
            sentence.push_str(&self.outlook(last));
        }
        Some(Observation { sentence, chart })
    }

    /// Says when an episode ends without a recovery, so that nobody takes that end for one.
    fn outlook(&self, last: i64) -> String {
        let remembered = self.test.history / self.plan.window.span;
        let windows = match self.seen(last) {
            Some(0.0) => remembered.min(self.plan.remember),
            _ => remembered.min(self.monitor.patience() as i64),
        };
        format!(" If it does not return, the new level counts as normal after about {windows} windows.")
    }
}

/// Charts the beginning of an episode, and the windows before it from `earliest` on.
pub(super) fn chart(
    plan: &Plan,
    measure: String,
    earliest: i64,
    (first, last): (i64, i64),
    point: impl FnMut(i64) -> ChartPoint,
) -> Chart {
    let from = earliest.max(first - CHART_WINDOWS_MAX);
    let points: Vec<ChartPoint> = (from..=last.min(first + CHART_WINDOWS_MAX)).map(point).collect();
    let unusual = (first - from) as usize..points.len();
    Chart { measure, start: plan.start(from).0, step: plan.window.span, points, unusual }
}

fn measure(figure: &Figure) -> String {
    match figure {
        Figure::Count => "count".to_owned(),
        Figure::Sum(field) => format!("sum of {field}"),
        Figure::Average(field) => format!("average of {field}"),
        Figure::Least(field) => format!("minimum of {field}"),
        Figure::Greatest(field) => format!("maximum of {field}"),
        Figure::Quantile(field, share) => format!("p{} of {field}", (share * 1e6).round() / 1e4),
        Figure::Different(values) => format!("number of different {}", values.fields.join(", ")),
        Figure::Share(_) => "share".to_owned(),
    }
}
