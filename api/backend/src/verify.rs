//! Request and response types for verifying the stored log.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::open_enum::open_enum;
use crate::{Access, Boxed, ClusterFailure};

/// What to verify: the body of `POST /v1/audit/verify`.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, Eq, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct VerifyRequest {
    /// Verify only this log, as `node.epoch`; empty for all logs and the local sequence.
    #[serde(default)]
    pub log: String,
    /// Attach to the running verification, or continue the last stopped one.
    #[serde(default)]
    pub resume: bool,
}

/// Stored data that does not match what was signed.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, Eq, JsonSchema)]
#[schemars(rename = "Damage")]
pub struct DamageStatus {
    /// The log, as `node.epoch`; empty if it can no longer be determined.
    pub log: String,
    /// The seq of the block.
    pub seq: u64,
    /// `header`, `body CLASS`, `head`, or `order of arrival, row N`.
    pub part: String,
    /// What is wrong.
    pub why: String,
}

/// The progress of a pass over the log.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, Eq, JsonSchema)]
#[schemars(rename = "Walk")]
pub struct WalkStatus {
    pub state: WalkState,
    /// The log that it is limited to; empty for all.
    pub only: String,
    /// When it started, RFC 3339.
    pub started: Option<String>,
    /// When it ended, RFC 3339.
    pub finished: Option<String>,
    /// The log that is verified next; empty for the local sequence.
    pub log: String,
    /// The next block or row.
    pub seq: u64,
    /// Number of blocks and local sequence entries checked.
    pub done: u64,
    /// Total number to check.
    pub total: u64,
    /// Number of blocks checked.
    pub blocks: u64,
    /// Number of events that match what was signed.
    pub events: u64,
    /// Their uncompressed size in bytes.
    pub bytes: u64,
    /// Number of bodies that are legitimately absent: dropped, retired or not replicated.
    pub absent: u64,
    /// Number of damaged items found.
    pub damaged: u64,
    /// The first damaged items, in the order found.
    pub damages: Vec<DamageStatus>,
    /// Why it failed; empty when it did not.
    pub error: String,
}

open_enum! {
    /// The state of a pass over the log.
    pub enum WalkState {
        /// There has been no pass.
        None = "none",
        Running = "running",
        Stopped = "stopped",
        Done = "done",
        Failed = "failed",
    }
}

/// `GET /v1/audit/verify`: the integrity status of the log.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, Eq, JsonSchema)]
pub struct VerifyStatus {
    /// The most recently requested verification.
    pub verify: WalkStatus,
    /// The slow background scrub.
    pub scrub: WalkStatus,
    /// Duration of a full background scrub in seconds; 0 if disabled.
    pub scrub_every_s: u64,
    /// When the last full pass ended, RFC 3339.
    pub last_whole: Option<String>,
    /// Known damage that is not repaired yet.
    pub open: Vec<DamageStatus>,
    /// Number of damaged items found since the process started, including by queries.
    pub found: u64,
    /// Number of items repaired since then.
    pub healed: u64,
}

/// Checks the stored log against its signatures.
pub trait VerifyBackend: Send + Sync {
    /// Returns the status of log verification.
    fn verification(&self) -> VerifyStatus;

    /// Starts or resumes verification of all retained data and returns its status. Only one runs at a time.
    fn verify(&self, request: VerifyRequest, by: Access) -> Boxed<'static, Result<VerifyStatus, ClusterFailure>>;

    /// Pauses the running verification, so that it can be resumed, and returns its status.
    fn stop_verification(&self) -> Boxed<'static, Result<VerifyStatus, ClusterFailure>>;
}
