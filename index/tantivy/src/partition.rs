//! Index partitions: each covers one range of event times and has its own directory.

use std::collections::BTreeSet;
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use tantivy::directory::error::{OpenDirectoryError, OpenReadError};
use tantivy::index::SegmentComponent;
use tantivy::store::Compressor;
use tantivy::{Index, IndexMeta, IndexSettings, TantivyError};
use vigil_model::{Class, Timestamp};
use vigil_query::TimeRange;

use crate::paged::Pager;
use crate::schema::{SCHEMA_VERSION, schema};
use crate::{IndexError, directory};

/// Events more than this many years before their block's seal time go to the `odd` partition.
const YEARS_BACK: i64 = 10;
/// Events more than this many days after their block's seal time go to the `odd` partition.
const DAYS_AHEAD: i64 = 1;

/// Identifies an index partition.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) enum PartitionId {
    /// One UTC day, counted from 1970-01-01.
    Day(i64),
    /// Events dated long before or after their block was sealed. They are too rare to justify a directory per day.
    Odd,
}

/// The opaque name of an index partition.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct PartitionName(pub(crate) PartitionId);

impl PartitionName {
    /// Returns the partition that may hold rows of a class whatever their times, if there is one.
    pub fn of_any_time(class: Class) -> Option<PartitionName> {
        (class == Class::Metrics).then_some(PartitionName(PartitionId::Odd))
    }

    /// Returns the partition of an event at `time` in a block sealed at `sealed`.
    pub fn of(time: Timestamp, sealed: Timestamp) -> PartitionName {
        PartitionName(Place::of(time, sealed).partition)
    }

    /// Returns every partition that may hold rows within `first..=last` of a block sealed at `sealed`: at most one per
    /// day of the ten-year range, plus `odd`.
    pub fn within(first: Timestamp, last: Timestamp, sealed: Timestamp) -> BTreeSet<PartitionName> {
        let today = sealed.day();
        let from = first.day().max(today - YEARS_BACK * 365);
        let to = last.day().min(today + DAYS_AHEAD);
        let mut names: BTreeSet<PartitionName> =
            [PartitionName::of(first, sealed), PartitionName::of(last, sealed)].into();
        names.extend((from..=to).map(|day| PartitionName(PartitionId::Day(day))));
        names
    }

    /// Parses the `Display` form.
    pub fn parse(name: &str) -> Option<PartitionName> {
        PartitionId::parse(name).map(PartitionName)
    }
}

impl fmt::Display for PartitionName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// An event's partition and, for `odd`, whether it lies before or after the regular days. This keeps the rows of one
/// document in a contiguous time range.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Place {
    pub(crate) partition: PartitionId,
    late: bool,
}

impl Place {
    /// Depends only on the event and its block, so that a replay gives the same result.
    pub(crate) fn of(time: Timestamp, sealed: Timestamp) -> Place {
        let day = time.day();
        let today = sealed.day();
        if day > today + DAYS_AHEAD {
            Place { partition: PartitionId::Odd, late: true }
        } else if day < today - YEARS_BACK * 365 {
            Place { partition: PartitionId::Odd, late: false }
        } else {
            Place { partition: PartitionId::Day(day), late: false }
        }
    }
}

impl PartitionId {
    /// Parses a directory name.
    pub(crate) fn parse(name: &str) -> Option<PartitionId> {
        if name == "odd" {
            return Some(PartitionId::Odd);
        }
        let midnight: Timestamp = format!("{name}T00:00:00Z").parse().ok()?;
        let partition = PartitionId::Day(midnight.day());
        (partition.to_string() == name).then_some(partition)
    }

    /// Whether the partition can contain a row in this time range.
    pub(crate) fn overlaps(self, time: &TimeRange) -> bool {
        self.times().is_none_or(|day| time.overlaps(day.from, Timestamp(day.to.0.saturating_sub(1))))
    }

    /// Whether the partition can contain a row within `first..=last`.
    pub(crate) fn touches(self, first: Timestamp, last: Timestamp) -> bool {
        match self {
            PartitionId::Odd => true,
            PartitionId::Day(day) => first.day() <= day && day <= last.day(),
        }
    }

    /// Returns the day's time range, or `None` for the `odd` partition.
    pub(crate) fn times(self) -> Option<TimeRange> {
        let PartitionId::Day(day) = self else { return None };
        let first = day.saturating_mul(Timestamp::DAY);
        Some(TimeRange { from: Timestamp(first), to: Timestamp(first.saturating_add(Timestamp::DAY)) })
    }

