//! Verifies partitions, and resets those that are damaged or could not be purged of erased events.

use super::{Partition, Partitions};
use crate::partition::{self, PartitionId, Unusable};
use crate::replace::remove_unused_files;
use crate::{IndexError, opening};

impl Partitions {
    /// Verifies the newest unverified partition opened with [`Verify::Later`](crate::Verify::Later). Returns `false` if
    /// there is none. A damaged partition is removed, and [`Partitions::resume`] moves back so that a replay rebuilds it.
    pub fn verify_next(&mut self) -> Result<bool, IndexError> {
        let unverified = |(id, partition): (&PartitionId, &Partition)| partition.unverified.then_some(*id);
        let next = self.partitions.iter().rev().find_map(unverified);
        next.map_or(Ok(false), |id| self.guarded(|index| index.verify_partition(id)).map(|()| true))
    }

    /// Whether all partitions have been verified, which is required before adding blocks.
    pub fn is_verified(&self) -> bool {
        !self.partitions.values().any(|partition| partition.unverified)
    }

    fn verify_partition(&mut self, id: PartitionId) -> Result<(), IndexError> {
        let partition = self.partitions.get_mut(&id).expect("it was just found");
        let verified = match &partition.unreadable {
            Some(why) => Err(Unusable::Unreadable(why.clone())),
            None => partition::verify(partition.index.as_ref().expect("only a partition that was found is unverified")),
        };
        match verified {
            Ok(()) => {
                // A crash may have left segments with the words of dropped events, which no purge would look for.
                let index = partition.index.as_ref().expect("it was verified");
                remove_unused_files(index, &id.dir(&self.root)).map_err(IndexError::partition(id))?;
                partition.unverified = false;
            }
            Err(Unusable::Unreadable(why)) => return Err(IndexError::Unreadable { path: id.dir(&self.root), why }),
            Err(why) => {
                opening::log_unusable(id, &why);
                self.let_go(id)?;
                self.start_over()?;
            }
        }
        self.show();
        Ok(())
    }

    /// Removes a partition, which must have no uncommitted documents.
    pub(super) fn let_go(&mut self, id: PartitionId) -> Result<(), IndexError> {
        self.writers.forget(id)?;
        self.readers.forget(id);
        let partition = Partition { lacking: self.whole > 0, ..Partition::default() };
        self.partitions.insert(id, partition);
        opening::remove(&self.root, id)
    }

    /// Restarts the replay at the first block. Partitions must be removed before this is persisted: a crash in between
    /// then leaves them missing, and never mistaken for partly rebuilt.
    pub(super) fn start_over(&mut self) -> Result<(), IndexError> {
        self.added = 0;
        self.committed = 0;
        self.progress().write(&self.root)
    }
}
