//! Changes membership and access. Each change is one control record, durable before it is acknowledged.

use std::time::{Duration, Instant};

use crossbeam_channel::Sender;
use tokio::sync::oneshot;
use vigil_backend::{ClusterFailure, FailureKind, fail};
use vigil_crdt::control::{ControlError, Op};
use vigil_model::{Class, RecordBuilder, Records, Value};
use vigil_node::{Receipt, Refusal};

use crate::alerts::detection::submit;
use crate::engine::message::{CoreMessage, Denied, send_to_core};
use crate::os::clock;

/// How long a change is retried while the queues are full.
const BUSY_TIME_LIMIT: Duration = Duration::from_secs(10);
/// Much shorter than the pause that ingest clients are told to make, so that a change gets the next free place.
const BUSY_PAUSE: Duration = Duration::from_millis(2);

/// Sends changes to the core thread.
#[derive(Clone)]
pub(crate) struct Admin {
    pub(crate) core: Sender<CoreMessage>,
}

impl Admin {
    /// Applies the change; resolves when it is durable locally. Queues that are full of events only delay it.
    pub(crate) async fn change(&self, op: Op) -> Result<Receipt, ClusterFailure> {
        let begun = Instant::now();
        loop {
            match self.submit(op.clone()).await {
                Err(Denied::Refused(Refusal::Busy { .. })) if begun.elapsed() < BUSY_TIME_LIMIT => {
                    tokio::time::sleep(BUSY_PAUSE).await;
                }
                outcome => return outcome.map_err(|denied| failure(&denied)),
            }
        }
    }

    /// Writes the audit event of a change that no HTTP request has asked for. The change itself is in the control log,
    /// so a failure is only logged.
    pub(crate) async fn audit(&self, action: &str, details: &[(&str, &str)]) {
        let (mut fields, mut records) = (RecordBuilder::new(), Records::new());
        for (name, value) in [("event.action", action), ("event.outcome", "success")].iter().chain(details) {
            fields.push(name, Value::Str(value));
        }
        records.push(&mut fields, clock::now(), false).expect("a few short fields are within every limit");
        if let Err(why) = submit(&self.core, Class::Audit, records).await {
            tracing::error!(action, why, "cannot write an audit event");
        }
    }

    async fn submit(&self, op: Op) -> Result<Receipt, Denied> {
        let (reply, answer) = oneshot::channel();
        send_to_core(&self.core, CoreMessage::Administer { op: Box::new(op), reply }).await;
        answer.await.unwrap_or(Err(Denied::Refused(Refusal::Stopping)))
    }
}

/// Converts a denial into an API error.
pub(super) fn failure(denied: &Denied) -> ClusterFailure {
    match denied {
        Denied::Control(error) => {
            let (code, kind) = code(error);
            fail(kind, code, &error.to_string(), "nothing was changed")
        }
        Denied::Departing => {
            let message = "this node is being taken out of its cluster and accepts no changes";
            fail(FailureKind::Unavailable, "departing", message, "nothing was changed; use another member")
        }
        Denied::Refused(refusal) => {
            fail(FailureKind::Unavailable, "not_written", &refusal.to_string(), "nothing was changed; try again")
        }
    }
}

fn code(error: &ControlError) -> (&'static str, FailureKind) {
    match error {
        ControlError::NotMember => ("not_member", FailureKind::Conflict),
        ControlError::LogForked => ("log_forked", FailureKind::Conflict),
        ControlError::Unknown(_) => ("unknown_peer", FailureKind::NotFound),
        ControlError::AlreadyMember(_) => ("already_member", FailureKind::Conflict),
        ControlError::WasRemoved { .. } => ("removed", FailureKind::Conflict),
        ControlError::NameTaken(_) => ("name_taken", FailureKind::Conflict),
        ControlError::Name(_) => ("name", FailureKind::Invalid),
        ControlError::UnknownToken(_) => ("unknown_token", FailureKind::NotFound),
        ControlError::UnknownHold(_) => ("unknown_hold", FailureKind::NotFound),
        ControlError::TooMany { .. } => ("too_many", FailureKind::Invalid),
        ControlError::Malformed(_) => ("malformed", FailureKind::Invalid),
    }
}
