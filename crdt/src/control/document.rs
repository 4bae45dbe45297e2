//! Control records for collaboratively edited documents: their changes and which version is enabled.
//!
//! A document is the set of its changes, which are interpreted by another crate. Writing a change has no effect by
//! itself: a version is enabled only by a record that names it. The latest such record wins, by a clock that never runs
//! behind what its author had seen.
//!
//! Of several `document.activate` records for a document, the latest `control.order` wins, then the last by position.
//! The author uses its clock, or one nanosecond after the latest order it knows for these documents if that is later.
//! Anyone who has seen an activation can thus override it despite a wrong clock.
//!
//! Versions, and the parts of long ones, do not stay in memory: the state keeps their hash and position, and
//! [`DocumentHistory::loaded`] gets them back from the log. The small changes of other kinds, such as accounts, stay.
//!
//! Until the change that an activation names arrives, the previous version stays active.

use std::collections::BTreeMap;
use std::sync::Arc;

use vigil_model::limits::DOCUMENT_BYTES_MAX;
use vigil_model::{Hash, List, NodeId, RecordBuilder, Timestamp, Value};

use super::fold::{Control, Key, StoredRecord};
use super::read::{Fields, ReadError, unpack};
use super::validate::{at_most, check_name};
use super::write::kind;
use super::{ControlError, Op, RecordPosition};
use crate::limits::{DOCUMENT_NAME_BYTES_MAX, DOCUMENTS_BYTES_MAX, DOCUMENTS_MAX};
use crate::shared_map::SharedMap;

/// A change of one document.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Change {
    /// Name of the document.
    pub document: String,
    /// The change, encoded by the crate that interprets it.
    pub bytes: Arc<[u8]>,
}

/// Selects the version of a document to enable.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Choice {
    /// Name of the document.
    pub document: String,
    /// Hash of the last change of that version, or `None` to disable the document.
    pub version: Option<Hash>,
}

/// Author and time of a record.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Authorship {
    /// Time by the author's clock.
    pub at: Timestamp,
    /// The author's node key.
    pub by: NodeId,
}

/// All changes and choices that count for one document.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DocumentHistory {
    name: String,
    /// Changes deduplicated by the hash of their bytes. Only the earliest author is recorded.
    changes: SharedMap<Hash, (Authorship, Content)>,
    /// Sorted ascending; the last one wins.
    choices: Vec<(Timestamp, Key, Authorship, Option<Hash>)>,
}

/// The bytes of a change, or where they are.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Content {
    InMemory(Arc<[u8]>),
    InLog(RecordPosition),
}

impl DocumentHistory {
    /// Returns the changes that are in memory, in arbitrary order. For versions, call [`Self::loaded`] first.
    pub fn changes(&self) -> impl Iterator<Item = (Authorship, &[u8])> {
        self.changes.values().filter_map(|(authorship, content)| match content {
            Content::InMemory(bytes) => Some((*authorship, &**bytes)),
            Content::InLog(_) => None,
        })
    }

    /// Returns a copy with all changes in memory. `read` returns the operation of the record at a position. Fails if
    /// that record is unreadable or lacks the change.
    pub fn loaded(&self, mut read: impl FnMut(RecordPosition) -> Option<Op>) -> Option<DocumentHistory> {
        let mut loaded = self.clone();
        for (hash, (authorship, content)) in self.changes.iter() {
            let Content::InLog(position) = *content else { continue };
            let Op::Change { changes, .. } = read(position)? else { return None };
            // Comparing names first saves hashing all other documents of a large import.
            let mut own = changes.iter().filter(|change| change.document == self.name);
            let change = own.find(|change| change.hash() == *hash)?;
            loaded.changes.insert(*hash, (*authorship, Content::InMemory(change.bytes.clone())));
        }
        Some(loaded)
    }

