//! Hands new incidents to the API, which explains them away from the notifying worker, and publishes the results.

use std::sync::Arc;
use std::time::{Duration, Instant};

use vigil_api::Server;
use vigil_backend::{Boxed, ClusterFailure, ExplainedIncident, ExplanationQueue, run_blocking};
use vigil_model::IncidentId;
use vigil_respond::{Incident, Notice, Outcome};

use super::test_notification::random_id;
use super::{IncidentService, Responder};
use crate::base::clock;
use crate::base::subsystem::Tasks;
use crate::base::worker::{self, Next, Plan, Worker};

/// The `rule` of a summary, by which a webhook tells it from an alert.
const RULE: &str = "vigil.explanation";
/// The pause before each attempt to send a summary. It quotes events that may be erased, so it is not kept for long.
const PAUSES: [Duration; 4] =
    [Duration::ZERO, Duration::from_secs(2), Duration::from_secs(15), Duration::from_secs(60)];
/// How often to look for an incident that is due.
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// The pause after an analysis, in multiples of its duration. It keeps a storm of incidents from occupying the node.
const REST_FACTOR: u32 = 9;

/// Explains new incidents, one at a time.
pub(crate) fn start(server: Server, incidents: Arc<IncidentService>, tasks: &Tasks) {
    let plan = Plan::new("explanations").start_after(POLL_INTERVAL).long_rounds();
    tasks.worker(plan, Explainer { server, incidents });
}

struct Explainer {
    server: Server,
    incidents: Arc<IncidentService>,
}

impl Worker for Explainer {
    async fn round(&mut self) -> worker::Outcome {
        let begun = Instant::now();
        if self.server.explain_next_incident(&*self.incidents).await {
            return Ok(Next::After(POLL_INTERVAL + begun.elapsed() * REST_FACTOR));
        }
        Ok(Next::Poll(POLL_INTERVAL))
    }
}

impl ExplanationQueue for IncidentService {
    fn take_due(&self) -> Boxed<'static, Result<Option<String>, ClusterFailure>> {
        // It is asked every few seconds, which need not wake an idle notifier.
        if self.state.overflow.held().incidents == 0 {
            return Box::pin(async { Ok(None) });
        }
        let service = self.clone();
        let take = |responder: &mut Responder| {
            let due = responder.notifier.take_unexplained(clock::now())?;
            // The note of a restricted member would keep a full one, which sees all sites, from explaining it.
            (!responder.context.members.is_restricted()).then(|| due.to_string())
        };
        Box::pin(async move { service.call(take).await })
    }

    fn publish(&self, explained: ExplainedIncident) -> Boxed<'static, Result<(), ClusterFailure>> {
        let service = self.clone();
        let ExplainedIncident { id, note, summary } = explained;
        let prepare = move |responder: &mut Responder| {
            let notifier = &responder.notifier;
            let settings = notifier.settings();
            for receiver in settings.explain_to.iter().filter(|name| !settings.names.contains_key(*name)) {
                tracing::warn!(receiver, "`alerts.explain_to` names an unknown receiver");
            }
            // Another member may have been faster.
            let incident = notifier.needing_explanation(&IncidentId::parse(&id)?, clock::now())?;
            Some((
                notifier.explained(&incident, &note, clock::now()),
                notifier.explanation_channels(&incident),
                incident,
            ))
        };
        Box::pin(async move {
            let Some((action, channels, incident)) = service.call(prepare).await? else { return Ok(()) };
            service.act(action).await?;
            let Some(summary) = summary else { return Ok(()) };
            let title = format!("Explanation: {}", incident.case.episode.title);
            let text = service.text_notice(title, summary, &format!("incidents/{}", incident.id));
            let id = random_id()?.to_string();
            let notice = Notice { thread: id.clone(), id, rule: RULE.to_owned(), ..text };
            for channel in channels {
                // A slow receiver must not hold up the next explanation.
                tokio::spawn(service.clone().follow_up(incident.clone(), channel, notice.clone()));
            }
            Ok(())
        })
    }
}

impl IncidentService {
    /// Sends a summary, and notes in the timeline if that fails.
    async fn follow_up(self, incident: Incident, channel: String, notice: Notice) {
        if self.send_with_retries(&channel, &notice).await {
            return;
        }
        let channel = self.state.alerting.routing().settings.channel_name(&channel);
        tracing::warn!(incident = %incident.id, channel, "an explanation was not delivered");
        let note = format!("the summary could not be delivered to {channel}.");
        let prepare = move |responder: &mut Responder| responder.notifier.explained(&incident, &note, clock::now());
        if let Ok(action) = self.call(prepare).await {
            // If this fails too, the warning remains.
            let _ = self.act(action).await;
        }
    }

    /// Returns whether all recipients got the notice.
    async fn send_with_retries(&self, channel: &str, notice: &Notice) -> bool {
        for pause in PAUSES {
            clock::timer(pause).await;
            let messenger = self.messenger();
            let channel = channel.to_owned();
            let notice = notice.clone();
            match run_blocking(move || messenger.inform(&channel, &notice)).await {
                Ok(Outcome::Delivered(_)) => return true,
                Ok(Outcome::Failed(..)) => {}
                Ok(Outcome::Refused(_) | Outcome::Partial(_)) | Err(_) => break,
            }
        }
        false
    }
}
