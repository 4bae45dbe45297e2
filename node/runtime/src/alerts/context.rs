//! What the workers of detection and notification use of the node.

use std::path::PathBuf;
use std::sync::Arc;

use tokio::sync::broadcast;
use vigil_backend::Change;
use vigil_crdt::LogStore;
use vigil_model::LogId;

use super::evidence::Evidence;
use super::notifying::CallQueue;
use super::rules::Rules;
use super::state::AlertState;
use crate::base::cluster::identity::Identity;
use crate::base::cluster::members::Members;
use crate::base::cluster::peer_status::PeerRows;
use crate::base::defaults;
use crate::base::shared::Shared;
use crate::base::writing::admin::Admin;
use crate::crdt::retention::RetentionTracker;
use crate::index::reader::LogReader;
use crate::node::briefing::Briefing;

#[derive(Clone)]
pub(super) struct AlertContext {
    /// The log that this process writes.
    pub(super) log: LogId,
    /// Its key signs acknowledgement links.
    pub(super) identity: Arc<Identity>,
    pub(super) store: Arc<dyn LogStore>,
    pub(super) admin: Admin,
    pub(super) members: Arc<Members>,
    pub(super) rows: Arc<PeerRows>,
    pub(super) shared: Arc<Shared>,
    pub(super) state: Arc<AlertState>,
    pub(super) reader: Arc<LogReader>,
    pub(super) evidence: Arc<Evidence>,
    pub(super) briefing: Arc<Briefing>,
    pub(super) rules: Arc<Rules>,
    pub(super) retention: Arc<RetentionTracker>,
    /// The queue of the notifying worker.
    pub(super) calls: CallQueue,
    /// Broadcasts incident and silence changes to subscribers.
    pub(super) changes: broadcast::Sender<Change>,
    /// The local sequence number at which this process started.
    pub(super) begins_after: u64,
    pub(super) data_dir: PathBuf,
    /// `rules.memory`
    pub(super) window_bytes: usize,
}

impl AlertContext {
    /// The founder's defaults count for all members. It declares them only once it has a second one.
    pub(super) fn quotes_lines_by_default(&self) -> bool {
        defaults::edition_of_cluster(&self.members, defaults::edition_of(&self.data_dir)) >= defaults::QUOTES_LINES
    }
}
