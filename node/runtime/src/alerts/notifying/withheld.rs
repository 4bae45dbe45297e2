//! Writes a debug event whenever the reason changes for which this node does not notify a receiver of an incident.

use std::collections::BTreeSet;

use tracing::Level;
use vigil_model::Timestamp;
use vigil_respond::{Notifier, Withheld};

/// What the log already says.
#[derive(Default)]
pub(super) struct WithheldLog {
    logged: BTreeSet<Withheld>,
    /// The evaluation of the notifier that `logged` describes.
    evaluation: Option<Timestamp>,
}

impl WithheldLog {
    /// Costs nothing unless debug events are on. Turning them on logs the present reasons.
    pub(super) fn log_changes(&mut self, notifier: &Notifier) {
        if !tracing::enabled!(Level::DEBUG) {
            *self = WithheldLog::default();
            return;
        }
        let evaluation = notifier.last_evaluation();
        if self.evaluation.replace(evaluation) == Some(evaluation) {
            return;
        }
        let withheld = notifier.withheld(evaluation);
        for Withheld { incident, receiver, reason } in withheld.difference(&self.logged) {
            tracing::debug!(%incident, receiver = receiver.as_deref(), "not notifying: {reason}");
        }
        self.logged = withheld;
    }
}
