//! What metrics queries compute.

use vigil_model::Timestamp;
use vigil_query::TimeRange;
use vigil_traceql::{Intervals, Measurement, MetricsError, Query, Recorder, Series, parse};

use crate::support::{SECOND, shop};

/// Returns the series at seconds 0, 2, 4 and 6.
fn computed(text: &str) -> Vec<String> {
    let Ok(Query::Metrics(query)) = parse(text) else { panic!("{text}") };
    let range = TimeRange { from: Timestamp(SECOND), to: Timestamp(5 * SECOND) };
    let intervals = Intervals::aligned(range, 2 * SECOND).expect("few steps");
    let tree = shop();
    let measure = |measurement: &Measurement| {
        let mut recorder = Recorder::new(measurement.clone(), intervals);
        for index in measurement.pipeline.evaluate(&tree).into_iter().flat_map(|set| set.spans) {
            recorder.add(tree.subject(index)).expect("few series");
        }
        recorder.finish().expect("few series")
    };
    query.combine(query.measurements.iter().map(measure).collect(), intervals).iter().map(shown).collect()
}

fn shown(series: &Series) -> String {
    let labels = series.labels.iter().map(|(name, value)| format!("{name}={value}"));
    let values = series.values.iter().map(|value| value.map_or("_".to_owned(), |value| value.to_string()));
    labels.chain(values).collect::<Vec<_>>().join(" ")
}

#[test]
fn functions_cover_the_step_that_ends_at_each_sample() {
    let cases: [(&str, &[&str]); 9] = [
        ("{} | rate()", &["__name__=rate 0 1 1 1"]),
        ("{ false } | rate()", &["__name__=rate 0 0 0 0"]),
        ("{} | count_over_time() by (.absent)", &[".absent=nil 0 2 2 2"]),
        ("{} | sum_over_time(span.code)", &["__name__=sum_over_time _ 503 _ _"]),
        ("{} | min_over_time(duration) > 200ms", &["__name__=min_over_time _ _ 0.3 0.5"]),
        ("{} | quantile_over_time(duration, .5, .9)", &["p=0.5 _ 0.1 0.3 0.5", "p=0.9 _ 0.2 0.4 0.6"]),
        ("({ status = error } > {}) | histogram_over_time(duration)", &["__bucket=0.536870912 0 0 2 0"]),
        ("{} | max_over_time(duration) by (status) | topk(1)", &["status=unset _ _ 0.4 0.6", "status=error _ 0.2 _ _"]),
        ("100 * ({ status = error } | rate() by (name)) / ({} | rate())", &["name=charge _ 50 0 0"]),
    ];
    for (query, series) in cases {
        assert_eq!(computed(query), series, "{query}");
    }
}

#[test]
fn compare_splits_the_spans_and_marks_omitted_values() {
    let mut series = computed("{} | compare({ status = error }, 1)");
    series.retain(|series| series.contains("service.name"));
    let expected = [
        "__meta_type=baseline resource.service.name=db 0 0 2 0",
        "__meta_type=baseline_total resource.service.name=nil 0 1 2 2",
        "__meta_type=selection resource.service.name=pay 0 1 0 0",
        "__meta_type=selection_total resource.service.name=nil 0 1 0 0",
        "__meta_error=__too_many_values__ resource.service.name=nil",
    ];
    assert_eq!(series, expected);
}

#[test]
fn the_widest_range_does_not_overflow() {
    assert_eq!(Intervals::aligned(TimeRange::ALL, 1).err(), Some(MetricsError::Steps));
    assert_eq!(Intervals::whole(TimeRange::ALL).range(), TimeRange::ALL);
}
