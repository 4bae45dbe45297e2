//! What a table's log says about a data file.
//!
//! An erasure does not rewrite the log, so an entry holds nothing of the events but their number, their blocks and the
//! span of their times in whole seconds.
//!
//! A reader of the Delta log needs the files of its version until it is done, but a reader of the directories `day=*`
//! must find each row only once. A merged file is therefore *staged* outside those directories at first. The log lists
//! it, while its *sources* stay where they are. After [`READER_GRACE`], an ordinary file replaces both.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use serde_json::json;
use vigil_model::{Hash, LogId, Timestamp};

use crate::Row;
use crate::action::{Add, DAY, uuid};

const BLOCKS_TAG: &str = "vigil.blocks";
const HASH_TAG: &str = "vigil.hash";
const CLEANED_TAG: &str = "vigil.cleaned";
const SOURCES_TAG: &str = "vigil.sources";
const SECOND: i64 = 1_000_000_000;

/// The directory of staged files within a table. Engines skip names that begin with an underscore.
pub const STAGING_DIRECTORY: &str = "_merged";
/// How long a file stays readable after a merge has taken it out of the log.
pub const READER_GRACE: Duration = Duration::from_secs(60 * 60);

/// A summary of the rows in a file.
#[derive(Clone, Debug, PartialEq)]
pub struct Contents {
    pub rows: u64,
    /// No event is earlier.
    pub first: Timestamp,
    /// No event is later.
    pub last: Timestamp,
    /// For each log, a range of seqs that includes those of the rows. Other files may have rows of the same blocks.
    pub blocks: BTreeMap<LogId, Range<u64>>,
}

impl Default for Contents {
    fn default() -> Contents {
        Contents { rows: 0, first: Timestamp::MAX, last: Timestamp::MIN, blocks: BTreeMap::new() }
    }
}

impl Contents {
    /// Includes a row.
    pub fn add(&mut self, row: &Row) {
        let second = row.time().0.div_euclid(SECOND);
        self.rows += 1;
        self.first = self.first.min(Timestamp(second.saturating_mul(SECOND)));
        self.last = self.last.max(Timestamp((second + 1).saturating_mul(SECOND)));
        let seq = row.id.seq;
        let seqs = self.blocks.entry(row.id.log).or_insert(seq..seq + 1);
        *seqs = seqs.start.min(seq)..seqs.end.max(seq + 1);
    }
}

/// A Parquet file with rows of one day.
#[derive(Clone, Debug, PartialEq)]
pub struct DataFile {
    /// Relative to the table.
    pub path: String,
    /// Such as `2026-01-31`.
    pub day: String,
    pub bytes: u64,
    pub written: Timestamp,
    pub contents: Contents,
    /// A digest of the erasures and expiries that concern its blocks, if it has none of their events.
    pub cleaned: Option<Hash>,
    /// The paths of the files that have the same rows, if this one is staged.
    pub sources: Vec<String>,
    hash: Hash,
}

impl DataFile {
    /// Describes a new file under a name that is never used again.
    pub fn new(bytes: &[u8], contents: Contents, random: [u8; 16], now: Timestamp) -> DataFile {
        let day: String = contents.first.to_string().chars().take_while(|c| *c != 'T').collect();
        let path = format!("{DAY}={day}/vigil-{}.parquet", uuid(random));
        let written = Timestamp::from_millis(now.millis());
        let hash = hash(bytes);
        DataFile { path, day, bytes: bytes.len() as u64, written, contents, cleaned: None, sources: Vec::new(), hash }
    }

    /// Turns a new file into a staged one. It must have exactly the rows of `sources`, so that whatever erasure
    /// concerns them also concerns it.
    #[must_use]
    pub fn staged_for(self, sources: &[DataFile]) -> DataFile {
        assert!(!sources.iter().any(DataFile::is_staged), "a staged file is not merged");
        assert_eq!(sources.iter().map(|file| file.contents.rows).sum::<u64>(), self.contents.rows);
        let path = format!("{STAGING_DIRECTORY}/{}", self.path);
        DataFile { path, sources: sources.iter().map(|file| file.path.clone()).collect(), ..self }
    }

