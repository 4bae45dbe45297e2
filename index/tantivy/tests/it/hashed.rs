//! Verifies searches for ids, which small bodies list by bucket and large ones hold in a Bloom filter.

use std::collections::BTreeSet;
use std::fs;
use std::sync::Arc;

use vigil_crdt::testing::ToyCipher;
use vigil_index::{BodyTerms, TermCollector};
use vigil_index_tantivy::{PartitionName, Partitions};
use vigil_model::{RecordBuilder, Records, Timestamp, Value};

use crate::purge::{Log, PLACE};
use crate::restart::partition_dirs;
use crate::support::{TODAY, World, holds, parse};

/// Numbers of ids in a body without and with a filter.
const SMALL: u64 = 40;
pub(crate) const LARGE: u64 = 400;
/// More than the ten segments that are merged.
const BODIES: u64 = 12;
const START: Timestamp = Timestamp(TODAY * Timestamp::DAY);

/// Returns the `n`th id of a body.
fn id(body: u64, n: u64) -> String {
    format!("{:016x}", (body * 1_000 + n + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15))
}

/// Returns a dictionary word that only this body has.
fn team(body: u64) -> String {
    format!("team{}", char::from(b'a' + body as u8))
}

/// Builds a body of today with an id in each record.
pub(crate) fn ids(body: u64, count: u64) -> Records {
    let mut records = Records::new();
    let mut builder = RecordBuilder::new();
    for n in 0..count {
        builder.clear();
        builder.push("team", Value::Str(&team(body)));
        builder.push("trace", Value::Str(&id(body, n)));
        records.push(&mut builder, Timestamp(START.0 + n as i64), false).expect("small");
    }
    records
}

fn terms(records: &Records) -> BodyTerms {
    let mut collector = TermCollector::default();
    collector.add(records.iter().flatten());
    collector.take()
}

/// Returns bytes of a body's filter. They are too random to compress, so a plain index stores them verbatim.
pub(crate) fn filter_part(records: &Records) -> Vec<u8> {
    terms(records).filter().expect("the body is large")[64..80].to_vec()
}

/// Bodies with even numbers have buckets, the others filters.
fn world(is_encrypted: bool) -> World {
    let mut world = World::new();
    if is_encrypted {
        world.cipher = Some(Arc::new(ToyCipher::default()));
    }
    for body in 0..BODIES {
        let records = ids(body, [SMALL, LARGE][body as usize % 2]);
        assert_eq!(terms(&records).filter().is_some(), body % 2 == 1);
        world.push(records);
    }
    world
}

/// Asserts that index and scan agree, and that few bodies are read in vain.
fn check(world: &World, partitions: &Partitions) {
    let mut searches = 0;
    let mut in_vain = 0;
    for (x, y) in (0..BODIES).flat_map(|body| [1, 2].map(|step| (body, (body + step) % BODIES))) {
        let [a, b, absent] = [id(x, y), id(y, x), id(x, LARGE + y)].map(|id| format!("\"{id}\""));
        let of_a = team(x);
        let of_b = team(y);
        for (text, bodies) in [
            (a.clone(), 1),
            (format!("trace:{a}"), 1),
            (absent.clone(), 0),
            (format!("{a} OR {b}"), 2),
            (format!("{absent} OR {of_b}"), 1),
            (format!("{a} AND {of_a}"), 1),
            (format!("{a} AND {of_b}"), 0),
            (format!("{a} AND {b}"), 0),
            (format!("({a} AND {of_a}) OR ({absent} AND {of_b})"), 1),
            (format!("({a} AND {of_b}) OR {b}"), 1),
            (format!("({a} OR {of_b}) AND ({b} OR {of_a})"), 2),
            (format!("{of_a} AND NOT {a}"), 1),
        ] {
            let query = parse(&format!("{text} | stats count() by team"));
            world.check(partitions, &query);
            let answer = world.by_index(partitions, &query);
            assert_eq!(answer.rows.len() as u64, bodies, "{text}");
            searches += 1;
            in_vain = in_vain + answer.stats.bodies_read - bodies;
        }
    }
    // Six filters with 1 % of false positives each. Without them, most searches would read five bodies in vain.
    assert!(in_vain < searches / 2, "{in_vain} bodies were read in vain in {searches} searches");
}

#[test]
fn an_id_is_found_in_few_bodies_before_and_after_a_merge() {
    for is_encrypted in [false, true] {
        let dir = tempfile::tempdir().expect("a temporary directory");
        let world = world(is_encrypted);
        let mut partitions = world.open(dir.path());
        for local_seq in 1..=BODIES {
            world.index(&mut partitions, local_seq);
            partitions.commit().expect("the disk is sound");
        }
        check(&world, &partitions);
        partitions.close().expect("the disk is sound");
        let meta = fs::read_to_string(partition_dirs(dir.path())[0].join("meta.json")).expect("a partition");
        assert!(meta.matches("segment_id").count() < BODIES as usize, "segments were merged");
        check(&world, &world.open(dir.path()));
    }
}

#[test]
fn a_purge_removes_erased_ids_from_a_filter() {
    // The body keeps a filter, or becomes small enough for buckets.
    for (is_encrypted, left) in [(false, 300), (false, SMALL), (true, 300)] {
        let dir = tempfile::tempdir().expect("a temporary directory");
        let mut world = world(is_encrypted);
        let mut partitions = world.open(dir.path());
        world.catch_up(&mut partitions);
        let old_filter = filter_part(&world.blocks[PLACE].1);
        assert_eq!(holds(dir.path(), &old_filter), !is_encrypted);

        world.replace(PLACE, world.blocks[PLACE].1.erase(&Vec::from_iter(left as u32..LARGE as u32)));
        let still_indexed = |partitions: &Partitions| {
            let query = |n| parse(&format!("{} \"{}\"", team(PLACE as u64), id(PLACE as u64, n)));
            (300..LARGE).map(|n| world.by_index(partitions, &query(n)).stats.bodies_read).sum::<u64>()
        };
        assert_eq!(still_indexed(&partitions), 100);
        let stale = BTreeSet::from([PartitionName::of(START, START)]);
        partitions.purge(&stale, &Log::of(&world)).expect("the disk is sound");
        assert_eq!(partitions.resume(), BODIES + 1, "nothing is rebuilt");
        assert!(still_indexed(&partitions) < 10, "only false positives remain");
        assert!(!holds(dir.path(), &old_filter));
        check(&world, &partitions);
    }
}
