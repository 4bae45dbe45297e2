//! Follows the local sequence, which numbers every block of every log in the order in which it became durable here.
//!
//! A position must become durable together with what was made from the blocks before it, or a crash would repeat or
//! skip some. The index therefore keeps its position in its commits, and detection in the records that it writes. A
//! follower with a small state keeps both in a [`Bookmark`].

use std::path::PathBuf;

use vigil_crdt::{BlockEntry, LogStore, StoreError};
use vigil_data_dir::write_private;

use crate::base::error::RunError;

/// Number of entries that are read at once.
const READ_BLOCKS: u64 = 256;
/// The last line of a bookmark. A file without it is incomplete.
const END: &str = "end\n";

/// A reader of the local sequence.
#[derive(Debug, Default)]
pub(crate) struct LogFollower {
    position: u64,
}

impl LogFollower {
    /// Starts after this local sequence number; 0 is the beginning.
    pub(crate) fn after(position: u64) -> LogFollower {
        LogFollower { position }
    }

    /// Returns the last local sequence number that was read.
    pub(crate) fn position(&self) -> u64 {
        self.position
    }

    /// Returns the next blocks, but none after `upto`; `None` once there are no more. An error leaves the position
    /// where it was.
    pub(crate) fn next_blocks(
        &mut self,
        store: &dyn LogStore,
        upto: u64,
    ) -> Result<Option<Vec<BlockEntry>>, StoreError> {
        if self.position >= upto {
            return Ok(None);
        }
        let count = (upto - self.position).min(READ_BLOCKS);
        let entries = store.local_seqs(self.position + 1, count as usize)?;
        let Some(last) = entries.last() else { return Ok(None) };
        self.position = last.local_seq;
        Ok(Some(entries))
    }
}

/// A file with a follower's position and its state at that position. Losing it only costs reading the log again.
///
/// A rebuild numbers the blocks anew, so `rebuild/copy.rs` must list the file among those that it removes.
pub(crate) struct Bookmark {
    pub(crate) path: PathBuf,
}

impl Bookmark {
    /// Returns the saved position and state; `None` unless the file is whole and fits a log that ends at `log_end`.
    pub(crate) fn load(&self, log_end: u64) -> Option<(u64, String)> {
        let text = std::fs::read_to_string(&self.path).ok()?;
        let (position, state) = text.strip_suffix(END)?.split_once('\n')?;
        let position: u64 = position.parse().ok()?;
        // A position that is ahead of the log belongs to another one.
        if position > log_end {
            return None;
        }
        Some((position, state.to_owned()))
    }

    /// Replaces both at once, durably. `state` consists of whole lines.
    pub(crate) fn save(&self, position: u64, state: &str) -> Result<(), RunError> {
        Ok(write_private(&self.path, &format!("{position}\n{state}{END}"))?)
    }
}

#[cfg(test)]
mod tests {
    use vigil_crdt::Commit;
    use vigil_crdt::memory::{MemoryDisk, MemoryStore};
    use vigil_crdt::testing::{Author, records};
    use vigil_model::Class;

    use super::*;

    fn read_all(follower: &mut LogFollower, store: &MemoryStore, upto: u64) -> Vec<u64> {
        let mut read = Vec::new();
        while let Some(entries) = follower.next_blocks(store, upto).expect("the store is sound") {
            read.extend(entries.iter().map(|entry| entry.local_seq));
        }
        read
    }

    #[test]
    fn every_block_is_read_once_and_none_after_the_bound() {
        let store = MemoryStore::open(MemoryDisk::new()).expect("an empty disk");
        let mut author = Author::new(1, 1);
        for local_seq in 1..=300 {
            let blocks = vec![author.seal(Class::Logs, &records(0..1)).pack(&store, local_seq)];
            store.commit(&Commit { blocks, ..Commit::default() }, true).expect("there is room");
        }
        let mut follower = LogFollower::after(2);
        assert_eq!(read_all(&mut follower, &store, 290), Vec::from_iter(3..=290));
        assert!(read_all(&mut follower, &store, 100).is_empty());
        assert_eq!(read_all(&mut follower, &store, u64::MAX), Vec::from_iter(291..=300));
        assert_eq!(follower.position(), 300);
    }

    #[test]
    fn a_bookmark_that_is_cut_off_or_ahead_of_the_log_is_ignored() {
        let place = tempfile::tempdir().expect("a place for tests");
        let bookmark = Bookmark { path: place.path().join("bookmark") };
        assert_eq!(bookmark.load(9), None);
        bookmark.save(7, "a\nb\n").expect("writable");
        assert_eq!(bookmark.load(7), Some((7, "a\nb\n".to_owned())));
        assert_eq!(bookmark.load(6), None);
        std::fs::write(&bookmark.path, "7\na\n").expect("writable");
        assert_eq!(bookmark.load(7), None);
    }
}
