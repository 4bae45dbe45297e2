//! Requests that stop short of steps which the most similar request of the baseline took.
//!
//! Unlike `flows`, this needs only one request in each window, so it suits rare jobs. It makes up for that by counting only
//! the steps that occur nowhere in the range.

use std::collections::{BTreeMap, BTreeSet};

use vigil_model::{Level, Timestamp};

use crate::clue::{Clue, strongest};
use crate::explanation::{Claim, Signal};
use crate::limits::{CANDIDATES_MAX, STEPS_MAX};
use crate::links;
use crate::observations::Line;
use crate::scene::{Scene, is_covered};
use crate::statistics::{ramp, seconds};
use crate::wording::{clock, quote};

const WEIGHT: f64 = 0.5;
/// The part of the score that goes to the source which should have taken over.
const SUCCESSOR: f64 = 0.7;
/// Seconds without a line after which a request's id counts as used again, as background tasks do.
const PAUSE_MAX: f64 = 30.0;
/// So many missing steps in a row are where a request went astray, even if more are missing later.
const LONG_GAP: usize = 5;

/// The lines of one request in one window.
#[derive(Default)]
struct Journey<'a> {
    /// The first line of each statement, in order.
    steps: Vec<(usize, &'a Line)>,
    statements: BTreeSet<usize>,
    end: Timestamp,
}

pub(crate) fn find<'a>(scene: &Scene<'a>, onset: Timestamp) -> Vec<Clue<'a>> {
    // A sample cannot show that a step occurs nowhere.
    if scene.seen.census.is_some() || scene.seen.is_partial {
        return Vec::new();
    }
    let (during, before): (Vec<_>, Vec<_>) = journeys(scene).into_iter().partition(|it| scene.in_range(it.end));
    let distinct: BTreeMap<&BTreeSet<usize>, &Journey<'a>> = before.iter().map(|it| (&it.statements, it)).collect();
    let mut by_statement: BTreeMap<usize, Vec<&Journey<'a>>> = BTreeMap::new();
    for journey in distinct.values() {
        journey.statements.iter().for_each(|statement| by_statement.entry(*statement).or_default().push(journey));
    }

    let mut clues = Vec::new();
    for journey in during.iter().filter(|journey| !distinct.contains_key(&journey.statements)) {
        let mut relatives: Vec<_> = journey.statements.iter().filter_map(|it| by_statement.get(it)).collect();
        relatives.sort_by_key(|journeys| journeys.len());
        let candidates = relatives.into_iter().flatten().take(CANDIDATES_MAX).map(|it| (*it, journey.likeness(it)));
        if let Some((model, _)) = candidates.max_by(|one, other| one.1.total_cmp(&other.1)) {
            clues.extend(compare(scene, journey, model, onset).into_iter().flatten());
        }
    }
    strongest(clues, |clue| clue.score)
}

fn journeys<'a>(scene: &Scene<'a>) -> Vec<Journey<'a>> {
    let mut ended = Vec::new();
    let mut open: BTreeMap<(&str, bool), Journey<'a>> = BTreeMap::new();
    for (line, statement) in scene.seen.lines.iter().zip(&scene.statement_of) {
        if line.request.is_empty() || line.level >= Level::Warn {
            continue;
        }
        let journey = open.entry((&line.request, scene.in_range(line.time))).or_default();
        if seconds(journey.end, line.time) > PAUSE_MAX {
            ended.push(std::mem::take(journey));
        }
        journey.end = line.time;
        if journey.statements.insert(*statement) {
            journey.steps.push((*statement, line));
        }
    }
    ended.extend(open.into_values());
    ended.retain(|journey| (1..=STEPS_MAX).contains(&journey.steps.len()));
    ended
}

impl Journey<'_> {
    fn shared(&self, other: &Journey<'_>) -> f64 {
        self.statements.intersection(&other.statements).count() as f64
    }

    /// A model that has all of its steps is the best, even if it goes on for much longer.
    fn likeness(&self, model: &Journey<'_>) -> f64 {
        self.shared(model).powi(4) / model.steps.len() as f64
    }
}

fn compare<'a>(
    scene: &Scene<'a>,
    journey: &Journey<'a>,
    model: &Journey<'a>,
    onset: Timestamp,
) -> Option<Vec<Clue<'a>>> {
    // Each chunk is a step that was taken, and the missing ones that follow it.
    let chunks = model.steps.chunk_by(|_, (statement, _)| !journey.statements.contains(statement));
    let chunks: Vec<_> = chunks.filter(|chunk| journey.statements.contains(&chunk[0].0)).collect();
    let vanished =
        |chunk: &[(usize, &Line)]| chunk.iter().filter(|it| scene.statements[it.0].during.count == 0).count();
    let missing: usize = chunks.iter().map(|chunk| vanished(chunk)).sum();
    let gap = chunks.iter().rev().max_by_key(|chunk| vanished(chunk).min(LONG_GAP))?;
    let [(statement, usual_last), (_, next), ..] = gap else { return None };
    let (_, last) = journey.steps.iter().find(|step| step.0 == *statement)?;
    if !is_covered(&scene.seen.lines_cover, last.time, 2.0 * seconds(usual_last.time, next.time) + 1.0) {
        return None;
    }

    // A short request resembles a part of many others.
    let shared = journey.shared(model);
    let fit = ramp(shared / journey.steps.len() as f64, 0.2, 0.6) * ramp(shared, -10.0, 15.0);
    // A few missing steps mean much if nothing else has vanished.
    let size = ramp((missing as f64).ln(), -0.5, 4.0).max(missing as f64 / scene.vanished_count.max(1) as f64);
    let score = WEIGHT * fit * size * scene.closeness(last.time, onset).sqrt();
    let text = format!(
        "At {}, a request in {} got as far as {}, but {} did not go on with {} as in the baseline.",
        clock(last.time),
        last.source,
        quote(&last.message),
        next.source,
        quote(&next.message),
    );
    let claim = Claim::new(text, [&last.id, &next.id], links::request(last, scene.windows.whole()));
    let mut clues = vec![Clue::new(Signal::VanishedPattern, &last.source, score, last.time, claim.clone())];
    if next.source != last.source {
        clues.push(Clue::new(Signal::VanishedPattern, &next.source, score * SUCCESSOR, last.time, claim));
    }
    Some(clues)
}
