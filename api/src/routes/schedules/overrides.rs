//! Adds and removes the overrides of a schedule.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::response::Response;
use serde_json::Value;
use vigil_backend::schedules::{OverrideRequest, OverridesChanged, ScheduleOverride, SwapRequest};
use vigil_backend::{DocumentDetails, FailureKind, run_blocking};
use vigil_model::Timestamp;
use vigil_oncall::limits::{PAST_DAYS_KEPT, RANGE_DAYS_MAX};
use vigil_oncall::{Effect, Invalid, Override, Schedule, SwapError, SwapSide, plus_days, same_person};

use super::editor::{Editor, crowded_bytes};
use super::{account, gap_warning, invalid, now, schedule_of};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::{Failure, refusal};
use crate::http::json_body;
use crate::http::routes::Routes;
use crate::schemas::json_text;

/// How often a change is applied again because another was saved first.
const RETRIES_MAX: usize = 100;

pub(super) fn routes(api: &mut Routes) {
    api.post("/v1/oncall/schedules/{id}/overrides", Need::Operate, add, |op| {
        op.id("addOverride").summary("Put somebody on call for a while");
        op.path("id").about("Schedule id");
        op.body()
            .json::<OverrideRequest>()
            .example(json_text!({ "person": "ana", "from": "2027-03-01T09:00", "to": "+7d", "replaces": "bo" }));
        op.response(200).json::<OverridesChanged>().about("The new override").example(json_text!({
            "zone": "Europe/Berlin",
            "overrides": [{
                "id": "9f86d081", "from": "2027-03-01T08:00:00Z", "to": "2027-03-08T08:00:00Z", "person": "ana",
                "add": false, "replaces": "bo"
            }],
            "warnings": []
        }));
        op.default_error();
    });
    api.delete("/v1/oncall/schedules/{id}/overrides/{override}", Need::Operate, remove, |op| {
        op.id("removeOverride").summary("Remove an override");
        op.path("id").about("Schedule id");
        op.path("override").about("Override id");
        op.response(200).json::<OverridesChanged>().about("The removed override").example(json_text!({
            "zone": "Europe/Berlin",
            "overrides": [{
                "id": "9f86d081", "from": "2027-03-01T08:00:00Z", "to": "2027-03-08T08:00:00Z", "person": "ana",
                "add": false, "replaces": "bo"
            }],
            "warnings": []
        }));
        op.default_error();
    });
    api.post("/v1/oncall/schedules/{id}/swaps", Need::Operate, swap, |op| {
        op.id("swapShifts").summary("Let two people each take one shift of the other");
        op.path("id").about("Schedule id");
        op.body().json::<SwapRequest>().example(json_text!({ "person": "ana", "other": "bo" }));
        op.response(200).json::<OverridesChanged>().about("The two new overrides").example(json_text!({
            "zone": "Europe/Berlin",
            "overrides": [{
                "id": "9f86d081", "from": "2027-03-01T08:00:00Z", "to": "2027-03-08T08:00:00Z", "person": "ana",
                "add": false, "replaces": "bo"
            }],
            "warnings": []
        }));
        op.default_error();
    });
}

#[derive(Clone)]
enum Change {
    Add(OverrideRequest),
    Swap(SwapRequest),
    Remove { id: String },
}

/// `POST /v1/oncall/schedules/{id}/overrides`
async fn add(State(app): State<Arc<App>>, Path(id): Path<String>, request: Request) -> Result<Response, Failure> {
    let editor = Editor::new(app, &request, id, "oncall.override")?;
    let change = Change::Add(json_body::read(&editor.app, request).await?);
    editor.finish(store(&editor, change).await).await
}

/// `POST /v1/oncall/schedules/{id}/swaps`
async fn swap(State(app): State<Arc<App>>, Path(id): Path<String>, request: Request) -> Result<Response, Failure> {
    let editor = Editor::new(app, &request, id, "oncall.swap")?;
    let change = Change::Swap(json_body::read(&editor.app, request).await?);
    editor.finish(store(&editor, change).await).await
}

/// `DELETE /v1/oncall/schedules/{id}/overrides/{override}`
async fn remove(
    State(app): State<Arc<App>>,
    Path((schedule, id)): Path<(String, String)>,
    request: Request,
) -> Result<Response, Failure> {
    let editor = Editor::new(app, &request, schedule, "oncall.cancel")?;
    editor.finish(store(&editor, Change::Remove { id }).await).await
}

async fn store(editor: &Editor, change: Change) -> Result<OverridesChanged, Failure> {
    let mut retries = 0;
    loop {
        let document = editor.load().await?;
        let base = document.status.base.clone();
        let app = editor.app.clone();
        let change = change.clone();
        let (content, changed) = run_blocking(move || change.apply(&app, document)).await??;
        match editor.save(content, base).await {
            Err(Failure::Cluster(failure)) if failure.code == "edit_conflict" && retries < RETRIES_MAX => retries += 1,
            saved => return saved.map(|()| changed),
        }
    }
}

