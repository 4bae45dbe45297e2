//! The steps that change the series index: adding bodies, forgetting lost ones, and writing segments.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::time::Duration;

use vigil_crdt::StoreError;
use vigil_metrics::index::{DecodedBody, Index, Merge, NumberingId, PageSource, Segment};
use vigil_model::{BlockRef, Class, ranges};

use super::{FollowError, IndexFollower, Progress};
use crate::base::clock::Instant;
use crate::base::limits::SERIES_HEAD_BYTES_MAX;
use crate::index::series::losses::{self, Changes, KnownLosses};
use crate::index::series::manifest::{Block, ListedSegment, Manifest, StoredFile};

/// How long a step adds bodies. Queries wait meanwhile.
const STEP_TIME: Duration = Duration::from_millis(50);
/// Blocks that are listed at once.
const LIST_BLOCKS: usize = 256;
/// How often heads become segments. A longer time makes denser segments, and a longer start after a crash.
const CHECKPOINT_EVERY: Duration = Duration::from_secs(30 * 60);
/// Larger heads are not written when the node stops, because it has only seconds for that.
const CLOSING_HEAD_BYTES_MAX: usize = 64 * 1024 * 1024;
/// How often damaged bodies are tried again. Their repair adds nothing to the local sequence.
const RETRY_UNREADABLE_EVERY: Duration = Duration::from_secs(10);
/// Deletions come in many small steps, and each may cost the replay of a segment. So the index ignores them for this
/// many times as long as it has just replayed.
const REPLAY_PAUSE_FACTOR: u32 = 10;

pub(super) struct OpenIndex {
    /// The last local sequence number that was added.
    position: u64,
    /// The position up to which no head is needed.
    saved_position: u64,
    checkpoint_at: Instant,
    /// Whether it has reached the end of the log since it was opened.
    has_caught_up: bool,
    /// The files of the segments.
    stored: BTreeMap<u64, StoredFile>,
    /// Their size when the manifest was last written. Years of segments are too many to add up at every step.
    saved_bytes: u64,
    next_file: u64,
    /// Files that are to be deleted.
    obsolete: BTreeSet<u64>,
    /// The inputs of merges. They become obsolete when the last query that knows them has ended.
    replaced: BTreeMap<u64, Weak<dyn PageSource>>,
    losses: KnownLosses,
    check_dropped_at: Instant,
    unreadable: BTreeSet<Block>,
    /// Bodies that were unreadable or hidden, and whose records are only in a head.
    repaired: Vec<Block>,
    retry_unreadable_at: Instant,
    skipped_records: u64,
}

impl OpenIndex {
    /// Loads the manifest, and forgets whatever no longer fits the log.
    pub(super) fn open(follower: &IndexFollower) -> Result<OpenIndex, FollowError> {
        let files = &follower.files;
        let present = files.list()?;
        let manifest = files.read_manifest()?.and_then(|bytes| Manifest::decode(&bytes));
        // A position that is ahead of the log belongs to another one.
        let manifest = manifest.filter(|manifest| manifest.position <= follower.recovered_local_seq);
        // It is replaced at once, because the log might otherwise grow past its position before the next start.
        if manifest.is_none() && (files.has_manifest() || !present.is_empty()) {
            tracing::warn!("the series index is from another release, or unusable: rebuilding it from the log");
            files.write_manifest(&Manifest::default().encode())?;
        }
        let manifest = manifest.unwrap_or_default();
        let stored: BTreeMap<_, _> = manifest.segments.iter().map(|listed| (listed.file, listed.stored)).collect();
        let segments = manifest.segments.into_iter().map(|listed| {
            let pages = files.open_segment(listed.file, listed.stored.note);
            (listed.numbering, Segment { file: listed.file, layout: listed.layout, pages })
        });
        let mut index = Index::restore(segments, manifest.replays);
        let now = Instant::now();
        let mut open = OpenIndex {
            position: manifest.position,
            saved_position: manifest.position,
            checkpoint_at: now + CHECKPOINT_EVERY,
            has_caught_up: false,
            saved_bytes: total_bytes(&stored),
            next_file: present.iter().chain(stored.keys()).max().map_or(1, |last| last + 1),
            obsolete: present.iter().filter(|file| !stored.contains_key(file)).copied().collect(),
            stored,
            replaced: BTreeMap::new(),
            losses: manifest.losses,
            check_dropped_at: now,
            unreadable: manifest.unreadable,
            repaired: Vec::new(),
            retry_unreadable_at: now,
            skipped_records: 0,
        };
        let absent = open.stored.keys().filter(|file| !present.contains(file)).copied().collect();
        open.forget_files(&mut index, &absent);

        let hidden = follower.mask.events();
        let mut named = losses::named_blocks(&follower.members.snapshot(), &*follower.store);
        named.extend(hidden.blocks(Class::Metrics));
        let erased = open.losses.update_erased(named, &*follower.store, &hidden);
        open.forget(follower, &mut index, erased);
        *follower.applied_mask.lock() = hidden;
        *follower.index.write() = index;
        Ok(open)
    }

