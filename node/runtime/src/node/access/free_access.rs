//! Decides when local programs need no credentials: only while the cluster is known never to have had any.
//!
//! A control log without tokens does not prove that. They may not have arrived yet, or damage may have taken them.

use std::io::ErrorKind;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;
use vigil_crdt::control::Control;
use vigil_data_dir::{CREDENTIALS_REQUIRED_FILE, write_private};

use crate::base::cluster::peer_status::PeerRows;
use crate::base::subsystem::Foundation;
use crate::base::worker::{Next, Outcome, Worker};

pub(super) struct FreeAccess {
    rows: Arc<PeerRows>,
    path: PathBuf,
    /// Whether the file names this cluster.
    is_marked: Mutex<bool>,
    /// Whether the records from before this node's admission have arrived.
    knows_past: AtomicBool,
}

impl FreeAccess {
    pub(super) fn open(foundation: &Foundation) -> FreeAccess {
        let path = foundation.settings.data_dir.join(CREDENTIALS_REQUIRED_FILE);
        let is_marked = match std::fs::read_to_string(&path) {
            Ok(cluster) => cluster.trim() == foundation.identity.home.cluster.to_string(),
            Err(error) => error.kind() != ErrorKind::NotFound,
        };
        if is_marked && !has_credentials(&foundation.members.snapshot()) {
            tracing::error!(
                "this node has lost its tokens and accounts, and still requires credentials; unless a member returns \
                 them, run `vigil user recover NAME --make-admin` on this machine"
            );
        }
        let rows = foundation.rows.clone();
        FreeAccess { rows, path, is_marked: Mutex::new(is_marked), knows_past: AtomicBool::new(false) }
    }

    /// Whether local programs may do everything without credentials.
    pub(super) fn applies(&self) -> bool {
        // The past is checked first, so that the snapshot cannot be older than that answer.
        self.knows_past() && !has_credentials(&self.rows.members.snapshot()) && !*self.is_marked.lock()
    }

    fn knows_past(&self) -> bool {
        let control = self.rows.members.snapshot();
        let me = self.rows.members.me();
        if control.member(&me).is_none() {
            return false;
        }
        if self.knows_past.load(Ordering::Acquire) {
            return true;
        }
        // Records that every member has lost would otherwise be awaited for ever.
        let knows_past = control.has_past_of_admission(&me) || self.rows.is_in_sync_with_a_peer();
        self.knows_past.fetch_or(knows_past, Ordering::Release);
        knows_past
    }

    /// Notes outside the log that the cluster has credentials. Returns whether that is durable.
    pub(super) fn end(&self) -> bool {
        let mut is_marked = self.is_marked.lock();
        if !*is_marked {
            match write_private(&self.path, &format!("{}\n", self.rows.identity.home.cluster)) {
                Ok(()) => *is_marked = true,
                Err(error) => tracing::warn!(%error, "cannot note that this node requires credentials"),
            }
        }
        *is_marked
    }
}

pub(super) fn has_credentials(control: &Control) -> bool {
    !control.tokens().is_empty() || super::accounts::exist(control)
}

/// Writes the file for credentials that other members or earlier releases have created.
pub(super) struct EndOnCredentials(pub(super) Arc<FreeAccess>);

impl Worker for EndOnCredentials {
    async fn round(&mut self) -> Outcome {
        let has_ended =
            has_credentials(&self.0.rows.members.snapshot()) && tokio::task::block_in_place(|| self.0.end());
        Ok(if has_ended { Next::Never } else { Next::OnChange })
    }
}
