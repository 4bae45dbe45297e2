//! Actions that users and nodes take on incidents. Each is one signed record of class `findings`.
//!
//! The format is in `write.rs`. A record never contains values from an incident's events: labels are read from the
//! events, so erased data stays erased.

mod display;
mod read;
mod step;
mod validate;
mod write;

use std::collections::BTreeSet;

use vigil_model::{EventId, IncidentId, NodeId, NoticeId, SilenceId, Timestamp, TopicId};

use crate::channel::RecipientKey;
use crate::escalation::{PageId, StepRecord};
use crate::notice::Status;
use crate::silence::{Silence, SilenceError};

/// One action, with its author and reason.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Action {
    /// The time by the author's clock.
    pub at: Timestamp,
    /// The user; empty if the node acted on its own.
    pub by: String,
    /// The reason or note; may be empty.
    pub note: String,
    pub kind: ActionKind,
    /// When a node has recorded it again, because its first record was about to expire.
    pub renewed: Option<Timestamp>,
}

/// The kind of an action, with its data.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ActionKind {
    /// A change to one incident.
    Incident(IncidentId, Decision),
    /// Creates a silence. Its id is derived from its content and creation time.
    Silence(Silence),
    /// Ends a silence earlier.
    EndSilence(SilenceId, Timestamp),
    /// Ends a silence permanently.
    ExpireSilence(SilenceId),
    /// Incidents reach a step of an escalation policy.
    Escalated(StepRecord),
    /// A node starts sending a notification.
    Attempt(NoticeRecord),
    /// A receiver accepted a notification.
    Sent(NoticeRecord),
    /// What became of a notification after it was sent.
    FollowUp(NoticeRecord, FollowUp),
    /// A notification could not be delivered.
    Failed(Failure),
}

impl ActionKind {
    /// Whether it creates or ends a silence.
    pub fn is_on_silence(&self) -> bool {
        matches!(self, ActionKind::Silence(_) | ActionKind::EndSilence(..) | ActionKind::ExpireSilence(_))
    }
}

/// A change to an incident.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Decision {
    /// Acknowledges it, until the given time or until it is resolved.
    Acknowledge(Option<Timestamp>),
    /// Withdraws the acknowledgement.
    Unacknowledge,
    /// Resolves it. Evidence from later events reopens it.
    Resolve,
    /// Undoes a resolution.
    Reopen,
    /// Assigns it to this user.
    Assign(String),
    /// Lets the escalation policy with this id page for it, whatever the routes say.
    Refer(String),
    /// Adds a note.
    Note,
}

/// What other nodes need to know about a notification.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoticeRecord {
    pub notice: NoticeId,
    /// The first notification of its thread.
    pub thread: NoticeId,
    pub topic: TopicId,
    /// The intended receiver.
    pub receiver: String,
    /// The fallback that was notified if `receiver` fails; otherwise equal to `receiver`.
    pub via: String,
    /// The reported status.
    pub status: Status,
    /// Number of earlier notifications in the thread.
    pub repeat: u32,
    /// The sender's position in the sending order, from 0.
    pub rank: u32,
    /// The sender's failed attempts since the topic's last successful notification.
    pub tries: u32,
    /// The incidents, in ascending order, except those that only accompany new ones and were recorded recently.
    pub notified: Vec<NotifiedIncident>,
}

/// One incident in a notification.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct NotifiedIncident {
    pub incident: IncidentId,
    /// The incident's last change known to the sender. A node that knows less must not contradict it.
    pub as_of: Timestamp,
    /// The page of its escalation that the notification delivers.
    pub page: Option<PageId>,
}

/// What became of a notification after it was sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FollowUp {
    /// The receiver knows that its incidents are acknowledged.
    Acknowledged,
    /// These of its recipients are still to be tried; none once all are done.
    Remaining(BTreeSet<RecipientKey>),
}

