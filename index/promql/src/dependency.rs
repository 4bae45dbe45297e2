//! Says which results of a query a selected series can influence, without evaluating it.

use std::collections::BTreeSet;

use vigil_query::series::{BinaryOperator, Cardinality, Grouping};

use crate::ast::{Aggregation, Aggregator, Binary, Call, Expr, ExprKind, Operator};
use crate::duration::QueryTimes;
use crate::function::Function;
use crate::labels::METADATA;
use crate::{LabelMatcher, LabelSet, METRIC_NAME, Query, TextTest, ValueType};

/// How the result of a query depends on one of its selectors.
#[derive(Clone, Debug)]
pub struct Dependency<'a> {
    pub matchers: &'a [LabelMatcher],
    /// The length of its range, or 0 for an instant selector.
    pub range_ms: i64,
    /// A selected series influences only the results that agree with it in these labels.
    pub shared: LabelNames,
}

/// Some names of labels, or all names but some.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LabelNames(Grouping);

impl Query {
    /// Returns a metric that does not exist, and without which the query has no result.
    pub fn missing_metric(&self, exists: &dyn Fn(&str) -> bool) -> Option<&str> {
        missing_metric(&self.root, exists)
    }

    /// Returns a dependency for each selector.
    pub fn dependencies(&self) -> Vec<Dependency<'_>> {
        let mut found = Vec::new();
        let mut pending = vec![(&self.root, LabelNames::all_but(METADATA))];
        while let Some((expr, shared)) = pending.pop() {
            // A scalar goes into every result.
            let shared = if expr.value_type == ValueType::Scalar { LabelNames::NONE } else { shared };
            match &*expr.kind {
                ExprKind::Number(_) | ExprKind::String(_) | ExprKind::Regex(_) => {}
                ExprKind::Selector(selector) => {
                    let range = selector.range.as_ref().and_then(|range| range.as_length(&QueryTimes::default()).ok());
                    found.push(Dependency { matchers: &selector.matchers, range_ms: range.unwrap_or(0), shared });
                }
                ExprKind::Subquery(subquery) => pending.push((&subquery.inner, shared)),
                ExprKind::Negation(inner) => pending.push((inner, shared)),
                ExprKind::Call(call) => {
                    let shared = shared.intersection(&through_call(call));
                    pending.extend(call.arguments.iter().map(|argument| (argument, shared.clone())));
                }
                ExprKind::Aggregation(aggregation) => {
                    pending.extend(aggregation.parameter.iter().map(|parameter| (parameter, LabelNames::NONE)));
                    pending.push((&aggregation.inner, shared.intersection(&through_aggregation(aggregation))));
                }
                ExprKind::Binary(binary) => {
                    let [left, right] = through_binary(binary);
                    pending.push((&binary.left, shared.intersection(&left)));
                    pending.push((&binary.right, shared.intersection(&right)));
                }
            }
        }
        found
    }
}

impl LabelNames {
    pub const NONE: LabelNames = LabelNames(Grouping { without: false, labels: Vec::new() });
    pub const ALL: LabelNames = LabelNames(Grouping { without: true, labels: Vec::new() });

    pub fn all_but<'a>(names: impl IntoIterator<Item = &'a str>) -> LabelNames {
        LabelNames(Grouping { without: true, labels: names.into_iter().map(str::to_owned).collect() })
    }

    pub fn contains(&self, name: &str) -> bool {
        self.0.keeps(name)
    }

    /// Returns the labels that have one of these names.
    pub fn select(&self, labels: &LabelSet) -> LabelSet {
        self.0.group_of(labels)
    }

    pub fn intersection(&self, other: &LabelNames) -> LabelNames {
        let without = self.0.without && other.0.without;
        let listed = self.0.labels.iter().chain(&other.0.labels);
        let is_listed = |name: &&String| without || self.contains(name) && other.contains(name);
        let labels: BTreeSet<String> = listed.filter(is_listed).cloned().collect();
        LabelNames(Grouping { without, labels: labels.into_iter().collect() })
    }
}

