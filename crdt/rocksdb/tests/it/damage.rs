//! Tests that corrupt bytes in the files of a closed store are reported, are never served and never cause a panic.

use std::fs;
use std::path::{Path, PathBuf};

use tempfile::TempDir;
use vigil_crdt::audit::{Damage, Part, Round, Serial};
use vigil_crdt::engine::{Engine, Op, Table};
use vigil_crdt::testing::{Author, TestBlock, queried_bytes, records, secret_records};
use vigil_crdt::{Commit, Deletion, LogStore, StoreError};
use vigil_crdt_rocksdb::{Options, RocksStore, verify_checksums, write_ahead_damage};
use vigil_model::{BodyRef, Class, ClassSet};

use crate::{directory, fill, fill_with, holds, open, options};

fn files(dir: &Path, ending: &str) -> Vec<PathBuf> {
    let all = fs::read_dir(dir).expect("readable").flatten().map(|file| file.path());
    let mut files: Vec<_> = all.filter(|path| path.extension().is_some_and(|is| is == ending)).collect();
    files.sort();
    files
}

fn copy_all(from: &Path, to: &Path) {
    for file in fs::read_dir(from).expect("readable").flatten() {
        fs::copy(file.path(), to.join(file.file_name())).expect("copied");
    }
}

fn filled(dir: &Path, flush: bool) -> Vec<TestBlock> {
    let store = open(dir);
    // The bodies fill several blocks of a file, which are damaged separately.
    let blocks = fill_with(&store, &mut Author::new(1, 1), 1..9, 32, secret_records);
    if flush {
        store.engine().flush().expect("room enough");
    }
    blocks
}

/// Asserts that every read is correct or fails with an error that gives the location. Returns the number of errors.
fn right_or_named(store: &RocksStore, blocks: &[TestBlock]) -> usize {
    let mut errors = 0;
    let Ok(entries) = store.local_seqs(1, usize::MAX) else { return 1 };
    for (entry, block) in entries.iter().zip(blocks) {
        match store.header(entry.block) {
            Ok(header) => assert_eq!(header.as_ref(), Some(&block.header)),
            Err(error) => errors += named(&error, block),
        }
        let (_, expected, seed) = &block.bodies[0];
        match store.body(entry.block, Class::Logs) {
            Ok(body) => assert_eq!(body.as_ref(), Some(&(seed.clone(), expected.clone()))),
            Err(error) => errors += named(&error, block),
        }
        match queried_bytes(store, BodyRef { block: entry.block, class: Class::Logs }) {
            Ok(bytes) => assert_eq!(bytes.as_deref(), Some(expected.bytes())),
            Err(error) => errors += named(&error, block),
        }
    }
    errors + store.recovered().cut.len()
}

fn named(error: &StoreError, block: &TestBlock) -> usize {
    match error {
        StoreError::Corrupt { log, seq, .. } => {
            assert_eq!((log, *seq), (&block.header.header.log.to_string(), block.header.header.seq));
        }
        other => assert!(other.to_string().contains(".sst"), "the file is named: {other}"),
    }
    1
}

/// Opens a copy of `dir` with one byte of `file` changed, and reads everything.
fn with_changed_byte(dir: &Path, file: &Path, at: usize, blocks: &[TestBlock]) -> usize {
    let copy = directory();
    copy_all(dir, copy.path());
    let target = copy.path().join(file.file_name().expect("a file"));
    let mut bytes = fs::read(&target).expect("readable");
    bytes[at] ^= 0x10;
    fs::write(&target, bytes).expect("writable");
    match RocksStore::open(copy.path(), &options()) {
        Ok(store) => right_or_named(&store, blocks),
        Err(error) => {
            assert!(error.to_string().len() > 20, "it says what is wrong: {error}");
            1
        }
    }
}

#[test]
fn changed_bytes_in_sorted_files_are_named_and_never_served() {
    let dir = directory();
    let blocks = filled(dir.path(), true);
    holds(&open(dir.path()), &blocks);
    let mut noticed = 0;
    for file in files(dir.path(), "sst") {
        let length = fs::metadata(&file).expect("there").len() as usize;
        for at in (0..12).map(|n| n * length / 12 + n) {
            noticed += with_changed_byte(dir.path(), &file, at.min(length - 1), &blocks);
        }
    }
    assert!(noticed > 0, "no change was noticed at all");
}

