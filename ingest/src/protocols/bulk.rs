//! Decodes Elasticsearch's `_bulk`: one action per line, most followed by a document. Each action gets its own result.
//!
//! `create` and `index` are equivalent: the log is append-only, so another document with a known `_id` is a new event. The
//! client's `_id` is stored as `event.id`, and the index as `index`. If the
//! document already has such a field, `elastic.id` and `elastic.index` are used. `update` and `delete` are rejected
//! individually.

use std::borrow::Cow;
use std::fmt;
use std::sync::Arc;

use serde::de::{Error, IgnoredAny, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};
use vigil_model::Cause;
use vigil_model::{Hash, Timestamp};

use crate::limits::{BULK_ITEMS_MAX, LINE_BYTES_MAX};
use crate::pushed::Sender;
use crate::writer::{WriteOutcome, Writer};
use crate::{Batch, Refusal};

/// The field for the index, and its fallback if the document already has that field.
const INDEX: [&str; 2] = ["index", "elastic.index"];
/// The field for the client's `_id`, and its fallback.
pub const EVENT_ID: [&str; 2] = ["event.id", "elastic.id"];

/// The operation of an action.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Verb {
    /// Stores a document unless its `_id` exists.
    Create,
    /// Stores a document.
    Index,
    /// Changes a document.
    Update,
    /// Deletes a document.
    Delete,
}

impl Verb {
    /// Returns its name on the wire.
    pub fn name(self) -> &'static str {
        match self {
            Verb::Create => "create",
            Verb::Index => "index",
            Verb::Update => "update",
            Verb::Delete => "delete",
        }
    }

    fn of_name(name: &str) -> Option<Verb> {
        [Verb::Create, Verb::Index, Verb::Update, Verb::Delete].into_iter().find(|verb| verb.name() == name)
    }
}

/// The outcome of an action.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The document was added to the batch.
    Kept,
    /// A stage dropped the document, or it is stored already.
    Dropped,
    /// The document's line is a part of the event of the item at this index, and shares its fate.
    Joined(usize),
    /// The document was rejected.
    Refused(Refusal),
    /// The operation is not supported.
    Unsupported,
}

/// The result of one action.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Item {
    pub verb: Verb,
    /// The index from the action or else the path, if any.
    pub index: Option<Arc<str>>,
    /// The client's `_id`, or else one derived from the document.
    pub id: String,
    /// Whether the client has chosen the `_id`.
    pub has_own_id: bool,
    pub outcome: Outcome,
}

/// Why a whole `_bulk` body is invalid. No events were created from it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Malformed {
    /// An action line is invalid.
    #[error("Malformed action/metadata line [{line}]: {why}")]
    Action {
        /// The line number, from 1.
        line: u64,
        #[source]
        why: Cause,
    },
    /// More actions than [`BULK_ITEMS_MAX`].
    #[error("a body with more than {BULK_ITEMS_MAX} actions; send them in several")]
    TooMany,
    /// There is no action.
    #[error("request body is required")]
    Empty,
}

/// Performs every action of a body. `index` is the index from the path.
pub fn bulk(
    body: &[u8],
    index: Option<&str>,
    writer: &mut Writer,
    now: Timestamp,
    out: &mut Batch,
) -> Result<Vec<Item>, Malformed> {
    let actions = actions(body, index)?;
    writer.count_bytes(body.len());
    Ok(perform(actions, writer, now, out))
}

/// Writes a single document sent to `/{index}/_doc/{id}`.
pub fn document(
    document: &[u8],
    index: &str,
    id: Option<&str>,
    writer: &mut Writer,
    now: Timestamp,
    out: &mut Batch,
) -> Item {
    writer.count_bytes(document.len());
    let index = Some(Arc::from(index));
    let id = id.map(str::to_owned);
    let action = BulkAction { line: 1, verb: Verb::Create, index, id, document: Some(document) };
    perform(vec![action], writer, now, out).pop().expect("each action has an item")
}

