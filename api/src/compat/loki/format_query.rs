//! `format_query`: formats a query in its canonical form.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use serde::Serialize;
use vigil_query::logql::Expression;

use super::args::Args;
use super::envelope;
use super::refused::Refused;
use crate::app::App;
use crate::auth::need::Need;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::schemas::common::plain_error;
use crate::schemas::{AnyObject, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.get_or_form("/loki/api/v1/format_query", Need::Read, format_query, |op| {
        op.id("lokiFormatQuery").summary("Loki: format a query");
        op.query("query").required().about("LogQL query");
        op.response(200)
            .json::<AnyObject>()
            .about("The formatted query")
            .example(json_text!({ "status": "success", "data": "{app=\"api\"}" }));
        op.responses(&[400, 429, 504], plain_error);
    });
}

#[derive(Serialize)]
struct Invalid {
    status: &'static str,
    error: String,
}

/// Returns the formatted query. Unlike other endpoints, reports parse errors as JSON.
async fn format_query(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    let mut args = Args::read(app, request).await?;
    match args.expression() {
        Ok((_, expression)) => Ok(envelope::plain(written(&expression))),
        Err(failure) if failure.is_bad_request() => {
            let invalid = Invalid { status: "invalid-query", error: failure.plain() };
            Ok(reply::json(StatusCode::BAD_REQUEST, &invalid))
        }
        Err(failure) => Ok(Refused(failure).into_response()),
    }
}

fn written(expression: &Expression) -> String {
    expression.to_string()
}
