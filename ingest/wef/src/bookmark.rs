//! A machine's position in the channels of a subscription.

use std::collections::{BTreeMap, BTreeSet};

use quick_xml::events::{BytesStart, Event};
use quick_xml::{Reader, XmlVersion};

use crate::Item;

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

impl Bookmark {
    /// Returns the records by which this bookmark is ahead of an earlier one.
    pub fn skips_since(&self, earlier: &Bookmark) -> Vec<Skip> {
        let earlier = earlier.positions();
        let skip = |(channel, last): (String, u64)| {
            let first = earlier.get(&channel)?.checked_add(1)?;
            (first <= last).then_some(Skip { channel, first, last })
        };
        self.positions().into_iter().filter_map(skip).collect()
    }

    /// Returns the records that are missing before those of this bookmark's batch, for a subscription without a filter.
    pub fn gaps_in(&self, batch: &[Item<'_>], earlier: &Bookmark) -> Vec<Skip> {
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

    /// Returns the number of the last record of each channel.
    fn positions(&self) -> BTreeMap<String, u64> {
        let mut reader = Reader::from_str(&self.0);
        let mut positions = BTreeMap::new();
        loop {
            match reader.read_event() {
                Ok(Event::Start(element) | Event::Empty(element)) => positions.extend(position(&element)),
                Ok(Event::Eof) | Err(_) => return positions,
                Ok(_) => {}
            }
        }
    }
}

fn position(element: &BytesStart<'_>) -> Option<(String, u64)> {
    let attribute = |name: &str| {
        Some(element.try_get_attribute(name).ok()??.normalized_value(XmlVersion::Implicit1_0).ok()?.into_owned())
    };
    Some((attribute("Channel")?, attribute("RecordId")?.parse().ok()?))
}
