//! Interface and types for detection rules.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::open_enum::{open_enum, or_empty};
use crate::{Boxed, ClusterFailure, SeverityName};

/// A node's operations on detection rules.
pub trait RuleBackend: Send + Sync + 'static {
    /// Returns all rules, including deleted ones.
    fn rules(&self) -> Boxed<'static, Result<RuleList, ClusterFailure>>;

    /// Returns one rule with its history.
    fn rule(&self, rule: String) -> Boxed<'static, Result<RuleDetails, ClusterFailure>>;

    /// Returns the id under which a rule is stored. A correlation may share one text with the rules that it names.
    fn file_of_rule(&self, rule: String) -> Boxed<'static, Result<String, ClusterFailure>>;

    /// Validates texts without storing them. With `alone`, stored rules are ignored.
    fn lint_rules(&self, texts: Vec<RuleText>, alone: bool) -> Boxed<'static, Result<RulesStored, ClusterFailure>>;

    /// Stores the valid texts, each as an edit of the rule with its id. Resolves once they are durable on this node
    /// and, if requested, in force.
    fn store_rules(&self, request: RulesRequest) -> Boxed<'static, Result<RulesStored, ClusterFailure>>;

    /// Enables, disables or deletes a rule. Resolves once that has taken effect on this node.
    fn switch_rule(&self, rule: String, switch: RuleSwitch) -> Boxed<'static, Result<RuleStatus, ClusterFailure>>;

    /// Enables and disables rules together. Changes nothing if one of them is refused.
    fn switch_rules(&self, request: RulesSwitch) -> Boxed<'static, Result<(), ClusterFailure>>;
}

/// A text that holds a rule, or several that belong together.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct RuleText {
    /// The name used in error messages, such as a file path.
    pub name: String,
    /// YAML in Sigma or Vigil's own format.
    pub text: String,
    /// Full hashes of the versions that the editor read; null for the latest that the node knows.
    pub base: Option<Vec<String>>,
}

/// `POST /v1/rules`, `POST /v1/lint/rules`
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[schemars(extend("required" = ["rules"]))]
pub struct RulesRequest {
    pub rules: Vec<RuleText>,
    /// Enable the stored rules.
    pub activate: bool,
}

/// `PUT /v1/rules/{rule}`
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[schemars(extend("required" = ["text"]))]
pub struct RuleEdit {
    /// YAML in Sigma or Vigil's own format. Its `id` must match the path.
    pub text: String,
    /// Full hashes of the versions that the editor read; null for the latest that the node knows.
    pub base: Option<Vec<String>>,
    /// Enable the new version.
    pub activate: bool,
}

/// `POST /v1/rules/{rule}/enable`
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct RuleEnable {
    /// The version to enable. Defaults to the latest, if there is only one.
    pub version: Option<String>,
}

/// `POST /v1/switch/rules`
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct RulesSwitch {
    /// The ids of the rules whose latest version is to be activated.
    pub enable: Vec<String>,
    /// The ids of the rules to deactivate.
    pub disable: Vec<String>,
}

/// An error or warning in a rule text.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct RuleFault {
    /// The name of the text.
    pub name: String,
    /// Line number, from 1.
    pub line: usize,
    /// Column number, from 1.
    pub column: usize,
    /// Dotted key path; empty for the whole text.
    pub field: String,
    /// What is wrong, and what to do.
    pub message: String,
}

impl RuleFault {
    /// Creates the fault of the text with this name.
    pub fn of_text(name: &str, fault: vigil_model::tree::Fault) -> RuleFault {
        let vigil_model::tree::Fault { at, message } = fault;
        RuleFault { name: name.to_owned(), line: at.line, column: at.column, field: String::new(), message }
    }
}

/// The outcome of storing or linting rule texts.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct RulesStored {
    /// The stored rules, in request order.
    pub stored: Vec<RuleStored>,
    /// Errors in the rejected texts.
    pub refused: Vec<RuleFault>,
    /// Constructs that are valid but may be unintended.
    pub warnings: Vec<RuleFault>,
}

/// A stored rule.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct RuleStored {
    pub id: String,
    /// The name of its text.
    pub name: String,
    /// The version of this text.
    pub version: String,
    /// What happened to it.
    pub outcome: RuleOutcome,
}

open_enum! {
    /// What a request did with the text of a rule.
    pub enum RuleOutcome {
        New = "new",
        Edited = "edited",
        Unchanged = "unchanged",
        /// The text was only checked.
        Read = "read",
    }
}

open_enum! {
    /// What a rule does now.
    pub enum RuleState {
        Active = "active",
        Off = "off",
        Deleted = "deleted",
        /// It is active, but unusable on this node.
        Broken = "broken",
    }
}

/// `GET /v1/rules`
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct RuleList {
    /// A hash of the versions in force: nodes with the same hash run the same rules.
    pub set: String,
    /// All rules, sorted by id.
    pub rules: Vec<RuleStatus>,
}

/// The current state of a rule.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct RuleStatus {
    pub id: String,
    /// A one-line summary.
    pub title: String,
    /// The severity of its findings; empty if unspecified.
    #[schemars(schema_with = "or_empty::<SeverityName>")]
    pub level: SeverityName,
    /// Its tags, such as techniques of ATT&CK.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tags: Vec<String>,
    /// Whether it runs.
    pub state: RuleState,
    /// What a rule about anomalies or outliers still needs before it can fire, such as `12 of 20 windows`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub learning: Option<String>,
    /// The latest version; null while there are several.
    pub version: Option<String>,
    /// The version in force.
    pub active_version: Option<String>,
    /// Number of latest versions. More than one is a conflict, which an edit resolves.
    pub latest: usize,
    /// Why this node cannot use it.
    pub problems: Vec<RuleFault>,
    /// When it was last edited, RFC 3339.
    pub edited: String,
    /// The name of the node on which it was edited.
    pub by: String,
}

/// `GET /v1/rules/{rule}`
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct RuleDetails {
    /// The current state.
    #[serde(flatten)]
    pub status: RuleStatus,
    /// The latest text; null while there are several.
    pub text: Option<String>,
    /// VQL for the events that the rule matches; absent for a correlation.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub query: String,
    /// All versions, in causal order.
    pub versions: Vec<RuleVersion>,
    /// The activation history, newest last.
    pub activations: Vec<RuleActivation>,
}

/// A version of a rule.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct RuleVersion {
    /// The version's hash.
    pub version: String,
    /// The versions that this edit was based on.
    pub base: Vec<String>,
    /// No later edit is based on this version.
    pub latest: bool,
    /// Time of the edit, RFC 3339.
    pub at: String,
    /// The name of the node on which it was edited.
    pub by: String,
    /// The text; empty if this version deletes the rule.
    pub text: String,
}

/// A record that a version was activated or the rule was deactivated.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct RuleActivation {
    /// The activated version; null if the rule was deactivated.
    pub version: Option<String>,
    /// Time of the change, RFC 3339.
    pub at: String,
    /// The name of the node on which it was made.
    pub by: String,
}

/// A change of a rule's state that needs no new text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RuleSwitch {
    /// Enable this version, or the latest.
    On(Option<String>),
    /// Disable the rule.
    Off,
    /// Disable the rule and mark it as deleted. Its history is kept.
    Delete,
}
