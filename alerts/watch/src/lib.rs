//! Runs the rules about events on one node, and proposes their incidents.
//!
//! ```text
//! own events ─► LogEvaluator ─► findings ─► replication ─► Episodes ─► proposals ─► registrar
//! ```
//!
//! `vigil-detect` knows the rules, and `vigil-respond` the incidents. This crate holds the decisions between them, so
//! that the runtime and the simulator share them. Both only read the log for it, and write what it returns.

mod absences;
mod catch_up;
mod episodes;
mod evaluation;
mod excerpts;
mod first_sync;
pub mod forwarded;
mod own_progress;
mod rules;

use vigil_model::{EventId, NodeId, Records, Timestamp};

pub use absences::KnownAbsences;
pub use catch_up::CatchUp;
pub use episodes::{DetectionRecord, Episodes, Load};
pub use evaluation::{Body, LogEvaluator, Outbox};
pub use excerpts::EventReader;
pub use first_sync::FirstSync;
pub use own_progress::OwnProgress;
pub use rules::{Activation, RuleBook};

/// What a node knows about its members and their events.
pub trait Replica {
    fn name(&self, node: &NodeId) -> String;

    fn is_restricted(&self, node: &NodeId) -> bool;

    /// Whether its author was a full member when it wrote it.
    fn is_trusted(&self, event: &EventId) -> bool;

    /// Whether it is erased, or is about to be.
    fn is_erased(&self, event: &EventId) -> bool;

    /// Whether a stolen key has signed it beyond its removal.
    fn is_disowned(&self, event: &EventId) -> bool;

    /// Returns when its author accepted it.
    fn arrived(&self, event: &EventId) -> Option<Timestamp>;

    /// Answers at once. An event that is not on this node is fetched for a later call.
    fn event(&self, event: &EventId) -> Answer;
}

/// What is known of an event for now.
#[derive(Clone)]
pub enum Answer {
    /// It is the only record.
    Found(Records),
    /// Another member or cold storage has it.
    Elsewhere,
    /// It has expired, was erased or is lost.
    Gone,
}
