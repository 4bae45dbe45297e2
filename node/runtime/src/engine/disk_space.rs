//! The disk space thread: checks free space and drops data on request of the state machine, and maintains the store's
//! files.

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, RecvTimeoutError, Sender};
use vigil_crdt::{Deletion, LogStore, Retired};
use vigil_data_dir::DiskUsage;
use vigil_model::ranges::{self, Ranges};
use vigil_model::{Class, LogId};
use vigil_node::{BodyRanges, NoRoom, RetireWhy};

use crate::base::clock;
use crate::base::writing::message::CoreMessage;
use crate::crdt::retention::RetentionTracker;
use crate::export::lake::Lake;

/// Minimum interval between rounds of maintenance.
const MAINTAIN_EVERY: Duration = Duration::from_secs(10);
/// Free bytes that not even the reserve may use: the store needs them to flush, and to open again.
const LAST_FREE_BYTES: u64 = 16 << 20;

/// A job for the disk space thread.
pub(crate) enum SpaceJob {
    /// See [`vigil_node::Effect::CheckSpace`].
    Check,
    /// See [`vigil_node::Effect::Drop`].
    Drop { log: LogId, class: Class, until: u64, bytes: u64 },
    /// See [`vigil_node::Effect::Retire`].
    Retire { why: RetireWhy, log: LogId, class: Class, seqs: Ranges },
    /// See [`vigil_node::Effect::Reopen`].
    Reopen(BodyRanges),
}

/// Returns whether all bodies of a class of a log below a given seq are in cold storage.
pub(crate) type IsArchived = Box<dyn Fn(&LogId, Class, u64) -> bool + Send>;

/// Disk limits, and the state needed to enforce them.
pub(crate) struct Space {
    /// The data directory.
    pub(crate) dir: PathBuf,
    /// `storage.max_disk`
    pub(crate) max_disk: Option<u64>,
    /// `storage.min_free`
    pub(crate) min_free: u64,
    pub(crate) usage: Arc<DiskUsage>,
    pub(crate) store: Arc<dyn LogStore>,
    /// See [`vigil_crdt::control::Control::configuration_records`].
    pub(crate) configuration_records: Box<dyn Fn() -> u64 + Send>,
    pub(crate) retention: Arc<RetentionTracker>,
    /// Checks whether cold storage has the bodies of a class of a log below a given seq.
    pub(crate) is_archived: IsArchived,
    /// Holds back the bodies that are not exported yet.
    pub(crate) lake: Option<Arc<Lake>>,
}

impl Space {
    /// Handles jobs until the channel closes.
    pub(crate) fn work(&self, jobs: &Receiver<SpaceJob>, core: &Sender<CoreMessage>) {
        // Opening the store has flushed these.
        let mut flushed = (self.configuration_records)();
        // The previous process may have deferred reclaiming some space.
        for (number, class, _) in self.store.dropped() {
            if let Some(log) = self.store.log_id(number) {
                self.reclaim(&log, class, 0..u64::MAX);
            }
        }
        let mut due = Instant::now() + MAINTAIN_EVERY;
        loop {
            match jobs.recv_deadline(due).map(|job| core.send(self.handle(job)).is_ok()) {
                Ok(true) | Err(RecvTimeoutError::Timeout) => {}
                Ok(false) | Err(RecvTimeoutError::Disconnected) => return self.flush_configuration(&mut flushed),
            }
            if Instant::now() >= due {
                self.flush_configuration(&mut flushed);
                self.store.release_unused_packs();
                // A store that cannot write reports that on the next write.
                if let Err(error) = self.store.merge_small_files() {
                    tracing::debug!(%error, "small files of the log were not merged");
                }
                due = Instant::now() + MAINTAIN_EVERY;
            }
        }
    }

    /// Flushes the store if it has more configuration records than `flushed`. A quiet node flushes rarely, and if a
    /// damaged write-ahead log took its members and tokens, it would refuse its peers and its clients.
    fn flush_configuration(&self, flushed: &mut u64) {
        let records = (self.configuration_records)();
        if records != *flushed {
            match self.store.flush() {
                Ok(()) => *flushed = records,
                Err(error) => tracing::debug!(%error, "the log was not flushed"),
            }
        }
    }

    fn handle(&self, job: SpaceJob) -> CoreMessage {
        match job {
            SpaceJob::Check => {
                let used = self.usage.measure(&self.dir, clock::now());
                if self.is_nearly_full(used) && self.retention.relies_on_copies() {
                    // Only retention can remove the bodies that have expired on the other members.
                    self.retention.wake_up();
                }
                CoreMessage::SpaceChecked { room: self.check(used), used, exhausted: self.is_exhausted() }
            }
            SpaceJob::Drop { log, class, until, bytes } => {
                let until = self.exported_until(&log, class, until, true);
                CoreMessage::Dropped { log, class, floor: self.drop_bodies(&log, class, until, bytes) }
            }
            SpaceJob::Retire { why, log, class, seqs } => {
                let seqs = self.without_unexported(why, &log, class, seqs);
                CoreMessage::Retired { log, retired: self.retire(why, &log, class, &seqs).map(Box::new) }
            }
            SpaceJob::Reopen(bodies) => self.reopen(&bodies),
        }
    }

    /// Leaves out the bodies that the lake still waits for; they are proposed again later. Expiry never waits.
    fn without_unexported(&self, why: RetireWhy, log: &LogId, class: Class, seqs: Ranges) -> Ranges {
        let Some(end) = seqs.last().map(|last| last.end).filter(|_| why != RetireWhy::Age) else { return seqs };
        let is_nearly_full =
            || self.max_disk.is_some() && self.is_nearly_full(self.usage.measure(&self.dir, clock::now()));
        let is_urgent = matches!(why, RetireWhy::Size | RetireWhy::FreeDisk) || is_nearly_full();
        ranges::clip(&seqs, 0..self.exported_until(log, class, end, is_urgent))
    }

