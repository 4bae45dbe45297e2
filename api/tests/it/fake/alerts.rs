//! The fake's incidents and silences: one fixed incident, plus what requests create. Label tests are compared as
//! strings.

use std::collections::BTreeMap;
use std::sync::Mutex;

use tokio::sync::broadcast;
use vigil_backend::{
    AlertBackend, Boxed, CallbackRequest, CallbackResponse, Change, ClusterFailure, Decision, DecisionOrder,
    DeliveryStatus, DestinationStatus, FailureKind, IncidentFilter, IncidentStatus, IncidentStory, RiskStatus,
    SilenceOrder, SilenceStatus, TimelineEntryStatus, find_by_prefix,
};

use super::NOW;

pub(crate) const INCIDENT: &str = "mfzwgytemvzgk43unfxgoylcmu";

/// The fake's alerting state.
pub(crate) struct Alerts {
    incident: Mutex<IncidentStatus>,
    silences: Mutex<Vec<SilenceStatus>>,
    requests: Mutex<Vec<IncidentFilter>>,
    changes: broadcast::Sender<Change>,
}

fn incident() -> IncidentStatus {
    let text = str::to_owned;
    let labels = [("alertname", "Many failed logins"), ("host", "web1"), ("rule", "ssh"), ("severity", "high")];
    IncidentStatus {
        id: text(INCIDENT),
        rule: text("ssh"),
        title: text("Many failed logins"),
        description: text("Block the address."),
        severity: "high".into(),
        state: "open".into(),
        labels: labels.map(|(name, value)| (text(name), text(value))).into(),
        from: text("2026-01-31T11:00:00Z"),
        to: NOW.to_string(),
        changed: NOW.to_string(),
        ends: Some(text("2026-02-01T12:00:00Z")),
        events: 14,
        receivers: vec![text("oncall")],
        ..IncidentStatus::default()
    }
}

impl Default for Alerts {
    fn default() -> Alerts {
        let silences = Mutex::default();
        let requests = Mutex::default();
        Alerts { incident: Mutex::new(incident()), silences, requests, changes: broadcast::channel(4).0 }
    }
}

impl Alerts {
    /// Returns all incident queries so far.
    pub(crate) fn requests(&self) -> Vec<IncidentFilter> {
        self.requests.lock().expect("no test panics with the lock").clone()
    }

    /// Broadcasts the incident's current state.
    pub(crate) fn announce(&self) {
        // There may be no subscribers.
        let _ = self.changes.send(Change::Incident(Box::new(self.stands())));
    }

    /// Returns the number of subscribers.
    pub(crate) fn followers(&self) -> usize {
        self.changes.receiver_count()
    }

    fn stands(&self) -> IncidentStatus {
        self.incident.lock().expect("no test panics with the lock").clone()
    }

    fn named(&self, id: &str) -> Result<IncidentStatus, ClusterFailure> {
        let incident = self.stands();
        find_by_prefix("incident", id, [(incident.id.clone(), incident)])
    }

    fn decided(&self, id: &str, order: DecisionOrder) -> Result<IncidentStatus, ClusterFailure> {
        self.named(id)?;
        let mut incident = self.incident.lock().expect("no test panics with the lock");
        let state = match order.decision {
            Decision::Acknowledge(until) => {
                incident.taken_by.push(order.by);
                incident.until = until.map(|until| until.to_string());
                "acknowledged"
            }
            Decision::Resolve => "resolved",
            Decision::Assign(to) => {
                incident.assigned = Some(to);
                return Ok(incident.clone());
            }
            Decision::Unacknowledge | Decision::Reopen | Decision::Note => "open",
        };
        incident.state = state.into();
        Ok(incident.clone())
    }

    fn made(&self, order: SilenceOrder) -> Result<SilenceStatus, ClusterFailure> {
        if let Some(wrong) = order.tests.iter().find(|test| !test.contains('=')) {
            let message = format!("`{wrong}` is no test of a label");
            let hint = "write host=\"web1\"".to_owned();
            return Err(ClusterFailure {
                code: "bad_label_test".to_owned(),
                kind: FailureKind::Invalid,
                message,
                hint,
            });
        }
        let mut silences = self.silences.lock().expect("no test panics with the lock");
        let silence = SilenceStatus {
            run_workflows: order.run_workflows,
            warning: None,
            id: format!("{}silence", ["a", "b", "c"][silences.len()]),
            state: "active".into(),
            tests: order.tests,
            from: order.from.to_string(),
            until: order.until.to_string(),
            by: order.by,
            comment: order.comment,
            changed: NOW.to_string(),
            expired_by: None,
        };
        silences.insert(0, silence.clone());
        Ok(silence)
    }

