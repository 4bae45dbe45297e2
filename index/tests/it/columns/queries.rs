//! Filters and aggregates over the fields of the corpus.

use proptest::collection::vec;
use proptest::prelude::*;
use vigil_model::Timestamp;
use vigil_query::{
    Bucket, FieldTest, FieldValues, Filter, Function, GroupKey, Pipe, Query, Relation, Stat, StatFunction, Stats, Top,
    Uniq,
};

use crate::world;

const HOUR: i64 = Timestamp::DAY / 24;

/// Aggregates that read every body and are computed from columns alone.
pub(super) const OF_VALUES: [&str; 17] = [
    "common(level):>=warn | stats count() by (common(host), common(service))",
    "common(message):request | top by (common(level))",
    "level:* | stats count() by n",
    "* | stats sum_len(message) as a, sum_len(n) as b by zone",
    "request | stats count()",
    "trace:*a1* OR message:user3 | stats avg(took) by zone",
    "* | stats min(n) by absent",
    "* | stats by (_time:5m, level) count(), rate()",
    "* | stats by (_time:1d, zone) count(n), count_uniq(trace)",
    "* | stats count() if (message:user3) as a, sum(took) if (NOT zone:east) as b by host",
    "* | top 2 by (zone)",
    "* | uniq by (level)",
    "* | stats max(message) by zone",
    "* | stats by (zone) min(_time), max(_time) if (took:>3)",
    "* | math took * 2 as twice | stats sum(twice) by zone",
    "* | extract 'of <user> ' | top by (user)",
    "* | rename zone as z | stats count() by z",
];

/// Queries for which the selected rows are rebuilt as records.
pub(super) const OF_RECORDS: [&str; 8] = [
    "*",
    "user3 | offset 5 | limit 20",
    "zone:east | sort by took desc",
    "_time_assumed:true message:answered",
    "took:lt_field(n) | fields _id, took, n",
    "request | math took * 2 as twice | where twice:>9",
    "* | fields zo* | stats count() by zone",
    "message:user3 | stats count() by _id",
];

const FUNCTIONS: [Function; 18] = [
    Function::Count,
    Function::CountEmpty,
    Function::CountUniq,
    Function::Sum,
    Function::SumLen,
    Function::Avg,
    Function::Min,
    Function::Max,
    Function::Median,
    Function::Quantile,
    Function::Histogram,
    Function::RateSum,
    Function::UniqValues,
    Function::Values,
    Function::First,
    Function::Last,
    Function::Stddev,
    Function::Variance,
];

fn field() -> impl Strategy<Value = String> {
    let names = vec![
        "host",
        "level",
        "message",
        "n",
        "src.ip",
        "trace",
        "zone",
        "took",
        "missing",
        "common(level)",
        "common(host)",
        "common(message)",
    ];
    prop::sample::select(names).prop_map(str::to_owned)
}

/// Generates the filters of [`world::filter`], and those that it lacks: other fields, calendars and comparisons.
pub(super) fn filter() -> impl Strategy<Value = Filter> {
    let field_or_time = || prop_oneof![3 => field(), 1 => Just("_time".to_owned())];
    let calendar = prop_oneof![
        (0i64..12, 12i64..24).prop_map(|(from, to)| FieldTest::DayRange {
            from: from * HOUR,
            to: to * HOUR,
            offset: 0
        }),
        (1u8..4, 4u8..7).prop_map(|(from, to)| FieldTest::WeekRange { from, to, offset: 0 }),
    ];
    let relation = prop::sample::select(vec![Relation::Equal, Relation::Less, Relation::LessOrEqual]);
    let leaf = prop_oneof![
        6 => world::filter(),
        3 => (field(), world::test()).prop_map(|(name, test)| Filter::field(&name, test)),
        1 => (field_or_time(), calendar).prop_map(|(name, test)| Filter::field(&name, test)),
        1 => (field_or_time(), relation, field_or_time())
            .prop_map(|(left, relation, right)| Filter::Fields { left, relation, right }),
    ]
    .boxed();
    // Most random tests select few rows, so negations make the sets that later parts work on.
    let part = prop_oneof![leaf.clone(), leaf.clone().prop_map(Filter::negated)].boxed();
    prop_oneof![3 => leaf, 1 => vec(part.clone(), 2..4).prop_map(Filter::And), 1 => vec(part, 2..4).prop_map(Filter::Or)]
}

fn function() -> impl Strategy<Value = StatFunction> {
    prop_oneof![
        2 => Just(StatFunction::of(Function::Count, [])),
        1 => prop::sample::select(vec![Function::Rate, Function::SumLen]).prop_map(|name| StatFunction::of(name, [])),
        8 => (prop::sample::select(FUNCTIONS.to_vec()), field()).prop_map(|(name, field)| {
            let share = (name == Function::Quantile).then_some(0.95);
            StatFunction { share, ..StatFunction::of(name, [field]) }
        }),
        1 => (field(), field()).prop_map(|(a, b)| StatFunction::of(Function::Count, [a, b])),
    ]
}

/// Generates a grouping key: a field, or buckets of time, numbers or addresses.
fn key() -> impl Strategy<Value = GroupKey> {
    let widths = prop::sample::select(vec![7_000_000_000, 5 * HOUR, Timestamp::DAY, 7 * Timestamp::DAY]);
    let offsets = || prop::sample::select(vec![0, HOUR, 1_500_000_000]);
    let bucket = |field: &str, bucket| GroupKey { field: field.to_owned(), bucket: Some(bucket) };
    prop_oneof![
        6 => field().prop_map(GroupKey::plain),
        3 => (widths, offsets()).prop_map(move |(width, offset)| bucket("_time", Bucket::Time { width, offset })),
        1 => offsets().prop_map(move |offset| bucket("_time", Bucket::Months { count: 1, offset })),
        1 => Just(bucket("n", Bucket::Number { width: 2.0, offset: 0.5 })),
        1 => Just(bucket("src.ip", Bucket::Ip(24))),
        1 => Just(GroupKey::plain("_time")),
    ]
}

/// Generates an aggregating pipe.
fn gathering() -> impl Strategy<Value = Pipe> {
    let only_if = prop::option::weighted(0.3, filter().boxed());
    let stats = (vec((function(), only_if), 1..3), vec(key(), 0..3)).prop_map(|(functions, by)| {
        let named = |(name, (function, only_if)): (&str, _)| Stat { function, only_if, name: name.to_owned() };
        Pipe::Stats(Stats { functions: ["a", "b"].into_iter().zip(functions).map(named).collect(), by })
    });
    let some = || vec(field(), 1..3);
    prop_oneof![
        8 => stats,
        1 => (1u64..9, some()).prop_map(|(limit, by)| Pipe::Top(Top { limit, by, hits: "hits".to_owned() })),
        1 => (some(), prop::option::of(Just("hits".to_owned())))
            .prop_map(|(by, hits)| Pipe::Uniq(Uniq { by, hits, limit: None })),
        1 => field().prop_map(|field| Pipe::FieldValues(FieldValues { field, limit: Some(5) })),
        1 => Just(Pipe::FieldNames),
    ]
}

/// Generates a query that filters and aggregates.
pub(super) fn aggregate() -> impl Strategy<Value = Query> {
    let filter = prop_oneof![Just(Filter::All), filter()];
    let step = prop::option::weighted(0.1, vec(field(), 1..4).prop_map(Pipe::Fields));
    (world::range(), filter, step, gathering())
        .prop_map(|(time, filter, step, pipe)| Query { time, filter, pipes: step.into_iter().chain([pipe]).collect() })
        .boxed()
}