    pub(super) fn position(&self) -> u64 {
        self.position
    }

    /// Does a short piece of work. Returns whether there is more.
    pub(super) fn step(&mut self, follower: &IndexFollower) -> Result<bool, FollowError> {
        self.forget_erased(follower);
        if Instant::now() >= self.check_dropped_at {
            self.forget_dropped(follower);
        }
        let damaged = follower.files.take_damaged();
        if !damaged.is_empty() {
            self.forget_files(&mut follower.index.write(), &damaged);
        }
        self.obsolete.extend(self.replaced.iter().filter(|(_, pages)| pages.strong_count() == 0).map(|(file, _)| file));
        self.replaced.retain(|file, _| !self.obsolete.contains(file));
        if !self.obsolete.is_empty() {
            self.remove_obsolete(follower)?;
            self.save(follower)?;
        }
        if is_full(follower) {
            self.checkpoint(follower)?;
        }
        self.retry_unreadable(follower)?;
        self.add_restored(follower)?;
        let is_current = self.follow(follower)?;
        let is_whole = is_current && self.replay(follower)?;
        if is_whole && !self.has_caught_up {
            self.has_caught_up = true;
            // A node that restarts often would otherwise read the same long stretch of the log every time.
            if is_too_large_for_closing(follower) {
                self.checkpoint_at = Instant::now();
            }
        }
        // Last, so that a disk that is full stops the index only when its memory is full too.
        if is_current && Instant::now() >= self.checkpoint_at {
            self.checkpoint(follower)?;
        }
        Ok(!is_whole)
    }

    pub(super) fn forget_losses(&mut self, follower: &IndexFollower) -> Result<(), FollowError> {
        self.forget_erased(follower);
        self.forget_dropped(follower);
        // The manifest has no labels or samples, and the next start notices that these files are gone.
        self.remove_obsolete(follower)
    }

    /// Deletes the remaining files that may have forgotten records.
    pub(super) fn purge(&mut self, follower: &IndexFollower) -> Result<(), FollowError> {
        let mut index = follower.index.write();
        let with_losses = index.segments().filter(|(_, segment)| segment.has_lost_members());
        let files = with_losses.map(|(_, segment)| segment.file).collect();
        self.discard(index.forget_files(&files));
        drop(index);
        self.obsolete.extend(std::mem::take(&mut self.replaced).into_keys());
        self.remove_obsolete(follower)
    }

    pub(super) fn new_file(&mut self) -> u64 {
        self.next_file += 1;
        self.next_file - 1
    }

    /// Returns whether the merged segment has taken the place of its inputs.
    pub(super) fn finish_merge(
        &mut self,
        follower: &IndexFollower,
        merge: &Merge,
        file: u64,
        written: Result<ListedSegment, FollowError>,
    ) -> Result<bool, FollowError> {
        self.obsolete.insert(file);
        let ListedSegment { numbering, stored, layout, .. } = written?;
        let pages = follower.files.open_segment(file, stored.note);
        if !follower.index.write().finish_merge(merge, numbering, Segment { file, layout, pages }) {
            return Ok(false);
        }
        self.obsolete.remove(&file);
        self.stored.insert(file, stored);
        for input in merge.segments() {
            self.stored.remove(&input.file);
            self.replaced.insert(input.file, Arc::downgrade(&input.pages));
        }
        self.save(follower)?;
        Ok(true)
    }

    pub(super) fn close(&mut self, follower: &IndexFollower) -> Result<(), FollowError> {
        if is_too_large_for_closing(follower) {
            return Ok(());
        }
        self.checkpoint(follower)
    }

