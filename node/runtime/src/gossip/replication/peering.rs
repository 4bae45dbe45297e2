//! State shared by the components that talk to peers: links, members and copy counts.

use std::net::SocketAddr;
use std::sync::Arc;

use crossbeam_channel::Sender;
use tokio::sync::Semaphore;
use vigil_crdt::LogStore;
use vigil_gossip::Interest;
use vigil_gossip_libp2p::Transport;
use vigil_settings::Compression;

use super::copies::Copies;
use super::links::Links;
use super::network::Network;
use super::replicator::Replicator;
use crate::base::calls::Calls;
use crate::base::cluster::block_rate::BlockRate;
use crate::base::cluster::identity::Identity;
use crate::base::cluster::last_contact::LastContacts;
use crate::base::cluster::link_status::LinkTracker;
use crate::base::cluster::members::Members;
use crate::base::cluster::peer_snapshot::PeerTracker;
use crate::base::cluster::peer_status::PeerRows;
use crate::base::limits::OFFERED_BYTES_MAX;
use crate::base::shared::Shared;
use crate::base::writing::message::CoreMessage;
use crate::gossip::membership::join::JoinEndpoint;

/// Shared state from which the peer-facing components are built.
pub(crate) struct Peering {
    pub(crate) identity: Arc<Identity>,
    pub(crate) store: Arc<dyn LogStore>,
    pub(crate) core: Sender<CoreMessage>,
    pub(crate) members: Arc<Members>,
    pub(crate) tracker: Arc<LinkTracker>,
    pub(crate) copies: Arc<Copies>,
    pub(crate) capacity: Arc<Semaphore>,
    pub(crate) snapshots: Arc<PeerTracker>,
    pub(crate) block_rate: Arc<BlockRate>,
}

impl Peering {
    pub(crate) fn new(
        identity: &Arc<Identity>,
        store: &Arc<dyn LogStore>,
        core: &Sender<CoreMessage>,
        network: &Network,
    ) -> Peering {
        tracing::debug!(listen = %network.listen, "the peer port is open");
        Peering {
            identity: identity.clone(),
            store: store.clone(),
            core: core.clone(),
            members: Arc::new(Members::new(identity.log.node, &identity.name, &identity.home)),
            tracker: Arc::default(),
            copies: Arc::new(Copies::new(identity.log)),
            capacity: Arc::new(Semaphore::new(OFFERED_BYTES_MAX)),
            snapshots: Arc::default(),
            block_rate: Arc::default(),
        }
    }

    pub(crate) fn replicator(
        &self,
        transport: &Transport,
        runtime: &tokio::runtime::Handle,
        compression: Compression,
    ) -> Replicator {
        Replicator {
            compression,
            transport: transport.clone(),
            runtime: runtime.clone(),
            store: self.store.clone(),
            core: self.core.clone(),
            tracker: self.tracker.clone(),
            copies: self.copies.clone(),
            members: self.members.clone(),
            capacity: self.capacity.clone(),
            snapshots: self.snapshots.clone(),
            block_rate: self.block_rate.clone(),
            pending_pulls: Default::default(),
            last_serve: 0,
        }
    }

    pub(crate) fn rows(
        &self,
        shared: &Arc<Shared>,
        transport: &Transport,
        listen: SocketAddr,
        interest: Interest,
        last_contacts: LastContacts,
    ) -> PeerRows {
        PeerRows {
            identity: self.identity.clone(),
            members: self.members.clone(),
            shared: shared.clone(),
            tracker: self.tracker.clone(),
            store: self.store.clone(),
            snapshots: self.snapshots.clone(),
            block_rate: self.block_rate.clone(),
            last_contacts,
            listen,
            interest,
            transport: transport.clone(),
            full_members: parking_lot::Mutex::default(),
            out_of_reserve: parking_lot::Mutex::default(),
        }
    }

    pub(crate) fn links(&self, endpoint: Arc<JoinEndpoint>, calls: Calls) -> Links {
        Links {
            core: self.core.clone(),
            tracker: self.tracker.clone(),
            capacity: self.capacity.clone(),
            endpoint,
            calls,
        }
    }
}
