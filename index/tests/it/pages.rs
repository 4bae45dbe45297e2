//! Verifies that pages of any size add up to the full result, even while events arrive.

use proptest::prelude::*;
use vigil_index::{Answer, Cursor, MemoryLog, NoPostings, Options, Posting, QueryError, Row, Sources, scan};
use vigil_model::{BlockRef, Class, Epoch, LogId, LogNumber, NodeId, Records, Timestamp};
use vigil_query::{Permission, PermittedQuery, Pipe, Query, TimeRange};

use crate::world;

/// In-memory blocks of two logs.
#[derive(Clone, Default)]
pub(crate) struct World {
    pub(crate) log: MemoryLog,
    pub(crate) postings: Vec<Posting>,
    local_seq: u64,
}

impl World {
    pub(crate) fn of(blocks: &[Records]) -> World {
        let mut world = World::default();
        world.name_logs();
        blocks.iter().for_each(|records| world.add(records));
        world
    }

    pub(crate) fn name_logs(&mut self) {
        // Rows are ordered by log id, not by local log number.
        for (number, epoch) in [(0, 9), (1, 3)] {
            self.log.name(LogNumber(number), LogId { node: NodeId([1; 32]), epoch: Epoch([epoch; 16]) });
        }
    }

    pub(crate) fn add(&mut self, records: &Records) {
        self.local_seq += 1;
        let block = BlockRef { log: LogNumber((self.local_seq % 2) as u32), seq: self.local_seq };
        self.postings.extend(self.log.add(block, Class::Logs, self.local_seq, records));
    }

    /// Returns the same blocks as columns, in packs of up to `members` bodies, or as rows if that is 0.
    pub(crate) fn packed(&self, members: usize) -> World {
        let log = if members == 0 { self.log.clone() } else { self.log.with_columns(members) };
        World { log, postings: self.postings.clone(), local_seq: self.local_seq }
    }

    pub(crate) fn ask(&self, query: &Query, limit: usize, cursor: Option<Cursor>) -> Result<Answer, QueryError> {
        scan(&permit(query), &options(limit, cursor), &self.postings, &self.log)
    }
}

/// Wraps the query with permission to see everything.
pub(crate) fn permit(query: &Query) -> PermittedQuery {
    Permission::everything().allow(query.clone(), Class::Logs).expect("everything is permitted")
}

pub(crate) fn options(limit: usize, cursor: Option<Cursor>) -> Options {
    Options { node: NodeId([1; 32]), limit, requested_at: Timestamp(5), cursor, bytes_max: None }
}

/// Formats cells as text, because NaN is not equal to itself.
pub(crate) fn texts(rows: &[Row]) -> Vec<String> {
    rows.iter().map(|row| format!("{row:?}")).collect()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(200))]

    #[test]
    fn pages_add_up(
        blocks in proptest::collection::vec(world::records(30), 1..4),
        late in world::records(30),
        query in world::query(),
        limit in 1usize..9,
        members in 0usize..3,
    ) {
        let world = World::of(&blocks);
        let whole = world.ask(&query, 10_000, None).expect("no cursor");
        prop_assert!(whole.complete && whole.cursor.is_none());
        let mut world = world.packed(members);
        let mut page = world.ask(&query, limit, None).expect("no cursor");
        let mut rows = page.rows;
        world.add(&late);
        while let Some(cursor) = page.cursor {
            let cursor = Cursor::parse(&cursor.to_text()).expect("own cursor");
            page = world.ask(&query, limit, Some(cursor)).expect("own cursor");
            prop_assert!(page.rows.len() <= limit);
            rows.extend(page.rows);
        }
        prop_assert_eq!(texts(&rows), texts(&whole.rows));
    }
}

/// Whether the query sums floats, whose last bit may depend on the order.
pub(crate) fn sums(query: &Query) -> bool {
    query.pipes.iter().any(|pipe| match pipe {
        Pipe::Stats(stats) => stats
            .functions
            .iter()
            .any(|stat| matches!(stat.function.function, vigil_query::Function::Sum | vigil_query::Function::Avg)),
        _ => false,
    })
}

pub(crate) fn everything() -> Query {
    Query { time: TimeRange::ALL, filter: vigil_query::Filter::All, pipes: Vec::new() }
}

pub(crate) fn some_blocks() -> Vec<Records> {
    let mut builder = vigil_model::RecordBuilder::new();
    let block = |start: i64| {
        let mut records = Records::new();
        for n in 0..200 {
            builder.clear();
            builder.push("n", vigil_model::Value::Int(start + n));
            records.push(&mut builder, Timestamp(start + n), false).expect("small");
        }
        records
    };
    [0, 1_000, 2_000].map(block).to_vec()
}

/// The records of [`some_blocks`], each block cut into bodies of 64, 64, 64 and 8.
pub(crate) fn small_blocks() -> Vec<Records> {
    let cut = |records: Records| [0..64, 64..128, 128..192, 192..200].map(|range| records.slice(range));
    some_blocks().into_iter().flat_map(cut).collect()
}

#[test]
fn a_cursor_is_valid_only_for_its_node_and_query() {
    let world = World::of(&some_blocks());
    let cursor = world.ask(&everything(), 3, None).expect("no cursor").cursor.expect("there is more");
    assert_eq!(cursor.requested_at, Timestamp(5));
    let mut other = cursor.clone();
    other.node = NodeId([2; 32]);
    let failed = world.ask(&everything(), 3, Some(other)).expect_err("another node's");
    assert!(failed.is_gone() && matches!(failed, QueryError::CursorOtherNode(_)));
    let narrower = Query { pipes: vec![Pipe::Limit(9)], ..everything() };
    assert_eq!(world.ask(&narrower, 3, Some(cursor)), Err(QueryError::CursorOtherQuery));
}

