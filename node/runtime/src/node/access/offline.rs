//! `accounts.max_offline`: limits how long a node honours credentials while it cannot learn of revocations.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use vigil_model::{Class, NodeId, Timestamp};

use super::free_access::has_credentials;
use crate::base::clock;
use crate::base::cluster::peer_status::PeerRows;
use crate::base::worker::{Next, Outcome, Worker};

/// Well below the time for which a member's confirmation counts.
const CHECK_EVERY: Duration = Duration::from_secs(1);

pub(super) struct OfflineLimit {
    rows: Arc<PeerRows>,
    limit: Duration,
    /// When this node last had all control records of another full member.
    confirmed_at: Mutex<Timestamp>,
}

impl OfflineLimit {
    /// Starts from the saved contacts, so that a node that is cut off gains no time by a restart.
    pub(super) fn new(rows: Arc<PeerRows>, limit: Duration) -> OfflineLimit {
        let last_contact = other_full_members(&rows).iter().filter_map(|node| rows.last_contacts.of(node)).max();
        OfflineLimit { rows, limit, confirmed_at: Mutex::new(last_contact.unwrap_or(Timestamp::MIN)) }
    }

    pub(super) fn is_exceeded(&self) -> bool {
        let confirmed_at = *self.confirmed_at.lock();
        let now = clock::now();
        // After the clock was set back, nothing tells how much time has passed.
        let has_run_out = !(now.minus(self.limit)..=now).contains(&confirmed_at);
        has_run_out && !self.renew() && has_credentials(&self.rows.members.snapshot())
    }

    /// Restarts the time if this node is up to date, and returns whether it is.
    fn renew(&self) -> bool {
        let now = clock::now();
        let peers = self.rows.snapshots.snapshot();
        // A link alone is not enough: the revocations may still be on their way.
        let confirms = |node: &NodeId| peers.freshness.caught_up_at(node, Class::Control, now).is_some();
        let others = other_full_members(&self.rows);
        // A node that has just joined does not know the others yet.
        let is_only_full_member = others.is_empty() && self.rows.members.snapshot().is_full(&self.rows.members.me());
        let is_up_to_date = is_only_full_member || others.iter().any(confirms);
        if is_up_to_date {
            *self.confirmed_at.lock() = now;
        }
        is_up_to_date
    }
}

/// A restricted member revokes nothing, and could hide what others have revoked.
fn other_full_members(rows: &PeerRows) -> Vec<NodeId> {
    rows.members.snapshot().full_members().copied().filter(|node| *node != rows.members.me()).collect()
}

/// Keeps the time current while no request asks for it, and logs when it runs out.
pub(super) struct OfflineWatch {
    pub(super) limit: Arc<OfflineLimit>,
    pub(super) was_exceeded: bool,
}

impl Worker for OfflineWatch {
    async fn round(&mut self) -> Outcome {
        let is_exceeded = !self.limit.renew() && self.limit.is_exceeded();
        match (self.was_exceeded, is_exceeded) {
            (false, true) => tracing::warn!("cut off for longer than accounts.max_offline; no data is served"),
            (true, false) => tracing::info!("a full member has confirmed the credentials; data is served again"),
            _ => {}
        }
        self.was_exceeded = is_exceeded;
        Ok(Next::Poll(CHECK_EVERY))
    }
}