    pub(crate) fn dir(self, root: &Path) -> PathBuf {
        root.join(self.to_string())
    }
}

impl fmt::Display for PartitionId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            PartitionId::Odd => f.write_str("odd"),
            PartitionId::Day(day) => {
                let midnight = Timestamp(day.saturating_mul(Timestamp::DAY)).to_string();
                f.write_str(midnight.trim_end_matches("T00:00:00Z"))
            }
        }
    }
}

/// Returns the payload that is stored with a commit.
pub(crate) fn payload(local_seq: u64, encrypted: bool) -> String {
    format!("{} {local_seq}", form(encrypted))
}

/// Returns the local sequence number in a commit payload, if its format tag matches.
fn read_payload(payload: &str, encrypted: bool) -> Result<u64, Unusable> {
    let damaged = || Unusable::Damaged(format!("its commit payload is `{payload}`"));
    let (found, local_seq) = payload.split_once(' ').ok_or_else(damaged)?;
    if found != form(encrypted) {
        return Err(Unusable::OtherFormat);
    }
    local_seq.parse().map_err(|_| damaged())
}

/// Returns the format tag: the schema version, and whether the partition is encrypted.
fn form(encrypted: bool) -> String {
    format!("{SCHEMA_VERSION}{}", if encrypted { "e" } else { "" })
}

/// An index partition as found on disk.
pub(crate) struct Found {
    pub(crate) index: Index,
    /// Local sequence number up to which blocks are indexed.
    pub(crate) local_seq: u64,
}

/// Reason why an existing partition cannot be used.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Unusable {
    /// The process crashed before the partition's first commit.
    NeverCommitted,
    /// Another release wrote it, or encryption has been turned on or off since.
    OtherFormat,
    /// The operating system refused to read it. This may be temporary and says nothing about its contents.
    Unreadable(String),
    /// Any other problem, with a description.
    Damaged(String),
}

impl<E: Into<TantivyError>> From<E> for Unusable {
    fn from(error: E) -> Unusable {
        match error.into() {
            TantivyError::IoError(io_error)
            | TantivyError::OpenReadError(OpenReadError::IoError { io_error, .. })
            | TantivyError::OpenDirectoryError(OpenDirectoryError::IoError { io_error, .. })
                if io_error.raw_os_error().is_some() && io_error.kind() != std::io::ErrorKind::NotFound =>
            {
                Unusable::Unreadable(io_error.to_string())
            }
            error => Unusable::Damaged(error.to_string()),
        }
    }
}

/// Opens an existing partition.
pub(crate) fn open(dir: &Path, pager: Option<&Arc<Pager>>) -> Result<Found, Unusable> {
    if is_bare(dir)? {
        return Err(Unusable::NeverCommitted);
    }
    let index = Index::open(directory::open(dir, pager)?)?;
    if index.schema() != schema() {
        return Err(Unusable::OtherFormat);
    }
    let local_seq = committed(&index.load_metas()?, pager.is_some())?;
    Ok(Found { index, local_seq })
}

/// Reads all files of a partition and verifies their checksums.
pub(crate) fn verify(index: &Index) -> Result<(), Unusable> {
    // Tantivy checks only the files that `.managed.json` lists, and never deletes others.
    let managed = index.directory().list_managed_files();
    let segments = index.searchable_segment_metas()?;
    if !segments.iter().all(|segment| managed.contains(&segment.relative_path(SegmentComponent::Terms))) {
        return Err(Unusable::Damaged("`.managed.json` is missing or lacks some of its files".to_owned()));
    }
    match index.validate_checksum()?.len() {
        0 => Ok(()),
        count => Err(Unusable::Damaged(format!("{count} of its files are damaged"))),
    }
}

