//! Removes erased events from the index by indexing their bodies again.
//!
//! Only the segments that hold these bodies are rewritten, and the partition remains queryable.
//! Queries must read stale bodies from the log until the purge has returned.

use std::collections::BTreeSet;

use tantivy::Index;
use vigil_model::BodyRef;

use super::Partitions;
use crate::indexers::Source;
use crate::partition::{PartitionId, PartitionName};
use crate::replace::Replacement;
use crate::{IndexError, PurgeSource};

impl Partitions {
    /// Purges these partitions, so that none of their files contains anything that stale bodies have lost. Pending
    /// blocks are committed first. A partition that cannot be rewritten (damaged log, full disk) is removed instead,
    /// and [`Partitions::resume`] moves back so that a replay rebuilds it.
    pub fn purge(&mut self, partitions: &BTreeSet<PartitionName>, log: &dyn PurgeSource) -> Result<(), IndexError> {
        assert!(self.is_verified(), "partitions are verified before they are purged");
        self.commit()?;
        self.guarded(|all| {
            for PartitionName(id) in partitions.iter().copied() {
                let Some(index) = all.partitions.get(&id).and_then(|partition| partition.index.clone()) else { continue };
                if let Err(error) = all.purge_documents(id, &index, log) {
                    tracing::warn!(partition = %id, %error, "erased events cannot be purged in place: the index partition is rebuilt");
                    all.let_go(id)?;
                    all.start_over()?;
                }
                all.show();
            }
            Ok(())
        })
    }

    pub(super) fn purge_documents(
        &mut self,
        id: PartitionId,
        index: &Index,
        log: &dyn PurgeSource,
    ) -> Result<(), IndexError> {
        let mut stale = BTreeSet::new();
        self.readers.each_posting(id, &mut |posting| {
            if log.is_stale(posting.at.block, posting.at.class) {
                stale.insert((posting.local_seq, posting.at.block, posting.at.class));
            }
        })?;
        if stale.is_empty() {
            return Ok(());
        }
        self.writers.forget(id)?;
        let bodies = stale.iter().map(|(_, block, class)| (*block, *class)).collect();
        let writer = self.writers.standalone(id, index)?;
        let replacement = Replacement::begin(writer, bodies).map_err(IndexError::partition(id))?;
        for (local_seq, block, class) in stale {
            let Some((sealed, records)) = log.body(block, class)? else { continue };
            let source = Source { at: BodyRef { block, class }, local_seq, sealed };
            for (_, document) in self.indexers.of(class).documents(source, &records, &|partition| partition == id) {
                replacement.add(document).map_err(IndexError::partition(id))?;
            }
            self.indexers.gauge().wait_below(super::WAITING_BYTES_MAX);
        }
        replacement.finish().map_err(IndexError::partition(id))?;
        self.clean_up(id, index)
    }

    /// Makes a rewritten partition visible and removes its former segments.
    pub(super) fn clean_up(&self, id: PartitionId, index: &Index) -> Result<(), IndexError> {
        self.readers.refresh(id, index)?;
        crate::replace::remove_unused_files(index, &id.dir(&self.root)).map_err(IndexError::partition(id))
    }
}
