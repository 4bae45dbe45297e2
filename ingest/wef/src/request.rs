//! Parses the SOAP messages of a machine.
//!
//! Elements are recognised by their local names, which are unambiguous in these messages.

use std::borrow::Cow;

use quick_xml::Reader;
use quick_xml::events::{BytesStart, BytesText, Event};

use crate::limits::{BATCH_EVENTS_MAX, BOOKMARK_BYTES_MAX};
use crate::{Bookmark, Item, SldcError, batch};

/// The errors with which a machine ends its subscriptions when it shuts down: the shutdown is in progress, and the
/// service of the event log is gone.
const SHUTDOWN_ERRORS: [&str; 2] = ["1115", "1717"];

/// Why a request cannot be read. No variant quotes it.
#[derive(Debug, thiserror::Error)]
pub enum Malformed {
    #[error("its compression is damaged: {0}")]
    Compression(#[from] SldcError),
    #[error("it is not well-formed XML")]
    Xml(#[from] quick_xml::Error),
    #[error("it is not a whole SOAP envelope")]
    Incomplete,
    #[error("it lacks the element {0}")]
    Missing(&'static str),
    #[error("its action is not one of Windows Event Forwarding")]
    UnknownAction,
    #[error("its bookmark has more than {BOOKMARK_BYTES_MAX} bytes")]
    BookmarkTooLarge,
    #[error("it has more than {BATCH_EVENTS_MAX} events")]
    TooManyEvents,
}

/// A message, and what its response must refer to.
#[derive(Debug, PartialEq, Eq)]
pub struct Request<'a> {
    pub message: Message<'a>,
    /// The position after this message.
    pub bookmark: Option<Bookmark>,
    pub(crate) id: Cow<'a, str>,
}

/// What a machine says.
#[derive(Debug, PartialEq, Eq)]
pub enum Message<'a> {
    /// It asks for its subscriptions.
    Enumerate,
    /// It has had no events for a while.
    Heartbeat,
    Events(Vec<Item<'a>>),
    /// It has stopped a subscription.
    SubscriptionEnd(Ending),
    /// It has finished an exchange, and wants no response.
    End,
}

/// Why a machine has stopped a subscription, with the reason in its own words.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ending {
    Shutdown(String),
    Failure(String),
}

/// The headers that matter, as XML.
#[derive(Default)]
struct Header<'a> {
    action: Option<Cow<'a, str>>,
    id: Option<Cow<'a, str>>,
    bookmark: Option<Cow<'a, str>>,
}

