//! State shared by the components that talk to peers: links, members, copy counts and the admin service.

use std::net::SocketAddr;
use std::sync::Arc;

use crossbeam_channel::Sender;
use tokio::sync::Semaphore;
use vigil_crdt::LogStore;
use vigil_gossip::Interest;
use vigil_gossip_libp2p::Transport;
use vigil_model::limits::OFFERED_BYTES_MAX;
use vigil_settings::Settings;

use super::addresses::reachable;
use super::copies::Copies;
use super::link_status::LinkTracker;
use super::links::Links;
use super::network::Network;
use super::peer_status::PeerRows;
use super::replicator::Replicator;
use crate::access::tokens::Tokens;
use crate::engine::message::CoreMessage;
use crate::error::RunError;
use crate::membership::admin_service::AdminService;
use crate::membership::changes::Admin;
use crate::membership::identity::Identity;
use crate::membership::join::unattended::Standing;
use crate::membership::join::{Invites, JoinEndpoint, Joining, RunningNode, SharedSecret};
use crate::membership::members::Members;
use crate::shared::Shared;

/// Shared state from which the peer-facing components are built.
pub(crate) struct Peering {
    pub(crate) identity: Arc<Identity>,
    pub(crate) store: Arc<dyn LogStore>,
    pub(crate) core: Sender<CoreMessage>,
    pub(crate) members: Arc<Members>,
    pub(crate) tracker: Arc<LinkTracker>,
    pub(crate) copies: Arc<Copies>,
    pub(crate) capacity: Arc<Semaphore>,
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
            members: Arc::new(Members::new(identity.log.node, &identity.home)),
            tracker: Arc::default(),
            copies: Arc::new(Copies::new(identity.log)),
            capacity: Arc::new(Semaphore::new(OFFERED_BYTES_MAX)),
        }
    }

    pub(crate) fn replicator(&self, transport: &Transport, runtime: &tokio::runtime::Handle) -> Replicator {
        Replicator {
            transport: transport.clone(),
            runtime: runtime.clone(),
            store: self.store.clone(),
            core: self.core.clone(),
            tracker: self.tracker.clone(),
            copies: self.copies.clone(),
            members: self.members.clone(),
            capacity: self.capacity.clone(),
            pending_pulls: Default::default(),
            last_serve: 0,
        }
    }

    pub(crate) fn admin_service(
        &self,
        settings: &Settings,
        shared: &Arc<Shared>,
        transport: &Transport,
        listen: SocketAddr,
        interest: Interest,
    ) -> Result<Arc<AdminService>, RunError> {
        let addresses = reachable(settings.peers.advertise.as_deref(), listen);
        let admin = Admin { core: self.core.clone() };
        let invites = Invites::load(&settings.data_dir)?;
        let (identity, members) = (self.identity.clone(), self.members.clone());
        // A node that has left must not draw new nodes into the cluster that it now has to itself.
        let has_left = Standing::of(&identity, &members.snapshot(), settings)? == Standing::Left;
        let secret = SharedSecret::load(&settings.join)?.filter(|_| !has_left);
        let endpoint = JoinEndpoint::new(identity, members.clone(), admin.clone(), addresses.clone(), invites, secret);
        Ok(Arc::new(AdminService {
            identity: self.identity.clone(),
            members: members.clone(),
            store: self.store.clone(),
            shared: shared.clone(),
            core: self.core.clone(),
            admin: admin.clone(),
            endpoint: Arc::new(endpoint),
            joining: Joining {
                identity: self.identity.clone(),
                members: members.clone(),
                store: self.store.clone(),
                transport: transport.clone(),
                running: Some(RunningNode { core: self.core.clone(), shared: shared.clone() }),
                data_dir: settings.data_dir.clone(),
                busy: Default::default(),
            },
            tokens: Tokens { members: members.clone(), admin, used: Default::default() },
            copies: self.copies.clone(),
            rows: PeerRows {
                identity: self.identity.clone(),
                members,
                shared: shared.clone(),
                tracker: self.tracker.clone(),
                store: self.store.clone(),
                listen,
                interest,
                transport: transport.clone(),
            },
            data_dir: settings.data_dir.clone(),
            addresses,
        }))
    }

    pub(crate) fn links(&self, admin_service: &Arc<AdminService>) -> Links {
        Links {
            core: self.core.clone(),
            tracker: self.tracker.clone(),
            capacity: self.capacity.clone(),
            endpoint: admin_service.endpoint.clone(),
        }
    }
}
