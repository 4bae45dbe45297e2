//! `status/buildinfo`: reports the emulated Loki version.

use axum::http::StatusCode;
use axum::response::Response;
use serde::Serialize;

use super::VERSION;
use crate::auth::need::Need;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::schemas::{AnyObject, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.get("/loki/api/v1/status/buildinfo", Need::Read, buildinfo, |op| {
        op.id("lokiBuildInfo").summary("Loki: get the emulated Loki version");
        op.response(200).json::<AnyObject>().about("The version").example(json_text!({
            "version": "3.5.0", "revision": "vigil-0.3.0", "branch": "vigil", "buildDate": "", "buildUser": "",
            "goVersion": ""
        }));
    });
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct BuildInfo {
    version: &'static str,
    /// The actual Vigil version.
    revision: &'static str,
    branch: &'static str,
    build_date: &'static str,
    build_user: &'static str,
    go_version: &'static str,
}

/// Responds without an envelope.
async fn buildinfo() -> Response {
    let info = BuildInfo {
        version: VERSION,
        revision: concat!("vigil-", env!("CARGO_PKG_VERSION")),
        branch: "vigil",
        build_date: "",
        build_user: "",
        go_version: "",
    };
    reply::json(StatusCode::OK, &info)
}
