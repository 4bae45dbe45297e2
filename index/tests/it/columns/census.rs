//! Verifies `field_names` and `facets` on columns, as VQL and LogsQL ask for them.

use proptest::collection::vec;
use proptest::prelude::*;
use vigil_model::{RecordBuilder, Records, Timestamp, Value};
use vigil_query::{Facets, FieldTest, Filter, Pipe, Query, logsql};

use super::corpus::CORPUS;
use super::{ALL_ROWS, Layouts, parse, queries};
use crate::pages::World;
use crate::world;

/// Fields with a special meaning, and lists of labels that name them.
const NAMES: [&str; 11] =
    ["message", "msg", "_msg", "MESSAGE", "text", "source", "host", "hostname", "app", "level", "severity"];
const LABELS: [&str; 8] =
    ["", ",", "app,host", "app;source", "source", "level,message", "app;only|message|level|", ";only|host|;parsed"];

/// Generates events with random values under those names.
pub(super) fn events() -> impl Strategy<Value = Records> {
    let names = prop::sample::subsequence(NAMES.to_vec(), 0..6);
    let labels = prop::option::of(prop::sample::select(&LABELS[..]));
    let has_own_stream = prop::bool::weighted(0.01);
    vec((world::records(2), names, labels, has_own_stream, 1..9), 1..8).prop_map(|events| {
        let mut records = Records::new();
        let mut builder = RecordBuilder::new();
        for (random, names, labels, has_own_stream, repeats) in events {
            let random = random.get(0).expect("one record");
            for _ in 0..repeats {
                builder.clear();
                let values = random.fields().map(|(_, value)| value).chain([Value::Str(""), Value::Str("WARNING")]);
                names.iter().zip(values).for_each(|(name, value)| builder.push(name, value));
                if let Some(labels) = labels {
                    builder.push("_stream_fields", Value::Str(labels));
                }
                if has_own_stream {
                    builder.push("_stream", Value::Str("{own}"));
                }
                records.push(&mut builder, random.time(), random.time_assumed()).expect("small");
            }
        }
        records
    })
}

fn census() -> impl Strategy<Value = Query> {
    let facets = (2u64..40, 4u64..200, any::<bool>()).prop_map(|(max_values, max_value_len, keep_const)| {
        Pipe::Facets(Facets { limit: 40, max_values, max_value_len, keep_const })
    });
    let filter =
        prop_oneof![Just(Filter::All), Just(Filter::field("app", FieldTest::Empty)), queries::filter().boxed()];
    (world::range(), filter, prop_oneof![Just(Pipe::FieldNames), facets]).prop_map(|(time, filter, pipe)| Query {
        time,
        filter,
        pipes: vec![pipe],
    })
}

fn in_each_language(query: Query) -> [Query; 3] {
    [query.clone().with_common_fields(), logsql::lower(query.clone()), query]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(300))]

    #[test]
    fn names_and_facets_are_those_of_the_rows(blocks in vec(events(), 1..5), query in census()) {
        let layouts = Layouts::of(World::of(&blocks));
        for query in in_each_language(query) {
            layouts.check(&query, ALL_ROWS);
        }
    }
}

#[test]
fn names_and_facets_rebuild_no_record() {
    for text in ["* | field_names", "user3 | field_names", "* | facets", "zone:east | facets"] {
        for query in in_each_language(parse(text)) {
            assert!(!CORPUS.check(&query, ALL_ROWS).rows.is_empty(), "{query}");
            for world in &CORPUS.columns {
                assert_eq!(world.ask(&query, ALL_ROWS, None).expect("no cursor").stats.rows_read, 0, "{query}");
            }
        }
    }
}

#[test]
fn variables_are_not_loaded_where_the_summary_and_the_templates_decide() {
    let mut records = Records::new();
    let mut builder = RecordBuilder::new();
    for n in 0..2_000_u64 {
        builder.clear();
        builder.push("msg", Value::Str(&format!("connection {n} has the session key 0x{:x}", n * 0x9e37_79b9)));
        builder.push("host", Value::Str(["a", "b", ""][n as usize % 3]));
        builder.push("took", Value::Int(n as i64 * 7_919 % 900));
        records.push(&mut builder, Timestamp(0), false).expect("small");
    }
    let layouts = Layouts::of(World::of(&[records]));
    let filters =
        ["*", "message:*", "NOT message:\"\"", "message:~\"onnect\"", "NOT message:\"10.1.2.3\"", "took:<900"];
    for filter in filters {
        let query = parse(&format!("{filter} | field_names")).with_common_fields();
        assert_eq!(layouts.check(&query, ALL_ROWS).rows.len(), 3, "{filter}");
        let stats = layouts.columns[1].ask(&query, ALL_ROWS, None).expect("no cursor").stats;
        assert!(stats.bytes_read < 500, "{filter} read {} bytes", stats.bytes_read);
    }
}

#[test]
fn addresses_and_whole_values_are_found_without_the_mixed_variables() {
    let mut records = Records::new();
    let mut builder = RecordBuilder::new();
    for n in 0..2_000_u128 {
        let (before, after) = [("", ""), ("v", ""), ("", "a"), ("a1.", ".b2")][n as usize % 4];
        let key = n.wrapping_mul(0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835);
        builder.clear();
        builder.push("msg", Value::Str(&format!("k{key:x}{key:x} is from {before}1.0.{}.1{after}", n / 4)));
        records.push(&mut builder, Timestamp(0), false).expect("small");
    }
    let layouts = Layouts::of(World::of(&[records]));
    for (test, matches) in [(FieldTest::Phrase("1.0.77.1".into()), 2), (FieldTest::Exact("9e3779b9".into()), 0)] {
        let query = Query { filter: Filter::any(test), ..parse("* | stats count()") };
        assert_eq!(layouts.check(&query, ALL_ROWS).stats.rows_matched, matches, "{query}");
        let stats = layouts.columns[1].ask(&query, ALL_ROWS, None).expect("no cursor").stats;
        assert!(stats.bytes_read < 50_000, "{query} read {} bytes", stats.bytes_read);
    }
}