    /// Lowers `until` to the first body that the lake still waits for.
    fn exported_until(&self, log: &LogId, class: Class, until: u64, is_urgent: bool) -> u64 {
        let Some(lake) = &self.lake else { return until };
        let droppable = lake.droppable_until(log, class);
        if is_urgent && droppable < until {
            lake.hurry();
        }
        until.min(droppable)
    }

    /// Returns the first seq that is still stored. A failed drop is retried later.
    fn drop_bodies(&self, log: &LogId, class: Class, until: u64, bytes: u64) -> u64 {
        let floor = self.store.log_head(log).and_then(|head| Some(head.dropped.get(&class)?.floor)).unwrap_or(0);
        if floor >= until {
            return floor;
        }
        let floor = match self.store.drop_bodies(log, class, until, bytes) {
            Ok(floor) => floor,
            Err(error) => {
                tracing::warn!(%error, "cannot free disk space; retrying");
                return 0;
            }
        };
        self.reclaim(log, class, 0..floor);
        tracing::debug!(%log, %class, floor, "own data that peers hold was dropped");
        floor
    }

    /// Returns `None` if the store failed, which is retried in the next retention pass.
    fn retire(&self, why: RetireWhy, log: &LogId, class: Class, seqs: &[Range<u64>]) -> Option<Retired> {
        let span = seqs.first()?.start..seqs.last()?.end;
        let deletion = match why {
            RetireWhy::Age | RetireWhy::Size => Deletion::Planned,
            RetireWhy::Archived if (self.is_archived)(log, class, span.end) => Deletion::Planned,
            RetireWhy::Archived | RetireWhy::FreeDisk | RetireWhy::HandedOver => Deletion::Early,
        };
        match self.store.retire(log, class, seqs, deletion) {
            Ok(retired) => {
                seqs.iter().for_each(|seqs| self.reclaim(log, class, seqs.clone()));
                tracing::debug!(%log, %class, ?span, ?why, "bodies were retired");
                Some(retired)
            }
            Err(error) => {
                tracing::warn!(%error, "cannot retire expired data; retrying");
                self.retention.failed();
                None
            }
        }
    }

    fn reopen(&self, BodyRanges { log, class, seqs }: &BodyRanges) -> CoreMessage {
        if let Err(error) = self.store.reopen(log, *class, seqs) {
            tracing::warn!(%error, "cannot prepare to fetch dropped data again; retrying");
            return CoreMessage::Reopened { head: None };
        }
        tracing::debug!(%log, %class, ranges = seqs.len(), "dropped bodies are wanted again");
        // Some of them may have expired meanwhile.
        self.retention.wake_up();
        CoreMessage::StoreReopened(*log)
    }

    fn reclaim(&self, log: &LogId, class: Class, seqs: Range<u64>) {
        if let Err(error) = self.store.reclaim(log, class, seqs) {
            tracing::warn!(%error, "cannot reclaim the space of removed data; retrying with the next removal");
        }
    }

    fn is_nearly_full(&self, used: u64) -> bool {
        self.max_disk.is_some_and(|max| used >= max / 10 * 9)
    }

    fn is_exhausted(&self) -> bool {
        free_bytes(&self.dir).is_some_and(|free| free < LAST_FREE_BYTES.min(self.min_free / 2))
    }

    /// Checks whether writing is allowed with `used` bytes in use.
    fn check(&self, used: u64) -> Result<(), NoRoom> {
        if let Some(max_disk) = self.max_disk
            && used >= max_disk
        {
            return Err(NoRoom::MaxDisk { used, max_disk });
        }
        match free_bytes(&self.dir) {
            Some(free) if free < self.min_free => Err(NoRoom::MinFree { free, min_free: self.min_free }),
            _ => Ok(()),
        }
    }
}

fn free_bytes(dir: &Path) -> Option<u64> {
    let stat = rustix::fs::statvfs(dir).ok()?;
    Some(stat.f_bavail.saturating_mul(stat.f_frsize))
}

#[cfg(test)]
mod tests {
    use vigil_crdt::memory::{MemoryDisk, MemoryStore};

    use super::*;

    #[test]
    fn both_limits_refuse_and_name_their_setting() {
        let dir = tempfile::tempdir().expect("a place for tests");
        std::fs::create_dir(dir.path().join("log")).expect("writable");
        std::fs::write(dir.path().join("log/file"), [0; 1000]).expect("writable");
        let store: Arc<dyn LogStore> = Arc::new(MemoryStore::open(MemoryDisk::new()).expect("an empty store"));
        let space = |max_disk, min_free| {
            let dir = dir.path().to_owned();
            let store = store.clone();
            Space {
                configuration_records: Box::new(|| 0),
                dir,
                max_disk,
                min_free,
                usage: Arc::default(),
                store,
                retention: Arc::default(),
                is_archived: Box::new(|_, _, _| false),
                lake: None,
            }
        };
        let check = |space: Space| space.check(space.usage.measure(&space.dir, clock::now()));
        assert_eq!(check(space(None, 0)), Ok(()));
        assert_eq!(check(space(Some(1001), 0)), Ok(()));
        assert!(check(space(Some(1000), 0)).expect_err("full").to_string().contains("storage.max_disk"));
        assert!(check(space(None, u64::MAX)).expect_err("full").to_string().contains("storage.min_free"));
    }
}
