//! Drafts a postmortem in Markdown: the facts and timeline of an incident, and the questions that people must answer.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_backend::{IncidentState, IncidentStory, Postmortem, TimelineEntryStatus, TimelineEvent};
use vigil_model::Timestamp;
use vigil_model::units::span_round;
use vigil_respond::OWN_LABELS;

use crate::app::App;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::routes::{accounts, actions, alerts, workflows};
use crate::schemas::json_text;

const QUESTIONS: &str = "## Impact\n\n_Who was affected, how, and for how long?_\n\n\
    ## Causes\n\n_What made this possible, and what set it off?_\n\n\
    ## Response\n\n_What helped, and what slowed us down?_\n\n\
    ## Follow-up\n\n- [ ] _Action, owner and due date_\n";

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
    let mut text = format!("# Postmortem: {}\n\n", literal(&incident.title));
    if !incident.description.is_empty() {
        text += &format!("> {}\n\n", literal(&incident.description));
    }
    text += "## Facts\n\n";
    for (name, value) in facts(story).iter().filter(|(_, value)| !value.is_empty()) {
        text += &format!("- **{name}:** {}\n", literal(value));
    }
    text += "\n## Timeline\n\n| Time (UTC) | Event | By |\n|---|---|---|\n";
    for entry in &story.timeline {
        if let Some(event) = event(entry) {
            text += &format!("| {} | {} | {} |\n", to_the_second(&entry.at), literal(&event), literal(&entry.by));
        }
    }
    text + "\n" + QUESTIONS
}

fn facts(story: &IncidentStory) -> Vec<(&'static str, String)> {
    let incident = &story.incident;
    let entries = |what: TimelineEvent| story.timeline.iter().filter(move |entry| entry.what == what);
    let after =
        |entry: Option<&TimelineEntryStatus>| entry.and_then(|it| elapsed(&incident.from, &it.at)).unwrap_or_default();
    // Later evidence has reopened the incident after any earlier resolution.
    let is_final = |entry: &&TimelineEntryStatus| {
        incident.state == IncidentState::Resolved && entry.at.parse::<Timestamp>().ok() >= incident.changed.parse().ok()
    };
    let of_events = incident.labels.iter().filter(|(name, _)| !OWN_LABELS.contains(&name.as_str()));
    let labels = of_events.map(|(name, value)| format!("{name}={value}"));
    let span = format!("{} to {} UTC", to_the_second(&incident.from), to_the_second(&incident.to));
    vec![
        ("Incident", incident.id.clone()),
        ("Severity", incident.severity.to_string()),
        ("State", incident.state.to_string()),
        ("Labels", labels.collect::<Vec<_>>().join(", ")),
        ("Events", format!("{}, from {span}", incident.events)),
        ("First notified after", after(entries(TimelineEvent::Told).next())),
        ("Acknowledged after", after(entries(TimelineEvent::Acknowledged).next())),
        ("Resolved after", after(entries(TimelineEvent::Resolved).find(is_final))),
        ("Responders", incident.taken_by.join(", ")),
    ]
}

/// Describes an entry; `None` for an attempt that did not fail.
fn event(entry: &TimelineEntryStatus) -> Option<String> {
    let TimelineEntryStatus { what, about, note, notification, .. } = entry;
    Some(match what {
        TimelineEvent::Began => "first event".to_owned(),
        TimelineEvent::Evidence => "last event".to_owned(),
        TimelineEvent::Telling => {
            format!("could not notify {about}: {}", notification.as_ref()?.failed.as_ref()?.error)
        }
        TimelineEvent::Told => format!("notified {about} ({})", notification.as_ref()?.status),
        _ => {
            let done = format!("{what} {about}").trim_end().to_owned();
            if note.is_empty() { done } else { format!("{done}: {note}") }
        }
    })
}

fn elapsed(from: &str, to: &str) -> Option<String> {
    let nanos = to.parse::<Timestamp>().ok()?.0.checked_sub(from.parse::<Timestamp>().ok()?.0)?;
    Some(span_round(Duration::from_nanos(nanos.try_into().ok()?)))
}

/// Shortens a time in RFC 3339.
fn to_the_second(time: &str) -> String {
    time.split(['.', 'Z']).next().unwrap_or(time).replace('T', " ")
}

/// Makes text from events and people one line without markup.
fn literal(text: &str) -> String {
    let mut escaped = String::new();
    for character in text.trim().chars() {
        if "\\`*_[]<>|&~#$".contains(character) {
            escaped.push('\\');
        }
        escaped.push(if character.is_control() { ' ' } else { character });
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_cannot_leave_its_cell_or_become_markup() {
        assert_eq!(literal("a|b\n# <img> ![x](y)\u{1b}\\"), r"a\|b \# \<img\> !\[x\](y) \\");
    }
}
