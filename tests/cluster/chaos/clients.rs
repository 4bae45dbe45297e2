//! A writer, a querier and a subscriber, which use the members in turn, as behind a load balancer.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead, BufReader};
use std::sync::{Arc, Mutex, MutexGuard};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use vigil_model::Timestamp;
use vigil_tests::{Client, TestClock};

use super::ledger::{BATCH_EVENTS, COUNT_BY_BATCH, Ledger, counts_in, number};

pub(super) const SUBSCRIPTION: &str = "/v1/subscriptions/all";
/// The pause between two requests of a client.
const PAUSE: Duration = Duration::from_millis(400);
/// How long the subscriber stays with one member.
const STREAM_TIME: Duration = Duration::from_secs(10);
/// One batch in this many is followed by an event that has already expired. It is prime, so every member gets some.
const EXPIRED_EVERY: u64 = 7;

/// A member as its clients know it, also while it is down.
#[derive(Clone)]
pub(super) struct Endpoint {
    pub(super) url: String,
    pub(super) clock: TestClock,
}

/// What the clients share with the test. They end when no endpoint is left.
#[derive(Default)]
pub(super) struct Clients {
    pub(super) endpoints: Mutex<Vec<Endpoint>>,
    pub(super) ledger: Mutex<Ledger>,
    /// Each batch has one more event about this person. The writer holds the lock until it has its answer.
    person: Mutex<String>,
    /// The places in each batch of the events that the subscriber got.
    pub(super) subscribed: Mutex<BTreeMap<u64, BTreeSet<u64>>>,
}

pub(super) fn locked<T>(shared: &Mutex<T>) -> MutexGuard<'_, T> {
    shared.lock().expect("no client has found a broken promise")
}

impl Clients {
    /// A client that finds a broken promise panics.
    pub(super) fn start(self: &Arc<Clients>) -> Vec<JoinHandle<()>> {
        let start = |request: fn(&Clients, &Endpoint)| {
            let clients = self.clone();
            std::thread::spawn(move || {
                for turn in 0.. {
                    std::thread::sleep(PAUSE);
                    let endpoints = locked(&clients.endpoints).clone();
                    let Some(member) = endpoints.iter().cycle().nth(turn) else { return };
                    request(&clients, member);
                }
            })
        };
        vec![start(Clients::write), start(Clients::query), start(Clients::subscribe)]
    }

    /// Nothing is written while the result lives. It is the person whom batches mention.
    pub(super) fn pause_writes(&self) -> MutexGuard<'_, String> {
        locked(&self.person)
    }

    fn write(&self, member: &Endpoint) {
        let person = locked(&self.person);
        let batch = locked(&self.ledger).next_batch();
        let send = |events: Vec<Value>| {
            let lines: Vec<String> = events.iter().map(Value::to_string).collect();
            let headers = [("content-type", "application/x-ndjson")];
            let answer = Client::new(&member.url).post("/v1/ingest", &headers, lines.join("\n").as_bytes());
            answer.is_ok_and(|answer| answer.status == 200)
        };
        let kept = (0..BATCH_EVENTS).map(|place| json!({"kind": "kept", "batch": batch, "place": place}));
        if send(kept.chain([json!({"person": *person})]).collect()) {
            locked(&self.ledger).acknowledge(batch);
        }
        if batch.is_multiple_of(EXPIRED_EVERY) {
            send(vec![json!({"kind": "expired", "time": "2001-01-01T00:00:00Z"})]);
        }
    }

    fn query(&self, member: &Endpoint) {
        let asked_at = Instant::now();
        let answer = Client::new(&member.url).get("/v1/query", &[("q", COUNT_BY_BATCH), ("limit", "10000")]);
        let Some(answer) = answer.ok().filter(|answer| answer.status == 200).map(|answer| answer.json()) else {
            return;
        };
        let found = counts_in(&answer);
        let ledger = locked(&self.ledger);
        assert_eq!(ledger.excessive(&found), [0_u64; 0], "{} doubles or invents events: {answer}", member.url);
        if answer["complete"] != true {
            return;
        }
        // `as_of` is by the member's clock, which may be wrong. A jump since then only makes the answer look older.
        let as_of: Timestamp = answer["as_of"]["time"].as_str().expect("a text").parse().expect("a time");
        let age = member.clock.now().saturating_sub(Duration::from_nanos(as_of.0.unsigned_abs()));
        let lacking = asked_at.checked_sub(age).map(|as_of| ledger.lacking(&found, as_of)).unwrap_or_default();
        assert_eq!(lacking, [0_u64; 0], "a complete answer of {} lacks batches: {answer}", member.url);
    }

    fn subscribe(&self, member: &Endpoint) {
        let request = ureq::get(format!("{}{SUBSCRIPTION}/events", member.url));
        let Ok(stream) = request.config().timeout_global(Some(STREAM_TIME)).build().call() else { return };
        let lines = BufReader::new(stream.into_body().into_reader()).lines().map_while(Result::ok);
        for delivery in lines.filter_map(|line| serde_json::from_str::<Value>(&line).ok()) {
            for event in delivery["events"].as_array().into_iter().flatten() {
                locked(&self.subscribed).entry(number(&event["batch"])).or_default().insert(number(&event["place"]));
            }
            let receipt = json!({"batch": delivery["batch"]}).to_string();
            let headers = [("content-type", "application/json")];
            // If this fails, the events come again.
            let _ = Client::new(&member.url).post(&format!("{SUBSCRIPTION}/ack"), &headers, receipt.as_bytes());
        }
    }
}
