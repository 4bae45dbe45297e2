//! `detected_level`: the common level of an event, in Loki's words.

use std::collections::BTreeMap;

use vigil_model::common::{CommonField, Reading, Scale};
use vigil_model::{Level, Value};

use crate::common::{LEVEL_COLUMN, is_on_scale, spelled_as};
use crate::logql::ast::TextTest;
use crate::{FieldTest, Filter, Set};

/// The spellings of `fatal` for which Loki has a level of its own, which is the first.
const CRITICAL: [&str; 3] = ["critical", "crit", "alert"];
const UNKNOWN: &str = "unknown";

/// Normalizes a word or one of Pino's numbers to `trace`, `debug`, `info`, `warn`, `error`, `critical`, `fatal` or
/// `unknown`.
pub fn level_of(text: &str) -> &'static str {
    on_scale(Scale::Words, text).or_else(|| on_scale(Scale::Bunyan, text)).unwrap_or(UNKNOWN)
}

fn on_scale(scale: Scale, text: &str) -> Option<&'static str> {
    let level = scale.level(Value::Str(text))?;
    if level != Level::Fatal {
        return Some(level.name());
    }
    let colourless = crate::decolorize(text);
    let word = colourless.as_deref().unwrap_or(text).trim_ascii();
    let is_critical = CRITICAL.iter().any(|critical| critical.eq_ignore_ascii_case(word));
    Some(if is_critical { CRITICAL[0] } else { level.name() })
}

/// Returns the fields in which levels are recognised, best first.
pub(super) fn candidates() -> impl Iterator<Item = (&'static str, Scale)> {
    CommonField::Level.candidates().iter().filter_map(|candidate| match candidate.reading {
        Reading::Level(scale) => Some((candidate.name, scale)),
        Reading::NotEmpty | Reading::Any => None,
    })
}

/// Returns the level of an event or group whose fields `text` looks up.
pub(super) fn of_event<'a>(text: &dyn Fn(&str) -> Option<&'a str>) -> &'static str {
    let found = candidates().find_map(|(name, scale)| on_scale(scale, text(name)?)).unwrap_or(UNKNOWN);
    // A group has the common level instead of its lines. The other fields tell only whether it is `critical`.
    match text(LEVEL_COLUMN).and_then(Level::of_word) {
        Some(level) if Level::of_word(found) != Some(level) => level.name(),
        _ => found,
    }
}

/// Returns a filter for the events whose level passes the test. Only `fields` can occur.
pub(super) fn filter(test: &TextTest, fields: &super::test::Fields<'_>) -> Filter {
    // If events without a level pass, this finds the events that fail, and negates that.
    let is_negated = test.holds(UNKNOWN);
    let tests_of = |scale: Scale| {
        let spelling = if scale == Scale::Line { Scale::Bunyan } else { scale };
        let is_wanted = |text: &String| on_scale(spelling, text).is_some_and(|level| test.holds(level) != is_negated);
        let (wanted, others): (Vec<_>, _) =
            Level::ALL.into_iter().flat_map(|level| scale.spellings(level)).partition(is_wanted);
        // The index cannot prune by an expression with single letters, but it can by words.
        let words = FieldTest::ContainsAny(Set::Values(wanted.clone()));
        (words, spelled_as(scale, wanted), spelled_as(scale, others))
    };
    let present: Vec<_> = candidates().filter(|(name, _)| fields.iter().any(|(field, _)| field == name)).collect();
    let mut tests = BTreeMap::new();
    let mut found: Option<Filter> = None;
    for (name, scale) in present.into_iter().rev() {
        let (words, wanted, others) = tests.entry(scale).or_insert_with(|| tests_of(scale)).clone();
        let has = |test| Filter::field(name, test).and(is_on_scale(name, scale));
        let later = found.map(|later| has(others).negated().and(later));
        found = Some(later.into_iter().fold(Filter::field(name, words).and(has(wanted)), Filter::or));
    }
    let found = found.unwrap_or(Filter::All.negated());
    if is_negated { found.negated() } else { found }
}
