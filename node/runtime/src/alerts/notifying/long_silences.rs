//! Finds the records of silences that are older than the findings read at startup.
//!
//! A silence may last a year, but reading a year of findings would take too long. A file in the data directory lists
//! the ids of the records of all known silences, and how far into the log that list is complete. Without the file, the
//! whole year is read once.

use std::path::Path;

use vigil_crdt::{LogStore, StoreError};
use vigil_model::{BlockRef, Class, EventId, Timestamp};
use vigil_respond::limits::SILENCE_DAYS_MAX;
use vigil_respond::{Recorded, SilenceState, Silences};

use super::records::{IncidentRecord, read};
use crate::base::class_reader::{ClassReader, DAY_MS, is_retry_due};
use crate::base::data_dir::SILENCES_FILE;
use crate::base::follower::Bookmark;

/// Interval between updates. The next start reads the findings since the last one.
const WRITE_EVERY_MS: i64 = 60 * 60 * 1_000;

/// Reads and updates the file.
pub(super) struct LongSilences {
    /// Its state has one id per line.
    bookmark: Bookmark,
    /// Listed records that could not be read. They stay listed, and are tried again.
    unreadable: Vec<EventId>,
    retried_at: Option<Timestamp>,
    /// It has read the blocks that the list does not cover, and knows those that were unreadable.
    unlisted: ClassReader,
    /// When this process last wrote the file, and with which local sequence number.
    written: Option<(Timestamp, u64)>,
}

impl LongSilences {
    pub(super) fn new(data_dir: &Path) -> LongSilences {
        LongSilences {
            bookmark: Bookmark { path: data_dir.join(SILENCES_FILE) },
            unreadable: Vec::new(),
            retried_at: None,
            unlisted: ClassReader::new(Class::Findings),
            written: None,
        }
    }

    /// Returns the actions on silences up to local sequence number `upto`, except erased and deleted ones.
    pub(super) fn load(
        &mut self,
        store: &dyn LogStore,
        upto: u64,
        now: Timestamp,
    ) -> Result<Vec<Recorded>, StoreError> {
        let (position, listed) = self.listed(upto).unwrap_or_default();
        let mut actions = self.read_listed(store, listed);
        if !self.unreadable.is_empty() {
            let records = self.unreadable.len();
            tracing::warn!(
                records,
                "cannot read the records of some silences; they take effect once they are readable"
            );
        }
        let from = now.plus_millis(-SILENCE_DAYS_MAX * DAY_MS);
        self.unlisted =
            ClassReader::replay(Class::Findings, store, position + 1..=upto, from, &mut |_, id, record| {
                actions.extend(read(id, record).and_then(on_silence));
            })?;
        Ok(actions)
    }

    /// Returns the actions that [`LongSilences::load`] could not read, and that have become readable.
    pub(super) fn retry(&mut self, store: &dyn LogStore, now: Timestamp) -> Vec<Recorded> {
        let mut actions = Vec::new();
        if !self.unreadable.is_empty() && is_retry_due(&mut self.retried_at, now) {
            let listed = std::mem::take(&mut self.unreadable);
            actions = self.read_listed(store, listed);
        }
        self.unlisted.retry(store, now, &mut |_, id, record| actions.extend(read(id, record).and_then(on_silence)));
        actions
    }

    fn read_listed(&mut self, store: &dyn LogStore, listed: Vec<EventId>) -> Vec<Recorded> {
        let mut actions = Vec::new();
        for id in listed {
            match find(store, id) {
                Ok(found) => actions.extend(found),
                Err(_) => self.unreadable.push(id),
            }
        }
        actions
    }

    /// Returns the local sequence number up to which the list is complete, and the list.
    fn listed(&self, log_end: u64) -> Option<(u64, Vec<EventId>)> {
        let (position, lines) = self.bookmark.load(log_end)?;
        let ids = lines.lines().map(|line| line.parse().ok()).collect::<Option<_>>()?;
        Some((position, ids))
    }

