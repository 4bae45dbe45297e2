//! Sources and messages that were steady and have stopped.

use vigil_model::{Level, Timestamp};

use crate::clue::{Clue, strongest};
use crate::explanation::{Claim, Signal};
use crate::links;
use crate::observations::Line;
use crate::pattern::Pattern;
use crate::scene::{Scene, quote_with_variants};
use crate::statistics::{ramp, seconds};
use crate::wording::{clock, duration, times};

const SOURCE_WEIGHT: f64 = 0.65;
const PATTERN_WEIGHT: f64 = 0.55;
/// What remains for messages of requests, which also stop when their callers do.
const ON_REQUEST: f64 = 0.3;
/// Events of the baseline that show a rhythm.
const BASELINE_MIN: u64 = 5;

struct Silence<'s, 'a> {
    pattern: &'s Pattern<'a>,
    last: Timestamp,
    /// The longest usual pause, in seconds.
    pause: f64,
    certainty: f64,
}

/// Says when the events end, if that is long before the range does. No single source is then to blame.
pub(crate) fn of_all(scene: &Scene<'_>) -> Option<Claim> {
    let steady = scene.sources.values().filter(|all| all.before.count >= BASELINE_MIN);
    let pause = steady.map(|all| all.before.pause.max(all.during.pause)).reduce(f64::min)?;
    let end = scene.windows.range.to;
    let last = scene.seen.lines.iter().rfind(|line| line.time < end)?;
    if scene.seen.is_partial || seconds(last.time, end) < (5.0 * pause).max(60.0) {
        return None;
    }
    let text = format!("No source has logged anything from {} to the end of the range.", clock(last.time));
    Some(Claim::new(text, [&last.id], links::event(last, &links::of_source(&last.source), scene.windows.whole())))
}

/// Finds the sources that log nothing any more, while others do.
pub(crate) fn of_sources<'a>(scene: &Scene<'a>) -> Vec<Clue<'a>> {
    let clue = |silence: Silence<'_, 'a>| {
        let source = silence.pattern.source;
        let lines: Vec<&Line> = scene.seen.lines.iter().rev().filter(|line| line.source == *source).collect();
        let text = format!(
            "{source} has logged nothing since {}, although it usually pauses for at most {}.",
            clock(silence.last),
            duration(silence.pause),
        );
        silence.clue(scene, SOURCE_WEIGHT, text, &lines)
    };
    silences(scene, scene.sources.values()).into_iter().map(clue).collect()
}

/// Finds the messages that stopped before the trouble began.
pub(crate) fn of_patterns<'a>(scene: &Scene<'a>, onset: Timestamp) -> Vec<Clue<'a>> {
    let clue = |silence: Silence<'_, 'a>| {
        let pattern = silence.pattern;
        let mut lines = scene.examples(pattern, scene.windows.whole());
        lines.reverse();
        let text = format!(
            "{} stopped logging {} at {}; the baseline has it {}.",
            pattern.source,
            quote_with_variants(pattern, &lines),
            clock(silence.last),
            times(pattern.before.count),
        );
        // A message that was not yet overdue may be the success that the errors replace.
        let lead = if seconds(silence.last, onset) > 2.0 * silence.pause { 1.0 } else { 0.5 };
        silence.clue(scene, PATTERN_WEIGHT * lead * scene.closeness(silence.last, onset).sqrt(), text, &lines)
    };
    silences(scene, scene.patterns().iter().filter(|it| it.level < Level::Warn)).into_iter().map(clue).collect()
}

fn silences<'s, 'a>(scene: &Scene<'a>, patterns: impl Iterator<Item = &'s Pattern<'a>>) -> Vec<Silence<'s, 'a>> {
    if scene.seen.is_partial {
        return Vec::new();
    }
    // The windows may reach beyond the data.
    let before = || scene.sources.values().map(|all| all.before).filter(|tally| tally.count > 0);
    let during = scene.sources.values().map(|all| all.during).filter(|tally| tally.count > 0);
    let Some(start) = before().map(|tally| tally.first).min() else { return Vec::new() };
    let Some(end) = during.map(|tally| tally.last).max() else { return Vec::new() };
    let baseline_end = before().map(|tally| tally.last).fold(start, Timestamp::max);

    let silence = |pattern: &'s Pattern<'a>| {
        let Pattern { before, during, .. } = pattern;
        let pauses = [before.pause, during.pause, seconds(start, before.first), seconds(before.last, baseline_end)];
        let pause = pauses.into_iter().fold(1.0, f64::max);
        let last = if during.count > 0 { during.last } else { before.last };
        let length = seconds(last.max(scene.windows.range.from), end);
        let steadiness = ramp(seconds(start, baseline_end) / pause, 2.0, 5.0);
        // Senders deliver in batches, so the last seconds may just not have arrived.
        let certainty = steadiness * ramp(length / pause, 2.0, 5.0) * ramp(length, 10.0, 30.0);
        Silence { pattern, last, pause, certainty }
    };
    strongest(patterns.filter(|pattern| pattern.before.count >= BASELINE_MIN).map(silence), |it| it.certainty)
}

impl<'a> Silence<'_, 'a> {
    fn clue(&self, scene: &Scene<'a>, weight: f64, text: String, lines: &[&Line]) -> Clue<'a> {
        let is_on_request = 2 * lines.iter().filter(|line| !line.request.is_empty()).count() > lines.len();
        let score = weight * self.certainty * if is_on_request { ON_REQUEST } else { 1.0 };
        Clue::new(
            Signal::VanishedPattern,
            self.pattern.source,
            score,
            self.last,
            scene.claim(text, self.pattern, lines),
        )
    }
}
