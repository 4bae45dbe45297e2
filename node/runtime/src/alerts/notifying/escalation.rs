//! Signs and serves acknowledgement links, and previews escalation policies.

use std::fmt::Display;

use vigil_backend::{
    Boxed, ClusterFailure, EscalationBackend, FailureKind, IncidentStatus, LinkedIncidents, PolicyPreview,
    PolicyPreviewRequest, PreviewPage, PreviewStep, fail, read_time,
};
use vigil_documents::kinds::policies;
use vigil_model::{Severity, Timestamp};
use vigil_respond::escalation::{Link, LinkError, Plan, Policy, actor_of, person_of};
use vigil_respond::people::Page;
use vigil_respond::{Action, ActionKind, Decision, Incident, Notice, Settings, State};

use super::{IncidentService, Responder, responses};
use crate::base::clock;
use crate::base::cluster::members::Members;
use crate::base::task::{blocking, flat};

type Answer<T> = Result<T, ClusterFailure>;

const SIGN_IN: &str = "sign in to acknowledge the incident";

impl EscalationBackend for IncidentService {
    fn preview(&self, request: PolicyPreviewRequest) -> Boxed<'static, Answer<PolicyPreview>> {
        let state = self.state.clone();
        let work = move || preview(&state.alerting.routing().settings, &request, clock::now());
        Box::pin(async move { flat(blocking(work).await) })
    }

    fn open_link(&self, token: String) -> Boxed<'static, Answer<LinkedIncidents>> {
        let service = self.clone();
        Box::pin(async move {
            let link = verify(&token, &service.members)?;
            service.call(move |responder| responder.describe_link(&link)).await?
        })
    }

    fn acknowledge_link(&self, token: String) -> Boxed<'static, Answer<LinkedIncidents>> {
        let service = self.clone();
        Box::pin(async move {
            let link = verify(&token, &service.members)?;
            let actions = service.call(move |responder| responder.acknowledgements(&link)).await??;
            service.act_all(&actions).await?;
            service.open_link(token).await
        })
    }
}

/// Anybody can send a token, so it is checked before the notifying worker is asked.
fn verify(token: &str, members: &Members) -> Answer<Link> {
    let control = members.snapshot();
    let signers = control.active_members().filter(|node| **node == members.me() || control.is_full(node));
    Link::verify(token, &control.cluster(), signers, clock::now()).map_err(|error| {
        let code = match error {
            LinkError::Invalid => "bad_link",
            LinkError::Expired => "expired_link",
        };
        fail(FailureKind::Forbidden, code, &error.to_string(), SIGN_IN)
    })
}

impl Responder {
    /// Returns the address of the page on which a notification can be acknowledged.
    pub(super) fn acknowledge_url(&self, notice: &Notice, channel: &str) -> Option<String> {
        let base = self.notifier.settings().url.as_ref().or(self.context.state.own_url.get())?;
        let identity = &self.context.identity;
        let token = Link::of(notice, channel, clock::now())?.sign(&identity.home.cluster, &identity.key);
        Some(format!("{base}/ack/{token}"))
    }

    fn incidents_of_link(&self, link: &Link, now: Timestamp) -> Answer<Vec<Incident>> {
        let settings = self.notifier.settings();
        // A disabled or erased user has no channels.
        if person_of(&link.channel).is_some() && !settings.receivers.contains_key(&link.channel) {
            let message = "this link was sent to a contact method that is no longer in use";
            return Err(fail(FailureKind::Forbidden, "revoked_link", message, SIGN_IN));
        }
        let incidents = self.notifier.memory().of_link(link, now);
        if incidents.is_empty() {
            let hint = "try again shortly, or open the same path on another node";
            return Err(fail(FailureKind::NotFound, "unknown_incident", "this node does not know the incident", hint));
        }
        Ok(incidents)
    }

    fn describe_link(&self, link: &Link) -> Answer<LinkedIncidents> {
        let now = clock::now();
        let settings = self.notifier.settings();
        let incidents = self.incidents_of_link(link, now)?;
        let shown = |incident: &Incident| IncidentStatus {
            taken_by: incident.taken_by.iter().map(|actor| settings.actor_name(actor)).collect(),
            ..responses::status(&self.notifier, incident, None, now)
        };
        let actor = actor_of(&link.channel);
        Ok(LinkedIncidents {
            name: settings.actor_name(&actor),
            actor,
            unknown: usize::from(link.count).saturating_sub(incidents.len()),
            incidents: incidents.iter().map(shown).collect(),
        })
    }

    fn acknowledgements(&self, link: &Link) -> Answer<Vec<Action>> {
        let now = clock::now();
        let actor = actor_of(&link.channel);
        let mut incidents = self.incidents_of_link(link, now)?;
        incidents.retain(|incident| !incident.state.is_over() && !matches!(incident.state, State::Acknowledged(_)));
        let kinds = incidents.iter().map(|incident| ActionKind::Incident(incident.id, Decision::Acknowledge(None)));
        Ok(kinds.map(|kind| self.notifier.act(&actor, "through the link in a notification", kind, now)).collect())
    }
}

fn preview(settings: &Settings, request: &PolicyPreviewRequest, now: Timestamp) -> Answer<PolicyPreview> {
    let (policy, content) = match (&request.policy, &request.text) {
        (Some(id), None) => (active_policy(settings, id)?, serde_json::Value::Null),
        (None, Some(text)) => {
            let content = policies::KIND.parse(text).map_err(invalid)?;
            (Policy::from_json(&content).map_err(invalid)?, content)
        }
        _ => return Err(invalid("give either `policy` or `text`")),
    };
    let severity = match &request.severity {
        Some(name) => name.parse().map_err(invalid)?,
        None => Severity::High,
    };
    let start = read_time(request.at.as_deref().unwrap_or("now"), now).map_err(invalid)?;
    let since_start = |at: Timestamp| at.0.abs_diff(start.0) / 1_000_000;
    let page = |plan: &Plan, page: &Page| {
        let at = plan.at.plus_millis(page.after_ms);
        PreviewPage { to: settings.channel_name(&page.channel), at: at.to_string(), after_ms: since_start(at) }
    };
    let step = |plan: &Plan| PreviewStep {
        name: plan.stage.to_string(),
        at: plan.at.to_string(),
        after_ms: since_start(plan.at),
        pages: plan.pages.iter().map(|planned| page(plan, planned)).collect(),
        skipped: plan.skipped.iter().map(ToString::to_string).collect(),
        gap: plan.gap.is_some(),
    };
    let steps = settings.preview(&policy, severity, start).iter().map(step).collect();
    Ok(PolicyPreview { severity: severity.into(), steps, content })
}

fn active_policy(settings: &Settings, id: &str) -> Answer<Policy> {
    settings.policies.get(id).cloned().ok_or_else(|| {
        let hint = "`vigil documents policies list` shows the policies, and which are active";
        fail(FailureKind::NotFound, "unknown_policy", &format!("there is no active policy `{id}`"), hint)
    })
}

fn invalid(why: impl Display) -> ClusterFailure {
    fail(FailureKind::Invalid, "bad_preview", &why.to_string(), "")
}
