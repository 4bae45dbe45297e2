//! Derives conditions that hold in every event that matches a filter.

use vigil_query::{Field, FieldTest, Filter, Glob, GlobPart, Set, TIME_FIELD, required_literals};

use super::names::decoded;
use super::witness::{Where, Witness, WitnessTest};

/// A condition that every matching event satisfies.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Clue {
    /// Nothing is known.
    Nothing,
    /// This witness is present.
    Seen(Witness),
    /// All of these hold.
    All(Vec<Clue>),
    /// At least one of these holds.
    Some(Vec<Clue>),
}

impl Clue {
    /// Derives the clues of a filter whose field names have been replaced with numbers.
    pub(super) fn of(filter: &Filter) -> Clue {
        match filter {
            Filter::All | Filter::Not(_) => Clue::Nothing,
            Filter::And(parts) => Clue::All(parts.iter().map(Clue::of).collect()),
            Filter::Or(parts) => Clue::Some(parts.iter().map(Clue::of).collect()),
            Filter::Field { field: Field::Named(name), .. } if name == TIME_FIELD => Clue::Nothing,
            Filter::Field { field: Field::Named(name), test } => of_test(Where::Field(decoded(name)), test),
            Filter::Field { field: Field::Any, test } => of_test(Where::Anywhere, test),
            Filter::Fields { left, .. } if left == TIME_FIELD => Clue::Nothing,
            Filter::Fields { left, .. } => present(Where::Field(decoded(left))),
        }
    }

    /// Calls `then` for every witness.
    pub(super) fn each<'c>(&'c self, then: &mut dyn FnMut(&'c Witness)) {
        match self {
            Clue::Nothing => {}
            Clue::Seen(witness) => then(witness),
            Clue::All(parts) | Clue::Some(parts) => parts.iter().for_each(|part| part.each(then)),
        }
    }
}

/// Returns the clues of a test and of its variants for other spellings.
fn of_test(field: Where, test: &FieldTest) -> Clue {
    let respelled = test.respelled();
    if respelled.is_empty() {
        return of_one(field, test);
    }
    let each = std::iter::once(test).chain(&respelled).map(|test| of_one(field, test));
    Clue::Some(each.collect())
}

fn of_one(field: Where, test: &FieldTest) -> Clue {
    let text = |text: &str, begins, ends| match WitnessTest::text(text, begins, ends) {
        Some(test) => Clue::Seen(Witness { field, test }),
        None => Clue::Nothing,
    };
    let inside = |one: &String| text(one, false, false);
    match test {
        FieldTest::Verbatim(test) => of_test(field, test),
        FieldTest::Like(glob, _) => of_glob(field, glob, &text),
        FieldTest::Exact(whole) => text(whole, true, true),
        FieldTest::ExactPrefix(head) if !head.is_empty() => text(head, true, false),
        FieldTest::Phrase(part)
        | FieldTest::CasedPhrase(part)
        | FieldTest::Prefix(part)
        | FieldTest::CasedPrefix(part)
        | FieldTest::Substring(part, _) => inside(part),
        FieldTest::In(Set::Values(values)) => Clue::Some(values.iter().map(|value| text(value, true, true)).collect()),
        FieldTest::ContainsAny(Set::Values(values)) => Clue::Some(values.iter().map(inside).collect()),
        FieldTest::ContainsAll(Set::Values(values)) => Clue::All(values.iter().map(inside).collect()),
        FieldTest::Sequence(texts) => Clue::All(texts.iter().map(inside).collect()),
        FieldTest::Regex(pattern) => {
            let some = |texts: &Vec<String>| Clue::Some(texts.iter().map(inside).collect());
            Clue::All(required_literals(pattern).iter().map(some).chain([present(field)]).collect())
        }
        FieldTest::ExactPrefix(_)
        | FieldTest::Exists
        | FieldTest::Compare(..)
        | FieldTest::Range { .. }
        | FieldTest::StringRange(..)
        | FieldTest::LengthRange(..)
        | FieldTest::IpRange(_)
        | FieldTest::ValueType(_)
        | FieldTest::DayRange { .. }
        | FieldTest::WeekRange { .. } => present(field),
        FieldTest::Empty
        | FieldTest::In(Set::Query(_))
        | FieldTest::ContainsAny(Set::Query(_))
        | FieldTest::ContainsAll(Set::Query(_)) => Clue::Nothing,
    }
}

fn present(field: Where) -> Clue {
    match field {
        Where::Field(_) => Clue::Seen(Witness { field, test: WitnessTest::Present }),
        // Every event has some field.
        Where::Anywhere => Clue::Nothing,
    }
}

fn of_glob(field: Where, glob: &Glob, text: &dyn Fn(&str, bool, bool) -> Clue) -> Clue {
    let Some(last) = glob.parts().len().checked_sub(1) else { return Clue::Nothing };
    let texts = glob.parts().iter().enumerate().filter_map(|(n, part)| match part {
        GlobPart::Text(part) => Some(text(part, n == 0, n == last)),
        GlobPart::One | GlobPart::Many => None,
    });
    let mut clues: Vec<Clue> = texts.collect();
    match clues.len() {
        0 => present(field),
        1 => clues.remove(0),
        _ => Clue::All(clues),
    }
}
