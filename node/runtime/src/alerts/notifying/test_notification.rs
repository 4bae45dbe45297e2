//! Sends test notifications and other one-off messages. They create no incident, and each call makes one attempt.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use vigil_backend::{ClusterFailure, DeliveryStatus, FailureKind, fail, run_blocking};
use vigil_encryption::random;
use vigil_model::{IncidentId, Severity, Timestamp};
use vigil_respond::channel::Receipt;
use vigil_respond::escalation::{Plan, Stage};
use vigil_respond::routing::Routing;
use vigil_respond::{Inquiry, Labels, Notice, OWN_LABELS, Outcome, Settings, Status, assets};

use super::delivery::Courier;
use crate::alerts::state::AlertState;
use crate::base::clock;

/// Notifies all channels concurrently and waits for their responses. `receiver` overrides the routes.
pub(super) async fn send(
    state: &AlertState,
    labels: Labels,
    receiver: Option<String>,
) -> Result<Vec<DeliveryStatus>, ClusterFailure> {
    let routing = state.alerting.routing();
    let settings = &routing.settings;
    let now = clock::now();
    let affected = assets::named_by(&labels, &state.assets.inventory());
    let owner = assets::owner(&affected);
    let destinations =
        settings.destinations_with(&labels, &affected, now).into_iter().filter(|to| to.muted_by.is_none());
    let mut channels = BTreeSet::new();
    let mut gaps = BTreeMap::new();
    if let Some(name) = receiver {
        channels = channels_of(settings, &name)?;
    } else {
        for to in destinations {
            channels
                .extend(to.receiver.as_ref().and_then(|name| settings.names.get(name)).cloned().unwrap_or_default());
            let Some(policy) = &to.policy else { continue };
            let plan =
                settings.plan_with_owner(settings.policies.get(policy), Stage::FIRST, severity(&labels), owner, now);
            gaps.extend(gap_reason(&plan).map(|why| (format!("policy {policy}"), why)));
            channels.extend(plan.pages.into_iter().map(|page| page.channel));
        }
    }
    let mut notice = notice(random_id()?, labels, settings.url.clone(), now);
    notice.assets = affected.into_iter().map(|affected| affected.asset).collect();
    let mut deliveries = deliver(&routing, &state.courier, channels, notice).await?;
    // The last resort stands in for a gap, and its delivery alone would make the test look successful.
    deliveries.extend(gaps.into_iter().map(|(channel, why)| DeliveryStatus {
        channel,
        error: Some(why),
        unconfirmed: false,
    }));
    Ok(deliveries)
}

pub(super) async fn send_to(
    routing: &Arc<Routing>,
    courier: &Courier,
    channels: BTreeSet<String>,
    labels: Labels,
) -> Result<Vec<DeliveryStatus>, ClusterFailure> {
    let notice = notice(random_id()?, labels, routing.settings.url.clone(), clock::now());
    deliver(routing, courier, channels, notice).await
}

pub(super) fn channels_of(settings: &Settings, receiver: &str) -> Result<BTreeSet<String>, ClusterFailure> {
    let unknown = || {
        fail(FailureKind::NotFound, "unknown_receiver", "there is no receiver of this name", "/v1/receivers lists them")
    };
    Ok(settings.names.get(receiver).ok_or_else(unknown)?.iter().cloned().collect())
}

pub(super) fn random_id() -> Result<IncidentId, ClusterFailure> {
    random().map(IncidentId).map_err(|error| internal(error.to_string()))
}

fn internal(why: String) -> ClusterFailure {
    fail(FailureKind::Internal, "internal", &why, "try again")
}

/// Makes one attempt on each channel.
pub(super) async fn deliver(
    routing: &Arc<Routing>,
    courier: &Courier,
    channels: BTreeSet<String>,
    notice: Notice,
) -> Result<Vec<DeliveryStatus>, ClusterFailure> {
    let start = |channel: String| {
        let routing = routing.clone();
        let courier = courier.clone();
        let notice = notice.clone();
        run_blocking(move || attempt(&routing, &courier, channel, &notice))
    };
    let attempts: Vec<_> = channels.into_iter().map(start).collect();
    let mut deliveries = Vec::new();
    for attempt in attempts {
        deliveries.push(attempt.await.map_err(|error| internal(error.to_string()))?);
    }
    Ok(deliveries)
}

fn attempt(routing: &Routing, courier: &Courier, channel: String, notice: &Notice) -> DeliveryStatus {
    let Routing { settings, receivers, .. } = routing;
    let mut status = DeliveryStatus { channel: settings.channel_name(&channel), ..DeliveryStatus::default() };
    let only_accepts = settings.receivers.get(&channel).is_some_and(|receiver| receiver.only_accepts());
    match courier.attempt(receivers, &channel, notice, None) {
        Outcome::Delivered(handle) => match courier.wait_for_receipt(receivers, &Inquiry { channel, handle }) {
            Some(Receipt::Delivered) => {}
            Some(Receipt::Lost(report)) => status.error = Some(report.note),
            Some(Receipt::Queued(_)) | None => status.unconfirmed = only_accepts,
        },
        Outcome::Failed(_, why) | Outcome::Refused(why) => status.error = Some(why),
        Outcome::Partial(shortfall) => status.error = Some(shortfall.why),
    }
    status
}

/// Returns why a step cannot page whom it should, if so.
fn gap_reason(plan: &Plan) -> Option<String> {
    let gap = plan.gap?;
    let reasons: Vec<String> = plan.skipped.iter().map(ToString::to_string).collect();
    Some(if reasons.is_empty() { gap.to_string() } else { reasons.join("; ") })
}

fn severity(labels: &Labels) -> Severity {
    labels.get("severity").and_then(|name| name.parse().ok()).unwrap_or_default()
}

fn notice(id: IncidentId, mut labels: Labels, url: Option<String>, now: Timestamp) -> Notice {
    let severity = severity(&labels);
    labels.retain(|name, _| !OWN_LABELS.contains(&name.as_str()));
    Notice {
        id: id.to_string(),
        thread: id.to_string(),
        incidents: vec![id],
        status: Status::Firing,
        severity,
        title: "Test notification from Vigil".to_owned(),
        rule: "vigil.test".to_owned(),
        description: "This is a test notification. Nothing is wrong.".to_owned(),
        labels,
        from: now,
        to: now,
        count: 1,
        base_url: url.clone(),
        url,
        ..Notice::default()
    }
}
