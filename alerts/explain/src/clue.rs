//! A finding while it is being weighed.

use std::collections::BTreeMap;

use vigil_model::Timestamp;

use crate::explanation::{Claim, Signal};
use crate::limits::{CANDIDATES_MAX, EVIDENCE_MAX};
use crate::observations::Source;

/// From this score on, a clue of the first round shows that something is wrong.
pub(crate) const TROUBLE: f64 = 0.4;
/// A clue below this score is not worth reading.
pub(crate) const NOTABLE: f64 = 0.05;

#[derive(Clone, Debug)]
pub(crate) struct Clue<'a> {
    pub(crate) signal: Signal,
    pub(crate) source: Source,
    /// The one host of the source to which it is confined.
    pub(crate) host: Option<&'a str>,
    pub(crate) score: f64,
    pub(crate) since: Timestamp,
    pub(crate) claim: Claim,
    /// Where it first shows in each request.
    pub(crate) requests: BTreeMap<&'a str, Moment>,
}

/// A place in a request.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Moment {
    pub(crate) time: Timestamp,
    /// The position of its span among the operations.
    pub(crate) operation: Option<usize>,
}

impl Clue<'_> {
    pub(crate) fn new(signal: Signal, source: &Source, score: f64, since: Timestamp, claim: Claim) -> Self {
        Clue { signal, source: source.clone(), host: None, score, since, claim, requests: BTreeMap::new() }
    }
}

impl Claim {
    pub(crate) fn new<'a>(text: String, evidence: impl IntoIterator<Item = &'a String>, link: String) -> Claim {
        Claim { text, evidence: evidence.into_iter().take(EVIDENCE_MAX).cloned().collect(), link: Some(link) }
    }

    /// Returns a claim that something is absent, which no event can show.
    pub(crate) fn plain(text: String) -> Claim {
        Claim { text, ..Claim::default() }
    }
}

/// Returns the notable items with the highest scores, best first.
pub(crate) fn strongest<T>(items: impl IntoIterator<Item = T>, score: impl Fn(&T) -> f64) -> Vec<T> {
    let mut items: Vec<T> = items.into_iter().filter(|item| score(item) >= NOTABLE).collect();
    items.sort_by(|one, other| score(other).total_cmp(&score(one)));
    items.truncate(CANDIDATES_MAX);
    items
}
