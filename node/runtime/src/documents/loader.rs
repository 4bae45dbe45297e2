//! Reads the versions of documents back from the log. The control state remembers only where they are.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};

use vigil_backend::{ClusterFailure, FailureKind, fail};
use vigil_crdt::LogStore;
use vigil_crdt::control::{self, Control, DocumentHistory, Entry, Op, PARTS_KIND, RecordPosition};
use vigil_crdt_automerge::Document;
use vigil_model::{BlockRef, Class, LogId};

use super::{History, parts};

/// Blocks that a loader keeps. One block can hold the versions of hundreds of imported rules.
const BLOCKS_MAX: usize = 256;

/// The code of the failure to read a version.
pub(super) const UNREADABLE: &str = "document_unreadable";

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

    pub(super) fn history(&mut self, written: &DocumentHistory) -> Result<History, ClusterFailure> {
        let written = written.loaded(|position| self.record(position)).ok_or_else(unreadable)?;
        // Any member may have written these bytes, and one bad document must not hide the others.
        let mut document = catch_unwind(AssertUnwindSafe(|| Document::of(&written))).unwrap_or_else(|_| {
            tracing::error!("the history of a document is malformed; the document is left out on this node");
            Document::default()
        });
        let parts = self.control.documents().of_kind(PARTS_KIND);
        let mut part = |name: &str| parts.get(name)?.loaded(|position| self.record(position));
        document.expand(|text| parts::join(text, &mut part));
        let active = document.in_force(&written).map(|version| version.id);
        Ok(History { document, activations: written.choices().collect(), active })
    }

    fn record(&mut self, position: RecordPosition) -> Option<Op> {
        let key = (position.log, position.seq);
        if !self.blocks.contains_key(&key) {
            let block = BlockRef { log: self.store.log_number(&position.log)?, seq: position.seq };
            let body = self.store.body(block, Class::Control);
            let (_, records) = body.inspect_err(|error| tracing::error!(%error, "cannot read a document")).ok()??;
            if self.blocks.len() >= BLOCKS_MAX {
                self.blocks.pop_first();
            }
            self.blocks.insert(key, control::read(&records));
        }
        let entry = self.blocks.get(&key)?.iter().find(|entry| entry.offset == position.offset)?;
        Some(entry.record.op.clone())
    }
}

fn unreadable() -> ClusterFailure {
    let message = "a version of the document cannot be read from this node's log";
    fail(FailureKind::Unavailable, UNREADABLE, message, "check and repair the log: vigil audit verify")
}
