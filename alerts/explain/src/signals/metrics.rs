//! Change points in metrics.
//!
//! A resource that runs out is a cause. Most other metrics, such as latency and traffic, move because of one, so they only
//! support a suspect.

use vigil_model::Timestamp;

use crate::clue::{Clue, strongest};
use crate::explanation::{Claim, Signal};
use crate::links;
use crate::observations::{Series, Source};
use crate::scene::Scene;
use crate::statistics::{median, quantile, ramp, seconds};
use crate::vocabulary::{MACHINES, REMAINDERS, RESOURCES, mentions};
use crate::wording::{clock, number};

const EXHAUSTED: f64 = 0.92;
const RESOURCE: f64 = 0.6;
const OTHER: f64 = 0.25;
/// What remains if a service reports a metric of the machine that it shares with others.
const SHARED: f64 = 0.3;
/// Samples of the baseline that tell what is usual.
const BASELINE_MIN: usize = 2;

const SERVICE_LABELS: [&str; 6] = ["service", "service_name", "service.name", "app", "container", "job"];
const HOST_LABELS: [&str; 6] = ["host", "host_name", "host.name", "hostname", "node", "instance"];

type Point = (Timestamp, f64);

/// A series that has left its usual level.
struct ChangePoint<'a> {
    series: &'a Series,
    since: Timestamp,
    usual: f64,
    now: f64,
    score: f64,
}

pub(crate) fn find<'a>(scene: &Scene<'a>) -> Vec<Clue<'a>> {
    let levels =
        scene.seen.series.iter().filter(|series| !series.tells_of_restarts() && !series.name.contains("timestamp"));
    let changes = strongest(levels.filter_map(|series| change_point(scene, series)), |change| change.score);
    let clue = |ChangePoint { series, since, usual, now, score }| {
        let source = series.source();
        let verb = if now > usual { "rose" } else { "fell" };
        let unit = if series.is_counter() { " per second" } else { "" };
        let text = format!(
            "At {}, {} of {source} {verb} from {} to {}{unit}.",
            clock(since),
            series.name,
            number(usual),
            number(now)
        );
        Clue::new(Signal::Metric, &source, score, since, claim(scene, series, since, text))
    };
    changes.into_iter().map(clue).collect()
}

/// Returns a claim that links to a graph. Samples have no ids, so its evidence is what the source did at that time.
pub(crate) fn claim(scene: &Scene<'_>, series: &Series, time: Timestamp, text: String) -> Claim {
    let source = series.source();
    let lines = scene.seen.lines.iter().filter(|line| line.source == source).map(|line| (line.time, &line.id));
    let spans = scene.seen.operations.iter().filter(|it| it.source == source).map(|it| (it.start, &it.id));
    let nearest = lines.chain(spans).min_by_key(|(at, _)| at.0.abs_diff(time.0));
    let mut shown = scene.windows.whole();
    shown.to = shown.to.max(time.plus_millis(60_000));
    Claim::new(text, nearest.map(|(_, id)| id), links::graph(&series.promql(), shown))
}

pub(crate) fn is_comparable(scene: &Scene<'_>, series: &Series) -> bool {
    split(scene, series).is_some()
}

/// Returns the usual values, and the points of the range.
fn split(scene: &Scene<'_>, series: &Series) -> Option<(Vec<f64>, Vec<Point>)> {
    let is_usual = |(time, _): &Point| *time < scene.windows.range.from || scene.windows.baseline.contains(*time);
    let (before, during): (Vec<Point>, Vec<Point>) = series.levels().into_iter().partition(is_usual);
    (before.len() >= BASELINE_MIN && !during.is_empty()).then(|| (before.iter().map(|point| point.1).collect(), during))
}

