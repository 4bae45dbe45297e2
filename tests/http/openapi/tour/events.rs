//! Calls the routes that store, find, prove and erase events.

use serde_json::json;
use vigil_tests::spans::Span;
use vigil_tests::{Site, eventually};

use super::{Checker, NO_BODY, text};

/// Stores some events, and returns the id of one.
pub(super) fn search(api: &mut Checker) -> String {
    let lines = "{\"user\":\"root\",\"host\":\"a\"}\n{oops\n{\"user\":\"eve\",\"host\":\"b\"}\n";
    api.call("POST /v1/ingest?replicas=1&timeout=120", json!(lines));
    let found = api.get("/v1/query?q=user:root&explain=true");
    api.call("POST /v1/query", json!({"q": "* | stats count() by host"}));
    api.refused("POST /v1/query", json!({"q": "* | stast"}), 400);
    for path in ["/v1/fields", "/v1/values/host", "/v1/hits"] {
        api.get(&format!("{path}?q=*"));
        api.call(&format!("POST {path}"), json!({"q": "*"}));
    }
    let event = text(&found["rows"][0]["_id"]).to_owned();
    for part in ["", "/context", "/provenance"] {
        api.get(&format!("/v1/events/{event}{part}"));
    }
    event
}

pub(super) fn traces(api: &mut Checker, site: &Site) {
    let root = Span::root(7, "web", 1_769_860_800).with("user", "ann");
    site.client().export_spans(&[root.child(2, "cart"), root]);
    api.get("/v1/traces/7?limit=1");
    api.get("/v1/traces/services?from=2026-01-01T00:00:00Z");
}

pub(super) fn evidence(api: &mut Checker, event: &str) {
    api.call("POST /v1/audit/checkpoints", NO_BODY);
    api.get("/v1/audit/checkpoints");
    api.get(&format!("/v1/audit/proof/{event}"));
    api.get("/v1/audit/secrets");
    // A verification of so few events may end before it can be stopped.
    eventually("a verification is stopped", || {
        api.call("POST /v1/audit/verify", json!({}));
        api.status_of("DELETE /v1/audit/verify") == 200
    });
    api.get("/v1/audit/verify");
}

pub(super) fn trace_search(api: &mut Checker) {
    for route in ["search", "attributes", "values?attribute=name"] {
        api.get(&format!("/v1/traces/{route}"));
    }
}

pub(super) fn tools(api: &mut Checker) {
    api.call("POST /v1/scrub/test", json!({"text": "password=hunter2"}));
    api.call("POST /v1/scrub/test", json!({"text": r#"{"password":"hunter2"}"#, "event": true}));
}

pub(super) fn privacy(api: &mut Checker) {
    api.call("POST /v1/privacy/holds", json!({"name": "case-7", "filter": "user:root"}));
    api.get("/v1/privacy/holds");
    api.get("/v1/privacy/retention");
    api.call("DELETE /v1/privacy/holds/case-7", NO_BODY);
    api.get("/v1/privacy/report?subject=eve");
    api.call("POST /v1/privacy/erase", json!({"where": "user:eve", "reason": "asked for"}));
    api.get("/v1/privacy/erasures");
}