#[test]
fn changed_bytes_in_the_write_ahead_log_never_show_a_wrong_row() {
    let dir = directory();
    let blocks = filled(dir.path(), false);
    for file in files(dir.path(), "log") {
        let length = fs::metadata(&file).expect("there").len() as usize;
        for at in (0..10).map(|n| n * length / 10) {
            with_changed_byte(dir.path(), &file, at, &blocks);
        }
    }
}

#[test]
fn a_write_ahead_log_cut_anywhere_gives_a_whole_prefix() {
    let dir = directory();
    let blocks = filled(dir.path(), false);
    let [file] = &files(dir.path(), "log")[..] else { panic!("one write-ahead log") };
    let bytes = fs::read(file).expect("readable");
    for end in (0..9).map(|n| n * bytes.len() / 9) {
        let copy = directory();
        copy_all(dir.path(), copy.path());
        fs::write(copy.path().join(file.file_name().expect("a file")), &bytes[..end]).expect("writable");
        assert_eq!(write_ahead_damage(copy.path()), None, "a crash leaves such an end");
        let store = open(copy.path());
        let held = store.recovered().local_seq as usize;
        assert!(held < blocks.len() && store.recovered().cut.is_empty());
        holds(&store, &blocks[..held]);
        fill(&store, &mut Author::new(2, 2), held as u64 + 1, 2, 10);
    }
}

#[test]
fn every_flipped_bit_in_a_record_header_of_an_older_write_ahead_log_is_reported_and_the_store_opens() {
    let dir = directory();
    let blocks = filled(dir.path(), false);
    let [file] = &files(dir.path(), "log")[..] else { panic!("one write-ahead log") };
    let name = file.file_name().expect("a file");
    let bytes = fs::read(file).expect("readable");
    let second = 7 + usize::from(u16::from_le_bytes([bytes[4], bytes[5]]));
    // The high byte of the length, and the type.
    for (record, at, bit) in [0, second].into_iter().flat_map(|record| (0..16).map(move |n| (record, 5 + n / 8, n % 8)))
    {
        let copy = directory();
        let mut changed = bytes.clone();
        copy_all(dir.path(), copy.path());
        changed[record + at] ^= 1 << bit;
        fs::write(copy.path().join(name), changed).expect("writable");
        fs::write(copy.path().join("000099.log"), &bytes[..second]).expect("writable");
        let damage = write_ahead_damage(copy.path()).expect("it is found");
        assert!(damage.ends_with(&format!("{} is damaged at byte {record}", name.display())), "{damage}");
        let store = open(copy.path());
        holds(&store, &blocks[..store.recovered().local_seq as usize]);
    }
}

#[test]
fn zeros_at_the_end_of_a_write_ahead_log_are_reported() {
    let dir = directory();
    let store = open(dir.path());
    let mut author = Author::new(1, 1);
    let [file] = &files(dir.path(), "log")[..] else { panic!("one write-ahead log") };
    let [first_end, second_end, _] = [1, 2, 3].map(|local_seq| {
        fill(&store, &mut author, local_seq, 1, 1);
        fs::metadata(file).expect("there").len() as usize
    });
    drop(store);
    let mut older = fs::read(file).expect("readable");
    let newer = older.split_off(second_end);
    older[first_end..].fill(0);
    fs::write(file, older).expect("writable");
    // What an interrupted recovery and a power failure leave behind.
    for without_rows in [&newer[..19], &[0; 100]] {
        fs::write(dir.path().join("000099.log"), without_rows).expect("writable");
        let damage = write_ahead_damage(dir.path()).expect("the disk may as well have lost acknowledged rows");
        assert!(damage.ends_with(&format!("is damaged at byte {first_end}")), "{damage}");
    }
    fs::write(dir.path().join("000099.log"), newer).expect("writable");
    let store = open(dir.path());
    let damage = store.engine().write_ahead_damage().expect("it is found");
    assert!(damage.ends_with(&format!("is damaged at byte {first_end}")), "{damage}");
    assert_eq!((store.recovered().local_seq, store.recovered().cut), (1, Vec::new()));
}

