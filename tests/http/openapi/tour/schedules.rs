//! Calls the routes of on-call schedules.

use serde_json::json;

use super::{Checker, NO_BODY};

const SCHEDULE: &str = "/v1/oncall/schedules/rota";

pub(super) fn all(api: &mut Checker) {
    let text = "{zone: UTC, layers: [{start: 2020-01-01, people: [ana, bo], rotation: {unit: day}}]}";
    api.call(&format!("POST {SCHEDULE}/import"), json!({"files": [text]}));
    api.call(&format!("POST {SCHEDULE}/swaps"), json!({"person": "ana", "other": "bo"}));
    let added = api.call(&format!("POST {SCHEDULE}/overrides"), json!({"replaces": "ana", "to": "+5d"}));
    api.get("/v1/oncall/schedules");
    api.get(SCHEDULE);
    api.get(&format!("{SCHEDULE}/shifts"));
    let id = added["overrides"][0]["id"].as_str().expect("an id");
    api.call(&format!("DELETE {SCHEDULE}/overrides/{id}"), NO_BODY);
    api.call("POST /v1/oncall/feeds", json!({"person": "ana"}));
    api.call("DELETE /v1/oncall/feeds?person=ana", NO_BODY);
}
