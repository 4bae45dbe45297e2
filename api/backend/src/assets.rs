//! Interface and types for the inventory of assets.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_model::RequestId;

use crate::open_enum::open_enum;
use crate::{Boxed, ClusterFailure};

/// Bytes of a file of assets.
pub const ASSETS_FILE_BYTES_MAX: usize = 64 * 1024 * 1024;

/// Reads and changes the inventory. A change resolves once it is durable and in effect on this node.
pub trait AssetBackend: Send + Sync {
    fn list(&self, query: AssetQuery) -> Boxed<'static, Result<AssetList, ClusterFailure>>;

    /// Creates or changes an asset.
    fn edit(&self, edit: AssetEdit) -> Boxed<'static, Result<Asset, ClusterFailure>>;

    /// Deletes an asset, and returns it.
    fn delete(&self, kind: String, name: String) -> Boxed<'static, Result<Asset, ClusterFailure>>;

    /// Imports all of a CSV file, or nothing if the report has errors.
    fn import(&self, order: AssetImportOrder) -> Boxed<'static, Result<AssetImport, ClusterFailure>>;

    /// Returns all assets as CSV.
    fn export(&self) -> Boxed<'static, Result<Vec<u8>, ClusterFailure>>;

    /// Returns what the inventory holds on the person with these names, if anything.
    fn find_person(&self, names: Vec<String>) -> Boxed<'static, Result<Option<FoundAssets>, ClusterFailure>>;

    /// Returns the kind and name of each asset that still mentions one of `names`, or another name of the same user,
    /// once the person with the names `erased` is erased. Fails if this node cannot read all assets.
    fn mentions(&self, names: Vec<String>, erased: Vec<String>) -> Boxed<'static, Result<Vec<String>, ClusterFailure>>;

    /// Erases a person as an asset and as an owner, on every member. Returns the request that destroys the old data.
    fn erase_person(
        &self,
        names: Vec<String>,
        reason: String,
    ) -> Boxed<'static, Result<Option<RequestId>, ClusterFailure>>;
}

open_enum! {
    /// What an asset is.
    pub enum AssetKind {
        Host = "host",
        Service = "service",
        User = "user",
    }
}

open_enum! {
    /// How much depends on an asset.
    pub enum AssetCriticality {
        Low = "low",
        Medium = "medium",
        High = "high",
        Critical = "critical",
    }
}

/// A host, user or service.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Asset {
    pub kind: AssetKind,
    /// With the kind, it identifies the asset. Case does not matter.
    pub name: String,
    /// Addresses, networks and other names.
    pub aliases: Vec<String>,
    /// A user, group, schedule or receiver; may be empty.
    pub owner: String,
    /// Whether this node has a user, group, schedule or receiver of the owner's name.
    pub owner_known: bool,
    pub criticality: Option<AssetCriticality>,
    pub tags: Vec<String>,
    /// The label or field that names it, if it was found for an incident.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub matched_by: Option<String>,
}

/// The parameters of `GET /v1/assets`. An empty text selects everything.
#[derive(Clone, Debug, Default)]
pub struct AssetQuery {
    pub text: String,
    pub kind: String,
    pub criticality: String,
    pub owner: String,
    pub tag: String,
    /// The labels of an incident. If there are any, they alone select the assets.
    pub labels: Vec<(String, String)>,
    pub offset: usize,
    pub limit: usize,
}

/// Response of `GET /v1/assets`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct AssetList {
    pub assets: Vec<Asset>,
    /// The number of assets that match, whatever the offset and the limit.
    pub matching: u64,
    /// The number of all assets.
    pub total: u64,
    /// False while this node cannot read a part of the inventory.
    pub complete: bool,
}

/// Request of `POST /v1/assets`. A field that is absent stays as it is, and an empty one is cleared.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AssetEdit {
    /// `host`, `service` or `user`.
    pub kind: String,
    pub name: String,
    /// Replaces all aliases.
    pub aliases: Option<Vec<String>>,
    pub owner: Option<String>,
    /// `low`, `medium`, `high` or `critical`.
    pub criticality: Option<String>,
    /// Replaces all tags.
    pub tags: Option<Vec<String>>,
    /// Refuse the request if the asset exists.
    #[serde(default)]
    pub create: bool,
}

/// A file to import.
#[derive(Clone, Debug, Default)]
pub struct AssetImportOrder {
    pub file: Vec<u8>,
    /// The kind of all its assets; empty if the file says it.
    pub kind: String,
    /// Whether to delete the assets of its kinds that it lacks.
    pub replace: bool,
    pub dry_run: bool,
}

/// Response of `POST /v1/assets/import`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct AssetImport {
    /// False after a dry run, and if there are errors.
    pub imported: bool,
    pub added: u64,
    pub changed: u64,
    pub removed: u64,
    pub unchanged: u64,
    /// Up to ten examples of each kind of change, such as `add host db1`.
    pub examples: Vec<String>,
    /// The first 100 errors.
    pub errors: Vec<AssetFileError>,
    /// The number of all errors.
    pub error_count: u64,
    /// What was assumed or left out.
    pub warnings: Vec<String>,
}

/// What is wrong with a line of a file.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct AssetFileError {
    pub line: u64,
    pub message: String,
}

/// What the inventory holds on a person.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct FoundAssets {
    /// The assets that are the person.
    pub users: Vec<Asset>,
    /// The number of other assets that the person owns.
    pub owned: u64,
    /// This node cannot read a part of the inventory, so there may be more. An erasure applies to that part too.
    pub incomplete: bool,
}
