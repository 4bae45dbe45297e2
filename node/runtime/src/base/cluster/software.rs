//! The version with which a node greets its peers, and the members that run an earlier release.

use vigil_backend::{ClusterFailure, FailureKind, fail};
use vigil_model::NodeId;

use super::peer_status::PeerRows;

/// The releases up to `d8d5714` all have this version.
const EARLIER_RELEASES: &str = "0.1.0";
/// The version of `375b0c6`.
const THIRD_RELEASE: &str = "0.1.0+3";
/// The build metadata counts the releases, which tells this one from the earlier ones.
pub const VERSION: &str = concat!(env!("CARGO_PKG_VERSION"), "+5");

/// Whether a version is that of `d8d5714` or an earlier release.
pub(crate) fn is_outdated(version: &str) -> bool {
    version == EARLIER_RELEASES
}

/// Whether a version is that of `375b0c6` or an earlier release.
pub(crate) fn is_earlier(version: &str) -> bool {
    is_outdated(version) || version == THIRD_RELEASE
}

impl PeerRows {
    /// Checks that the first restricted member would cut no other member off, as it does with earlier releases.
    pub(crate) fn check_all_know_roles(&self) -> Result<(), ClusterFailure> {
        let control = self.members.snapshot();
        if control.has_roles() {
            return Ok(());
        }
        let snapshot = self.snapshots.snapshot();
        let mut doubts = Vec::new();
        for node in control.active_members().filter(|node| **node != self.members.me()) {
            let version = snapshot.peers.get(node).map_or("", |peer| peer.view.version.as_str());
            // Earlier releases declare no policy.
            let is_unknown = version.is_empty() && control.storage_policy(node).is_none();
            if is_outdated(version) {
                doubts.push(format!("{} runs an earlier release", self.members.name(node)));
            } else if is_unknown {
                doubts.push(format!("{} has not connected since this node started", self.members.name(node)));
            }
        }
        if doubts.is_empty() {
            return Ok(());
        }
        let message = format!("restricted members need every member to be upgraded, but {}", doubts.join(", and "));
        Err(fail(FailureKind::Conflict, "outdated_members", &message, "upgrade and connect them, or remove them"))
    }

    /// Checks that no member would go on writing unencrypted objects to cold storage, or fail to read the others.
    pub(crate) fn check_all_read_encrypted_objects(&self) -> Result<(), ClusterFailure> {
        let mut doubts = Vec::new();
        for node in self.members_without_encrypted_objects() {
            doubts.push(format!("{} runs an earlier release", self.members.name(&node)));
        }
        for node in self.members_of_unknown_release() {
            doubts.push(format!("{} has not connected since this node started", self.members.name(&node)));
        }
        if doubts.is_empty() {
            return Ok(());
        }
        let message =
            format!("encrypted cold storage needs every member to be upgraded, but {}", doubts.join(", and "));
        Err(fail(FailureKind::Conflict, "outdated_members", &message, "upgrade and connect them, or remove them"))
    }

    /// Returns the members whose release neither reads nor writes encrypted objects in cold storage.
    pub(crate) fn members_without_encrypted_objects(&self) -> Vec<NodeId> {
        self.members_by_version(is_earlier)
    }

    /// Returns the members that ran `d8d5714` or an earlier release when they last greeted this process.
    pub(crate) fn outdated_members(&self) -> Vec<NodeId> {
        self.members_by_version(is_outdated)
    }

    /// Returns the members whose release reads `90m` in a document, but not `1h30m`.
    pub(crate) fn members_with_simple_durations(&self) -> Vec<NodeId> {
        self.members_by_version(is_earlier)
    }

    /// Returns the members whose release does not say which of its backups have erased events.
    pub(crate) fn members_without_backup_reports(&self) -> Vec<NodeId> {
        self.members_by_version(is_earlier)
    }

    /// Returns the members whose release takes the names in a token's filter literally.
    pub(crate) fn members_with_literal_filters(&self) -> Vec<NodeId> {
        self.members_by_version(is_earlier)
    }

    /// Returns the members whose release cannot fetch a compacted log.
    pub(crate) fn members_without_summaries(&self) -> Vec<NodeId> {
        self.members_by_version(is_earlier)
    }

    /// Names the members whose release does not add up the deltas of metrics.
    pub(crate) fn names_of_members_without_deltas(&self) -> Vec<String> {
        self.members_by_version(is_earlier).iter().map(|member| self.members.name(member)).collect()
    }

    /// Returns the members that may be unable to read histories of metrics, downsampled or not.
    pub(crate) fn members_without_histories(&self) -> Vec<NodeId> {
        self.members_that_may_be_earlier()
    }

    /// Returns the members whose release knows the renamed keys of documents only by their former names.
    pub(crate) fn members_with_former_keys(&self) -> Vec<NodeId> {
        self.members_by_version(is_earlier)
    }

    /// Returns the members that run an earlier release, or have shown no sign of this one.
    pub(crate) fn members_that_may_be_earlier(&self) -> Vec<NodeId> {
        let control = self.members.snapshot();
        let mut members = self.members_of_unknown_release();
        // Earlier releases never agree to compaction.
        members.retain(|member| !control.allows_compaction(member));
        members.extend(self.members_by_version(is_earlier));
        members
    }

    /// Returns the other members that have not greeted this process.
    pub(crate) fn members_of_unknown_release(&self) -> Vec<NodeId> {
        let greeted = self.members_by_version(|version| !version.is_empty());
        let control = self.members.snapshot();
        control.active_members().copied().filter(|node| *node != self.members.me() && !greeted.contains(node)).collect()
    }

    fn members_by_version(&self, matches: fn(&str) -> bool) -> Vec<NodeId> {
        let control = self.members.snapshot();
        let snapshot = self.snapshots.snapshot();
        let has_version = |node: &NodeId| snapshot.peers.get(node).is_some_and(|peer| matches(&peer.view.version));
        control.active_members().copied().filter(has_version).collect()
    }
}
