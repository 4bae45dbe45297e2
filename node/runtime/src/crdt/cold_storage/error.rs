//! The errors of cold storage. Their messages appear in the status, in query results and in erasure reports.

use vigil_backend::ClusterFailure;
use vigil_cold::InvalidObject;
use vigil_crdt::{BlockError, StoreError};
use vigil_crdt_object_store::{MARK, ObjectsError};
use vigil_encryption::EncryptionError;

use crate::crdt::retention::ClockJump;

/// A failed operation on cold storage.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ColdStorageError {
    #[error("archive.to is not set on this node")]
    NotConfigured,
    #[error("a restricted member cannot use cold storage; remove archive.to from its settings")]
    Restricted,
    #[error("no archive is in {to}: is it mounted? to start over there, write a file {MARK}")]
    NotMounted { to: String },
    #[error("{}", .0.message)]
    Transport(vigil_client::Failure),
    #[error(transparent)]
    Objects(#[from] ObjectsError),
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Body(#[from] BlockError),
    #[error(transparent)]
    Clock(#[from] ClockJump),
    #[error("the node is stopping")]
    Stopping,
    #[error("an operation on cold storage panicked")]
    Panicked,

    // Reading an object.
    #[error("object {name} is gone")]
    Gone { name: String },
    #[error("object {name} is not in this node's cold storage; ask {author}, which may use another store")]
    InOtherStore { name: String, author: String },
    #[error(
        "object {name} is not in this node's cold storage, and {author}, which uploaded it, was removed; copy it here \
         from the store that {author} used"
    )]
    LeftWithAuthor { name: String, author: String },
    #[error("object {name} is damaged or foreign, and is not used: {source}")]
    Damaged { name: String, source: InvalidObject },
    #[error("object {name} is in an offline storage class such as Glacier, and must be restored first")]
    Frozen { name: String },
    #[error("cannot cache a fetched object: {0}")]
    Cache(#[source] std::io::Error),
    #[error("a filter with a subquery or `_id` cannot be applied to it; write the values out")]
    Subquery,

    // Writing and listing an object.
    #[error("nothing is uploaded while this node is being taken out of its cluster")]
    Departing,
    #[error("object {name} was not written: {source}")]
    NotWritten { name: String, source: InvalidObject },
    #[error("object {name} does not read back as it was written")]
    ReadsBackDifferently { name: String },
    #[error("cannot update the list of objects in cold storage: {0}")]
    NotListed(#[source] ClusterFailure),

    // Encryption.
    #[error(
        "object {name} is encrypted with an archive key that this node lacks, or is damaged; if this is a full member \
         and in sync, run `vigil archive verify` on the node that wrote it"
    )]
    NoArchiveKey { name: String },
    #[error(
        "cold storage is encrypted for a recovery key that this node does not know ({mark}), so it uploads nothing; let \
         it sync with a member that does, or run: vigil archive encrypt --recovery-key FILE"
    )]
    UnknownRecoveryKey { mark: String },
    #[error("nothing is uploaded until the recovery key is confirmed with: vigil archive encrypt --recovery-key FILE")]
    UnconfirmedRecoveryKey,
    #[error("cannot encrypt: {0}")]
    Random(#[source] Box<EncryptionError>),

    // Repairing an object.
    #[error(
        "object {name} is damaged or gone and cannot be written again ({source}); put a sound copy there, or import \
         its events; until then no later event of its log leaves the disk"
    )]
    Unrepairable { name: String, source: NoLocalCopy },
    #[error(
        "object {name} is damaged or gone, and events were erased in it that are not erased here; put a sound copy \
         there, or repeat those erasures on this node"
    )]
    RepairWouldUndoErasure { name: String },

    // Erasing events from an object.
    #[error("object {name} is not in the archive; if it is destroyed, put an empty one there")]
    MissingForErasure { name: String },
    #[error(
        "object {name} has events that are to be destroyed and others that may be nowhere else; it stays until a \
         member has reported which objects are listed"
    )]
    ListUnknown { name: String },
    #[error(
        "object {name} has events that are to be destroyed and others that may be nowhere else, and is damaged; put \
         a sound copy there, or remove it"
    )]
    DamagedOnlyCopy { name: String },
    #[error(
        "the bucket of cold storage keeps old versions of objects, and so the erased events; let old versions expire by \
         a rule of the bucket (on Azure and Google Cloud, check soft delete too), and then set \
         archive.old_versions_expire"
    )]
    KeepsVersions,
}

impl ColdStorageError {
    pub(super) fn random(error: EncryptionError) -> ColdStorageError {
        ColdStorageError::Random(Box::new(error))
    }

    /// Whether this node was not meant to have the object.
    pub(crate) fn is_of_other_store(&self) -> bool {
        use ColdStorageError::{InOtherStore, LeftWithAuthor, NotConfigured, Restricted};
        matches!(self, NotConfigured | Restricted | InOtherStore { .. } | LeftWithAuthor { .. })
    }

    /// Whether an object must be restored before it can be read.
    pub(super) fn is_frozen(&self) -> bool {
        matches!(self, ColdStorageError::Frozen { .. } | ColdStorageError::Objects(ObjectsError::Frozen))
    }
}

/// The reason why an object cannot be written again from this disk.
#[derive(Debug, thiserror::Error)]
pub(crate) enum NoLocalCopy {
    #[error("its log is not on this disk")]
    NoLog,
    #[error(transparent)]
    Store(#[from] StoreError),
}
