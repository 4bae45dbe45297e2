//! Asks the members whether they stay, before a departure relies on their copies.
//!
//! A member that is being taken out pauses first, and asks afterwards. Of two that go at the same time, at least one
//! therefore learns of the other.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::future::join_all;
use vigil_model::NodeId;
use vigil_node::Node;

use super::service::Membership;
use crate::base::calls::{CallError, Calls, Kind};
use crate::base::writing::admin::Admin;

/// The request is empty, and the reply says whether the member stays.
const KIND: Kind = "stays/1";
const ANSWER_TIME_LIMIT: Duration = Duration::from_secs(3);

/// Answers the members that ask.
pub(super) fn serve(calls: &Calls, admin: Admin) {
    calls.register(KIND, move |call| {
        let admin = admin.clone();
        async move { call.replies.send(postcard::to_vec(&stays(&admin)).expect("a vector takes everything")).await }
    });
}

fn stays(admin: &Admin) -> bool {
    admin.inspect(|machine: &Node| !machine.is_pausing()) == Some(true)
}

impl Membership {
    /// Returns the members to which this node has no link. Their disks may be gone.
    pub(super) fn offline_members(&self) -> BTreeSet<NodeId> {
        let is_offline = |node: &NodeId| *node != self.members.me() && !self.rows.is_reachable(node);
        self.members.snapshot().active_members().copied().filter(is_offline).collect()
    }

    /// Returns the members that are offline, are being taken out, or do not answer.
    pub(super) async fn doubted_members(&self) -> BTreeSet<NodeId> {
        let control = self.members.snapshot();
        let ask = |node: &NodeId| {
            let node = *node;
            async move { (!self.confirms_staying(node).await).then_some(node) }
        };
        join_all(control.active_members().map(ask)).await.into_iter().flatten().collect()
    }

    async fn confirms_staying(&self, node: NodeId) -> bool {
        if node == self.members.me() {
            return stays(&self.admin);
        }
        if !self.rows.is_reachable(&node) {
            return false;
        }
        // An earlier release cannot be asked.
        matches!(self.calls.exchange(node, KIND, &(), ANSWER_TIME_LIMIT).await, Ok(true) | Err(CallError::Unsupported))
    }
}
