//! Tests of pairing and counting.

use std::sync::Arc;

use vigil_model::{List, Timestamp, Value};

use super::*;

/// Each span is its id, parent, service, kind and status, and then any `field=value`. `link=ID` is a link.
fn minute(spans: &[impl AsRef<str>]) -> Minute {
    let mut builder = MinuteBuilder::default();
    for (span, offset) in spans.iter().zip(0..) {
        let mut words = span.as_ref().split(' ');
        let names = ["span_id", "parent_span_id", "service.name", "kind", "status"];
        let mut stored: Vec<_> = names.into_iter().zip(&mut words).collect();
        stored.extend(words.filter_map(|word| word.split_once('=')));
        stored.push(("trace_id", "1"));
        let text = |field: &str| stored.iter().find(|it| it.0 == field).map(|it| it.1);
        let (mut linked_traces, mut linked_spans) = (Vec::new(), Vec::new());
        for (_, id) in stored.iter().filter(|it| it.0 == "link") {
            Value::Str("1").encode(&mut linked_traces);
            Value::Str(id).encode(&mut linked_spans);
        }
        let values = FIELDS.map(|field| match field {
            "links.trace_id" => Value::List(List::from_encoded(&linked_traces)),
            "links.span_id" => Value::List(List::from_encoded(&linked_spans)),
            _ => text(field).map_or(Value::Null, Value::Str),
        });
        let start = Timestamp(text("start").map_or(0, |start| start.parse().unwrap()));
        builder.add(RecordPlace { local_seq: 1, offset }, start, &values);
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
        "4 3 cart client ok span.db.name=orders",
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
    (1..=20_000).for_each(|millis| calls.add(Call { duration_ns: millis * 1_000_000, ..Call::default() }, false, 1.0));
    for bound in BUCKET_BOUNDS_NS {
        assert_eq!(calls.count_within(bound) as i64, bound / 1_000_000);
    }
    for share in [0.01, 0.5, 0.95, 0.99] {
        assert!((calls.quantile_ns(share) as f64 / (share * 20e9) - 1.0).abs() < 0.011, "{share}");
    }
}

#[test]
fn an_unanswered_call_counts_for_the_service_that_answers_at_its_address() {
    let up = Arc::new(minute(&[
        "1 0 web client ok span.server.address=box span.server.port=81",
        "2 1 cart server ok",
        "3 0 web client ok span.server.address=box span.server.port=82",
        "4 3 pay server ok",
        "5 0 web client ok name=Ads/Get",
        "6 5 ads server ok",
    ]));
    let down = minute(&[
        "7 0 web client error span.http.url=http://me:secret@box:81/a?b",
        "8 7 web internal error name=connect",
        "9 0 web client error name=Ads/Get",
    ]);
    assert_eq!(edges(&down.steps(&[up])), ["web>ads Direct 1/1", "web>cart Direct 1/1"]);
    assert_eq!(edges(&down.steps(&[])), ["web>box Direct 1/1"]);
}

#[test]
fn no_service_is_blamed_for_a_gateway() {
    let spans = [
        "1 0 web client ok span.peer.service=gate",
        "2 1 cart server ok",
        "3 0 web client ok span.peer.service=gate",
        "4 3 pay server ok",
        "5 0 web client error span.peer.service=gate",
    ];
    assert_eq!(edges(&minute(&spans).steps(&[])), ["web>cart Direct 0/1", "web>gate Direct 1/1", "web>pay Direct 0/1"]);
}

#[test]
fn a_call_counts_once_if_it_is_wrapped_or_answered_in_another_minute() {
    let clients =
        minute(&["1 0 web client ok span.rpc.service=Cart", "2 1 web client ok span.net.peer.name=cart.shop.svc"]);
    assert_eq!(edges(&clients.steps(&[])), ["web>cart Direct 0/1"]);
    assert!(edges(&clients.steps(&[Arc::new(minute(&["3 2 cart server ok"]))])).is_empty());
}

#[test]
fn each_linked_span_makes_one_call() {
    let earlier = Arc::new(minute(&["1 0 web producer ok span.messaging.destination.name=orders"]));
    let later = Arc::new(minute(&[
        "2 0 web producer ok",
        "3 0 web producer ok",
        "4 3 mail consumer ok link=1 link=2 link=2 link=3 link=99",
    ]));
    assert_eq!(edges(&later.steps(std::slice::from_ref(&earlier))), ["web>mail Messaging 0/3"]);
    assert!(edges(&earlier.steps(&[later])).is_empty());
    assert_eq!(edges(&earlier.steps(&[])), ["web>orders Messaging 0/1"]);
}

/// Summarizes one span for each number, which is also its start.
fn named(numbers: std::ops::Range<u32>, name: impl Fn(u32) -> String) -> Summary {
    let spans: Vec<_> = numbers.map(|id| format!("{id} 0 web server ok start={id} name={}", name(id))).collect();
    minute(&spans).steps(&[]).into_values().next().unwrap()
}

fn operations(summary: &Summary) -> BTreeMap<&str, f64> {
    let counts = summary.iter().filter_map(|(subject, calls)| match subject {
        Subject::Operation { name, .. } => Some((&**name, calls.count)),
        _ => None,
    });
    counts.collect()
}

#[test]
fn names_beyond_the_limit_are_merged_and_ids_crowd_out_no_other_name() {
    let with_ids = named(1..5_002, |id| if id > 5_000 { "/v2/cart".to_owned() } else { format!("/v2/users/{id}/é") });
    let counts = operations(&with_ids);
    assert_eq!((counts.len(), counts["/v2/users/{id}/é"], counts["/v2/cart"]), (102, 4_900.0, 1.0));
    let plain = named(1..1_501, |id| "x".repeat(id as usize));
    let counts = operations(&plain);
    assert_eq!((counts.len(), counts[OTHER_NAMES]), (1_001, 500.0));
}

#[test]
fn the_same_names_are_kept_however_the_time_is_divided() {
    let mut names = NameLimit::default();
    let mut whole = Summary::default();
    let mut piecewise = Summary::default();
    for numbers in [1..70, 70..140, 140..210] {
        let part = named(numbers, |id| format!("/{}", 999 - id));
        whole.merge(&part);
        piecewise.merge(&names.apply(part));
    }
    assert_eq!(NameLimit::default().apply(whole), piecewise);
}
