//! The web interface: its files, and the routes that exist for its pages.

mod assets;
pub(crate) mod dashboards;
pub(crate) mod gzip;
pub(crate) mod live;
mod page;
pub(crate) mod setup;
pub(crate) mod tools;

use std::sync::Arc;

use vigil_backend::{FailureKind, WebBackend};

use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::{Failure, refusal};
use crate::http::methods::{get, post};
use crate::router::{READ, Route};

pub use assets::Assets;
pub(crate) use assets::{AssetCache, serve};
pub(crate) use live::STREAMS_MAX;

pub(crate) fn routes() -> Vec<Route> {
    vec![
        ("/v1/auth/state", &[("get", Need::Nothing)], get(setup::state)),
        ("/v1/live", READ, get(live::stream)),
        ("/v1/dashboards", READ, get(dashboards::list)),
        (
            "/v1/dashboards/{dashboard}",
            &[("get", Need::Read), ("put", Need::Operate), ("delete", Need::Operate)],
            get(dashboards::show).put(dashboards::save).delete(dashboards::delete),
        ),
        ("/v1/backtest", &[("post", Need::Read)], post(tools::backtest)),
        ("/v1/scrub/test", &[("post", Need::Operate)], post(tools::scrub_test)),
        ("/v1/events/{id}/provenance", READ, get(tools::provenance)),
    ]
}

fn backend(app: &App) -> Result<Arc<dyn WebBackend>, Failure> {
    app.backend
        .web()
        .ok_or_else(|| refusal(FailureKind::NotFound, "no_web_interface", "this node has no web interface", ""))
}
