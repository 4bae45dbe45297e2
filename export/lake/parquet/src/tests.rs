//! Tests several writers of one table in memory, with failures before and after every kind of write.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

use vigil_lake::{Change, DataFile, READER_GRACE, Row, is_data_file};
use vigil_model::{Class, EventId, LogId, NodeId, Timestamp, ranges};

use crate::log::{CHECKPOINT_EVERY, VERSIONS_KEPT};
use crate::{FileWriter, Outcome, Store, StoreError, Sweep, Table, TableError};

#[derive(Clone, Default)]
struct Memory(Arc<Mutex<Bucket>>);

#[derive(Default)]
struct Bucket {
    objects: BTreeMap<String, Vec<u8>>,
    seed: u64,
    now_ms: i64,
    is_flaky: bool,
    ignores_conditions: bool,
}

impl Memory {
    fn bucket(&self) -> MutexGuard<'_, Bucket> {
        self.0.lock().expect("no test has panicked")
    }

    /// SplitMix64.
    fn draw(&self) -> u64 {
        let mut bucket = self.bucket();
        bucket.seed = bucket.seed.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (bucket.seed ^ (bucket.seed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    fn has_fault(&self) -> bool {
        let number = self.draw();
        self.bucket().is_flaky && number.is_multiple_of(16)
    }

    fn may_fail(&self) -> Result<(), StoreError> {
        if self.has_fault() { Err(StoreError("timeout".into())) } else { Ok(()) }
    }

    fn write<T>(&self, write: impl FnOnce(&mut Bucket) -> T) -> Result<T, StoreError> {
        self.may_fail()?;
        let result = write(&mut self.bucket());
        self.may_fail().map(|()| result)
    }

    fn open(&self, writer: u8) -> Result<Table, TableError> {
        Ok(Table::open(Box::new(self.clone()), NodeId([writer; 32]), Some(Class::Logs))?.expect("it is created"))
    }

    fn data_files(&self) -> Vec<String> {
        self.bucket().objects.keys().filter(|name| is_data_file(name)).cloned().collect()
    }
}

impl Store for Memory {
    fn get(&self, name: &str) -> Result<Option<Vec<u8>>, StoreError> {
        Ok(self.bucket().objects.get(name).cloned())
    }

    fn put(&self, name: &str, bytes: Vec<u8>) -> Result<(), StoreError> {
        self.write(|bucket| drop(bucket.objects.insert(name.to_owned(), bytes)))
    }

    fn put_if_absent(&self, name: &str, bytes: Vec<u8>) -> Result<bool, StoreError> {
        let is_created = self.write(|bucket| {
            let is_free = bucket.ignores_conditions || !bucket.objects.contains_key(name);
            bucket.objects.extend(is_free.then(|| (name.to_owned(), bytes)));
            is_free
        })?;
        // A client that repeats a request whose answer was lost finds its own object.
        Ok(is_created && !self.has_fault())
    }

    fn remove(&self, name: &str) -> Result<(), StoreError> {
        self.write(|bucket| drop(bucket.objects.remove(name)))
    }

    fn list(&self, directory: &str) -> Result<Vec<String>, StoreError> {
        Ok(self.bucket().objects.keys().filter(|name| name.starts_with(directory)).cloned().collect())
    }

    fn remove_unfinished(&self) -> Result<(), StoreError> {
        Ok(())
    }

    fn now(&self) -> Timestamp {
        Timestamp::from_millis(self.bucket().now_ms)
    }

    fn random(&self) -> Result<[u8; 16], StoreError> {
        Ok(u128::from(self.draw()).to_le_bytes())
    }
}

fn row(seq: u64) -> Row {
    let id = EventId { log: LogId::default(), seq, class: Class::Logs, offset: 0 };
    let common = [None, Some("web".to_owned()), None, Some(format!("é {seq}")), None];
    Row { micros: seq.cast_signed() - 1_000, id, common, fields: "{}".to_owned() }
}

fn writer_of(rows: Vec<Row>) -> Result<FileWriter<Vec<u8>>, TableError> {
    let mut writer = FileWriter::new(Vec::new())?;
    rows.into_iter().try_for_each(|row| writer.push(row))?;
    Ok(writer)
}

fn upload(table: &Table, change: &mut Change, rows: Vec<Row>) -> Result<(), TableError> {
    table.upload(change, writer_of(rows)?).map(drop)
}

/// Prepares the export of the first block from `from` on that the writer believes to be missing.
fn export(table: &Table, from: u64) -> Result<Change, TableError> {
    let exported = table.snapshot().exported(&LogId::default());
    let seq = ranges::containing(&exported, from).map_or(from, |run| run.end);
    let mut change = table.begin();
    change.exported.entry(LogId::default()).or_default().push(seq..seq + 1);
    upload(table, &mut change, vec![row(seq)])?;
    Ok(change)
}

fn rows(table: &mut Table, files: &[DataFile]) -> Result<Option<Vec<Row>>, TableError> {
    let mut all = Vec::new();
    for file in files {
        let Some(rows) = table.read(file)? else { return Ok(None) };
        all.extend(rows.collect::<Result<Vec<Row>, _>>()?);
    }
    all.sort_by_key(|row| row.id);
    Ok(Some(all))
}

fn files(table: &Table) -> Vec<DataFile> {
    table.snapshot().files().cloned().collect()
}

fn merge(table: &mut Table) -> Result<Option<Change>, TableError> {
    let mut change = table.begin();
    change.removed = files(table).into_iter().take(3).collect();
    let Some(rows) = rows(table, &change.removed)?.filter(|rows| !rows.is_empty()) else { return Ok(None) };
    if change.removed.iter().any(DataFile::is_staged) {
        upload(table, &mut change, rows)?;
    } else {
        table.stage(&mut change, writer_of(rows)?)?;
    }
    Ok(Some(change))
}

/// A writer, with the change whose files it has uploaded.
type Writer = Option<(Table, Option<Change>)>;

fn step(memory: &Memory, writer: Writer, number: u8) -> Result<Writer, TableError> {
    let Some((mut table, prepared)) = writer else { return Ok(Some((memory.open(number)?, None))) };
    let prepared = match (prepared, memory.draw() % 8) {
        (_, 0) => return Ok(None),
        (Some(change), _) => table.commit(&change).map(|_| None)?,
        (None, 1) => table.sweep(Sweep::SparingReaders).map(|_| None)?,
        (None, 2) => table.sweep(Sweep::Thorough).map(|_| None)?,
        (None, 3 | 4) => merge(&mut table)?,
        (None, _) => Some(export(&table, memory.draw() % 3 * 4)?),
    };
    Ok(Some((table, prepared)))
}

#[test]
fn racing_and_crashing_writers_export_every_block_exactly_once() {
    for seed in 0..30 {
        let memory = Memory(Arc::new(Mutex::new(Bucket { seed: seed << 32, is_flaky: true, ..Bucket::default() })));
        let mut writers: [Writer; 3] = [None, None, None];
        for _ in 0..200 {
            let number = (memory.draw() % 3) as u8;
            let writer = &mut writers[usize::from(number)];
            *writer = match step(&memory, writer.take(), number) {
                Err(TableError::Store(_)) => None,
                other => other.unwrap_or_else(|error| panic!("seed {seed}: {error}")),
            };
        }
        memory.bucket().is_flaky = false;
        let mut table = memory.open(9).expect("readable");
        table.sweep(Sweep::Thorough).expect("writable");
        let files = files(&table);
        let expected: Vec<Row> = table.snapshot().exported(&LogId::default()).into_iter().flatten().map(row).collect();
        assert!(!expected.is_empty(), "seed {seed}");
        assert_eq!(rows(&mut table, &files).expect("every listed file exists"), Some(expected), "seed {seed}");
        let mut needed = Vec::from_iter(files.into_iter().flat_map(|file| file.sources.into_iter().chain([file.path])));
        needed.sort();
        assert_eq!(memory.data_files(), needed, "seed {seed}");
    }
}

#[test]
fn a_staged_file_stays_for_its_readers_after_it_has_moved() {
    let memory = Memory::default();
    let mut table = memory.open(1).expect("writable");
    assert_eq!(table.commit(&export(&table, 0).expect("writable")).expect("writable"), Outcome::Committed);
    let [source] = &files(&table)[..] else { panic!("there is one file") };
    // The first merge stages a file, and the second moves it.
    for _ in 0..2 {
        let change = merge(&mut table).expect("writable").expect("there is a file");
        assert_eq!(table.commit(&change).expect("writable"), Outcome::Committed);
        assert_eq!(memory.data_files().len(), 2);
    }
    assert!(!memory.data_files().contains(&source.path));

    // A writer that starts from a checkpoint knows of the grace too.
    for _ in 0..CHECKPOINT_EVERY {
        assert_eq!(table.commit(&table.begin()).expect("writable"), Outcome::Committed);
    }
    let mut other = memory.open(2).expect("readable");
    assert_eq!(other.sweep(Sweep::SparingReaders).expect("writable"), 0);
    memory.bucket().now_ms = Timestamp(0).plus(READER_GRACE).millis();
    assert_eq!(other.sweep(Sweep::SparingReaders).expect("writable"), 1);
}

#[test]
fn a_writer_that_slept_through_a_cleanup_of_the_log_deletes_nothing() {
    let memory = Memory::default();
    let mut busy = memory.open(1).expect("writable");
    assert_eq!(busy.commit(&export(&busy, 0).expect("writable")).expect("writable"), Outcome::Committed);
    let mut sleeper = memory.open(2).expect("readable");
    let late = merge(&mut sleeper).expect("writable").expect("there is a file");
    for _ in 0..VERSIONS_KEPT + 2 * CHECKPOINT_EVERY {
        assert_eq!(busy.commit(&busy.begin()).expect("writable"), Outcome::Committed);
    }
    assert!(!memory.bucket().objects.contains_key("_delta_log/00000000000000000002.json"));

    assert!(matches!(sleeper.commit(&late), Err(TableError::Contended)));
    let mut fresh = memory.open(3).expect("a checkpoint is enough");
    assert_eq!(fresh.snapshot(), busy.snapshot());
    assert_eq!(rows(&mut fresh, &files(&busy)).expect("readable"), Some(vec![row(0)]));
}

#[test]
fn a_removed_node_cannot_commit() {
    let memory = Memory::default();
    let [mut member, mut removed] = [1, 2].map(|writer| memory.open(writer).expect("writable"));
    let late = export(&removed, 0).expect("writable");
    let mut bar = member.begin();
    bar.barred.push(NodeId([2; 32]));
    assert_eq!(member.commit(&bar).expect("writable"), Outcome::Committed);
    assert!(matches!(removed.commit(&late), Err(TableError::Barred)));
    assert!(memory.data_files().is_empty());
}

#[test]
fn damage_and_unsafe_stores_are_reported() {
    let memory = Memory::default();
    let mut table = memory.open(1).expect("writable");
    assert_eq!(table.commit(&export(&table, 0).expect("writable")).expect("writable"), Outcome::Committed);
    let files = files(&table);
    memory.bucket().objects.get_mut(&files[0].path).expect("it exists")[9] ^= 1;
    assert!(matches!(rows(&mut table, &files), Err(TableError::Damaged(_))));
    memory.bucket().objects.remove(&files[0].path);
    assert!(matches!(rows(&mut table, &files), Err(TableError::Missing(_))));

    memory.bucket().ignores_conditions = true;
    assert!(matches!(memory.open(1), Err(TableError::Unconditional)));

    let foreign =
        r#"{"add":{"path":"x.parquet","partitionValues":{},"size":1,"modificationTime":1,"dataChange":true}}"#;
    memory.put("_delta_log/00000000000000000002.json", foreign.into()).expect("writable");
    assert!(matches!(table.refresh(), Err(TableError::Log(_))));

    memory.bucket().objects.clear();
    assert!(matches!(table.refresh(), Err(TableError::Missing(_))));
}
