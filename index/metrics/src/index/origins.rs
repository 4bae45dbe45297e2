//! Makes one stream of the samples that several origins have of a series.
//!
//! Two scrapers see a counter a moment apart, and their clocks differ, so interleaved samples would look like resets.
//! In each full hour, the origin with the most samples therefore leads, and the others only fill its gaps. Whole hours
//! decide, whatever the range of a query, so neighbouring queries agree.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::join::{Sample, join};
use super::summary::TimeSpan;
use crate::limits::HOUR_MS;

/// The interval of a series that has no two samples of one origin in an hour.
const USUAL_INTERVAL_MS: i64 = 60_000;
/// Samples that are further apart do not form one stream for a query, because of its lookback.
const INTERVAL_MAX_MS: i64 = 300_000;
/// How far apart the clocks of two origins may be without a false reset.
const SKEW_MAX_MS: i64 = 180_000;

/// Returns the whole hours that decide about the samples within `times`.
pub(super) fn deciding_times(times: TimeSpan) -> TimeSpan {
    let hour_of = |time: i64| time.saturating_sub(time.rem_euclid(HOUR_MS));
    let first = hour_of(times.first.saturating_sub(INTERVAL_MAX_MS));
    TimeSpan { first, last: hour_of(times.last).saturating_add(HOUR_MS - 1) }
}

#[derive(Clone, Copy)]
struct Choice<'a> {
    origin: usize,
    sample: &'a Sample,
}

/// The origins are in the order of their names, and the samples of each are joined.
pub(super) fn merge(origins: &[Vec<Sample>]) -> Vec<Sample> {
    let mut hours: BTreeMap<i64, Vec<(usize, &[Sample])>> = BTreeMap::new();
    for (origin, samples) in origins.iter().enumerate() {
        for of_hour in samples.chunk_by(|a, b| hour(a) == hour(b)) {
            hours.entry(hour(&of_hour[0])).or_default().push((origin, of_hour));
        }
    }
    let mut chosen: Vec<Choice<'_>> = Vec::new();
    let mut markers = Vec::new();
    for streams in hours.values() {
        let ranked = rank(streams);
        let interval = ranked.iter().find_map(|stream| median_step(stream)).unwrap_or(USUAL_INTERVAL_MS);
        for choice in fill_gaps(&ranked, interval) {
            if !is_bad_seam(&chosen, choice, interval) {
                chosen.push(choice);
            }
        }
        // A stale marker ends only the stream of its own origin.
        for (origin, samples) in streams {
            let others = || origins.iter().enumerate().filter(|(other, _)| other != origin);
            let ends_series = |marker: &&Sample| !others().any(|(_, other)| is_alive(other, marker.time, interval));
            markers.extend(samples.iter().filter(|sample| sample.is_stale()).filter(ends_series));
        }
    }
    let mut merged: Vec<Sample> = chosen.iter().map(|choice| choice.sample).chain(markers).cloned().collect();
    join(&mut merged);
    merged
}

fn hour(sample: &Sample) -> i64 {
    if sample.rollup.is_some() { sample.interval_number(HOUR_MS) } else { sample.time.div_euclid(HOUR_MS) }
}

/// Estimates the time of the first raw sample that a sample stands for.
fn first_time(sample: &Sample, interval: i64) -> i64 {
    let Some(rollup) = &sample.rollup else { return sample.time };
    let by_count = sample.time - i64::from(rollup.count.saturating_sub(1)) * interval;
    by_count.max(sample.interval_number(rollup.interval) * rollup.interval)
}

/// Returns the streams of an hour without stale markers, the longest first.
fn rank<'a>(streams: &[(usize, &'a [Sample])]) -> Vec<Vec<Choice<'a>>> {
    let mut ranked: Vec<Vec<Choice<'a>>> = Vec::new();
    for (origin, samples) in streams {
        let live = samples.iter().filter(|sample| !sample.is_stale());
        ranked.push(live.map(|sample| Choice { origin: *origin, sample }).collect());
    }
    // The sort is stable, so the lower origin wins a tie.
    ranked.sort_by_cached_key(|stream| {
        Reverse(stream.iter().map(|choice| u64::from(choice.sample.count())).sum::<u64>())
    });
    ranked
}

fn median_step(stream: &[Choice<'_>]) -> Option<i64> {
    let raw_step =
        |pair: &[Choice<'_>]| (pair[1].sample.time - pair[0].sample.time) / i64::from(pair[1].sample.count().max(1));
    let mut steps: Vec<i64> = stream.windows(2).map(raw_step).collect();
    let middle = steps.len().checked_sub(1)? / 2;
    Some(INTERVAL_MAX_MS.min(*steps.select_nth_unstable(middle).1))
}

/// Takes from each stream the samples that are a whole interval away from those of all better streams.
fn fill_gaps<'a>(ranked: &[Vec<Choice<'a>>], interval: i64) -> Vec<Choice<'a>> {
    let mut taken: Vec<Choice<'a>> = Vec::new();
    for stream in ranked {
        let is_in_gap = |choice: &&Choice<'a>| {
            let time = choice.sample.time.midpoint(first_time(choice.sample, interval));
            let nearest = taken.partition_point(|other| other.sample.time <= time - interval);
            taken.get(nearest).is_none_or(|other| first_time(other.sample, interval) >= time + interval)
        };
        let fillers: Vec<Choice<'a>> = stream.iter().filter(is_in_gap).copied().collect();
        taken.extend(fillers);
        taken.sort_by_key(|choice| choice.sample.time);
    }
    taken
}

/// Whether a sample of another origin follows too closely, or is an earlier state of a counter.
fn is_bad_seam(chosen: &[Choice<'_>], next: Choice<'_>, interval: i64) -> bool {
    let Some(last) = chosen.last().filter(|last| last.origin != next.origin) else { return false };
    let is_too_close = next.sample.count() == 1 && next.sample.time - last.sample.time < interval;
    is_too_close || is_skew(chosen, last.sample, next.sample)
}

/// Whether a fall leads to where a growing counter has just been. That is skew between two clocks, and not a reset.
fn is_skew(chosen: &[Choice<'_>], last: &Sample, next: &Sample) -> bool {
    let earliest = next.time - SKEW_MAX_MS;
    let value = size(next);
    let has_fallen = value < size(last) && value != 0.0;
    if !has_fallen || last.time < earliest {
        return false;
    }
    let mut oldest = last;
    for earlier in chosen.iter().rev().skip(1).map(|choice| choice.sample) {
        if size(earlier) > size(oldest) {
            // A gauge, or a counter that was reset since.
            return false;
        }
        oldest = earlier;
        if size(oldest) <= value || oldest.time < earliest {
            break;
        }
    }
    let growth_per_ms = (size(last) - size(oldest)) / (last.time - oldest.time) as f64;
    size(last) - value <= growth_per_ms * (last.time - earliest) as f64
}

/// Returns a float, or the observations of a histogram.
fn size(sample: &Sample) -> f64 {
    sample.float().or_else(|| Some(sample.value.histogram()?.count)).unwrap_or(0.0)
}

/// Whether a stream had a sample within two intervals before `time`, and has not ended since.
fn is_alive(samples: &[Sample], time: i64, interval: i64) -> bool {
    let until = samples.partition_point(|sample| sample.time <= time);
    samples[..until].last().is_some_and(|last| !last.is_stale() && time - last.time <= 2 * interval)
}
