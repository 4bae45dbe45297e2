//! The version with which a node greets its peers, and the members that run an earlier release.

use vigil_model::NodeId;

use super::peer_status::PeerRows;

/// The releases up to `d8d5714` all have this version.
const EARLIER_RELEASES: &str = "0.1.0";
/// The build metadata counts the releases, which tells this one from the earlier ones.
pub(crate) const VERSION: &str = concat!(env!("CARGO_PKG_VERSION"), "+3");

impl PeerRows {
    /// Returns the members that ran `d8d5714` or an earlier release when they last greeted this process.
    pub(crate) fn outdated_members(&self) -> Vec<NodeId> {
        let control = self.members.snapshot();
        let snapshot = self.snapshots.snapshot();
        let is_outdated =
            |node: &NodeId| snapshot.peers.get(node).is_some_and(|peer| peer.view.version == EARLIER_RELEASES);
        control.active_members().copied().filter(is_outdated).collect()
    }
}
