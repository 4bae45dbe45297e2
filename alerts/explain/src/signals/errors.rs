//! Errors that are new or more frequent, in logs and in spans.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use vigil_query::TimeRange;

use crate::clue::{Clue, Moment, NOTABLE, strongest};
use crate::explanation::{Claim, RuledOut, Signal};
use crate::links;
use crate::pattern::Pattern;
use crate::scene::{Scene, message_of, quote_with_variants};
use crate::statistics::{Share, ramp, seconds, shift, surprise};
use crate::wording::{clock, quote, times};

const WEIGHT: f64 = 0.7;
/// The most that the symptom's own errors score. They show where it hurts, which need not be where it started.
const SYMPTOM: f64 = 0.2;
/// The part of an error's score that also goes to a service which it names.
const NAMED: f64 = 0.5;
/// What remains of a single error of no request, if another source keeps failing from before the symptom on.
const STRAY: f64 = 0.25;
/// The number of errors from which a source keeps failing.
const SUSTAINED: u64 = 20;
/// Usual errors that are listed as ruled out.
const USUAL_SHOWN: usize = 3;

pub(crate) fn find<'a>(scene: &Scene<'a>) -> Vec<Clue<'a>> {
    let mut clues = failed_operations(scene);
    let mut symptoms = Vec::new();
    let mut singles = Vec::new();
    let mut failing = Vec::new();
    for (pattern, score) in strongest(scored(scene), |(_, score)| *score) {
        let examples = &scene.rise_of(pattern);
        let since = pattern.since(examples);
        let text = format!(
            "{} logged the error {} {} in the range and {} in the baseline, starting at {}.",
            pattern.source,
            quote_with_variants(pattern, examples),
            times(pattern.during.count),
            times(pattern.before.count),
            clock(since),
        );
        let mut clue =
            Clue::new(Signal::FirstError, pattern.source, score, since, scene.claim(text, pattern, examples));
        if let Some(named) = examples.first().and_then(|line| scene.named_in(line)) {
            let text =
                format!("An error of {} names {named}: {}.", pattern.source, quote(message_of(pattern, examples)));
            clues.push(Clue::new(Signal::Field, named, score * NAMED, since, Claim { text, ..clue.claim.clone() }));
        }
        for line in examples.iter().filter(|line| !line.request.is_empty()) {
            clue.requests.entry(&line.request).or_insert_with(|| scene.moment(line));
        }
        if examples.iter().any(|line| scene.is_symptom(line)) {
            symptoms.push(clue);
        } else if pattern.during.count == 1 && clue.requests.is_empty() {
            singles.push(clue);
        } else {
            let precedes_symptom = scene.symptom_since.is_some_and(|symptom| since <= symptom);
            if pattern.is_new() && pattern.during.count >= SUSTAINED && precedes_symptom {
                failing.push(clue.source.clone());
            }
            clues.push(clue);
        }
    }
    for single in singles.iter_mut().filter(|single| !failing.is_empty() && !failing.contains(&single.source)) {
        single.score *= STRAY;
    }
    clues.extend(singles);
    // If the symptom spans several sources, as `level:error` does, their order still tells where it started.
    if symptoms.windows(2).all(|pair| pair[0].source == pair[1].source) {
        let later = |clue: &&mut Clue<'_>| clue.signal == Signal::FirstError && is_after_symptom(scene, clue);
        clues.iter_mut().filter(later).for_each(|clue| clue.score *= SYMPTOM);
        symptoms.iter_mut().for_each(|clue| clue.score = clue.score.min(SYMPTOM));
    }
    clues.extend(symptoms);
    clues
}

/// Whether a clue begins too late to be the cause. A timeout lets the caller fail a little before the callee does.
fn is_after_symptom(scene: &Scene<'_>, clue: &Clue<'_>) -> bool {
    scene.symptom_since.is_some_and(|since| clue.since > since.plus_millis(10_000))
}

