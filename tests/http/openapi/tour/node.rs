//! Calls the routes that operate one node.

use std::path::Path;

use serde_json::json;
use vigil_tests::Site;

use super::{Checker, NO_BODY};

pub(super) fn status(api: &mut Checker) {
    for path in ["status", "rebuild", "sso", "sso/settings", "auth/state", "assistant"] {
        api.get(&format!("/v1/{path}"));
    }
    api.call("POST /v1/assistant/ask", json!({"question": "what failed?", "preview": true}));
    api.call("POST /v1/assistant/summary?from=-10m&preview=true", NO_BODY);
    api.call("POST /v1/sso/test", json!({}));
    api.get("/v1/plugins");
    api.call("PUT /v1/logging", json!({"level": "debug", "modules": ["queries"]}));
    api.get("/v1/logging");
    api.get("/v1/logging/lines");
    api.call("DELETE /v1/logging", NO_BODY);
}

/// Calls the routes of backups, archives and cold storage.
pub(super) fn copies(api: &mut Checker, site: &Site, backups: &Path) {
    api.call("POST /v1/backup", json!({"path": backups}));
    api.get("/v1/backup");
    api.call("POST /v1/backup/cluster", NO_BODY);
    api.call("POST /v1/backup/cluster/verify", NO_BODY);
    api.get("/v1/redundancy");

    let archive = api.download("/v1/export?class=logs");
    api.upload("POST /v1/import", "application/vnd.vigil.archive", archive);

    site.wait("events are in cold storage", |site| {
        site.client().get("/v1/archive", &[]).is_ok_and(|answer| answer.json()["objects"].as_u64() > Some(0))
    });
    let listed = api.get("/v1/archive?objects=true");
    api.call("POST /v1/archive/verify", json!({"object": listed["list"][0]["name"]}));
    // The base point of Ed25519 is a valid public key.
    api.call("POST /v1/archive/encrypt", json!({"recovery_key": format!("58{}", "66".repeat(31))}));
}

/// Calls the routes of the lake.
pub(super) fn lake(api: &mut Checker) {
    let status = api.call("POST /v1/lake/flush", NO_BODY);
    api.call(&format!("DELETE /v1/lake/tables/{}", super::text(&status["tables"][0]["id"])), NO_BODY);
    api.get("/v1/lake");
}
