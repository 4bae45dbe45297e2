//! Interface and types for previews of escalation policies, and for acknowledgement links.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{Boxed, ClusterFailure, IncidentStatus, SeverityName};

/// The operations of a node around escalation.
pub trait EscalationBackend: Send + Sync {
    /// Says who would be paged when, if nobody acknowledged. Sends nothing.
    fn preview(&self, request: PolicyPreviewRequest) -> Boxed<'static, Result<PolicyPreview, ClusterFailure>>;

    /// Verifies the token of a link, and returns what it is about. Changes nothing.
    fn open_link(&self, token: String) -> Boxed<'static, Result<LinkedIncidents, ClusterFailure>>;

    /// Acknowledges the incidents of a link that still need it. Resolves once that is durable on this node.
    fn acknowledge_link(&self, token: String) -> Boxed<'static, Result<LinkedIncidents, ClusterFailure>>;
}

/// Request of `POST /v1/oncall/preview`. It has either `policy` or `text`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct PolicyPreviewRequest {
    /// The id of an active policy.
    pub policy: Option<String>,
    /// A policy as YAML or JSON.
    pub text: Option<String>,
    /// The severity of the incident; `high` by default.
    pub severity: Option<String>,
    /// The time of the first page; now by default.
    pub at: Option<String>,
}

/// Who is paged when, if nobody acknowledges.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct PolicyPreview {
    pub severity: SeverityName,
    /// The steps of all rounds, and then the last resort.
    pub steps: Vec<PreviewStep>,
    /// The policy in `text` as an object; null for an active policy.
    pub content: Value,
}

/// One step of a preview.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct PreviewStep {
    /// Such as `step 1`, `step 1 (round 2)` or `the last resort`.
    pub name: String,
    /// When it begins.
    pub at: String,
    /// Milliseconds since the first step.
    pub after_ms: u64,
    pub pages: Vec<PreviewPage>,
    /// Who is not paged, and why.
    pub skipped: Vec<String>,
    /// Whether it finds nobody for one of its targets, and so pages the last resort and opens an incident.
    pub gap: bool,
}

/// One page of a preview.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct PreviewPage {
    /// A receiver's channel, or a person with a contact method: `ana/sms`.
    pub to: String,
    /// When it is sent.
    pub at: String,
    /// Milliseconds since the first step.
    pub after_ms: u64,
}

/// What an acknowledgement link is about.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct LinkedIncidents {
    /// In whose name it acknowledges, as recorded.
    pub actor: String,
    /// The same for display.
    pub name: String,
    /// At least one. `taken_by` holds names for display.
    pub incidents: Vec<IncidentStatus>,
    /// The number of incidents in the notification that this node cannot find.
    pub unknown: usize,
}