    /// Updates the file if that is due. `silences` must include all that `findings` has visited.
    pub(super) fn write_if_due(&mut self, silences: &Silences, findings: &ClassReader, now: Timestamp) {
        if self.written.is_some_and(|(at, _)| (at..at.plus_millis(WRITE_EVERY_MS)).contains(&now)) {
            return;
        }
        // An unreadable body may hold a silence, so the list is complete only before it.
        let unreadable = [findings, &self.unlisted].into_iter().filter_map(ClassReader::first_unreadable).min();
        let upto = unreadable.map_or(findings.position(), |local_seq| local_seq - 1);
        if self.written.is_some_and(|(_, before)| before == upto) {
            return;
        }
        self.written = Some((now, upto));
        let known = silences.iter().flat_map(|(_, state)| records(state));
        let lines: String = known.chain(self.unreadable.iter().copied()).map(|id| format!("{id}\n")).collect();
        if let Err(error) = self.bookmark.save(upto, &lines) {
            tracing::debug!(%error, "the list of silences was not updated, so the next start reads more findings");
        }
    }
}

/// Returns the records to list for a silence, whatever the time, because the clock may be wrong. Those of an expired
/// silence omit its creation, which would revive it if the expiry were erased.
pub(super) fn records(state: &SilenceState) -> impl Iterator<Item = EventId> {
    let made = if state.expired.is_some() { None } else { state.made.as_ref().map(|(signature, _)| signature) };
    let ended = state.end.as_ref().map(|(_, signature)| signature);
    [made, ended, state.expired.as_ref()].into_iter().flatten().map(|signature| signature.record)
}

#[expect(clippy::disallowed_methods, reason = "findings stay on every full member")]
fn find(store: &dyn LogStore, id: EventId) -> Result<Option<Recorded>, StoreError> {
    let Some(log) = store.log_number(&id.log) else { return Ok(None) };
    let body = store.body(BlockRef { log, seq: id.seq }, id.class)?;
    Ok(body.and_then(|(_, records)| on_silence(read(id, &records.get(id.offset as usize)?)?)))
}

fn on_silence(record: IncidentRecord) -> Option<Recorded> {
    match record {
        IncidentRecord::Action(recorded) if recorded.action.kind.is_on_silence() => Some(recorded),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use vigil_crdt::Commit;
    use vigil_crdt::memory::{MemoryDisk, MemoryStore};
    use vigil_crdt::testing::Author;
    use vigil_model::{LogNumber, RecordBuilder, Records};
    use vigil_respond::{Action, ActionKind, Incidents, Silence};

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
            let action = Action { at: day(0), by: "operator".to_owned(), note: "repair".to_owned(), kind };
            action.write(&mut fields).expect("valid");
            records.push(&mut fields, day(0), false).expect("small");
            let blocks = vec![author.seal(Class::Findings, &records).pack(&store, local_seq)];
            store.commit(&Commit { blocks, ..Commit::default() }, true).expect("there is room");
        }
        store
    }

    /// Starts a process that has read the log up to `upto`, and returns the ends of the silences in effect.
    fn start(dir: &Path, store: &MemoryStore, upto: u64, today: i64) -> Vec<Timestamp> {
        let mut file = LongSilences::new(dir);
        let mut incidents = Incidents::default();
        file.load(store, upto, day(today)).expect("readable").into_iter().for_each(|action| incidents.act(action));
        let recent =
            ClassReader::replay(Class::Findings, store, 1..=upto, day(today), &mut |_, _, _| {}).expect("readable");
        file.write_if_due(incidents.silences(), &recent, day(today));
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
        assert_eq!(start(2, 70), [day(101)], "the log has lost its end");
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
            let mut running = LongSilences::new(place.path());
            running.load(&store, 2, day(today)).expect("one damaged body does not stop it");
            assert_eq!(running.retry(&store, day(today + 1)).len(), 0);
            damage.repair();
            assert_eq!(running.retry(&store, day(today + 2)).len(), 1, "without a restart");
            assert_eq!(start(place.path(), &store, 2, today + 3), [day(100), day(101)], "after a restart");
        }
    }
}
