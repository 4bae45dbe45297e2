//! Serves API requests that read or change incidents and silences.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use crossbeam_channel::TrySendError;
use tokio::sync::{broadcast, oneshot};
use vigil_backend::{
    AlertBackend, Boxed, CallbackRequest, CallbackResponse, Change, ClusterFailure, Decision as Ordered, DecisionOrder,
    DeliveryStatus, DestinationStatus, FailureKind, IncidentFilter, IncidentStatus, IncidentStory, MuteStatus,
    RiskStatus, SilenceOrder, SilenceState, SilenceStatus, fail, find_by_prefix,
};
use vigil_model::{Class, Hash, IncidentId, RecordBuilder, Records, Severity, SilenceId, Timestamp};
use vigil_respond::limits::SILENCES_MAX;
use vigil_respond::{Action, ActionKind, Case, Decision, LabelMatcher, Labels, Mute, Notifier, Silence};

use super::risks::risks;
use super::{Call, CallQueue, Responder, mutes, responses, test_notification};
use crate::alerts::state::AlertState;
use crate::alerts::uptime::board::Maintenance;
use crate::base::cluster::members::Members;
use crate::base::cluster::peer_status::PeerRows;
use crate::base::wait::Attempts;
use crate::base::writing::admin::{Admin, not_written};
use crate::base::{clock, wait};
use crate::crdt::retention::RetentionTracker;

/// How often to check whether the notifying worker has processed a write.
const POLL_INTERVAL: Duration = Duration::from_millis(5);
/// Maximum time to wait for that.
const APPLY_TIMEOUT: Duration = Duration::from_secs(10);
/// Actions that are written concurrently.
const ACTIONS_AT_ONCE: usize = 100;

/// Forwards requests to the notifying worker.
#[derive(Clone)]
pub(crate) struct IncidentService {
    pub(crate) admin: Admin,
    pub(crate) members: Arc<Members>,
    pub(crate) rows: Arc<PeerRows>,
    pub(crate) state: Arc<AlertState>,
    pub(crate) calls: CallQueue,
    pub(crate) changes: broadcast::Sender<Change>,
    pub(crate) maintenance: Arc<dyn Maintenance>,
    pub(crate) retention: Arc<RetentionTracker>,
}

type Answer<T> = Result<T, ClusterFailure>;

impl IncidentService {
    /// Reads from the notifier, between two of its rounds.
    pub(crate) async fn inspect<T: Send + 'static>(&self, read: fn(&Notifier) -> T) -> Result<T, ClusterFailure> {
        self.call(move |responder| read(&responder.notifier)).await
    }

    /// Runs `operation` on the notifying worker, which handles calls between two steps.
    pub(super) async fn call<T: Send + 'static>(
        &self,
        operation: impl FnOnce(&mut Responder) -> T + Send + 'static,
    ) -> Answer<T> {
        let (reply, answer) = oneshot::channel();
        let mut call = Call::Run(Box::new(move |responder| drop(reply.send(operation(responder)))));
        loop {
            match self.calls.try_send(call) {
                Ok(()) => break,
                Err(TrySendError::Full(back)) => call = back,
                Err(TrySendError::Disconnected(_)) => return Err(unavailable()),
            }
            wait::before_retry(POLL_INTERVAL).await;
        }
        answer.await.map_err(|_| unavailable())
    }

    /// Returns the hash of the active rule set; `None` while detection is restarting.
    pub(crate) async fn rules_in_force(&self) -> Option<Hash> {
        self.call(|responder| responder.rules.set).await.ok()
    }

    /// Appends an action to this node's log; resolves when it is durable and in effect locally.
    pub(super) async fn act(&self, action: Action) -> Answer<()> {
        if self.members.is_restricted() {
            let kind = action.kind.clone();
            self.call(move |responder| responder.check_site_action(&kind)).await??;
        }
        let mut fields = RecordBuilder::new();
        let mut records = Records::new();
        let written = action.write(&mut fields).map_err(|error| error.to_string());
        let written =
            written.and_then(|()| records.push(&mut fields, action.recorded_at(), false).map_err(|e| e.to_string()));
        written.map_err(|why| fail(FailureKind::Invalid, "bad_action", &why, "nothing was changed"))?;
        let receipt = self.admin.append(Class::Findings, records).await.map_err(|refusal| not_written(&refusal))?;
        let local_seq = receipt.local_seq;
        self.wait_until(move |responder| responder.findings.position() >= local_seq).await
    }

    /// Waits for something that was just written to take effect, but not for long.
    pub(super) async fn wait_until(
        &self,
        holds: impl Fn(&mut Responder) -> bool + Copy + Send + 'static,
    ) -> Answer<()> {
        let attempts = Attempts::every(POLL_INTERVAL).within(APPLY_TIMEOUT);
        while !self.call(holds).await? {
            if !attempts.another().await {
                break;
            }
        }
        Ok(())
    }

    /// Appends actions together, so that they share blocks: services wait only a few seconds for a response.
    pub(super) async fn act_all(&self, actions: &[Action]) -> Answer<()> {
        for some in actions.chunks(ACTIONS_AT_ONCE) {
            futures::future::try_join_all(some.iter().map(|action| self.act(action.clone()))).await?;
        }
        Ok(())
    }

    async fn all_silences(&self) -> Answer<Vec<SilenceStatus>> {
        self.call(|responder| responses::silences(&responder.notifier, clock::now())).await
    }

    async fn one(&self, id: &str) -> Answer<IncidentStatus> {
        let prefix = id.to_owned();
        let find = move |responder: &mut Responder| {
            let cases = responder.notifier.memory().cases();
            let names = cases.flat_map(|case| case.names().map(|name| (name.to_string(), case.episode.id)));
            let id = find_by_prefix("incident", &prefix, names)?;
            responses::incident(&responder.notifier, &id, clock::now()).ok_or_else(unavailable)
        };
        self.call(find).await?
    }

    fn retention_warning(&self, silence: &Silence) -> Option<String> {
        let deleted = clock::now().plus(self.retention.rules().classes.get(&Class::Findings)?.age?);
        (deleted < silence.until).then(|| {
            format!("`retention.findings` deletes this silence at {deleted}; renew it before then, or keep findings for longer")
        })
    }

    async fn one_silence(&self, id: &str) -> Answer<SilenceStatus> {
        let all = self.all_silences().await?;
        find_by_prefix("silence", id, all.into_iter().map(|silence| (silence.id.clone(), silence)))
    }
}

