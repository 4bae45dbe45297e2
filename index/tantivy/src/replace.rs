//! Replaces the documents of some bodies in a Tantivy index, leaving none of their old terms on disk.
//!
//! Tantivy's deletes leave words in its dictionary, so every segment with a delete is rewritten.

use std::collections::BTreeSet;
use std::fs::{self};
use std::path::Path;
use std::sync::Arc;

use tantivy::index::SegmentId;
use tantivy::indexer::NoMergePolicy;
use tantivy::query::doc_predicate_query::{DocPredicateQuery, FunctionPredicate};
use tantivy::{DocId, Index, SegmentReader};
use vigil_model::{BlockRef, Class};

use crate::schema::BodyDocument;
use crate::snapshot::Columns;
use crate::writer::Writer;

/// A replacement in progress. Dropping it changes nothing.
pub(crate) struct Replacement(Writer);

impl Replacement {
    /// Deletes the documents of these bodies.
    pub(crate) fn begin(writer: Writer, bodies: BTreeSet<(BlockRef, Class)>) -> tantivy::Result<Replacement> {
        writer.set_merge_policy(Box::new(NoMergePolicy));
        let bodies = Arc::new(bodies);
        let of_bodies = FunctionPredicate::from(move |segment: &SegmentReader| {
            let columns = Columns::open(segment)?;
            let bodies = bodies.clone();
            Ok(move |document: DocId| {
                columns.posting(document).is_ok_and(|it| bodies.contains(&(it.at.block, it.at.class)))
            })
        });
        writer.delete_query(Box::new(DocPredicateQuery::from(of_bodies)))?;
        Ok(Replacement(writer))
    }

    pub(crate) fn add(&self, document: BodyDocument) -> tantivy::Result<()> {
        self.0.add_document(Box::new(document)).map(drop)
    }

    /// Commits, and rewrites each segment with deletes: a delete only marks a document, and its terms stay.
    pub(crate) fn finish(self) -> tantivy::Result<()> {
        let Replacement(mut writer) = self;
        let payload = writer.index().load_metas()?.payload.unwrap_or_default();
        let mut commit = writer.prepare_commit()?;
        commit.set_payload(&payload);
        commit.commit()?;
        let segments = writer.index().searchable_segment_metas()?.into_iter();
        let marked: Vec<SegmentId> =
            segments.filter(|segment| segment.has_deletes()).map(|segment| segment.id()).collect();
        for segment in marked {
            writer.merge(&[segment]).wait()?;
        }
        writer.wait_merging_threads()
    }
}

/// Durably removes the files of segments that are no longer used. Tantivy's garbage collection ignores failures and keeps
/// what a reader has open. No writer may be open.
pub(crate) fn remove_unused_files(index: &Index, dir: &Path) -> tantivy::Result<()> {
    let used = index.searchable_segment_ids()?;
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        let name = entry.file_name();
        let segment = name.to_str().and_then(|name| SegmentId::from_uuid_string(name.split_once('.')?.0).ok());
        if segment.is_some_and(|segment| !used.contains(&segment)) {
            fs::remove_file(entry.path())?;
        }
    }
    Ok(vigil_os::sync_dir(dir)?)
}
