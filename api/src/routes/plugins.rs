//! `GET /v1/plugins`: the state of this node's plugins. Only its settings file can change them.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::PluginList;

use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::reply;
use crate::http::routes::Routes;

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/plugins", Need::Operate, list, |op| {
        op.id("listPlugins").summary("Show the state of this node's plugins");
        op.response(200).json::<PluginList>().about("The plugins");
    });
}

async fn list(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    Params::of_uri(request.uri()).finish(&[])?;
    Ok(reply::json(StatusCode::OK, &PluginList { plugins: app.backend.plugins() }))
}