fn change_point<'a>(scene: &Scene<'_>, series: &'a Series) -> Option<ChangePoint<'a>> {
    let (before, during) = split(scene, series)?;
    let usual = median(before.iter().copied());
    let distance = |value: f64| (value - usual).abs();
    // Robust against an earlier fault in a quarter of the baseline.
    let noise = quantile(before.iter().copied().map(distance), 0.75);
    let peak = during.iter().map(|point| distance(point.1)).fold(0.0, f64::max);
    let limit = (6.0 * noise).max(0.2 * usual.abs()).max(peak / 2.0);
    let is_away = |point: &Point| distance(point.1) > limit;
    let stretches = during.split(|point| !is_away(point));
    let stretch = stretches.max_by_key(|stretch| stretch.len())?;
    let (since, _) = *stretch.first()?;
    let now = median(stretch.iter().map(|point| point.1));

    let lasts = stretch.last() == during.last();
    let persistence = ramp(stretch.len() as f64, 0.0, 4.0);
    let size = ramp((now / usual).abs().log2().abs(), 0.3, 2.0);
    let rarity =
        ramp(before.iter().filter(|value| distance(**value) > limit).count() as f64 / before.len() as f64, 0.3, 0.0);
    let support = size * persistence * rarity * ramp(before.len() as f64, 0.0, 8.0);
    let is_resource = mentions(&series.name, RESOURCES) && (now < usual) == series.is_remainder();
    let score = match series.capacity() {
        _ if series.name == "up" && now < usual => EXHAUSTED * ramp(stretch.len() as f64, 0.0, 2.0) * rarity,
        Some(capacity) if is_resource => {
            let duration = if lasts { 1.0 } else { persistence };
            EXHAUSTED * ramp(distance(now) / capacity, 0.2, 0.7) * duration
        }
        None if is_resource => RESOURCE * support,
        _ => OTHER * support,
    };
    let is_shared = series.is_of_machine() && matches!(series.source(), Source::Service(_));
    Some(ChangePoint { series, since, usual, now, score: if is_shared { score * SHARED } else { score } })
}

impl Series {
    pub(crate) fn source(&self) -> Source {
        let label = |names: &[&str]| names.iter().find_map(|name| self.labels.get(*name)).map_or("", String::as_str);
        let instance = label(&HOST_LABELS);
        let host = instance.rsplit_once(':').map_or(instance, |(host, _port)| host);
        // The job of a machine's exporter is no service.
        if !host.is_empty() && (self.name.starts_with("node_") || self.name.starts_with("windows_")) {
            return Source::of("", host);
        }
        // OpenTelemetry's job is `namespace/service`.
        Source::of(label(&SERVICE_LABELS).rsplit('/').next().unwrap_or_default(), host)
    }

    /// Whether it rises when a process starts again.
    pub(crate) fn tells_of_restarts(&self) -> bool {
        ["restarts", "start_time", "boot_time"].iter().any(|part| self.name.contains(part))
    }

    fn is_of_machine(&self) -> bool {
        MACHINES.iter().any(|start| self.name.starts_with(start))
    }

    /// Whether less of it is worse.
    fn is_remainder(&self) -> bool {
        let name = self.name.to_ascii_lowercase();
        REMAINDERS.iter().any(|word| name.contains(word) || self.labels.values().any(|value| value == word))
    }

    /// Whether its rate is examined, rather than its value.
    pub fn is_counter(&self) -> bool {
        let only_rises = || self.points.windows(2).all(|pair| pair[0].1 <= pair[1].1);
        self.name.ends_with("_total") || self.name.ends_with("_sum") || (self.name.ends_with("_count") && only_rises())
    }

    /// Returns the value that stands for all of a resource, if the name tells it.
    fn capacity(&self) -> Option<f64> {
        if mentions(&self.name, &["percent", "pct"]) {
            return Some(100.0);
        }
        if mentions(&self.name, &["ratio", "utili"]) {
            return Some(if self.points.iter().any(|point| point.1 > 2.0) { 100.0 } else { 1.0 });
        }
        self.name.ends_with("_seconds_total").then_some(1.0)
    }

    /// Returns the values of a gauge, or the rates of a counter between its resets.
    fn levels(&self) -> Vec<Point> {
        if !self.is_counter() {
            return self.points.clone();
        }
        let rises = self.points.windows(2).filter(|pair| pair[0].0 < pair[1].0 && pair[0].1 <= pair[1].1);
        rises.map(|pair| (pair[1].0, (pair[1].1 - pair[0].1) / seconds(pair[0].0, pair[1].0))).collect()
    }

    fn promql(&self) -> String {
        let quoted =
            |text: &str| format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n"));
        let matchers = self.labels.iter().map(|(name, value)| format!("{}={}", quoted(name), quoted(value)));
        let parts: Vec<String> = std::iter::once(quoted(&self.name)).chain(matchers).collect();
        let selector = format!("{{{}}}", parts.join(", "));
        if self.is_counter() { format!("rate({selector}[5m])") } else { selector }
    }
}
