//! Reads the records of incidents and silences at startup, including those older than the findings that are replayed.
//!
//! They may be a year old, but reading a year of findings would take too long. A file in the data directory lists the
//! ids of the old ones, the time before which it lists them, and how far into the log it is complete. Without the file,
//! all findings are read once. That of release 0.2 has no time, and lists only silences.

use std::collections::BTreeSet;
use std::path::Path;

use vigil_crdt::{LogStore, StoreError};
use vigil_data_dir::SILENCES_FILE;
use vigil_model::{BlockRef, Class, EventId, LogId, Record, Timestamp};
use vigil_respond::Incidents;
use vigil_respond::limits::recent_since;

use crate::base::class_reader::{ClassReader, DAY_MS, is_retry_due, visit_block};
use crate::base::follower::Bookmark;

/// Interval between updates. The next start reads the findings since the last one.
const WRITE_EVERY_MS: i64 = 60 * 60 * 1_000;
/// Begins the line with the time.
const BEFORE: &str = "before ";

type Visitor<'v> = &'v mut dyn FnMut(EventId, &Record<'_>);

/// Reads and updates the file.
pub(super) struct OldRecords {
    bookmark: Bookmark,
    /// What the file said at the start.
    list: List,
    /// Whether the incidents of earlier processes may not be recorded yet. The file is not written until they are.
    is_upgrading: bool,
    /// Listed records that could not be read. They stay listed, and are tried again.
    unreadable: BTreeSet<EventId>,
    retried_at: Option<Timestamp>,
    /// It has read the recent blocks before the file's position, and knows those that were unreadable.
    covered: ClassReader,
    /// When this process last wrote the file, and with which local sequence number.
    written: Option<(Timestamp, u64)>,
}

#[derive(Default)]
struct List {
    position: u64,
    before: Option<Timestamp>,
    ids: BTreeSet<EventId>,
}

impl List {
    fn read(bookmark: &Bookmark, log_end: u64) -> Option<List> {
        let (position, text) = bookmark.load(log_end)?;
        let mut lines = text.lines().peekable();
        let before = lines.next_if(|line| line.starts_with(BEFORE)).and_then(|line| line[BEFORE.len()..].parse().ok());
        Some(List { position, before, ids: lines.map(|line| line.parse().ok()).collect::<Option<_>>()? })
    }
}

impl OldRecords {
    pub(super) fn unread(data_dir: &Path) -> OldRecords {
        OldRecords {
            bookmark: Bookmark { path: data_dir.join(SILENCES_FILE) },
            list: List::default(),
            is_upgrading: false,
            unreadable: BTreeSet::new(),
            retried_at: None,
            covered: ClassReader::new(Class::Findings),
            written: None,
        }
    }

    /// Reads the file. `own_log` is the one that this process writes.
    pub(super) fn new(data_dir: &Path, store: &dyn LogStore, own_log: LogId) -> OldRecords {
        let unread = OldRecords::unread(data_dir);
        let list = List::read(&unread.bookmark, store.last_local_seq()).unwrap_or_default();
        let is_upgrading = list.before.is_none() && store.log_heads().iter().any(|head| head.log != own_log);
        OldRecords { list, is_upgrading, ..unread }
    }

    pub(super) fn is_upgrading(&self) -> bool {
        self.is_upgrading
    }

    /// Visits the listed and the recent findings up to the local sequence number `upto`, some perhaps twice. Returns the
    /// reader of the later ones.
    pub(super) fn load(
        &mut self,
        store: &dyn LogStore,
        upto: u64,
        now: Timestamp,
        take: Visitor<'_>,
    ) -> Result<ClassReader, StoreError> {
        let List { position, before, ids } = std::mem::take(&mut self.list);
        self.read_listed(store, ids, take);
        if !self.unreadable.is_empty() {
            let records = self.unreadable.len();
            tracing::warn!(records, "cannot read some old incidents or silences; they count once they are readable");
        }
        let position = position.min(upto);
        let from = before.map_or(recent_since(now), |before| before.min(recent_since(now)));
        self.covered =
            ClassReader::replay(Class::Findings, store, 1..=position, from, &mut |_, id, record| take(id, record))?;
        ClassReader::replay(Class::Findings, store, position + 1..=upto, Timestamp::MIN, &mut |_, id, record| {
            take(id, record)
        })
    }

    /// Visits the records that [`OldRecords::load`] could not read, and that have become readable.
    pub(super) fn retry(&mut self, store: &dyn LogStore, now: Timestamp, take: Visitor<'_>) {
        if !self.unreadable.is_empty() && is_retry_due(&mut self.retried_at, now) {
            let listed = std::mem::take(&mut self.unreadable);
            self.read_listed(store, listed, take);
        }
        self.covered.retry(store, now, &mut |_, id, record| take(id, record));
    }

    fn read_listed(&mut self, store: &dyn LogStore, listed: BTreeSet<EventId>, take: Visitor<'_>) {
        let listed = Vec::from_iter(listed);
        for of_block in listed.chunk_by(|a, b| (a.log, a.seq) == (b.log, b.seq)) {
            let Some(log) = store.log_number(&of_block[0].log) else { continue };
            let visited =
                visit_block(store, Class::Findings, BlockRef { log, seq: of_block[0].seq }, &mut |id, record| {
                    if of_block.binary_search(&id).is_ok() {
                        take(id, record);
                    }
                });
            if visited.is_err() {
                self.unreadable.extend(of_block);
            }
        }
    }

    /// Updates the file if that is due. `incidents` must include all that `findings` has visited.
    pub(super) fn write_if_due(&mut self, incidents: &Incidents, findings: &ClassReader, now: Timestamp) {
        self.is_upgrading = false;
        if self.written.is_some_and(|(at, _)| (at..at.plus_millis(WRITE_EVERY_MS)).contains(&now)) {
            return;
        }
        // An unreadable body may hold such records, so the list is complete only before it.
        let unreadable = [findings, &self.covered].into_iter().filter_map(ClassReader::first_unreadable).min();
        let upto = unreadable.map_or(findings.position(), |local_seq| local_seq - 1);
        if self.written.is_some_and(|(_, before)| before == upto) {
            return;
        }
        self.written = Some((now, upto));
        let before = recent_since(now).plus_millis(DAY_MS);
        let old = incidents.records().filter(|(at, _)| *at < before).map(|(_, id)| id);
        let lines: String = old.chain(self.unreadable.iter().copied()).map(|id| format!("{id}\n")).collect();
        if let Err(error) = self.bookmark.save(upto, &format!("{BEFORE}{before}\n{lines}")) {
            tracing::debug!(%error, "the list of old records was not updated, so the next start reads more findings");
        }
    }
}

#[cfg(test)]
mod tests {
    use vigil_crdt::Commit;
    use vigil_crdt::memory::{MemoryDisk, MemoryStore};
    use vigil_crdt::testing::Author;
    use vigil_model::{LogNumber, RecordBuilder, Records};
    use vigil_respond::{Action, ActionKind, Recorded, Silence};

    use super::*;
    use crate::base::damage_for_tests::Damage;

    fn day(number: i64) -> Timestamp {
        Timestamp((20_000 + number) * Timestamp::DAY)
    }

    fn silence(until: i64) -> Silence {
        Silence {
            tests: vec!["host=web1".parse().expect("a matcher")],
            from: day(0),
            until: day(until),
            runs_workflows: false,
        }
    }

    /// Returns a store with one block for each action, all written on day 0.
    fn store(disk: &MemoryDisk, kinds: Vec<ActionKind>) -> MemoryStore {
        let store = MemoryStore::open(disk.clone()).expect("an empty disk");
        let mut author = Author::new(1, 1);
        author.set_clock(day(0));
        for (local_seq, kind) in (1..).zip(kinds) {
            let mut fields = RecordBuilder::new();
            let mut records = Records::new();
            let action = Action::new(day(0), "operator", "repair", kind);
            action.write(&mut fields).expect("valid");
            records.push(&mut fields, day(0), false).expect("small");
            let blocks = vec![author.seal(Class::Findings, &records).pack(&store, local_seq)];
            store.commit(&Commit { blocks, ..Commit::default() }, true).expect("there is room");
        }
        store
    }

    /// Starts a process that has read the log up to `upto`, and returns the ends of the silences in effect.
    fn start(dir: &Path, store: &MemoryStore, upto: u64, today: i64) -> Vec<Timestamp> {
        let mut file = OldRecords::new(dir, store, LogId::default());
        let mut incidents = Incidents::default();
        let mut take = |id, record: &Record<'_>| {
            incidents.act(Recorded { record: id, action: Action::read(record).expect("valid").expect("an action") });
        };
        let findings = file.load(store, upto, day(today), &mut take).expect("readable");
        file.write_if_due(&incidents, &findings, day(today));
        let mut ends: Vec<_> = incidents.silences().active(day(today)).iter().map(|(_, until, _)| *until).collect();
        ends.sort_unstable();
        ends
    }

    #[test]
    fn silences_survive_restarts_and_a_wrong_clock_but_not_an_erasure() {
        let store = store(
            &MemoryDisk::new(),
            vec![
                ActionKind::Silence(silence(100)),
                ActionKind::Silence(silence(101)),
                ActionKind::EndSilence(silence(101).id(day(0)), day(90)),
                ActionKind::Silence(silence(102)),
                ActionKind::ExpireSilence(silence(102).id(day(0))),
            ],
        );
        let place = tempfile::tempdir().expect("a place for tests");
        let start = |upto, today| start(place.path(), &store, upto, today);
        assert_eq!(start(1, 40), [day(100)], "without a file");
        assert_eq!(start(5, 50), [day(90), day(100)], "from the file and the blocks after it");
        assert_eq!(start(5, 300), []);
        assert_eq!(start(5, 60), [day(90), day(100)], "the clock was ahead");
        for seq in [0, 4] {
            store.erase(BlockRef { log: LogNumber(0), seq }, Class::Findings, &[0]).expect("healthy");
        }
        assert_eq!(start(5, 70), [day(90)], "the expired one stays over");
        let shorter = self::store(&MemoryDisk::new(), vec![ActionKind::Silence(silence(101))]);
        assert_eq!(self::start(place.path(), &shorter, 1, 70), [day(101)], "the log has lost its end");
    }

    #[test]
    fn a_silence_that_is_unreadable_at_the_start_takes_effect_after_its_repair() {
        let disk = MemoryDisk::new();
        let store = store(&disk, vec![ActionKind::Silence(silence(100)), ActionKind::Silence(silence(101))]);
        let place = tempfile::tempdir().expect("a place for tests");
        // First the file does not list the silence, then it does.
        for today in [40, 50] {
            let damage = Damage::to_body(&disk, &store, 0, Class::Findings);
            assert_eq!(start(place.path(), &store, 2, today), [day(101)]);
            let mut running = OldRecords::new(place.path(), &store, LogId::default());
            let mut findings =
                running.load(&store, 2, day(today), &mut |_, _| {}).expect("one damaged body does not stop it");
            let mut retried = |today| {
                let mut count = 0;
                running.retry(&store, day(today), &mut |_, _| count += 1);
                findings.retry(&store, day(today), &mut |_, _, _| count += 1);
                count
            };
            assert_eq!(retried(today + 1), 0);
            damage.repair();
            assert_eq!(retried(today + 2), 1, "without a restart");
            assert_eq!(start(place.path(), &store, 2, today + 3), [day(100), day(101)], "after a restart");
        }
    }
}
