//! Models that score events: their versions, their state on each member, and the comparison of two versions.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::open_enum::open_enum;
use crate::{Boxed, ClusterFailure};

type Answer<T> = Boxed<'static, Result<T, ClusterFailure>>;

/// Shows and changes models. They are documents of the kind `models`, with a file for each version.
pub trait ScoringBackend: Send + Sync {
    /// Returns all models, and asks the members about them.
    fn list(&self) -> Answer<ModelList>;

    /// Like [`ScoringBackend::list`], for one.
    fn get(&self, name: String) -> Answer<ModelStatus>;

    /// Returns the numbers of the active version and of the candidate.
    fn versions_to_compare(&self, name: String) -> Answer<(u32, u32)>;

    /// Makes a change durable, and waits briefly until the connected members have applied it.
    fn change(&self, name: String, change: ModelChange) -> Answer<ModelStatus>;
}

/// A change to a model.
pub enum ModelChange {
    /// Stores a file as the candidate, and creates the model if necessary.
    Add(ModelUpload),
    Activate(ModelActivationRequest),
    RollBack,
    DeleteVersion(u32),
    Delete,
}

/// An ONNX file. See [`ModelVersion`] for the other fields.
pub struct ModelUpload {
    pub file: Vec<u8>,
    pub features: Vec<String>,
    pub output: Option<String>,
    pub column: Option<u32>,
}

/// A request to activate a version of a model.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ModelActivationRequest {
    /// The default is the candidate.
    pub version: Option<u32>,
    /// Activate it even if a member cannot load it, or none has the runner.
    pub force: bool,
}

/// The models that score events.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct ModelList {
    /// Sorted by name.
    pub models: Vec<ModelStatus>,
}

/// A model, and its state on each member. A deleted one has no versions.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct ModelStatus {
    pub name: String,
    /// The version that writes `model.NAME.score`.
    pub active: Option<u32>,
    /// The version that writes `model.NAME.candidate.score`.
    pub candidate: Option<u32>,
    /// The version that a rollback activates.
    pub previous: Option<u32>,
    pub versions: Vec<ModelVersion>,
    /// The members, by name. A restricted member lists only itself.
    pub nodes: Vec<ModelNode>,
}

/// A version of a model.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct ModelVersion {
    pub version: u32,
    /// The hash of its ONNX file.
    pub sha256: String,
    /// The fields that are the columns of its input, in order.
    pub features: Vec<String>,
    /// The output that has the score; null for the only one with floating-point numbers.
    pub output: Option<String>,
    /// The column of that output, from 0; null for the last of one or two.
    pub column: Option<u32>,
}

/// What a member does with a model.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct ModelNode {
    pub name: String,
    pub state: ModelNodeState,
    /// How many events have passed through its runner. It stays 0 if no pipeline names the plugin.
    pub events: Option<u64>,
    /// What is wrong, one sentence each.
    pub problems: Vec<String>,
}

open_enum! {
    /// The state of a model on a member.
    pub enum ModelNodeState {
        /// It has applied the latest change, and its runner has loaded the versions that score events.
        Ready = "ready",
        /// It has applied the latest change, but has no plugin named `models`, and scores nothing.
        NoRunner = "no_runner",
        /// It has not applied the latest change yet.
        Pending = "pending",
        /// It lacks a file, cannot load or delete one, or has another problem.
        Failing = "failing",
        /// It has not answered.
        Unreachable = "unreachable",
        /// It runs a release without models.
        Outdated = "outdated",
    }
}

/// Where the candidate of a model disagrees with the active version.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct ModelComparison {
    pub active: u32,
    pub candidate: u32,
    /// The versions disagree about an event if only one of their scores reaches this.
    pub threshold: f64,
    /// Events that have a score of both versions.
    pub compared: u64,
    /// Events for which only the active version reaches the threshold.
    pub only_active: u64,
    /// Events for which only the candidate does.
    pub only_candidate: u64,
    /// Events that the candidate has seen, but that lack one of the two scores.
    pub unscored: u64,
    /// The mean distance between the two scores; null without events.
    pub mean_difference: Option<f64>,
    pub max_difference: Option<f64>,
    /// The VQL filter of the disagreements.
    pub query: String,
    /// The largest disagreements.
    pub examples: Vec<ModelDisagreement>,
    /// What the queries could not read.
    pub warnings: Vec<String>,
}

/// An event about which two versions of a model disagree.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct ModelDisagreement {
    pub id: String,
    /// RFC 3339.
    pub time: String,
    /// The score of the active version.
    pub active: f64,
    /// The score of the candidate.
    pub candidate: f64,
    pub message: String,
}