    /// Whether it lies outside the directories of the days.
    pub fn is_staged(&self) -> bool {
        is_staged(&self.path)
    }

    /// Whether it is staged, and its sources have stayed for long enough.
    pub fn is_due_to_move(&self, now: Timestamp) -> bool {
        self.is_staged() && self.written.plus(READER_GRACE) <= now
    }

    /// Whether these are the bytes that were written.
    pub fn is(&self, bytes: &[u8]) -> bool {
        hash(bytes) == self.hash
    }

    pub(crate) fn to_add(&self, data_change: bool) -> Add {
        let Contents { rows, first, last, blocks } = &self.contents;
        let stats = json!({
            "numRecords": rows,
            "minValues": {"_time": first.to_string()},
            "maxValues": {"_time": last.to_string()},
            "nullCount": {"_time": 0},
        });
        let blocks: Vec<String> =
            blocks.iter().map(|(log, seqs)| format!("{log}:{}-{}", seqs.start, seqs.end)).collect();
        let mut tags = BTreeMap::from([(BLOCKS_TAG, blocks.join(",")), (HASH_TAG, self.hash.to_hex())]);
        tags.extend(self.cleaned.map(|digest| (CLEANED_TAG, digest.to_hex())));
        if self.is_staged() {
            tags.insert(SOURCES_TAG, self.sources.join(","));
        }
        Add {
            path: self.path.clone(),
            partition_values: [(DAY.to_owned(), self.day.clone())].into(),
            size: self.bytes,
            modification_time: self.written.millis(),
            data_change,
            stats: Some(stats.to_string()),
            tags: Some(tags.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()),
        }
    }

    /// Returns `None` unless Vigil wrote the file.
    pub(crate) fn of_add(add: &Add) -> Option<DataFile> {
        let tags = add.tags.as_ref()?;
        let stats: serde_json::Value = serde_json::from_str(add.stats.as_ref()?).ok()?;
        let time = |bound: &str| stats[bound]["_time"].as_str()?.parse().ok();
        let contents = Contents {
            rows: stats["numRecords"].as_u64()?,
            first: time("minValues").unwrap_or(Timestamp::MIN),
            last: time("maxValues").unwrap_or(Timestamp::MAX),
            blocks: tags.get(BLOCKS_TAG)?.split(',').map(parse_blocks).collect::<Option<_>>()?,
        };
        let sources: Vec<&str> = tags.get(SOURCES_TAG).map(|paths| paths.split(',').collect()).unwrap_or_default();
        // They are deleted some day.
        if !sources.iter().copied().all(is_data_file) {
            return None;
        }
        Some(DataFile {
            sources: sources.into_iter().map(str::to_owned).collect(),
            path: is_data_file(&add.path).then(|| add.path.clone())?,
            day: add.partition_values.get(DAY)?.clone(),
            bytes: add.size,
            written: Timestamp::from_millis(add.modification_time),
            contents,
            cleaned: tags.get(CLEANED_TAG).and_then(|digest| Hash::from_hex(digest)),
            hash: Hash::from_hex(tags.get(HASH_TAG)?)?,
        })
    }
}

fn hash(bytes: &[u8]) -> Hash {
    Hash::of("vigil lake file v1", bytes)
}

fn parse_blocks(text: &str) -> Option<(LogId, Range<u64>)> {
    let (log, seqs) = text.split_once(':')?;
    let (from, until) = seqs.split_once('-')?;
    Some((LogId::parse(log)?, from.parse().ok()?..until.parse().ok()?))
}

/// Returns the rest of the path of a staged file.
fn without_staging(path: &str) -> Option<&str> {
    path.strip_prefix(STAGING_DIRECTORY)?.strip_prefix('/')
}

/// Whether a path is that of a staged file.
pub(crate) fn is_staged(path: &str) -> bool {
    without_staging(path).is_some()
}

/// Whether a path within a table has the form that Vigil gives its data files. No other is ever deleted.
pub fn is_data_file(path: &str) -> bool {
    let path = without_staging(path).unwrap_or(path);
    let Some((directory, name)) = path.split_once('/') else { return false };
    directory.starts_with("day=") && name.starts_with("vigil-") && name.ends_with(".parquet") && !name.contains('/')
}
