//! A machine's position in the channels of a subscription.

use std::collections::{BTreeMap, BTreeSet};
use std::num::ParseIntError;

use quick_xml::Reader;
use quick_xml::events::{BytesStart, Event};

use crate::Item;
use crate::query::attribute;

/// The XML that a machine sends with a batch, and gets back unchanged when it subscribes again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bookmark(pub String);

/// The records of a channel between two bookmarks.
#[derive(Debug, PartialEq, Eq)]
pub struct Skip {
    pub channel: String,
    pub first: u64,
    pub last: u64,
}

/// The number of the last record of each channel of a bookmark.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Positions(BTreeMap<String, u64>);

/// Why the positions of a bookmark are unknown. No variant quotes it.
#[derive(Debug, thiserror::Error)]
pub enum BookmarkError {
    #[error("it is not well-formed XML")]
    Xml(#[from] quick_xml::Error),
    #[error("a RecordId is not a number")]
    Record(#[from] ParseIntError),
}

impl Bookmark {
    /// Fails if any entry is malformed. Its channel would otherwise seem unread, and its gaps go unnoticed.
    pub fn positions(&self) -> Result<Positions, BookmarkError> {
        let mut reader = Reader::from_str(&self.0);
        let mut positions = BTreeMap::new();
        loop {
            match reader.read_event()? {
                Event::Start(element) | Event::Empty(element) => positions.extend(position(&element)?),
                Event::Eof => return Ok(Positions(positions)),
                _ => {}
            }
        }
    }
}

impl Positions {
    /// Returns the records by which this bookmark is ahead of an earlier one.
    pub fn skips_since(&self, earlier: &Positions) -> Vec<Skip> {
        let skip = |(channel, &last): (&String, &u64)| {
            let first = earlier.0.get(channel)?.checked_add(1)?;
            (first <= last).then(|| Skip { channel: channel.clone(), first, last })
        };
        self.0.iter().filter_map(skip).collect()
    }

    /// Returns the records that are missing before those of this bookmark's batch, for a subscription without a filter.
    pub fn gaps_in(&self, batch: &[Item<'_>], earlier: &Positions) -> Vec<Skip> {
        let mut received: BTreeMap<String, BTreeSet<u64>> = BTreeMap::new();
        // Events that are dropped or unreadable have no number, but explain a gap of their size.
        let mut unnumbered = 0;
        for item in batch {
            match (item, item.position()) {
                (Item::Dropped(count), _) => unnumbered += count,
                (Item::Event(_), None) => unnumbered += 1,
                (Item::Event(_), Some((channel, record))) => {
                    received.entry(channel.to_lowercase()).or_default().insert(record);
                }
            }
        }
        let mut gaps = Vec::new();
        for Skip { channel, first, last } in self.skips_since(earlier) {
            let Some(records) = received.get(&channel.to_lowercase()) else { continue };
            let mut expected = first;
            // Other numbers are repetitions, or those of another machine in the channel ForwardedEvents.
            for &record in records.range(first..=last) {
                if record - expected > unnumbered {
                    gaps.push(Skip { channel: channel.clone(), first: expected, last: record - 1 });
                }
                expected = record.saturating_add(1);
            }
        }
        gaps
    }

    /// Returns the number of a channel's last record. Windows ignores the case of its name.
    pub(crate) fn record(&self, channel: &str) -> Option<u64> {
        self.0.iter().find(|(known, _)| known.eq_ignore_ascii_case(channel)).map(|(_, record)| *record)
    }
}

/// Returns `None` for an element that is no entry, such as the list around them.
fn position(element: &BytesStart<'_>) -> Result<Option<(String, u64)>, BookmarkError> {
    let channel = attribute(element, "Channel")?;
    let record = attribute(element, "RecordId")?.map(|number| number.parse()).transpose()?;
    Ok(channel.zip(record))
}
