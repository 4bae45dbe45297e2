//! Keeps a restored node from storing the lines of its files a second time.
//!
//! A backup has the read positions of its moment, but the log soon has more: the peers return what the node wrote after
//! the backup. The file sources read those lines again. Their events therefore wait until the log is back, and each that
//! equals a stored one is left out, once.
//!
//! A line with a time of its own is safe to compare. One without may be a new line that only looks like an old one, so
//! such lines are left out only from the backlog: until a file brings an unknown line, or the sources pause.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::watch;
use vigil_crdt::headers::sealed_before;
use vigil_crdt::{LogStore, StoreError};
use vigil_data_dir::{POSITION_TIMES_FILE, PositionTimes, write_private};
use vigil_ingest::Sources;
use vigil_model::{BlockRef, Class, Record, Records, Timestamp};

use super::InputState;
use crate::base::clock::{self, Instant};
use crate::base::cluster::peer_status::PeerRows;
use crate::base::error::RunError;
use crate::base::subsystem::{Foundation, Tasks};
use crate::base::task::blocking;
use crate::base::wait::Attempts;
use crate::base::writing::selection::select;

/// The field that every event of a followed file has.
const PATH: &str = "log.file.path";
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// How long files wait for any member to answer, and then for its events.
const CONTACT_TIME_LIMIT: Duration = Duration::from_secs(2 * 60);
const SYNC_TIME_LIMIT: Duration = Duration::from_secs(30 * 60);
/// For how long after the restore lines are compared.
const COMPARED_FOR: Duration = Duration::from_secs(60 * 60);
/// The sources have read their backlog once they bring nothing for this long.
const PAUSE: Duration = Duration::from_secs(5);
/// The number of events that are remembered, at 16 bytes each.
const EVENTS_MAX: usize = 8_000_000;

/// The events that the file sources will bring again.
#[derive(Clone)]
pub(crate) struct StoredLines {
    /// False while the events are not known yet.
    is_known: watch::Receiver<bool>,
    expected: Arc<Mutex<Option<Expected>>>,
    /// The times of the backup, at the first start after a restore of this node.
    restored: Option<Arc<PositionTimes>>,
}

struct Expected {
    /// Fingerprints in ascending order, each with how often it is still expected.
    counts: Vec<(u64, u32)>,
    began: Instant,
    backlog: Backlog,
}

enum Backlog {
    Unread,
    Reading {
        last_line: Instant,
        /// The files that have brought an unknown line.
        caught_up: BTreeSet<String>,
    },
    Read,
}

impl StoredLines {
    /// Begins to look for the events if the node was restored a short while ago.
    pub(crate) fn start(foundation: &Foundation, tasks: &Tasks, state: Arc<InputState>) -> StoredLines {
        let file = foundation.settings.data_dir.join(POSITION_TIMES_FILE);
        let times = recent_times(&file).unwrap_or_else(|error| {
            warn_of_repeats(&error);
            None
        });
        let (known, is_known) = watch::channel(times.is_none());
        let is_first_start = |times: &PositionTimes| times.resumed.is_none() && times.is_of(&foundation.members.me());
        let restored = times.clone().filter(is_first_start).map(Arc::new);
        let lines = StoredLines { is_known, expected: Arc::default(), restored };
        let Some(mut times) = times else { return lines };
        let (rows, store, expected) = (foundation.rows.clone(), foundation.store.clone(), lines.expected.clone());
        tasks.task(async move {
            if !waits_for_own_log(&rows).await {
                warn_of_repeats(&"no member has returned the events that this node wrote after its backup");
                state.may_repeat_lines.store(times.has_sources(), Ordering::Relaxed);
            }
            let found = blocking(move || {
                // After a restart, the positions are no longer those of the backup.
                let backlog = if times.resumed.is_none() { Backlog::Unread } else { Backlog::Read };
                times.resumed.get_or_insert(clock::now().0);
                write_private(&file, &times.to_text())?;
                Ok::<_, RunError>(Expected::new(stored_since(&*store, &times)?, backlog))
            });
            match found.await {
                Ok(Ok(found)) => *expected.lock() = Some(found),
                Ok(Err(error)) => warn_of_repeats(&error),
                Err(error) => warn_of_repeats(&error),
            }
            known.send_replace(true);
        });
        lines
    }

