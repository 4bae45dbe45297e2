//! `/select/tenant_ids`: lists tenants, of which a node has none.

use axum::http::StatusCode;
use axum::response::Response;

use crate::auth::need::Need;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::schemas::{AnyObject, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.get_or_post("/select/tenant_ids", Need::Read, tenant_ids, |op| {
        op.id("logsqlTenantIds").summary("VictoriaLogs: list tenants");
        op.response(200)
            .json::<Vec<AnyObject>>()
            .about("An empty list, because a node has no tenants")
            .example(json_text!([]));
    });
}

/// Returns an empty list.
async fn tenant_ids() -> Response {
    reply::json(StatusCode::OK, &[(); 0])
}
