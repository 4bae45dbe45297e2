//! `/v1/cluster` and `/v1/peers`: membership, replication progress and peer administration.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_backend::{
    ClusterStatus, Credentials, Departure, LogLag, MemberRoleName, MemberRoleRequest, PeerStatus, Removed, mask_secrets,
};

use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::http::{json_body, reply};
use crate::schemas::{Content, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/cluster", Need::Operate, cluster, |op| {
        op.id("cluster").summary("Get a summary of the replica");
        op.query("full").boolean().default(false).about("Include the end of every log, to compare two nodes");
        op.response(200).json::<ClusterStatus>().about("The cluster status").example(json_text!({
            "cluster": "aaaqeayeaudaocajbifqydiob4ibceqtcqkrmfyydenbwha5dypq",
            "node": "aaaqeayeaudaocajbifqydiob4ibceqtcqkrmfyydenbwha5dypq", "name": "site-a", "members": 3,
            "connected": 2, "frontier": "5f0c7a6a2d4ef3d8b21b6f1f1a1ab5cb3ec8cbd2a6a44d5be86ad2ee6a3b0f11",
            "logs": [{
                "log": "aaaqeayeaudaocajbifqydiob4ibceqtcqkrmfyydenbwha5dypq.aaaqeayeaudaocajbifqydiob4",
                "author": "site-a", "blocks": 90,
                "hash": "5f0c7a6a2d4ef3d8b21b6f1f1a1ab5cb3ec8cbd2a6a44d5be86ad2ee6a3b0f11", "state": "open"
            }],
            "forks": [], "listen": "0.0.0.0:7701", "fenced": ""
        }));
        op.errors(&[400]);
    });
    api.get("/v1/peers", Need::Operate, peers, |op| {
        op.id("peers").summary("List members and pending nodes");
        op.response(200).json::<Peers>().about("The peers, this node first").example(json_text!({
            "peers": [{
                "node": "aaaqeayeaudaocajbifqydiob4ibceqtcqkrmfyydenbwha5dypq", "name": "site-c",
                "state": "catching up", "reason": "", "profile": "full", "role": "full", "behind_events": 18204,
                "behind_blocks": 40, "behind_exact": true, "ahead_events": 0, "ahead_blocks": 0,
                "oldest_missing": "2026-01-31T11:56:50Z", "last_heard": "2026-01-31T11:59:59Z",
                "last_heard_ms": 1000, "rtt_ms": 84.5, "path": "quic 10.0.0.5:7701",
                "addresses": ["10.0.0.5:7701"], "version": "0.3.0", "received_bytes": 9100000, "sent_bytes": 12000,
                "eta_s": 12, "faults": {}, "words": "", "since": "2026-01-30T08:00:00Z"
            }]
        }));
    });
    api.get("/v1/peers/{peer}/lag", Need::Operate, lag, |op| {
        op.id("lag").summary("Get a peer's lag per log, and why replication is stalled");
        op.path("peer").about("Name or key prefix of the peer");
        op.response(200).json::<Lag>().about("The logs that differ").example(json_text!({
            "logs": [{
                "author": "site-c",
                "log": "aaaqeayeaudaocajbifqydiob4ibceqtcqkrmfyydenbwha5dypq.aaaqeayeaudaocajbifqydiob4",
                "ours": 90, "theirs": 130, "missing_bodies": 0, "explanation": "pulling 40 blocks from site-b"
            }]
        }));
        op.errors(&[404]);
    });
    api.post("/v1/peers/{peer}/approve", Need::Administer, approve, |op| {
        op.id("approvePeer").summary("Approve a pending node after comparing its four words");
        op.path("peer").about("Name or key prefix of the peer");
        op.responses(&[200], peer_response);
        op.errors(&[404, 409]);
    });
    api.post("/v1/peers/{peer}/reject", Need::Administer, reject, |op| {
        op.id("rejectPeer").summary("Reject a pending node");
        op.path("peer").about("Name or key prefix of the peer");
        op.response(200).json::<Rejected>().about("Success").example(json_text!({ "rejected": "site-c" }));
        op.errors(&[404]);
    });
    api.post("/v1/peers/{peer}/rename", Need::Administer, rename, |op| {
        op.id("renamePeer").summary("Rename a member");
        op.path("peer").about("Name or key prefix of the peer");
        op.body().json::<Rename>().example(json_text!({ "name": "site-c" }));
        op.responses(&[200], peer_response);
        op.errors(&[400, 404, 409]);
    });
    api.put("/v1/peers/{peer}/role", Need::Administer, assign_role, |op| {
        op.id("assignPeerRole").summary("Replace the role and the grants of a member");
        op.path("peer").about("Name or key prefix of the peer");
        op.required_body()
            .json::<MemberRoleRequest>()
            .example(json_text!({ "role": "restricted", "grants": { "users": ["ana"] } }));
        op.responses(&[200], peer_response);
        op.errors(&[400, 404, 409]);
    });
    api.delete("/v1/peers/{peer}", Need::Administer, remove, |op| {
        op.id("removePeer").summary("Remove a member permanently");
        op.details(
            "A connected member first stops accepting events and hands over what only it holds. The request lasts \
             while that makes progress; otherwise it fails with 409 `not_drained` and changes nothing. A member that \
             is not connected is removed without that, unless it is known to hold the last copy of an event. \
             Besides the peer's status, the response has `drained`, \
             `lost_events` (those known) and a `warning` that says what is or may be lost, and names the member's \
             changes that the removal voids. During the handover the member refuses changes with 503 `departing`. \
             Events that another full member had received before it learned of the removal are kept, unless the key \
             is `stolen`.",
        );
        op.path("peer").about("Name or key prefix of the peer");
        op.query("reason").about("Free-text reason");
        op.query("now").boolean().default(false).about("Do not wait for the member's events");
        op.query("lossless")
            .boolean()
            .default(false)
            .about("Fail with 409 `not_drained` unless the member confirms its handover. It overrides `now`");
        op.query("stolen").boolean().default(false).about(
            "Like `now`, and hide on every member the events that the removing node lacks. Also for a removed member",
        );
        op.response(200).json::<Removed>().about("The removed member, and what became of its events").example(
            json_text!({
                "node": "aaaqeayeaudaocajbifqydiob4ibceqtcqkrmfyydenbwha5dypq", "name": "site-c", "state": "removed",
                "reason": "removed by site-a", "profile": "full", "role": "full", "behind_events": 0,
                "behind_blocks": 0, "behind_exact": true, "ahead_events": 0, "ahead_blocks": 0, "oldest_missing": null,
                "last_heard": "2026-01-31T11:59:59Z", "last_heard_ms": 1000, "rtt_ms": 84.5,
                "path": "quic 10.0.0.5:7701", "addresses": ["10.0.0.5:7701"], "version": "0.3.0",
                "received_bytes": 9100000, "sent_bytes": 12000, "eta_s": null, "faults": {}, "words": "",
                "since": "2026-01-30T08:00:00Z", "drained": true, "lost_events": 0, "warning": ""
            }),
        );
        op.errors(&[404, 409]);
    });
}

