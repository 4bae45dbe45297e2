//! Merges segments in the background. Queries and new blocks wait only while the result takes their place.

use std::sync::Arc;
use std::time::{Duration, Instant};

use vigil_crdt::LogHead;
use vigil_fate::NUMBERING_TIME_MAX;
use vigil_metrics::index::{Merge, MergeError, MergePolicy, NumberingBlocks};
use vigil_model::{BlockRef, Class, ranges};

use super::{FollowError, IndexFollower};
use crate::base::clock;
use crate::base::worker::{BlockingWorker, Next, Outcome};
use crate::index::series::manifest::{ListedSegment, StoredFile};

const LOOK_EVERY: Duration = Duration::from_secs(60);
/// A restart reads the series of this hour and the last from their own numberings.
const AGE_MIN: Duration = Duration::from_secs(2 * 60 * 60);
const MERGE_BYTES_MAX: u64 = 4 * 1024 * 1024 * 1024;
/// A merge needs its size once more, and may take this fraction of the free space and of `storage.max_disk`.
const SPACE_DIVISOR: u64 = 16;

pub(in crate::index::series) struct Merger(pub(in crate::index::series) Arc<IndexFollower>);

impl BlockingWorker for Merger {
    fn round(&mut self) -> Outcome {
        let follower = &self.0;
        let merging = follower.merging.lock();
        let Some(merge) = follower.next_merge() else { return Ok(Next::Poll(LOOK_EVERY)) };
        let outcome = follower.merge(&merge);
        // An erasure must not wait for a whole backlog.
        parking_lot::MutexGuard::unlock_fair(merging);
        match outcome {
            Ok(true) => Ok(Next::Now),
            // The index deals with inputs that were deleted or are damaged.
            Ok(false) | Err(FollowError::Merge(MergeError::Stopped | MergeError::Read(_))) => {
                Ok(Next::After(LOOK_EVERY))
            }
            Err(error) => Err(error.into()),
        }
    }
}

impl IndexFollower {
    /// Whether long queries read samples by the hour. That is downsampling too, so it needs such a rule.
    pub(in crate::index::series) fn has_hours(&self) -> bool {
        self.retention.rules().downsample.is_some()
    }

    fn next_merge(&self) -> Option<Merge> {
        // While it catches up, more blocks of an old numbering may follow.
        if self.progress.lock().is_far_behind {
            return None;
        }
        let space = self.files.free_bytes()?.min(self.max_disk.unwrap_or(u64::MAX));
        let heads = self.store.log_heads();
        let is_finished = &|blocks: &NumberingBlocks| {
            heads.iter().any(|head| head.number == blocks.log && self.is_finished(head, blocks))
        };
        let bytes_max = MERGE_BYTES_MAX.min(space / SPACE_DIVISOR);
        self.index.read().next_merge(&MergePolicy { is_finished, bytes_max, has_hours: self.has_hours() })
    }

    fn is_finished(&self, head: &LogHead, NumberingBlocks { log, seqs, next }: &NumberingBlocks) -> bool {
        let missing = &head.missing[usize::from(Class::Metrics.number())];
        let lacks_bodies = ranges::touches(missing, &(seqs.start..next.unwrap_or(u64::MAX)))
            || head.dropped.get(&Class::Metrics).is_some_and(|dropped| dropped.touches(seqs));
        if lacks_bodies {
            return false;
        }
        let Ok(Some(last)) = self.store.header(BlockRef { log: *log, seq: seqs.end - 1 }) else { return false };
        let sealed = last.header.sealed.time();
        // A member that is cut off may have gone on with it.
        let has_ended = head.log.node == self.own_log.node
            || next.is_some()
            || sealed.plus(NUMBERING_TIME_MAX) < head.sealed.time();
        has_ended && sealed.plus(AGE_MIN) < clock::now()
    }

    /// A segment that cannot be rewritten, as on a full disk, is left for the purge to drop.
    pub(super) fn rewrite_without_lost_members(&self) {
        let merges = self.index.read().purges();
        for merge in merges {
            if let Err(error) = self.merge(&merge) {
                tracing::warn!(%error, "cannot rewrite a segment of the series index: rebuilding it from the log");
            }
        }
    }

    /// Returns `false` if the inputs have changed in the meantime.
    fn merge(&self, merge: &Merge) -> Result<bool, FollowError> {
        let begun = Instant::now();
        let file = self.with_open(&mut self.state.lock(), |open| Ok(open.new_file()))?;
        let written = self.write_merged(merge, file);
        tracing::debug!(file, inputs = merge.segments().count(), took = ?begun.elapsed(), "merged segments of series");
        self.with_open(&mut self.state.lock(), |open| open.finish_merge(self, merge, file, written))
    }

    fn write_merged(&self, merge: &Merge, file: u64) -> Result<ListedSegment, FollowError> {
        let mut writer = self.files.create_segment(file)?;
        let (numbering, layout) = merge.write(&mut writer, &|| self.shared.is_stopping())?;
        writer.sync()?;
        Ok(ListedSegment { numbering, file, stored: StoredFile { bytes: writer.bytes, note: writer.note }, layout })
    }
}