    /// Returns a warning for each source that starts at the ends of its files, because the backup has no positions for it.
    pub(super) fn skipped_lines(&self, sources: &Sources) -> Vec<String> {
        let Some(times) = &self.restored else { return Vec::new() };
        let specs = sources.all().map(|source| &source.spec);
        let skipping = specs.filter(|spec| spec.from_end && !spec.paths.is_empty() && !times.has_source(&spec.name));
        let warning = |name: &str| {
            format!(
                "source `{name}` is newer than the backup that this node was restored from, and has `from_end`: the lines \
                 that its files got while the node was down were not read"
            )
        };
        skipping.map(|spec| warning(&spec.name)).collect()
    }

    /// Returns the records without those that are stored already.
    pub(super) async fn without_stored(&self, records: Records) -> Records {
        if !*self.is_known.borrow() && records.iter().flatten().any(|record| record.get(PATH).is_some()) {
            // It fails only if the node is stopping, and then refuses the records.
            let _ = self.is_known.clone().wait_for(|is_known| *is_known).await;
        }
        let mut expected = self.expected.lock();
        expected.take_if(|it| it.counts.is_empty() || it.began.elapsed() > COMPARED_FOR);
        let Some(expected) = &mut *expected else { return records };
        let now = Instant::now();
        let new = select(&records, |_, record| !expected.take(record, now));
        if new.len() < records.len() {
            tracing::debug!(lines = records.len() - new.len(), "left out lines that were stored before the restore");
        }
        new
    }
}

impl Expected {
    fn new(mut fingerprints: Vec<u64>, backlog: Backlog) -> Expected {
        fingerprints.sort_unstable();
        let counts = fingerprints.chunk_by(u64::eq).map(|equal| (equal[0], equal.len() as u32)).collect();
        Expected { counts, began: Instant::now(), backlog }
    }

    /// Whether an event is a repeat. It is then expected once less.
    fn take(&mut self, record: &Record<'_>, now: Instant) -> bool {
        let Some(path) = record.get(PATH).and_then(|path| path.as_str()) else { return false };
        let is_of_backlog = self.backlog.has(path, now);
        if record.time_assumed() && !is_of_backlog {
            return false;
        }
        let place = self.counts.binary_search_by_key(&fingerprint(record), |(known, _)| *known);
        if let Some((_, count @ 1..)) = place.ok().map(|place| &mut self.counts[place]) {
            *count -= 1;
            return true;
        }
        if let Backlog::Reading { caught_up, .. } = &mut self.backlog
            && is_of_backlog
        {
            caught_up.insert(path.to_owned());
        }
        false
    }
}

impl Backlog {
    /// Notes that a file brings a line, and returns whether that may be an old one.
    fn has(&mut self, path: &str, now: Instant) -> bool {
        match self {
            Backlog::Unread => *self = Backlog::Reading { last_line: now, caught_up: BTreeSet::new() },
            Backlog::Reading { last_line, .. } if now > *last_line + PAUSE => *self = Backlog::Read,
            Backlog::Reading { last_line, .. } => *last_line = now,
            Backlog::Read => {}
        }
        matches!(self, Backlog::Reading { caught_up, .. } if !caught_up.contains(path))
    }
}

fn warn_of_repeats(why: &dyn std::fmt::Display) {
    tracing::warn!(%why, "lines of followed files that were read after the backup may be stored twice");
}

/// Returns the times of the backup that the node was restored from. Removes their file once they no longer matter.
fn recent_times(file: &Path) -> Result<Option<PositionTimes>, RunError> {
    if !file.is_file() {
        return Ok(None);
    }
    let read = std::fs::read(file).and_then(|bytes| Ok(serde_json::from_slice::<PositionTimes>(&bytes)?));
    let times = read.map_err(|error| RunError::file("read", file, error))?;
    if times.resumed.is_none_or(|resumed| clock::now() < Timestamp(resumed).plus(COMPARED_FOR)) {
        return Ok(Some(times));
    }
    std::fs::remove_file(file).map_err(|error| RunError::file("remove", file, error))?;
    Ok(None)
}

