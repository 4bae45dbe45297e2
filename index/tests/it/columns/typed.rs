//! Verifies the tests that run on the binary form of a column, and lists that rebuild only some columns.

use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use vigil_model::{RecordBuilder, Records, Timestamp, Value};
use vigil_query::{Bound, FieldTest, Filter, logsql};

use super::{ALL_ROWS, CORPUS, Layouts, parse};
use crate::pages::World;

const INTEGERS: [i64; 8] = [i64::MIN, -3, -1, 0, 2, 1 << 53, (1 << 53) + 1, i64::MAX];
const FLOATS: [f64; 9] = [f64::MIN, -2.5, -1.0, -0.0, 0.0, 5e-324, 2.0, 9_007_199_254_740_992.0, 1e19];

fn stored<'v>(values: impl IntoIterator<Item = Value<'v>>) -> Layouts {
    let mut records = Records::new();
    for value in values {
        let mut builder = RecordBuilder::new();
        builder.push("x", value);
        records.push(&mut builder, Timestamp(0), false).expect("small");
    }
    Layouts::of(World::of(&[records]))
}

fn end() -> impl Strategy<Value = Option<(Bound, bool)>> {
    let bound = prop_oneof![
        select(&INTEGERS[..]).prop_map(Bound::Integer),
        select(&INTEGERS[..]).prop_map(|nanos| Bound::Time(Timestamp(nanos))),
        select(&FLOATS[..]).prop_map(Bound::Number),
    ];
    prop::option::of((bound, any::<bool>()))
}

proptest! {
    #[test]
    fn ranges_agree_at_the_edges_of_each_type(
        integers in subsequence(&INTEGERS[..], 1..8),
        floats in subsequence(&FLOATS[..], 1..9),
        low in end(),
        high in end(),
    ) {
        let values = integers.into_iter().flat_map(|number| [Value::Int(number), Value::Time(Timestamp(number))]);
        stored(values.chain(floats.into_iter().map(Value::Float))).check_filter(Filter::field("x", FieldTest::Range { low, high }));
    }
}

#[test]
fn addresses_and_sets_agree_in_every_spelling() {
    let texts = ["10.4.0.1", "10.40.0.1", "10.4.0.256", "", "\u{1b}[1m10.4.9.9", "::ffff:10.4.0.2"];
    for (texts, in_range) in [(&texts[..5], 2), (&texts[..], 3)] {
        let layouts = stored(texts.iter().copied().map(Value::Str));
        for (filter, expected) in [("x:ip_range(10.4.0.0/16)", in_range), ("x:in(10.4.9.9, '')", 2), ("x:=10.4.9.9", 1)]
        {
            assert_eq!(layouts.check_filter(parse(filter).filter), expected, "{filter}");
        }
    }
}

#[test]
fn a_column_of_addresses_agrees_with_their_texts() {
    let layouts =
        stored(["0.0.0.0", "10.3.255.255", "10.4.0.0", "10.4.255.255", "10.40.0.1", "255.255.255.255"].map(Value::Str));
    for (filter, expected) in [
        ("x:ip_range(10.4.0.0/16)", 2),
        ("x:ip_range(0.0.0.0/0)", 6),
        ("x:ip_range('::/0')", 6),
        ("x:=10.4.0.0", 1),
        ("x:=10.04.0.0", 0),
        ("x:'4.255'", 1),
    ] {
        assert_eq!(layouts.check_filter(parse(filter).filter), expected, "{filter}");
    }
}

#[test]
fn sums_of_integers_agree_beyond_their_range() {
    let layouts = stored(INTEGERS.into_iter().chain([i64::MAX; 9]).map(Value::Int));
    for keys in ["", "by (x)"] {
        layouts.check(&parse(&format!("* | stats {keys} sum(x) a, avg(x) if (x:<0) b")), ALL_ROWS);
    }
}

#[test]
fn an_id_equals_only_its_own_digits() {
    let ids: Vec<String> = (0..16_u64).map(|n| format!("id-{:09x}", n * 0x1_1111_1111)).collect();
    let layouts = stored(ids.iter().map(|id| Value::Str(id)));
    for (id, expected) in
        [("id-aaaaaaaaa", 1), ("id-AAAAAAAAA", 0), ("id-baaaaaaaa", 0), ("di-aaaaaaaaa", 0), ("id-a", 0)]
    {
        assert_eq!(layouts.check_filter(Filter::field("x", FieldTest::Exact(id.to_owned()))), expected, "{id}");
    }
}

#[test]
fn a_list_with_few_fields_has_all_that_they_depend_on() {
    for pipes in [
        "fields zone, level, _msg, _stream",
        "sort by (took) | limit 50 | rename trace as t | fields t, message",
        "where took:>3 | math took * 2 as d | fields d, _time_assumed",
        "copy zone as z | pack_json as j | fields j",
        "unpack_logfmt | format '<zone>' as f | fields f, host",
    ] {
        let query = parse(&format!("request | {pipes}"));
        for query in [query.clone().with_common_fields(), logsql::lower(query)] {
            assert!(!CORPUS.check(&query, ALL_ROWS).rows.is_empty());
        }
    }
}
