//! The bookkeeping of subscriptions, without IO.
//!
//! A [`Position`] is the set of everything that a consumer has acknowledged. A batch has a [`Claim`] on some of the
//! rest, and the [`Ledger`] lends claims to readers. Whatever is neither acknowledged nor lent is read again from the
//! log, so no event is copied or queued.

mod claim;
mod failures;
pub mod incidents;
mod ledger;
pub mod limits;
mod position;
mod progress;
mod topic;

pub use claim::Claim;
pub use ledger::{AcknowledgeError, BatchId, Ledger, ReaderId};
pub use position::Position;
pub use progress::Progress;
pub use topic::{Topic, UnknownTopic};
