//! Verifies steps and sorts that run on only the columns that they depend on.

use proptest::collection::vec;
use proptest::prelude::*;
use vigil_model::common::CommonField;
use vigil_model::{RecordBuilder, Records, Timestamp, Value};
use vigil_query::{ParseOptions, Query, logsql, parse_with};

use super::corpus::CORPUS;
use super::{ALL_ROWS, Layouts, parse, queries};
use crate::pages::{World, texts};
use crate::steps_world;

const STEPS: [&str; 20] = [
    "math took * 2 as n",
    "math n + 1 as level",
    "math _time / 1000 as n",
    "extract 'of <zone> in'",
    "extract 'request <n> of user<host> ' from _msg",
    "extract if (zone:east) 'time: <level>'",
    "extract 'T-<_>-<zone>' from trace keep_original_fields",
    "extract_regexp 'user(?P<n>[0-9])'",
    "format '<level>/<zone>' as host",
    "format '<took>' as _time",
    "replace ('request', '')",
    "rename zone as level",
    "copy took as n",
    "delete level, message",
    "fields zone, n, _time, host",
    "drop_empty_fields",
    "len(message) as n",
    "filter zone:east OR n:>1",
    "filter user3",
    "unroll by (n)",
];

const HEADS: [&str; 17] = [
    "stats by (zone, host) avg(n) if (took:>2) a, count() if (user3) b",
    "stats by (zone) sum(n) a, count() b",
    "stats by (host, level) count() a",
    "stats by (_time:1h, zone) rate() a, max(_time) b",
    "stats by (_time:1d) values(zone) a, count() if (n:>1) b",
    "stats rate() a, count_uniq(zone, level) b",
    "stats by (_stream) sum_len(_msg) a",
    "top 3 by (_stream_id, n)",
    "uniq by (message) limit 9",
    "field_values zone",
    "sort by (took desc) limit 5",
    "sort by (n, zone desc) offset 2 limit 9",
    "sort by (level desc, _id) limit 3",
    "sort by (absent) limit 3",
    "sort by (_time) limit 4",
    "sort by (_time desc) limit 4",
    "limit 6",
];

/// Returns the query as stored fields, as a search and as LogsQL mean it.
pub(super) fn dialects(text: &str) -> [Query; 3] {
    let as_logsql = parse_with(text, Timestamp(0), &ParseOptions::LOGSQL).expect(text);
    [parse(text), parse(text).with_common_fields(), logsql::lower(as_logsql)]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(200))]

    #[test]
    fn each_dialect_gets_the_fields_that_its_pipes_read(
        filter in prop::sample::select(vec!["*", "zone:east", "took:>7"]),
        steps in vec(prop::sample::select(&STEPS[..]), 0..3),
        head in prop::sample::select(&HEADS[..]),
    ) {
        for query in dialects(&[&[filter], &steps[..], &[head]].concat().join(" | ")) {
            CORPUS.check(&query, ALL_ROWS);
        }
    }

    #[test]
    fn any_steps_before_an_aggregate_give_the_same(steps in vec(steps_world::shaping().boxed(), 1..3), mut query in queries::aggregate()) {
        query.pipes.splice(0..0, steps);
        CORPUS.check(&query, ALL_ROWS);
    }
}

#[test]
fn sorting_by_time_equals_a_full_sort() {
    for step in STEPS {
        let rows = |keys: &str| texts(&CORPUS.check(&parse(&format!("* | {step} | sort by ({keys})")), 30).rows);
        for keys in ["_time desc", "_time", "_time desc, zone"] {
            assert_eq!(rows(keys), rows(&format!("absent, {keys}")), "{step} | {keys}");
        }
    }
    assert!(vigil_index::explain(&crate::pages::permit(&parse("* | sort by (_time desc) limit 5"))).streams);
}

#[test]
fn steps_find_the_message_under_each_of_its_names() {
    let mut records = Records::new();
    for candidate in CommonField::Message.candidates() {
        let mut fields = RecordBuilder::new();
        fields.push(candidate.name, Value::Str("code=7 ok"));
        records.push(&mut fields, Timestamp(0), false).expect("small");
    }
    let layouts = Layouts::of(World::of(&[records]));
    for step in ["extract 'code=<code> '", "unpack_logfmt"] {
        let groups = layouts.check(&parse(&format!("* | {step} | stats by (code) count()")), ALL_ROWS).rows;
        assert_eq!(groups.len(), 1, "{step}");
    }
    let [.., as_logsql] = dialects("* | stats by (_msg) count() n");
    assert_eq!(layouts.check(&as_logsql, ALL_ROWS).rows.len(), 1);
}

#[test]
fn the_span_of_times_reads_no_body() {
    let span = CORPUS.check(&parse("* | stats min(_time) a, max(_time) b"), 1);
    assert_eq!(span.stats.bodies_read, 0);
    assert_eq!(span.rows, CORPUS.check(&parse("* | copy _time as t | stats min(t) a, max(t) b"), 1).rows);
}

#[test]
fn a_limit_after_groups_takes_the_first_of_all_of_them() {
    for groups in ["stats by (took) count() n", "stats by (took) count() n | sort by (n desc)"] {
        let rows = |window: &str| CORPUS.check(&parse(&format!("* | {groups} {window}")), ALL_ROWS).rows;
        assert_eq!(rows("| offset 3 | limit 20"), rows("")[3..23], "{groups}");
    }
}