/// Returns the most frequent errors that are no more frequent than in the baseline.
pub(crate) fn usual(scene: &Scene<'_>) -> Vec<RuledOut> {
    let mut patterns = scored(scene);
    patterns.retain(|(pattern, score)| *score < NOTABLE && !pattern.is_new());
    patterns.sort_by_key(|(pattern, _)| Reverse(pattern.during.count));
    let entry = |(pattern, _): (&Pattern<'_>, f64)| {
        let examples = scene.examples(pattern, scene.windows.baseline);
        let text = format!(
            "The error {} of {} is not new: it occurs {} in the baseline and {} in the range.",
            quote_with_variants(pattern, &examples),
            pattern.source,
            times(pattern.before.count),
            times(pattern.during.count),
        );
        RuledOut { signal: Signal::FirstError, claim: scene.claim(text, pattern, &examples) }
    };
    patterns.into_iter().take(USUAL_SHOWN).map(entry).collect()
}

/// Scores the errors of the range, earliest first.
fn scored<'s, 'a>(scene: &'s Scene<'a>) -> Vec<(&'s Pattern<'a>, f64)> {
    let errors = || scene.patterns().iter().filter(|pattern| pattern.is_error());
    // Where rare errors come and go, one more means little (after Good and Turing).
    let rare = errors().filter(|pattern| (1..10).contains(&pattern.before.count)).count() as f64;
    let novelty = if scene.symptom_since.is_some() { 1.0 / (1.0 + rare / 8.0) } else { 0.8 / (1.0 + rare) };
    let score = |pattern: &Pattern<'_>| {
        let (before, during) = scene.shares(pattern.before.count, pattern.during.count);
        let rise = ramp(surprise(before, during), 3.0, 14.0) * ramp(during.ratio() / before.ratio(), 1.5, 4.0);
        if pattern.is_new() {
            return (WEIGHT * rise.max(novelty)).max(NOTABLE);
        }
        // The share of a steady error also rises when all else falls quiet.
        let pace = |count: u64, window: TimeRange| count as f64 / seconds(window.from, window.to);
        let speedup = pace(during.hits, scene.windows.range) / pace(before.hits, scene.windows.baseline);
        WEIGHT * rise * ramp(speedup, 1.0, 2.0)
    };
    let mut scored: Vec<_> = errors().filter(|it| it.during.count > 0).map(|it| (it, score(it))).collect();
    scored.sort_by_key(|(pattern, _)| pattern.during.first);
    scored
}

/// Finds the operations that fail more often, although nothing that they call does.
fn failed_operations<'a>(scene: &Scene<'a>) -> Vec<Clue<'a>> {
    let fails_first = |position: &usize| {
        scene.operation(*position).failed && !scene.children[*position].iter().any(|it| scene.operation(*it).failed)
    };
    let mut groups: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    for (position, operation) in scene.seen.operations.iter().enumerate() {
        groups.entry((&operation.source, &operation.name)).or_default().push(position);
    }
    let clues = groups.into_iter().filter_map(|((source, name), all)| {
        let (during, before): (Vec<usize>, Vec<_>) =
            all.iter().partition(|it| scene.in_range(scene.operation(**it).start));
        let outcomes: Vec<bool> = during.iter().map(fails_first).collect();
        let shift = shift(Share::of(before.iter().map(fails_first)), &outcomes)?;
        let failed: Vec<usize> = during[shift.stretch].iter().copied().filter(fails_first).collect();
        let first = scene.operation(*failed.first()?);
        let text = format!(
            "From {}, {} of {source} failed in {} of {} spans, against {} of {} in the baseline.",
            clock(first.start),
            quote(name),
            shift.during.hits,
            shift.during.total,
            shift.before.hits,
            shift.before.total,
        );
        let claim = Claim::new(text, failed.iter().map(|it| &scene.operation(*it).id), links::trace(first));
        let score = WEIGHT * ramp(shift.surprise, 4.0, 14.0);
        let mut clue = Clue::new(Signal::FirstError, source, score, first.end(), claim);
        for position in failed {
            let operation = scene.operation(position);
            clue.requests.insert(&operation.trace, Moment { time: operation.end(), operation: Some(position) });
        }
        Some(clue)
    });
    strongest(clues, |clue| clue.score)
}
