//! The interface for evaluating a filter on many events at once ([`Matcher::select`](super::Matcher::select)).
//!
//! The matcher combines sets of rows, and a [`Batch`] applies each test to its columns. Values are tested by the same
//! code as in single events; required texts only say which of them cannot match.

use vigil_model::{Record, Value, bytes};

use super::RowSet;
use super::literal::Literal;
use super::needle::Needle;
use super::predicate::Test;
use super::span::common_start;
use crate::common::Sited;

/// With more texts, looking for each costs more than testing all values.
const REQUIRED_TEXTS_MAX: usize = 64;

/// Events in columns. Each method returns those of the rows `within` that match.
pub trait Batch {
    type Error;

    /// Tests a field, which may be missing.
    fn named(&self, name: &str, test: ValueTest<'_>, within: &RowSet) -> Result<RowSet, Self::Error>;
    /// Tests the fields that [`Fields::some`](crate::Fields::some) does.
    fn any(&self, test: ValueTest<'_>, within: &RowSet) -> Result<RowSet, Self::Error>;
    /// Tests the event time.
    fn time(&self, test: ValueTest<'_>, within: &RowSet) -> Result<RowSet, Self::Error>;
    /// Whether a path may lead into a list of any row.
    fn may_have_list_above(&self, path: &str) -> bool;
    /// Tests whole records.
    fn records(&self, test: &dyn Fn(&Sited<'_, Record<'_>>) -> bool, within: &RowSet) -> Result<RowSet, Self::Error>;
}

/// A compiled test of one value.
#[derive(Clone, Copy)]
pub struct ValueTest<'a>(pub(super) &'a Test);

impl<'a> ValueTest<'a> {
    /// Whether a value, or a missing field, matches.
    #[inline]
    pub fn holds(&self, value: Option<Value<'_>>) -> bool {
        self.0.holds_of(value)
    }

    /// Returns texts of which every matching value contains at least one (with or without its colours), or
    /// `None` if none are known. A list may have them only once its objects are decoded.
    pub fn required(&self) -> Option<Vec<RequiredText<'a>>> {
        let folded = |needle| RequiredText(Search::Folded(needle));
        let longest =
            |needles: &'a [Needle]| Some(vec![folded(needles.iter().max_by_key(|needle| needle.folded().len())?)]);
        match self.0 {
            Test::Text(needle) => Some(vec![folded(needle)]),
            Test::Cased(literal) => Some(vec![RequiredText(Search::Cased(literal))]),
            Test::Regex(_, needles, _) if !needles.is_empty() => Some(needles.iter().map(folded).collect()),
            Test::ContainsAny(any) if any.needles().len() <= REQUIRED_TEXTS_MAX => {
                Some(any.needles().iter().map(folded).collect())
            }
            Test::ContainsAll(needles, _) => longest(needles),
            Test::Exact(text) | Test::ExactPrefix(text) => Some(vec![RequiredText(Search::Start(text))]),
            Test::Verbatim(test) => ValueTest(test).required(),
            Test::Like(like) => Some(vec![folded(like.needle()?)]),
            Test::Some(tests) => {
                Some(tests.iter().map(|test| ValueTest(test).required()).collect::<Option<Vec<_>>>()?.concat())
            }
            _ => None,
        }
    }

    /// Returns further lists like that of [`ValueTest::required`].
    pub fn also_required(&self) -> Vec<Vec<RequiredText<'a>>> {
        let folded = |needle| RequiredText(Search::Folded(needle));
        match self.0 {
            Test::Regex(_, _, others) => others.iter().map(|needles| needles.iter().map(folded).collect()).collect(),
            Test::ContainsAll(needles, _) => {
                needles.iter().take(REQUIRED_TEXTS_MAX).map(|needle| vec![folded(needle)]).collect()
            }
            _ => Vec::new(),
        }
    }

    /// Returns the text that a value must equal (with or without its colours), if that is the test.
    pub fn exact_text(&self) -> Option<&'a str> {
        if let Test::Exact(text) = self.0 { Some(text) } else { None }
    }

    /// Whether it only matters if a value is empty. An empty value then matches just when a missing field does.
    pub fn is_about_presence(&self) -> bool {
        matches!(self.0, Test::Exists | Test::Empty)
    }

    /// Returns those of the texts that may match, if the test is of whole values. Texts with colours may match too.
    pub fn whole_candidates<'t>(
        &self,
        texts: impl ExactSizeIterator<Item = &'t [u8]>,
        joined: &[u8],
    ) -> Option<RowSet> {
        match self.0 {
            Test::Verbatim(test) => ValueTest(test).whole_candidates(texts, joined),
            Test::Exact(wanted) => Some(RowSet::passing(texts, |text| bytes::equal(text, wanted.as_bytes()))),
            Test::In(set) => Some(RowSet::passing(texts, |text| text.is_empty() || set.may_have(text))),
            // In the notation of IPv6, an address has many spellings.
            Test::IpRange(range) if memchr::memchr(b':', joined).is_none() => {
                let start = common_start(range)?;
                let begins =
                    |text: &[u8]| text.get(..start.len()).is_some_and(|own| bytes::equal(own, start.as_bytes()));
                Some(RowSet::passing(texts, begins))
            }
            _ => None,
        }
    }

    /// Whether a text that is not a number matches just when it has one of the required texts, at the word boundaries
    /// that this asks for. The rest of the text is then irrelevant.
    pub fn is_text_search(&self) -> bool {
        match self.0 {
            Test::Text(_) | Test::Cased(_) | Test::ContainsAny(_) => true,
            Test::Some(tests) => tests.iter().all(|test| ValueTest(test).is_text_search()),
            _ => false,
        }
    }
}

/// A text that a matching value may have to contain.
#[derive(Clone, Copy)]
pub struct RequiredText<'a>(Search<'a>);

#[derive(Clone, Copy)]
enum Search<'a> {
    Folded(&'a Needle),
    Cased(&'a Literal),
    /// The exact start of the value.
    Start(&'a str),
}

impl<'a> RequiredText<'a> {
    /// Returns the text. It is case-folded unless the search is case-sensitive.
    pub fn text(&self) -> &'a str {
        match self.0 {
            Search::Folded(needle) => needle.folded(),
            Search::Cased(literal) => literal.text(),
            Search::Start(text) => text,
        }
    }

    /// Whether it matches in any case.
    pub fn is_folded(&self) -> bool {
        matches!(self.0, Search::Folded(_))
    }

    /// Whether it must start, and whether it must end, at a word boundary.
    pub fn word_boundaries(&self) -> (bool, bool) {
        match self.0 {
            Search::Folded(needle) => needle.word_boundaries(),
            Search::Cased(literal) => literal.word_boundaries(),
            Search::Start(_) => (true, false),
        }
    }

    /// Whether it can occur in the text form of a number or a time.
    pub fn is_beyond_text(&self) -> bool {
        match self.0 {
            Search::Folded(needle) => needle.is_beyond_text(),
            Search::Cased(literal) => literal.is_beyond_text(),
            Search::Start(_) => true,
        }
    }

    /// Returns a position no later than the end of its first occurrence in `bytes`, whatever surrounds that. `None`
    /// means that there is no occurrence.
    pub fn first_candidate(&self, bytes: &[u8]) -> Option<usize> {
        match self.0 {
            Search::Folded(needle) => needle.first_candidate(bytes),
            Search::Cased(literal) => literal.first_candidate(bytes),
            Search::Start(text) => memchr::memmem::find(bytes, text.as_bytes()),
        }
    }
}
