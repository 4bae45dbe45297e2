//! Checks the responses of real nodes, and the examples of `openapi.json`, against the schemas in that document.
//!
//! This covers Vigil's own routes. Those that emulate other products have no schemas, and tests of their own.

mod checker;
mod tour;
mod validate;

use std::collections::BTreeSet;

use serde_json::Value;

use self::validate::{resolve, violations};

/// Paths below `/v1/` that belong to the protocols of Datadog and OpenTelemetry.
const EMULATED: [&str; 3] = ["/v1/input", "/v1/logs", "/v1/metrics"];

/// The operations that respond with JSON and that the tour does not call.
const NOT_CALLED: [&str; 6] = [
    // Only a node can compute the proof of the shared secret.
    "POST /v1/join/offer",
    // This needs a client certificate. It returns the same type as `POST /v1/auth/login`.
    "POST /v1/sso/certificate",
    // This needs a directory server. It returns the same type as `POST /v1/auth/login`.
    "POST /v1/sso/ldap",
    // These two need an identity provider.
    "POST /v1/sso/oidc/device",
    "POST /v1/sso/oidc/device/token",
    // OpenTelemetry defines this one, but the routes below its path are ours.
    "POST /v1/traces",
];

#[test]
fn responses_match_their_schemas() {
    let checker = tour::run();
    assert!(checker.violations.is_empty(), "{}", checker.violations.join("\n"));

    let mut unchecked = BTreeSet::new();
    for (name, operation) in own_operations(&checker.document) {
        if responds_with_json(&checker.document, operation) && !checker.checked.contains(&name) {
            unchecked.insert(name);
        }
    }
    assert_eq!(Vec::from_iter(unchecked), NOT_CALLED, "call a new route in tests/http/openapi/tour");
}

#[test]
fn examples_match_their_schemas() {
    let document = document();
    let mut found = BTreeSet::new();
    for (name, operation) in own_operations(&document) {
        let responses = operation["responses"].as_object().expect("responses").values();
        for body in responses.chain(operation.get("requestBody")) {
            let json = &resolve(&document, body)["content"]["application/json"];
            if let Some(schema) = json.get("schema")
                && let Some(example) = json.get("example")
            {
                found.extend(violations(&document, schema, example, &format!("{name}: example")));
            }
        }
    }
    assert!(found.is_empty(), "{}", Vec::from_iter(found).join("\n"));
}

fn document() -> Value {
    serde_json::from_str(include_str!("../../../api/openapi.json")).expect("JSON")
}

/// Returns the name, such as `GET /v1/status`, and the description of each operation of Vigil's own API.
fn own_operations(document: &Value) -> Vec<(String, &Value)> {
    let mut found = Vec::new();
    for (path, operations) in document["paths"].as_object().expect("paths") {
        if !path.starts_with("/v1/") || EMULATED.iter().any(|prefix| path.starts_with(prefix)) {
            continue;
        }
        for (method, operation) in operations.as_object().expect("operations") {
            found.push((format!("{} {path}", method.to_uppercase()), operation));
        }
    }
    found
}

fn responds_with_json(document: &Value, operation: &Value) -> bool {
    let responses = operation["responses"].as_object().expect("responses");
    let mut successes = responses.iter().filter(|(status, _)| status.starts_with('2'));
    successes.any(|(_, response)| resolve(document, response)["content"].get("application/json").is_some())
}
