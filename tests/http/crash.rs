//! Tests that after `kill -9` at any moment nothing acknowledged is lost or duplicated.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use vigil_tests::{Client, NodeProcess, eventually, unsettled};

/// How many more requests are acknowledged before each crash.
const REQUESTS_BEFORE_CRASH: [u64; 4] = [3, 19, 47, 101];
/// Events in one request.
const BATCH: u64 = 200;

/// Sends numbered events until the node dies, and counts the acknowledged ones in `acknowledged`.
fn send_until_dead(client: &Client, acknowledged: &AtomicU64, stop: &AtomicBool) {
    while !stop.load(Ordering::Relaxed) {
        let first = acknowledged.load(Ordering::Relaxed);
        let body: String = (first..first + BATCH).map(|n| format!("{{\"n\":{n},\"message\":\"event\"}}\n")).collect();
        let key = format!("from-{first}");
        let headers = [("content-type", "application/x-ndjson"), ("idempotency-key", key.as_str())];
        match client.post("/v1/ingest", &headers, body.as_bytes()) {
            Ok(answer) if answer.status == 200 => {
                acknowledged.fetch_add(answer.json()["accepted"].as_u64().expect("a number"), Ordering::Relaxed);
            }
            _ => return,
        }
    }
}

#[test]
fn nothing_acknowledged_is_lost_and_nothing_is_doubled() {
    let place = tempfile::tempdir().expect("a place for tests");
    let dir = place.path().join("data");
    let acknowledged = Arc::new(AtomicU64::new(0));
    let _unsettled = unsettled("it is written to and queried while it recovers from a crash");
    for (round, requests) in REQUESTS_BEFORE_CRASH.into_iter().enumerate() {
        let crash_at = acknowledged.load(Ordering::Relaxed) + requests * BATCH;
        let node = NodeProcess::start(&dir);
        let stop = Arc::new(AtomicBool::new(false));
        let sender = {
            let client = node.client();
            let acknowledged = acknowledged.clone();
            let stop = stop.clone();
            std::thread::spawn(move || send_until_dead(&client, &acknowledged, &stop))
        };
        eventually("the requests are acknowledged", || {
            acknowledged.load(Ordering::Relaxed) >= crash_at || sender.is_finished()
        });
        node.kill();
        stop.store(true, Ordering::Relaxed);
        sender.join().expect("the sender ends with the node");

        let node = NodeProcess::start(&dir);
        let count = node.client().count("event");
        let promised = acknowledged.load(Ordering::Relaxed);
        assert!(count >= promised, "round {round}: {count} events, {promised} were acknowledged");
        assert!(
            count <= promised + BATCH,
            "round {round}: {count} events, {promised} acknowledged, one batch in flight"
        );
        assert_eq!(node.stop().code, Some(0));
    }
    let node = NodeProcess::start(&dir);
    let promised = acknowledged.load(Ordering::Relaxed);
    assert!(promised > 0, "the test sent something");
    // Every number below the acknowledged count is stored exactly once.
    assert_eq!(node.client().count(&format!("n:<{promised}")), promised);
}
