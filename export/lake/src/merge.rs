//! Chooses the small files of a day that are merged into one.
//!
//! While a day gets new files, only those of a similar size are merged, so a row is rewritten about four times. Once it
//! is quiet, all that are small are merged.

use std::collections::BTreeSet;
use std::time::Duration;

use vigil_model::Timestamp;

use crate::DataFile;
use crate::limits::{MERGED_BYTES_MAX, MERGED_LOGS_MAX};

/// The number of files of a similar size that are merged, and the factor by which such sizes may differ.
const FAN_IN: u64 = 8;
/// Files below eight times this size count as similar.
const TINY_BYTES: u64 = 16 << 10;
/// A day without a new file for this long is quiet.
const QUIET: Duration = Duration::from_secs(60 * 60);

/// Returns the next files to merge, given all files sorted by day. Staged ones must move first.
pub fn next_merge<'a>(files: impl Iterator<Item = &'a DataFile>, now: Timestamp) -> Option<Vec<DataFile>> {
    let small: Vec<&DataFile> = files.filter(|file| !file.is_staged() && file.bytes < MERGED_BYTES_MAX / 2).collect();
    small.chunk_by(|a, b| a.day == b.day).find_map(|of_day| {
        let mut files = of_day.to_vec();
        files.sort_by_key(|file| file.bytes);
        if files.iter().all(|file| file.written < now.minus(QUIET)) {
            return fitting(&files);
        }
        let tiers = files.chunk_by(|a, b| tier(a) == tier(b));
        tiers.filter(|similar| similar.len() as u64 >= FAN_IN).find_map(fitting)
    })
}

fn tier(file: &DataFile) -> u32 {
    (file.bytes / TINY_BYTES).max(1).ilog(FAN_IN)
}

/// Returns the first of these files that fit into one, if there are several.
fn fitting(files: &[&DataFile]) -> Option<Vec<DataFile>> {
    let mut bytes = 0;
    let mut logs = BTreeSet::new();
    let fitting = files.iter().take_while(|file| {
        bytes += file.bytes;
        logs.extend(file.contents.blocks.keys().copied());
        bytes <= MERGED_BYTES_MAX && logs.len() <= MERGED_LOGS_MAX
    });
    let chosen: Vec<DataFile> = fitting.map(|file| (*file).clone()).collect();
    (chosen.len() > 1).then_some(chosen)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Contents;

    fn file(bytes: u64, now: Timestamp) -> DataFile {
        let mut file = DataFile::new(&[], Contents { first: Timestamp(0), ..Contents::default() }, [0; 16], now);
        file.bytes = bytes;
        file
    }

    /// Merges as long as possible, and returns the bytes that were rewritten.
    fn merge(files: &mut Vec<DataFile>, now: Timestamp) -> u64 {
        let mut rewritten = 0;
        while let Some(chosen) = next_merge(files.iter(), now) {
            for merged in &chosen {
                files.remove(files.iter().position(|file| file == merged).expect("one of the files"));
            }
            let bytes = chosen.iter().map(|file| file.bytes).sum();
            files.push(file(bytes, now));
            rewritten += bytes;
        }
        rewritten
    }

    #[test]
    fn a_day_of_small_commits_stays_at_few_files_and_ends_as_one() {
        let mut files = Vec::new();
        let mut rewritten = 0;
        for minute in 0..1_440 {
            let now = Timestamp::from_millis(minute * 60_000);
            files.push(file(20_000, now));
            rewritten += merge(&mut files, now);
            assert!(files.len() <= 28, "{} files", files.len());
        }
        assert!(rewritten <= 4 * 1_440 * 20_000, "{rewritten} bytes were rewritten");
        merge(&mut files, Timestamp(2 * Timestamp::DAY));
        assert_eq!(files.iter().map(|file| file.bytes).collect::<Vec<_>>(), [1_440 * 20_000]);
    }
}
