//! What a borrower asks for, and what it gets. Nodes exchange these types, so any change needs a new kind of call.
//!
//! Logs have the numbers that the borrower's store gives them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{LogNumber, Timestamp};
use vigil_promql::{LabelMatcher, Selection, TextTest, Whole};
use vigil_query::TimeRange;
use vigil_query::logql::NameList;

use super::LoanError;
use crate::index::listing::LISTING_MARGIN_MS;
use crate::index::summary::TimeSpan;
use crate::index::{NumberingId, origins};
use crate::limits::TIMES;

/// One selector, with the caller's scope among its matchers.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LoanRequest {
    matchers: Vec<SentMatcher>,
    pub(super) times: TimeSpan,
    pub(super) want: Want,
    /// Unless it is empty, the request is for these numberings alone, whatever their times.
    pub(super) splits: BTreeMap<NumberingId, Split>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Want {
    Samples,
    /// Also the samples around the selected times, which decide among several origins.
    DecidingSamples,
    Exemplars,
    Series {
        limit: u64,
    },
    LabelNames,
    LabelValues(String),
    Metadata,
    /// Every series, to count them.
    Keys,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Split {
    /// The seq after its last known block.
    pub(super) seqs_end: u64,
    /// The numbers of the series that are known to match.
    pub(super) numbers: Vec<u32>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct SentMatcher {
    label: String,
    is_negated: bool,
    text: String,
    /// For a regular expression, what it compiles to.
    compiled: Option<String>,
}

/// One piece of an answer.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LentItem(pub(super) Item);

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Item {
    /// What the lender has of a numbering.
    Part {
        id: NumberingId,
        seqs_end: u64,
        sample_times: TimeSpan,
        definitions: Definitions,
    },
    Definition {
        id: NumberingId,
        number: u32,
        key: Vec<u8>,
        origin: String,
    },
    /// An encoded list of rows.
    Rows {
        id: NumberingId,
        number: u32,
        rows: Vec<u8>,
    },
    /// The key of a listed series, cut down to the labels that the listing shows.
    Listed(Vec<u8>),
    /// One encoded description.
    Description(Vec<u8>),
    Warning(String),
    /// Downsampled samples. Earlier releases call an answer with them faulty.
    Chunk {
        id: NumberingId,
        number: u32,
        times: Vec<u8>,
        values: Vec<u8>,
    },
}

/// Whether a lender has the definitions of its rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Definitions {
    All,
    Lacking,
    /// It has no rows of the selected times, so it has not checked.
    Unneeded,
}

impl LentItem {
    /// Makes a warning name the member that it is about.
    #[must_use]
    pub fn lent_by(self, member: &str) -> LentItem {
        match self.0 {
            Item::Warning(text) => LentItem(Item::Warning(format!("on {member}, {text}"))),
            other => LentItem(other),
        }
    }

    /// Returns about how many bytes it has.
    pub fn bytes(&self) -> usize {
        let content = match &self.0 {
            Item::Part { .. } => 0,
            Item::Definition { key, origin, .. } => key.len() + origin.len(),
            Item::Rows { rows: bytes, .. } | Item::Listed(bytes) | Item::Description(bytes) => bytes.len(),
            Item::Warning(text) => text.len(),
            Item::Chunk { times, values, .. } => times.len() + values.len(),
        };
        size_of::<Item>() + content
    }
}

impl LoanRequest {
    pub(super) fn new(selection: &Selection<'_>, want: Want) -> LoanRequest {
        LoanRequest {
            matchers: selection.matchers.iter().map(SentMatcher::of).collect(),
            times: TimeSpan { first: selection.start, last: selection.end },
            want,
            splits: BTreeMap::new(),
        }
    }

    /// Returns the times of the records that can affect the answer, unless the request names its blocks.
    pub fn record_times(&self) -> TimeRange {
        let times = if self.is_listing() { self.times.widened(LISTING_MARGIN_MS) } else { self.numbering_times() };
        record_times(times)
    }

    /// Returns the times of the records that can have selected samples.
    pub fn selected_times(&self) -> TimeRange {
        record_times(self.times)
    }

    /// Returns the blocks that the request is for, if it names them. Their times then do not matter.
    pub fn blocks(&self) -> Option<BTreeMap<LogNumber, Ranges>> {
        let mut blocks: BTreeMap<LogNumber, Ranges> = BTreeMap::new();
        for (id, split) in &self.splits {
            blocks.entry(id.log()).or_default().push(id.first_seq..split.seqs_end);
        }
        let normalised = blocks.into_iter().map(|(log, seqs)| (log, ranges::normalise(seqs)));
        (!self.splits.is_empty()).then(|| normalised.collect())
    }

    pub(super) fn is_listing(&self) -> bool {
        !matches!(self.want, Want::Samples | Want::DecidingSamples | Want::Exemplars)
    }

    /// Returns the times at which a numbering must have samples to be read.
    pub(super) fn numbering_times(&self) -> TimeSpan {
        match self.want {
            Want::Samples | Want::DecidingSamples => origins::deciding_times(self.times),
            _ => self.times,
        }
    }

    pub(super) fn row_times(&self) -> TimeSpan {
        if self.want == Want::DecidingSamples { origins::deciding_times(self.times) } else { self.times }
    }

    pub(super) fn matchers(&self) -> Result<Vec<LabelMatcher>, LoanError> {
        self.matchers.iter().map(|matcher| matcher.compile().ok_or(LoanError::Matcher)).collect()
    }
}

fn record_times(times: TimeSpan) -> TimeRange {
    let time = |millis: i64| Timestamp::from_millis(millis.clamp(*TIMES.start(), *TIMES.end()));
    crate::rows::record_times(&TimeRange { from: time(times.first), to: time(times.last).plus_millis(1) })
}

impl SentMatcher {
    fn of(matcher: &LabelMatcher) -> SentMatcher {
        let (text, compiled) = match &matcher.test {
            TextTest::Equal(text) | TextTest::NotEqual(text) => (text.clone(), None),
            // No expression compiles to an empty text, so a member of an earlier release refuses it.
            TextTest::Listed(list) | TextTest::NotListed(list) => (list.text().to_owned(), Some(String::new())),
            TextTest::Matches(whole) | TextTest::NotMatches(whole) => {
                (whole.text().to_owned(), Some(whole.pattern().text().to_owned()))
            }
        };
        let is_negated =
            matches!(matcher.test, TextTest::NotEqual(_) | TextTest::NotMatches(_) | TextTest::NotListed(_));
        SentMatcher { label: matcher.label.clone(), is_negated, text, compiled }
    }

    /// Returns `None` unless the matcher means here exactly what it means to its sender.
    fn compile(&self) -> Option<LabelMatcher> {
        let test = match &self.compiled {
            None if self.is_negated => TextTest::NotEqual(self.text.clone()),
            None => TextTest::Equal(self.text.clone()),
            Some(compiled) if compiled.is_empty() => {
                let list = NameList::parse(&self.text)?;
                if self.is_negated { TextTest::NotListed(list) } else { TextTest::Listed(list) }
            }
            Some(compiled) => {
                let same = |whole: Result<Whole, _>| whole.ok().filter(|whole| whole.pattern().text() == compiled);
                let whole = same(Whole::with_ascii_classes(&self.text)).or_else(|| same(Whole::new(&self.text)))?;
                if self.is_negated { TextTest::NotMatches(whole) } else { TextTest::Matches(whole) }
            }
        };
        Some(LabelMatcher { label: self.label.clone(), test })
    }
}
