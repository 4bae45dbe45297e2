//! Reads the versions of documents back from the log. The control state remembers only where they are.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};

use vigil_backend::{ClusterFailure, FailureKind, fail};
use vigil_crdt::LogStore;
use vigil_crdt::control::{self, Control, DocumentHistory, Entry, Op, PARTS_KIND, RecordPosition};
use vigil_crdt_automerge::Document;
use vigil_model::{BlockRef, Class, Hash, LogId};

use crate::node::documents::{History, Latest, UNREADABLE, parts};

/// Blocks that a loader keeps. One block can hold the versions of hundreds of imported rules.
const BLOCKS_MAX: usize = 256;

/// Loads the histories for one operation.
pub(super) struct Loader<'a> {
    store: &'a dyn LogStore,
    control: &'a Control,
    blocks: BTreeMap<(LogId, u64), Vec<Entry>>,
}

impl<'a> Loader<'a> {
    pub(super) fn new(store: &'a dyn LogStore, control: &'a Control) -> Loader<'a> {
        Loader { store, control, blocks: BTreeMap::new() }
    }

    /// Reads all versions.
    pub(super) fn history(&mut self, written: &DocumentHistory) -> Result<History, ClusterFailure> {
        let document = self.add_changes(Document::default(), written)?;
        let active = document.in_force(written).map(|version| version.id);
        Ok(History { document, activations: written.choices().collect(), active })
    }

    /// Reads only the versions that were written since `known` was computed from the records `earlier`. Returns `None`
    /// if the new state also depends on superseded versions.
    pub(super) fn continuation(
        &mut self,
        known: &Latest,
        earlier: &DocumentHistory,
        written: &DocumentHistory,
    ) -> Result<Option<History>, ClusterFailure> {
        // A new change may be the parent that an earlier one lacked.
        if known.has_unread_changes {
            return Ok(None);
        }
        let Some(added) = written.changes_since(earlier) else { return Ok(None) };
        let document = self.add_changes(known.excerpt().document, &added)?;
        let last_choice = written.choices().next_back();
        let active = last_choice.and_then(|(_, version)| version);

        let edits_old_version = document.unread() > 0;
        let needs_merge = document.current().is_none();
        let activates_old_version = active.is_some_and(|id| document.version(&id).is_none());
        if edits_old_version || needs_merge || activates_old_version {
            return Ok(None);
        }
        Ok(Some(History { document, activations: Vec::from_iter(last_choice), active }))
    }

    fn add_changes(&mut self, document: Document, added: &DocumentHistory) -> Result<Document, ClusterFailure> {
        let added = added.loaded(|position| self.record(position)).ok_or_else(unreadable)?;
        let expanded: Vec<Hash> = document.versions().iter().map(|version| version.id).collect();
        // Any member may have written these bytes, and one bad document must not hide the others.
        let mut document = catch_unwind(AssertUnwindSafe(|| document.with_changes(&added))).unwrap_or_else(|_| {
            tracing::error!("the history of a document is malformed; the document is left out on this node");
            Document::default()
        });

        let parts = self.control.documents().of_kind(PARTS_KIND);
        let mut has_unreadable_part = false;
        let mut part = |name: &str| {
            let loaded = parts.get(name)?.loaded(|position| self.record(position));
            has_unreadable_part |= loaded.is_none();
            loaded
        };
        document.expand(
            |version| if expanded.contains(&version.id) { None } else { parts::join(&version.text, &mut part) },
        );
        if has_unreadable_part { Err(unreadable()) } else { Ok(document) }
    }

    #[expect(clippy::disallowed_methods, reason = "control records stay on every member")]
    fn record(&mut self, position: RecordPosition) -> Option<Op> {
        let key = (position.log, position.seq);
        if !self.blocks.contains_key(&key) {
            let block = BlockRef { log: self.store.log_number(&position.log)?, seq: position.seq };
            let body = self.store.body(block, Class::Control);
            let (_, records) = body.inspect_err(|error| tracing::debug!(%error, "cannot read a document")).ok()??;
            if self.blocks.len() >= BLOCKS_MAX {
                self.blocks.pop_first();
            }
            self.blocks.insert(key, control::read(&records));
        }
        let entry = self.blocks.get(&key)?.iter().find(|entry| entry.offset == position.offset)?;
        Some(entry.record.op.clone())
    }
}

pub(super) fn unreadable() -> ClusterFailure {
    let message = "a version of the document cannot be read from this node's log";
    fail(FailureKind::Unavailable, UNREADABLE, message, "check and repair the log: vigil audit verify")
}
