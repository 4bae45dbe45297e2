//! Translates a filter into a condition on index terms, used to skip bodies that cannot match.
//!
//! Invariant: if a record matches the filter, the prune holds for the record's terms. A prune only means "may match",
//! so it is never negated.

mod inside;
mod undecoded;

use vigil_model::common::{CommonField, LINE_KEY, Reading};
use vigil_query::common::{Reference, SITE};
use vigil_query::list_paths::{last_key, lists_above};
use vigil_query::{Field, FieldTest, Filter, GlobPart, Set, TIME_FIELD, required_literals, words};

use crate::terms::{
    NumberRun, ShortTerm, Tokens, cut, field_hash, field_number_hash, id_hash, is_number, is_short_group, kind, shape,
    short_number, word_hash,
};
use inside::{of_inside, of_random};

/// Maximum size of a value set used for pruning. Larger sets cost more than they save.
const SET_VALUES_MAX: usize = 256;

/// A condition on index terms that holds for every body with a matching record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Prune {
    /// Every body.
    All,
    /// No body.
    Nothing,
    /// Bodies with this term.
    Term(Vec<u8>),
    /// Bodies with this hashed term.
    Hashed(u64),
    /// Bodies with a number or a random-looking word.
    HashedWord {
        /// The case-folded word.
        word: Vec<u8>,
        /// The condition on its hashed terms.
        hashes: Box<Prune>,
    },
    /// Bodies with a term that starts with this prefix.
    Prefix(Vec<u8>),
    /// Bodies with a dictionary word that contains `piece`, or ends with it if `at_end`.
    Inside {
        /// At least one byte.
        piece: Vec<u8>,
        /// Whether the word must end with `piece`.
        at_end: bool,
    },
    /// Bodies that satisfy all parts.
    And(Vec<Prune>),
    /// Bodies that satisfy at least one part.
    Or(Vec<Prune>),
}

impl Prune {
    /// Returns the condition that a body's terms satisfy if any of its records matches `filter`.
    pub fn of(filter: &Filter) -> Prune {
        match filter {
            Filter::All | Filter::Not(_) | Filter::Fields { .. } => Prune::All,
            Filter::And(parts) => Prune::and(parts.iter().map(Prune::of)),
            Filter::Or(parts) => of_alternatives(parts),
            Filter::Field { field: Field::Any, test } => of_any(test),
            Filter::Field { field: Field::Named(name), .. } if name == TIME_FIELD || name == SITE => Prune::All,
            Filter::Field { field: Field::Named(name), test } => match Reference::of(name) {
                Reference::Stored(name) => {
                    Prune::or([of_named(field_hash(name.as_bytes()), test), of_lists(name, test)])
                }
                // Messages are mostly too long for field-word terms, so a lookup of each possible name rules out little.
                Reference::Common(CommonField::Message) => of_any(test),
                Reference::Common(field) => of_common(field, test),
            },
        }
    }

    /// Whether these terms satisfy the condition.
    pub fn holds(&self, terms: &dyn Terms) -> bool {
        match self {
            Prune::All => true,
            Prune::Nothing => false,
            Prune::Term(term) => terms.has(term),
            Prune::Hashed(hash) => terms.has_hashed(*hash),
            Prune::HashedWord { hashes, .. } => hashes.holds(terms),
            Prune::Prefix(prefix) => terms.some_begins(prefix),
            Prune::Inside { piece, at_end } => terms.some_word_holds(piece, *at_end),
            Prune::And(parts) => parts.iter().all(|part| part.holds(terms)),
            Prune::Or(parts) => parts.iter().any(|part| part.holds(terms)),
        }
    }

    /// Returns the simplified conjunction of `parts`.
    pub fn and(parts: impl IntoIterator<Item = Prune>) -> Prune {
        let mut kept = Vec::new();
        for part in parts {
            match part {
                Prune::All => {}
                Prune::Nothing => return Prune::Nothing,
                Prune::And(parts) => kept.extend(parts),
                part if kept.contains(&part) => {}
                part => kept.push(part),
            }
        }
        single_or(kept, Prune::All, Prune::And)
    }

