//! Answers who is on call, now or during a range.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::schedules::{ScheduleList, ScheduleShifts, ScheduleStatus};
use vigil_backend::{DocumentStatus, run_blocking};
use vigil_documents::kinds::schedules::KIND;
use vigil_model::Timestamp;
use vigil_oncall::Schedule;

use super::{invalid, now, schedule_of};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::routes::documents::{Intent, open};
use crate::schemas::{Operation, json_text};

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/oncall/schedules", Need::Read, list, |op| {
        op.id("schedules").summary("Show who is on call in every schedule");
        op.details(
            "Schedules are saved and deleted under `/v1/documents/schedules`. Callers with a scope cannot access \
             them.",
        );
        op.with(at_parameter);
        op.response(200).json::<ScheduleList>().about("The schedules").example(json_text!({
            "on_call": ["ana"],
            "schedules": [{
                "id": "primary", "name": "Primary", "zone": "Europe/Berlin", "on_call": ["ana"],
                "next": { "from": "2027-03-01T08:00:00Z", "to": "2027-03-08T08:00:00Z", "on_call": ["bo"] },
                "gap": null, "expect_gaps": false, "conflicts": [], "error": null
            }]
        }));
        op.default_error();
    });
    api.get("/v1/oncall/schedules/{id}", Need::Read, show, |op| {
        op.id("schedule").summary("Show who is on call in one schedule");
        op.path("id").about("Schedule id");
        op.with(at_parameter);
        op.response(200).json::<ScheduleStatus>().about("The schedule").example(json_text!({
            "id": "primary", "name": "Primary", "zone": "Europe/Berlin", "on_call": ["ana"],
            "next": { "from": "2027-03-01T08:00:00Z", "to": "2027-03-08T08:00:00Z", "on_call": ["bo"] },
            "gap": null, "expect_gaps": false, "conflicts": [], "error": null
        }));
        op.default_error();
    });
    api.get("/v1/oncall/schedules/{id}/shifts", Need::Read, shifts, |op| {
        op.id("scheduleShifts").summary("List shifts, gaps and overrides");
        op.path("id").about("Schedule id");
        op.query("from").about("Start of the range. The default is now.");
        op.query("to")
            .about("End of the range, or its length such as `+30d`. The default is 14 days, and the limit 400.");
        op.response(200).json::<ScheduleShifts>().about("The shifts").example(json_text!({
            "zone": "Europe/Berlin",
            "shifts": [{ "from": "2027-03-01T08:00:00Z", "to": "2027-03-08T08:00:00Z", "on_call": ["bo"] }],
            "overrides": [], "people": ["ana", "bo"]
        }));
        op.default_error();
    });
}

fn at_parameter(op: &mut Operation) {
    op.query("at").about(
        "A time, local to the schedule unless it has an offset, or a distance such as `-2h`. The default is now.",
    );
}

/// `GET /v1/oncall/schedules`
async fn list(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let (service, collection) = open(&app, &request, &KIND, Intent::Read)?;
    let at = requested_time(&request)?;
    let documents = service.list(collection).await?;
    run_blocking(move || {
        let now = now(&app);
        let mut schedules = Vec::new();
        for document in documents {
            schedules.push(match Schedule::from_json(&document.content) {
                Ok(schedule) => status(&app, document.status, &schedule, &at, now)?,
                Err(error) => ScheduleStatus {
                    name: document.status.id.clone(),
                    id: document.status.id,
                    error: Some(error.to_string()),
                    ..ScheduleStatus::default()
                },
            });
        }
        let on_call: BTreeSet<String> = schedules.iter().flat_map(|status| status.on_call.clone()).collect();
        Ok(reply::json(StatusCode::OK, &ScheduleList { on_call: on_call.into_iter().collect(), schedules }))
    })
    .await?
}

/// `GET /v1/oncall/schedules/{id}`
async fn show(State(app): State<Arc<App>>, Path(id): Path<String>, request: Request) -> Result<Response, Failure> {
    let (service, collection) = open(&app, &request, &KIND, Intent::Read)?;
    let at = requested_time(&request)?;
    let document = service.get(collection, id).await?;
    run_blocking(move || {
        let schedule = schedule_of(&document)?;
        Ok(reply::json(StatusCode::OK, &status(&app, document.status, &schedule, &at, now(&app))?))
    })
    .await?
}

/// `GET /v1/oncall/schedules/{id}/shifts`
async fn shifts(State(app): State<Arc<App>>, Path(id): Path<String>, request: Request) -> Result<Response, Failure> {
    let (service, collection) = open(&app, &request, &KIND, Intent::Read)?;
    let mut params = Params::of_uri(request.uri());
    let from = params.take("from")?;
    let to = params.take("to")?;
    params.finish(&["from", "to"])?;
    let document = service.get(collection, id).await?;
    run_blocking(move || {
        let shifts = ScheduleShifts::between(&schedule_of(&document)?, from.as_deref(), to.as_deref(), now(&app));
        Ok(reply::json(StatusCode::OK, &shifts.map_err(|error| invalid("bad_time", error))?))
    })
    .await?
}

fn requested_time(request: &Request) -> Result<String, Failure> {
    let mut params = Params::of_uri(request.uri());
    let at = params.take("at")?;
    params.finish(&["at"])?;
    Ok(at.unwrap_or_else(|| "now".to_owned()))
}

fn status(
    app: &App,
    document: DocumentStatus,
    schedule: &Schedule,
    at: &str,
    now: Timestamp,
) -> Result<ScheduleStatus, Failure> {
    let at = schedule.local().parse_near(at, now).map_err(|error| invalid("bad_time", error))?;
    let mut status = ScheduleStatus { conflicts: document.conflicts, ..ScheduleStatus::of(&document.id, schedule, at) };
    status.check_people(schedule, at, |name| app.backend.paging()?.why_unreachable(name));
    Ok(status)
}
