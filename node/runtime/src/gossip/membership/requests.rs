//! Serves API requests about members and tickets.

use vigil_backend::{
    Access, Boxed, ClusterFailure, Departure, Handover, Invite, InviteRequest, InviteStatus, JoinOffer,
    JoinOfferRequest, JoinRequest, JoinStatus, MemberRoleRequest, MembershipBackend, PeerState, PeerStatus, Removed,
};
use vigil_model::NodeId;
use vigil_query::common::Sites;

use super::join::{Pending, pass};
use super::service::Membership;
use crate::base::clock;
use crate::base::task::{blocking, flat, spawned};

impl MembershipBackend for Membership {
    fn peers(&self) -> Vec<PeerStatus> {
        let mut peers = self.rows.peers();
        peers.extend(self.endpoint.pending().iter().map(pending_row));
        peers
    }

    fn names(&self) -> Sites {
        self.members.names()
    }

    fn invite(&self, request: InviteRequest, _: Access) -> Boxed<'static, Result<Invite, ClusterFailure>> {
        let membership = self.clone();
        Box::pin(async move { flat(blocking(move || membership.create_ticket(&request)).await) })
    }

    fn invites(&self) -> Vec<InviteStatus> {
        self.endpoint.invites.lock().list(clock::now())
    }

    fn revoke_invite(&self, id: String, _: Access) -> Boxed<'static, Result<InviteStatus, ClusterFailure>> {
        let endpoint = self.endpoint.clone();
        Box::pin(async move { flat(blocking(move || endpoint.invites.lock().revoke(&id, clock::now())).await) })
    }

    fn join_offer(&self, request: &JoinOfferRequest) -> Result<JoinOffer, ClusterFailure> {
        self.endpoint.offer(request)
    }

    fn is_join_pass(&self, secret: &str) -> bool {
        // Before its admission arrives, the node does not know whom it has to catch up with.
        pass::is_valid(&self.identity, secret, clock::now()) && self.knows_its_admission()
    }

    fn join(&self, request: JoinRequest, _: Access) -> Boxed<'static, Result<JoinStatus, ClusterFailure>> {
        let membership = self.clone();
        // Spawned so that a client disconnect does not leave the node half joined.
        Box::pin(async move { flat(spawned(async move { membership.join_cluster(&request.target).await }).await) })
    }

    fn approve(&self, peer: String, _: Access) -> Boxed<'static, Result<PeerStatus, ClusterFailure>> {
        let decided = self.decide(&peer, true).map(|node| self.peer(&node));
        Box::pin(async move { decided })
    }

    fn reject(&self, peer: String, _: Access) -> Boxed<'static, Result<(), ClusterFailure>> {
        let decided = self.decide(&peer, false).map(drop);
        Box::pin(async move { decided })
    }

    fn rename(&self, peer: String, name: String, _: Access) -> Boxed<'static, Result<PeerStatus, ClusterFailure>> {
        let membership = self.clone();
        Box::pin(async move {
            let node = membership.rename_member(&peer, name).await?;
            Ok(membership.peer(&node))
        })
    }

    fn is_restricted(&self) -> bool {
        self.members.is_restricted()
    }

    fn assign_role(
        &self,
        peer: String,
        request: MemberRoleRequest,
        _: Access,
    ) -> Boxed<'static, Result<PeerStatus, ClusterFailure>> {
        let membership = self.clone();
        Box::pin(async move {
            let node = membership.members.named(&peer)?.node;
            membership.set_role(node, membership.members.read_role(request)?).await?;
            Ok(membership.peer(&node))
        })
    }

    fn remove(
        &self,
        peer: String,
        reason: String,
        departure: Departure,
        _: Access,
    ) -> Boxed<'static, Result<Removed, ClusterFailure>> {
        let membership = self.clone();
        Box::pin(async move {
            let node = membership.members.named(&peer)?.node;
            let handover = membership.remove_member(node, &reason, departure).await?;
            Ok(Removed { peer: membership.peer(&node), handover })
        })
    }

    fn leave(&self, departure: Departure, _: Access) -> Boxed<'static, Result<Handover, ClusterFailure>> {
        let membership = self.clone();
        Box::pin(async move { flat(spawned(async move { membership.leave_cluster(departure).await }).await) })
    }
}

impl Membership {
    /// Returns a peer's entry in the peer list.
    fn peer(&self, node: &NodeId) -> PeerStatus {
        let key = node.to_string();
        self.peers().into_iter().find(|peer| peer.node == key).unwrap_or_default()
    }
}

fn pending_row(pending: &Pending) -> PeerStatus {
    PeerStatus {
        node: pending.node.to_string(),
        name: pending.name.clone(),
        state: PeerState::Pending,
        reason: "waits for approval: compare the four words, then approve or reject".to_owned(),
        path: pending.address.clone(),
        version: pending.software.clone(),
        words: pending.words.clone(),
        since: Some(pending.since.to_string()),
        ..PeerStatus::default()
    }
}
