//! Starts fire drills. A drill is an alert that expires, so it takes the same way as a real one.

use std::time::Duration;

use vigil_backend::{ClusterFailure, DrillContact, DrillStatus, FailureKind, fail};
use vigil_lifecycle::Relapses;
use vigil_model::{GroupKey, IncidentId};
use vigil_node::Refusal;
use vigil_respond::alerts::{ALERT_NAME, AlertDetails, AlertKey, AlertReport, AlertSource, ReportedState};
use vigil_respond::{Case, Labels, Notifier, State};

use super::IncidentService;
use crate::alerts::metric_rules::reporter::Reporter;
use crate::base::clock;
use crate::base::writing::admin::not_written;

const TITLE: &str = "Fire drill";
const SUMMARY: &str = "This is a drill, and nothing is wrong. Acknowledge it as you would a real incident.";

impl IncidentService {
    /// The same `name` gives the same drill.
    pub(crate) async fn begin_drill(
        &self,
        name: &str,
        labels: Labels,
        duration: Duration,
    ) -> Result<IncidentId, ClusterFailure> {
        if self.members.is_restricted() {
            return Err(fail(
                FailureKind::Conflict,
                "restricted",
                "a restricted member cannot start a drill",
                "ask a full member",
            ));
        }
        let id = self.report_drill(name, labels, duration).await.map_err(|refusal| not_written(&refusal))?;
        self.wait_until(move |responder| responder.notifier.memory().case(&id).is_some()).await?;
        Ok(id)
    }

    async fn report_drill(&self, name: &str, mut labels: Labels, duration: Duration) -> Result<IncidentId, Refusal> {
        let reporter = Reporter { admin: self.admin.clone(), state: self.state.clone() };
        let key = AlertKey::new(AlertSource::Received, Case::DRILL_ORIGIN, TITLE, GroupKey::of([name]));
        let asked = key.clone();
        if let Some(known) = reporter.with_book(move |book| book.standing(&asked)).await? {
            return Ok(key.incident(known.occurrence.since));
        }
        labels.insert(ALERT_NAME.to_owned(), TITLE.to_owned());
        labels.insert("drill".to_owned(), "true".to_owned());
        labels.entry("severity".to_owned()).or_insert_with(|| "high".to_owned());
        let annotations = Labels::from([("summary".to_owned(), SUMMARY.to_owned())]);
        let details = AlertDetails { labels, annotations, ..AlertDetails::default() };

        let at = clock::now();
        let report = |event| {
            let expires = Some(at.plus(duration));
            let state =
                ReportedState::Firing { event, severity: details.severity(), expires, relapses: Relapses::default() };
            AlertReport { key: key.clone(), since: at, at, state }
        };
        let events = reporter.write_events(&[&details], at).await?;
        reporter.write_reports(events.into_iter().map(report).collect()).await?;
        Ok(key.incident(at))
    }
}

pub(super) fn status(notifier: &Notifier, id: &str) -> Option<DrillStatus> {
    let (incident, _) = notifier.incident(&IncidentId::parse(id)?, clock::now())?;
    let drill = notifier.drill(&incident)?;
    let passed = drill.has_passed();
    let contacts = drill.contacts.into_iter().map(|it| DrillContact {
        name: it.name,
        result: it.result.name().to_owned(),
        seconds: it.seconds,
    });
    Some(DrillStatus {
        incident: incident.id.to_string(),
        running: incident.state == State::Open,
        passed,
        contacts: contacts.collect(),
    })
}