/// Returns whether the log is back.
async fn waits_for_own_log(rows: &PeerRows) -> bool {
    let me = rows.members.me();
    let is_alone = || rows.members.snapshot().active_members().all(|member| *member == me);
    let attempts = |time_limit| Attempts::every(POLL_INTERVAL).within(time_limit);
    attempts(CONTACT_TIME_LIMIT).until(|| rows.has_control_of_a_peer()).await
        && attempts(SYNC_TIME_LIMIT).until(|| is_alone() || rows.is_in_sync_with_a_peer()).await
}

/// Returns the fingerprints of the events that the positions of the backup may not cover.
#[expect(clippy::disallowed_methods, reason = "a line whose event is elsewhere is only stored twice")]
fn stored_since(store: &dyn LogStore, times: &PositionTimes) -> Result<Vec<u64>, StoreError> {
    // The time of a line that has none is when it was read.
    let is_uncovered = |record: &Record<'_>| {
        let source = record.get("source").and_then(|source| source.as_str()).unwrap_or_default();
        record.get(PATH).is_some() && (!record.time_assumed() || record.time() > times.covered_until(source))
    };
    let mut fingerprints = Vec::new();
    for head in store.log_heads().iter().filter(|head| times.is_of(&head.log.node)) {
        let blocks_before = |time| sealed_before(store, head.number, head.seq + 1, time);
        let resumed = times.resumed.map_or(Timestamp::MAX, Timestamp);
        for seq in blocks_before(times.earliest())?..blocks_before(resumed)? {
            let Some((_, records)) = store.body(BlockRef { log: head.number, seq }, Class::Logs)? else { continue };
            fingerprints.extend(records.iter().flatten().filter(is_uncovered).map(|record| fingerprint(&record)));
            if fingerprints.len() > EVENTS_MAX {
                warn_of_repeats(&format!("there are more than {EVENTS_MAX} of them"));
                return Ok(fingerprints);
            }
        }
    }
    Ok(fingerprints)
}

/// Returns what the events of one line have in common, also after a rotation and on another machine.
fn fingerprint(record: &Record<'_>) -> u64 {
    let time = if record.time_assumed() { Timestamp::MIN } else { record.time() };
    let mut bytes = time.0.to_le_bytes().to_vec();
    for (name, value) in record.fields().filter(|(name, _)| ![PATH, "host", "host.name"].contains(name)) {
        bytes.extend_from_slice(name.as_bytes());
        value.encode(&mut bytes);
    }
    u64::from_le_bytes(*blake3::hash(&bytes).as_bytes().first_chunk().expect("a hash is longer than a fingerprint"))
}

#[cfg(test)]
mod tests {
    use vigil_model::{RecordBuilder, Value};

    use super::*;

    fn undated(path: &str, messages: &[&str]) -> Records {
        let mut records = Records::new();
        for message in messages {
            let mut fields = RecordBuilder::new();
            fields.push(PATH, Value::Str(path));
            fields.push("message", Value::Str(message));
            records.push(&mut fields, Timestamp(1), true).unwrap();
        }
        records
    }

    fn expecting(messages: &[&str]) -> Expected {
        let stored = undated("app.log", messages);
        Expected::new(stored.iter().flatten().map(|record| fingerprint(&record)).collect(), Backlog::Unread)
    }

    fn repeats(expected: &mut Expected, records: &Records, now: Instant) -> Vec<bool> {
        records.iter().flatten().map(|record| expected.take(&record, now)).collect()
    }

    #[test]
    fn each_stored_line_is_left_out_once_also_after_a_rotation() {
        let read = undated("app.log.1", &["alive", "paid", "alive", "alive"]);
        assert_eq!(
            repeats(&mut expecting(&["alive", "paid", "alive"]), &read, Instant::now()),
            [true, true, true, false]
        );
    }

    #[test]
    fn a_new_line_that_looks_like_an_old_one_is_kept() {
        let now = Instant::now();
        let fresh_file = undated("app.log", &["starting", "alive"]);
        assert_eq!(repeats(&mut expecting(&["alive"]), &fresh_file, now), [false, false]);

        let mut expected = expecting(&["alive", "alive"]);
        let one = undated("app.log", &["alive"]);
        assert_eq!([now, now + 2 * PAUSE].map(|time| repeats(&mut expected, &one, time)[0]), [true, false]);
    }
}
