//! `series`: lists streams.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;

use super::args::{Args, Selection};
use super::envelope::LabelSet;
use super::refused::Refused;
use super::{envelope, groups, range_parameters};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::limits::EXTRA_FILTERS_MAX;
use crate::schemas::common::plain_error;
use crate::schemas::{AnyObject, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.get_or_form("/loki/api/v1/series", Need::Read, series, |op| {
        op.id("lokiSeries").summary("Loki: list streams");
        op.query("match").about("Stream selector; repeatable, also as `match[]`");
        op.with(range_parameters);
        op.response(200)
            .json::<AnyObject>()
            .about("The labels of each stream")
            .example(json_text!({ "status": "success", "data": [{ "service_name": "cart" }] }));
        op.responses(&[400, 422, 429, 504], plain_error);
    });
}

/// Returns the labels of each stream that any selector matches, or of all streams if there is no selector.
async fn series(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    let mut args = Args::read(app, request).await?;
    let range = args.range()?;
    // Grafana sends `match[]`, logcli `match`.
    let mut selectors = args.params.take_all("match[]");
    selectors.extend(args.params.take_all("match"));
    if selectors.len() > EXTRA_FILTERS_MAX {
        return Err(Failure::parameter("match", format!("is given more than {EXTRA_FILTERS_MAX} times")).into());
    }
    if selectors.is_empty() {
        selectors.push(String::new());
    }
    let mut series: BTreeSet<LabelSet> = BTreeSet::new();
    for selector in &selectors {
        let selection = Selection::read(&args, selector, range, "").await?;
        series.extend(groups::streams(&args, &selection, false).await?.into_keys());
    }
    envelope::list(series, &args.gaps)
}
