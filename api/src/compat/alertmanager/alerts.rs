//! `GET /api/v2/alerts` and `…/groups`: lists unresolved incidents as alerts.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde::Serialize;
use vigil_backend::{AlertBackend, IncidentFilter, IncidentState, IncidentStatus};
use vigil_index::limits::ANSWER_ROWS_MAX;

use super::{ALERTS, GROUPS, bad_request, date};
use crate::app::App;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::inputs::options::source_parameter;
use crate::routes::alerts::open;
use crate::schemas::{Operation, json_text};

/// The label by which alerts are grouped.
const NAME: &str = "alertname";

pub(super) fn routes(api: &mut Routes) {
    api.get(ALERTS, Need::Read, list, |op| {
        op.id("alertmanagerAlerts").summary("Alertmanager: list ongoing incidents as alerts");
        op.query("filter").about("Label matcher; repeatable");
        op.with(alert_filters);
        op.response(200).any_json().about("The alerts").example(json_text!([{
            "annotations": {
                "acknowledged_by": "anna", "description": "Somebody tries passwords. Block the address.",
                "summary": "Many failed logins"
            },
            "endsAt": "2026-02-01T12:00:00.000Z", "fingerprint": "mfzwgytemvzgk43unfxgoylcmu",
            "receivers": [{ "name": "oncall" }], "startsAt": "2026-01-31T11:00:00.000Z",
            "status": { "state": "active", "silencedBy": [], "inhibitedBy": [], "mutedBy": [] },
            "updatedAt": "2026-01-31T12:00:00.000Z",
            "labels": {
                "alertname": "Many failed logins", "host": "web1", "rule": "ssh-brute-force", "severity": "high"
            }
        }]));
        op.with(bad_request);
    });
    api.post(ALERTS, Need::Write, crate::inputs::alertmanager::alerts, |op| {
        op.id("alertmanagerPost").summary("Alertmanager: ingest Prometheus alerts as events");
        op.details(
            "Each alert becomes an event of the source `alertmanager`, with `status` (`firing` or `resolved`), \
             `labels.NAME` and `annotations.NAME`.",
        );
        op.with(source_parameter);
        op.required_body().any_json().example(json_text!([{
            "labels": { "alertname": "DiskFull", "severity": "critical", "host": "web1" },
            "annotations": { "summary": "The disk of web1 is full" }, "startsAt": "2026-01-31T12:00:00.000Z",
            "endsAt": "2026-01-31T12:04:00.000Z"
        }]));
        op.response(200).any_json().about("Accepted").example(json_text!({}));
        op.with(bad_request);
    });
    api.get(GROUPS, Need::Read, groups, |op| {
        op.id("alertmanagerGroups").summary("Alertmanager: list alerts grouped by receiver and name");
        op.query("filter").about("Label matcher; repeatable");
        op.with(alert_filters);
        op.response(200).any_json().about("The alert groups").example(json_text!([{
            "labels": { "alertname": "Many failed logins" }, "receiver": { "name": "oncall" },
            "alerts": [{
                "annotations": {
                    "acknowledged_by": "anna", "description": "Somebody tries passwords. Block the address.",
                    "summary": "Many failed logins"
                },
                "endsAt": "2026-02-01T12:00:00.000Z", "fingerprint": "mfzwgytemvzgk43unfxgoylcmu",
                "receivers": [{ "name": "oncall" }], "startsAt": "2026-01-31T11:00:00.000Z",
                "status": { "state": "active", "silencedBy": [], "inhibitedBy": [], "mutedBy": [] },
                "updatedAt": "2026-01-31T12:00:00.000Z",
                "labels": {
                    "alertname": "Many failed logins", "host": "web1", "rule": "ssh-brute-force",
                    "severity": "high"
                }
            }]
        }]));
        op.with(bad_request);
    });
}

fn alert_filters(op: &mut Operation) {
    op.query("active").boolean().default(true).about("Include alerts that are neither silenced nor inhibited");
    op.query("silenced").boolean().default(true).about("Include silenced alerts");
    op.query("inhibited").boolean().default(true).about("Include inhibited alerts");
    op.query("unprocessed").boolean().default(true).about("Accepted and ignored");
    op.query("receiver").about("Only alerts routed to this receiver, by its full name");
}

/// An alert in a response.
#[derive(Clone, Serialize)]
#[serde(rename_all = "camelCase")]
struct Alert {
    annotations: BTreeMap<&'static str, String>,
    ends_at: String,
    fingerprint: String,
    receivers: Vec<Receiver>,
    starts_at: String,
    status: Status,
    updated_at: String,
    labels: BTreeMap<String, String>,
}

