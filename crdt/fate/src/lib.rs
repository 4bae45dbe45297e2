//! Decides what becomes of stored events, and tells what has become of those that a node lacks.
//!
//! ```text
//! rules, holds, marks ─► RetentionPass, ColdView, HandoverChoice ─► what to delete or move
//! store, control records, Memory ─► Replica::fates ─► elsewhere, cold, expired or lost
//! ```
//!
//! Everything here is a function of the store, the control records and the time. The runtime and the simulator both
//! gather those facts, and perform what is decided.

mod aged;
mod ageing;
mod bodies;
mod cold;
pub mod drain;
mod dropped;
mod fates;
pub mod former;
mod handover;
pub mod headers;
mod inquiry;
mod legal_holds;
pub mod mask;
mod memory;
mod numberings;
pub mod policy;
pub mod recovery;
pub mod reopening;
mod retention;
pub mod rules;
mod stretches;
pub mod vouching;

pub use ageing::Ageing;
pub use bodies::{Bodies, BodyInfo, floor, listed, may_list_body};
pub use cold::{ColdView, Lifetimes, LocalDrop, old_bodies, reported_by_peers};
pub use dropped::DroppedBodies;
pub use fates::{Deleted, Fate, Fates, Portion, Replica, has_deleted};
pub use handover::HandoverChoice;
pub use inquiry::{Holding, Tally, Unheld, members_to_ask};
pub use legal_holds::LegalHolds;
pub use memory::{Floors, Memory, PossibleHolders, Unchecked};
pub use numberings::{NUMBERING_TIME_MAX, Numberings};
pub use retention::{
    Amount, ClusterView, Decision, Guards, Outlook, Protector, RetentionPass, Retirement, Survey, Volumes,
};
pub use stretches::{Stretch, stretches};
