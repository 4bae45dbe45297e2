//! Verifies that purged partitions contain no erased data, and that results match the log throughout.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use vigil_index::SourceError;
use vigil_index_tantivy::{PartitionName, Partitions, PurgeSource, Verify};
use vigil_model::{BlockRef, Class, RecordBuilder, Records, Timestamp, Value};

use crate::support::{TODAY, World, parse, texts};

/// A word that occurs nowhere else.
const SECRET: &str = "zanzibar7";
/// Index of the block that contains the word.
pub(crate) const PLACE: usize = 5;

/// Builds 50 records of one day. If `secret`, one has the word.
fn block(day: i64, secret: bool) -> Records {
    let mut records = Records::new();
    let mut builder = RecordBuilder::new();
    for n in 0..50 {
        builder.clear();
        builder.push("host", Value::Str(if secret && n == 7 { SECRET } else { ["web-01", "web-02"][n as usize % 2] }));
        records.push(&mut builder, Timestamp((TODAY - day) * Timestamp::DAY + n), false).expect("small");
    }
    records
}

fn world() -> World {
    let mut world = World::new();
    (0..12).for_each(|n| world.push(block(n % 3, n as usize == PLACE)));
    world
}

/// Removes the record from the log.
fn erase(world: &mut World) {
    world.replace(PLACE, world.blocks[PLACE].1.erase(&[7]));
}

fn stale() -> BTreeSet<PartitionName> {
    let day = PLACE as i64 % 3;
    let time = Timestamp((TODAY - day) * Timestamp::DAY + 7);
    BTreeSet::from([PartitionName::of(time, Timestamp(TODAY * Timestamp::DAY))])
}

fn check(world: &World, partitions: &Partitions) {
    for text in [SECRET, "*", "* | stats count() by host", "* | stats count()", "host:web-01 | stats count() as n"] {
        let query = parse(text);
        let found = world.by_reach(partitions, &query);
        let all = world.by_scan(&query);
        assert_eq!(texts(&found.rows), texts(&all.rows), "{text}");
        assert!(found.complete);
    }
}

fn replay(world: &World, partitions: &mut Partitions) -> usize {
    let mut read = 0;
    for local_seq in partitions.resume()..=world.local_seq() {
        let span = world.span(local_seq);
        if partitions.wants(local_seq, &[(span.first, span.last)]) {
            world.index(partitions, local_seq);
            read += 1;
        } else {
            partitions.skip(local_seq).expect("in order");
        }
    }
    partitions.commit().expect("the disk is sound");
    read
}

/// The log after the erasure. Tracks which blocks were read.
pub(crate) struct Log<'a> {
    world: &'a World,
    read: RefCell<BTreeSet<u64>>,
    is_damaged: bool,
}

impl Log<'_> {
    pub(crate) fn of(world: &World) -> Log<'_> {
        Log { world, read: RefCell::default(), is_damaged: false }
    }
}

impl PurgeSource for Log<'_> {
    fn is_stale(&self, block: BlockRef, _: Class) -> bool {
        block == self.world.blocks[PLACE].0
    }

    fn body(&self, block: BlockRef, _: Class) -> Result<Option<(Timestamp, Records)>, SourceError> {
        if self.is_damaged {
            return Err(SourceError::Corrupt("a checksum differs".to_owned()));
        }
        self.read.borrow_mut().insert(block.seq);
        Ok(Some((Timestamp(TODAY * Timestamp::DAY), self.world.blocks[block.seq as usize - 1].1.clone())))
    }
}

/// Whether a term dictionary of the stale partition has the word. A byte search would not find it there.
fn has_term(root: &Path) -> bool {
    has_word(&root.join(stale().first().expect("a sound partition").to_string()), SECRET)
}

/// Whether the dictionary of a partition has this word.
pub(crate) fn has_word(dir: &Path, word: &str) -> bool {
    if !dir.try_exists().expect("a readable directory") {
        return false;
    }
    let searcher =
        tantivy::Index::open_in_dir(dir).expect("a sound partition").reader().expect("a sound partition").searcher();
    let files = fs::read_dir(dir)
        .expect("a sound partition")
        .filter(|file| file.as_ref().expect("a sound partition").path().extension() == Some("term".as_ref()));
    assert_eq!(files.count(), searcher.segment_readers().len(), "no dictionary of a former segment is left");
    searcher.segment_readers().iter().any(|segment| {
        let terms = segment.inverted_index(tantivy::schema::Field::from_field_id(0)).expect("a sound partition");
        terms.terms().get(word).expect("a sound partition").is_some()
    })
}

