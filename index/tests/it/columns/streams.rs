//! Verifies the queries that the summary of a pack answers or narrows.

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use vigil_index::{Answer, Posting, Postings, Prune, SourceError, Sources, execute};
use vigil_model::{Class, RecordBuilder, Records, Timestamp, Value};
use vigil_query::{Query, TimeRange};

use super::census::events;
use super::steps::dialects;
use super::{ALL_ROWS, Layouts, parse};
use crate::pages::{World, options, permit};
use crate::world;

const FILTERS: [&str; 10] = [
    "*",
    "{app=\"WARNING\"}",
    "{app!=\"WARNING\",host=~\".*\"}",
    "{source=~\".+\"}",
    "host:* -app:*",
    "level:=warn OR text:*",
    "level:warn",
    "app:* WARNING",
    "app.a:* OR absent:''",
    "host:* _time:>1999-01-01T00:00:00Z",
];
const PIPES: [&str; 10] = [
    "stats count() n",
    "stats by (app, host) count() n, count() if (level:*) m",
    "stats by (level) sum(app) a, count_uniq(host) b, median(host) c",
    "stats by (_stream) count() n",
    "stats by (_time:1h, app) rate() n",
    "stats by (app.a, text) count() n",
    "extract 'W<x>G' from app | top 3 by (x)",
    "field_values source",
    "field_names",
    "limit 5",
];

proptest! {
    #![proptest_config(ProptestConfig::with_cases(400))]

    #[test]
    fn streams_give_the_answers_of_their_events(
        blocks in vec(events(), 3..7),
        time in prop_oneof![Just(TimeRange::ALL), world::range()],
        filter in select(&FILTERS[..]),
        pipes in select(&PIPES[..]),
    ) {
        let layouts = Layouts::of(World::of(&blocks));
        for query in dialects(&format!("{filter} | {pipes}")) {
            layouts.check(&Query { time, ..query }, ALL_ROWS);
        }
    }
}

const BODIES: u64 = 120;
const BODY_ROWS: u64 = 100;

/// Every third body has a burst of the app `cart`, from ten hosts.
fn bursts() -> World {
    let body = |number: u64| {
        let mut records = Records::new();
        for n in number * BODY_ROWS..(number + 1) * BODY_ROWS {
            let mut builder = RecordBuilder::new();
            builder.push("app", Value::Str(["cart", "mail", "shop"][number as usize % 3]));
            builder.push("host", Value::Str(&format!("h{}", n % 10)));
            builder.push("level", Value::Str("info"));
            builder.push("message", Value::Str(&format!("order {n}")));
            builder.push("source", Value::Str("http"));
            builder.push("_stream_fields", Value::Str(["app,host", "app,host;source"][n as usize % 2]));
            records.push(&mut builder, Timestamp(n as i64), false).expect("small");
        }
        records
    };
    World::of(&Vec::from_iter((1..=BODIES).map(body)))
}

/// An index that finds the bodies of `cart` for every condition.
struct OfCart<'a>(&'a World);

impl Postings for OfCart<'_> {
    fn postings(&self, prune: &Prune, _: Class, _: &TimeRange) -> Result<Vec<Posting>, SourceError> {
        Ok(self
            .0
            .postings
            .iter()
            .filter(|posting| *prune == Prune::All || posting.local_seq % 3 == 0)
            .copied()
            .collect())
    }

    fn local_seq(&self) -> u64 {
        BODIES
    }
}

fn count_one_stream(world: &World) -> Answer {
    let sources = Sources { index: &OfCart(world), tail: &[], bodies: &world.log };
    let query = permit(&parse("app:=cart host:=h3 | stats count()"));
    execute(&query, &options(1, None), sources, &|| false).expect("no cursor")
}

#[test]
fn a_summary_answers_only_if_the_query_admits_every_body_of_its_pack() {
    let mut world = bursts().packed(60);
    let whole = count_one_stream(&world).stats;
    assert_eq!((whole.rows_matched, whole.rows_by_columns), (400, BODIES * BODY_ROWS));
    world.postings.retain(|posting| posting.local_seq != 30);
    let partly = count_one_stream(&world).stats;
    assert_eq!(partly.rows_matched, 390);
    assert!(partly.bytes_read > 2 * whole.bytes_read);
}

#[test]
fn names_and_counts_by_label_read_only_the_summaries() {
    let rows = bursts();
    let layouts = Layouts { columns: [rows.packed(1), rows.packed(60)], rows };
    let of_summaries = count_one_stream(&layouts.columns[1]).stats.bytes_read;
    for text in ["* | field_names", "{app=\"mail\"} | stats by (host, level) count() n"] {
        for query in dialects(text) {
            assert!(!layouts.check(&query, ALL_ROWS).rows.is_empty());
            let stats = layouts.columns[1].ask(&query, ALL_ROWS, None).expect("no cursor").stats;
            assert_eq!(stats.bytes_read, of_summaries, "{query}");
        }
    }
}
