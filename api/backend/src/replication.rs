//! The interface to the state of replication.

use std::time::Duration;

use vigil_crdt::PlacedBlock;
use vigil_model::{Class, LogId};

use crate::{Boxed, ClusterFailure, ClusterStatus, Coverage, LogLag, Missing};

/// Compares this replica with those of the peers, and waits for them.
pub trait ReplicationBackend: Send + Sync {
    /// Returns the per-log differences between this node and a peer, given by name or key prefix.
    fn lag(&self, peer: String) -> Result<Vec<LogLag>, ClusterFailure>;

    /// Returns a summary of the replica. Lists the logs only if `full` is set.
    fn cluster(&self, full: bool) -> ClusterStatus;

    /// Returns the members that may hold data that this node lacks at this instant.
    fn missing(&self) -> Vec<Missing>;

    /// Returns what a result about `class` covers if it is read after this call.
    fn coverage(&self, class: Class) -> Coverage;

    /// Counts the peers, excluding this node, that durably hold all these blocks of `log` and their bodies of the named
    /// classes. Resolves when the count reaches `copies` or on timeout.
    fn copies(
        &self,
        log: LogId,
        blocks: Vec<PlacedBlock>,
        copies: usize,
        time_limit: Duration,
    ) -> Boxed<'static, usize>;

    /// Starts a sync round with all peers or with one. Resolves when in sync with all connected peers, or on timeout
    /// with what is still missing.
    fn sync(&self, peer: Option<String>, time_limit: Duration) -> Boxed<'static, Result<Vec<Missing>, ClusterFailure>>;
}
