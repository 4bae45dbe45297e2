//! Compares the scores that two versions have given the same events, with ordinary queries under the caller's rights.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use vigil_backend::{ModelComparison, ModelDisagreement};
use vigil_index::{OwnedValue, Row};
use vigil_model::{Class, Timestamp};
use vigil_models::{Fields, Role};
use vigil_query::{Permission, TimeRange};

use super::{Answer, admit, backend};
use crate::app::App;
use crate::auth::access;
use crate::auth::need::Need;
use crate::compat::gaps::Gaps;
use crate::http::failure::Failure;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::routes::documents::Intent;
use crate::routes::query::{Deadline, run_whole, time_range};

const THRESHOLD_DEFAULT: f64 = 0.5;
const EXAMPLES: usize = 10;

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/models/{name}/comparison", Need::Read, compare, |op| {
        op.id("compareModel").summary("Show where the candidate and the active version disagree");
        op.path("name").about("The model");
        op.query("threshold")
            .number()
            .about("The versions disagree if only one of their scores reaches this; 0.5 by default");
        op.query("from").about("Start of the time range, as for a query");
        op.query("to").about("End of the time range");
        op.response(200).json::<ModelComparison>().about("The comparison of the events that the caller may read");
        op.errors(&[400, 404, 409]);
    });
}

/// `GET /v1/models/{name}/comparison`
async fn compare(State(app): State<Arc<App>>, Path(name): Path<String>, request: Request) -> Answer {
    // A caller with a scope may compare the events in it, and learns only two numbers of the document.
    let mut params = admit(&app, &request, Intent::Display)?;
    let now = app.backend.now();
    let time = time_range(&mut params, now)?;
    let threshold = params.read::<f64>("threshold")?.unwrap_or(THRESHOLD_DEFAULT);
    params.finish(&["from", "to", "threshold"])?;
    if !threshold.is_finite() {
        return Err(Failure::parameter("threshold", "must be a finite number"));
    }
    let permission = access::permission(access::of(&request), now)?;
    let versions = backend(&app)?.versions_to_compare(name.clone());
    let (active, candidate) = versions.await?;
    let deadline = Deadline::within(app.options.query_timeout);
    let reader = Reader { app, permission, now, time, deadline, gaps: Gaps::default() };
    Ok(reply::json(StatusCode::OK, &reader.compare(&name, active, candidate, threshold).await?))
}

/// What the queries of one comparison share.
struct Reader {
    app: Arc<App>,
    permission: Permission,
    now: Timestamp,
    time: TimeRange,
    deadline: Deadline,
    gaps: Gaps,
}

impl Reader {
    /// `name` is that of a model, so it needs no quotes.
    async fn compare(
        &self,
        name: &str,
        active: u32,
        candidate: u32,
        threshold: f64,
    ) -> Result<ModelComparison, Failure> {
        let Fields { version: old_version, score: old, .. } = Fields::of(name, Role::Active);
        let Fields { version: new_version, score: new, .. } = Fields::of(name, Role::Candidate);
        let seen = format!("{new_version}:={candidate}");
        let both = format!("{old_version}:={active} {seen}");
        let only_active = format!("{old}:>={threshold} {new}:<{threshold}");
        let only_candidate = format!("{old}:<{threshold} {new}:>={threshold}");
        let query = format!("{both} (({only_active}) OR ({only_candidate}))");
        let distance = format!("math distance = abs({old} - {new})");
        let scored = format!("{old}:* {new}:*");

        let totals = format!(
            "{seen} ({old_version}:={active} OR NOT {old_version}:*) | {distance} | stats count() as seen, \
             count() if ({scored}) as compared, count() if ({only_active}) as only_active, \
             count() if ({only_candidate}) as only_candidate, avg(distance) if ({scored}) as mean, \
             max(distance) if ({scored}) as largest"
        );
        let totals = self.rows(&totals).await?;
        let total = |column| totals.first().and_then(|row| number(row, column));
        let count = |column| total(column).unwrap_or_default() as u64;
        let largest = format!(
            "{query} | fields _id, _time, message, {old}, {new} | {distance} | sort by (distance desc) | limit {EXAMPLES}"
        );
        let examples = self.rows(&largest).await?.iter().filter_map(|row| disagreement(row, &old, &new)).collect();
        Ok(ModelComparison {
            active,
            candidate,
            threshold,
            compared: count("compared"),
            only_active: count("only_active"),
            only_candidate: count("only_candidate"),
            unscored: count("seen").saturating_sub(count("compared")),
            mean_difference: total("mean"),
            max_difference: total("largest"),
            query,
            examples,
            warnings: self.gaps.warnings(),
        })
    }

    async fn rows(&self, text: &str) -> Result<Vec<Row>, Failure> {
        let mut query = vigil_query::parse(text, self.now).map_err(|error| Failure::Request(error.to_string()))?;
        query.narrow(&self.time);
        let sites = self.app.backend.membership().names();
        let permitted = self.permission.allow(query.with_common_fields(), Class::Logs)?.with_sites(sites);
        let whole = run_whole(&self.app, permitted, self.now, self.deadline).await?;
        self.gaps.note(&whole);
        Ok(whole.answer.rows)
    }
}

fn disagreement(row: &Row, active: &str, candidate: &str) -> Option<ModelDisagreement> {
    let text = |column| row.get(column).map(OwnedValue::to_flat_text).unwrap_or_default();
    Some(ModelDisagreement {
        id: text("_id"),
        time: text("_time"),
        active: number(row, active)?,
        candidate: number(row, candidate)?,
        message: text("message"),
    })
}

fn number(row: &Row, column: &str) -> Option<f64> {
    match *row.get(column)? {
        OwnedValue::Int(number) => Some(number as f64),
        OwnedValue::Float(number) if number.is_finite() => Some(number),
        _ => None,
    }
}
