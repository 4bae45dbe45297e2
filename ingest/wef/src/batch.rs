//! Splits a batch into its events.
//!
//! Windows passes on whatever programs have logged, and sometimes cuts an event short. An XML parser would then fail
//! on the whole batch, which the machine would repeat for ever. So the events are told apart by their end tags alone.

use std::borrow::Cow;

use crate::Malformed;
use crate::limits::BATCH_EVENTS_MAX;

/// A part of a batch.
#[derive(Debug, PartialEq, Eq)]
pub enum Item<'a> {
    /// The XML of an event, which may be malformed.
    Event(Cow<'a, str>),
    /// The machine has left out this many events, as it does with those that are too large for a batch.
    Dropped(u64),
}

impl Item<'_> {
    /// Whether it is the event with which a machine says that it starts at the end of its channels.
    pub fn is_fresh_start(&self) -> bool {
        matches!(self, Item::Event(xml) if xml.contains("<SubscriptionBookmarkEvent>"))
    }

    /// Returns the channel of an event, and its number there. Both come before anything that a program has logged.
    pub(crate) fn position(&self) -> Option<(&str, u64)> {
        let Item::Event(xml) = self else { return None };
        let text_after = |tag: &str| Some(xml.split_once(tag)?.1.split_once('<')?.0);
        Some((text_after("<Channel>")?, text_after("<EventRecordID>")?.parse().ok()?))
    }
}

/// Splits the text after the start tag of a batch, whose name is `list`, such as `w:Events`.
pub(crate) fn split<'a>(rest: &'a str, list: &str) -> Result<Vec<Item<'a>>, Malformed> {
    let (content, _) = rest.rsplit_once(&format!("</{list}>")).ok_or(Malformed::Incomplete)?;
    let name = list.trim_end_matches('s');
    let start = format!("<{name}");
    let end = format!("</{name}>");
    let pieces = content.split(&end).map(str::trim_ascii).filter(|piece| !piece.is_empty());
    let items: Vec<Item<'a>> = pieces.take(BATCH_EVENTS_MAX + 1).map(|piece| item(piece, &start)).collect();
    if items.len() > BATCH_EVENTS_MAX { Err(Malformed::TooManyEvents) } else { Ok(items) }
}

fn item<'a>(piece: &'a str, start: &str) -> Item<'a> {
    let Some((attributes, content)) = piece.strip_prefix(start).and_then(|rest| rest.split_once('>')) else {
        return Item::Event(piece.into());
    };
    if attributes.contains("/wsman/DroppedEvents") {
        return dropped(content);
    }
    let content = content.trim_ascii();
    let Some(data) = content.strip_prefix("<![CDATA[") else { return Item::Event(content.into()) };
    let data = data.strip_suffix("]]>").unwrap_or(data);
    // A section cannot contain its own end, so such text is spread over two.
    const SEAM: &str = "]]><![CDATA[";
    Item::Event(if data.contains(SEAM) { data.replace(SEAM, "").into() } else { data.into() })
}

/// Reads the count in `<w:DroppedEvents …>3</w:DroppedEvents>`. Without one, at least one event is missing.
pub(crate) fn dropped(xml: &str) -> Item<'static> {
    let count = xml.split(['<', '>']).find_map(|text| text.trim_ascii().parse::<u32>().ok());
    Item::Dropped(count.unwrap_or(1).into())
}
