//! Reads the keys of a test file that concern metric rules.

use std::sync::Arc;

use vigil_model::Timestamp;
use vigil_model::tree::Options;
use vigil_promql::{LabelSet, Query, Series, Value, notation};
use vigil_respond::alerts::ALERT_NAME;

use super::{ExpectedAlerts, ExpectedResults, TestCase, TestSettings};
use crate::limits::{TEST_ROUNDS_MAX, TEST_SAMPLES_MAX};
use crate::rules::UnstoredSeries;
use crate::rules::read::{DEFAULT_INTERVAL_MS, duration, list, pairs, texts};

impl TestSettings {
    pub fn read(file: &mut Options<'_, '_>) -> TestSettings {
        // Values are always compared with a tolerance.
        file.flag("fuzzy_compare", false);
        TestSettings {
            interval_ms: interval(file, "evaluation_interval").unwrap_or(DEFAULT_INTERVAL_MS),
            group_order: file.texts("group_eval_order").into_iter().map(|(_, name)| name.to_owned()).collect(),
        }
    }
}

impl TestCase {
    pub fn read(case: &mut Options<'_, '_>, settings: &TestSettings) -> TestCase {
        // They are empty on a node, so they are in a test too.
        case.node("external_labels");
        case.node("external_url");
        let start = case.read("start_timestamp", start_time).unwrap_or(0);
        let step = interval(case, "interval").unwrap_or(settings.interval_ms);
        let mut input = UnstoredSeries::default();
        let mut samples = 0;
        read_each(case, "input_series", |options| {
            let series = input_series(options, start, step)?;
            samples += series.samples.len();
            (samples <= TEST_SAMPLES_MAX).then(|| input.add(series))
        });
        if samples > TEST_SAMPLES_MAX {
            case.fault(case.at(), format_args!("it has more than {TEST_SAMPLES_MAX} samples"));
        }
        let alerts = read_each(case, "alert_rule_test", |options| expected_alerts(options, settings));
        let results = read_each(case, "promql_expr_test", |options| expected_results(options, settings));
        TestCase { start, input: Arc::new(input), alerts, results }
    }
}

/// Reads the maps in a list, and refuses the keys that `read` does not take.
pub fn read_each<T>(
    parent: &mut Options<'_, '_>,
    key: &'static str,
    mut read: impl FnMut(&mut Options<'_, '_>) -> Option<T>,
) -> Vec<T> {
    let mut items = Vec::new();
    for node in list(parent, key) {
        let mut options = Options::of(node, key, parent.faults());
        items.extend(read(&mut options));
        options.finish();
    }
    items
}

fn interval(options: &mut Options<'_, '_>, key: &'static str) -> Option<i64> {
    options.read(key, duration).filter(|millis| *millis > 0)
}

fn start_time(text: &str) -> Result<i64, &'static str> {
    let of_seconds = text.parse::<u32>().ok().map(|seconds| i64::from(seconds) * 1_000);
    of_seconds.or_else(|| Some(text.parse::<Timestamp>().ok()?.millis())).ok_or("expected Unix seconds or RFC 3339")
}

fn eval_time(options: &mut Options<'_, '_>, settings: &TestSettings) -> i64 {
    let after = options.read("eval_time", duration).unwrap_or(0);
    if after / settings.interval_ms > TEST_ROUNDS_MAX {
        options.fault(options.at(), format_args!("`eval_time` is more than {TEST_ROUNDS_MAX} evaluations away"));
    }
    after
}

fn input_series(options: &mut Options<'_, '_>, start: i64, step: i64) -> Option<Series<Value>> {
    let points = options.read("values", notation::points).unwrap_or_default();
    let (at, text) = options.required("series")?;
    let labels =
        notation::label_set(text).inspect_err(|why| options.fault(at, format_args!("`series`: {why}"))).ok()?;
    let samples = (0..).zip(points).filter_map(|(index, point)| Some((start + index * step, point?.value)));
    Some(Series { labels, samples: samples.collect() })
}

fn expected_alerts(options: &mut Options<'_, '_>, settings: &TestSettings) -> Option<ExpectedAlerts> {
    let after = eval_time(options, settings);
    let name = options.required("alertname").map(|(_, name)| name.to_owned());
    let mut firing = read_each(options, "exp_alerts", |alert| {
        let [mut labels, annotations] = ["exp_labels", "exp_annotations"].map(|key| present_pairs(alert, key));
        labels.insert(ALERT_NAME.to_owned(), name.clone()?);
        Some((labels, annotations))
    });
    firing.sort();
    Some(ExpectedAlerts { after, name: name?, firing })
}

fn present_pairs(options: &mut Options<'_, '_>, key: &'static str) -> LabelSet {
    texts(&pairs(options, key)).into_iter().filter(|(_, value)| !value.is_empty()).collect()
}

fn expected_results(options: &mut Options<'_, '_>, settings: &TestSettings) -> Option<ExpectedResults> {
    let after = eval_time(options, settings);
    let samples = read_each(options, "exp_samples", |sample| {
        let labels = sample.read("labels", notation::label_set).unwrap_or_default();
        let float = sample.read("value", yaml_float).map(Value::Float);
        Some((labels, sample.read("histogram", notation::value).or(float).unwrap_or(Value::Float(0.0))))
    });
    let (at, text) = options.required("expr")?;
    let query = Query::parse(text).inspect_err(|why| options.fault(at, format_args!("`expr`: {why}"))).ok()?;
    Some(ExpectedResults { after, query, samples: samples.into_iter().collect() })
}

fn yaml_float(text: &str) -> Result<f64, std::num::ParseFloatError> {
    text.to_lowercase().replace(".inf", "inf").replace(".nan", "nan").parse()
}
