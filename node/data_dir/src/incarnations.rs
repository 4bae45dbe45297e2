//! Tells whether a cursor still means what it meant when this node issued it.
//!
//! A cursor names a local sequence number. After a restore, a rebuild or the loss of the log's end, the store gives
//! numbers that it has used before to other blocks. Each start is therefore an *incarnation* of the store, which is named
//! by its time and remembers the number at which it began. Of an earlier incarnation's numbers, only those are still
//! valid that every later one began with.

use std::io::ErrorKind;
use std::path::Path;

use vigil_model::Timestamp;

use crate::{FileError, INCARNATIONS_FILE, write_private};

/// How many starts are remembered.
const KEPT_MAX: usize = 1_000;

/// The time and the last local sequence number of each start, oldest first.
#[derive(Debug, Default)]
pub struct Incarnations(Vec<(Timestamp, u64)>);

impl Incarnations {
    /// Records that the store in `dir` starts after `local_seq`.
    pub fn begin(dir: &Path, local_seq: u64, now: Timestamp) -> Incarnations {
        let mut incarnations = Incarnations::load(dir).unwrap_or_else(|error| {
            tracing::warn!(%error, "cannot read when this store was started; earlier cursors are no longer valid");
            Incarnations(vec![(now, 0)])
        });
        incarnations.add(now, local_seq);
        // A node with a full disk must start.
        if let Err(error) = incarnations.save(dir) {
            tracing::warn!(%error, "cannot record this start of the store");
        }
        incarnations
    }

    fn load(dir: &Path) -> std::io::Result<Incarnations> {
        let starts: Vec<(i64, u64)> = match std::fs::read(dir.join(INCARNATIONS_FILE)) {
            Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
            bytes => serde_json::from_slice(&bytes?)?,
        };
        Ok(Incarnations(starts.into_iter().map(|(began, local_seq)| (Timestamp(began), local_seq)).collect()))
    }

    fn save(&self, dir: &Path) -> Result<(), FileError> {
        let starts: Vec<(i64, u64)> = self.0.iter().map(|(began, local_seq)| (began.0, *local_seq)).collect();
        write_private(&dir.join(INCARNATIONS_FILE), &serde_json::to_string(&starts).expect("plain numbers"))
    }

    fn add(&mut self, now: Timestamp, local_seq: u64) {
        // The clock may have been set back.
        let began = self.current().map_or(now, |last| now.max(Timestamp(last.0 + 1)));
        self.0.push((began, local_seq));
        self.0.drain(..self.0.len().saturating_sub(KEPT_MAX));
    }

    pub fn current(&self) -> Option<Timestamp> {
        self.0.last().map(|(began, _)| *began)
    }

    /// Returns up to which local sequence number the store is as it was at a time. A start that is dated after `now` had
    /// a wrong clock, and may well have come before that time.
    pub fn unchanged_since(&self, time: Timestamp, now: Timestamp) -> u64 {
        let later = self.0.iter().filter(|(began, _)| time < *began && *began <= now);
        later.map(|(_, local_seq)| *local_seq).min().unwrap_or(u64::MAX)
    }

    /// Returns up to which local sequence number the store is as it was in an incarnation.
    pub fn shared_with(&self, incarnation: Timestamp) -> u64 {
        match self.0.last() {
            // This machine's clock is behind that of the one which was backed up.
            Some((current, local_seq)) if incarnation > *current => *local_seq,
            _ => self.unchanged_since(incarnation, Timestamp::MAX),
        }
    }
}

/// Records that the store in `dir` numbers all its blocks anew.
pub fn renumber(dir: &Path, now: Timestamp) -> Result<(), FileError> {
    Incarnations(vec![(now, 0)]).save(dir)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_restore_keeps_only_the_numbers_of_its_backup() {
        let mut store = Incarnations::default();
        // The backup was made in the second incarnation, at number 70. A third one, at time 30, is lost with the disk.
        for (time, local_seq) in [(10, 0), (20, 50), (40, 70), (50, 200)] {
            store.add(Timestamp(time), local_seq);
        }
        assert_eq!([10, 20, 30, 40, 50].map(|time| store.shared_with(Timestamp(time))), [50, 70, 70, 200, u64::MAX]);
        assert_eq!(store.unchanged_since(Timestamp(55), Timestamp(60)), u64::MAX);
    }

    #[test]
    fn a_clock_that_is_behind_makes_no_number_valid() {
        let mut store = Incarnations::default();
        store.add(Timestamp(20), 0);
        store.add(Timestamp(5), 70);
        assert_eq!([20, 30].map(|time| store.shared_with(Timestamp(time))), [70, 70]);
    }
}