    fn ended(&self, id: &str, by: String) -> Result<SilenceStatus, ClusterFailure> {
        let mut silences = self.silences.lock().expect("no test panics with the lock");
        let at =
            find_by_prefix("silence", id, silences.iter().enumerate().map(|(at, silence)| (silence.id.clone(), at)))?;
        silences[at].state = "expired".into();
        silences[at].expired_by = Some(by);
        Ok(silences[at].clone())
    }
}

fn ready<T: Send + 'static>(answer: T) -> Boxed<'static, T> {
    Box::pin(async move { answer })
}

impl AlertBackend for Alerts {
    fn incidents(&self, filter: IncidentFilter) -> Boxed<'static, Result<Vec<IncidentStatus>, ClusterFailure>> {
        let incident = self.stands();
        let is_meant = filter.states.is_empty() || filter.states.contains(&incident.state);
        self.requests.lock().expect("no test panics with the lock").push(filter);
        ready(Ok(if is_meant { vec![incident] } else { Vec::new() }))
    }

    fn incident(&self, id: String) -> Boxed<'static, Result<IncidentStory, ClusterFailure>> {
        let moment =
            TimelineEntryStatus { at: NOW.to_string(), what: "began".into(), ..TimelineEntryStatus::default() };
        ready(self.named(&id).map(|incident| IncidentStory {
            incident,
            evidence: vec!["a.b.7.logs.0".to_owned()],
            timeline: vec![moment],
            anomaly: None,
            why: vec!["It is open and not acknowledged.".to_owned()],
        }))
    }

    fn decide(&self, id: String, order: DecisionOrder) -> Boxed<'static, Result<IncidentStatus, ClusterFailure>> {
        ready(self.decided(&id, order))
    }

    fn mutes(&self) -> Boxed<'static, Result<Vec<vigil_backend::MuteStatus>, ClusterFailure>> {
        Box::pin(async { Ok(Vec::new()) })
    }

    fn silences(&self, tests: Vec<String>) -> Boxed<'static, Result<Vec<SilenceStatus>, ClusterFailure>> {
        let mut silences = self.silences.lock().expect("no test panics with the lock").clone();
        silences.retain(|silence| tests.iter().all(|test| silence.tests.contains(test)));
        ready(Ok(silences))
    }

    fn silence(&self, order: SilenceOrder) -> Boxed<'static, Result<SilenceStatus, ClusterFailure>> {
        ready(self.made(order))
    }

    fn expire(&self, id: String, by: String) -> Boxed<'static, Result<SilenceStatus, ClusterFailure>> {
        ready(self.ended(&id, by))
    }

    fn risks(&self) -> Boxed<'static, Result<Vec<RiskStatus>, ClusterFailure>> {
        let risk = |value: &str, score| RiskStatus {
            label: "host".to_owned(),
            value: value.to_owned(),
            score,
            tactics: 1,
            incidents: 1,
            worst: "high".into(),
            last: NOW.to_string(),
            reasons: None,
        };
        ready(Ok(vec![risk("web1", 29), risk("web2", 7)]))
    }

    fn receivers(&self) -> Boxed<'static, Result<BTreeMap<String, Vec<String>>, ClusterFailure>> {
        ready(Ok(BTreeMap::from([("oncall".to_owned(), vec!["slack".to_owned()])])))
    }

    fn route(
        &self,
        labels: BTreeMap<String, String>,
    ) -> Boxed<'static, Result<Vec<DestinationStatus>, ClusterFailure>> {
        let route = labels.iter().map(|(name, value)| format!("{name}=\"{value}\"")).collect();
        ready(Ok(vec![DestinationStatus {
            mutes: Vec::new(),
            receiver: Some("oncall".to_owned()),
            policy: None,
            route,
            muted_by: None,
        }]))
    }

    fn send_test(
        &self,
        _: BTreeMap<String, String>,
        _: Option<String>,
    ) -> Boxed<'static, Result<Vec<DeliveryStatus>, ClusterFailure>> {
        ready(Ok(vec![DeliveryStatus { channel: "oncall".to_owned(), ..DeliveryStatus::default() }]))
    }

    fn callback(&self, _: CallbackRequest) -> Boxed<'static, Result<CallbackResponse, ClusterFailure>> {
        ready(Ok(CallbackResponse::default()))
    }

    fn changes(&self) -> broadcast::Receiver<Change> {
        self.changes.subscribe()
    }
}