#[test]
fn other_files_in_the_directory_are_left_alone() {
    let dir = directory();
    let blocks = filled(dir.path(), false);
    let file = dir.path().join("vigil.log");
    let text = "the node has started\n".repeat(10);
    fs::write(&file, &text).expect("writable");
    fs::write(dir.path().join("old.sst"), &text).expect("writable");
    let store = open(dir.path());
    assert_eq!(store.engine().write_ahead_damage(), None);
    holds(&store, &blocks);
    store.purge_class(Class::Logs).expect("no obsolete file remains");
    assert_eq!(fs::read_to_string(file).expect("readable"), text);
}

/// Runs an audit to completion and returns the damage that it reports.
fn walk(store: &RocksStore) -> Vec<Damage> {
    let mut round = Round::begin(store, None);
    while round.step(store, &Serial).expect("one damaged block is no failure of the store") {}
    assert_eq!(round.report().done(), round.report().total);
    round.report().damages.clone()
}

/// False for corruption in file metadata, where RocksDB rejects the whole file.
fn is_about_rows(error: &StoreError) -> bool {
    !["Properties", "properties", "Footer", "MetaIndex", "block_type = Index"]
        .iter()
        .any(|word| error.to_string().contains(word))
}

/// Yields copies of the store, each with one of `places` evenly spaced bytes of the file `of` changed.
fn changed(dir: &Path, of: &Path, places: usize) -> impl Iterator<Item = (TempDir, usize)> {
    let bytes = fs::read(of).expect("readable");
    (0..places).map(move |n| n * bytes.len() / places).map({
        let dir = dir.to_owned();
        let of = of.to_owned();
        move |at| {
            let copy = directory();
            copy_all(&dir, copy.path());
            let mut bytes = fs::read(&of).expect("readable");
            bytes[at] ^= 0x10;
            fs::write(copy.path().join(of.file_name().expect("a file")), bytes).expect("writable");
            (copy, at)
        }
    })
}

#[test]
fn a_changed_byte_in_any_table_is_found_by_an_audit_and_repaired_by_backfills() {
    let dir = directory();
    let store = open(dir.path());
    let blocks = fill(&store, &mut Author::new(1, 1), 1, 120, 30);
    store.engine().flush().expect("room enough");
    drop(store);
    let mut opened = 0;
    let mut healed = 0;
    for file in files(dir.path(), "sst") {
        for (copy, at) in changed(dir.path(), &file, 12) {
            let store = match RocksStore::open(copy.path(), &options()) {
                Ok(store) => store,
                Err(error) => {
                    assert!(!is_about_rows(&error), "{} at {at}: {error}", file.display());
                    continue;
                }
            };
            opened += 1;
            assert!(store.recovered().cut.is_empty(), "{} at {at}: nothing was torn", file.display());
            let damages = walk(&store);
            healed += usize::from(!damages.is_empty() && heal(&store, &damages, &blocks));
        }
    }
    assert!(opened > 20 && healed > 8, "{opened} opened, {healed} healed");
}

/// Replaces the damaged parts with what a peer would send. Returns whether all can be repaired.
fn heal(store: &RocksStore, damages: &[Damage], blocks: &[TestBlock]) -> bool {
    let local_seqs = damages.iter().filter_map(|damage| match damage.part {
        Part::LocalSeq(local_seq) => Some(local_seq),
        _ => None,
    });
    let local_seqs = local_seqs.collect::<Vec<_>>();
    store.repair_local_seqs(&local_seqs).expect("room enough");
    let bodies = damages.iter().filter(|damage| matches!(damage.part, Part::Body(_)));
    let backfills = bodies.zip(store.last_local_seq() + 1..);
    let backfills = backfills
        .map(|(damage, local_seq)| blocks[damage.seq as usize].backfill(store, local_seq, ClassSet::ALL))
        .collect();
    store.commit(&Commit { backfills, ..Commit::default() }, true).expect("room enough");
    let left = walk(store);
    assert!(left.iter().all(|damage| damage.part == Part::Header), "{left:?}");
    left.is_empty()
}

/// Returns the paths and contents of all files.
fn contents(dir: &Path) -> Vec<(PathBuf, Vec<u8>)> {
    let mut all: Vec<_> = fs::read_dir(dir).expect("readable").flatten().map(|file| file.path()).collect();
    all.sort();
    all.into_iter().map(|path| (path.clone(), fs::read(path).expect("readable"))).collect()
}

