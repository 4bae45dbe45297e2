//! The reasons why work on the lake fails. Their messages go into permanent records, so none quotes an event.

use vigil_backend::ClusterFailure;
use vigil_crdt::StoreError;
use vigil_crdt_object_store::ObjectsError;
use vigil_lake::{RowError, is_data_file};
use vigil_lake_parquet::TableError;
use vigil_model::Class;

/// A failed step. It is tried again later.
#[derive(Debug, thiserror::Error)]
pub(crate) enum LakeError {
    #[error(transparent)]
    Table(#[from] TableError),
    #[error("{}", describe(.0))]
    Objects(#[from] ObjectsError),
    #[error("{}", .0.message)]
    Transport(vigil_client::Failure),
    #[error("{0}; run: vigil audit verify")]
    Log(#[from] StoreError),
    #[error("a row cannot be searched: {0}")]
    Row(#[from] RowError),
    #[error("a filter with a subquery or `_id` cannot be applied to the table")]
    Subquery,
    #[error(
        "the table {id} is no longer at lake.to; mount or restore it, or if it was deleted on purpose, run: \
         vigil lake forget {id}"
    )]
    Gone { id: String },
    #[error("the table was forgotten but still exists; delete the directory `{class}` below lake.to")]
    Forgotten { class: Class },
    #[error("the table at lake.to belongs to another cluster; join that cluster, or choose another location")]
    Foreign,
    #[error(
        "the bucket keeps old versions of files, and so the erased events; let old versions expire by a rule of the \
         bucket (on Azure and Google Cloud, check soft delete too), and then set lake.old_versions_expire; suspending \
         versioning does not delete them"
    )]
    KeepsVersions,
    #[error("this node is not a member of a cluster")]
    NoMember,
    #[error("this node was restored from a backup, and waits until a member has told it of later erasures")]
    Restored,
    #[error("{}", .0.message)]
    NotRecorded(ClusterFailure),
    #[error("the node is stopping")]
    Stopping,
}

impl LakeError {
    /// Returns the path of the data file that is missing or damaged, if that is all that is wrong.
    pub(super) fn unreadable_file(&self) -> Option<&str> {
        match self {
            LakeError::Table(TableError::Missing(path) | TableError::Damaged(path)) if is_data_file(path) => Some(path),
            _ => None,
        }
    }

    /// Whether the rest of the work on the table can go on.
    pub(super) fn is_partial(&self) -> bool {
        matches!(self, LakeError::Log(_) | LakeError::KeepsVersions) || self.unreadable_file().is_some()
    }
}

/// The store's own messages speak of cold storage.
fn describe(error: &ObjectsError) -> String {
    match error {
        ObjectsError::Place { why, .. } => format!("lake.to is not a valid location: {why}"),
        ObjectsError::Store(why) => format!("lake.to cannot be reached: {why}"),
        other => other.to_string(),
    }
}
