//! `GET /api/v2/alerts` and `…/groups`: lists unresolved incidents as alerts.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use serde::Serialize;
use vigil_backend::{AlertBackend, IncidentFilter, IncidentState, IncidentStatus};
use vigil_index::limits::ANSWER_ROWS_MAX;

use super::date;
use crate::app::App;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::reply;
use crate::routes::alerts::open;

/// The label by which alerts are grouped.
const NAME: &str = "alertname";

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
pub(super) async fn list(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let alerts = open(&app, &request)?;
    let wanted = AlertFilter::read(&request)?;
    let alerts: Vec<Alert> = wanted.of(&*alerts).await?.into_iter().map(Alert::of).collect();
    Ok(reply::json(StatusCode::OK, &alerts))
}

/// `GET /api/v2/alerts/groups`: alerts grouped by receiver and name.
pub(super) async fn groups(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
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
