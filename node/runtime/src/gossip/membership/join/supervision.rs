//! Looks after a running node whose settings tell it to join a cluster.
//!
//! A founder that lost its data while no member answered has founded a second cluster. Members therefore keep asking
//! `join.url`. A founder that is still alone restarts to join the other cluster; any other node can only warn.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use vigil_settings::Settings;

use super::discovery::Discovery;
use super::unattended::{Standing, outranks};
use crate::base::error::RunError;
use crate::base::subsystem::Tasks;
use crate::base::worker::{Next, Outcome, Plan, Worker};
use crate::gossip::membership::service::Membership;

/// How often a founder asks while it is alone. Clients may be writing to the wrong cluster meanwhile.
const ASK_ALONE_EVERY: Duration = Duration::from_secs(2);
/// How often a member asks.
const ASK_EVERY: Duration = Duration::from_secs(60);

const LEFT: &str = "this node has left its cluster, so it ignores its `join` settings and runs alone; to return, use \
    `vigil join` or an empty data directory";

/// What these tasks report.
#[derive(Default)]
pub(crate) struct JoinState {
    /// The node has joined at its start, and has not yet received the records of its admission and of access.
    pub(crate) awaits_admission: AtomicBool,
    /// Why the node is not in one cluster with those that its `join` settings name.
    pub(crate) warning: Mutex<Option<String>>,
}

/// Starts the tasks. Call it before the node serves.
pub(crate) fn start(service: &Membership, settings: &Settings, tasks: &Tasks) -> Result<(), RunError> {
    if Standing::of(&service.identity, &service.members.snapshot(), settings)? == Standing::Left {
        warn(service, Some(LEFT.to_owned()));
        return Ok(());
    }
    if !service.knows_its_admission() {
        service.join_state.awaits_admission.store(true, Ordering::Relaxed);
        tasks.task(await_admission(service.clone()));
    }
    // Not the restricted secret: its holders could forge an offer, and draw a founder into their cluster.
    if let Some(secret) = service.endpoint.shared_secrets.full.clone()
        && !settings.join.urls.is_empty()
    {
        let watch = SplitWatch { service: service.clone(), discovery: Discovery::new(&settings.join.urls, secret)? };
        // The node's own address does not answer yet.
        tasks.worker(Plan::new("split-watch").start_after(ASK_ALONE_EVERY), watch);
    }
    Ok(())
}

/// Calls `announce` at once, or, if the node has just joined at its start, when it accepts the cluster's tokens.
pub(crate) fn once_ready(service: &Membership, announce: impl FnOnce() + Send + 'static) {
    if !service.awaits_admission() {
        return announce();
    }
    let admission = await_admission(service.clone());
    tokio::spawn(async move {
        admission.await;
        announce();
    });
}

/// Resolves when the node has the records of its admission and of access. Until then it must not look ready, since it
/// would refuse the cluster's tokens.
pub(crate) async fn await_admission(service: Membership) {
    let mut changes = service.members.changes();
    while !service.knows_its_admission() && changes.changed().await.is_ok() {}
    service.shared.startup_barrier.wait().await;
    service.join_state.awaits_admission.store(false, Ordering::Relaxed);
}

struct SplitWatch {
    service: Membership,
    discovery: Discovery,
}

impl Worker for SplitWatch {
    async fn round(&mut self) -> Outcome {
        let SplitWatch { service, discovery } = &*self;
        let identity = &service.identity;
        let is_alone = || !identity.home.is_joined() && service.members.snapshot().authors().len() == 1;

        let survey = discovery.survey().await;
        if is_alone() && survey.offers.iter().any(|offer| outranks(offer, identity)) {
            tracing::warn!("a member of another cluster answers at join.url; restarting to join it");
            service.restart();
            return Ok(Next::Never);
        }
        let mut offers = survey.offers.iter().chain(&survey.other_offers);
        // A founder that is alone comes over by itself.
        let other = offers.find(|offer| offer.cluster != identity.home.cluster && offer.members > 1);
        let warning = other.map(|offer| {
            format!(
                "the nodes at join.url form two clusters, which share no events: {} is in cluster {}; move the nodes \
                 of one with `vigil leave` and `vigil join`",
                offer.addresses.join(", "),
                offer.cluster
            )
        });
        warn(service, warning);
        Ok(Next::After(if is_alone() { ASK_ALONE_EVERY } else { ASK_EVERY }))
    }
}

/// Sets or clears the warning in the node's status, and logs a new one.
fn warn(service: &Membership, warning: Option<String>) {
    let mut shown = service.join_state.warning.lock();
    if let Some(text) = &warning
        && *shown != warning
    {
        tracing::warn!("{text}");
    }
    *shown = warning;
}
