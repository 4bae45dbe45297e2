//! Why a subscription or a feed cannot be created, read or acknowledged.

use std::path::PathBuf;

use vigil_backend::{ClusterFailure, FailureKind, fail};
use vigil_crdt::StoreError;
use vigil_index::{LensError, QueryError};
use vigil_model::RecordError;
use vigil_query::{Denied, ParseError};
use vigil_subscriptions::limits::{COPIES_MAX, NAME_BYTES_MAX, SUBSCRIPTIONS_MAX};
use vigil_subscriptions::{AcknowledgeError, Topic, UnknownTopic};

use crate::base::error::RunError;
use crate::base::positions::Damaged;

#[derive(Debug, thiserror::Error)]
pub(crate) enum FeedError {
    #[error("a name has up to {NAME_BYTES_MAX} letters, digits, `.`, `_` and `-`, and starts with a letter or digit")]
    BadName,
    #[error(transparent)]
    BadTopic(#[from] UnknownTopic),
    #[error(transparent)]
    BadQuery(#[from] ParseError),
    #[error(transparent)]
    NotPerEvent(#[from] LensError),
    #[error("the query makes several rows of an event, which could not be acknowledged one by one; leave out `unroll`")]
    SeveralRows,
    #[error("the query has a relative time, so a reader that falls behind would miss events; give a date, or no time")]
    RelativeTime,
    #[error(transparent)]
    Denied(#[from] Denied),
    #[error("incidents need access to all log events and findings")]
    IncidentsDenied,
    #[error("this subscription was created with other rights than yours")]
    OtherScope,
    #[error("only its creator or an operator may delete a subscription")]
    NotCreator,
    #[error("there is no subscription `{0}` on this node or a connected member")]
    Unknown(String),
    #[error("the subscription exists with the class {topic} and the query `{query}`")]
    Differs { topic: Topic, query: String },
    #[error("this node has created {SUBSCRIPTIONS_MAX} subscriptions or keeps {COPIES_MAX}, which is the maximum")]
    TooMany,
    #[error(transparent)]
    Acknowledge(#[from] AcknowledgeError),
    #[error("the position in {} is unreadable", .0.display())]
    Damaged(PathBuf),
    #[error(transparent)]
    File(#[from] RunError),
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error("cannot ask other members for events: {0}")]
    Holders(#[from] QueryError),
    #[error(transparent)]
    Incidents(#[from] ClusterFailure),
    #[error("cannot describe an incident as an event: {0}")]
    Record(#[from] RecordError),
}

impl From<Damaged> for FeedError {
    fn from(Damaged(path): Damaged) -> FeedError {
        FeedError::Damaged(path)
    }
}

impl From<FeedError> for ClusterFailure {
    fn from(error: FeedError) -> ClusterFailure {
        use FailureKind::{Conflict, Forbidden, Invalid, NotFound, Unavailable};
        let (kind, code, hint) = match &error {
            FeedError::BadName | FeedError::BadTopic(_) | FeedError::Acknowledge(AcknowledgeError::TooMany(_)) => {
                (Invalid, "bad_parameter", "")
            }
            FeedError::BadQuery(_) | FeedError::NotPerEvent(_) | FeedError::SeveralRows | FeedError::RelativeTime => {
                (Invalid, "bad_query", "")
            }
            FeedError::Denied(_) | FeedError::IncidentsDenied => (Forbidden, "scope_limited", ""),
            FeedError::OtherScope => (
                Forbidden,
                "subscription_scope",
                "all readers of a name must see the same events; use a token like its creator's, or another name",
            ),
            FeedError::NotCreator => (Forbidden, "forbidden", ""),
            FeedError::Unknown(_) => (NotFound, "unknown_subscription", "see: vigil subscriptions"),
            FeedError::Differs { .. } => {
                (Conflict, "subscription_differs", "choose another name, or first run: vigil subscriptions delete NAME")
            }
            FeedError::TooMany => (Conflict, "too_many_subscriptions", "vigil subscriptions delete NAME"),
            FeedError::Acknowledge(AcknowledgeError::UnknownBatch) => {
                (Conflict, "unknown_batch", "keep reading; events that are not acknowledged are delivered again")
            }
            FeedError::Damaged(_) => (Conflict, "subscription_damaged", "delete the subscription, and create it again"),
            FeedError::File(_)
            | FeedError::Store(_)
            | FeedError::Holders(_)
            | FeedError::Incidents(_)
            | FeedError::Record(_) => (Unavailable, "subscription_unavailable", "try again, and see: vigil doctor"),
        };
        fail(kind, code, &error.to_string(), hint)
    }
}
