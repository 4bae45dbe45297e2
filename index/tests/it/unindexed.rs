//! Verifies that every row is found once, whether postings cover whole bodies, single days or unindexed ranges.

use std::collections::BTreeSet;

use proptest::prelude::*;
use vigil_index::{BodySource, Posting, scan};
use vigil_model::Timestamp;
use vigil_query::TimeRange;

use crate::pages::{World, options, permit, sums, texts};
use crate::world;

/// Returns the postings of an index that may be incomplete. For each block, `lost` selects what is missing: the whole
/// body, its rows from `split` on, or nothing.
pub(crate) fn postings(world: &World, lost: &[u8], split: Timestamp) -> Vec<Posting> {
    let before = TimeRange { from: Timestamp::MIN, to: split };
    let since = TimeRange { from: split, to: Timestamp::MAX };
    let mut postings = Vec::new();
    for posting in &world.postings {
        let Posting { at, local_seq, .. } = *posting;
        let records = world.log.records(at).expect("nothing is lost").expect("it is stored");
        let times: Vec<Timestamp> = records.iter().flatten().map(|record| record.time()).collect();
        let unindexed = |clip| Posting::unindexed(at, local_seq, clip, (Timestamp::MIN, Timestamp::MAX));
        let by_day = days(&times).filter_map(|day| indexed(posting, &times, day));
        match lost[local_seq as usize % lost.len()] {
            0 => postings.push(unindexed(TimeRange::ALL)),
            1 => postings.extend([unindexed(since)].into_iter().chain(indexed(posting, &times, before))),
            // The body was unreadable while one partition was built.
            2 => postings.extend([unindexed(since), Posting::opaque(at, local_seq)]),
            3 => postings.extend(by_day.chain([Posting::opaque(at, local_seq)])),
            4 | 5 => postings.extend(by_day),
            _ => postings.push(*posting),
        }
    }
    postings
}

/// Returns each day on which one of the times lies.
fn days(times: &[Timestamp]) -> impl Iterator<Item = TimeRange> + use<> {
    let starts: BTreeSet<i64> = times.iter().map(|time| time.0 - time.0.rem_euclid(Timestamp::DAY)).collect();
    starts
        .into_iter()
        .map(|start| TimeRange { from: Timestamp(start), to: Timestamp(start.saturating_add(Timestamp::DAY)) })
}

/// Returns the posting for the rows within `clip` of a body with these times, if there are any.
fn indexed(posting: &Posting, times: &[Timestamp], clip: TimeRange) -> Option<Posting> {
    let within = || times.iter().copied().filter(|time| clip.contains(*time));
    Some(Posting { clip, first: within().min()?, last: within().max()?, rows: within().count() as u32, ..*posting })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(200))]

    #[test]
    fn unindexed_bodies_are_read(
        blocks in proptest::collection::vec(world::records(100), 1..6),
        query in world::query().prop_filter("sums", |query| !sums(query)),
        lost in proptest::collection::vec(0u8..7, 1..6),
        hours in 0i64..60,
        limit in 1usize..200,
        members in 0usize..4,
    ) {
        let world = World::of(&blocks);
        let split = Timestamp(20_778 * Timestamp::DAY - hours * 3_600_000_000_000);
        let whole = world.ask(&query, limit, None).expect("no cursor");
        let postings = postings(&world, &lost, split);
        let found = scan(&permit(&query), &options(limit, None), &postings, &world.packed(members).log).expect("no cursor");
        prop_assert_eq!(texts(&found.rows), texts(&whole.rows));
        prop_assert_eq!(found.complete, whole.complete);
    }
}