    pub(super) fn report(&self, follower: &IndexFollower, progress: &mut Progress) {
        let index = follower.index.read();
        let replayed: u64 = index.replays().iter().map(|replay| ranges::count(&[replay.remaining()])).sum();
        progress.lag_blocks = follower.store.last_local_seq().saturating_sub(self.position) + replayed;
        progress.head_bytes = index.head_bytes() as u64;
        progress.rows = index.rows();
        progress.file_bytes = self.saved_bytes;
        progress.skipped_records = self.skipped_records;
        progress.unreadable = self.unreadable.iter().map(|block| (*block).into()).collect();
    }

    pub(super) fn forget_erased(&mut self, follower: &IndexFollower) {
        let hidden = follower.mask.events();
        let applied = follower.applied_mask.lock().clone();
        if Arc::ptr_eq(&applied, &hidden) {
            return;
        }
        let changes = self.losses.update_erased(losses::differing_blocks(&applied, &hidden), &*follower.store, &hidden);
        self.forget(follower, &mut follower.index.write(), changes);
        *follower.applied_mask.lock() = hidden;
    }

    fn forget_dropped(&mut self, follower: &IndexFollower) {
        let changes = self.losses.update_dropped(&*follower.store);
        if !changes.is_empty() {
            self.forget(follower, &mut follower.index.write(), changes);
        }
    }

    fn forget(&mut self, follower: &IndexFollower, index: &mut Index, changes: Changes) {
        for (log, seqs) in changes {
            if follower.store.log_id(log) == Some(follower.own_log) {
                follower.own_losses_end.fetch_max(seqs.last().map_or(0, |last| last.end), Ordering::Release);
            }
            self.discard(index.forget(log, &seqs));
        }
    }

    fn forget_files(&mut self, index: &mut Index, files: &BTreeSet<u64>) {
        for file in files.iter().filter(|file| self.stored.contains_key(file)) {
            tracing::warn!(file, "a segment of the series index is lost or damaged: rebuilding it from the log");
        }
        self.discard(index.forget_files(files));
    }

    fn discard(&mut self, files: Vec<u64>) {
        for file in files {
            self.stored.remove(&file);
            self.obsolete.insert(file);
        }
    }

    fn remove_obsolete(&mut self, follower: &IndexFollower) -> Result<(), FollowError> {
        if !self.obsolete.is_empty() {
            follower.files.remove(&self.obsolete)?;
            self.obsolete.clear();
        }
        Ok(())
    }

    /// Adds new blocks for a short time. Returns whether it has reached the end of the local sequence.
    fn follow(&mut self, follower: &IndexFollower) -> Result<bool, FollowError> {
        let store = &follower.store;
        let end = store.last_local_seq();
        if store.record_counts()[usize::from(Class::Metrics.number())] == 0 {
            self.position = end;
        }
        let deadline = Instant::now() + STEP_TIME;
        while self.position < end {
            let entries = store.local_seqs(self.position + 1, LIST_BLOCKS)?;
            if entries.is_empty() {
                break;
            }
            for entry in entries {
                if entry.classes().has(Class::Metrics) {
                    self.add(follower, entry.block, None)?;
                }
                self.position = entry.local_seq;
                if Instant::now() >= deadline || is_full(follower) {
                    return Ok(self.position >= end);
                }
            }
        }
        Ok(true)
    }

    /// Works on the replays for a short time. Returns whether all are done.
    fn replay(&mut self, follower: &IndexFollower) -> Result<bool, FollowError> {
        let begun = Instant::now();
        loop {
            let Some(replay) = follower.index.read().next_replay().cloned() else { return Ok(true) };
            if begun.elapsed() >= STEP_TIME || is_full(follower) {
                let pause = begun.elapsed() * REPLAY_PAUSE_FACTOR;
                self.check_dropped_at = self.check_dropped_at.max(Instant::now()) + pause;
                self.check_dropped_at = self.check_dropped_at.min(Instant::now() + CHECKPOINT_EVERY);
                return Ok(false);
            }
            let log = replay.numbering.log();
            let remaining = replay.remaining();
            let next = follower.store.sequences(log, Class::Metrics, remaining.start, 1)?.first().copied();
            let done_until = match next {
                Some(seq) if seq < remaining.end => {
                    self.add(follower, BlockRef { log, seq }, Some(replay.numbering))?;
                    seq + 1
                }
                _ => remaining.end,
            };
            follower.index.write().advance_replay(done_until);
        }
    }