#[test]
fn a_read_only_store_names_its_own_damaged_files() {
    for (ending, flush) in [("sst", true), ("log", false)] {
        let dir = directory();
        filled(dir.path(), flush);
        let file = files(dir.path(), ending).into_iter().max_by_key(|file| fs::metadata(file).expect("there").len());
        let file = file.expect("a file");
        let mut bytes = fs::read(&file).expect("readable");
        let at = bytes.len() / 4;
        bytes[at] ^= 0x10;
        fs::write(&file, bytes).expect("writable");
        let store = RocksStore::open_apart(dir.path(), &options()).expect("the metadata is intact");
        let reported = format!("{:?} {:?}", store.engine().write_ahead_damage(), walk(&store));
        assert!(reported.contains(&*file.to_string_lossy()), "{reported}");
    }
}

#[test]
fn a_read_only_store_is_complete_and_stays_unchanged() {
    let dir = directory();
    let store = open(dir.path());
    let mut author = Author::new(1, 1);
    let mut blocks = fill(&store, &mut author, 1, 20, 30);
    store.engine().flush().expect("room enough");
    blocks.extend(fill(&store, &mut author, 21, 20, 30));
    assert!(matches!(RocksStore::open_apart(dir.path(), &options()), Err(StoreError::InUse(_)) | Ok(_)));
    drop(store);
    let before = contents(dir.path());
    let apart = RocksStore::open_apart(dir.path(), &options()).expect("nobody has it open");
    holds(&apart, &blocks);
    assert!(walk(&apart).is_empty());
    drop(apart);
    assert_eq!(contents(dir.path()), before);
    holds(&open(dir.path()), &blocks);
    let nowhere = RocksStore::open_apart(dir.path().join("nothing"), &options()).err().expect("no store");
    assert!(nowhere.to_string().contains("holds no store"), "{nowhere}");
}

#[test]
fn a_damaged_file_that_is_merged_does_not_end_writing() {
    let dir = directory();
    let store = open(dir.path());
    let mut author = Author::new(1, 1);
    let mut blocks = Vec::new();
    for n in 0..3 {
        blocks.extend(fill(&store, &mut author, n * 20 + 1, 20, 300));
        store.engine().flush().expect("room enough");
    }
    drop(store);
    let largest = files(dir.path(), "sst").into_iter().max_by_key(|file| fs::metadata(file).expect("there").len());
    let largest = largest.expect("there are files");
    let mut bytes = fs::read(&largest).expect("readable");
    let middle = bytes.len() / 2;
    bytes[middle] ^= 0x10;
    fs::write(&largest, bytes).expect("writable");
    let store = open(dir.path());
    for _ in 0..8 {
        let from = store.last_local_seq() + 1;
        let block = author.draft(vec![(Class::Logs, records(0..300))]);
        let written = store.commit(&Commit { blocks: vec![block.pack(&store, from)], ..Commit::default() }, true);
        if written.is_ok() {
            author.seal(Class::Logs, &records(0..300));
        }
        let _ = store.engine().flush();
        std::thread::sleep(std::time::Duration::from_millis(100));
    }
    let from = store.last_local_seq() + 1;
    assert!(from > 62, "most were written: {from}");
    fill(&store, &mut author, from, 3, 30);
    assert!(!walk(&store).is_empty(), "the damage is named still");
}

