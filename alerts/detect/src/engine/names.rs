//! Interns the hundreds of field names used by rules and the source table, so that one pass over an event finds them
//! all.

use std::collections::{BTreeMap, HashMap}; // lookup only: names of a field
use std::hash::{BuildHasherDefault, Hasher};

use vigil_query::TIME_FIELD;
use vigil_query::common::column_name;

use crate::LogSource;
use crate::view::{Expression, Lookup, Scope, lookups};

/// Assigns a number to each referenced field. Sources that look a field up in the same way share its number.
#[derive(Default)]
pub(super) struct Names {
    /// Fields referenced by the source table.
    of_table: BTreeMap<String, u32>,
    of_rules: BTreeMap<LogSource, BTreeMap<String, u32>>,
    /// For each name, the ways in which it is looked up.
    variants: BTreeMap<String, Vec<(Vec<Lookup>, u32)>>,
    /// Stored name → the fields it can resolve to, each with its rank; 0 is the best.
    stored: ByName<Vec<(u32, u8)>>,
    /// Indexed by field number; `None` for a field that is never computed.
    formulas: Vec<Option<Box<Formula>>>,
}

/// How a field is computed.
pub(super) struct Formula {
    pub(super) name: String,
    /// Each with its rank among all lookups of the field.
    pub(super) expressions: Vec<(u8, &'static Expression)>,
}

type ByName<T> = HashMap<Box<[u8]>, T, BuildHasherDefault<NameHasher>>; // lookup only: names of a field

impl Names {
    /// Returns the name that filters use for the field `name`: its number, encoded as three characters. The code is
    /// never looked up in an event. Without `source`, `name` belongs to the source table.
    pub(super) fn code(&mut self, source: Option<&LogSource>, name: &str) -> String {
        if name == TIME_FIELD { name.to_owned() } else { coded(self.number(source, name)) }
    }

    /// Like [`Names::code`], for a name that already has a number.
    pub(super) fn known_code(&self, source: &LogSource, name: &str) -> String {
        self.known(Some(source), name).map_or_else(|| name.to_owned(), coded)
    }

    fn known(&self, source: Option<&LogSource>, name: &str) -> Option<u32> {
        source.map_or(Some(&self.of_table), |source| self.of_rules.get(source))?.get(name).copied()
    }

    /// Returns the number of the field that rules of `source` call `name`.
    pub(super) fn number(&mut self, source: Option<&LogSource>, name: &str) -> u32 {
        if let Some(number) = self.known(source, name) {
            return number;
        }
        let lookups = lookups(source.map_or(Scope::Table, Scope::Rule), name);
        let shared = self.variants.get(name).into_iter().flatten().find(|(known, _)| *known == lookups);
        let number = shared.map(|(_, number)| *number).unwrap_or_else(|| self.add(name, lookups));
        let numbers = match source {
            Some(source) => self.of_rules.entry(source.clone()).or_default(),
            None => &mut self.of_table,
        };
        numbers.insert(name.to_owned(), number);
        number
    }

    fn add(&mut self, name: &str, lookups: Vec<Lookup>) -> u32 {
        let number = self.len() as u32;
        let mut expressions = Vec::new();
        for (rank, lookup) in (0..).zip(&lookups) {
            match lookup {
                Lookup::Stored(stored) => self.stored.entry(stored.as_bytes().into()).or_default().push((number, rank)),
                Lookup::Computed(expression) => expressions.push((rank, *expression)),
            }
        }
        // Expressions such as `find(*)` look for the name that the rule wrote.
        let formula = Formula { name: column_name(name).to_owned(), expressions };
        self.formulas.push((!formula.expressions.is_empty()).then(|| Box::new(formula)));
        self.variants.entry(name.to_owned()).or_default().push((lookups, number));
        number
    }

    /// Returns the number of interned fields.
    pub(super) fn len(&self) -> usize {
        self.formulas.len()
    }

    /// Returns the formula of the field, if it can be computed.
    #[inline]
    pub(super) fn formula(&self, number: u32) -> Option<&Formula> {
        self.formulas.get(number as usize)?.as_deref()
    }

    /// Returns the fields that a stored name can resolve to.
    #[inline]
    pub(super) fn of(&self, stored: &[u8]) -> &[(u32, u8)] {
        self.stored.get(stored).map_or(&[], Vec::as_slice)
    }
}

fn coded(number: u32) -> String {
    assert!(number < 1 << 21, "rules with millions of names would not have fitted in memory");
    [0, 7, 14].map(|shift| char::from((number >> shift & 127) as u8)).iter().collect()
}

/// Decodes a field number encoded by [`Names::code`].
#[inline]
pub(super) fn decoded(code: &str) -> u32 {
    code.bytes().rev().fold(0, |number, byte| number << 7 | u32::from(byte))
}

/// A fast hasher for short names. Keys come only from rules, so a sender cannot force collisions.
#[derive(Default)]
pub(super) struct NameHasher(u64);

impl Hasher for NameHasher {
    #[inline]
    fn write(&mut self, bytes: &[u8]) {
        const FACTOR: u64 = 0x9e37_79b9_7f4a_7c15;
        let (words, rest) = bytes.as_chunks::<8>();
        let mut last = [0; 8];
        last[..rest.len()].copy_from_slice(rest);
        for word in words.iter().chain([&last]) {
            self.0 = (self.0.rotate_left(23) ^ u64::from_le_bytes(*word)).wrapping_mul(FACTOR);
        }
    }

    #[inline]
    fn write_usize(&mut self, len: usize) {
        self.0 ^= len as u64;
    }

    #[inline]
    fn finish(&self) -> u64 {
        self.0 ^ self.0 >> 32
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_code_is_its_number() {
        let mut names = Names::default();
        let source = LogSource::default();
        for number in [0, 1, 127, 128, 16_384, (1 << 21) - 1] {
            assert_eq!(decoded(&coded(number)), number);
        }
        assert_eq!(["a", "b", "a"].map(|name| names.code(Some(&source), name)), [coded(0), coded(1), coded(0)]);
        assert_eq!(names.code(None, TIME_FIELD), TIME_FIELD);
        assert_eq!(names.of(b"event_data.b"), [(1, names.of(b"event_data.b")[0].1)]);
        assert!(names.of(b"c").is_empty() && names.len() == 2);
    }
}
