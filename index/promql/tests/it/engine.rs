//! Limits, cancellation, and what the engine asks of its storage.

use std::cell::{Cell, RefCell};
use std::ops::ControlFlow;

use expect_test::expect;
use vigil_promql::{
    Answer, Column, Engine, EvalError, EvalErrorKind, METRIC_NAME, Options, Query, QueryResult, Run, Selection,
    Storage, StorageError, Value,
};

use crate::engine_on;
use crate::harness::MemoryStore;

const MINUTE: i64 = 60_000;
const HOUR: i64 = 60 * MINUTE;

/// Series in two zones that count the seconds of the first hour. It returns all samples, whatever is selected.
#[derive(Default)]
struct Counters {
    series_count: usize,
    warning: Option<&'static str>,
    failure: Option<&'static str>,
    visited: Cell<usize>,
    selected_times: RefCell<Vec<(i64, i64)>>,
}

impl Storage for Counters {
    fn select(
        &self,
        selection: &Selection<'_>,
        visit: &mut dyn FnMut(Run<'_>) -> ControlFlow<()>,
    ) -> Result<Vec<String>, StorageError> {
        self.selected_times.borrow_mut().push((selection.start, selection.end));
        let times: Vec<i64> = (0..=HOUR).step_by(15_000).collect();
        let values: Vec<f64> = times.iter().map(|time| *time as f64 / 1000.0).collect();
        for index in 0..self.series_count {
            self.visited.set(self.visited.get() + 1);
            let labels = [(METRIC_NAME, "seconds"), ("id", &index.to_string()), ("zone", ["a", "b"][index % 2])];
            let floats = Column { times: &times, values: &values, start_times: &[] };
            if visit(Run::new(&labels, floats, Column::default())).is_break() {
                break;
            }
        }
        match self.failure {
            Some(failure) => Err(failure.into()),
            None => Ok(self.warning.into_iter().map(str::to_owned).collect()),
        }
    }
}

fn counters(series_count: usize) -> Counters {
    Counters { series_count, ..Counters::default() }
}

/// Runs a query for the 51 minutes from the tenth on.
fn run(engine: &Engine<'_>, text: &str) -> Result<Answer, EvalError> {
    engine.range(&Query::parse(text).expect(text), 10 * MINUTE, HOUR, MINUTE)
}

fn with_limit(storage: &Counters, samples_max: usize) -> Engine<'_> {
    Engine { options: Options { samples_max, ..Options::default() }, ..engine_on(storage) }
}

#[test]
fn an_aggregation_holds_its_groups_but_not_its_input() {
    let storage = counters(1_000);
    let answer = run(&with_limit(&storage, 1_000), "round(sum by (zone) (abs(rate(seconds[5m])) * 2))").unwrap();
    let QueryResult::Matrix(series) = answer.result else { panic!("{answer:?}") };
    let values: Vec<&Value> = series.iter().flat_map(|series| &series.samples).map(|(_, value)| value).collect();
    assert_eq!(values, [&Value::Float(1_000.0); 2 * 51]);
}

#[test]
fn a_query_that_holds_too_many_samples_stops_early() {
    for text in [
        "seconds",
        "sum by (id) (seconds)",
        "quantile(0.5, seconds)",
        "count(topk(1, seconds))",
        "count(count_values by (id) ('value', seconds))",
        "count(seconds + seconds)",
        "histogram_quantile(0.5, seconds)",
        "count_over_time(vector(1)[1000y:1ms])",
    ] {
        let storage = counters(100_000);
        let error = run(&with_limit(&storage, 2_000), text).expect_err(text);
        assert!(matches!(error.kind, EvalErrorKind::TooManySamples { limit: 2_000 }), "{text}: {error}");
        assert!(storage.visited.get() < 10_000, "{text}");
    }
}

#[test]
fn short_lived_series_count_only_around_their_samples() {
    let mut store = MemoryStore::default();
    for pod in 0..200 {
        let labels = [(METRIC_NAME.to_owned(), "pod_up".to_owned()), ("pod".to_owned(), pod.to_string())].into();
        store.insert(&labels, 5 * pod * MINUTE, Value::Float(2.0));
    }
    let engine = engine_on(&store);
    // Room for each of these 200 series at each of the 1,001 steps would be ten times the limit.
    let limited = Engine { options: Options { samples_max: 20_000, ..Options::default() }, ..engine };
    for text in [
        "pod_up",
        "sum by (pod) (pod_up)",
        "topk(1, pod_up) * on (pod) pod_up",
        "pod_up > scalar(count(pod_up @ start()))",
    ] {
        let query = Query::parse(text).unwrap();
        let expected = engine.range(&query, 0, 1_000 * MINUTE, MINUTE).unwrap();
        assert!(matches!(&expected.result, QueryResult::Matrix(series) if series.len() == 200), "{text}");
        assert_eq!(limited.range(&query, 0, 1_000 * MINUTE, MINUTE).unwrap(), expected, "{text}");
    }
}