    /// Returns the changes that an `earlier` state of this document lacks, without any choices. Returns `None` if one of
    /// its changes no longer counts or has got an earlier author.
    pub fn changes_since(&self, earlier: &DocumentHistory) -> Option<DocumentHistory> {
        if !earlier.changes.difference(&self.changes).is_empty() {
            return None;
        }
        let mut added = DocumentHistory { name: self.name.clone(), ..DocumentHistory::default() };
        for (hash, change) in self.changes.difference(&earlier.changes) {
            added.changes.insert(*hash, change.clone());
        }
        Some(added)
    }

    /// Returns whether this change is part of the document.
    pub fn contains(&self, change: &Change) -> bool {
        self.changes.contains_key(&change.hash())
    }

    /// Returns the number of changes and choices.
    pub fn record_count(&self) -> usize {
        self.changes.len() + self.choices.len()
    }

    /// Returns the history of enabled versions, oldest first. `None` means disabled.
    pub fn choices(&self) -> impl DoubleEndedIterator<Item = (Authorship, Option<Hash>)> {
        self.choices.iter().map(|(_, _, authorship, version)| (*authorship, *version))
    }

    /// Returns the order timestamp for a new choice, so that it sorts after all known ones.
    pub fn next_order(&self, now: Timestamp) -> Timestamp {
        self.choices.last().map_or(now, |(order, ..)| now.max(Timestamp(order.0.saturating_add(1))))
    }

    /// Returns the member that has dated a choice at the end of time, if no later order is left. No clock does that.
    pub fn pinned_by(&self) -> Option<NodeId> {
        let (last, ..) = self.choices.last()?;
        if last.0 < i64::MAX {
            return None;
        }
        // Others may have used up the last few nanoseconds by overriding it.
        let first = self.choices.iter().find(|(order, ..)| *order >= last.plus_millis(-1_000));
        first.map(|(_, _, authorship, _)| authorship.by)
    }

    fn add_change(&mut self, position: RecordPosition, authorship: Authorship, change: &Change) {
        let (hash, content) = match change.bytes.strip_prefix(PLACEHOLDER).and_then(|hash| hash.try_into().ok()) {
            Some(hash) => (Hash(hash), Content::InLog(position)),
            None => (change.hash(), Content::InMemory(change.bytes.clone())),
        };
        let added = (authorship, content);
        if self.changes.get(&hash).is_none_or(|known| added < *known) {
            self.changes.insert(hash, added);
        }
    }

    fn add_choice(&mut self, order: Timestamp, key: Key, authorship: Authorship, version: Option<Hash>) {
        let choice = (order, key, authorship, version);
        if let Err(at) = self.choices.binary_search(&choice) {
            self.choices.insert(at, choice);
        }
    }
}

const CHANGE_DOMAIN: &str = "vigil document change v1";

/// The kind of the documents that hold the pieces of a version that is too long for one record.
pub const PARTS_KIND: &str = "rule-part";
/// The first bytes of an Automerge change, which is how a version is encoded.
const VERSION_MAGIC: &[u8] = b"\x85\x6f\x4a\x83";
/// A shorter version stays in memory, where it takes little more than its placeholder.
const SHORT_VERSION_BYTES: usize = 256;
/// Followed by the hash of a change, this stands for its bytes in the in-memory form of a record.
const PLACEHOLDER: &[u8] = b"\0the change is in the log\0";

impl Change {
    fn hash(&self) -> Hash {
        Hash::of(CHANGE_DOMAIN, &self.bytes)
    }
}

/// Returns an operation with placeholders instead of the versions in it.
pub(super) fn without_versions(op: Op) -> Op {
    let Op::Change { kind, changes } = op else { return op };
    let shrink = |change: &Change| {
        let is_version = change.bytes.starts_with(VERSION_MAGIC) && change.bytes.len() > SHORT_VERSION_BYTES;
        // What only looks like a placeholder is replaced too, so that no member can misdirect another's change.
        if is_version || kind == PARTS_KIND || change.bytes.starts_with(PLACEHOLDER) {
            Change { document: change.document.clone(), bytes: [PLACEHOLDER, &change.hash().0].concat().into() }
        } else {
            change.clone()
        }
    };
    let changes = changes.iter().map(shrink).collect();
    Op::Change { kind, changes }
}

