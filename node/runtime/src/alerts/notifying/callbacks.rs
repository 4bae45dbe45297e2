//! Serves the callbacks of notification services: checks the signature, and records what the reply asks for.

use std::collections::BTreeSet;
use std::time::Duration;

use vigil_backend::{CallbackRequest, CallbackResponse, CallbackService, ClusterFailure, FailureKind, fail};
use vigil_respond::Action;
use vigil_respond::channel::{Author, Callback, Receivers, Reply, Service, Verified, twiml_response};

use super::{IncidentService, Responder};
use crate::base::clock;
use crate::base::wait::Attempts;

/// How long a callback waits for the record of its notification. PagerDuty expects the response within five seconds.
const RECORD_WAIT: Duration = Duration::from_secs(3);
const RECORD_POLL_INTERVAL: Duration = Duration::from_millis(500);

pub(super) async fn serve(
    incidents: &IncidentService,
    request: CallbackRequest,
) -> Result<CallbackResponse, ClusterFailure> {
    let service = match request.service {
        CallbackService::Twilio => Service::Twilio,
        CallbackService::PagerDuty => Service::PagerDuty,
    };
    let receivers = incidents.state.alerting.receivers();
    let settings = incidents.state.alerting.routing().settings.clone();
    let CallbackRequest { query, signature, body, .. } = &request;
    let signers = receivers.verify(&Callback { service, base_url: settings.url.as_deref(), query, signature, body });
    if signers.is_empty() {
        let hint =
            "check the receiver's `token` or `secret`; Twilio also signs the address, from `callback` or `alerts.url`";
        return Err(fail(FailureKind::Forbidden, "bad_signature", "no receiver's secret matches the signature", hint));
    }

    // All channels to which it is a reply read it alike.
    let mut reply = None;
    let mut providers = BTreeSet::new();
    for (receiver, verified) in signers {
        if let Verified::Reply(read) = verified {
            providers.insert(receiver.id.as_str());
            reply = Some(read);
        }
    }
    let mut changed = None;
    if let Some(reply) = reply {
        let vouched = settings.receivers.keys().filter(|id| is_vouched_for(id, &reply.author, &providers, &receivers));
        let channels = vouched.cloned().collect();
        changed = apply(incidents, reply, channels).await?;
    }
    tracing::debug!(?service, changed, "handled a callback");
    let twiml = (service == Service::Twilio).then(|| twiml_response(body, changed));
    Ok(CallbackResponse { changed: changed.unwrap_or(0), twiml })
}

/// Whether a channel sends through one of `providers` and, if the author is a phone, to that phone.
fn is_vouched_for(channel: &str, author: &Author, providers: &BTreeSet<&str>, receivers: &Receivers) -> bool {
    let Ok((provider, personal)) = receivers.resolve(channel) else { return false };
    let address = personal.or(provider.recipients().first().map(String::as_str));
    let is_recipient = match author {
        Author::Phone(number) => address == Some(number.as_str()),
        Author::User(_) | Author::Service => true,
    };
    is_recipient && providers.contains(provider.id.as_str())
}

/// Returns the number of incidents that the reply has changed, or `None` if it comes from a stranger.
async fn apply(
    incidents: &IncidentService,
    reply: Reply,
    channels: BTreeSet<String>,
) -> Result<Option<usize>, ClusterFailure> {
    if channels.is_empty() {
        return Ok(None);
    }
    if reply.intent.is_report() {
        tracing::warn!(report = reply.note, "a notification was accepted, but not delivered");
    }
    let Some(actions) = react(incidents, &reply, &channels).await? else {
        tracing::warn!(callback = reply.note, "ignored a callback about a notification that this node does not know");
        return Ok(Some(0));
    };
    incidents.act_all(&actions).await?;
    Ok(Some(actions.iter().flat_map(Action::incidents).count()))
}

/// Returns the actions that a reply asks for. It may have overtaken the record of its notification, so this waits for it.
async fn react(
    incidents: &IncidentService,
    reply: &Reply,
    channels: &BTreeSet<String>,
) -> Result<Option<Vec<Action>>, ClusterFailure> {
    let attempts = Attempts::every(RECORD_POLL_INTERVAL).within(RECORD_WAIT);
    loop {
        let (reply, channels) = (reply.clone(), channels.clone());
        let ask = move |responder: &mut Responder| {
            responder.catch_up();
            responder.notifier.react(&reply, &channels, clock::now())
        };
        let actions = incidents.call(ask).await?;
        if actions.is_some() || !attempts.another().await {
            return Ok(actions);
        }
    }
}
