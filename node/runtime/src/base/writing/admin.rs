//! Changes membership and access. Each change is one control record, durable before it is acknowledged.

use std::time::Duration;

use crossbeam_channel::Sender;
use tokio::sync::oneshot;
use vigil_backend::{ClusterFailure, FailureKind, fail};
use vigil_crdt::control::{ControlError, Op};
use vigil_model::{Class, RecordBuilder, Records, Value};
use vigil_node::{Node, Receipt, Refusal};

use crate::base::clock;
use crate::base::wait::Attempts;
use crate::base::writing::message::{CoreMessage, Denied, own_submission, send_to_core};

/// How long a change is retried while the queues are full.
const BUSY_TIME_LIMIT: Duration = Duration::from_secs(10);
/// Much shorter than the pause that ingest clients are told to make, so that a change gets the next free place.
const BUSY_PAUSE: Duration = Duration::from_millis(2);

/// Timeout for inspecting the state machine.
const INSPECT_TIMEOUT: Duration = Duration::from_secs(2);

/// Sends changes, records and questions to the core thread.
#[derive(Clone)]
pub(crate) struct Admin {
    pub(crate) core: Sender<CoreMessage>,
}

impl Admin {
    /// Applies the change; resolves when it is durable locally. Queues that are full of events only delay it.
    pub(crate) async fn change(&self, op: Op) -> Result<Receipt, ClusterFailure> {
        let attempts = Attempts::every(BUSY_PAUSE).within(BUSY_TIME_LIMIT);
        loop {
            let outcome = self.submit(op.clone()).await;
            let is_busy = matches!(outcome, Err(Denied::Refused(Refusal::Busy { .. })));
            if !is_busy || !attempts.another().await {
                return outcome.map_err(|denied| failure(&denied));
            }
        }
    }

    /// Writes the audit event of a change that no HTTP request has asked for. The change itself is in the control log,
    /// so a failure is only logged.
    pub(crate) async fn audit(&self, action: &str, details: &[(&str, &str)]) {
        let mut fields = RecordBuilder::new();
        let mut records = Records::new();
        for (name, value) in [("event.action", action), ("event.outcome", "success")].iter().chain(details) {
            fields.push(name, Value::Str(value));
        }
        records.push(&mut fields, clock::now(), false).expect("a few short fields are within every limit");
        if let Err(refusal) = self.append(Class::Audit, records).await {
            tracing::error!(action, %refusal, "cannot write an audit event");
        }
    }

    /// Writes records to this node's log at once; resolves when they are durable.
    pub(crate) async fn append(&self, class: Class, records: Records) -> Result<Receipt, Refusal> {
        let (message, receipt) = own_submission(class, records);
        send_to_core(&self.core, message).await;
        receipt.await.map_err(|_| Refusal::Stopping)?.map_err(|(refusal, _)| refusal)
    }

    /// Like [`Admin::append`], but queues that are full of events only delay it.
    pub(crate) async fn append_patiently(&self, class: Class, records: Records) -> Result<Receipt, Refusal> {
        let attempts = Attempts::every(BUSY_PAUSE).within(BUSY_TIME_LIMIT);
        loop {
            let outcome = self.append(class, records.clone()).await;
            let is_busy = matches!(outcome, Err(Refusal::Busy { .. }));
            if !is_busy || !attempts.another().await {
                return outcome;
            }
        }
    }

    /// Runs `read` on the state machine. Returns `None` if it does not respond in time.
    pub(crate) fn inspect<T: Send + 'static>(&self, read: impl FnOnce(&Node) -> T + Send + 'static) -> Option<T> {
        let (answer, seen) = crossbeam_channel::bounded(1);
        let read = move |machine: &Node| drop(answer.send(read(machine)));
        self.core.try_send(CoreMessage::Inspect(Box::new(read))).ok()?;
        // Called from async tasks: let other tasks run meanwhile.
        tokio::task::block_in_place(|| seen.recv_timeout(INSPECT_TIMEOUT).ok())
    }

    /// Whether this node is being taken out of its cluster.
    pub(crate) fn is_departing(&self) -> bool {
        self.inspect(Node::is_pausing) == Some(true)
    }

    async fn submit(&self, op: Op) -> Result<Receipt, Denied> {
        let (reply, answer) = oneshot::channel();
        send_to_core(&self.core, CoreMessage::Administer { op: Box::new(op), reply }).await;
        answer.await.unwrap_or(Err(Denied::Refused(Refusal::Stopping)))
    }
}

/// Converts a denial into an API error.
pub(crate) fn failure(denied: &Denied) -> ClusterFailure {
    match denied {
        Denied::Control(error) => {
            let (code, kind) = code(error);
            fail(kind, code, &error.to_string(), "nothing was changed")
        }
        Denied::Departing => {
            let message = "this node is being taken out of its cluster and accepts no changes";
            fail(FailureKind::Unavailable, "departing", message, "nothing was changed; use another member")
        }
        Denied::Refused(refusal) => not_written(refusal),
    }
}

/// Converts the log's refusal of a write into an API error.
pub(crate) fn not_written(refusal: &Refusal) -> ClusterFailure {
    fail(FailureKind::Unavailable, "not_written", &refusal.to_string(), "nothing was changed; try again")
}

fn code(error: &ControlError) -> (&'static str, FailureKind) {
    match error {
        ControlError::NotMember => ("not_member", FailureKind::Conflict),
        ControlError::LogForked => ("log_forked", FailureKind::Conflict),
        ControlError::Restricted => ("restricted_member", FailureKind::Forbidden),
        ControlError::NotSenior(_) | ControlError::MostSenior => ("not_senior", FailureKind::Conflict),
        ControlError::KeepsExternalData => ("keeps_external_data", FailureKind::Conflict),
        ControlError::LastFullMember => ("last_full_member", FailureKind::Conflict),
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
