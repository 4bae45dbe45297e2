//! What steps need from the shell, and how they fail.

use std::time::Duration;

use serde_json::Value;
use vigil_model::{IncidentId, NodeId};
use vigil_query::Query;
use vigil_respond::channel::Request;
use vigil_respond::routing::SecretError;
use vigil_respond::{Labels, Notice, Outcome};

use super::{ActionOrder, Site};
use crate::Subject;
use crate::template::RenderError;

/// The IO of one attempt. Calls block, and together take no longer than the step's timeout.
pub trait Services {
    fn http(&self, request: &Request) -> Result<Response, NoResponse>;

    /// Sends through the notifier, and also returns the channel that it has chosen: this one, or a fallback. `first` is
    /// the receiver's handle for an earlier message of the thread.
    fn notify(&self, channel: &str, notice: Notice, first: Option<&str>) -> (Option<String>, Outcome);

    /// Lets an escalation policy page for an incident. Doing it again changes nothing.
    fn refer(&self, incident: IncidentId, policy: &str) -> Result<(), StepError>;

    /// The same key gives the same drill.
    fn start_drill(&self, key: String, labels: Labels, duration: Duration) -> Result<IncidentId, StepError>;

    /// Searches the log events.
    fn query(&self, query: Query, limit: usize) -> Result<Rows, StepError>;

    /// Returns the report of the past week as a notification.
    fn weekly_report(&self) -> Result<Notice, StepError>;

    /// Returns the members at these sites that may act on the subject's evidence, at least one.
    fn members_at(&self, sites: &[Site], subject: &Subject) -> Result<Vec<NodeId>, StepError>;

    /// Whether some of the evidence comes from a restricted member.
    fn has_restricted_author(&self, subject: &Subject) -> bool;

    /// Describes what an action would do.
    fn plan_action(&self, order: ActionOrder) -> Result<String, StepError>;

    /// Returns the id of the action. An order with the same key gives the same action.
    fn request_action(&self, order: ActionOrder) -> Result<String, StepError>;

    /// Asks for these actions to be reverted, or withdrawn if they have not been applied.
    fn revert_action(&self, ids: &str) -> Result<(), StepError>;
}

#[derive(Clone, Debug, Default)]
pub struct Response {
    pub status: u16,
    pub retry_after: Option<Duration>,
    pub body: Vec<u8>,
}

#[derive(Clone, Debug)]
pub struct NoResponse {
    pub why: String,
    /// False if no connection was made.
    pub may_have_arrived: bool,
}

/// The result of a query.
#[derive(Clone, Debug, Default)]
pub struct Rows {
    pub rows: Vec<Value>,
    /// What the result may be missing.
    pub caveat: Option<String>,
}

/// Why an attempt failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum StepError {
    /// Trying again would not help.
    #[error("{0}")]
    Refused(String),
    /// Nothing has happened. The next attempt should wait at least `pause` milliseconds.
    #[error("{why}")]
    Unavailable { why: String, pause: i64 },
    /// The request may have had its effect.
    #[error("{0}")]
    Unconfirmed(String),
}

impl StepError {
    pub fn refused(why: impl ToString) -> StepError {
        StepError::Refused(why.to_string())
    }

    pub fn unavailable(why: impl ToString) -> StepError {
        StepError::Unavailable { why: why.to_string(), pause: 0 }
    }

    /// For a request that changes nothing, whatever has become of it.
    pub(super) fn of_read(self) -> StepError {
        match self {
            StepError::Unconfirmed(why) => StepError::unavailable(why),
            other => other,
        }
    }
}

impl From<RenderError> for StepError {
    fn from(error: RenderError) -> StepError {
        StepError::refused(error)
    }
}

impl From<SecretError> for StepError {
    fn from(error: SecretError) -> StepError {
        StepError::refused(error)
    }
}

/// Returns the receiver's handle for a message that `who` has accepted.
pub(super) fn accepted(who: &str, outcome: Outcome) -> Result<String, StepError> {
    match outcome.map_reason(|why| format!("{who}: {why}")) {
        Outcome::Delivered(handle) => Ok(handle),
        Outcome::Failed(pause, why) => Err(StepError::Unavailable { why, pause: pause.unwrap_or_default() }),
        Outcome::Refused(why) => Err(StepError::Refused(why)),
        // Another attempt would reach the other recipients twice.
        Outcome::Partial(shortfall) => Err(StepError::Refused(shortfall.why)),
    }
}
