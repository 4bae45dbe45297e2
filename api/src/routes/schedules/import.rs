//! Creates or replaces a schedule from files.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde_json::Value;
use vigil_backend::schedules::{ScheduleImportRequest, ScheduleImported, ScheduleStatus};
use vigil_backend::{FailureKind, run_blocking};
use vigil_documents::kinds::schedules::{KIND, from_files, with_added_overrides};
use vigil_model::zone::Zone;
use vigil_oncall::import::{Imported, Options};
use vigil_oncall::limits::{IMPORT_BYTES_MAX, RANGE_DAYS_MAX};
use vigil_oncall::{Schedule, plus_days};

use super::editor::{Editor, crowded_bytes};
use super::{account, gap_warning, invalid, now};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::{Failure, refusal};
use crate::http::routes::Routes;
use crate::http::{json_body, reply};
use crate::schemas::json_text;

/// Leaves room for the escapes of JSON.
const REQUEST_BYTES_MAX: usize = 2 * IMPORT_BYTES_MAX;
const NAMES_SHOWN: usize = 20;
const BAD: &str = "bad_schedule";

pub(super) fn routes(api: &mut Routes) {
    api.post("/v1/oncall/schedules/{id}/import", Need::Operate, import, |op| {
        op.id("importSchedule").summary("Create a schedule from YAML, iCalendar, PagerDuty or Grafana OnCall");
        op.path("id").about("Schedule id");
        op.body().json::<ScheduleImportRequest>().example(json_text!({
            "files": ["zone: UTC\nlayers: [{start: 2027-01-04, people: [ana]}]\n"], "dry_run": true
        }));
        op.response(200).json::<ScheduleImported>().about("The schedule").example(json_text!({
            "schedule": {
                "id": "primary", "name": "Primary", "zone": "Europe/Berlin", "on_call": ["ana"],
                "next": { "from": "2027-03-01T08:00:00Z", "to": "2027-03-08T08:00:00Z", "on_call": ["bo"] },
                "gap": null, "expect_gaps": false, "conflicts": [], "error": null
            },
            "text": "name: Primary\nzone: Europe/Berlin\n", "warnings": []
        }));
        op.default_error();
    });
}

/// `POST /v1/oncall/schedules/{id}/import`
async fn import(State(app): State<Arc<App>>, Path(id): Path<String>, request: Request) -> Result<Response, Failure> {
    let editor = Editor::new(app, &request, id, "oncall.import")?;
    let request: ScheduleImportRequest = json_body::read_within(&editor.app, request, REQUEST_BYTES_MAX).await?;
    if request.dry_run {
        return Ok(reply::json(StatusCode::OK, &run(&editor, request).await?));
    }
    editor.finish(run(&editor, request).await).await
}

async fn run(editor: &Editor, request: ScheduleImportRequest) -> Result<ScheduleImported, Failure> {
    let (replaced, base) = match editor.load().await {
        Ok(document) if request.replace => (document.content, document.status.base),
        Ok(_) => {
            let message = format!("the schedule `{}` exists", editor.id);
            return Err(refusal(FailureKind::Conflict, "exists", &message, "choose another id, or use --replace"));
        }
        Err(failure) if failure.kind == FailureKind::NotFound => (Value::Null, Vec::new()),
        Err(failure) => return Err(failure.into()),
    };
    let dry_run = request.dry_run;
    let app = editor.app.clone();
    let id = editor.id.clone();
    let (content, response) = run_blocking(move || convert(&app, &id, request, &replaced)).await??;
    if !dry_run {
        editor.save(content, base).await?;
    }
    Ok(response)
}

/// Returns the content of the document, and the response.
fn convert(
    app: &App,
    id: &str,
    request: ScheduleImportRequest,
    replaced: &Value,
) -> Result<(Value, ScheduleImported), Failure> {
    let now = now(app);
    let zone = request.zone.as_deref().map(Zone::named).transpose().map_err(|error| invalid(BAD, error))?;
    let options = Options { zone, select: request.select, people: request.people };
    let mut imported = from_files(&request.files, &options).map_err(|error| invalid(BAD, error))?;
    imported.shorten(crowded_bytes(), now);
    let Imported { mut content, schedule, mut warnings } = imported;
    if schedule.people().is_empty() {
        return Err(refusal(FailureKind::Invalid, BAD, "the files put nobody on call", &warnings.join("; ")));
    }
    keep_local_changes(&mut content, replaced);
    let stored = KIND.text_to_store(&content).map_err(|problem| invalid(BAD, problem))?;
    let schedule = Schedule::from_json(&content).map_err(|error| invalid(BAD, error))?;

    let shifts = schedule.shifts(now..plus_days(now, RANGE_DAYS_MAX));
    if !schedule.expects_gaps() {
        warnings.extend(shifts.iter().find(|shift| shift.on_call.is_empty()).map(|gap| gap_warning(&schedule, gap)));
    }
    let upcoming: BTreeSet<&str> = shifts.iter().flat_map(|shift| &shift.on_call).map(String::as_str).collect();
    let mut strangers: Vec<&str> = upcoming.into_iter().filter(|name| account(app, name).is_none()).collect();
    if strangers.len() > NAMES_SHOWN {
        strangers.splice(NAMES_SHOWN.., ["and more"]);
    }
    if !strangers.is_empty() {
        warnings.push(format!("no account has the name or address of: {}", strangers.join(", ")));
    }
    Ok((
        content,
        ScheduleImported { schedule: ScheduleStatus::of(id, &schedule, now), text: KIND.yaml(&stored), warnings },
    ))
}

/// Carries over what the files cannot know.
fn keep_local_changes(content: &mut Value, replaced: &Value) {
    content["overrides"] = with_added_overrides(content, replaced).into();
    for field in ["name", "description", "expect_gaps", "removed"] {
        if content.get(field).is_none() && !replaced[field].is_null() {
            content[field] = replaced[field].clone();
        }
    }
}
