//! `index/stats`: reports how much data a selector matches.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde::Serialize;

use super::args::Args;
use super::groups::Size;
use super::refused::Refused;
use super::{groups, optional_query, range_parameters};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::schemas::common::plain_error;
use crate::schemas::{AnyObject, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.get_or_form("/loki/api/v1/index/stats", Need::Read, index_stats, |op| {
        op.id("lokiIndexStats").summary("Loki: get statistics for a selector");
        op.with(optional_query).with(range_parameters);
        op.response(200)
            .json::<AnyObject>()
            .about("The statistics")
            .example(json_text!({ "streams": 1, "chunks": 1, "entries": 12, "bytes": 340 }));
        op.responses(&[400, 429, 504], plain_error);
    });
}

/// The response. Loki's chunks do not exist here, so one is reported per stream.
#[derive(Serialize)]
struct Stats {
    streams: usize,
    chunks: usize,
    entries: u64,
    bytes: u64,
}

/// Returns the number of streams, lines and bytes.
async fn index_stats(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    let mut args = Args::read(app, request).await?;
    let range = args.range()?;
    let selection = args.selection(range).await?;
    let streams = groups::streams(&args, &selection, true).await?;
    let mut all = Size::default();
    streams.values().for_each(|size| all.add(*size));
    let stats = Stats { streams: streams.len(), chunks: streams.len(), entries: all.events, bytes: all.bytes };
    Ok(reply::json(StatusCode::OK, &stats))
}