    /// Returns the simplified disjunction of `parts`.
    pub fn or(parts: impl IntoIterator<Item = Prune>) -> Prune {
        let mut kept = Vec::new();
        for part in parts {
            match part {
                Prune::Nothing => {}
                Prune::All => return Prune::All,
                Prune::Or(parts) => kept.extend(parts),
                part if kept.contains(&part) => {}
                part => kept.push(part),
            }
        }
        single_or(kept, Prune::Nothing, Prune::Or)
    }

    /// Returns the conditions that must all hold.
    fn conditions(&self) -> &[Prune] {
        if let Prune::And(parts) = self { parts } else { std::slice::from_ref(self) }
    }

    /// Returns the conditions of which one must hold.
    fn into_alternatives(self) -> Vec<Prune> {
        if let Prune::Or(parts) = self { parts } else { vec![self] }
    }

    fn short(term: ShortTerm) -> Prune {
        Prune::Term(term.bytes().to_vec())
    }
}

/// The terms of one or more bodies.
pub trait Terms {
    /// Whether `term` is present.
    fn has(&self, term: &[u8]) -> bool;
    /// Whether a hashed term may be present, by its [bucket](crate::bucket_term) or in a filter.
    fn has_hashed(&self, hash: u64) -> bool;
    /// Whether any term starts with `prefix`.
    fn some_begins(&self, prefix: &[u8]) -> bool;
    /// Whether any word (a term that sorts before [`WORDS_END`]) contains `piece`, or ends with it if `at_end`.
    fn some_word_holds(&self, piece: &[u8], at_end: bool) -> bool;
}

/// Boundary between dictionary words, which sort before it, and other terms. Words are UTF-8, which never uses the
/// bytes that start other terms.
pub const WORDS_END: &[u8] = &[kind::TRIGRAM];

fn single_or(mut parts: Vec<Prune>, none: Prune, many: fn(Vec<Prune>) -> Prune) -> Prune {
    match parts.len() {
        0 => none,
        1 => parts.remove(0),
        _ => many(parts),
    }
}

/// Leaves out alternatives that only narrow the last one. A line filter of LogQL tests each field for the message and
/// then any field, which would scan the dictionary for each.
fn of_alternatives(filters: &[Filter]) -> Prune {
    let Some((last, others)) = filters.split_last() else { return Prune::Nothing };
    let last = Prune::of(last);
    let narrows_last = |prune: &Prune| last.conditions().iter().all(|part| prune.conditions().contains(part));
    let others = others.iter().map(Prune::of).flat_map(Prune::into_alternatives);
    let others: Vec<Prune> = others.filter(|prune| !narrows_last(prune)).collect();
    Prune::or(others.into_iter().chain([last]))
}

fn of_any(test: &FieldTest) -> Prune {
    of_test(test, &of_word, Prune::All)
}

fn of_named(field: u64, test: &FieldTest) -> Prune {
    of_test(test, &|word| of_field_word(field, word), Prune::short(ShortTerm::present(field)))
}

/// Bodies with a list into which a path may lead. The terms of a list are those of its JSON text, whose escapes can
/// change the words of a value. So a value is asked for only if it is known whole, and needs no escape but for colours.
fn of_lists(path: &str, test: &FieldTest) -> Prune {
    let Some(key) = last_key(path).filter(|_| !test.is_verbatim()) else { return Prune::Nothing };
    let is_plain = |text: &str| text.bytes().all(|byte| matches!(byte, b' '..=b'~')) && text.parse::<f64>().is_err();
    Prune::or(lists_above(path).map(|list| {
        let has = |test| of_named(field_hash(list.as_bytes()), &test);
        let has_value = match test {
            FieldTest::Exact(text) if is_plain(text) => {
                Prune::or([has(test.clone()), has(FieldTest::Phrase("u001b".to_owned()))])
            }
            _ => Prune::All,
        };
        Prune::and([has(FieldTest::Phrase(key.to_owned())), has_value])
    }))
}

