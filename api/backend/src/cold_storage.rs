//! Interface and types for listing, verifying and encrypting the objects in cold storage.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Boxed, ClusterFailure};

/// A node's interface to its cold storage.
pub trait ColdStorage: Send + Sync {
    /// Returns the status of cold storage.
    fn status(&self) -> TierStatus;

    /// Returns the listed objects of all nodes.
    fn objects(&self) -> Vec<ObjectStatus>;

    /// Fetches an object and verifies it completely.
    fn verify(&self, object: String) -> Boxed<'static, Result<ObjectStatus, ClusterFailure>>;

    /// Makes all members encrypt their new objects.
    fn encrypt(&self, order: EncryptArchive) -> Boxed<'static, Result<(), ClusterFailure>>;
}

/// The status of cold storage.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct TierStatus {
    /// The setting `archive.to`; empty if this node has no cold storage.
    pub to: String,
    /// Why uploads are currently not happening; empty if there is no problem.
    pub problem: String,
    /// What the operator should know although cold storage works.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
    /// The first 10,000 objects in an offline storage class for which an erasure or a recovery waits.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub to_restore: Vec<String>,
    /// Number of objects from all nodes.
    pub objects: u64,
    /// Their total size in bytes.
    pub bytes: u64,
    /// Number of events in them.
    pub events: u64,
    /// Bytes uploaded since the process started.
    pub uploaded: u64,
    /// Bytes downloaded by this process.
    pub fetched: u64,
    /// Number of objects that this process found not to match their listing.
    pub damaged: u64,
    /// Number of failed cold storage operations of this process.
    pub failures: u64,
    /// Present if new objects are encrypted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub encryption: Option<ArchiveEncryption>,
}

/// The encryption of cold storage.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
pub struct ArchiveEncryption {
    /// The public half of the recovery key for new objects, in hexadecimal.
    pub recovery_key: String,
    /// The id of the archive key for new objects; absent if the next upload makes a new key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key_id: Option<String>,
    /// Number of listed objects that lie unencrypted in this node's store; absent until they are counted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plain_objects: Option<u64>,
}

/// `POST /v1/archive/encrypt`
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct EncryptArchive {
    /// The public half of the recovery key: an Ed25519 key in hexadecimal.
    pub recovery_key: String,
    /// Whether it may take the place of another recovery key. Existing objects still need that one.
    #[serde(default)]
    pub replace: bool,
}

/// One object: the bodies of one class from consecutive blocks.
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[schemars(rename = "ArchivedObject")]
pub struct ObjectStatus {
    /// Object path below `archive.to`.
    pub name: String,
    /// The node whose log it belongs to.
    pub node: String,
    pub class: String,
    /// The earliest event time, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    pub from: String,
    /// The latest event time, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    pub to: String,
    /// Number of events.
    pub events: u64,
    /// Number of its events that were erased.
    pub erased: u64,
    /// Size in bytes.
    pub bytes: u64,
}

/// `GET /v1/archive`
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[schemars(rename = "Archive")]
pub struct TierReport {
    #[serde(flatten)]
    pub status: TierStatus,
    /// All objects, if `objects=true`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub list: Vec<ObjectStatus>,
}

/// `POST /v1/archive/verify`
#[derive(Clone, Debug, Default, Serialize, Deserialize, PartialEq, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct VerifyObject {
    /// Object name, as listed by `GET /v1/archive?objects=true`.
    pub object: String,
}
