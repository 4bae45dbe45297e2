//! Tests that stages with a memory apply to a request with an idempotency key, and give its retry the same events.

use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use vigil_ingest::limits::UNFINISHED_REQUESTS_MAX;
use vigil_ingest::{Attempt, DecoderConfig, Format, Pipeline, Resolver, StageContext};
use vigil_model::Hash;
use vigil_model::tree::{Content, Node, Place};

use crate::decode;
use crate::settings::{map, text};

/// Knows no name at the first lookup.
#[derive(Default)]
struct Late(AtomicBool);

impl Resolver for Late {
    fn name(&self, _: IpAddr) -> Option<Arc<str>> {
        self.0.swap(true, Ordering::Relaxed).then(|| "known".into())
    }
}

fn pipeline(stages: Vec<Node>) -> Arc<Pipeline> {
    let mut context = StageContext { resolver: Arc::new(Late::default()), ..StageContext::bare() };
    let pipeline = Pipeline::read(&Node { at: Place::default(), content: Content::List(stages) }, &mut context);
    assert!(context.faults.is_empty(), "{:?}", context.faults);
    Arc::new(pipeline)
}

fn begin(pipeline: &Pipeline, key: &str) -> Arc<Attempt> {
    pipeline.attempt(Hash::of("key", key.as_bytes()), Hash([0; 32])).expect("a stage has a memory")
}

/// Sends each word as a line, and returns the values of the kept events.
fn send(pipeline: &Arc<Pipeline>, attempt: Arc<Attempt>, words: &str) -> String {
    let usual = crate::decoder_config(Format::Lines);
    let config = DecoderConfig { pipeline: Arc::clone(pipeline), attempt: Some(attempt), ..usual };
    let outcome = decode(&config, &[words.replace(' ', "\n").as_bytes()]);
    let records = outcome.records();
    Vec::from_iter(records.iter().flat_map(|record| record.fields().map(|(_, value)| value.to_string()))).join(" ")
}

#[test]
fn a_retry_keeps_the_same_events_and_is_not_counted() {
    let limit = map(&[("limit", map(&[("rate", text("2/h"))]))]);
    for (stage, kept, dropped) in [(text("dedupe"), "a b c", 1), (limit, "a a", 2)] {
        let pipeline = pipeline(vec![stage]);
        assert_eq!(send(&pipeline, begin(&pipeline, "k"), "a a b c"), kept);
        assert_eq!(send(&pipeline, begin(&pipeline, "other"), "a"), "");
        let retry = begin(&pipeline, "k");
        assert!(retry.has_decisions());
        assert_eq!(send(&pipeline, retry, "a a b c"), kept);
        assert_eq!(pipeline.dropped().map(|(_, events)| events).sum::<u64>(), dropped + 1);
    }
}

#[test]
fn a_retry_decides_what_the_first_attempt_has_not_reached() {
    let pipeline = pipeline(vec![text("dedupe")]);
    let [first, retry] = [begin(&pipeline, "k"), begin(&pipeline, "k")];
    assert_eq!(send(&pipeline, first, "a a"), "a");
    assert_eq!(send(&pipeline, retry, "a a b a b"), "a b");
}

#[test]
fn a_name_that_is_resolved_meanwhile_is_added_but_drops_nothing() {
    let dns = map(&[("dns", map(&[("fields", text("message")), ("to", text("name"))]))]);
    let pipeline = pipeline(vec![dns, map(&[("drop", text("name:known"))])]);
    assert_eq!(send(&pipeline, begin(&pipeline, "k"), "192.0.2.1 192.0.2.2"), "192.0.2.1");
    assert_eq!(send(&pipeline, begin(&pipeline, "k"), "192.0.2.1 192.0.2.2"), "192.0.2.1 known");
}

#[test]
fn without_its_decisions_a_retry_loses_nothing() {
    let pipeline = pipeline(vec![text("dedupe"), map(&[("drop", text("c"))])]);
    assert_eq!(send(&pipeline, begin(&pipeline, "k"), "a a b c"), "a b");
    let retry = begin(&pipeline, "k");
    retry.forget();
    assert_eq!(send(&pipeline, retry, "a a b c"), "a a b");
    assert!(!begin(&pipeline, "k").has_decisions());
}

#[test]
fn only_unfinished_requests_displace_others() {
    let pipeline = pipeline(vec![text("dedupe")]);
    send(&pipeline, begin(&pipeline, "k"), "a");
    for n in 0..UNFINISHED_REQUESTS_MAX {
        let attempt = begin(&pipeline, &n.to_string());
        send(&pipeline, Arc::clone(&attempt), "a");
        attempt.forget();
    }
    assert!(begin(&pipeline, "k").has_decisions());
    for n in 0..UNFINISHED_REQUESTS_MAX {
        send(&pipeline, begin(&pipeline, &n.to_string()), "a");
    }
    assert!(!begin(&pipeline, "k").has_decisions());
}

#[test]
fn a_retry_loses_nothing_after_its_decisions_have_made_room() {
    let dns = map(&[("dns", map(&[("fields", text("message")), ("to", text("name"))]))]);
    let pipeline = pipeline(vec![text("dedupe"), dns, map(&[("drop", text("name:known"))])]);
    assert_eq!(send(&pipeline, begin(&pipeline, "k"), "192.0.2.1"), "192.0.2.1");
    for n in 0..UNFINISHED_REQUESTS_MAX {
        send(&pipeline, begin(&pipeline, &n.to_string()), "a");
    }
    assert_eq!(send(&pipeline, begin(&pipeline, "k"), "192.0.2.1"), "192.0.2.1 known");
}
