//! Collects the story of an incident for the draft of its postmortem.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::{IncidentState, IncidentStory, Postmortem, TimelineEntryStatus, TimelineEvent};
use vigil_respond::postmortem::{self, Happening, Step, Story};

use crate::app::App;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::routes::{accounts, actions, alerts, workflows};
use crate::schemas::json_text;

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/incidents/{id}/postmortem", Need::Read, draft, |op| {
        op.id("postmortem").summary("Draft a postmortem from an incident's timeline");
        op.path("id").about("Incident id, or a prefix of it");
        op.response(200)
            .json::<Postmortem>()
            .about("The draft")
            .example(json_text!({ "markdown": "# Postmortem: Disk full\n" }));
        op.errors(&[400, 404, 503]);
    });
}

/// `GET /v1/incidents/{id}/postmortem`
async fn draft(State(app): State<Arc<App>>, Path(id): Path<String>, request: Request) -> Result<Response, Failure> {
    let alerts = alerts::open(&app, &request)?;
    Params::of_uri(request.uri()).finish(&[])?;
    let mut story = alerts.incident(id).await?;
    actions::add_to_timeline(&app, access::of(&request), &mut story);
    workflows::add_to_timeline(&app, &mut story).await;
    let story = serde_json::from_str(&accounts::json_with_names(&app, &story)).unwrap_or(story);
    Ok(reply::json(StatusCode::OK, &Postmortem { markdown: markdown(&story) }))
}

fn markdown(story: &IncidentStory) -> String {
    let incident = &story.incident;
    let is_resolved = incident.state == IncidentState::Resolved;
    postmortem::markdown(&Story {
        id: &incident.id,
        title: &incident.title,
        description: &incident.description,
        severity: incident.severity.as_str(),
        state: incident.state.as_str(),
        reason: incident.reason.as_ref().map_or("", |reason| reason.as_str()),
        hosts: &incident.hosts,
        labels: &incident.labels,
        events: incident.events,
        from: &incident.from,
        to: &incident.to,
        resolved_since: is_resolved.then_some(&incident.changed),
        responders: &incident.taken_by,
        timeline: story.timeline.iter().filter_map(step).collect(),
    })
}

/// Returns `None` for an attempt to notify that did not fail.
fn step(entry: &TimelineEntryStatus) -> Option<Step<'_>> {
    let notification = entry.notification.as_ref();
    let what = match &entry.what {
        TimelineEvent::Began => Happening::FirstEvent,
        TimelineEvent::Evidence => Happening::LastEvent,
        TimelineEvent::Telling => Happening::NotificationFailed { error: &notification?.failed.as_ref()?.error },
        TimelineEvent::Told => Happening::Notified { status: &notification?.status },
        TimelineEvent::Acknowledged => Happening::Acknowledged,
        TimelineEvent::Resolved | TimelineEvent::Ended => Happening::Resolved,
        other => Happening::Other(other.as_str()),
    };
    Some(Step { at: &entry.at, by: &entry.by, what, about: &entry.about, note: &entry.note })
}
