//! Verifies that results match the log while a partition is being verified or rebuilt.

use std::fs;
use std::path::Path;

use vigil_index_tantivy::{Partitions, Verify};
use vigil_model::{RecordBuilder, Records, Timestamp, Value};

use crate::restart::partition_dirs;
use crate::support::{TODAY, World, parse, texts};

/// Number of days in the test data, one partition each.
const DAYS: i64 = 4;

/// Builds records around midnight, half of them on the previous day.
fn block(day: i64, seq: i64) -> Records {
    let mut records = Records::new();
    let mut builder = RecordBuilder::new();
    for n in 0..100 {
        builder.clear();
        builder.push("message", Value::Str(&format!("request {n} of {seq}")));
        builder.push("host", Value::Str(["web-01", "web-02"][n as usize % 2]));
        let time = (TODAY - day) * Timestamp::DAY + (n - 50) * 1_000 + seq;
        records.push(&mut builder, Timestamp(time), false).expect("small");
    }
    records
}

/// Builds blocks for each day in turn. If `odd`, some have rows from the distant past.
fn world(blocks: i64, odd: bool) -> World {
    let mut world = World::new();
    for seq in 0..blocks {
        world.push(block(if odd && seq % 4 == 1 { 9_000 } else { seq % DAYS }, seq));
    }
    world
}

fn check(world: &World, partitions: &Partitions) {
    for text in ["*", "request 17", "host:web-01 | stats count() as n", "* | stats count()"] {
        let query = parse(text);
        let found = world.by_reach(partitions, &query);
        let all = world.by_scan(&query);
        assert_eq!(texts(&found.rows), texts(&all.rows), "{text}");
        assert!(found.complete);
    }
    let cautious = world.by_index(partitions, &parse("request"));
    assert_eq!(texts(&cautious.rows), texts(&world.by_scan(&parse("request")).rows), "whoever asks without reach");
}

/// Adds the needed blocks up to `to`. Returns the number skipped.
fn replay(world: &World, partitions: &mut Partitions, to: u64) -> u64 {
    let mut skipped = 0;
    for local_seq in partitions.resume()..=to {
        let span = world.span(local_seq);
        if partitions.wants(local_seq, &[(span.first, span.last)]) {
            world.index(partitions, local_seq);
        } else {
            partitions.skip(local_seq).expect("in order");
            skipped += 1;
        }
    }
    partitions.commit().expect("the disk is sound");
    skipped
}

fn damage(partition: &Path) {
    let files = fs::read_dir(partition).expect("a partition").map(|entry| entry.expect("an entry").path());
    let file = files.into_iter().find(|path| path.extension().is_some_and(|end| end == "idx")).expect("a file");
    let mut bytes = fs::read(&file).expect("readable");
    bytes[10] ^= 0x40;
    fs::write(&file, bytes).expect("writable");
}

/// Damages partition `which` of a complete index and checks every step of its rebuild, with a crash after `crash`
/// blocks. Returns the number of blocks that were not reread.
fn rebuilt_after(world: &mut World, which: usize, harm: fn(&Path), crash: u64) -> u64 {
    let dir = tempfile::tempdir().expect("a temporary directory");
    let mut partitions = world.open(dir.path());
    let blocks = world.local_seq();
    replay(world, &mut partitions, blocks);
    partitions.close().expect("the disk is sound");
    harm(&partition_dirs(dir.path())[which]);

    let mut partitions = world.open_and(dir.path(), Verify::Later);
    check(world, &partitions);
    while partitions.verify_next().expect("the disk is sound") {
        check(world, &partitions);
    }
    assert_eq!(partitions.resume(), 1);
    let mut skipped = replay(world, &mut partitions, crash);
    check(world, &partitions);
    drop(partitions);

    // New blocks arrived before the crash and were not yet indexed.
    (0..3).for_each(|seq| world.push(block(seq % DAYS, 100 + seq)));
    let mut partitions = world.open_and(dir.path(), Verify::Later);
    while partitions.verify_next().expect("the disk is sound") {}
    assert_eq!(partitions.resume(), crash + 1, "a rebuild goes on where it was");
    check(world, &partitions);
    let all = world.local_seq();
    skipped += replay(world, &mut partitions, all);
    assert!(partitions.snapshot().reach().is_whole());
    check(world, &partitions);
    partitions.close().expect("the disk is sound");
    let partitions = world.open(dir.path());
    assert_eq!(partitions.resume(), all + 1);
    check(world, &partitions);
    skipped
}

#[test]
fn answers_are_exact_while_a_damaged_partition_is_rebuilt() {
    for which in [0, 2, 4] {
        let skipped = rebuilt_after(&mut world(24, false), which, damage, 9);
        assert!(skipped >= 12, "blocks of other days are not read: {skipped}");
    }
}

#[test]
fn answers_are_exact_while_a_deleted_partition_is_rebuilt() {
    let delete = |partition: &Path| fs::remove_dir_all(partition).expect("there");
    rebuilt_after(&mut world(24, false), 1, delete, 9);
}

#[test]
fn answers_are_exact_while_the_partition_of_odd_times_is_rebuilt() {
    let mut world = world(24, true);
    let dir = tempfile::tempdir().expect("a temporary directory");
    replay(&world, &mut world.open(dir.path()), 24);
    let odd = partition_dirs(dir.path()).iter().position(|dir| dir.ends_with("odd")).expect("some rows are odd");
    assert_eq!(rebuilt_after(&mut world, odd, damage, 9), 0, "any block may have odd rows");
    rebuilt_after(&mut world, 0, damage, 5);
}

#[test]
fn answers_are_exact_while_all_is_rebuilt() {
    let mut world = world(12, true);
    let dir = tempfile::tempdir().expect("a temporary directory");
    let mut partitions = world.open(dir.path());
    for to in [1, 5, 12] {
        check(&world, &partitions);
        replay(&world, &mut partitions, to);
    }
    check(&world, &partitions);
    world.push(block(0, 99));
    check(&world, &partitions);
}
