//! Tests that erased events disappear from query results at once, and eventually from every file of every node.

mod archived;
mod crash;
mod everywhere;
mod holds;
mod late;
mod overlapping;
mod remains;
mod restored;
mod unequal;

use serde_json::{Value, json};
use vigil_tests::{Site, files_with};

/// A string that occurs nowhere else. It has no digits, so that columns store it in one piece even inside a message.
const WHO: &str = "qzvakbwxjyct@person.example";

/// Numbered events; each `every`-th is about the person.
fn events(numbers: std::ops::Range<u64>, every: u64) -> String {
    let line = |n: u64| {
        let user = if n % every == 3 { WHO.to_owned() } else { format!("user{}@other.example", n % 50) };
        format!("{{\"n\":{n},\"user\":\"{user}\",\"message\":\"request {n} of {user} was answered\"}}\n")
    };
    numbers.map(line).collect()
}

/// The filter that finds the person.
fn filter() -> String {
    format!("user:\"{WHO}\"")
}

/// Requests an erasure on a site, and returns the response.
fn erase(site: &Site, wanted: &Value) -> Value {
    let (status, answer) = site.post("/v1/privacy/erase", &wanted.to_string());
    assert_eq!(status, 200, "{answer}");
    answer
}

/// Returns the id of the request in the response of [`erase`].
fn request_of(answer: &Value) -> &str {
    answer["request"].as_str().expect("a request")
}

/// The state of a request on every member that a site knows: (name, state), by name.
fn members(site: &Site, request: &str) -> Vec<(String, String)> {
    let answer = site.client().get("/v1/privacy/erasures", &[("request", request)]).expect("reachable").json();
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let members = answer["erasures"][0]["members"].as_array().cloned().unwrap_or_default();
    let mut members: Vec<_> = members.iter().map(|one| (text(&one["node"]), text(&one["state"]))).collect();
    members.sort();
    members
}

/// Returns the sorted names of the members on which a site sees a request as done.
fn done_on(site: &Site, request: &str) -> Vec<String> {
    members(site, request).into_iter().filter(|(_, state)| state == "done").map(|(name, _)| name).collect()
}

/// Returns an erasure request for the person whose filter is not kept for late events.
fn about_the_person() -> Value {
    json!({ "where": filter(), "reason": "request 17", "no_late": true })
}
