//! The node's state machine: all decisions, no IO.
//!
//! A shell feeds [`Input`]s and the current time to [`Node::handle`] and performs the resulting [`Effect`]s. The runtime
//! does so with tokio, RocksDB and Tantivy; the simulator with a virtual clock and a failing disk. The state machine
//! handles only metadata (positions, counts, hashes); the shell moves the bytes.

mod accessors;
mod budget;
mod clock;
mod compaction;
mod config;
mod coverage;
mod draining;
mod dropping;
mod effect;
mod erasing;
mod fold;
mod forks;
mod frontier;
mod hidden;
mod holdings;
mod holes;
mod idempotency;
mod inbox;
mod index_lag;
mod input;
mod intake;
mod ledger;
pub mod limits;
mod logs;
mod node;
mod pace;
mod pipeline;
mod placement;
mod quota;
mod receive;
mod reliance;
mod removal;
mod restating;
mod retiring;
mod roles;
mod seal;
mod space;
mod status;
mod stop;
mod submit;
#[cfg(test)]
mod tests;

pub use config::{Config, Identity, Limits, Sync};
pub use coverage::{Coverage, Freshness, LAG_MAX_MS};
pub use draining::Undrained;
pub use dropping::Outlived;
pub use effect::{Effect, Effects, Receipt, Refusal};
pub use hidden::{HiddenBody, HiddenEvents};
pub use input::{
    Checked, Destroyed, Idempotent, Input, NoRoom, Now, Offer, OfferId, Submission, SubmissionId, Ticket, WriteFailure,
};
pub use node::Node;
pub use placement::{Assignment, BodyRanges, DiskUse, HolderState, Lack, NotHere, Participant, balancing_moves};
pub use quota::QuotaUse;
pub use retiring::RetireWhy;
pub use status::{Count, Mode, Received, Refused, Status};
