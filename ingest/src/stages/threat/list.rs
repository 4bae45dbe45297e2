//! One list of indicators, whose content can be replaced while events are matched against it.

use std::sync::{PoisonError, RwLock};
use std::time::Duration;

use vigil_model::Timestamp;

use super::documents::Remarks;
use super::indicator::{Indicator, Kind, Observable};
use super::table::Table;
use super::{documents, lines};
use crate::front::front;
use crate::limits::INDICATORS_MAX;
use crate::networks::range;

/// Maximum number of bytes of a skipped entry that a warning shows.
const ENTRY_BYTES_SHOWN: usize = 60;

pub struct ThreatList {
    pub name: String,
    /// Present if the node has to fetch its content.
    pub feed: Option<Feed>,
    kind: Option<Kind>,
    table: RwLock<Table>,
}

/// Where a list is published, and how often to fetch it.
pub struct Feed {
    pub url: String,
    pub every: Duration,
}

/// What a list's text held.
#[derive(Debug, Default)]
pub struct ListContent {
    pub indicators: usize,
    skipped: usize,
    first_skipped: String,
    remarks: Remarks,
}

impl ListContent {
    /// Returns a sentence about what the list lacks, if anything.
    pub fn warning(&self) -> Option<String> {
        let partial = self.remarks.is_partial.then(|| "it lacks the further pages of its TAXII collection".to_owned());
        let parts: Vec<String> = partial.into_iter().chain(self.warning_about_entries()).collect();
        (!parts.is_empty()).then(|| parts.join("; "))
    }

    fn warning_about_entries(&self) -> Option<String> {
        let ListContent { skipped, first_skipped, .. } = self;
        match skipped {
            0 if self.indicators == 0 => Some("it is empty, and matches nothing".to_owned()),
            0 => None,
            1 => Some(format!("1 entry is not an indicator: {first_skipped}")),
            _ => Some(format!("{skipped} entries are not indicators: {first_skipped}")),
        }
    }

    fn skip(&mut self, text: &str, line: Option<usize>) {
        self.skipped += 1;
        if self.skipped == 1 {
            let place = line.map(|line| format!(" in line {line}")).unwrap_or_default();
            self.first_skipped = format!("`{}`{place}", front(text, ENTRY_BYTES_SHOWN));
        }
    }
}

/// Why a text is not a usable list of indicators.
#[derive(Debug, thiserror::Error)]
pub enum ListError {
    #[error("not UTF-8: {0}")]
    NotUtf8(#[from] std::str::Utf8Error),
    #[error("not readable as JSON: {0}")]
    NotJson(#[from] serde_json::Error),
    #[error("it has more than {INDICATORS_MAX} indicators")]
    TooManyIndicators,
    #[error("there is no indicator in it")]
    Empty,
    #[error("it is a message that mentions one indicator, and no list")]
    Prose,
}

impl ThreatList {
    pub(super) fn new(name: String, kind: Option<Kind>, feed: Option<Feed>) -> ThreatList {
        ThreatList { name, feed, kind, table: RwLock::default() }
    }

    pub(super) fn has(&self, seen: &Observable, at: Timestamp) -> bool {
        self.table.read().unwrap_or_else(PoisonError::into_inner).has(seen, at)
    }

    /// Replaces its indicators with those of a text. After an error, the earlier ones stay.
    pub fn load(&self, bytes: &[u8]) -> Result<ListContent, ListError> {
        let text = std::str::from_utf8(bytes)?.trim_start_matches('\u{feff}');
        let mut table = Table::default();
        let mut content = ListContent::default();
        let mut add = |line: Option<usize>, text: &str, until: Timestamp| match indicators(text, self.kind) {
            read if read.is_empty() => content.skip(text, line),
            _ if table.len() > INDICATORS_MAX => {}
            read => read.into_iter().for_each(|indicator| table.add(indicator, until)),
        };
        let is_one = |text: &str| !indicators(text, self.kind).is_empty();
        let remarks = match text.trim_start().chars().next() {
            // A page with an error, or with a login.
            None | Some('<') => return Err(ListError::Empty),
            Some('{' | '[') => documents::indicators(text, &mut |text, until| add(None, text, until))?,
            _ => {
                lines::indicators(text, is_one).for_each(|(line, text)| add(Some(line), &text, Timestamp::MAX));
                Remarks::default()
            }
        };
        content.remarks = remarks;
        content.indicators = table.len();
        let had_indicators = self.table.read().unwrap_or_else(PoisonError::into_inner).len() > 0;
        // A feed has only its heading while there is no threat of its kind. A single sentence is more likely an error.
        let is_heading = !had_indicators || text.trim().contains(['[', ',', '\n', '\r']);
        let may_be_empty =
            self.feed.is_some() && content.skipped == 0 && is_heading && !text.trim_start().starts_with('{');
        match content.indicators {
            // Otherwise the last indicator of a list would stay in force after its withdrawal.
            0 if content.remarks.has_withdrawn => {}
            0 if !may_be_empty => return Err(ListError::Empty),
            1 if had_indicators && content.skipped > 1 && self.feed.is_some() && !text.contains(['{', ',']) => {
                return Err(ListError::Prose);
            }
            count if count > INDICATORS_MAX => return Err(ListError::TooManyIndicators),
            _ => {}
        }
        // The old table is dropped once the lock is released.
        std::mem::swap(&mut *self.table.write().unwrap_or_else(PoisonError::into_inner), &mut table);
        Ok(content)
    }
}

/// Parses a list entry into one indicator, or into the networks that cover an address range.
fn indicators(text: &str, kind: Option<Kind>) -> Vec<Indicator> {
    if let Some(indicator) = Indicator::read(text, kind) {
        return vec![indicator];
    }
    if kind.is_some_and(|kind| kind != Kind::Ip) {
        return Vec::new();
    }
    let networks = range(text).unwrap_or_default();
    networks.into_iter().map(Indicator::Network).collect()
}