fn missing_metric<'e>(expr: &'e Expr, exists: &dyn Fn(&str) -> bool) -> Option<&'e str> {
    let of = |inner: &'e Expr| missing_metric(inner, exists);
    match &*expr.kind {
        ExprKind::Selector(selector) => selector.matchers.iter().find_map(|matcher| match &matcher.test {
            TextTest::Equal(name) if matcher.label == METRIC_NAME && !exists(name) => Some(name.as_str()),
            _ => None,
        }),
        ExprKind::Call(call) if matches!(call.signature.function, Function::Absent) => None,
        ExprKind::Binary(binary) if binary.operator == Operator::OR => of(&binary.right).and(of(&binary.left)),
        ExprKind::Binary(binary) if binary.operator == Operator::Common(BinaryOperator::Unless) => of(&binary.left),
        other => other.children().into_iter().find_map(of),
    }
}

fn through_call(call: &Call) -> LabelNames {
    let second_text = || call.arguments.get(1).map(Expr::text);
    match call.signature.function {
        Function::Absent | Function::Info => LabelNames::NONE,
        Function::LabelJoin | Function::LabelReplace => LabelNames::all_but(second_text()),
        Function::HistogramQuantiles => LabelNames::all_but(second_text().into_iter().chain(["le"])),
        Function::HistogramQuantile | Function::HistogramFraction => LabelNames::all_but(["le"]),
        _ => LabelNames::ALL,
    }
}

fn through_aggregation(aggregation: &Aggregation) -> LabelNames {
    let grouping = aggregation.grouping.clone().map_or(LabelNames::NONE, LabelNames);
    if aggregation.aggregator == Aggregator::CountValues {
        return grouping.intersection(&LabelNames::all_but(aggregation.parameter.iter().map(Expr::text)));
    }
    grouping
}

/// Returns the labels that the results share with the left side, and with the right one.
fn through_binary(binary: &Binary) -> [LabelNames; 2] {
    if [&binary.left, &binary.right].iter().any(|side| side.value_type == ValueType::Scalar) {
        return [LabelNames::ALL, LabelNames::ALL];
    }
    let matching = &binary.modifiers.matching;
    let matched = LabelNames(Grouping { without: !matching.on, labels: matching.labels.clone() });
    if binary.operator == Operator::OR {
        return [matched, LabelNames::ALL];
    }
    if matches!(binary.operator, Operator::Common(BinaryOperator::And | BinaryOperator::Unless)) {
        return [LabelNames::ALL, matched];
    }
    let not_copied = |copied: &[String]| LabelNames::all_but(copied.iter().map(String::as_str));
    match &matching.cardinality {
        Cardinality::One => [matched.clone(), matched],
        Cardinality::Left(copied) => [not_copied(copied), matched.intersection(&not_copied(copied))],
        Cardinality::Right(copied) => [matched.intersection(&not_copied(copied)), not_copied(copied)],
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns, for each selector in the order of their names, which of some labels it shares with the results.
    fn shared(text: &str) -> Vec<String> {
        let query = Query::parse(text).unwrap();
        let mut dependencies = query.dependencies();
        dependencies.sort_by_key(|dependency| format!("{:?}", dependency.matchers));
        let kept = |dependency: &Dependency<'_>| {
            ["instance", "job", "le"].into_iter().filter(|name| dependency.shared.contains(name)).collect::<Vec<_>>()
        };
        dependencies.iter().map(|dependency| kept(dependency).join(" ")).collect()
    }

    #[test]
    fn a_series_influences_the_results_that_share_its_labels() {
        assert_eq!(shared("rate(a[5m]) > 1"), ["instance job le"]);
        assert_eq!(shared("histogram_quantile(0.9, sum by (job, le) (a))"), ["job"]);
        assert_eq!(shared("sum without (job) (a) / on (instance, job) b"), ["instance", "instance job"]);
        assert_eq!(shared("a > on (job) group_left (le) b"), ["instance job", "job"]);
        assert_eq!(shared("a unless on (job) b"), ["instance job le", "job"]);
        assert_eq!(shared("a or on (job) b"), ["job", "instance job le"]);
        assert_eq!(shared(r#"label_replace(a, "job", "$1", "instance", "(.*)")"#), ["instance le"]);
    }

    #[test]
    fn some_series_influence_every_result() {
        assert_eq!(shared("a / scalar(b)"), ["instance job le", ""]);
        for text in ["absent(a)", "absent_over_time(a[1h])", "topk(3, a)", "max_over_time(sum(a)[1h:])"] {
            assert_eq!(shared(text), [""], "{text}");
        }
    }
}