fn unavailable() -> ClusterFailure {
    fail(
        FailureKind::Unavailable,
        "no_alerts",
        "detection is restarting on this node, or the node is stopping",
        "try again in a few seconds",
    )
}

fn tests(texts: &[String]) -> Answer<Vec<LabelMatcher>> {
    let read = |text: &String| text.parse::<LabelMatcher>();
    let wrong =
        |error: vigil_respond::LabelMatcherError| fail(FailureKind::Invalid, "bad_label_test", &error.to_string(), "");
    texts.iter().map(read).collect::<Result<_, _>>().map_err(wrong)
}

fn matches_filter(filter: &IncidentFilter, incident: &IncidentStatus) -> bool {
    let severity = incident.severity.as_str().parse::<Severity>().unwrap_or_default();
    let changed: Option<Timestamp> = incident.changed.parse().ok();
    // The id of a file of metric rules stands for all of its alerts.
    let file = incident.rule.split_once('/').map(|(file, _)| file);
    let is_of_rule = |rule: &String| *rule == incident.rule || Some(rule.as_str()) == file;
    (filter.states.is_empty() || filter.states.contains(&incident.state))
        && (filter.rules.is_empty() || filter.rules.iter().any(is_of_rule))
        && severity >= filter.severity
        && filter.since.is_none_or(|since| changed.is_some_and(|changed| changed >= since))
}

fn kind(id: IncidentId, decision: Ordered) -> ActionKind {
    let decision = match decision {
        Ordered::Acknowledge(until) => Decision::Acknowledge(until),
        Ordered::Unacknowledge => Decision::Unacknowledge,
        Ordered::Resolve => Decision::Resolve,
        Ordered::Reopen => Decision::Reopen,
        Ordered::Assign(to) => Decision::Assign(to),
        Ordered::Note => Decision::Note,
    };
    ActionKind::Incident(id, decision)
}