/// Bodies in which any candidate may match. Each alternative first asks for its field, so an unused name costs one lookup.
fn of_common(field: CommonField, test: &FieldTest) -> Prune {
    let levels = if field == CommonField::Level { test.matching_levels() } else { Vec::new() };
    Prune::or(field.candidates().iter().map(|candidate| {
        let name = field_hash(candidate.name.as_bytes());
        match candidate.reading {
            Reading::NotEmpty | Reading::Any => of_named(name, test),
            Reading::Level(scale) => {
                let spellings = levels.iter().flat_map(|level| scale.spellings(*level));
                let test = if candidate.is_line() {
                    FieldTest::ContainsAny(Set::Values(spellings.map(|number| format!("{LINE_KEY}{number}")).collect()))
                } else {
                    FieldTest::In(Set::Values(spellings.collect()))
                };
                of_named(name, &test)
            }
        }
    }))
}

/// Bodies with a matching value. `of_whole` selects bodies with a given word, `present` those with any value.
fn of_test(test: &FieldTest, of_whole: &dyn Fn(&[u8]) -> Prune, present: Prune) -> Prune {
    let others = test.respelled();
    Prune::or([test].into_iter().chain(&others).map(|test| as_written(test, of_whole, present.clone())))
}

fn as_written(test: &FieldTest, of_whole: &dyn Fn(&[u8]) -> Prune, present: Prune) -> Prune {
    let texts = match test {
        FieldTest::Verbatim(test) => return of_test(test, of_whole, present),
        FieldTest::Phrase(text) | FieldTest::CasedPhrase(text) => phrase(text, of_whole),
        FieldTest::Exact(text) => whole(text, of_whole),
        FieldTest::Prefix(text) | FieldTest::CasedPrefix(text) if may_be_cut(text) => {
            Some(of_inside(&folded(text), false, of_whole))
        }
        FieldTest::Prefix(text) | FieldTest::CasedPrefix(text) | FieldTest::ExactPrefix(text) => {
            Some(of_text(text, true, of_whole))
        }
        FieldTest::Substring(text, _) => Some(of_inside(&folded(text), false, of_whole)),
        FieldTest::Like(glob, _) => of_parts(glob.parts(), of_whole),
        FieldTest::Regex(pattern) => {
            let some_of = |texts: &Vec<String>| Prune::or(texts.iter().map(|text| of_inside(text, false, of_whole)));
            // A regex without required literals may match the empty string, and an empty value has no term.
            let literals = required_literals(pattern);
            (!literals.is_empty()).then(|| Prune::and(literals.iter().map(some_of)))
        }
        FieldTest::In(set) => each_of(set, &|text| whole(text, of_whole)).map(Prune::or),
        FieldTest::ContainsAny(set) => each_of(set, &|text| phrase(text, of_whole)).map(Prune::or),
        FieldTest::ContainsAll(set) => each_of(set, &|text| phrase(text, of_whole)).and_then(every),
        FieldTest::Sequence(texts) => {
            let phrases: Option<Vec<_>> = texts.iter().map(|text| phrase(text, of_whole)).collect();
            phrases.and_then(every)
        }
        FieldTest::Exists | FieldTest::Compare(..) | FieldTest::Range { .. } | FieldTest::IpRange(_) => {
            Some(Prune::All)
        }
        FieldTest::Empty
        | FieldTest::StringRange(..)
        | FieldTest::LengthRange(..)
        | FieldTest::ValueType(_)
        | FieldTest::DayRange { .. }
        | FieldTest::WeekRange { .. } => None,
    };
    texts.map_or(Prune::All, |texts| Prune::and([present, texts]))
}

/// Returns the conjunction of `parts`, or `None` (no restriction) if there are none.
fn every(parts: Vec<Prune>) -> Option<Prune> {
    (!parts.is_empty()).then(|| Prune::and(parts))
}

/// Bodies with this text as a whole value; `None` if an empty value may match.
fn whole(text: &str, of_whole: &dyn Fn(&[u8]) -> Prune) -> Option<Prune> {
    (!text.is_empty()).then(|| of_text(text, false, of_whole))
}

