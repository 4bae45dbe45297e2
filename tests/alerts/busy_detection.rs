//! Tests that notifications and acknowledgements do not wait for detection.

use serde_json::json;
use vigil_tests::Receiver;

use super::{RULE, incident, is_notified, notifications_for, tries};

/// Returns a rule that never matches [`letters`], and that no prefilter or cached automaton can speed up.
fn slow_rule(number: usize) -> String {
    let pattern = format!("[a-m][a-z]{{{}}}[^a-z]", 200 + number);
    format!("title: Slow\nid: slow-{number}\ndetection:\n  s:\n    noise|re: '{pattern}'\n  condition: s\n")
}

fn letters(count: usize) -> String {
    let mut state = 0x9e37_79b9_7f4a_7c15_u64;
    let letter = |_| {
        state ^= state << 13;
        state ^= state >> 7;
        state ^= state << 17;
        char::from(b'a' + (state % 26) as u8)
    };
    (0..count).map(letter).collect()
}

/// Nothing here measures time. Detection takes events in order, so it has been busy throughout if it has not found the
/// incident that follows the slow events. These would occupy it for far longer than a test may wait.
#[test]
fn notifications_go_on_while_detection_is_busy() {
    let receiver = Receiver::start();
    let slow_rules: Vec<String> = (0..100).map(slow_rule).collect();
    let rules: Vec<&str> = slow_rules.iter().map(String::as_str).chain([RULE]).collect();
    let (_place, cluster) = receiver.watched(1, &rules);
    let site = &cluster.sites[0];
    receiver.answer(503);
    tries(site, "before", 3);
    site.wait("the first incident is found", |site| incident(site, "before").is_some());

    let slow_event = json!({ "noise": letters(30_000) }).to_string() + "\n";
    site.client().ingest(&slow_event.repeat(200));
    tries(site, "after", 3);

    receiver.answer(200);
    site.wait("the notification is sent and recorded", |site| is_notified(site, "before"));
    assert_eq!(notifications_for(&receiver, "before").len(), 1);
    let id = incident(site, "before").expect("it was found")["id"].as_str().expect("an id").to_owned();
    let acknowledgement = json!({ "decision": "acknowledge", "by": "anna" });
    assert_eq!(site.post(&format!("/v1/incidents/{id}"), &acknowledgement.to_string()).0, 200);
    site.wait("it is acknowledged", |site| incident(site, "before").is_some_and(|it| it["state"] == "acknowledged"));
    assert_eq!(incident(site, "after"), None, "detection was not busy");
}
