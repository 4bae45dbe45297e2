//! Gives the report the incidents that this node remembers, and sends reports and explanations.

use std::ops::Range;

use vigil_backend::{ClusterFailure, DeliveryStatus};
use vigil_model::{Severity, Timestamp};
use vigil_respond::{ActionKind, Incident, Notice, OWN_LABELS, Status, TimelineEntry};

use super::paging_service::report_warnings;
use super::test_notification::{channels_of, deliver, random_id};
use super::{IncidentService, Responder};
use crate::alerts::report::{History, PastIncident};
use crate::base::clock;

impl IncidentService {
    /// Returns all incidents, and why some of `period` may be missing.
    pub(crate) async fn history(&self, period: Range<Timestamp>) -> Result<History, ClusterFailure> {
        self.call(move |responder| {
            let now = clock::now();
            let incidents = responder.notifier.incidents(now).iter().map(|it| past(responder, it)).collect();
            History { incidents, warnings: report_warnings(responder, &period, now) }
        })
        .await
    }

    /// Sends a text that is about no incident, with a link to `page` of the web interface.
    pub(crate) async fn send_text(
        &self,
        receiver: &str,
        title: String,
        text: String,
        page: &str,
    ) -> Result<Vec<DeliveryStatus>, ClusterFailure> {
        let routing = self.with_routing(Ok).await?;
        let channels = channels_of(&routing.settings, receiver)?;
        let id = random_id()?.to_string();
        let notice = Notice { thread: id.clone(), id, ..self.text_notice(title, text, page) };
        deliver(&routing, &self.state.courier, channels, notice).await
    }

    /// Returns such a text as a notification without ids.
    pub(crate) fn text_notice(&self, title: String, text: String, page: &str) -> Notice {
        let base_url = self.state.alerting.routing().settings.url.as_ref().or(self.state.own_url.get()).cloned();
        let now = clock::now();
        Notice {
            severity: Severity::Informational,
            rule: "vigil.report".to_owned(),
            title,
            description: text,
            from: now,
            to: now,
            url: base_url.map(|url| format!("{url}/{page}")),
            is_verbatim: true,
            ..Notice::default()
        }
    }
}

fn past(responder: &Responder, incident: &Incident) -> PastIncident {
    let page = |entry: &TimelineEntry| {
        let TimelineEntry::Done(recorded) = entry else { return None };
        let ActionKind::Sent(sent) = &recorded.action.kind else { return None };
        (sent.status == Status::Firing).then_some((sent.notice, recorded.action.at))
    };
    let case = &incident.case;
    let labels = case.labels.iter().filter(|(name, _)| !OWN_LABELS.contains(&name.as_str()));
    let hosts = case.host_names().map(|host| format!("host={host}"));
    PastIncident {
        id: incident.id,
        rule: case.episode.rule.to_string(),
        title: case.episode.title.clone(),
        subject: labels.map(|(name, value)| format!("{name}={value}")).chain(hosts).collect::<Vec<_>>().join(", "),
        began: case.episode.from,
        pages: responder.notifier.memory().timeline(incident).iter().filter_map(page).collect(),
    }
}
