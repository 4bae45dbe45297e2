//! Verifies that queries give the same answers over columns as over records.

mod census;
mod corpus;
mod damage;
mod queries;
mod steps;
mod streams;
mod templates;
mod typed;

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::Index;
use vigil_index::{Answer, BodySource, Posting};
use vigil_model::{EventId, Timestamp};
use vigil_query::{FieldTest, Filter, Pipe, Query};

use crate::pages::{World, options, texts};
use crate::parallel::shared_out;
use crate::steps_world::inner;
use crate::superset::tests_of;
use crate::{unindexed, world};
use corpus::CORPUS;

/// More rows than any test has.
const ALL_ROWS: usize = 10_000;

/// The same log as records, as columns of single bodies, and in packs.
struct Layouts {
    rows: World,
    columns: [World; 2],
}

impl Layouts {
    fn of(rows: World) -> Layouts {
        Layouts { columns: [1, 5].map(|members| rows.packed(members)), rows }
    }

    /// Asserts that all layouts give the same first page, and returns it.
    fn check(&self, query: &Query, limit: usize) -> Answer {
        let expected = self.rows.ask(query, limit, None).expect("no cursor");
        for world in &self.columns {
            assert_same(&world.ask(query, limit, None).expect("no cursor"), &expected, query);
        }
        expected
    }

    /// Asserts that a filter selects the same events in all layouts, and returns their number.
    fn check_filter(&self, filter: Filter) -> usize {
        self.check(&inner(filter, vec![Pipe::Fields(vec!["_id".to_owned()])]), ALL_ROWS).rows.len()
    }
}

fn assert_same(found: &Answer, expected: &Answer, query: &Query) {
    assert_eq!(texts(&found.rows), texts(&expected.rows), "{query:?}");
    let rest = |answer: &Answer| (answer.cursor.clone(), answer.complete, answer.problems.clone());
    assert_eq!(rest(found), rest(expected), "{query:?}");
}

fn parse(text: &str) -> Query {
    vigil_query::parse(text, Timestamp(0)).expect(text)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(300))]

    #[test]
    fn filters_select_the_same_events(filter in queries::filter()) {
        CORPUS.check_filter(filter);
    }

    #[test]
    fn aggregates_are_the_same(query in queries::aggregate()) {
        let expected = CORPUS.check(&query, ALL_ROWS);
        let found = CORPUS.columns[1].ask(&query, ALL_ROWS, None).expect("no cursor");
        prop_assert_eq!(found.stats.rows_matched, expected.stats.rows_matched);
    }

    #[test]
    fn aggregates_of_random_records_are_the_same(blocks in vec(world::records(40), 1..5), query in queries::aggregate()) {
        Layouts::of(World::of(&blocks)).check(&query, ALL_ROWS);
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(100))]

    #[test]
    fn parts_of_stored_values_select_the_same_events(
        (body, row, field) in any::<(Index, Index, Index)>(),
        from in 0usize..30,
        len in 1usize..20,
    ) {
        let records = CORPUS.rows.log.records(body.get(&CORPUS.rows.postings).at).expect("intact").expect("stored");
        let live: Vec<_> = records.iter().flatten().collect();
        let fields: Vec<_> = row.get(&live).fields().collect();
        let (name, value) = field.get(&fields);
        let text = value.to_string();
        for test in tests_of(&text, from % text.chars().count().max(1), len) {
            CORPUS.check_filter(Filter::any(test.clone()));
            CORPUS.check_filter(Filter::field(name, test));
        }
    }

    #[test]
    fn pages_and_their_cursors_are_the_same(query in world::query(), limit in 1usize..60) {
        let mut cursor = CORPUS.check(&query, limit).cursor;
        for _ in 0..4 {
            let Some(start) = cursor else { break };
            let ask = |world: &World| world.ask(&query, limit, Some(start.clone())).expect("own cursor");
            let expected = ask(&CORPUS.rows);
            CORPUS.columns.iter().for_each(|world| assert_same(&ask(world), &expected, &query));
            cursor = expected.cursor;
        }
    }

    #[test]
    fn workers_read_each_row_of_a_pack_once_whatever_the_postings(
        query in prop_oneof![queries::aggregate(), world::query()],
        lost in vec(0u8..7, 1..6),
        workers in 1usize..5,
        turns in vec(0usize..5, 0..30),
    ) {
        let expected = CORPUS.rows.ask(&query, 50, None).expect("no cursor");
        for mut world in CORPUS.columns.clone() {
            world.postings = unindexed::postings(&CORPUS.rows, &lost, Timestamp(20_777 * Timestamp::DAY));
            assert_same(&shared_out(&world, &query, &options(50, None), workers, &turns), &expected, &query);
        }
    }
}

#[test]
fn steps_and_sorts_get_the_same_records() {
    for text in queries::OF_RECORDS {
        for limit in [7, ALL_ROWS] {
            assert!(!CORPUS.check(&parse(text), limit).rows.is_empty(), "{text}");
        }
    }
}

#[test]
fn aggregates_of_values_rebuild_no_record() {
    let rows: u64 = CORPUS.rows.postings.iter().map(|posting| u64::from(posting.rows)).sum();
    for text in queries::OF_VALUES {
        let query = parse(text);
        assert!(!CORPUS.check(&query, ALL_ROWS).rows.is_empty(), "{text}");
        for world in &CORPUS.columns {
            let stats = world.ask(&query, ALL_ROWS, None).expect("no cursor").stats;
            assert_eq!((stats.rows_read, stats.rows_by_columns), (0, rows), "{text}");
        }
    }
}

#[test]
fn an_id_names_the_same_event_among_erased_ones() {
    for posting in &CORPUS.rows.postings {
        let records = CORPUS.rows.log.records(posting.at).expect("intact").expect("stored");
        let log = CORPUS.rows.log.log_id(posting.at.block.log).expect("a log of the world");
        let len = records.len();
        for offset in (0..8).chain(len - 3..len + 2) {
            let id = EventId { log, seq: posting.at.block.seq, class: posting.at.class, offset: offset as u32 };
            let query = inner(Filter::field("_id", FieldTest::Exact(id.to_string())), Vec::new());
            assert_eq!(CORPUS.check(&query, 10).rows.len(), usize::from(records.get(offset).is_some()), "{id}");
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(200))]

    #[test]
    fn erased_records_are_left_out_even_where_a_body_has_no_other(
        blocks in vec((world::records(8), vec(0u32..8, 0..12)), 1..8),
        query in prop_oneof![Just(parse("*")), world::query(), queries::aggregate()],
    ) {
        let mut world = World::default();
        world.name_logs();
        for (records, erased) in &blocks {
            world.add(records);
            let posting = world.postings.last_mut().expect("just added");
            world.log.add(posting.at.block, posting.at.class, posting.local_seq, &records.erase(erased));
            *posting = Posting::opaque(posting.at, posting.local_seq);
        }
        Layouts::of(world).check(&query, ALL_ROWS);
    }
}