#[test]
fn a_damaged_file_of_superseded_rows_is_found_and_never_keeps_the_store_from_opening() {
    let dir = directory();
    let mut author = Author::new(1, 1);
    let store = open(dir.path());
    let mut blocks = fill(&store, &mut author, 1, 2, 3);
    store.engine().flush().expect("room enough");
    let is_frontier = |file: &PathBuf| fs::read(file).expect("readable").windows(8).any(|name| name == b"frontier");
    let file = files(dir.path(), "sst").into_iter().find(is_frontier).expect("the heads were flushed");
    blocks.extend(fill(&store, &mut author, 3, 2, 3));
    drop(store);
    let mut bytes = fs::read(&file).expect("readable");
    bytes[30] ^= 0x10;
    fs::write(&file, bytes).expect("writable");

    let apart = RocksStore::open_apart(dir.path(), &options()).expect("the metadata is intact");
    assert!(walk(&apart).is_empty());
    let name = file.to_string_lossy();
    assert!(apart.engine().verify_checksums().is_err_and(|error| error.why.contains(&*name)));
    drop(apart);
    let mut warnings = 0;
    for _ in 0..30 {
        let store = open(dir.path());
        holds(&store, &blocks);
        // Gives the compaction that opening may have started time to fail.
        std::thread::sleep(std::time::Duration::from_millis(100));
        let block = author.draft(vec![(Class::Logs, records(0..3))]);
        let commit = Commit { blocks: vec![block.pack(&store, store.last_local_seq() + 1)], ..Commit::default() };
        if store.commit(&commit, true).is_ok() {
            blocks.push(author.seal(Class::Logs, &records(0..3)));
        }
        warnings += usize::from(store.engine().compaction_damage().is_some_and(|damage| damage.contains(&*name)));
        // RocksDB sleeps for a second after each failed compaction.
        if warnings == 3 {
            break;
        }
    }
    assert!(warnings > 0, "no compaction read the file");

    // Erasure and retention compact even then, and need the store back when the disk is full.
    let full = RocksStore::open(dir.path(), &Options { max_disk: Some(1), ..options() }).expect("it opens");
    let engine = full.engine();
    let write = || engine.write(&[Op::delete(Table::Meta, b"absent")], false);
    for _ in 0..2 {
        assert!(write().and_then(|()| engine.purge(Table::Frontier, vec![vec![0]..vec![0xff]])).is_err());
        assert!(write().is_err());
        assert!(engine.heal().expect("reopening needs no space"));
    }
}

#[test]
fn retention_goes_on_after_its_compaction_has_met_damage() {
    let dir = directory();
    let log = filled(dir.path(), true)[0].header.header.log;
    let size = |file: &PathBuf| fs::metadata(file).expect("there").len();
    let bodies = files(dir.path(), "sst").into_iter().max_by_key(size).expect("the bodies were flushed");
    let mut bytes = fs::read(&bodies).expect("readable");
    let middle = bytes.len() / 2;
    bytes[middle] ^= 0x10;
    fs::write(&bodies, bytes).expect("writable");

    let store = open(dir.path());
    let retire = |seqs| store.retire(&log, Class::Logs, &[seqs], Deletion::Planned);
    retire(0..1).expect("it reads no damaged row");
    let reclaimed = store.reclaim(&log, Class::Logs, 0..1);
    retire(1..8).expect("the store is reopened first");
    assert!(reclaimed.is_err() && store.engine().compaction_damage().is_some());
}

#[test]
fn a_store_opens_although_a_write_ahead_log_after_a_flush_is_damaged() {
    let dir = directory();
    let store = open(dir.path());
    // More bodies than fit in one memtable, and far less header data.
    let blocks = fill_with(&store, &mut Author::new(1, 1), 1..401, 44, secret_records);
    drop(store);
    assert!(!files(dir.path(), "sst").is_empty());
    assert_eq!((write_ahead_damage(dir.path()), verify_checksums(dir.path())), (None, Ok(())));
    let oldest = &files(dir.path(), "log")[0];
    for (copy, _) in changed(dir.path(), oldest, 3) {
        assert!(write_ahead_damage(copy.path()).is_some());
        let store = open(copy.path());
        let held = store.recovered().local_seq as usize;
        assert!(held > 0);
        holds(&store, &blocks[..held]);
    }
}

#[test]
fn a_missing_file_is_not_taken_for_a_lock() {
    let place = directory();
    let dir = place.path().join("block-store");
    filled(&dir, true);
    let manifest = fs::read_to_string(dir.join("CURRENT")).expect("readable");
    fs::remove_file(dir.join(manifest.trim())).expect("there");
    let error = RocksStore::open(&dir, &options()).err().expect("refused");
    assert!(matches!(&error, StoreError::Damaged(why) if why.contains(manifest.trim())), "{error}");
}

#[test]
fn a_store_without_current_is_left_untouched() {
    let dir = directory();
    let blocks = filled(dir.path(), true);
    let current = dir.path().join("CURRENT");
    let manifest = fs::read(&current).expect("readable");
    fs::remove_file(&current).expect("there");
    for _ in 0..2 {
        let error = RocksStore::open(dir.path(), &options()).err().expect("refused");
        assert!(error.to_string().contains("CURRENT is missing"), "{error}");
    }
    fs::write(current, manifest).expect("writable");
    holds(&open(dir.path()), &blocks);
}