fn perform(actions: Vec<BulkAction<'_>>, writer: &mut Writer, now: Timestamp, out: &mut Batch) -> Vec<Item> {
    writer.find_roles();
    let outcomes = Vec::from_iter(actions.iter().map(|action| action.write(writer, now, out)));
    let mut of_waiting = writer.finish(now, out).into_iter();
    let outcomes = Vec::from_iter(outcomes.into_iter().map(|outcome| {
        outcome.unwrap_or_else(|| match of_waiting.next().expect("each waiting document has an outcome") {
            Ok(WriteOutcome::Kept) => Outcome::Kept,
            Ok(WriteOutcome::Dropped) => Outcome::Dropped,
            Ok(WriteOutcome::Joined(line)) => Outcome::Joined(actions.partition_point(|action| action.line < line)),
            Ok(WriteOutcome::Waiting) => unreachable!("the request has ended"),
            Err(refusal) => Outcome::Refused(refusal),
        })
    }));
    actions.into_iter().zip(outcomes).map(|(action, outcome)| action.into_item(outcome)).collect()
}

struct BulkAction<'a> {
    line: u64,
    verb: Verb,
    index: Option<Arc<str>>,
    id: Option<String>,
    document: Option<&'a [u8]>,
}

impl BulkAction<'_> {
    /// Returns `None` if the document waits for the end of the request.
    fn write(&self, writer: &mut Writer, now: Timestamp, out: &mut Batch) -> Option<Outcome> {
        match (self.verb, self.document) {
            (Verb::Update | Verb::Delete, _) => Some(Outcome::Unsupported),
            (Verb::Create | Verb::Index, None) => {
                let refusal = Refusal::Item("the action has no document after it".to_owned());
                writer.reject(self.line, refusal.clone(), b"", now, out);
                Some(Outcome::Refused(refusal))
            }
            (Verb::Create | Verb::Index, Some(document)) => self.write_document(document, writer, now, out),
        }
    }

    fn into_item(self, outcome: Outcome) -> Item {
        let has_own_id = self.id.is_some();
        let id =
            self.id.unwrap_or_else(|| made_id(self.index.as_deref(), self.line, self.document.unwrap_or_default()));
        Item { verb: self.verb, index: self.index, id, has_own_id, outcome }
    }

    fn write_document(&self, document: &[u8], writer: &mut Writer, now: Timestamp, out: &mut Batch) -> Option<Outcome> {
        if document.len() > LINE_BYTES_MAX {
            writer.reject(self.line, Refusal::TooLong, &document[..LINE_BYTES_MAX], now, out);
            return Some(Outcome::Refused(Refusal::TooLong));
        }
        writer.begin_pushed(self.line, Sender::Shipper);
        let outcome = writer.object(document, now, out, |draft| {
            let fields = [(INDEX, self.index.as_deref()), (EVENT_ID, self.id.as_deref())];
            for ([name, other], value) in fields {
                let Some(value) = value else { continue };
                draft.text(if draft.has(name) { other } else { name }, value)?;
            }
            Ok(())
        });
        match outcome {
            Ok(WriteOutcome::Kept) => Some(Outcome::Kept),
            Ok(WriteOutcome::Dropped) => Some(Outcome::Dropped),
            Ok(WriteOutcome::Waiting | WriteOutcome::Joined(_)) => None,
            Err(refusal) => {
                out.reject(self.line, &refusal);
                Some(Outcome::Refused(refusal))
            }
        }
    }
}

/// Derives an id from the document and its position, so that a retried body gets the same response. Twenty characters,
/// like Elasticsearch's ids.
fn made_id(index: Option<&str>, line: u64, document: &[u8]) -> String {
    let front = format!("{}\n{line}\n", index.unwrap_or_default());
    let mut hex = Hash::of("vigil bulk id v1", &[front.as_bytes(), document].concat()).to_hex();
    hex.truncate(20);
    hex
}

/// Returns the non-blank lines with their numbers.
fn lines(body: &[u8]) -> impl Iterator<Item = (u64, &[u8])> {
    let lines = body.split(|byte| *byte == b'\n').map(<[u8]>::trim_ascii).zip(1..);
    lines.filter(|(line, _)| !line.is_empty()).map(|(line, number)| (number, line))
}

