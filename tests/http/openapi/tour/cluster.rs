//! Calls the routes of membership and replication.

use serde_json::json;
use vigil_tests::Site;

use super::{Checker, NO_BODY, text};

pub(super) fn join_by_approval(api: &mut Checker, site: &Site, peer: &Site) {
    api.call_at(peer, "POST /v1/join", json!({"target": site.listen()}));
    api.get("/v1/peers");
    api.call("POST /v1/peers/site-b/approve", NO_BODY);
    peer.join_by(site.listen());
    site.wait("it is connected", |site| site.cluster().is_some_and(|it| it["connected"] == 1));
}

pub(super) fn join_by_ticket_and_leave(api: &mut Checker, site: &Site, visitor: &Site) {
    api.call_at(visitor, "POST /v1/join", json!({"target": site.listen()}));
    api.call("POST /v1/peers/site-c/reject", NO_BODY);

    let spare = api.call("POST /v1/invites", json!({"uses": "unlimited"}));
    api.call(&format!("DELETE /v1/invites/{}", text(&spare["id"])), NO_BODY);
    let invite = api.call("POST /v1/invites", json!({}));
    let joined = api.call_at(visitor, "POST /v1/join", json!({"target": invite["ticket"]}));
    visitor.wait("it knows all members", |site| {
        site.cluster().is_some_and(|it| it["cluster"] == joined["cluster"] && it["members"] == 3)
    });
    api.get("/v1/invites");
    api.call_at(visitor, "POST /v1/leave", NO_BODY);
}

pub(super) fn peers(api: &mut Checker, peer: &Site) {
    api.call("POST /v1/sync", NO_BODY);
    api.get("/v1/cluster?full=true");
    api.get("/v1/peers");
    api.get("/v1/peers/site-b/lag");
    api.call("PUT /v1/placement/traces", json!({"copies": 2, "across": "node"}));
    api.refused("PUT /v1/placement/traces", json!({"copies": 1}), 400);
    api.refused("PUT /v1/placement/audit", json!({"copies": 2}), 400);
    api.get("/v1/placement");
    api.call("POST /v1/placement/losses", json!({"dry_run": true}));
    api.call("DELETE /v1/placement/traces", NO_BODY);
    api.call("PUT /v1/peers/site-b/role", json!({"role": "full"}));
    api.call("POST /v1/peers/site-b/rename", json!({"name": "site-d"}));
    api.call_at(peer, "POST /v1/rebuild", json!({"accept_loss": false}));
    api.call("DELETE /v1/peers/site-d", NO_BODY);
}
