//! Errors that keep a node from starting or running.

use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use vigil_crdt::{CommitError, StoreError};
use vigil_data_dir::FileError;
use vigil_encryption::EncryptionError;
use vigil_index::SourceError;
use vigil_node::WriteFailure;

/// The error of a subsystem, which this module cannot name.
type Cause = Box<dyn std::error::Error + Send + Sync>;

/// What an operator does about a store file that cannot be repaired.
pub const DAMAGE_REMEDY: &str = "run `vigil rebuild`, with --data-dir if the node is stopped: it keeps what is \
    readable and fetches the rest from peers; without peers, restoring a backup may save more";

/// Why `vigil up` ends with an error.
#[derive(Debug, thiserror::Error)]
pub enum RunError {
    /// An input cannot be opened.
    #[error("cannot open inputs: {0}")]
    Inputs(#[source] Cause),
    /// Unprotected HTTP on a non-loopback address.
    #[error(
        "refusing to serve plain HTTP on {0}: anyone who reaches it could read and write; listen on loopback, \
         or pass --insecure-http if the network is yours alone"
    )]
    Exposed(SocketAddr),
    /// The port is in use or not permitted.
    #[error("cannot listen on {0}: {1}; choose another address with --http")]
    Bind(SocketAddr, #[source] io::Error),
    /// An operation on a file of the data directory failed.
    #[error("cannot {verb} {path}: {source}")]
    File {
        /// The operation that failed.
        verb: &'static str,
        path: PathBuf,
        source: io::Error,
    },
    /// Another user has written to the data directory.
    #[error("{path} belongs to another user; run the node as that user, or as root run: chown -R {user} {dir}")]
    OtherOwner {
        path: PathBuf,
        dir: PathBuf,
        /// The id of the user that runs the node.
        user: u32,
    },
    /// A restore into the data directory is unfinished.
    #[error("the restore into {0} is not finished; wait for it, or finish it: vigil restore BACKUP --data-dir {0}")]
    Restoring(PathBuf),
    /// A rebuild of the store failed, and changed nothing.
    #[error("the store was not rebuilt, and is unchanged: {0}")]
    Rebuild(#[source] Cause),
    /// The node's key file is invalid.
    #[error("{0} is not a node key; restore it from a backup, or move it away to begin as a new node")]
    Key(PathBuf),
    /// The file that names the node's cluster is invalid.
    #[error("{0} does not name a cluster and its founder; restore it from a backup")]
    Home(PathBuf),
    /// The ticket file is invalid.
    #[error("{0} is not readable: {1}; restore it from a backup, or delete it: unused tickets then become invalid")]
    Invites(PathBuf, #[source] serde_json::Error),
    /// The node is set to join a cluster, and never will with these settings.
    #[error("cannot join the cluster: {0}")]
    Join(String),
    /// The credentials that `bootstrap` names cannot be created.
    #[error("cannot create the first credentials: {0}")]
    Bootstrap(#[source] Cause),
    /// The control records supplied with a restored backup cannot be applied.
    #[error(
        "the erasures in {0} cannot be applied: {1}; supply others with `vigil restore`, or delete the file to start \
         without them"
    )]
    Erasures(PathBuf, #[source] Cause),
    /// The encryption key is missing or wrong.
    #[error(transparent)]
    Encryption(EncryptionError),
    /// The TLS certificate cannot be used.
    #[error(transparent)]
    Tls(#[from] vigil_api::TlsError),
    /// The peer transport failed.
    #[error(transparent)]
    Peers(#[from] vigil_gossip_libp2p::TransportError),
    /// The system's random number generator failed.
    #[error("cannot get random bytes from the operating system: {0}")]
    Random(#[source] getrandom::Error),
    /// The disk was full when the process died, and accepted data is not yet flushed to the store's files.
    #[error("the disk is full, and the log needs some megabytes to start: free some space and start again ({0})")]
    Full(#[source] StoreError),
    /// The log store failed.
    #[error(transparent)]
    Store(StoreError),
    /// The index failed.
    #[error("the index: {0}; it can be deleted while the node is stopped, and is rebuilt from the log")]
    Index(#[from] vigil_index_tantivy::IndexError),
    /// Threads cannot be started.
    #[error("cannot start threads: {0}")]
    Threads(#[source] io::Error),
}

impl RunError {
    /// Wraps an I/O error on a file.
    pub(crate) fn file(verb: &'static str, path: &Path, source: io::Error) -> RunError {
        RunError::File { verb, path: path.to_owned(), source }
    }
}

impl From<FileError> for RunError {
    fn from(FileError { verb, path, source }: FileError) -> RunError {
        RunError::File { verb, path, source }
    }
}

impl From<EncryptionError> for RunError {
    fn from(error: EncryptionError) -> RunError {
        match error {
            EncryptionError::File(error) => error.into(),
            EncryptionError::Store(error) => error.into(),
            EncryptionError::Random(error) => RunError::Random(error),
            error => RunError::Encryption(error),
        }
    }
}

impl From<StoreError> for RunError {
    fn from(error: StoreError) -> RunError {
        match error {
            StoreError::Full(_) => RunError::Full(error),
            _ => RunError::Store(error),
        }
    }
}

/// Converts a store error into an error for readers of rows.
pub(crate) fn source_error(error: StoreError) -> SourceError {
    match error {
        StoreError::Corrupt { .. } => SourceError::Corrupt(error.to_string()),
        StoreError::Newer { .. }
        | StoreError::InUse(_)
        | StoreError::Damaged(_)
        | StoreError::Full(_)
        | StoreError::Io(_) => SourceError::Failed(error.to_string()),
    }
}

pub(crate) fn write_failure(error: &CommitError) -> WriteFailure {
    match error {
        CommitError::Full(why) => WriteFailure::Full(why.clone()),
        CommitError::Io(why) | CommitError::Damaged(why) => WriteFailure::Io(why.clone()),
    }
}