/// Whether the directory has no index yet. Dotfiles, such as locks, are created first and are ignored.
fn is_bare(dir: &Path) -> std::io::Result<bool> {
    for entry in std::fs::read_dir(dir)? {
        if !entry?.file_name().to_string_lossy().starts_with('.') {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Returns the local sequence number of the last commit.
fn committed(metas: &IndexMeta, encrypted: bool) -> Result<u64, Unusable> {
    match &metas.payload {
        None if metas.segments.is_empty() => Err(Unusable::NeverCommitted),
        None => Err(Unusable::Damaged("its commit has no payload".to_owned())),
        Some(payload) => read_payload(payload, encrypted),
    }
}

/// Creates an empty partition, removing any leftovers from a crash.
pub(crate) fn create(partition: PartitionId, root: &Path, pager: Option<&Arc<Pager>>) -> Result<Index, IndexError> {
    let dir = partition.dir(root);
    match std::fs::remove_dir_all(&dir) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
            return Err(IndexError::io("remove", &dir)(error));
        }
        _ => {}
    }
    std::fs::create_dir_all(&dir).map_err(IndexError::io("create", &dir))?;
    let directory = directory::open(&dir, pager).map_err(IndexError::partition(partition))?;
    // Only filters are stored. They do not compress, and a search reads whole blocks of them.
    let settings = IndexSettings {
        docstore_compression: Compressor::None,
        docstore_compress_dedicated_thread: false,
        docstore_blocksize: 1_024,
        ..IndexSettings::default()
    };
    Index::create(directory, schema(), settings).map_err(IndexError::partition(partition))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_days() {
        for (day, name) in [(0, "1970-01-01"), (-1, "1969-12-31"), (20_778, "2026-11-21")] {
            assert_eq!(PartitionId::Day(day).to_string(), name);
            assert_eq!(PartitionId::parse(name), Some(PartitionId::Day(day)));
        }
        assert_eq!(PartitionId::parse("odd"), Some(PartitionId::Odd));
        for name in ["", "progress", "2026-11-21.old", "2026-11-21T00", "2026-1-1"] {
            assert_eq!(PartitionId::parse(name), None, "{name}");
        }
    }

    fn why(dir: &Path) -> Option<Unusable> {
        open(dir, None).err()
    }

    #[test]
    fn uncommitted_partition_is_not_damaged() {
        let root = tempfile::tempdir().expect("a temporary directory");
        let dir = PartitionId::Odd.dir(root.path());
        std::fs::create_dir(&dir).expect("writable");
        assert_eq!(why(&dir), Some(Unusable::NeverCommitted), "nothing but the directory");
        let index = create(PartitionId::Odd, root.path(), None).expect("the disk is sound");
        assert_eq!(why(&dir), Some(Unusable::NeverCommitted), "an index without a commit");
        let mut writer = index.writer_with_num_threads::<tantivy::TantivyDocument>(1, 15 << 20).expect("memory");
        let mut commit = writer.prepare_commit().expect("the disk is sound");
        commit.set_payload(&payload(7, false));
        commit.commit().expect("the disk is sound");
        assert_eq!(open(&dir, None).map(|found| found.local_seq).ok(), Some(7));
        std::fs::write(dir.join("meta.json"), "").expect("writable");
        assert!(matches!(why(&dir), Some(Unusable::Damaged(_))), "a lost commit is damage");
        std::fs::remove_file(dir.join("meta.json")).expect("there");
        std::fs::write(dir.join("0.term"), "").expect("writable");
        assert!(matches!(why(&dir), Some(Unusable::Damaged(_))), "files without an index are damage");
    }

    #[test]
    fn a_time_range_covers_the_partitions_of_all_its_events() {
        let sealed: Timestamp = "2026-11-21T12:00:00Z".parse().expect("a time");
        let noon = |day: i64| Timestamp((sealed.day() + day) * Timestamp::DAY + Timestamp::DAY / 2);
        for (first, last) in [(0, 0), (-2, 1), (-9_000, 0), (0, 9), (-9_000, 9), (5, 9), (-9_000, -8_000)] {
            let names = PartitionName::within(noon(first), noon(last), sealed);
            let each = (first..=last).map(|day| PartitionName::of(noon(day), sealed)).collect::<BTreeSet<_>>();
            assert_eq!(names, each, "{first}..={last}");
            names.iter().for_each(|name| assert_eq!(PartitionName::parse(&name.to_string()), Some(*name)));
        }
    }

    #[test]
    fn far_past_and_far_future_times_have_their_own_partitions() {
        let sealed: Timestamp = "2026-11-21T12:00:00Z".parse().expect("a time");
        let place = |time: Timestamp| Place::of(time, sealed);
        assert_eq!(place(sealed).partition, PartitionId::Day(sealed.day()));
        assert_eq!(
            place("2026-11-22T23:00:00Z".parse().expect("a time")).partition,
            PartitionId::Day(sealed.day() + 1)
        );
        assert_eq!(place(Timestamp::MAX).partition, PartitionId::Odd);
        assert_eq!(place(Timestamp::MIN).partition, PartitionId::Odd);
        assert_ne!(place(Timestamp::MAX), place(Timestamp::MIN));
    }
}