#[derive(Clone, Serialize)]
#[serde(rename_all = "camelCase")]
struct Status {
    state: &'static str,
    silenced_by: Vec<String>,
    inhibited_by: Vec<String>,
    muted_by: Vec<String>,
}

/// A notification receiver.
#[derive(Clone, Serialize)]
pub(super) struct Receiver {
    pub(super) name: String,
}

#[derive(Serialize)]
struct Group {
    labels: BTreeMap<String, String>,
    receiver: Receiver,
    alerts: Vec<Alert>,
}

/// Filter parameters of an alert listing.
struct AlertFilter {
    tests: Vec<String>,
    active: bool,
    silenced: bool,
    inhibited: bool,
    receiver: Option<String>,
}

/// `GET /api/v2/alerts`
async fn list(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let alerts = open(&app, &request)?;
    let wanted = AlertFilter::read(&request)?;
    let alerts: Vec<Alert> = wanted.of(&*alerts).await?.into_iter().map(Alert::of).collect();
    Ok(reply::json(StatusCode::OK, &alerts))
}

/// `GET /api/v2/alerts/groups`: alerts grouped by receiver and name.
async fn groups(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let alerts = open(&app, &request)?;
    let wanted = AlertFilter::read(&request)?;
    let mut groups: BTreeMap<(String, String), Vec<Alert>> = BTreeMap::new();
    for incident in wanted.of(&*alerts).await? {
        let name = incident.labels.get(NAME).cloned().unwrap_or_default();
        let receivers = incident.receivers.clone();
        let alert = Alert::of(incident);
        for receiver in receivers {
            groups.entry((receiver, name.clone())).or_default().push(alert.clone());
        }
    }
    let group = |((receiver, name), alerts)| Group {
        labels: BTreeMap::from([(NAME.to_owned(), name)]),
        receiver: Receiver { name: receiver },
        alerts,
    };
    let groups: Vec<Group> = groups.into_iter().map(group).collect();
    Ok(reply::json(StatusCode::OK, &groups))
}

impl AlertFilter {
    /// Parses the parameters. Unknown ones are assumed to belong to other versions and are ignored.
    fn read(request: &Request) -> Result<AlertFilter, Failure> {
        let mut params = Params::of_uri(request.uri());
        let mut flag = |name: &str| Ok::<bool, Failure>(params.read(name)?.unwrap_or(true));
        let active = flag("active")?;
        let silenced = flag("silenced")?;
        let inhibited = flag("inhibited")?;
        Ok(AlertFilter {
            tests: params.take_all("filter"),
            active,
            silenced,
            inhibited,
            receiver: params.take("receiver")?,
        })
    }

    async fn of(self, alerts: &dyn AlertBackend) -> Result<Vec<IncidentStatus>, Failure> {
        let permitted = IncidentFilter {
            states: vec![IncidentState::Open, IncidentState::Acknowledged, IncidentState::Silenced],
            tests: self.tests.clone(),
            limit: ANSWER_ROWS_MAX,
            ..IncidentFilter::default()
        };
        let incidents = alerts.incidents(permitted).await.map_err(Failure::Cluster)?;
        Ok(incidents.into_iter().filter(|incident| self.has(incident)).collect())
    }

    fn has(&self, incident: &IncidentStatus) -> bool {
        let silenced = is_silenced(incident);
        let inhibited = !incident.inhibited_by.is_empty();
        let state = match silenced || inhibited {
            true => (self.silenced || !silenced) && (self.inhibited || !inhibited),
            false => self.active,
        };
        state && self.receiver.as_ref().is_none_or(|receiver| incident.receivers.contains(receiver))
    }
}

fn is_silenced(incident: &IncidentStatus) -> bool {
    incident.state == IncidentState::Silenced
}

impl Alert {
    fn of(incident: IncidentStatus) -> Alert {
        let suppressed = is_silenced(&incident) || !incident.inhibited_by.is_empty();
        let annotations = [
            ("summary", incident.title),
            ("description", incident.description),
            ("acknowledged_by", incident.taken_by.join(", ")),
        ];
        Alert {
            annotations: annotations.into_iter().filter(|(_, text)| !text.is_empty()).collect(),
            ends_at: date::of_text(incident.ends.as_ref().unwrap_or(&incident.to)),
            fingerprint: incident.id,
            receivers: incident.receivers.into_iter().map(|name| Receiver { name }).collect(),
            starts_at: date::of_text(&incident.from),
            status: Status {
                state: if suppressed { "suppressed" } else { "active" },
                silenced_by: incident.silenced_by,
                inhibited_by: incident.inhibited_by,
                muted_by: Vec::new(),
            },
            updated_at: date::of_text(&incident.changed),
            labels: incident.labels,
        }
    }
}