/// The documents of one kind, by name.
pub type DocumentsOfKind = BTreeMap<String, Arc<DocumentHistory>>;

/// All documents. A clone is cheap.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Documents(BTreeMap<String, Arc<DocumentsOfKind>>);

impl Documents {
    /// Returns the documents of a kind, such as `rule`.
    pub fn of_kind(&self, kind: &str) -> Arc<DocumentsOfKind> {
        self.0.get(kind).cloned().unwrap_or_default()
    }

    pub(super) fn add(&mut self, key: &Key, record: &StoredRecord) {
        let authorship = Authorship { at: record.at, by: key.0.log.node };
        match &*record.op {
            Op::Change { kind, changes } => {
                let known = Arc::make_mut(self.0.entry(kind.clone()).or_default());
                for change in changes.iter() {
                    written(known, &change.document).add_change(key.0, authorship, change);
                }
            }
            Op::Activate { kind, order, choices } => {
                let known = Arc::make_mut(self.0.entry(kind.clone()).or_default());
                for choice in choices.iter() {
                    written(known, &choice.document).add_choice(*order, *key, authorship, choice.version);
                }
            }
            _ => {}
        }
    }
}

fn written<'k>(known: &'k mut DocumentsOfKind, document: &str) -> &'k mut DocumentHistory {
    if !known.contains_key(document) {
        let empty = DocumentHistory { name: document.to_owned(), ..DocumentHistory::default() };
        known.insert(document.to_owned(), Arc::new(empty));
    }
    Arc::make_mut(known.get_mut(document).expect("it was just put there"))
}

impl Control {
    /// Returns the collaboratively edited documents.
    pub fn documents(&self) -> &Documents {
        &self.evidence().documents
    }
}

impl Op {
    /// Splits the changes into as many records as needed, preserving their order.
    pub fn change(kind: &str, changes: impl IntoIterator<Item = Change>) -> Vec<Op> {
        let mut records: Vec<Vec<Change>> = Vec::new();
        let mut bytes: usize = 0;
        for change in changes {
            bytes += change.bytes.len();
            let fits = |last: &&mut Vec<Change>| last.len() < DOCUMENTS_MAX && bytes <= DOCUMENTS_BYTES_MAX;
            match records.last_mut().filter(fits) {
                Some(last) => last.push(change),
                None => {
                    bytes = change.bytes.len();
                    records.push(vec![change]);
                }
            }
        }
        records.into_iter().map(|changes| Op::Change { kind: kind.to_owned(), changes: changes.into() }).collect()
    }

    /// Splits the choices into as many records as needed, all with the same order timestamp.
    pub fn activate(kind: &str, order: Timestamp, choices: &[Choice]) -> Vec<Op> {
        let record = |choices: &[Choice]| Op::Activate { kind: kind.to_owned(), order, choices: choices.into() };
        choices.chunks(DOCUMENTS_MAX).map(record).collect()
    }
}

/// Validates changes against the format rules.
pub(super) fn check_changes(kind: &str, changes: &[Change]) -> Result<(), ControlError> {
    check_documents(kind, changes.iter().map(|change| &change.document))?;
    for change in changes {
        at_most("bytes of one change", change.bytes.len(), DOCUMENT_BYTES_MAX)?;
    }
    at_most("bytes of changes", changes.iter().map(|change| change.bytes.len()).sum(), DOCUMENTS_BYTES_MAX)
}

/// Validates choices against the format rules.
pub(super) fn check_choices(kind: &str, choices: &[Choice]) -> Result<(), ControlError> {
    check_documents(kind, choices.iter().map(|choice| &choice.document))
}