    fn retry_unreadable(&mut self, follower: &IndexFollower) -> Result<(), FollowError> {
        if Instant::now() < self.retry_unreadable_at {
            return Ok(());
        }
        self.retry_unreadable_at = Instant::now() + RETRY_UNREADABLE_EVERY;
        for block in self.unreadable.clone() {
            if is_full(follower) {
                break;
            }
            if self.add(follower, block.into(), None)? {
                self.unreadable.remove(&block);
                self.repaired.push(block);
            }
        }
        Ok(())
    }

    fn add_restored(&mut self, follower: &IndexFollower) -> Result<(), FollowError> {
        while let Some(block) = self.losses.restored.first().copied()
            && !is_full(follower)
        {
            if self.add(follower, block.into(), None)? {
                self.repaired.push(block);
            }
            self.losses.restored.remove(&block);
        }
        Ok(())
    }

    /// Adds the records of a body that are not hidden. Returns `false` if it is damaged.
    #[expect(clippy::disallowed_methods, reason = "the index covers this disk")]
    fn add(
        &mut self,
        follower: &IndexFollower,
        block: BlockRef,
        only: Option<NumberingId>,
    ) -> Result<bool, FollowError> {
        let mut records = match follower.store.body(block, Class::Metrics) {
            Ok(Some((_, records))) => records,
            // It was deleted in the meantime.
            Ok(None) => return Ok(true),
            Err(StoreError::Corrupt { .. } | StoreError::Damaged(_)) => {
                self.unreadable.insert(block.into());
                return Ok(false);
            }
            Err(error) => return Err(error.into()),
        };
        let hidden = losses::offsets(&follower.applied_mask.lock(), block);
        if !hidden.is_empty() {
            records = records.erase(&hidden);
        }
        let body = DecodedBody::new(block, &records, only);
        self.skipped_records += body.skipped;
        follower.index.write().add(&body);
        Ok(true)
    }

    /// Writes all heads as segments, and notes the position.
    fn checkpoint(&mut self, follower: &IndexFollower) -> Result<(), FollowError> {
        let begun = Instant::now();
        let heads = follower.index.read().heads();
        let is_unused = heads.is_empty() && self.stored.is_empty() && self.saved_position == 0;
        if !is_unused {
            // With `storage.sync: interval`, a crash could take blocks from the log that the index has.
            if follower.shared.durable.load(Ordering::Acquire) < self.position {
                follower.store.sync()?;
            }
            heads.iter().try_for_each(|head| self.write_segment(follower, *head))?;
            self.saved_position = self.position;
            self.repaired.clear();
            self.save(follower)?;
            tracing::debug!(segments = heads.len(), took = ?begun.elapsed(), "saved the series index");
        }
        self.checkpoint_at = Instant::now() + CHECKPOINT_EVERY;
        Ok(())
    }

    fn write_segment(&mut self, follower: &IndexFollower, numbering: NumberingId) -> Result<(), FollowError> {
        let file = self.new_file();
        // Until it is complete.
        self.obsolete.insert(file);
        let mut writer = follower.files.create_segment(file)?;
        let Some(layout) = follower.index.read().write_head(numbering, &mut writer)? else { return Ok(()) };
        writer.sync()?;
        self.obsolete.remove(&file);
        self.stored.insert(file, StoredFile { bytes: writer.bytes, note: writer.note });
        let pages = follower.files.open_segment(file, writer.note);
        follower.index.write().replace_head(numbering, Segment { file, layout, pages });
        Ok(())
    }

    fn save(&mut self, follower: &IndexFollower) -> Result<(), FollowError> {
        self.saved_bytes = total_bytes(&self.stored);
        let index = follower.index.read();
        let segments = index.segments().map(|(numbering, segment)| ListedSegment {
            numbering,
            file: segment.file,
            stored: self.stored[&segment.file],
            layout: segment.layout.clone(),
        });
        let manifest = Manifest {
            position: self.saved_position,
            segments: segments.collect(),
            replays: index.replays().to_vec(),
            losses: self.losses.clone(),
            unreadable: self.unreadable.iter().chain(&self.repaired).copied().collect(),
        };
        Ok(follower.files.write_manifest(&manifest.encode())?)
    }
}

fn total_bytes(files: &BTreeMap<u64, StoredFile>) -> u64 {
    files.values().map(|file| file.bytes).sum()
}

fn is_too_large_for_closing(follower: &IndexFollower) -> bool {
    follower.index.read().head_bytes() > CLOSING_HEAD_BYTES_MAX
}

fn is_full(follower: &IndexFollower) -> bool {
    follower.index.read().head_bytes() >= SERIES_HEAD_BYTES_MAX
}
