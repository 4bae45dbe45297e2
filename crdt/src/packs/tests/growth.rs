//! Tests that small packs grow into large ones, and that these are split as exactly as the others.

use super::*;
use crate::packs::split::PreparedSplit;
use crate::stored::RawCodec;

/// Merges after every few blocks, like a quiet node. Returns how many bodies were written into packs.
fn trickle(stores: &Stores, blocks: &[TestBlock], per_pass: usize) -> usize {
    let mut written = 0;
    for blocks in blocks.chunks(per_pass) {
        stores.append(blocks);
        merge_all(&stores.merged);
        written +=
            pack_members(&stores.merged, BodyRef { block: at(blocks[0].header.header.seq), class: Class::Logs }).len();
    }
    written
}

#[test]
fn a_quiet_log_ends_in_few_packs_and_is_rewritten_only_a_few_times() {
    let stores = Stores::with(&[]);
    let written = trickle(&stores, &sealed(700), 5);
    let packs = stores.packs();
    assert!(packs.len() <= 12 && packs[0].len() > 256, "{packs:?}");
    assert!(written <= 4 * 700, "{written}");
    stores.reopen().assert_same_reads();
}

#[test]
fn no_pack_grows_across_an_erased_a_missing_or_a_damaged_body() {
    let blocks = sealed(40);
    let stores = Stores::with(&[]);
    trickle(&stores, &blocks[..6], 2);
    stores.erase(5, 0);
    trickle(&stores, &blocks[6..18], 12);
    stores.both(|store| commit(store, &blocks[18], ClassSet::NONE));
    trickle(&stores, &blocks[19..21], 2);
    stores.assert_same_reads();
    assert_eq!(stores.copies_of(5, 0), 0);
    assert_eq!(stores.packs()[3..], [vec![5], Vec::from_iter(6..18), vec![19, 20]]);
    flip(&stores.merged, LOGS, &rows::block_key(at(20)), |length| length - 1, 1);
    assert_eq!(trickle(&stores, &blocks[21..], 19), 19);
}

#[test]
fn far_members_carry_fragments_and_are_erased_and_repaired() {
    let mut author = Author::new(1, 1);
    let seal = |seq: u64| match seq {
        0 | 300.. => author.seal(Class::Logs, &secret_records(seq * SIZE..(seq + 1) * SIZE)),
        _ => author.seal(Class::Control, &records(0..1)),
    };
    let blocks: Vec<TestBlock> = (0..303).map(seal).collect();
    for damaged in [None, Some(0), Some(300)] {
        let stores = Stores::with(&blocks);
        merge_all(&stores.merged);
        assert_eq!(stores.packs(), [[0, 300, 301, 302]]);
        if let Some(seq) = damaged {
            flip(&stores.merged, LOGS, &rows::block_key(at(seq)), |_| 20, 1);
            [302, 0, 301, 300].into_iter().for_each(|seq| stores.both(|store| backfill(store, &blocks[seq])));
        }
        stores.erase(302, 3);
        assert_eq!((stores.copies_of(302, 3), stores.copies_of(302, 4)), (0, 1));
        stores.reopen().assert_same_reads();
    }
}

#[test]
fn a_split_that_was_prepared_before_an_erasure_or_a_drop_is_void() {
    let blocks = sealed(5);
    let log = blocks[0].header.header.log;
    let changes: [&dyn Fn(&Stores); 2] = [&|stores| stores.erase(4, 0), &|stores| {
        stores.merged.drop_bodies(&log, Class::Logs, 5, u64::MAX).expect("healthy");
    }];
    for change in changes {
        let stores = Stores::with_pack(&blocks);
        let engine = stores.merged.engine();
        let split =
            PreparedSplit::of(engine, &RawCodec, BodyRef { block: at(2), class: Class::Logs }, 0).expect("intact");
        assert_eq!(split.is_current(engine), Ok(true));
        change(&stores);
        assert_eq!(split.is_current(engine), Ok(false));
    }
}
