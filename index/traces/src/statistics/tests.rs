//! Tests of pairing and counting.

use std::sync::Arc;

use vigil_model::{Timestamp, Value};

use super::*;

/// Each span is its id, parent, service, kind, status and, optionally, database.
fn minute(spans: &[&str]) -> Minute {
    let mut builder = MinuteBuilder::default();
    for (span, offset) in spans.iter().zip(0..) {
        let names = ["span_id", "parent_span_id", "service.name", "kind", "status", "span.db.name"];
        let stored: Vec<_> = names.into_iter().zip(span.split(' ')).chain([("trace_id", "1")]).collect();
        let value = |field| stored.iter().find(|it| it.0 == field).map_or(Value::Null, |it| Value::Str(it.1));
        builder.add(RecordPlace { local_seq: 1, offset }, Timestamp(0), &FIELDS.map(value));
    }
    builder.finish()
}

fn edges(steps: &Steps) -> Vec<String> {
    let edge = |(subject, calls): (&Subject, &Calls)| {
        let Subject::Edge { client, server, connection } = subject else { return None };
        Some(format!("{client}>{server} {connection:?} {}/{}", calls.errors, calls.count))
    };
    steps.values().flat_map(Summary::iter).filter_map(edge).collect()
}

#[test]
fn edges_depend_neither_on_order_nor_on_copies() {
    let mut spans = vec![
        "1 0 web server error",
        "2 1 web client error",
        "3 2 cart server ok",
        "4 3 cart client ok orders",
        "5 3 cart producer ok",
        "6 5 mail consumer ok",
        "7 1 ads unspecified unset",
        "8 1 web client ok",
        "8 1 zipkin server ok",
        "9 8 zipkin internal ok",
    ];
    let steps = minute(&spans).steps(&[]);
    let expected = [
        "cart>mail Messaging 0/1",
        "cart>orders Database 0/1",
        "web>ads Direct 0/1",
        "web>cart Direct 1/1",
        "web>zipkin Direct 0/1",
    ];
    assert_eq!(edges(&steps), expected);
    spans.reverse();
    spans.push("3 2 cart server ok");
    assert_eq!(minute(&spans).steps(&[]), steps);
    assert_eq!(minute(&spans).copies(), [RecordPlace { local_seq: 1, offset: 10 }]);
}

#[test]
fn a_parent_is_found_in_another_minute() {
    let children = minute(&["2 1 cart server ok"]);
    assert!(edges(&children.steps(&[])).is_empty());
    assert_eq!(edges(&children.steps(&[Arc::new(minute(&["1 0 web client ok"]))])), ["web>cart Direct 0/1"]);
}

#[test]
fn buckets_are_exact_and_quantiles_close() {
    let mut calls = Calls::default();
    (1..=20_000).for_each(|millis| calls.add(millis * 1_000_000, false, 1.0));
    for bound in BUCKET_BOUNDS_NS {
        assert_eq!(calls.count_within(bound) as i64, bound / 1_000_000);
    }
    for share in [0.01, 0.5, 0.95, 0.99] {
        assert!((calls.quantile_ns(share) as f64 / (share * 20e9) - 1.0).abs() < 0.011, "{share}");
    }
}