#[test]
fn a_lost_body_is_named_and_the_rest_is_answered() {
    let mut world = World::of(&small_blocks());
    world.log.lose(world.postings[2].at);
    let answer = world.ask(&everything(), 10_000, None).expect("no cursor");
    assert_eq!((answer.complete, answer.rows.len(), answer.problem_count), (false, 600 - 64, 1));
    expect_test::expect!["log number 1 block 3 logs is damaged"].assert_eq(&answer.problems.join("\n"));
}

#[test]
fn the_newest_rows_are_found_without_reading_everything() {
    let world = World::of(&small_blocks());
    let answer = world.ask(&everything(), 10, None).expect("no cursor");
    assert_eq!((answer.rows.len(), answer.stats.bodies_read), (10, 2));
    let count = Query { pipes: vec![count()], ..everything() };
    let answer = world.ask(&count, 10, None).expect("no cursor");
    assert_eq!(answer.stats.bodies_read, 0, "the postings say how many rows there are");
    assert_eq!(texts(&answer.rows), texts(&[Row::new([("n".into(), vigil_index::OwnedValue::Int(600))])]));
}

fn count() -> Pipe {
    let function = vigil_query::StatFunction::of(vigil_query::Function::Count, []);
    Pipe::Stats(vigil_query::Stats {
        functions: vec![vigil_query::Stat { function, only_if: None, name: "n".into() }],
        by: Vec::new(),
    })
}

#[test]
fn a_cursor_resumes_after_an_exhausted_budget() {
    let world = World::of(&small_blocks());
    let mut options = Options { bytes_max: Some(2_000), ..options(10_000, None) };
    let mut rows = 0;
    for _ in 0..20 {
        let answer = scan(&permit(&everything()), &options, &world.postings, &world.log).expect("own cursor");
        rows += answer.rows.len();
        assert_eq!(answer.complete, answer.cursor.is_none());
        match answer.cursor {
            Some(cursor) => options.cursor = Some(cursor),
            None => break,
        }
    }
    assert_eq!(rows, 600);
}

/// The last row of a window ends the stream, whichever page it is on.
#[test]
fn a_window_that_is_filled_on_a_later_page_is_complete() {
    let world = World::of(&small_blocks());
    for window in 2..130 {
        let query = Query { pipes: vec![Pipe::Limit(window)], ..everything() };
        let mut options = Options { bytes_max: Some(0), ..options(window as usize - 1, None) };
        let mut rows = 0;
        let last = loop {
            let answer = scan(&permit(&query), &options, &world.postings, &world.log).expect("own cursor");
            rows += answer.rows.len() as u64;
            match answer.cursor.clone() {
                Some(cursor) => options.cursor = Some(cursor),
                None => break answer,
            }
        };
        assert_eq!((rows, last.complete), (window, true));
    }
}

/// Whether the rows are events, newest first. Only such results resume where reading stopped.
fn is_stream(query: &Query) -> bool {
    !query.pipes.iter().any(|pipe| matches!(pipe, Pipe::Stats(_) | Pipe::Sort(_)))
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(400))]

    #[test]
    fn following_cursors_under_a_budget_ends(
        blocks in proptest::collection::vec(world::records(80), 1..6),
        query in world::query(),
        limit in 1usize..40,
        budget in prop_oneof![Just(0u64), 1u64..500, 500u64..20_000],
        members in 0usize..4,
    ) {
        let world = World::of(&blocks);
        let whole = world.ask(&query, 10_000, None).expect("no cursor");
        let world = world.packed(members);
        let records: usize = blocks.iter().map(Records::len).sum();
        let mut options = Options { bytes_max: Some(budget), ..options(limit, None) };
        let mut rows = Vec::new();
        let mut complete = true;
        for page in 0.. {
            prop_assert!(page <= world.postings.len() + records + 1, "every page ends later than it began");
            let answer = scan(&permit(&query), &options, &world.postings, &world.log).expect("own cursor");
            rows.extend(answer.rows);
            complete = answer.complete;
            prop_assert!(complete || answer.partial_reason.is_some());
            match answer.cursor {
                Some(cursor) => options.cursor = Some(cursor),
                None => break,
            }
        }
        if is_stream(&query) || complete {
            prop_assert_eq!(texts(&rows), texts(&whole.rows), "every row once");
        }
        prop_assert!(complete || !is_stream(&query), "a stream is read to its end");
    }

    #[test]
    fn a_stopped_page_returns_a_later_cursor_or_none(
        blocks in proptest::collection::vec(world::records(80), 1..6),
        limit in 1usize..40,
        reads in proptest::collection::vec(0usize..6, 1..20),
        members in 0usize..4,
    ) {
        let world = World::of(&blocks);
        let whole = texts(&world.ask(&everything(), 10_000, None).expect("no cursor").rows);
        let world = world.packed(members);
        let mut options = options(limit, None);
        let mut rows = Vec::new();
        for most in reads {
            let left = std::cell::Cell::new(most);
            let stop = || left.replace(left.get().saturating_sub(1)) == 0;
            let sources = Sources { index: &NoPostings, tail: &world.postings, bodies: &world.log };
            let answer = vigil_index::execute(&permit(&everything()), &options, sources, &stop).expect("own cursor");
            rows.extend(texts(&answer.rows));
            prop_assert!(answer.cursor.is_none() || answer.cursor != options.cursor);
            match answer.cursor {
                Some(cursor) => options.cursor = Some(cursor),
                None => break,
            }
        }
        prop_assert_eq!(&rows[..], &whole[..rows.len()], "no gap and nothing twice");
    }
}