/// A notification that could not be delivered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    pub notice: NoticeId,
    pub topic: TopicId,
    /// The receiver that did not accept it.
    pub via: String,
    /// The author's failed attempts since the topic's last successful notification, and those that it has forfeited.
    /// Members of every release derive the order of turns from this number.
    pub tries: u32,
    /// How many of `tries` were never made, because the author ended a turn early.
    pub forfeited: u32,
    /// How long the author keeps retrying, so that others need not. A duration, because clocks differ.
    pub goes_on_ms: u32,
    /// The receiver's `Retry-After`, which holds for all its notifications from all members; 0 if there is none.
    pub pause_ms: u32,
    /// The receiver rejected it permanently: its settings are wrong.
    pub refused: bool,
    /// The receiver has failed for minutes.
    pub down: bool,
}

impl Failure {
    /// Returns the number of attempts that were really made.
    pub fn attempts(&self) -> u32 {
        self.tries.saturating_sub(self.forfeited)
    }
}

/// An error writing or parsing an action.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ActionError {
    /// A field is missing or invalid.
    #[error("malformed action: `{0}` is missing or invalid")]
    Field(&'static str),
    /// A limit is exceeded.
    #[error("an action with {found} {items}; at most {most} are allowed")]
    TooMuch {
        /// What is limited.
        items: &'static str,
        /// The actual amount.
        found: usize,
        /// The limit.
        most: usize,
    },
    /// The silence is invalid.
    #[error(transparent)]
    Silence(#[from] SilenceError),
}

impl Action {
    pub fn new(at: Timestamp, by: &str, note: &str, kind: ActionKind) -> Action {
        Action { at, by: by.to_owned(), note: note.to_owned(), kind, renewed: None }
    }

    /// Returns the time of its record.
    pub fn recorded_at(&self) -> Timestamp {
        self.renewed.unwrap_or(self.at)
    }

    /// Returns the incidents that the action refers to.
    pub fn incidents(&self) -> Vec<IncidentId> {
        match &self.kind {
            ActionKind::Incident(incident, _) => vec![*incident],
            ActionKind::Escalated(step) => step.incidents.clone(),
            ActionKind::Attempt(notice_record)
            | ActionKind::Sent(notice_record)
            | ActionKind::FollowUp(notice_record, _) => {
                notice_record.notified.iter().map(|notified| notified.incident).collect()
            }
            ActionKind::Silence(_)
            | ActionKind::EndSilence(..)
            | ActionKind::ExpireSilence(_)
            | ActionKind::Failed(_) => Vec::new(),
        }
    }
}

/// The total order of actions: by time, then by record id.
pub type ActionKey = (Timestamp, EventId);

/// An action with the id of its record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recorded {
    pub record: EventId,
    pub action: Action,
}

impl Recorded {
    /// Returns its key in the order of actions.
    pub fn key(&self) -> ActionKey {
        (self.action.at, self.record)
    }

    /// Returns the node whose log contains it.
    pub fn author(&self) -> NodeId {
        self.record.log.node
    }
}

mod kind {
    //! The values of `action.kind`. They are stored and must never change.
    pub(super) const ACKNOWLEDGE: &str = "incident.ack";
    pub(super) const UNACKNOWLEDGE: &str = "incident.unack";
    pub(super) const RESOLVE: &str = "incident.resolve";
    pub(super) const REOPEN: &str = "incident.reopen";
    pub(super) const ASSIGN: &str = "incident.assign";
    pub(super) const REFER: &str = "incident.refer";
    pub(super) const NOTE: &str = "incident.note";
    pub(super) const ESCALATE: &str = "incident.escalate";
    pub(super) const SILENCE: &str = "silence.create";
    pub(super) const END_SILENCE: &str = "silence.end";
    pub(super) const EXPIRE_SILENCE: &str = "silence.expire";
    pub(super) const ATTEMPT: &str = "notify.attempt";
    pub(super) const PASSED_ON: &str = "notify.ack";
    pub(super) const REMAINING: &str = "notify.remaining";
    pub(super) const SENT: &str = "notify.sent";
    pub(super) const FAILED: &str = "notify.failed";
}
