//! What alerting shares with the rest of the node: its settings, and what it reports.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, OnceLock};

use parking_lot::{Mutex, RwLock};
use vigil_model::NodeId;
use vigil_respond::MemberProblem;
use vigil_respond::alerts::AlertBook;
use vigil_settings::CheckSettings;

use super::assets::Assets;
use super::notifying::delivery::Courier;
use super::overflow::OverflowTracker;
use super::routing::Alerting;
use super::rule_health::RuleHealth;

pub(crate) struct AlertState {
    /// Receivers and routes.
    pub(crate) alerting: Alerting,
    /// What uptime checks may do. It follows the node's own file.
    pub(crate) checks: RwLock<CheckSettings>,
    pub(super) assets: Arc<Assets>,
    /// How receivers are reached.
    pub(crate) outbound: vigil_client::Outbound,
    pub(crate) courier: Courier,
    /// Where acknowledgement links lead unless `alerts.url` is set.
    pub(crate) own_url: OnceLock<String>,
    /// Grows whenever an incident may have changed, other than by the passing of time.
    pub(crate) incident_revision: AtomicU64,
    /// The same for silences.
    pub(crate) silence_revision: AtomicU64,
    /// Steps of escalations that this process has taken, counted per incident.
    pub(super) escalation_steps: AtomicU64,
    /// The reports about alerts of metric rules and of Prometheus servers.
    pub(super) book: Mutex<AlertBook>,
    /// Whether the book has the reports that the log held at the start.
    pub(crate) is_book_loaded: AtomicBool,
    pub(super) rule_health: RuleHealth,
    /// Memory use and overflow of detection.
    pub(super) overflow: OverflowTracker,
    /// Members with an open incident about them.
    pub(super) member_problems: Mutex<Vec<(NodeId, MemberProblem)>>,
    /// See [`Notifier::lost_receivers`](vigil_respond::Notifier::lost_receivers).
    pub(super) lost_receivers: Mutex<BTreeSet<String>>,
}

impl AlertState {
    pub(super) fn new(alerting: Alerting, assets: Arc<Assets>, outbound: vigil_client::Outbound) -> AlertState {
        AlertState {
            alerting,
            checks: RwLock::default(),
            assets,
            courier: Courier::new(outbound.clone()),
            outbound,
            own_url: OnceLock::default(),
            incident_revision: AtomicU64::default(),
            silence_revision: AtomicU64::default(),
            escalation_steps: AtomicU64::default(),
            book: Mutex::default(),
            is_book_loaded: AtomicBool::default(),
            rule_health: RuleHealth::default(),
            overflow: OverflowTracker::default(),
            member_problems: Mutex::default(),
            lost_receivers: Mutex::default(),
        }
    }
}