impl AlertBackend for IncidentService {
    fn incidents(&self, filter: IncidentFilter) -> Boxed<'static, Answer<Vec<IncidentStatus>>> {
        let service = self.clone();
        Box::pin(async move {
            let tests = tests(&filter.tests)?;
            let read = |responder: &mut Responder| {
                let now = clock::now();
                responses::with_cases(&responder.notifier, responder.notifier.incidents(now), now)
            };
            let all = service.call(read).await?.into_iter();
            // Here, slow regular expressions do not hold up the notifier's thread.
            let passes = |case: &Case| tests.iter().all(|test| case.shows(test));
            let passing = all.filter(|(case, status)| matches_filter(&filter, status) && passes(case));
            Ok(passing.map(|(_, status)| status).take(filter.limit).collect())
        })
    }

    fn incident(&self, id: String) -> Boxed<'static, Answer<IncidentStory>> {
        let service = self.clone();
        Box::pin(async move {
            let id = service.one(&id).await?.id;
            let known = IncidentId::parse(&id).expect("it was just written");
            let operation = move |responder: &mut Responder| {
                responses::with_timeline(&responder.notifier, &responder.context.members, &known, clock::now())
            };
            let gone = || {
                fail(FailureKind::NotFound, "unknown_incident", &format!("there is no incident `{id}` any more"), "")
            };
            let mut story = service.call(operation).await?.ok_or_else(gone)?;
            if let Some(check) =
                story.incident.labels.get("check").filter(|_| story.incident.rule.starts_with(Case::CHECK_ORIGIN))
            {
                story.why.extend(service.maintenance_mutes(Some(check), clock::now()).iter().map(Mute::sentence));
            }
            Ok(story)
        })
    }

    fn decide(&self, id: String, order: DecisionOrder) -> Boxed<'static, Answer<IncidentStatus>> {
        let service = self.clone();
        Box::pin(async move {
            let id = service.one(&id).await?.id;
            let known = IncidentId::parse(&id).expect("it was just written");
            let DecisionOrder { decision, by, note } = order;
            let operation = move |responder: &mut Responder| {
                responder.notifier.act(&by, &note, kind(known, decision), clock::now())
            };
            let action = service.call(operation).await?;
            service.act(action).await?;
            service.one(&id).await
        })
    }

    fn silences(&self, texts: Vec<String>) -> Boxed<'static, Answer<Vec<SilenceStatus>>> {
        let service = self.clone();
        Box::pin(async move {
            let tests = tests(&texts)?;
            let passes = |silence: &SilenceStatus| {
                let own = silence.tests.iter().filter_map(|text| text.parse::<LabelMatcher>().ok());
                let labels: Labels = own.map(|test| (test.label, test.value)).collect();
                tests.iter().all(|test| test.passes(&labels))
            };
            Ok(service.all_silences().await?.into_iter().filter(passes).collect())
        })
    }

    fn mutes(&self) -> Boxed<'static, Answer<Vec<MuteStatus>>> {
        let service = self.clone();
        Box::pin(async move {
            let standing = service.inspect(|notifier| notifier.standing_mutes(clock::now())).await?;
            Ok(service.maintenance_mutes(None, clock::now()).iter().chain(&standing).map(mutes::status).collect())
        })
    }

    fn silence(&self, order: SilenceOrder) -> Boxed<'static, Answer<SilenceStatus>> {
        let service = self.clone();
        Box::pin(async move {
            let silence = Silence {
                tests: tests(&order.tests)?,
                from: order.from,
                until: order.until,
                runs_workflows: order.run_workflows,
            };
            if service.inspect(|notifier| notifier.memory().silences().is_full(clock::now())).await? {
                let message = format!("there are already {SILENCES_MAX} active or scheduled silences");
                return Err(fail(
                    FailureKind::Invalid,
                    "too_many_silences",
                    &message,
                    "expire some: vigil silence list",
                ));
            }
            let made = silence.clone();
            let operation = move |responder: &mut Responder| {
                responder.notifier.act(&order.by, &order.comment, ActionKind::Silence(made), clock::now())
            };
            let action = service.call(operation).await?;
            let id: SilenceId = silence.id(action.at);
            service.act(action).await?;
            Ok(SilenceStatus {
                warning: service.retention_warning(&silence),
                ..service.one_silence(&id.to_string()).await?
            })
        })
    }

    fn expire(&self, id: String, by: String) -> Boxed<'static, Answer<SilenceStatus>> {
        let service = self.clone();
        Box::pin(async move {
            let silence = service.one_silence(&id).await?;
            if silence.state == SilenceState::Expired {
                return Ok(silence);
            }
            let known = SilenceId::parse(&silence.id).expect("it was just written");
            let operation = move |responder: &mut Responder| {
                responder.notifier.act(&by, "", ActionKind::ExpireSilence(known), clock::now())
            };
            let action = service.call(operation).await?;
            service.act(action).await?;
            service.one_silence(&silence.id).await
        })
    }

    fn risks(&self) -> Boxed<'static, Answer<Vec<RiskStatus>>> {
        let service = self.clone();
        let operation = |responder: &mut Responder| risks(responder, clock::now());
        Box::pin(async move { service.call(operation).await })
    }

    fn receivers(&self) -> Boxed<'static, Answer<BTreeMap<String, Vec<String>>>> {
        let routing = self.state.alerting.routing();
        let mut receivers = responses::receivers(&routing.settings);
        receivers.retain(|name, _| !routing.is_missing(name));
        Box::pin(async move { Ok(receivers) })
    }

    fn route(&self, labels: BTreeMap<String, String>) -> Boxed<'static, Answer<Vec<DestinationStatus>>> {
        let service = self.clone();
        Box::pin(async move {
            let maintenance = labels.get("check").map(|check| service.maintenance_mutes(Some(check), clock::now()));
            let route = move |responder: &mut Responder| {
                responses::route(&responder.notifier, labels, maintenance.unwrap_or_default(), clock::now())
            };
            service.call(route).await
        })
    }

    fn send_test(
        &self,
        labels: BTreeMap<String, String>,
        receiver: Option<String>,
    ) -> Boxed<'static, Answer<Vec<DeliveryStatus>>> {
        let state = self.state.clone();
        Box::pin(async move { test_notification::send(&state, labels, receiver).await })
    }

    fn callback(&self, request: CallbackRequest) -> Boxed<'static, Answer<CallbackResponse>> {
        let service = self.clone();
        Box::pin(async move { super::callbacks::serve(&service, request).await })
    }

    fn changes(&self) -> broadcast::Receiver<Change> {
        let changes = self.changes.subscribe();
        // Changes are sent from the notifier's next round on.
        self.calls.wake();
        changes
    }
}
