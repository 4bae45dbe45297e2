//! Rewrites files: without their erased and expired rows, and small ones into larger ones.
//!
//! It works from the files alone, so it needs neither the bodies nor the headers of their blocks.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;
use std::time::Duration;

use vigil_lake::limits::REMOVED_FILES_MAX;
use vigil_lake::{Contents, DataFile, next_merge};
use vigil_lake_parquet::{FileWriter, Outcome, TableError};
use vigil_model::{Class, Hash, RequestId, Timestamp};

use super::duties::{Duties, Duty, Verdict};
use super::error::LakeError;
use super::{Lake, OpenTable};
use crate::base::clock;

/// A file of at least this size is rewritten for expiry alone only once it is [`EXPIRY_PAUSE`] old. Rows expire all
/// day, and each rewrite fails the queries that are reading the file.
const LARGE_FILE_BYTES: u64 = 1 << 20;
const EXPIRY_PAUSE: Duration = Duration::from_secs(6 * 60 * 60);

/// The files that this process has read and left as they are, by path. The log cannot say that they are clean, because
/// they have held rows, or had none to lose.
pub(super) type Examined = BTreeMap<String, Examination>;

/// The result of applying a duty to a file.
pub(super) struct Examination {
    duty: Hash,
    /// The number of released legal holds at that time.
    released: usize,
    /// The rows that legal holds keep from each request.
    held: BTreeMap<RequestId, u64>,
}

/// What [`Lake::clean`] has achieved.
pub(super) struct Cleaning {
    /// They are met, except in the unreadable files.
    pub(super) duties: Duties,
    pub(super) unreadable: Unreadable,
}

/// The files that are missing or damaged. They hold up only the work that needs them.
#[derive(Default)]
pub(super) struct Unreadable {
    paths: BTreeSet<String>,
    first_error: Option<LakeError>,
}

impl Unreadable {
    /// Notes an error that concerns only one file, and returns any other.
    fn absorb(&mut self, outcome: Result<(), LakeError>) -> Result<(), LakeError> {
        let Err(error) = outcome else { return Ok(()) };
        match error.unreadable_file() {
            Some(path) if self.paths.insert(path.to_owned()) => _ = self.first_error.get_or_insert(error),
            _ => return Err(error),
        }
        Ok(())
    }

    fn has(&self, file: &DataFile) -> bool {
        self.paths.contains(&file.path)
    }

    /// Fails if there are any.
    pub(super) fn into_result(self) -> Result<(), LakeError> {
        self.first_error.map_or(Ok(()), Err)
    }
}

impl Cleaning {
    /// Whether an unreadable file may have events of a request.
    pub(super) fn is_blocked(&self, open: &OpenTable<'_>, request: &RequestId) -> bool {
        let mut unreadable = open.table.snapshot().files().filter(|file| self.unreadable.has(file));
        !self.unreadable.paths.is_empty() && unreadable.any(|file| self.duties.of(&file.contents).concerns(request))
    }
}

/// Why files are rewritten.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Purpose {
    /// One file may have rows that must go.
    Clean,
    Merge,
    /// A staged file takes the place of its sources.
    Move,
}

/// The rows of some files that stay.
struct Remainder {
    rows: FileWriter<Vec<u8>>,
    removed: u64,
    has_held: bool,
    held: BTreeMap<RequestId, u64>,
}

impl OpenTable<'_> {
    /// Returns how many rows legal holds keep from a request. The table must be clean.
    pub(super) fn held(&self, request: &RequestId) -> u64 {
        self.examined.values().filter_map(|examination| examination.held.get(request)).sum()
    }

    pub(super) fn is_clean(&self, file: &DataFile, duties: &Duties) -> bool {
        let duty = duties.of(&file.contents);
        let released = duties.control.holds().released();
        let was_examined = |it: &Examination| it.duty == duty.digest() && it.released == released;
        duty.is_empty()
            || file.cleaned == Some(duty.digest())
            || self.examined.get(&file.path).is_some_and(was_examined)
    }
}

fn can_wait(file: &DataFile, duty: &Duty, now: Timestamp) -> bool {
    !duty.has_erasures() && file.bytes >= LARGE_FILE_BYTES && now < file.written.plus(EXPIRY_PAUSE)
}

impl Lake {
    /// Rewrites files until the table has no row that must go now. A legal hold that is placed meanwhile applies from
    /// the next file on.
    pub(super) fn clean(&self, open: &mut OpenTable<'_>, purging: &[RequestId]) -> Result<Cleaning, LakeError> {
        let mut unreadable = Unreadable::default();
        loop {
            let duties = self.duties(open.class, purging)?;
            let snapshot = open.table.snapshot();
            open.examined.retain(|path, _| snapshot.lists(path));
            let unclean = snapshot.files().filter(|file| !open.is_clean(file, &duties)).cloned();
            let (expired, mut mixed): (Vec<DataFile>, Vec<DataFile>) =
                unclean.partition(|file| duties.has_expired_whole(&file.contents, &duties.of(&file.contents)));
            mixed.retain(|file| !unreadable.has(file) && !can_wait(file, &duties.of(&file.contents), clock::now()));
            if expired.is_empty() && mixed.is_empty() {
                return Ok(Cleaning { duties, unreadable });
            }
            let has_same_holds = || self.members.snapshot().holds().is_same(duties.control.holds());
            for files in expired.chunks(REMOVED_FILES_MAX).take_while(|_| has_same_holds()) {
                self.remove(open, files)?;
            }
            for file in mixed.chunks(1).take_while(|_| has_same_holds()) {
                unreadable.absorb(self.rewrite(open, file, &duties, Purpose::Clean))?;
            }
        }
    }