impl<'a> Request<'a> {
    /// Parses the result of [`crate::decode`].
    pub fn parse(text: &'a str) -> Result<Request<'a>, Malformed> {
        // The bookmark comes first, and must not count for events that were cut off.
        if !text.trim_end_matches(|letter: char| letter <= ' ').ends_with("Envelope>") {
            return Err(Malformed::Incomplete);
        }
        let mut reader = Reader::from_str(text);
        let header = Header::read(&mut reader)?;
        let action = header.action.ok_or(Malformed::Missing("Action"))?;
        let message = match action.trim_ascii() {
            "http://schemas.xmlsoap.org/ws/2004/09/enumeration/Enumerate" => Message::Enumerate,
            "http://schemas.dmtf.org/wbem/wsman/1/wsman/Heartbeat" => Message::Heartbeat,
            "http://schemas.dmtf.org/wbem/wsman/1/wsman/Events" => Message::Events(events(text, &mut reader)?),
            "http://schemas.dmtf.org/wbem/wsman/1/wsman/DroppedEvents" => {
                Message::Events(vec![batch::dropped(unread(text, &reader))])
            }
            "http://schemas.xmlsoap.org/ws/2004/08/eventing/SubscriptionEnd" => {
                Message::SubscriptionEnd(ending(&mut reader))
            }
            "http://schemas.microsoft.com/wbem/wsman/1/wsman/End" => Message::End,
            _ => return Err(Malformed::UnknownAction),
        };
        let bookmark = header.bookmark.as_deref().map(str::trim_ascii).filter(|xml| !xml.is_empty());
        if bookmark.is_some_and(|xml| xml.len() > BOOKMARK_BYTES_MAX) {
            return Err(Malformed::BookmarkTooLarge);
        }
        Ok(Request {
            message,
            bookmark: bookmark.map(|xml| Bookmark(xml.to_owned())),
            id: header.id.ok_or(Malformed::Missing("MessageID"))?,
        })
    }

    /// Returns what a batch has in common only with its repetitions. Their ids may differ, and the bookmark alone recurs
    /// after a log is cleared.
    pub fn fingerprint(&self) -> Option<String> {
        let (Message::Events(items), Some(Bookmark(bookmark))) = (&self.message, &self.bookmark) else { return None };
        // Two reports of dropped events may be equal, and still be two.
        if !items.iter().any(|item| matches!(item, Item::Event(_))) {
            return None;
        }
        let mut hasher = blake3::Hasher::new();
        hasher.update(bookmark.as_bytes());
        for item in items {
            match item {
                Item::Event(xml) => hasher.update(&(xml.len() as u64).to_le_bytes()).update(xml.as_bytes()),
                Item::Dropped(count) => hasher.update(&count.to_le_bytes()),
            };
        }
        Some(hasher.finalize().to_hex().to_string())
    }
}

impl<'a> Header<'a> {
    /// Reads up to the start of the body.
    fn read(reader: &mut Reader<&'a [u8]>) -> Result<Header<'a>, Malformed> {
        let mut header = Header::default();
        loop {
            let element = match reader.read_event()? {
                Event::Start(element) => element,
                Event::Empty(element) if is_named(&element, "Body") => return Ok(header),
                Event::Eof => return Err(Malformed::Missing("Body")),
                _ => continue,
            };
            let place = match element.local_name().as_ref() {
                "Action" => &mut header.action,
                "MessageID" => &mut header.id,
                "Bookmark" => &mut header.bookmark,
                "Body" => return Ok(header),
                _ => continue,
            };
            *place = Some(reader.read_text(element.name())?.into_inner());
        }
    }
}

fn is_named(element: &BytesStart<'_>, name: &str) -> bool {
    element.local_name().as_ref() == name
}

/// Returns the text after the tag that was just read.
fn unread<'a>(text: &'a str, reader: &Reader<&[u8]>) -> &'a str {
    &text[text.len() - reader.get_ref().len()..]
}

fn events<'a>(text: &'a str, reader: &mut Reader<&'a [u8]>) -> Result<Vec<Item<'a>>, Malformed> {
    loop {
        match reader.read_event()? {
            Event::Start(list) if is_named(&list, "Events") => {
                return batch::split(unread(text, reader), list.name().as_ref());
            }
            Event::Empty(list) if is_named(&list, "Events") => return Ok(Vec::new()),
            Event::Eof => return Err(Malformed::Missing("Events")),
            _ => {}
        }
    }
}

/// Collects the status, the error code and the texts that follow them.
fn ending(reader: &mut Reader<&[u8]>) -> Ending {
    let mut parts = Vec::new();
    let mut is_shutdown = false;
    loop {
        match reader.read_event() {
            Ok(Event::Start(element)) if is_named(&element, "Status") => {
                let status = reader.read_text(element.name()).map(BytesText::into_inner).unwrap_or_default();
                is_shutdown |= status.trim_ascii().ends_with("/SourceShuttingDown");
                parts.extend(status.trim_ascii().rsplit('/').next().map(str::to_owned));
            }
            Ok(Event::Start(element)) if is_named(&element, "WSManFault") => {
                let code = element.try_get_attribute("Code").ok().flatten();
                is_shutdown |= code.as_ref().is_some_and(|code| SHUTDOWN_ERRORS.contains(&&*code.value));
                parts.extend(code.map(|code| format!("error {}", code.value)));
            }
            Ok(Event::Text(text)) if !parts.is_empty() && !text.trim_ascii().is_empty() => {
                parts.push(text.trim_ascii().to_owned());
            }
            Ok(Event::Eof) | Err(_) => break,
            Ok(_) => {}
        }
    }
    let reason = parts.join(", ");
    if is_shutdown { Ending::Shutdown(reason) } else { Ending::Failure(reason) }
}