fn actions<'a>(body: &'a [u8], index: Option<&str>) -> Result<Vec<BulkAction<'a>>, Malformed> {
    let of_path: Option<Arc<str>> = index.map(Arc::from);
    let mut last: Option<Arc<str>> = None;
    let mut actions = Vec::new();
    let mut lines = lines(body);
    while let Some((line, text)) = lines.next() {
        if actions.len() == BULK_ITEMS_MAX {
            return Err(Malformed::TooMany);
        }
        let (verb, metadata) = action(text).map_err(|why| Malformed::Action { line, why })?;
        let index = metadata.index.map(|name| match &last {
            Some(same) if **same == *name => Arc::clone(same),
            _ => Arc::clone(last.insert(Arc::from(&*name))),
        });
        let document = if verb == Verb::Delete { None } else { lines.next().map(|(_, document)| document) };
        let index = index.or_else(|| of_path.clone());
        actions.push(BulkAction { line, verb, index, id: metadata.id.map(|id| id.0), document });
    }
    if actions.is_empty() { Err(Malformed::Empty) } else { Ok(actions) }
}

/// The metadata of an action. Elasticsearch's other keys are ignored.
#[derive(Default, Deserialize)]
struct Metadata<'a> {
    #[serde(rename = "_index", borrow, default)]
    index: Option<Cow<'a, str>>,
    #[serde(rename = "_id", default)]
    id: Option<Id>,
}

/// Why an action line is invalid, if it is JSON.
#[derive(Debug, thiserror::Error)]
enum ActionError {
    #[error("expected create, index, update or delete, found [{0}]")]
    UnknownVerb(String),
    #[error("expected one action")]
    NotOneAction,
}

fn action(line: &[u8]) -> Result<(Verb, Metadata<'_>), Cause> {
    if line.len() > LINE_BYTES_MAX {
        return Err(Cause::new(Refusal::TooLong));
    }
    let mut json = serde_json::Deserializer::from_slice(line);
    let action = json.deserialize_map(ActionVisitor).map_err(Cause::new)?;
    json.end().map_err(Cause::new)?;
    action.map_err(Cause::new)
}

/// Finds the one member of an action line that is a verb. Some clients put their own bookkeeping beside it.
struct ActionVisitor;

impl<'de> Visitor<'de> for ActionVisitor {
    type Value = Result<(Verb, Metadata<'de>), ActionError>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a map")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<Self::Value, A::Error> {
        let mut action = Err(ActionError::NotOneAction);
        let mut verbs = 0_usize;
        while let Some(name) = members.next_key::<String>()? {
            if let Some(verb) = Verb::of_name(&name) {
                let metadata: Option<Metadata<'de>> = members.next_value()?;
                action = Ok((verb, metadata.unwrap_or_default()));
                verbs += 1;
                continue;
            }
            members.next_value::<IgnoredAny>()?;
            if matches!(action, Err(ActionError::NotOneAction)) {
                action = Err(ActionError::UnknownVerb(name));
            }
        }
        Ok(if verbs > 1 { Err(ActionError::NotOneAction) } else { action })
    }
}

/// An `_id`: a string, although some clients send numbers.
struct Id(String);

impl<'de> Deserialize<'de> for Id {
    fn deserialize<D: Deserializer<'de>>(json: D) -> Result<Id, D::Error> {
        json.deserialize_any(IdVisitor)
    }
}

struct IdVisitor;

impl Visitor<'_> for IdVisitor {
    type Value = Id;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a text")
    }

    fn visit_str<E: Error>(self, id: &str) -> Result<Id, E> {
        Ok(Id(id.to_owned()))
    }

    fn visit_u64<E: Error>(self, id: u64) -> Result<Id, E> {
        Ok(Id(id.to_string()))
    }

    fn visit_i64<E: Error>(self, id: i64) -> Result<Id, E> {
        Ok(Id(id.to_string()))
    }
}