#[test]
fn a_range_query_may_have_eleven_thousand_intervals() {
    let storage = counters(0);
    let one = Query::parse("1").unwrap();
    assert!(engine_on(&storage).range(&one, 0, 11_000, 1).is_ok());
    assert!(engine_on(&storage).range(&one, 0, 11_001, 1).is_err());
}

#[test]
fn finished_operands_no_longer_count_against_the_limit() {
    let text = ["count(topk(1, seconds))"; 20].join(" + ");
    run(&with_limit(&counters(10), 2_000), &text).unwrap();
}

#[test]
fn a_cancelled_query_stops_between_series_and_inside_one() {
    for (series_count, text) in [(100_000, "sum(rate(seconds[5m]))"), (1, "max_over_time(seconds[1h:100ms])")] {
        let storage = counters(series_count);
        let polls = Cell::new(0);
        let is_cancelled = || polls.replace(polls.get() + 1) >= 10;
        let error = run(&Engine { is_cancelled: &is_cancelled, ..engine_on(&storage) }, text).expect_err(text);
        assert!(matches!(error.kind, EvalErrorKind::Cancelled), "{text}: {error}");
        assert!((1..1_000).contains(&storage.visited.get()), "{text}");
    }
}

#[test]
fn each_selector_reads_once_and_only_the_times_that_it_needs() {
    let storage = counters(1);
    run(&engine_on(&storage), "seconds + rate(seconds[1m] offset 2m) + max_over_time(seconds[3m:2m] @ 600)").unwrap();
    let expected = [(5 * MINUTE + 1, HOUR), (7 * MINUTE + 1, 58 * MINUTE), (3 * MINUTE + 1, 10 * MINUTE)];
    assert_eq!(*storage.selected_times.borrow(), expected);
}

#[test]
fn warnings_are_given_once() {
    let storage = Counters { warning: Some("site-b has not been heard since 10:02"), ..counters(4) };
    let answer = run(&engine_on(&storage), "quantile(2, seconds) +\n sum(rate(seconds[5m]))").unwrap();
    assert_eq!(answer.storage_warnings, ["site-b has not been heard since 10:02"]);
    let annotations: String = answer.annotations.iter().map(|annotation| format!("{annotation}\n")).collect();
    expect![[r#"
        1:10: the quantile is not a number from 0 to 1
        2:11: this function is for counters, and the name or type suggests a gauge (metric "seconds")
    "#]]
    .assert_eq(&annotations);
}

#[test]
fn errors_say_what_failed_and_where() {
    let storage = counters(4);
    let engine = engine_on(&storage);
    let broken = Counters { failure: Some("the index is damaged"), ..counters(4) };
    let one = Query::parse("1").unwrap();
    let doubled = |inner: String, _| format!("label_join({inner}, 'id', '', 'id', 'id')");
    let outcomes = [
        run(&engine_on(&broken), "1 + sum(seconds)"),
        run(&engine, "abs(seconds / on (zone) seconds)"),
        run(&engine, "label_replace(-seconds, 'id', '', '', '')"),
        run(&engine, "topk(0 / 0, seconds)"),
        run(&engine, "rate(seconds[step() - 1m])"),
        run(&engine, &(0..30).fold("seconds".to_owned(), doubled)),
        run(&engine, "seconds[5m]"),
        engine.range(&one, 0, HOUR, 1),
        engine.range(&one, HOUR, 0, 1),
        engine.instant(&one, i64::MIN),
        Engine { options: Options { lookback: 0, ..Options::default() }, ..engine }.instant(&one, 0),
    ];
    let messages: String = outcomes.into_iter().map(|outcome| format!("{}\n", outcome.unwrap_err())).collect();
    expect![[r#"
        1:9: cannot read samples: the index is damaged
        1:5: several series of the right side have the labels {zone="a"}: match on more labels, or write group_left or group_right
        1:1: two series would have the same labels {zone="a"}: keep a label that tells them apart
        1:6: the count must be a number below 2^63, and is NaN
        1:6: a range or a step must be at least 1ms
        1:100: the new label value could be longer than 1048576 bytes
        a range query must return a scalar or an instant vector, and this is a range vector
        3600001 steps between start and end; the limit is 11000: use a larger step or a shorter time range
        the end is before the start, or the step is not positive; use start <= end and a step such as 15s
        the time of the query is out of range
        a range or a step must be at least 1ms
    "#]].assert_eq(&messages);
}
