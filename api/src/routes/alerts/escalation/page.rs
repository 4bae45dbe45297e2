//! The HTML of the acknowledgement page. It is one small response without scripts, for a phone on a poor connection.

use aws_lc_rs::digest::{SHA256, digest};
use axum::http::{StatusCode, header};
use axum::response::{Html, IntoResponse, Response};
use data_encoding::BASE64;
use vigil_backend::{IncidentState, IncidentStatus, LinkedIncidents};
use vigil_respond::OWN_LABELS;
use vigil_respond::channel::escaped;

use crate::http::failure::Failure;

const STYLE: &str = include_str!("page.css");
/// Incidents that the page lists; the rest are counted.
const LISTED_MAX: usize = 20;

/// Whether the button would acknowledge it.
pub(super) fn is_waiting(incident: &IncidentStatus) -> bool {
    !matches!(incident.state, IncidentState::Acknowledged | IncidentState::Resolved)
}

pub(super) fn incidents(linked: &LinkedIncidents, prefix: &str) -> Response {
    let waiting = linked.incidents.iter().filter(|incident| is_waiting(incident)).count();
    let title = match waiting {
        0 if linked.unknown > 0 => "Partly acknowledged".to_owned(),
        0 if linked.incidents.iter().all(|incident| incident.state == IncidentState::Resolved) => "Resolved".to_owned(),
        0 => "Acknowledged".to_owned(),
        1 => "An incident needs a response".to_owned(),
        _ => format!("{waiting} incidents need a response"),
    };
    let mut body = String::new();
    if waiting > 0 {
        body += &format!(
            "<form method=\"post\"><button>Acknowledge</button></form>\
             <p>This stops the escalation, in the name of <strong>{}</strong>.</p>",
            escaped(&linked.name)
        );
    }
    if linked.unknown > 0 {
        body += &format!(
            "<p role=\"alert\">This node cannot find {} more of the notification's incidents, and does not acknowledge \
             those. Sign in, or open the same path on another node.</p>",
            linked.unknown
        );
    }
    body.extend(linked.incidents.iter().take(LISTED_MAX).map(|incident| section(incident, prefix)));
    if linked.incidents.len() > LISTED_MAX {
        body += &format!("<p>And {} more.</p>", linked.incidents.len() - LISTED_MAX);
    }
    document(StatusCode::OK, &title, &body)
}

fn section(incident: &IncidentStatus, prefix: &str) -> String {
    let mut state = format!("Severity {}, {}", incident.severity, incident.state);
    if incident.state == IncidentState::Acknowledged {
        state += &format!(" by {}", incident.taken_by.join(", "));
    }
    if let Some(until) = &incident.until {
        state += &format!(" until {until}");
    }
    let labels = incident.labels.iter().filter(|(name, _)| !OWN_LABELS.contains(&name.as_str()));
    let labels: Vec<String> = labels.map(|(name, value)| format!("{name}={value}")).collect();
    format!(
        "<section><h2>{}</h2><p>{}</p><p><code>{}</code></p><a href=\"{}/incidents/{}\">Open in Vigil</a></section>",
        escaped(&incident.title),
        escaped(&state),
        escaped(&labels.join(" ")),
        escaped(prefix),
        escaped(&incident.id),
    )
}

pub(super) fn failure(failure: &Failure, prefix: &str) -> Response {
    let body = format!(
        "<p role=\"alert\">{}</p><p><a href=\"{}/incidents\">Sign in to Vigil</a> to respond.</p>",
        escaped(&failure.message()),
        escaped(prefix)
    );
    document(failure.status(), "Not acknowledged", &body)
}

fn document(status: StatusCode, title: &str, body: &str) -> Response {
    let style_hash = BASE64.encode(digest(&SHA256, STYLE.as_bytes()).as_ref());
    let policy = format!(
        "default-src 'none'; style-src 'sha256-{style_hash}'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"
    );
    let page = format!(
        "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\">\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\"><meta name=\"robots\" content=\"noindex\">\
         <title>{title} · Vigil</title><style>{STYLE}</style><main><h1>{title}</h1>{body}</main></html>\n"
    );
    (status, [(header::CONTENT_SECURITY_POLICY, policy)], Html(page)).into_response()
}
