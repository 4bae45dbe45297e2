//! Opens an index directory and determines which partitions are usable.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::sync::Arc;

use crate::paged::Pager;
use crate::partition::{self, PartitionId, PartitionName, Unusable};
use crate::partitions::Partition;
use crate::progress::Progress;
use crate::{IndexError, PartitionOptions, Verify};

/// Parameters for opening the index.
pub(crate) struct Opening<'a> {
    pub(crate) root: &'a Path,
    pub(crate) options: &'a PartitionOptions,
    pub(crate) pager: Option<&'a Arc<Pager>>,
}

/// The usable state found on disk.
pub(crate) struct Opened {
    pub(crate) progress: Progress,
    /// Includes lost partitions, which have no index.
    pub(crate) partitions: BTreeMap<PartitionId, Partition>,
    /// See [`crate::Partitions::was_ahead`].
    pub(crate) ahead: Option<u64>,
}

impl Opening<'_> {
    pub(crate) fn run(&self) -> Result<Opened, IndexError> {
        let mut progress = Progress::read(self.root);
        if progress.partitions.iter().any(|id| matches!(id.dir(self.root).try_exists(), Ok(false))) {
            tracing::warn!("index partitions are missing and will be rebuilt from the log");
        }
        let mut partitions = self.partitions(progress.from.min(self.options.log_local_seq))?;
        let seen = partitions.values().map(|partition| partition.committed).fold(progress.local_seq, u64::max);
        let ahead = (seen > self.options.log_local_seq).then_some(seen);
        if let Some(ahead) = ahead {
            tracing::warn!(ahead, log = self.options.log_local_seq, "the index is ahead of the log: it is rebuilt");
            std::mem::take(&mut partitions).into_keys().try_for_each(|id| remove(self.root, id))?;
            progress = Progress::default();
            progress.write(self.root)?;
        }
        self.note_lost(&mut progress, &mut partitions)?;
        Ok(Opened { progress, partitions, ahead })
    }

    /// Marks partitions that are missing or were being rebuilt. Others are left unchanged.
    fn note_lost(
        &self,
        progress: &mut Progress,
        partitions: &mut BTreeMap<PartitionId, Partition>,
    ) -> Result<(), IndexError> {
        let listed = progress.partitions.iter().chain(&progress.lost);
        let gone: Vec<PartitionId> = listed.copied().filter(|id| !partitions.contains_key(id)).collect();
        for id in progress.lost.iter().chain(&gone) {
            partitions.entry(*id).or_default().lacking = true;
        }
        if !gone.is_empty() {
            progress.from = 0;
            progress.partitions.retain(|id| !gone.contains(id));
            progress.lost = partitions.iter().filter(|(_, partition)| partition.lacking).map(|(id, _)| *id).collect();
            progress.write(self.root)?;
        }
        Ok(())
    }

    /// Opens all partitions. `committed` is a lower bound on the progress of each.
    fn partitions(&self, committed: u64) -> Result<BTreeMap<PartitionId, Partition>, IndexError> {
        let mut partitions = BTreeMap::new();
        for entry in fs::read_dir(self.root).map_err(IndexError::io("list", self.root))? {
            let name = entry.map_err(IndexError::io("list", self.root))?.file_name();
            let Some(id) = name.to_str().and_then(PartitionId::parse) else { continue };
            if self.options.stale.contains(&PartitionName(id)) {
                tracing::info!(partition = %id, "index partition contains erased data: rebuilding it");
                remove(self.root, id)?;
                continue;
            }
            match self.partition(id) {
                Ok(partition) => drop(partitions.insert(id, partition)),
                // The node starts without it, and verification reports it until it can be read.
                Err(Unusable::Unreadable(why)) => {
                    partitions.insert(
                        id,
                        Partition { committed, unverified: true, unreadable: Some(why), ..Partition::default() },
                    );
                }
                Err(why) => {
                    log_unusable(id, &why);
                    remove(self.root, id)?;
                }
            }
        }
        Ok(partitions)
    }

    fn partition(&self, id: PartitionId) -> Result<Partition, Unusable> {
        let found = partition::open(&id.dir(self.root), self.pager)?;
        if self.options.verify == Verify::AtOnce {
            partition::verify(&found.index)?;
        }
        let unverified = self.options.verify == Verify::Later;
        Ok(Partition { index: Some(found.index), committed: found.local_seq, unverified, ..Partition::default() })
    }
}

/// Deletes an index partition.
pub(crate) fn remove(root: &Path, id: PartitionId) -> Result<(), IndexError> {
    let dir = id.dir(root);
    fs::remove_dir_all(&dir).map_err(IndexError::io("remove", &dir))
}

/// Logs why a partition is unusable. A crash before its first commit is harmless: indexing resumes from the log.
pub(crate) fn log_unusable(partition: PartitionId, why: &Unusable) {
    match why {
        Unusable::NeverCommitted => {
            tracing::debug!(%partition, "removed an index partition that was never committed before a crash")
        }
        Unusable::OtherFormat => tracing::info!(%partition, "index partition has another format: rebuilding it"),
        Unusable::Damaged(why) | Unusable::Unreadable(why) => {
            tracing::warn!(%partition, why, "index partition is unusable: rebuilding it")
        }
    }
}
