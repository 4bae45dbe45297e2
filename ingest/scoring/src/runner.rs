//! What a node gives the runner when it starts, and the fields that the runner writes.

use serde::{Deserialize, Serialize};

use crate::Recipe;

/// The name that the runner has among a node's plugins.
pub const PLUGIN: &str = "models";

/// The value of `provided` in the first line of the plugin protocol.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Assignment {
    /// Score events. A version that cannot be loaded marks them with the reason, and does not stop the others.
    /// By `serial`, the node tells which assignment a running process has.
    Score { serial: u64, jobs: Vec<Job> },
    /// Only load a file, given in Base64, and answer with an error if it cannot be used.
    Try { recipe: Recipe, onnx: String },
}

/// A version that is to score events.
#[derive(Debug, Serialize, Deserialize)]
pub struct Job {
    pub model: String,
    pub role: Role,
    pub version: u32,
    pub recipe: Recipe,
    pub content: Content,
}

/// The file of a [`Job`]. It travels through the pipe, because on disk it may be encrypted.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Content {
    /// The file, in Base64.
    Onnx(String),
    /// Why the node has no usable file.
    Unavailable(String),
}

/// Why a version scores events.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// Rules and queries use its scores.
    Active,
    /// It is compared with the active version.
    Candidate,
}

/// The names of the fields that a version adds to an event: `version`, and either `score` or `error`.
#[derive(Debug)]
pub struct Fields {
    pub version: String,
    pub score: String,
    pub error: String,
}

impl Fields {
    pub fn of(model: &str, role: Role) -> Fields {
        let name = |field: &str| match role {
            Role::Active => format!("model.{model}.{field}"),
            Role::Candidate => format!("model.{model}.candidate.{field}"),
        };
        Fields { version: name("version"), score: name("score"), error: name("error") }
    }
}
