//! Interface and types for proofs of events, checkpoints and their witnesses.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_model::EventId;

use crate::{Boxed, ClusterFailure};

/// The node operations that the evidence endpoints need.
pub trait Evidence: Send + Sync {
    /// Returns a proof bundle for an event that the caller may see, or `None` if its body is not held here. The proof
    /// uses the checkpoint at `blocks`, or else the one with the most witnesses.
    fn proof(&self, id: EventId, blocks: Option<u64>) -> Boxed<'static, Result<Option<String>, ClusterFailure>>;

    /// Returns all valid checkpoints, oldest first.
    fn checkpoints(&self) -> Boxed<'static, Result<Vec<CheckpointStatus>, ClusterFailure>>;

    /// Writes a checkpoint of this node's logs that have grown since their last one, and returns what was written.
    fn checkpoint(&self) -> Boxed<'static, Result<Vec<CheckpointStatus>, ClusterFailure>>;
}

/// A checkpoint: its author's statement of the state of some logs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CheckpointStatus {
    /// Name of the node that created the checkpoint.
    pub by: String,
    /// The author's public key.
    pub node: String,
    /// Creation time by the author's clock, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    pub at: String,
    /// The logs that it covers.
    pub logs: Vec<CheckpointLog>,
    /// The members that confirmed it against their own copies.
    pub witnesses: Vec<WitnessStatus>,
    /// Number of possible witnesses: all active members except the author.
    pub members: u64,
    /// Why this node disputes the checkpoint; empty if it agrees or has not compared it yet.
    #[serde(default)]
    pub dispute: String,
}

/// The state of a log in a checkpoint.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CheckpointLog {
    /// `node.epoch`
    pub log: String,
    /// Number of blocks in the log.
    pub blocks: u64,
    /// Merkle root over the hashes of the block headers, hexadecimal.
    pub root: String,
}

/// A member that confirmed a checkpoint.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct WitnessStatus {
    /// The witness's name.
    pub name: String,
    /// The witness's public key.
    pub node: String,
    /// Time of the confirmation by the witness's clock, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    pub at: String,
}
