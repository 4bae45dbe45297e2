//! Laws that hold for all queries and samples.

use std::collections::BTreeMap;

use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::RngSeed;
use vigil_promql::{
    Engine, EvalError, Histogram, LabelSet, Layout, METRIC_NAME, Options, Query, QueryResult, Series, Value,
};

use crate::engine_on;
use crate::generate::{self, DATA_END};
use crate::harness::{MemoryStore, same_series};

#[rustfmt::skip]
const FRAGMENTS: &[&str] = &[
    "", "(", ")", "[", "]", "{", "}", ",", ":", "\"", "'", "`", "\\", "#", "\n", "é", "-", "^", "@", " offset ",
    " by ", " bool ", "=~", "0", "9", "y", "ms", "e9", "0x", ".", "_", "step()", "[1000y:1ms]", " smoothed",
    " @ 1e15",
];

fn config(cases: u32) -> ProptestConfig {
    ProptestConfig { cases, rng_seed: RngSeed::Fixed(42), failure_persistence: None, ..ProptestConfig::default() }
}

fn parse(text: &str) -> Query {
    Query::parse(text).unwrap_or_else(|error| panic!("{text}: {error}"))
}

/// Runs an instant query at each time, and joins the results into series.
fn instants(engine: &Engine<'_>, query: &Query, times: &[i64]) -> Result<Vec<Series<Value>>, EvalError> {
    let mut all: BTreeMap<LabelSet, Vec<(i64, Value)>> = BTreeMap::new();
    for time in times {
        match engine.instant(query, *time)?.result {
            QueryResult::Scalar(number) => all.entry(LabelSet::new()).or_default().push((*time, number.into())),
            QueryResult::Vector(vector) => {
                vector.into_iter().for_each(|series| all.entry(series.labels).or_default().extend(series.samples));
            }
            other => panic!("{other:?} has no steps"),
        }
    }
    Ok(all.into_iter().map(|(labels, samples)| Series { labels, samples }).collect())
}

/// Evaluates a scalar on the histograms `x` and `y`.
fn number(text: &str, x: &Histogram, y: &Histogram) -> f64 {
    let mut store = MemoryStore::default();
    for (name, histogram) in [("x", x), ("y", y)] {
        store.insert(&LabelSet::from([(METRIC_NAME.to_owned(), name.to_owned())]), 0, histogram.clone().into());
    }
    match engine_on(&store).instant(&parse(&format!("scalar({text})")), 0).map(|answer| answer.result) {
        Ok(QueryResult::Scalar(number)) => number,
        other => panic!("{text}: {other:?}"),
    }
}

fn exponential_histogram() -> impl Strategy<Value = Histogram> {
    generate::histogram().prop_filter("custom buckets", |histogram| !matches!(histogram.layout, Layout::Custom(_)))
}

proptest! {
    #![proptest_config(config(1_000))]

    #[test]
    fn a_range_query_equals_the_instant_queries_at_its_steps(
        text in generate::query(),
        data in generate::data(),
        start in (0..DATA_END / 5_000).prop_map(|slot| slot * 5_000),
        step in select(&[5_000, 33_333, 120_000][..]),
    ) {
        let store = data.store();
        let engine = engine_on(&store);
        let query = parse(&text);
        let times: Vec<i64> = (0..5).map(|index| start + index * step).collect();
        let range = engine.range(&query, start, times[4] + step / 2, step).map(|answer| answer.result);
        match (range, instants(&engine, &query, &times)) {
            (Ok(QueryResult::Matrix(range)), Ok(instants)) => {
                prop_assert!(same_series(&range, &instants), "{range:?}\n{instants:?}");
            }
            (Err(_), Err(_)) => {}
            // A range query also evaluates a subquery between the windows of its steps, where it may fail.
            (Err(_), Ok(_)) if text.contains(':') => {}
            (range, instants) => prop_assert!(false, "{range:?}\n{instants:?}"),
        }
    }

    #[test]
    fn a_printed_query_parses_to_the_same_query(text in generate::query(), data in generate::data()) {
        let query = parse(&text);
        let reparsed = parse(&query.to_string());
        prop_assert_eq!(query.to_string(), reparsed.to_string());

        let store = data.store();
        let result = |query| instants(&engine_on(&store), query, &[DATA_END / 2]).ok();
        prop_assert_eq!(format!("{:?}", result(&query)), format!("{:?}", result(&reparsed)));
    }

    #[test]
    fn a_damaged_query_is_evaluated_or_refused(
        mut text in generate::query(),
        data in generate::data(),
        edits in prop::collection::vec((any::<Index>(), 0..3_usize, select(FRAGMENTS)), 1..4),
    ) {
        for (place, removed, fragment) in edits {
            let mut chars: Vec<char> = text.chars().collect();
            let at = place.index(chars.len() + 1);
            chars.splice(at..chars.len().min(at + removed), fragment.chars());
            text = chars.into_iter().collect();
        }
        match Query::parse(&text) {
            Err(error) => prop_assert!(text.get(error.detail.span.clone()).is_some(), "{error:?}"),
            Ok(query) => {
                prop_assert_eq!(parse(&query.to_string()).to_string(), query.to_string());
                let store = data.store();
                let options = Options { samples_max: 20_000, ..Options::default() };
                let engine = Engine { options, ..engine_on(&store) };
                // Either outcome is fine, as long as there is one.
                drop(engine.instant(&query, DATA_END / 2));
            }
        }
    }

    #[test]
    fn any_text_is_parsed_or_refused(
        fragments in prop::collection::vec(select(FRAGMENTS), 0..12),
        tail in "\\PC{0,4}",
    ) {
        let text = format!("{}{tail}", fragments.concat());
        if let Err(error) = Query::parse(&text) {
            prop_assert!(text.get(error.detail.span.clone()).is_some(), "{error:?}");
        }
    }
}

proptest! {
    #![proptest_config(config(200))]

    #[test]
    fn the_fraction_up_to_a_quantile_is_that_quantile(x in exponential_histogram(), quantile in 0.01..0.99_f64) {
        // Without a width, the zero bucket holds many quantiles at one value.
        prop_assume!(!matches!(x.layout, Layout::Exponential { zero_threshold: 0.0, .. }));
        let value = number(&format!("histogram_quantile({quantile}, x)"), &x, &x);
        let fraction = number(&format!("histogram_fraction(-Inf, {value}, x)"), &x, &x);
        prop_assert!((fraction - quantile).abs() < 1e-9, "{fraction}");
    }

    #[test]
    fn a_sum_keeps_every_observation_in_a_bucket(x in exponential_histogram(), y in exponential_histogram()) {
        prop_assert_eq!(number("histogram_fraction(-Inf, Inf, x + y)", &x, &y), 1.0);
        prop_assert_eq!(number("x + y == bool sum({__name__=~'x|y'})", &x, &y), 1.0);
    }

    #[test]
    fn trimming_splits_the_observations(x in exponential_histogram(), limit in -9.0..9.0_f64) {
        let count = number(&format!("histogram_count(x </ {limit}) + histogram_count(x >/ {limit})"), &x, &x);
        prop_assert!((count - x.count).abs() < 1e-9, "{count}");
    }
}
