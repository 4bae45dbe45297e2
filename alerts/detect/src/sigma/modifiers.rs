//! Parses the modifiers after a field name, as in `CommandLine|contains|all`.

use vigil_model::tree::Place;

use super::tree::{Result, fail};
use crate::Comparison;

/// The validated modifiers of a field.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Modifiers {
    /// All values must match, not just one.
    pub(super) all: bool,
    /// The test is negated.
    pub(super) negated: bool,
    /// Matching is case-sensitive.
    pub(super) cased: bool,
    /// Transformations applied to the values, in order.
    pub(super) changes: Vec<Change>,
    /// The part of a date that is compared.
    pub(super) part: Option<Part>,
    pub(super) test: Test,
}

/// A transformation applied to a value before matching.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Change {
    Expand,
    Windash,
    Utf16Le,
    Utf16Be,
    Utf16,
    Base64,
    Base64Offset,
}

/// A part of a date.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Part {
    Minute,
    Hour,
    Day,
    Week,
    Month,
    Year,
}

/// How a field is compared with a value.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) enum Test {
    /// The field equals the value. Without a field name, any field contains it.
    #[default]
    Is,
    Contains,
    StartsWith,
    EndsWith,
    /// A regular expression match, with its flags.
    Regex(String),
    Cidr,
    Exists,
    FieldRef,
    Compare(Comparison),
}

impl Modifiers {
    /// Parses a key into the field name and its modifiers.
    pub(super) fn of(key: &str, at: Place) -> Result<(&str, Modifiers)> {
        let mut words = key.split('|');
        let name = words.next().unwrap_or_default();
        let mut modifiers = Modifiers::default();
        words.try_for_each(|word| modifiers.add(word, at))?;
        modifiers.check(at).map(|()| (name, modifiers))
    }

    fn add(&mut self, word: &str, at: Place) -> Result<()> {
        match word {
            "all" => self.all = true,
            "neq" => self.negated = true,
            "cased" => self.cased = true,
            "expand" => self.changes.push(Change::Expand),
            "windash" => self.changes.push(Change::Windash),
            "wide" | "utf16le" => self.changes.push(Change::Utf16Le),
            "utf16be" => self.changes.push(Change::Utf16Be),
            "utf16" => self.changes.push(Change::Utf16),
            "base64" => self.changes.push(Change::Base64),
            "base64offset" => self.changes.push(Change::Base64Offset),
            "i" | "m" | "s" => match &mut self.test {
                Test::Regex(flags) => flags.push_str(word),
                _ => return fail(at, format!("`{word}` is only allowed after `re`")),
            },
            _ => return self.ask(word, at),
        }
        Ok(())
    }

    fn ask(&mut self, word: &str, at: Place) -> Result<()> {
        if let Some(part) = part_of(word) {
            return match self.part.replace(part) {
                None => Ok(()),
                Some(_) => fail(at, "only one part of a date can be compared"),
            };
        }
        let test = match word {
            "contains" => Test::Contains,
            "startswith" => Test::StartsWith,
            "endswith" => Test::EndsWith,
            "re" => Test::Regex(String::new()),
            "cidr" => Test::Cidr,
            "exists" => Test::Exists,
            "fieldref" => Test::FieldRef,
            "lt" => Test::Compare(Comparison::Less),
            "lte" => Test::Compare(Comparison::LessOrEqual),
            "gt" => Test::Compare(Comparison::Greater),
            "gte" => Test::Compare(Comparison::GreaterOrEqual),
            _ => return fail(at, format!("`{word}` is not a Sigma 2.1 modifier")),
        };
        match std::mem::replace(&mut self.test, test) {
            Test::Is => Ok(()),
            Test::FieldRef => fail(at, "`fieldref` cannot be combined with this modifier; compare the whole fields"),
            _ => fail(at, format!("`{word}` conflicts with the previous modifier: use two selections")),
        }
    }

    fn check(&self, at: Place) -> Result<()> {
        let of_texts = matches!(self.test, Test::Is | Test::Contains | Test::StartsWith | Test::EndsWith);
        let expands = self.changes.iter().all(|change| *change == Change::Expand);
        if !of_texts && !expands {
            return fail(at, "encoding and transforming modifiers only apply to text matching");
        }
        if self.part.is_some() && !matches!(self.test, Test::Is | Test::Compare(_)) {
            return fail(at, "a part of a date is a number: compare it with `lt`, `lte`, `gt`, `gte` or nothing");
        }
        if self.cased && !of_texts {
            return fail(at, "`cased` only applies to text matching; regular expressions are already case-sensitive");
        }
        Ok(())
    }
}

fn part_of(word: &str) -> Option<Part> {
    Some(match word {
        "minute" => Part::Minute,
        "hour" => Part::Hour,
        "day" => Part::Day,
        "week" => Part::Week,
        "month" => Part::Month,
        "year" => Part::Year,
        _ => return None,
    })
}
