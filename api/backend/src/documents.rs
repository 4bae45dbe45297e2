//! Interface and types for documents of every kind.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use vigil_accounts::PersonId;
use vigil_documents::Kind;

use crate::open_enum::open_enum;
use crate::{Boxed, ClusterFailure, RoleName, RuleFault};

type Answer<T> = Boxed<'static, Result<T, ClusterFailure>>;

/// A node's document service. A change resolves once it is durable and in effect on this node.
pub trait DocumentBackend: Send + Sync {
    /// Returns the documents that are not deleted, sorted by id.
    fn list(&self, collection: Collection) -> Answer<Vec<DocumentDetails>>;

    /// Returns a hash that changes whenever one of the documents does. It is cheap and does not block.
    fn revision(&self, collection: Collection) -> String;

    /// Returns a document, even a deleted one.
    fn get(&self, collection: Collection, id: String) -> Answer<DocumentDetails>;

    /// Returns all versions and activations of a document.
    fn history(&self, collection: Collection, id: String) -> Answer<DocumentVersions>;

    /// Compares two versions, given by prefixes. They default to the latest version and the one before it.
    fn diff(
        &self,
        collection: Collection,
        id: String,
        from: Option<String>,
        to: Option<String>,
    ) -> Answer<DocumentDiff>;

    /// Checks the YAML of one document without storing it. Without an id, the text may have any.
    fn validate(&self, collection: Collection, id: Option<String>, text: String) -> Answer<DocumentValidation>;

    /// Saves documents. If one of them is refused, none is saved.
    fn save(&self, collection: Collection, edits: Vec<DocumentEdit>, activate: bool) -> Answer<Vec<DocumentSaved>>;

    /// Changes the state of a document without new content.
    fn switch(&self, collection: Collection, id: String, switch: DocumentSwitch) -> Answer<DocumentDetails>;
}

/// The documents of one kind that a caller works with.
#[derive(Clone, Copy, Debug)]
pub struct Collection {
    pub kind: &'static Kind,
    /// The user whose documents these are, if the kind is personal.
    pub owner: Option<PersonId>,
}

/// New content for a document.
#[derive(Clone, Debug)]
pub struct DocumentEdit {
    pub id: String,
    /// An object or a text, as the kind requires.
    pub content: Value,
    /// The edit is refused unless these are exactly the latest versions; none for a new document.
    pub base: Option<Vec<String>>,
}

/// A change of a document that needs no new content. Versions are given by a prefix.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DocumentSwitch {
    /// Puts this version in force, or the latest.
    Activate(Option<String>),
    /// Leaves no version in force.
    Deactivate,
    /// Saves the content of this version again, and activates it if the document is active.
    RollBack(String),
    /// Deactivates and deletes the document. See [`DocumentEdit::base`].
    Delete { base: Option<Vec<String>> },
}

/// The kinds of document that a node knows.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct DocumentKinds {
    pub kinds: Vec<DocumentKind>,
}

/// A kind of document.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct DocumentKind {
    /// The name in routes and commands.
    pub name: String,
    /// The lowest role that may read.
    pub readers: RoleName,
    /// The lowest role that may write.
    pub writers: RoleName,
    /// A version has no effect until it is activated.
    pub needs_activation: bool,
    /// Each user has their own documents, which are kept in the erasable store.
    pub personal: bool,
}

/// The fields of a kind of document.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct DocumentSchema {
    /// A JSON Schema of the spelled-out form. The keywords that begin with `x-` serve the web interface, and may change.
    pub schema: Value,
}

/// The documents of one kind.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct DocumentList {
    /// Pass it as `after` to wait for the next change.
    pub revision: String,
    /// The documents that are not deleted, sorted by id.
    pub documents: Vec<DocumentStatus>,
}

open_enum! {
    /// What a document does now.
    pub enum DocumentState {
        /// Its kind needs no activation.
        Saved = "saved",
        /// Its latest version is in force.
        Active = "active",
        /// Another version than the latest is in force.
        Pending = "pending",
        /// No version is in force.
        Off = "off",
        /// It is deleted.
        Deleted = "deleted",
    }
}

/// The summary of a document.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct DocumentStatus {
    pub id: String,
    pub title: String,
    pub state: DocumentState,
    /// The latest versions, which the next edit names.
    pub base: Vec<String>,
    /// The version in force.
    pub active_version: Option<String>,
    /// The parts that were changed in contradicting ways, such as `panels[1].query`. The next edit resolves them.
    pub conflicts: Vec<String>,
    /// When it was last edited, RFC 3339.
    pub edited: String,
    /// The name of the node on which it was edited.
    pub by: String,
}

/// A document with its content.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct DocumentDetails {
    #[serde(flatten)]
    pub status: DocumentStatus,
    /// An object or a text; null if the document is deleted. In a conflict, the newest edit wins.
    pub content: Value,
    /// The content as YAML.
    pub text: String,
    /// In a conflict, the result if each of the other edits wins.
    pub alternatives: Vec<DocumentVersion>,
    /// Only in the response to a change: the notifications that it keeps from arriving.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// A version of a document.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct DocumentVersion {
    /// The version's hash.
    pub version: String,
    /// The versions that it is based on. A merge has several.
    pub base: Vec<String>,
    /// No later edit is based on this version.
    pub latest: bool,
    /// Time of the edit, RFC 3339.
    pub at: String,
    /// The name of the node on which it was edited.
    pub by: String,
    /// The content as YAML; empty if this version deletes the document.
    pub text: String,
    /// The content as an object, if the kind has objects.
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub content: Value,
}

/// The history of a document.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct DocumentVersions {
    /// All versions, each after those that it is based on.
    pub versions: Vec<DocumentVersion>,
    /// The activations, newest last.
    pub activations: Vec<crate::RuleActivation>,
}

/// The differences between two versions.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct DocumentDiff {
    /// The earlier version; null if `to` is the first.
    pub from: Option<String>,
    pub to: String,
    /// The differences between their YAML texts, in unified format.
    pub diff: String,
}

/// A request to save a document.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct DocumentSaveRequest {
    /// The content, as YAML or JSON.
    pub text: String,
    /// The latest versions that the caller has seen; empty for a new document. If absent, any version is replaced.
    pub base: Option<Vec<String>>,
    /// Put the new version in force.
    pub activate: bool,
}

/// A request to import documents.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct DocumentImportRequest {
    /// An exported file: YAML documents with an `id` and a `content`.
    pub text: String,
    /// Put the new versions in force.
    pub activate: bool,
    /// By id, the versions that the editor has read. If a document has others by now, nothing is saved.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub bases: BTreeMap<String, Vec<String>>,
}

/// A request to check a text without saving it.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct DocumentValidationRequest {
    /// The content, as YAML or JSON.
    pub text: String,
    /// The id under which it is to be saved.
    pub id: Option<String>,
}

/// The version to activate, or to roll back to.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct DocumentVersionRequest {
    /// A prefix of the version. An activation defaults to the latest.
    pub version: Option<String>,
}

/// The result of checking a text.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct DocumentValidation {
    /// Why the text would be refused.
    pub errors: Vec<RuleFault>,
    /// Constructs that are valid but may be unintended.
    pub warnings: Vec<RuleFault>,
}

/// The result of saving or importing.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct DocumentsSaved {
    /// The documents, in request order.
    pub saved: Vec<DocumentSaved>,
}

/// A saved document.
#[derive(Clone, Debug, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct DocumentSaved {
    pub id: String,
    /// The version that has the content.
    pub version: String,
    /// False if the document had this content already.
    pub changed: bool,
    /// What may keep it from working, such as a name that is unknown.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}
