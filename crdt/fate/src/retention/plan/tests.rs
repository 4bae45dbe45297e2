//! Tests the choice of bodies against a naive reference, on a real store and over several passes.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::rules::{KeepRule, Rules};
use proptest::prelude::*;
use vigil_crdt::memory::{MemoryDisk, MemoryStore};
use vigil_crdt::testing::Author;
use vigil_crdt::{Commit, Deletion, LogHead, LogStore};
use vigil_model::{Class, RecordBuilder, Records, Timestamp, Value};

use super::*;
use crate::retention::guards::Guards;
use crate::retention::survey::Survey;

/// One block: how many seconds before the log was written its only event is dated, and whether a rule keeps it.
#[derive(Clone, Copy, Debug)]
struct Block {
    age_s: i64,
    is_kept: bool,
}

/// Returns runs of equal blocks, so that whole segments are skipped. Negative ages are in the future.
fn blocks() -> impl Strategy<Value = Vec<Block>> {
    let age_s = prop::sample::select(vec![-900_000, 1_000, 2_000, 3_000]);
    let run = (age_s, prop::bool::weighted(0.3), prop::sample::select(vec![1, 1, 2, 270]));
    let expand = |(age_s, is_kept, count)| vec![Block { age_s, is_kept }; count];
    prop::collection::vec(run.prop_map(expand), 1..6).prop_map(|runs| runs.concat())
}

/// Stores the blocks, and returns the store and a time just after the last was sealed.
fn stored(blocks: &[Block]) -> (MemoryStore, Timestamp) {
    let store = MemoryStore::open(MemoryDisk::new()).expect("an empty store");
    let start = Author::new(1, 1).seal_all(vec![(Class::Logs, vigil_crdt::testing::records(0..1))]);
    let start = start.header.header.sealed.time();
    let mut author = Author::new(1, 1);
    let mut seal = |(block, local_seq): (&Block, u64)| {
        let mut records = Records::new();
        let mut fields = RecordBuilder::new();
        fields.push("keep", Value::Str(if block.is_kept { "yes" } else { "non" }));
        records.push(&mut fields, start.plus_millis(-block.age_s * 1_000), false).expect("small");
        author.seal_all(vec![(Class::Logs, records)]).pack(&store, local_seq)
    };
    let blocks = blocks.iter().zip(1..).map(&mut seal).collect();
    store.commit(&Commit { blocks, ..Commit::default() }, true).expect("healthy");
    (store, start)
}

fn guards(now: Timestamp) -> Guards {
    let keep = KeepRule { name: "k".to_owned(), filter: "keep:yes".to_owned(), age: Duration::from_secs(1 << 30) };
    Guards::new(&Rules { keep: vec![keep], ..Rules::default() }, &[], now)
}

fn head(store: &MemoryStore) -> LogHead {
    store.log_heads().remove(0)
}

fn left(store: &MemoryStore) -> BTreeSet<u64> {
    store.sequences(head(store).number, Class::Logs, 0, usize::MAX).expect("healthy").into_iter().collect()
}

fn delete(store: &MemoryStore, selection: &Selection) {
    store.retire(&head(store).log, Class::Logs, &selection.seqs, Deletion::Planned).expect("healthy");
}

fn expire(store: &MemoryStore, survey: &mut Survey, cutoff: Cutoff, now: Timestamp) -> Selection {
    let guards = guards(now);
    let head = head(store);
    let mut log = survey.open(store, &guards, &head, Class::Logs, None);
    let mut selection = expired(&mut log, cutoff, &[], GuardCheck::Full, &|| false);
    selection.spare_early(&log, cutoff, &[]);
    survey.close(log);
    selection
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(12))]

    #[test]
    fn exactly_the_expired_and_unprotected_bodies_are_deleted(blocks in blocks()) {
        let (store, start) = stored(&blocks);
        let mut survey = Survey::default();
        // The last pass is late enough for the events in the future, which age from their arrival.
        for limit_s in [2_500, 1_500, 500, -100_000] {
            let now = start.plus_millis((10 - limit_s) * 1_000);
            let selection = expire(&store, &mut survey, Cutoff::of(Duration::from_secs(10), now), now);
            let before = left(&store).len() as u64;
            delete(&store, &selection);
            let stays = |block: &Block| block.is_kept || block.age_s.max(0) < limit_s;
            let expected: BTreeSet<u64> = (0..).zip(&blocks).filter(|(_, block)| stays(block)).map(|(seq, _)| seq).collect();
            prop_assert_eq!(selection.amount.records, before - expected.len() as u64);
            let runs = expected.iter().filter(|seq| !expected.contains(&(**seq + 1))).count();
            prop_assert!(head(&store).dropped_seqs(Class::Logs).len() <= runs + 1, "adjoining ranges merge");
            prop_assert_eq!(left(&store), expected);
        }
    }

    #[test]
    fn a_size_limit_deletes_the_oldest_unprotected_bodies(blocks in blocks(), counts in [0u64..300, 0u64..300], until in 0u64..900) {
        let (store, now) = stored(&blocks);
        let mut survey = Survey::default();
        for count in counts {
            let guards = guards(now);
            let head = head(&store);
            let mut log = survey.open(&store, &guards, &head, Class::Logs, None);
            let total = log.total().0;
            let mut expected = left(&store);
            prop_assert_eq!(total.records, expected.len() as u64);
            let mut evictions = [Eviction::new(&mut log, &[], until)];
            evict_oldest(&mut evictions, count * (total.bytes / total.records.max(1)), &|| false);
            delete(&store, &evictions[0].selection);
            survey.close(log);
            let may_go = expected.iter().copied().filter(|seq| *seq < until && !blocks[*seq as usize].is_kept);
            let gone: Vec<u64> = may_go.take(count as usize).collect();
            expected.retain(|seq| !gone.contains(seq));
            prop_assert_eq!(left(&store), expected);
        }
    }
}

#[test]
fn an_expired_body_waits_only_for_one_that_expires_soon() {
    let block = |age_s| Block { age_s, is_kept: false };
    let (store, now) = stored(&[block(950), block(2_000), block(2_000), block(500), block(2_000)]);
    let selection = expire(&store, &mut Survey::default(), Cutoff::of(Duration::from_secs(1_000), now), now);
    assert_eq!(selection.seqs, std::slice::from_ref(&(4..5)));
}

#[test]
fn bodies_that_went_early_do_not_expire_with_an_older_one_after_them() {
    let block = |age_s| Block { age_s, is_kept: false };
    for (age_s, expected) in [(10, 2..3), (2_000, 0..3)] {
        let (store, now) = stored(&[block(age_s), block(2_000), block(2_000)]);
        store.retire(&head(&store).log, Class::Logs, std::slice::from_ref(&(0..2)), Deletion::Early).expect("healthy");
        let selection = expire(&store, &mut Survey::default(), Cutoff::of(Duration::from_secs(1_000), now), now);
        assert_eq!(selection.seqs, [expected]);
    }
}
