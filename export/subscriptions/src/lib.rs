//! The bookkeeping of subscriptions, without IO.
//!
//! A [`Position`] is the set of everything that a consumer has acknowledged. A batch has a [`Claim`] on some of the
//! rest, and the [`Ledger`] lends claims to readers. Whatever is neither acknowledged nor lent is read again from the
//! log, so no event is copied or queued.

mod claim;
pub mod incidents;
mod ledger;
pub mod limits;
mod position;
mod topic;

pub use claim::Claim;
pub use ledger::{AcknowledgeError, BatchId, Ledger, Progress, ReaderId};
pub use position::Position;
pub use topic::{Topic, UnknownTopic};
