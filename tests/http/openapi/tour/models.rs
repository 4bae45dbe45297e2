//! Models, on nodes without the runner. `scripts/test-models` tests them with it.

use serde_json::json;

use super::{Checker, NO_BODY};

pub(super) fn all(api: &mut Checker) {
    const ADD: &str = "POST /v1/models/bots/versions?features=a,b";
    api.call(ADD, json!("first file"));
    api.refused("POST /v1/models/Bots/versions?features=a", json!("first file"), 400);
    api.refused("POST /v1/models/bots/activate", json!({}), 409);
    api.call("POST /v1/models/bots/activate", json!({"force": true}));
    api.refused("GET /v1/models/bots/comparison", NO_BODY, 409);
    assert_eq!(api.call(ADD, json!("second file"))["candidate"], 2);

    let scores = json!({"version": 1, "score": -0.25, "candidate": {"version": 2, "score": 0.75}});
    api.call("POST /v1/ingest", json!(json!({"message": "disputed", "model": {"bots": scores}}).to_string()));
    let comparison = api.get("/v1/models/bots/comparison?threshold=-0.1");
    assert_eq!(comparison["only_candidate"], 1, "{comparison}");
    assert_eq!(comparison["examples"][0]["message"], "disputed");

    api.call("POST /v1/models/bots/activate", json!({"version": 2, "force": true}));
    assert_eq!(api.call("POST /v1/models/bots/rollback", NO_BODY)["active"], 1);
    api.get("/v1/models");
    api.get("/v1/models/bots");
    api.refused("DELETE /v1/models/bots/versions/1", NO_BODY, 409);
    api.call("DELETE /v1/models/bots/versions/2", NO_BODY);
    api.call("DELETE /v1/models/bots", NO_BODY);
    api.refused("GET /v1/models/other", NO_BODY, 404);
}
