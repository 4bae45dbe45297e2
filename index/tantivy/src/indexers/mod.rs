//! Converts bodies into Tantivy documents, with the indexer of their class.
//!
//! New blocks, replays and purges all come through here, so a rebuilt index equals the one that followed the log.

mod events;

use std::sync::Arc;

use vigil_index::{BodyTerms, Posting};
use vigil_model::{BodyRef, Class, Records, Timestamp};

use self::events::EventIndexer;
use crate::partition::PartitionId;
use crate::schema::{BodyDocument, Gauge};

/// A body and its arrival.
#[derive(Clone, Copy)]
pub(crate) struct Source {
    pub(crate) at: BodyRef,
    pub(crate) local_seq: u64,
    pub(crate) sealed: Timestamp,
}

/// Decides by which terms and times the bodies of a class are found.
pub(crate) trait Indexer {
    /// Returns the documents of a body for the partitions that still need it. They must depend only on `source` and
    /// `records`, because a replay starts at any block.
    fn documents(
        &mut self,
        source: Source,
        records: &Records,
        wants: &dyn Fn(PartitionId) -> bool,
    ) -> Vec<(PartitionId, BodyDocument)>;
}

/// The indexers of all classes.
pub(crate) struct Indexers {
    events: EventIndexer,
    /// The memory of the documents that wait for a writer, whichever indexer made them.
    gauge: Arc<Gauge>,
}

impl Indexers {
    pub(crate) fn new() -> Indexers {
        let gauge = Arc::<Gauge>::default();
        Indexers { events: EventIndexer::new(Arc::clone(&gauge)), gauge }
    }

    /// Returns the indexer of a class.
    pub(crate) fn of(&mut self, class: Class) -> &mut dyn Indexer {
        match class {
            Class::Control | Class::Audit | Class::Findings | Class::Logs | Class::Metrics | Class::Traces => {
                &mut self.events
            }
        }
    }

    pub(crate) fn gauge(&self) -> &Arc<Gauge> {
        &self.gauge
    }

    /// Returns the document for an unreadable body of any class.
    pub(crate) fn opaque(&self, source: Source) -> BodyDocument {
        BodyDocument::new(&Posting::opaque(source.at, source.local_seq), BodyTerms::opaque(), &self.gauge)
    }
}
