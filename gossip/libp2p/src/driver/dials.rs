//! Dials members, with retries, and non-members once for a join request.

use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};

use libp2p::swarm::dial_opts::{DialOpts, PeerCondition};
use libp2p::swarm::{ConnectionId, DialError};
use libp2p::{Multiaddr, PeerId, TransportError};
use tokio::sync::oneshot;
use vigil_gossip::Goodbye;
use vigil_model::NodeId;

use super::Driver;
use crate::address::{node_of, peer_of, resolve, show};
use crate::command::{Command, Joining};
use crate::queue::Ending;
use crate::shared::Shared;
use crate::types::{DialFailure, TransportEvent};

/// A dial in progress.
pub(super) enum Dial {
    /// A dial to a member, with the addresses that could not be resolved.
    Member { node: NodeId, failures: Vec<DialFailure> },
    /// A dial to a node whose cluster this node wants to join.
    Join { address: Multiaddr, pinned: Option<PeerId>, reply: oneshot::Sender<Result<Joining, DialFailure>> },
}

impl Driver {
    /// Applies a change of members: disconnects the removed ones and dials the rest.
    pub(super) fn members_changed(&mut self) {
        let wanted = self.wanted.borrow_and_update().clone();
        let gone = self.members.set(&wanted);
        for peer in gone {
            self.drop_peer(&peer);
        }
        let now = self.now();
        self.state.dialler.set(&wanted, now);
        for node in self.state.links.keys() {
            self.state.dialler.linked(node, now);
        }
    }

    fn drop_peer(&mut self, peer: &PeerId) {
        if let Some(bulk) = &self.shared.bulk
            && let Some(node) = node_of(peer)
        {
            bulk.drop_peer(&node);
        }
        let mut linked = None;
        if let Some(current) = node_of(peer).and_then(|node| self.state.links.get(&node)) {
            current.open.queue.end(Ending::Goodbye(Goodbye::Removed));
            linked = Some(current.open.connection);
        }
        let others: Vec<ConnectionId> = self
            .state
            .connections
            .iter()
            .filter(|(connection, known)| known.peer == *peer && Some(**connection) != linked)
            .map(|(connection, _)| *connection)
            .collect();
        others.into_iter().for_each(|connection| self.close(connection));
    }

    /// Dials the members that are due. Host names are resolved in a separate task.
    pub(super) fn dial_due(&mut self) {
        for (node, texts) in self.state.dialler.due(self.now()) {
            let shared = self.shared.clone();
            self.spawn(async move { look_up(&shared, node, texts).await });
        }
    }

    pub(super) fn dial_member(&mut self, node: NodeId, mut addresses: Vec<Multiaddr>, failures: Vec<DialFailure>) {
        let Some(peer) = peer_of(&node) else { return self.on_unreachable(node, failures) };
        if self.state.dialler.has_failed(&node) {
            addresses.extend(self.relayed_ways(&node));
            self.seek(&node);
        }
        let options = DialOpts::peer_id(peer)
            .addresses(addresses)
            .extend_addresses_through_behaviour()
            .condition(PeerCondition::NotDialing)
            .build();
        let connection = options.connection_id();
        self.state.dials.insert(connection, Dial::Member { node, failures });
        if let Err(error) = self.swarm.dial(options) {
            self.on_dial_error(connection, error);
        }
    }

    pub(super) fn dial_join(
        &mut self,
        address: Multiaddr,
        pinned: Option<PeerId>,
        reply: oneshot::Sender<Result<Joining, DialFailure>>,
    ) {
        let options = match pinned {
            Some(peer) => {
                DialOpts::peer_id(peer).addresses(vec![address.clone()]).condition(PeerCondition::Always).build()
            }
            None => DialOpts::unknown_peer_id().address(address.clone()).build(),
        };
        let connection = options.connection_id();
        self.state.dials.insert(connection, Dial::Join { address, pinned, reply });
        if let Err(error) = self.swarm.dial(options) {
            self.on_dial_error(connection, error);
        }
    }

    /// Handles a successful dial. Returns true if it was for a join request.
    pub(super) fn join_dialled(&mut self, peer: PeerId, connection: ConnectionId) -> bool {
        match self.state.dials.remove(&connection) {
            Some(Dial::Join { reply, .. }) => {
                // If no one is waiting any more, the connection soon times out and is closed.
                reply.send(Ok(Joining { peer, connection })).ok();
                true
            }
            Some(Dial::Member { .. }) | None => false,
        }
    }

    pub(super) fn on_dial_error(&mut self, connection: ConnectionId, error: DialError) {
        match self.state.dials.remove(&connection) {
            Some(Dial::Member { node, mut failures }) => {
                failures.extend(failures_of(error, peer_of(&node)));
                self.on_unreachable(node, failures);
            }
            Some(Dial::Join { address, pinned, reply }) => {
                // The swarm filters out its own addresses before dialling.
                let itself = DialFailure::Broken { address: show(&address), why: "that is this node itself".into() };
                let failure = failures_of(error, pinned).into_iter().next().unwrap_or(itself);
                reply.send(Err(failure)).ok();
            }
            None => {}
        }
    }

    pub(super) fn on_unreachable(&mut self, node: NodeId, failures: Vec<DialFailure>) {
        let now = self.now();
        self.state.dialler.failed(&node, now, jitter());
        if !self.state.links.contains_key(&node) {
            self.hint(TransportEvent::DialFailed { peer: node, failures });
        }
    }
}

/// Returns an arbitrary number, used only to keep two nodes from redialling in lockstep.
pub(super) fn jitter() -> u64 {
    RandomState::new().hash_one(0u8)
}

async fn look_up(shared: &Shared, node: NodeId, texts: Vec<String>) {
    let mut addresses = BTreeMap::new();
    let mut failures = Vec::new();
    for text in texts {
        match resolve(&text).await {
            Ok(found) => addresses.extend(found.into_iter().map(|address| (address, ()))),
            Err(error) => failures.push(DialFailure::Unreachable { address: text, why: error.to_string() }),
        }
    }
    let addresses: Vec<Multiaddr> = addresses.into_keys().collect();
    shared.command(Command::Dial { node, addresses, failures }).await;
}

fn failures_of(error: DialError, expected: Option<PeerId>) -> Vec<DialFailure> {
    let text = |peer: &PeerId| node_of(peer).map_or_else(|| peer.to_string(), |node| node.to_string());
    match error {
        DialError::WrongPeerId { obtained, address } => vec![DialFailure::WrongKey {
            address: show(&address),
            expected: expected.as_ref().and_then(node_of).unwrap_or_default(),
            found: text(&obtained),
        }],
        DialError::Transport(errors) => {
            errors.into_iter().map(|(address, error)| unreachable_by(&address, error)).collect()
        }
        DialError::LocalPeerId { address } => {
            vec![DialFailure::Broken { address: show(&address), why: "that is this node itself".into() }]
        }
        // Another dial is in progress, or there is nothing to try: no address failed.
        _ => Vec::new(),
    }
}

fn unreachable_by(address: &Multiaddr, error: TransportError<std::io::Error>) -> DialFailure {
    let why = match error {
        TransportError::MultiaddrNotSupported(_) => "not an address of a QUIC port".to_string(),
        TransportError::Other(error) => deepest(&error),
    };
    DialFailure::Unreachable { address: show(address), why }
}

/// Returns the root cause, which is the most informative.
pub(crate) fn deepest(error: &dyn std::error::Error) -> String {
    let mut last = error;
    while let Some(source) = last.source() {
        last = source;
    }
    last.to_string()
}
