//! Generates queries that have valid types, and samples for them.

use proptest::prelude::*;
use proptest::sample::select;
use vigil_promql::{Bucket, Histogram, LabelSet, Layout, METRIC_NAME, ResetHint, STALE, Value};

use crate::harness::MemoryStore;

/// Milliseconds after which there are no samples.
pub(crate) const DATA_END: i64 = 900_000;

/// In a template, `V` stands for an instant vector, `R` for a range vector, `S` for a scalar, `D` for a duration, `O`
/// for an operator and `G` for a grouping.
#[rustfmt::skip]
const VECTORS: &[&str] = &[
    "(V) O (V)", "(V) O (V)", "(V) O (S)", "(S) O (V)", "-(V)", "(V) > bool (S)", "(V) </ (S)", "(V) >/ (S)",
    "(V) O on (i, j) (V)", "(V) O on (i) group_left (k) (max by (i) (V))",
    "(sum by (j) (V)) O ignoring (i) group_right () (V)",
    "(V) O fill(2) (V)", "(V) O on (i) group_left () fill_left(-1) (sum by (i) (V))",
    "(V) or (V)", "(V) or on (i) (V)", "(V) and on (j) (V)", "(V) unless ignoring (j) (V)",
    "sum G (V)", "avg G (V)", "min G (V)", "count G (V)", "group G (V)", "stddev G (V)", "quantile G (S, V)",
    "topk G (2, V)", "bottomk G (S, V)", "limitk G (1, V)", "limit_ratio(0.5, V)", "count_values G (\"j\", V)",
    "rate(R)", "increase(R)", "delta(R)", "irate(R)", "idelta(R)", "deriv(R)", "changes(R)", "resets(R)",
    "sum_over_time(R)", "avg_over_time(R)", "max_over_time(R)", "count_over_time(R)", "last_over_time(R)",
    "first_over_time(R)", "stdvar_over_time(R)", "mad_over_time(R)", "ts_of_min_over_time(R)", "absent_over_time(R)",
    "quantile_over_time(S, R)", "predict_linear(R, S)", "double_exponential_smoothing(R, 0.3, 0.6)",
    "rate(a[D] anchored)", "increase(h[D] smoothed)", "delta(b[D] smoothed)", "changes(b[D] anchored)",
    "abs(V)", "sqrt(V)", "round(V, S)", "clamp(V, S, S)", "hour(V)", "timestamp(V)", "absent(V)", "vector(S)",
    "sort(V)", "sort_by_label(V, \"j\")", "info(V, {__name__=\"b\"})",
    "label_replace(V, \"k\", \"x$1\", \"i\", \"(1|\\\\.)\")", "label_join(V, \"j\", \"\\n\", \"i\", \"j\")",
    "histogram_quantile(S, V)", "histogram_fraction(S, S, V)", "histogram_quantiles(V, \"q\", S, 0.5)",
    "histogram_count(V)", "histogram_stddev(V)",
];
#[rustfmt::skip]
const SELECTORS: &[&str] = &[
    "a", "a", "b", "h", "c", "a{i=\"1\"}", "{\"b\", j!~\"2|\"}", "{__name__=~\"a|h\", i!=\"1\"}", "none",
];
const SHIFTS: &[&str] = &["", "", "", " offset 1m", " offset -(D)", " @ 300.5", " offset 20s @ 600"];
const RANGES: &[&str] = &["(V)[D:20s]", "(V)[D:] offset 7s", "(V)[2m:D] @ 500"];
const SCALARS: &[&str] = &["scalar(V)", "(S) + (S)", "(S) ^ (S)", "(S) <= bool (S)", "-(S)", "min_of(S, S)"];
const NUMBERS: &[&str] = &["0", "0.5", "0.9", "1", "3", "-2", "Inf", "NaN", "time() / 600", "1m30s", "pi()"];
const DURATIONS: &[&str] = &["45s", "2m", "5m", "100", "(1m + 5) * 2", "max_of(10s, 3m - -1s)", "-2 ^ 2 + 1m"];
const OPERATORS: &[&str] = &["+", "-", "*", "/", "%", "^", "atan2", "==", "!=", ">", "<="];
const GROUPINGS: &[&str] = &["", "by (i)", "by (j, le)", "without (i)", "by (\"a b\")"];

/// Returns queries for an instant vector or a scalar, with every operand in parentheses.
pub(crate) fn query() -> impl Strategy<Value = String> {
    let choices = prop::collection::vec(any::<u16>(), 64);
    (select(&["V", "V", "V", "S"][..]), 1..4_u32, choices)
        .prop_map(|(root, depth, choices)| expand(root, depth, &mut choices.into_iter()))
}

