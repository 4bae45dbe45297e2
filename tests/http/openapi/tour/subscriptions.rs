//! Calls the routes of subscriptions.

use serde_json::{Value, json};

use super::super::validate::violations;
use super::{Checker, NO_BODY};

pub(super) fn all(api: &mut Checker) {
    api.call("PUT /v1/subscriptions/tour", json!({"query": "*", "class": "logs", "from_start": true}));
    api.refused("PUT /v1/subscriptions/tour", json!({"query": "other"}), 409);
    let lines = api.download("/v1/subscriptions/tour/events?limit=1&lease=1s");
    let batch: Value = serde_json::from_slice(&lines).expect("one batch, and heartbeats");
    let found =
        violations(&api.document, &json!({"$ref": "#/components/schemas/SubscriptionBatch"}), &batch, "a batch");
    api.violations.extend(found);
    api.call("POST /v1/subscriptions/tour/ack", json!({"batch": batch["batch"], "count": 1}));
    api.call("POST /v1/subscriptions/tour/seek", json!({"to": "start"}));
    api.get("/v1/subscriptions");
    api.get("/v1/subscriptions/tour");
    api.call("DELETE /v1/subscriptions/tour", NO_BODY);
}