impl Change {
    /// Returns the new content of the document, and the response.
    fn apply(&self, app: &App, document: DocumentDetails) -> Result<(Value, OverridesChanged), Failure> {
        let now = now(app);
        let before = schedule_of(&document)?;
        let mut content = document.content;
        let stored = content["overrides"].as_array().cloned().unwrap_or_default();
        let mut kept: Vec<(&Override, Value)> = before.overrides().iter().zip(stored).collect();
        let mut warnings = Vec::new();

        let mut removed = None;
        let added = match self {
            Change::Add(request) => vec![requested(&before, request, now).map_err(|it| invalid("bad_override", it))?],
            Change::Swap(request) => swapped(&before, request, now).map_err(|it| invalid("bad_swap", it))?.into(),
            Change::Remove { id } => {
                let index = kept.iter().rposition(|(exception, _)| exception.id == *id);
                removed = Some(kept.remove(index.ok_or_else(|| unknown(&document.status.id))?).0);
                Vec::new()
            }
        };
        let added: Vec<Override> = added.into_iter().map(|it| it.made_at(app.backend.now())).collect();
        if content.to_string().len() > crowded_bytes() {
            let dropped = kept.extract_if(.., |(exception, _)| exception.to < plus_days(now, -PAST_DAYS_KEPT)).count();
            if dropped > 0 {
                warnings
                    .push(format!("to save space, {dropped} overrides older than {PAST_DAYS_KEPT} days are removed"));
            }
        }
        content["overrides"] =
            kept.into_iter().map(|(_, item)| item).chain(added.iter().map(Override::to_json)).collect();

        let after = Schedule::from_json(&content).map_err(|error| invalid("bad_override", error))?;
        warnings.extend(added.iter().filter_map(|exception| doubt(app, &before, exception, now)));
        let changed = added.iter().chain(removed);
        warnings.extend(changed.clone().filter_map(|exception| consequence(&before, &after, exception)));
        if !document.status.conflicts.is_empty() {
            let parts = document.status.conflicts.join(", ");
            warnings
                .push(format!("this settles the conflict in {parts} for the newest edit; the history has the other"));
        }
        let overrides = changed.map(ScheduleOverride::of).collect();
        Ok((content, OverridesChanged { zone: after.local().name().to_owned(), overrides, warnings }))
    }
}

fn requested(schedule: &Schedule, request: &OverrideRequest, now: Timestamp) -> Result<Override, Invalid> {
    if request.person.is_none() && request.replaces.is_none() {
        return Err(Invalid::Missing("person"));
    }
    let from = schedule.local().parse_near(request.from.as_deref().unwrap_or("now"), now)?;
    let to = schedule.local().parse_end(&request.to, from, now)?;
    Override::new(from, to, request.person.clone(), Effect::of(request.add, request.replaces.clone())?)
}

fn swapped(schedule: &Schedule, request: &SwapRequest, now: Timestamp) -> Result<[Override; 2], SwapError> {
    let time = |text: Option<&str>| schedule.local().parse_near(text.unwrap_or("now"), now).map_err(Invalid::Zone);
    let one = SwapSide { person: &request.person, at: time(request.at.as_deref())? };
    let other = SwapSide { person: &request.other, at: time(request.other_at.as_deref())? };
    schedule.swap(one, other, now)
}

/// Returns why a new override may be a mistake.
fn doubt(app: &App, before: &Schedule, exception: &Override, now: Timestamp) -> Option<String> {
    if exception.to <= now {
        return Some("the override is already over".to_owned());
    }
    let person = exception.person.as_deref()?;
    let removal = before.removal_of(person);
    if removal < exception.to {
        return Some(format!("the override lapses on {}, when {person} is removed", before.local().show(removal)));
    }
    let is_known = before.people().iter().any(|name| same_person(name, person)) || account(app, person).is_some();
    (!is_known).then(|| format!("{person} is new to this schedule and has no account; check the name"))
}

/// Reports a change that has no effect, or that opens a gap.
fn consequence(before: &Schedule, after: &Schedule, exception: &Override) -> Option<String> {
    let range = exception.from..exception.to.min(plus_days(exception.from, RANGE_DAYS_MAX));
    let old = before.shifts(range.clone());
    let new = after.shifts(range);
    if old == new {
        return Some("this does not change who is on call".to_owned());
    }
    let mut gaps = new.iter().filter(|shift| shift.on_call.is_empty());
    let opened = gaps.find(|gap| {
        let earlier = &old[old.partition_point(|shift| shift.to <= gap.from)];
        !earlier.on_call.is_empty() || earlier.to < gap.to
    });
    opened.map(|gap| gap_warning(after, gap))
}

fn unknown(schedule: &str) -> Failure {
    let hint = format!("see: vigil oncall shifts {schedule}");
    refusal(FailureKind::NotFound, "unknown_override", "the schedule has no override with this id", &hint)
}