    /// Merges small files until there are few. Erasures get their turn between commits.
    pub(super) fn merge(&self, class: Class) -> Result<(), LakeError> {
        let mut unreadable = Unreadable::default();
        let mut merge_next = |open: &mut OpenTable<'_>| {
            let now = clock::now();
            let readable = || open.table.snapshot().files().filter(|file| !unreadable.has(file));
            let to_move = readable().find(|file| file.is_due_to_move(now)).cloned();
            let (files, purpose) = match (to_move, next_merge(readable(), now)) {
                (Some(file), _) => (vec![file], Purpose::Move),
                (None, Some(files)) => (files, Purpose::Merge),
                (None, None) => return Ok(false),
            };
            unreadable.absorb(self.rewrite(open, &files, &self.duties(class, &[])?, purpose)).map(|()| true)
        };
        self.with_table(class, |open| self.announce_staging(open))?;
        while self.with_table(class, &mut merge_next)? {}
        unreadable.into_result()
    }

    /// Lets the other writers know that this one can read staged files, even if it has nothing else to commit.
    fn announce_staging(&self, open: &mut OpenTable<'_>) -> Result<(), LakeError> {
        if !open.table.snapshot().knows_staging(&self.members.me()) {
            let outcome = open.table.commit(&open.table.begin())?;
            tracing::debug!(class = %open.class, ?outcome, "announced that this writer knows staged files");
        }
        Ok(())
    }

    /// Whether no member that writes the table would stop at a staged file, as earlier releases do.
    fn may_stage(&self, open: &OpenTable<'_>) -> bool {
        let control = self.members.snapshot();
        let Some((_, table)) = self.declared(&control, open.class) else { return false };
        let mut writers = table.writers().map(|(node, _)| node).filter(|node| control.active(node));
        writers.all(|node| open.table.snapshot().knows_staging(node))
    }

    fn remove(&self, open: &mut OpenTable<'_>, files: &[DataFile]) -> Result<(), LakeError> {
        let mut change = open.table.begin();
        change.removed = files.to_vec();
        if open.table.commit(&change)? == Outcome::Committed {
            let rows = files.iter().map(|file| file.contents.rows).sum();
            tracing::debug!(class = %open.class, files = files.len(), rows, "removed expired files");
            self.tracker.removed_events.fetch_add(rows, Ordering::Relaxed);
        }
        Ok(())
    }

    /// Replaces files of one day by at most one, unless another node is faster.
    fn rewrite(
        &self,
        open: &mut OpenTable<'_>,
        files: &[DataFile],
        duties: &Duties,
        purpose: Purpose,
    ) -> Result<(), LakeError> {
        let mut change = open.table.begin();
        let Some(Remainder { rows, removed, has_held, held }) = self.sift(open, files, duties)? else { return Ok(()) };

        // With the latest time of the old files, the digest claims no expiry that was not applied to each of them.
        let last = files.iter().map(|file| file.contents.last).max().unwrap_or(Timestamp::MAX);
        let duty = duties.of(&Contents { last, ..rows.contents().clone() }).digest();
        let examination = Examination { duty, released: duties.control.holds().released(), held };
        if let (Purpose::Clean, [file], 0) = (purpose, files, removed) {
            open.examined.insert(file.path.clone(), examination);
            return Ok(());
        }

        change.removed = files.to_vec();
        if rows.contents().rows > 0 {
            // Files that have lost rows must not stay.
            let is_staged = purpose == Purpose::Merge && removed == 0 && self.may_stage(open);
            let file =
                if is_staged { open.table.stage(&mut change, rows)? } else { open.table.upload(&mut change, rows)? };
            if has_held {
                open.examined.insert(file.path.clone(), examination);
            } else {
                file.cleaned = Some(duty);
            }
        }
        let outcome = open.table.commit(&change)?;
        tracing::debug!(class = %open.class, files = files.len(), removed, ?outcome, "rewrote files");
        if outcome == Outcome::Committed {
            self.tracker.removed_events.fetch_add(removed, Ordering::Relaxed);
        }
        Ok(())
    }

    /// Returns `None` if one of the files is no longer in the table.
    fn sift(
        &self,
        open: &mut OpenTable<'_>,
        files: &[DataFile],
        duties: &Duties,
    ) -> Result<Option<Remainder>, LakeError> {
        let rows = FileWriter::new(Vec::new()).map_err(TableError::from)?;
        let mut remainder = Remainder { rows, removed: 0, has_held: false, held: BTreeMap::new() };
        for file in files {
            let duty = duties.of(&file.contents);
            let Some(rows) = open.table.read(file)? else { return Ok(None) };
            for row in rows {
                self.waiter.check()?;
                let row = row?;
                match duties.judge(&row, &duty) {
                    Verdict::Stays => {}
                    Verdict::Goes => {
                        remainder.removed += 1;
                        continue;
                    }
                    Verdict::Held(requests) => {
                        remainder.has_held = true;
                        requests.into_iter().for_each(|id| *remainder.held.entry(id).or_default() += 1);
                    }
                }
                remainder.rows.push(row).map_err(TableError::from)?;
            }
        }
        Ok(Some(remainder))
    }
}