#[test]
fn a_purge_reads_only_the_bodies_with_erased_events() {
    // The partition has blocks 3, 6, 9 and 12; the event is in 6. Each commit ends a segment.
    for commits in [&[][..], &[3], &[3, 6], &[3, 9]] {
        let dir = tempfile::tempdir().expect("a temporary directory");
        let mut world = world();
        let mut partitions = world.open(dir.path());
        for local_seq in 1..=12 {
            world.index(&mut partitions, local_seq);
            if commits.contains(&local_seq) {
                partitions.commit().expect("the disk is sound");
            }
        }
        partitions.commit().expect("the disk is sound");
        check(&world, &partitions);
        assert!(has_term(dir.path()), "else this test could not fail");

        erase(&mut world);
        let log = Log::of(&world);
        partitions.purge(&stale(), &log).expect("the disk is sound");
        assert_eq!(Vec::from_iter(log.read.into_inner()), [6]);
        assert_eq!(partitions.resume(), 13, "nothing is rebuilt");
        assert!(!has_term(dir.path()));
        check(&world, &partitions);

        world.push(block(PLACE as i64 % 3, false));
        world.catch_up(&mut partitions);
        partitions.close().expect("the disk is sound");
        let partitions = world.open(dir.path());
        assert_eq!(partitions.resume(), 14);
        check(&world, &partitions);
        assert!(!has_term(dir.path()));
    }
}

#[test]
fn a_partition_without_its_list_of_files_is_rebuilt() {
    let dir = tempfile::tempdir().expect("a temporary directory");
    let world = world();
    let mut partitions = world.open(dir.path());
    world.catch_up(&mut partitions);
    partitions.close().expect("the disk is sound");
    fs::remove_file(dir.path().join(stale().first().unwrap().to_string()).join(".managed.json")).expect("there");
    let mut partitions = world.open(dir.path());
    assert_eq!(replay(&world, &mut partitions), 4);
    check(&world, &partitions);
}

#[test]
fn a_partition_that_cannot_be_read_for_a_while_is_kept() {
    let dir = tempfile::tempdir().expect("a temporary directory");
    let world = world();
    let mut partitions = world.open(dir.path());
    world.catch_up(&mut partitions);
    partitions.close().expect("the disk is sound");
    let partition = dir.path().join(stale().first().unwrap().to_string());
    let mut files = fs::read_dir(&partition).unwrap().map(|file| file.unwrap().path());
    let terms = files.find(|file| file.extension() == Some("term".as_ref())).expect("a dictionary");
    for file in [partition.join("meta.json"), terms] {
        // A symlink to itself cannot be opened, not even by root.
        let aside = dir.path().join("aside");
        fs::rename(&file, &aside).unwrap();
        std::os::unix::fs::symlink(&file, &file).unwrap();
        let mut partitions = world.open_and(dir.path(), Verify::Later);
        let error = (0..3).find_map(|_| partitions.verify_next().err()).expect("it is reported");
        assert!(error.to_string().contains(partition.to_str().unwrap()), "{error}");
        check(&world, &partitions);
        drop(partitions);
        fs::rename(&aside, &file).expect("the partition is still there");
        assert_eq!(world.open(dir.path()).resume(), 13);
    }
}

#[test]
fn a_partition_that_cannot_be_purged_is_rebuilt() {
    let dir = tempfile::tempdir().expect("a temporary directory");
    let mut world = world();
    let mut partitions = world.open(dir.path());
    world.catch_up(&mut partitions);
    check(&world, &partitions);
    assert!(has_term(dir.path()), "else this test could not fail");

    // The partition's writer is open and has uncommitted documents.
    world.push(block(PLACE as i64 % 3, false));
    world.index(&mut partitions, 13);
    let before = partitions.snapshot();
    partitions.purge(&stale(), &Log { is_damaged: true, ..Log::of(&world) }).expect("the disk is sound");
    erase(&mut world);
    assert!(!has_term(dir.path()));
    check(&world, &partitions);
    assert_eq!(partitions.resume(), 1);
    assert_eq!(replay(&world, &mut partitions), 5, "blocks of other days are not read");
    assert!(partitions.snapshot().reach().is_whole());
    check(&world, &partitions);
    drop(before);
    partitions.close().expect("the disk is sound");

    let partitions = world.open(dir.path());
    assert_eq!(partitions.resume(), 14);
    check(&world, &partitions);
    assert!(!has_term(dir.path()));
}

#[test]
fn a_pending_partition_rebuild_happens_at_the_next_start() {
    let dir = tempfile::tempdir().expect("a temporary directory");
    let mut world = world();
    let mut partitions = world.open(dir.path());
    world.catch_up(&mut partitions);
    partitions.close().expect("the disk is sound");
    erase(&mut world);
    for verify in [Verify::Later, Verify::AtOnce] {
        let mut partitions = world.open_without(dir.path(), verify, stale());
        while partitions.verify_next().expect("the disk is sound") {}
        assert_eq!(partitions.resume(), 1);
        check(&world, &partitions);
        assert!(!has_term(dir.path()));
        assert_eq!(replay(&world, &mut partitions), 4);
        check(&world, &partitions);
        partitions.close().expect("the disk is sound");
    }
}

#[test]
fn partitions_that_are_not_there_cost_nothing() {
    let dir = tempfile::tempdir().expect("a temporary directory");
    let world = world();
    let mut partitions = world.open(dir.path());
    world.catch_up(&mut partitions);
    let other = PartitionName::of(Timestamp(0), Timestamp(0));
    partitions.purge(&BTreeSet::from([other]), &Log::of(&world)).expect("the disk is sound");
    assert_eq!(partitions.resume(), 13);
    check(&world, &partitions);
}