fn peer_response(response: &mut Content) {
    response.named("Peer").json::<PeerStatus>().about("The peer's current status").example(json_text!({
        "node": "aaaqeayeaudaocajbifqydiob4ibceqtcqkrmfyydenbwha5dypq", "name": "site-c", "state": "catching up",
        "reason": "", "profile": "full", "role": "full", "behind_events": 18204, "behind_blocks": 40,
        "behind_exact": true, "ahead_events": 0, "ahead_blocks": 0, "oldest_missing": "2026-01-31T11:56:50Z",
        "last_heard": "2026-01-31T11:59:59Z", "last_heard_ms": 1000, "rtt_ms": 84.5, "path": "quic 10.0.0.5:7701",
        "addresses": ["10.0.0.5:7701"], "version": "0.3.0", "received_bytes": 9100000, "sent_bytes": 12000,
        "eta_s": 12, "faults": {}, "words": "", "since": "2026-01-30T08:00:00Z"
    }));
}

/// Response of `GET /v1/peers`.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Peers {
    peers: Vec<PeerStatus>,
}

/// Response of `GET /v1/peers/{peer}/lag`.
#[derive(Serialize, JsonSchema)]
struct Lag {
    logs: Vec<LogLag>,
}

/// Request body of `POST /v1/peers/{peer}/rename`.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Rename {
    name: String,
}

/// Response of `POST /v1/peers/{peer}/reject`.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "RejectedPeer")]
pub(crate) struct Rejected {
    rejected: String,
}

/// `GET /v1/cluster`
async fn cluster(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let mut params = Params::of_uri(request.uri());
    let full = params.read::<bool>("full")?.unwrap_or(false);
    params.finish(&["full"])?;
    Ok(reply::json(StatusCode::OK, &app.backend.replication().cluster(full)))
}

/// `GET /v1/peers`
async fn peers(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    Params::of_uri(request.uri()).finish(&[])?;
    Ok(reply::json(StatusCode::OK, &Peers { peers: app.backend.membership().peers() }))
}