/// Replaces the placeholders of `template`, with `depth` more levels of functions and operators.
fn expand(template: &str, depth: u32, choices: &mut dyn Iterator<Item = u16>) -> String {
    let mut text = String::new();
    for c in template.chars() {
        let mut pick = |options: &[&'static str]| options[usize::from(choices.next().unwrap_or(0)) % options.len()];
        let replacement = match c {
            'V' if depth == 0 => format!("{}{}", pick(SELECTORS), pick(SHIFTS)),
            'V' => pick(VECTORS).to_owned(),
            'R' if depth == 0 => format!("{}[D]{}", pick(SELECTORS), pick(SHIFTS)),
            'R' => pick(RANGES).to_owned(),
            'S' if depth == 0 => pick(NUMBERS).to_owned(),
            'S' => pick(SCALARS).to_owned(),
            'D' => pick(DURATIONS).to_owned(),
            'O' => pick(OPERATORS).to_owned(),
            'G' => pick(GROUPINGS).to_owned(),
            _ => {
                text.push(c);
                continue;
            }
        };
        text.push_str(&expand(&replacement, depth.saturating_sub(1), choices));
    }
    text
}

/// The samples of all series. Unlike a store, it can be printed when a test fails.
#[derive(Clone, Debug)]
pub(crate) struct Data(Vec<(LabelSet, Vec<(i64, Value)>)>);

impl Data {
    pub(crate) fn store(&self) -> MemoryStore {
        let mut store = MemoryStore::default();
        for (labels, samples) in &self.0 {
            samples.iter().for_each(|(time, value)| store.insert(labels, *time, value.clone()));
        }
        store
    }
}

/// Returns floats in `a`, both types in `b`, histograms in `h`, and classic buckets in `c`.
pub(crate) fn data() -> impl Strategy<Value = Data> {
    let native = || prop_oneof![9 => histogram().prop_map(Value::from), 1 => Just(Value::Float(STALE))].boxed();
    let either = || prop_oneof![4 => float(), 1 => native()].boxed();
    let all = vec![
        series("a", [("i", "1"), ("j", "1")], float()),
        series("a", [("i", "1"), ("j", "2")], float()),
        series("a", [("i", "2"), ("j", "1")], float()),
        series("b", [("i", "1"), ("j", "1")], either()),
        series("b", [("i", "2"), ("k", "1")], either()),
        series("h", [("i", "1"), ("j", "1")], native()),
        series("h", [("i", "3"), ("j", "1")], native()),
        series("c", [("i", "1"), ("le", "1")], float()),
        series("c", [("i", "1"), ("le", "+Inf")], float()),
    ];
    all.prop_map(Data)
}

fn series(
    name: &str,
    labels: [(&str, &str); 2],
    value: BoxedStrategy<Value>,
) -> BoxedStrategy<(LabelSet, Vec<(i64, Value)>)> {
    let pairs = labels.into_iter().chain([(METRIC_NAME, name)]);
    let labels: LabelSet = pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
    // Round times often fall exactly on the end of a range.
    let time = (0..DATA_END / 5_000).prop_map(|slot| slot * 5_000);
    (Just(labels), prop::collection::vec((time, value), 0..24)).boxed()
}

fn float() -> BoxedStrategy<Value> {
    let special = select(&[STALE, STALE, f64::NAN, f64::INFINITY, -1.5, 1e308][..]);
    prop_oneof![9 => (0..20).prop_map(f64::from), 1 => special].prop_map(Value::Float).boxed()
}

pub(crate) fn histogram() -> impl Strategy<Value = Histogram> {
    let exponential = (-1..2_i8, select(&[0.0, 0.5, 1.3][..]))
        .prop_map(|(schema, zero_threshold)| Layout::Exponential { schema, zero_threshold });
    let custom = select(&[[1.0, 2.0, 4.0], [-1.0, 2.0, 3.0]][..]).prop_map(|bounds| Layout::Custom(bounds.into()));
    let counts = || prop::collection::vec((0..6).prop_map(f64::from), 0..4);
    let hint = select(&[ResetHint::Unknown, ResetHint::Unknown, ResetHint::Reset, ResetHint::Gauge][..]);
    (prop_oneof![4 => exponential, 1 => custom], counts(), counts(), hint).prop_map(|(layout, above, below, hint)| {
        let is_custom = matches!(layout, Layout::Custom(_));
        let first_index = if is_custom { 0 } else { 2 };
        let buckets = |counts: Vec<f64>| (first_index..).zip(counts).map(|(index, count)| Bucket { index, count });
        let positive: Vec<Bucket> = buckets(above).collect();
        let negative: Vec<Bucket> = if is_custom { Vec::new() } else { buckets(below).collect() };
        let zero_count = if is_custom { 0.0 } else { 1.0 };
        let count = zero_count + positive.iter().chain(&negative).map(|bucket| bucket.count).sum::<f64>();
        Histogram { layout, count, sum: count * 1.5, zero_count, positive, negative, hint }
    })
}
