//! Verifies recovery from the log after a crash, a deleted partition or a damaged file.

use std::fs;
use std::path::Path;

use vigil_index::Postings;
use vigil_model::{RecordBuilder, Records, Timestamp, Value};

use crate::support::{TODAY, World, parse, texts};

/// A block of `count` records, spread over `days` days back from today.
pub(crate) fn block(count: usize, days: i64) -> Records {
    let mut records = Records::new();
    let mut builder = RecordBuilder::new();
    for n in 0..count {
        builder.clear();
        builder.push("message", Value::Str(&format!("request {n} done")));
        builder.push("host", Value::Str(["web-01", "web-02"][n % 2]));
        let day = TODAY - n as i64 % days;
        records.push(&mut builder, Timestamp(day * Timestamp::DAY + n as i64), false).expect("small");
    }
    records
}

/// A world of `blocks` blocks over some days.
fn world(blocks: usize, days: i64) -> World {
    let mut world = World::new();
    (0..blocks).for_each(|_| world.push(block(200, days)));
    world
}

fn check(world: &World, partitions: &vigil_index_tantivy::Partitions) {
    for text in
        ["*", "request", "host:web-01 | stats count() as n", "17", "* | stats count() by host", "* | stats count()"]
    {
        let query = parse(text);
        assert_eq!(texts(&world.by_index(partitions, &query).rows), texts(&world.by_scan(&query).rows), "{text}");
    }
}

#[test]
fn many_days_at_once_need_few_writers() {
    let dir = tempfile::tempdir().expect("a temporary directory");
    let world = world(4, 25);
    let mut partitions = world.open(dir.path());
    world.catch_up(&mut partitions);
    assert_eq!(partitions.snapshot().partition_count(), 25);
    check(&world, &partitions);
    partitions.close().expect("the disk is sound");
    check(&world, &world.open(dir.path()));
}

#[test]
fn a_snapshot_is_stable_while_indexing_continues() {
    let dir = tempfile::tempdir().expect("a temporary directory");
    let mut world = world(1, 2);
    let mut partitions = world.open(dir.path());
    world.catch_up(&mut partitions);
    let before = partitions.snapshot();
    world.push(block(200, 2));
    world.catch_up(&mut partitions);
    let count = |snapshot: &vigil_index_tantivy::PartitionSnapshot| {
        let all = vigil_query::TimeRange::ALL;
        let postings = snapshot.postings(&vigil_index::Prune::All, vigil_model::Class::Logs, &all);
        postings.expect("the disk is sound").iter().map(|posting| posting.rows).sum::<u32>()
    };
    assert_eq!((before.local_seq(), count(&before)), (1, 200));
    assert_eq!((partitions.snapshot().local_seq(), count(&partitions.snapshot())), (2, 400));
}

#[test]
fn a_crash_between_the_commits_of_two_partitions_doubles_nothing() {
    let dir = tempfile::tempdir().expect("a temporary directory");
    let world = world(3, 6);
    for commits in 0..7 {
        let copy = tempfile::tempdir().expect("a temporary directory");
        let mut partitions = world.open(copy.path());
        world.index(&mut partitions, 1);
        partitions.commit().expect("the disk is sound");
        world.index(&mut partitions, 2);
        partitions.commit_some(commits).expect("the disk is sound");
        drop(partitions);
        let mut partitions = world.open(copy.path());
        assert_eq!(partitions.resume(), 2, "progress is written after the last partition");
        check(&world, &partitions);
        world.catch_up(&mut partitions);
        check(&world, &partitions);
    }
    drop(dir);
}

/// Indexes everything, applies `harm` to the closed index and reopens it.
fn after(world: &World, harm: impl FnOnce(&Path)) -> u64 {
    let dir = tempfile::tempdir().expect("a temporary directory");
    let mut partitions = world.open(dir.path());
    world.catch_up(&mut partitions);
    partitions.close().expect("the disk is sound");
    harm(dir.path());
    let mut partitions = world.open(dir.path());
    let resume = partitions.resume();
    check(world, &partitions);
    world.catch_up(&mut partitions);
    check(world, &partitions);
    resume
}

pub(crate) fn partition_dirs(root: &Path) -> Vec<std::path::PathBuf> {
    let entries = fs::read_dir(root).expect("the index").map(|entry| entry.expect("an entry").path());
    let mut dirs: Vec<_> = entries.filter(|path| path.is_dir()).collect();
    dirs.sort();
    dirs
}

#[test]
fn missing_parts_are_indexed_again() {
    let world = world(3, 4);
    assert_eq!(after(&world, |_| {}), 4);
    assert_eq!(after(&world, |root| fs::remove_dir_all(root).expect("there")), 1);
    assert_eq!(after(&world, |root| fs::remove_dir_all(&partition_dirs(root)[1]).expect("there")), 1);
    assert_eq!(after(&world, |root| fs::remove_file(root.join("progress")).expect("there")), 1);
    assert_eq!(after(&world, |root| fs::write(root.join("progress"), "vigil index 0\n").expect("there")), 1);
    assert_eq!(after(&world, |root| fs::remove_file(partition_dirs(root)[0].join("meta.json")).expect("there")), 1);
}

#[test]
fn damaged_files_are_noticed() {
    let world = world(3, 4);
    for extension in ["term", "idx", "fast"] {
        let resume = after(&world, |root| {
            let entries = fs::read_dir(&partition_dirs(root)[2])
                .expect("a partition")
                .map(|entry| entry.expect("an entry").path());
            let file =
                entries.into_iter().find(|path| path.extension().is_some_and(|end| end == extension)).expect("a file");
            let mut bytes = fs::read(&file).expect("readable");
            bytes[10] ^= 0x40;
            fs::write(&file, bytes).expect("writable");
        });
        assert_eq!(resume, 1, "{extension}");
    }
}

#[test]
fn an_index_ahead_of_its_log_is_rebuilt() {
    let dir = tempfile::tempdir().expect("a temporary directory");
    let long = world(5, 3);
    let mut partitions = long.open(dir.path());
    assert_eq!(partitions.was_ahead(), None, "there was no index");
    long.catch_up(&mut partitions);
    partitions.close().expect("the disk is sound");
    let short = world(2, 3);
    let mut partitions = short.open(dir.path());
    assert_eq!((partitions.resume(), partitions.was_ahead()), (1, Some(5)));
    short.catch_up(&mut partitions);
    check(&short, &partitions);
    partitions.close().expect("the disk is sound");
    assert_eq!(short.open(dir.path()).was_ahead(), None, "it was rebuilt");
    assert_eq!(world(3, 3).open(dir.path()).was_ahead(), None, "an index may be behind");
}

#[test]
fn blocks_come_in_order() {
    let dir = tempfile::tempdir().expect("a temporary directory");
    let world = world(2, 1);
    let mut partitions = world.open(dir.path());
    world.index(&mut partitions, 2);
    let error = partitions.add(world.blocks[0].0, 1, Timestamp(0), &[]).expect_err("it came before");
    assert_eq!(error.to_string(), "block with local sequence number 1 came after 2; blocks must be indexed in order");
    world_is_usable(&world, &mut partitions);
}

fn world_is_usable(world: &World, partitions: &mut vigil_index_tantivy::Partitions) {
    assert_eq!(partitions.commit().expect("an order error changes nothing"), 2);
    assert_eq!(partitions.snapshot().local_seq(), world.local_seq());
}
