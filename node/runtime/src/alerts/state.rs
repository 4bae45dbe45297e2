//! What alerting shares with the rest of the node: its settings, and what it reports.

use std::sync::atomic::AtomicU64;

use parking_lot::Mutex;
use vigil_model::NodeId;
use vigil_respond::MemberProblem;

use super::overflow::OverflowTracker;
use super::settings::Alerting;

#[derive(Default)]
pub(crate) struct AlertState {
    /// Receivers and routes.
    pub(crate) alerting: Alerting,
    /// Grows whenever an incident may have changed, other than by the passing of time.
    pub(crate) incident_revision: AtomicU64,
    /// The same for silences.
    pub(crate) silence_revision: AtomicU64,
    /// Memory use and overflow of detection.
    pub(super) overflow: OverflowTracker,
    /// Members with an open incident about them.
    pub(super) member_problems: Mutex<Vec<(NodeId, MemberProblem)>>,
}
