//! Types of `/v1/rebuild`: rebuilding a damaged store from what is readable and from peers.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// `POST /v1/rebuild`.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, Eq, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RebuildRequest {
    /// Do not rebuild, but stop waiting for what the last rebuild has not got back.
    pub accept_loss: bool,
}

/// The stage of a rebuild.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, PartialEq, Eq, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum RebuildStage {
    /// The store was never rebuilt.
    #[default]
    None,
    /// The node restarts and copies what is readable.
    Requested,
    /// The copy failed, and the store is unchanged.
    Failed,
    /// The node serves nothing until it has its control records back.
    Recovering,
    /// The node serves, and fetches the rest from peers.
    Refilling,
    Done,
}

/// The last rebuild: the response of `/v1/rebuild`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, Eq, JsonSchema)]
pub struct RebuildStatus {
    pub stage: RebuildStage,
    /// Events of all classes that were readable.
    pub kept: u64,
    /// Events that were not.
    pub unreadable: u64,
    /// Those of them that are not back.
    pub missing: u64,
    /// Blocks whose headers are not back. Their events are not counted in the other fields.
    pub missing_blocks: u64,
    /// Readable events that only the damaged store has, because they follow a lost header.
    pub set_aside: u64,
    /// Those of them that were saved as NDJSON when the loss was accepted.
    pub saved: u64,
    /// The directory of those files, on the node's machine; empty if there are none.
    pub saved_to: String,
    /// Whether the damage hid where logs ended, so that events that no peer has may be lost uncounted.
    pub ends_unknown: bool,
    /// Why it failed; otherwise empty.
    pub error: String,
}
