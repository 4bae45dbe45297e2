//! Parts of the status that tell whether a node needs attention: its own problems, certificates and scheduled backups.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::Status;

/// A problem that the node has found. Most open an incident if they last.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, Eq, JsonSchema)]
pub struct ProblemStatus {
    /// The built-in rule for incidents of its kind, such as `vigil.member.damaged`.
    pub rule: String,
    /// What is wrong. The same sentence is among the warnings.
    pub detail: String,
    /// What an operator does about it.
    pub fix: String,
    /// Whether something has stopped working, as opposed to being about to.
    pub failed: bool,
}

impl Status {
    /// Adds problems, each also as a warning.
    pub fn add_problems(&mut self, problems: impl IntoIterator<Item = ProblemStatus>) {
        for problem in problems {
            self.warnings.push(problem.detail.clone());
            self.problems.push(problem);
        }
    }
}

/// A certificate that a listener presents.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, Eq, JsonSchema)]
pub struct CertificateStatus {
    /// `http` for the node's own, or `source:NAME`.
    pub listener: String,
    /// The file from which it was loaded.
    pub file: String,
    /// The earliest expiry in its chain, in Unix seconds.
    pub expires_s: i64,
}

/// The state of scheduled backups.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, Eq, JsonSchema)]
pub struct BackupSchedule {
    /// `backup.to`
    pub to: String,
    /// `backup.every`, in seconds.
    pub every_s: u64,
    /// `backup.keep`
    pub keep: u64,
    /// When the newest backup there began, RFC 3339; absent before the first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last: Option<String>,
    /// When the next attempt is due, RFC 3339.
    pub next: String,
    /// Failed attempts since the process started.
    pub failures: u64,
    /// Why the newest backup may not survive a failure of the node's disk.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub remark: Option<String>,
}