/// `GET /v1/peers/{peer}/lag`
async fn lag(State(app): State<Arc<App>>, Path(peer): Path<String>, request: Request) -> Result<Response, Failure> {
    Params::of_uri(request.uri()).finish(&[])?;
    Ok(reply::json(StatusCode::OK, &Lag { logs: app.backend.replication().lag(peer)? }))
}

/// `POST /v1/peers/{peer}/approve`
async fn approve(State(app): State<Arc<App>>, Path(peer): Path<String>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("peer.approve", &request).with("peer.name", &peer);
    let approved = app.backend.membership().approve(peer, access::of(&request).clone()).await.map_err(Failure::Cluster);
    Ok(reply::json(StatusCode::OK, &act.end(&app, approved).await?))
}

/// `POST /v1/peers/{peer}/reject`
async fn reject(State(app): State<Arc<App>>, Path(peer): Path<String>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("peer.reject", &request).with("peer.name", &peer);
    let rejected =
        app.backend.membership().reject(peer.clone(), access::of(&request).clone()).await.map_err(Failure::Cluster);
    act.end(&app, rejected).await?;
    Ok(reply::json(StatusCode::OK, &Rejected { rejected: peer }))
}

/// `POST /v1/peers/{peer}/rename`
async fn rename(State(app): State<Arc<App>>, Path(peer): Path<String>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("peer.rename", &request).with("peer.name", &peer);
    let by = access::of(&request).clone();
    let order: Rename = json_body::read(&app, request).await?;
    let act = act.with("peer.new_name", &order.name);
    let renamed = app.backend.membership().rename(peer, order.name, by).await.map_err(Failure::Cluster);
    Ok(reply::json(StatusCode::OK, &act.end(&app, renamed).await?))
}

/// `PUT /v1/peers/{peer}/role`
async fn assign_role(
    State(app): State<Arc<App>>,
    Path(peer): Path<String>,
    request: Request,
) -> Result<Response, Failure> {
    let act = AuditedAction::of("peer.role", &request).with("peer.name", &peer);
    let by = access::of(&request).clone();
    let mut order: MemberRoleRequest = json_body::read(&app, request).await?;
    // Neither the control log nor the audit event may hold a user's name.
    for user in &mut order.grants.users {
        *user = app.accounts()?.find(user)?.id.to_string();
    }
    let act = act
        .with("peer.role", order.role.as_str())
        .with("grant.classes", order.grants.classes.join(","))
        .with("grant.sites", order.grants.sites.as_deref().unwrap_or_default().join(","))
        .with("grant.users", order.grants.users.join(","));
    let assigned = app.backend.membership().assign_role(peer, order, by).await.map_err(Failure::Cluster);
    let mut peer = act.end(&app, assigned).await?;
    if peer.role == MemberRoleName::Restricted {
        peer.secrets_to_rotate = super::secrets::known_to(&app, &peer.node);
    }
    Ok(reply::json(StatusCode::OK, &peer))
}

/// `DELETE /v1/peers/{peer}`
async fn remove(State(app): State<Arc<App>>, Path(peer): Path<String>, request: Request) -> Result<Response, Failure> {
    let mut params = Params::of_uri(request.uri());
    let reason = params.take("reason")?.unwrap_or_default();
    let mut departure = departure(&mut params)?;
    if params.read::<bool>("lossless")? == Some(true) {
        departure = Departure::Lossless;
    }
    if params.read::<bool>("stolen")? == Some(true) {
        departure = Departure::Stolen;
    }
    params.finish(&["reason", "now", "lossless", "stolen"])?;
    Credentials::of(&*app.backend).refuse(&reason)?;
    let reason = mask_secrets(&reason).into_owned();
    let act = AuditedAction::of("peer.remove", &request).with("peer.name", &peer).with("peer.reason", &reason);
    let removed = app.backend.membership().remove(peer, reason, departure, access::of(&request).clone()).await;
    let warning = removed.as_ref().map(|removed| removed.handover.warning.clone()).unwrap_or_default();
    let act = act.with("peer.warning", warning);
    let removed = removed.map_err(Failure::Cluster);
    let mut removed = act.end(&app, removed).await?;
    removed.peer.secrets_to_rotate = super::secrets::known_to(&app, &removed.peer.node);
    Ok(reply::json(StatusCode::OK, &removed))
}

/// Reads the parameter `now` of a request to remove a member or to leave.
pub(crate) fn departure(params: &mut Params) -> Result<Departure, Failure> {
    Ok(if params.read::<bool>("now")? == Some(true) { Departure::Now } else { Departure::Drained })
}
