//! What other subsystems may know about checks and heartbeats, and what they tell this one.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::RwLock;
use vigil_model::Timestamp;
use vigil_status_page::MaintenanceWindow;
pub(crate) use vigil_uptime::{Agreement, History, Verdict};
use vigil_uptime::{Ledger, Outlook};

use crate::base::clock;

/// Says which checks are in a maintenance window. They go on probing and keep their history, but open no incident.
pub(crate) trait Maintenance: Send + Sync {
    /// It is asked twice a second for each check that is down, on a thread that may block briefly.
    fn covers(&self, check: &str, at: Timestamp) -> bool;

    /// Returns the windows that are under way or planned.
    fn windows(&self, now: Timestamp) -> Vec<MaintenanceWindow>;
}

/// The verdicts and histories of all active checks and heartbeats, by the ids of their documents. A clone is cheap.
#[derive(Clone, Default)]
pub(crate) struct Board(pub(super) Arc<RwLock<Posted>>);

#[derive(Default)]
pub(super) struct Posted {
    pub(super) ledger: Ledger,
    pub(super) outlooks: BTreeMap<String, Outlook>,
}

impl Posted {
    pub(super) fn agreement(&self, check: &str) -> Agreement {
        self.outlooks.get(check).map_or(Agreement::Quorum, |outlook| outlook.agreement)
    }
}

impl Board {
    /// Returns the current verdict, or `None` if no such check is active or the node has only just started.
    pub(crate) fn verdict(&self, check: &str) -> Option<Verdict> {
        self.0.read().outlooks.get(check).map(|outlook| outlook.verdict)
    }

    /// Returns the last 90 days up to now, including outages in maintenance windows. It is empty for an unknown check.
    pub(crate) fn history(&self, check: &str) -> History {
        let posted = self.0.read();
        posted.ledger.history(check, posted.agreement(check), clock::now())
    }
}