/// Bodies with a value that contains this phrase; `None` if an empty value may match.
fn phrase(text: &str, of_whole: &dyn Fn(&[u8]) -> Prune) -> Option<Prune> {
    if let Some(shorter) = words::without_trailing_zeros(text) {
        // `1.250` also finds `1.2500`, which has the terms of `1.25`.
        return Some(Prune::or([text, shorter].map(|text| of_text(text, false, of_whole))));
    }
    match may_be_cut(text) && !text.is_empty() {
        true => Some(of_inside(&folded(text), false, of_whole)),
        false => whole(text, of_whole),
    }
}

/// Whether the first or last word of the phrase may be part of a longer word.
fn may_be_cut(phrase: &str) -> bool {
    let first = phrase.chars().next();
    let last = phrase.chars().next_back();
    first.is_some_and(words::is_word) && !words::starts_word(phrase)
        || last.is_some_and(words::is_word) && !words::ends_word(phrase)
}

/// Bodies with a text that matches this glob; `None` for the empty glob, which matches the empty text.
fn of_parts(parts: &[GlobPart], of_whole: &dyn Fn(&[u8]) -> Prune) -> Option<Prune> {
    let last = parts.len().checked_sub(1)?;
    Some(Prune::and(parts.iter().enumerate().map(|(n, part)| match part {
        GlobPart::Text(text) if n == 0 => of_text(text, last > 0, of_whole),
        GlobPart::Text(text) => of_inside(&folded(text), n == last, of_whole),
        GlobPart::One | GlobPart::Many => Prune::All,
    })))
}

/// Returns the prune for each value of a set; `None` if an empty value may match or the set is too large.
fn each_of(set: &Set, prune: &dyn Fn(&String) -> Option<Prune>) -> Option<Vec<Prune>> {
    match set {
        Set::Values(values) if values.len() <= SET_VALUES_MAX => values.iter().map(prune).collect(),
        Set::Values(_) | Set::Query(_) => None,
    }
}

fn folded(text: &str) -> String {
    text.chars().map(words::fold).collect()
}

/// Bodies with the words of `text`. If `open`, the last word may continue past the end of the text.
fn of_text(text: &str, open: bool, of_whole: &dyn Fn(&[u8]) -> Prune) -> Prune {
    let mut words = Tokens::default();
    words.cut(text);
    let last_is_open = open && text.chars().next_back().is_some_and(words::is_word);
    let whole = words.len() - usize::from(last_is_open);
    let mut parts: Vec<Prune> = words.iter().take(whole).map(of_whole).collect();
    let mut run = NumberRun::default();
    parts.extend(words.iter().take(whole).filter_map(|word| run.next(short_number(word))).map(Prune::Hashed));
    if last_is_open {
        parts.push(of_beginning(words.get(whole)));
    }
    Prune::and(parts)
}

/// Bodies with this case-folded word.
fn of_word(word: &[u8]) -> Prune {
    match shape(word) {
        Some(_) => {
            let hashes = Prune::and([word_hash(word)].into_iter().chain(id_hash(word)).map(Prune::Hashed));
            let as_group = is_short_group(word).then(|| Prune::short(ShortTerm::SHORT_GROUPS));
            Prune::HashedWord { word: word.to_vec(), hashes: Box::new(Prune::or([hashes].into_iter().chain(as_group))) }
        }
        None => Prune::Term(cut(word).to_vec()),
    }
}

/// Bodies with this word in this field, as far as the terms can show.
fn of_field_word(field: u64, word: &[u8]) -> Prune {
    let in_field = match shape(word) {
        None => Prune::short(ShortTerm::field_word(field, cut(word))),
        Some(_) if is_number(word) => Prune::Hashed(field_number_hash(field, word)),
        Some(_) => return of_word(word),
    };
    Prune::and([of_word(word), Prune::or([in_field, Prune::short(ShortTerm::long(field))])])
}

/// Bodies with a word that starts with `head`.
fn of_beginning(head: &[u8]) -> Prune {
    let plain =
        if cut(head).len() < head.len() { Prune::Term(cut(head).to_vec()) } else { Prune::Prefix(head.to_vec()) };
    Prune::or([plain, of_random(head)])
}
