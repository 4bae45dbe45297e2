//! Opens the peer port before anything else runs, so that a port in use fails the startup.

use std::net::SocketAddr;
use std::time::Duration;

use tokio::runtime::Handle;
use tokio::sync::mpsc;
use vigil_gossip_libp2p::{Transport, TransportConfig, TransportError, TransportEvent};
use vigil_settings::Settings;

use crate::base::error::RunError;
use crate::crdt::open::Opened;

/// Idle time after which a link counts as dead.
const SILENCE: Duration = Duration::from_secs(15);
/// Timeout for opening the port.
const START: Duration = Duration::from_secs(5);

/// An open peer port.
pub(crate) struct Network {
    pub(crate) transport: Transport,
    pub(crate) events: mpsc::Receiver<TransportEvent>,
    /// The listen address, with the port actually bound.
    pub(crate) listen: SocketAddr,
    pub(crate) runtime: Handle,
}

/// Opens the peer port.
pub(crate) fn start(opened: &Opened, settings: &Settings, runtime: &Handle) -> Result<Network, RunError> {
    let _inside = runtime.enter();
    let (transport, mut events) = Transport::start(TransportConfig {
        listen: settings.listen,
        cluster: opened.identity.home.cluster,
        secret: opened.identity.key.to_bytes(),
        discovery: settings.peers.discovery,
        lane: settings.peers.pull_transport,
        bandwidth: settings.peers.bandwidth,
        silence: SILENCE,
    })?;
    let first = runtime.block_on(listening(&mut events)).ok_or_else(|| TransportError::Listen {
        address: settings.listen,
        why: "timed out waiting for the port to be bound".to_owned(),
    })?;
    // For 0.0.0.0 the transport names each interface, loopback first, where no other machine could reach this node.
    let mut listen = settings.listen;
    listen.set_port(first.port());
    Ok(Network { transport, events, listen, runtime: runtime.clone() })
}

/// Waits for the bound address, which is the transport's first event.
async fn listening(events: &mut mpsc::Receiver<TransportEvent>) -> Option<SocketAddr> {
    let first = async {
        loop {
            match events.recv().await? {
                TransportEvent::Listening { address, .. } => return Some(address),
                // There are no members yet, so other events are irrelevant.
                _ => continue,
            }
        }
    };
    tokio::time::timeout(START, first).await.ok().flatten()
}