fn check_documents<'d>(
    kind: &str,
    mut documents: impl ExactSizeIterator<Item = &'d String>,
) -> Result<(), ControlError> {
    check_name(kind)?;
    at_most("documents", documents.len(), DOCUMENTS_MAX)?;
    documents
        .all(|name| is_document(name))
        .then_some(())
        .ok_or(ControlError::Malformed("a document's name has 1 to 128 ASCII letters, digits, `-`, `_` or `.`"))
}

/// Whether this is a valid document name: 1 to 128 ASCII letters, digits, `-`, `_` or `.`.
pub fn is_document(name: &str) -> bool {
    let fits = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'.');
    (1..=DOCUMENT_NAME_BYTES_MAX).contains(&name.len()) && name.bytes().all(fits)
}

pub(super) fn push_changes(fields: &mut RecordBuilder, kind: &str, changes: &[Change]) {
    fields.push("control.kind", Value::Str(kind::CHANGE));
    push_documents(fields, kind, changes.iter().map(|change| &change.document));
    let mut items = Vec::new();
    changes.iter().for_each(|change| Value::Bytes(&change.bytes).encode(&mut items));
    fields.push("control.changes", Value::List(List::from_encoded(&items)));
}

pub(super) fn push_choices(fields: &mut RecordBuilder, kind: &str, order: Timestamp, choices: &[Choice]) {
    fields.push("control.kind", Value::Str(kind::ACTIVATE));
    push_documents(fields, kind, choices.iter().map(|choice| &choice.document));
    let versions: Vec<u8> = choices.iter().flat_map(|choice| choice.version.unwrap_or(Hash::ZERO).0).collect();
    fields.push("control.versions", Value::Bytes(&versions));
    fields.push("control.order", Value::Time(order));
}

fn push_documents<'d>(fields: &mut RecordBuilder, kind: &str, documents: impl Iterator<Item = &'d String>) {
    fields.push("control.document_kind", Value::Str(kind));
    let mut items = Vec::new();
    documents.for_each(|document| Value::Str(document).encode(&mut items));
    fields.push("control.documents", Value::List(List::from_encoded(&items)));
}

pub(super) fn read_changes(fields: &Fields<'_, '_>) -> Result<Op, ReadError> {
    let documents = fields.texts("control.documents")?;
    let changes = fields.byte_strings("control.changes")?;
    let paired = pair(documents, changes, |document, bytes| Change { document, bytes: bytes.into() })?;
    Ok(Op::Change { kind: fields.text("control.document_kind")?.to_owned(), changes: paired })
}

pub(super) fn read_choices(fields: &Fields<'_, '_>) -> Result<Op, ReadError> {
    let documents = fields.texts("control.documents")?;
    let versions = unpack(fields.bytes("control.versions")?, |reader| reader.array().map(Hash))?;
    let choice = |document, version: Hash| Choice { document, version: (version != Hash::ZERO).then_some(version) };
    let choices = pair(documents, versions, choice)?;
    let order = fields.time("control.order")?.ok_or(ReadError::Malformed)?;
    Ok(Op::Activate { kind: fields.text("control.document_kind")?.to_owned(), order, choices })
}

fn pair<T, U>(documents: Vec<String>, items: Vec<T>, make: impl Fn(String, T) -> U) -> Result<Arc<[U]>, ReadError> {
    if documents.len() != items.len() {
        return Err(ReadError::Malformed);
    }
    Ok(documents.into_iter().zip(items).map(|(document, item)| make(document, item)).collect())
}

/// Lists the first few document names, for display.
pub(super) fn named<'d>(mut documents: impl ExactSizeIterator<Item = &'d String>) -> String {
    let more = documents.len().saturating_sub(3);
    let first: Vec<&str> = documents.by_ref().take(3).map(String::as_str).collect();
    let rest = if more > 0 { format!(" and {more} more") } else { String::new() };
    first.join(", ") + &rest
}
