//! The registry of open links, shared by all senders.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use libp2p::swarm::ConnectionId;
use libp2p::{Multiaddr, PeerId};
use tokio::sync::{Notify, Semaphore};
use vigil_gossip::Link;
use vigil_model::NodeId;

use crate::address::show;
use crate::call::CallStream;
use crate::command::Proposal;
use crate::greeting::Hello;
use crate::lane::Meter;
use crate::limits::{CALLS_PER_LINK_MAX, CALLS_SERVED_PER_LINK_MAX, SERVINGS_PER_LINK_MAX};
use crate::lock::lock;
use crate::queue::SendQueue;
use crate::types::LinkInfo;

/// The shared state of one link.
pub(crate) struct OpenLink {
    pub(crate) link: Link,
    pub(crate) node: NodeId,
    pub(crate) peer: PeerId,
    pub(crate) connection: ConnectionId,
    pub(crate) address: Multiaddr,
    pub(crate) dialled: bool,
    /// Port of the peer's bulk lane; 0 if it has none.
    pub(crate) bulk_port: u16,
    reads_columns: bool,
    reads_summaries: bool,
    reads_groups: bool,
    /// Pull throughput of each lane.
    pub(crate) meter: Mutex<Meter>,
    pub(crate) queue: SendQueue,
    /// Limits the number of the peer's pulls that are served concurrently.
    pub(crate) servings: Arc<Semaphore>,
    /// Limits the number of open calls to the peer.
    pub(crate) calls_made: Arc<Semaphore>,
    /// The streams on which calls to the peer have succeeded.
    pub(crate) idle_call_streams: Mutex<Vec<CallStream>>,
    /// Limits the number of the peer's calls that are answered concurrently.
    pub(crate) calls_served: Arc<Semaphore>,
    /// Whether the shell has been notified that the link is open.
    pub(crate) reported: AtomicBool,
    pub(crate) sent: AtomicU64,
    pub(crate) received: AtomicU64,
}

impl OpenLink {
    pub(crate) fn new(link: Link, proposal: Proposal, hello: &Hello) -> Self {
        let Proposal { node, peer, connection, address, dialled } = proposal;
        OpenLink {
            link,
            node,
            peer,
            connection,
            address,
            dialled,
            bulk_port: hello.bulk_port,
            reads_columns: hello.reads_columns(),
            reads_summaries: hello.reads_summaries(),
            reads_groups: hello.reads_groups(),
            meter: Mutex::default(),
            queue: SendQueue::default(),
            servings: Arc::new(Semaphore::new(SERVINGS_PER_LINK_MAX)),
            calls_made: Arc::new(Semaphore::new(CALLS_PER_LINK_MAX)),
            idle_call_streams: Mutex::default(),
            calls_served: Arc::new(Semaphore::new(CALLS_SERVED_PER_LINK_MAX)),
            reported: AtomicBool::new(false),
            sent: AtomicU64::new(0),
            received: AtomicU64::new(0),
        }
    }

    pub(crate) fn info(&self) -> LinkInfo {
        LinkInfo {
            link: self.link,
            peer: self.node,
            path: show(&self.address),
            dialled: self.dialled,
            reads_columns: self.reads_columns,
            reads_summaries: self.reads_summaries,
            reads_groups: self.reads_groups,
        }
    }
}

#[derive(Default)]
struct Links {
    by_link: BTreeMap<Link, Arc<OpenLink>>,
    by_node: BTreeMap<NodeId, Link>,
    next: u64,
}

/// The open links.
#[derive(Default)]
pub(crate) struct Registry {
    links: Mutex<Links>,
    changed: Notify,
}

impl Registry {
    /// Allocates the next link id.
    pub(crate) fn next(&self) -> Link {
        let mut links = lock(&self.links);
        links.next += 1;
        Link(links.next)
    }

    /// Registers an open link as the current one to its peer.
    pub(crate) fn insert(&self, link: Arc<OpenLink>) {
        let mut links = lock(&self.links);
        links.by_node.insert(link.node, link.link);
        links.by_link.insert(link.link, link);
    }

    /// Records that the shell was notified of a link, and wakes the tasks waiting for that.
    pub(crate) fn mark_reported(&self, link: &OpenLink) {
        link.reported.store(true, Ordering::Release);
        self.changed.notify_waiters();
    }

    /// Unregisters a link.
    pub(crate) fn remove(&self, link: &OpenLink) {
        let mut links = lock(&self.links);
        links.by_link.remove(&link.link);
        if links.by_node.get(&link.node) == Some(&link.link) {
            links.by_node.remove(&link.node);
        }
    }

    pub(crate) fn get(&self, link: Link) -> Option<Arc<OpenLink>> {
        lock(&self.links).by_link.get(&link).cloned()
    }

    pub(crate) fn all(&self) -> Vec<Arc<OpenLink>> {
        lock(&self.links).by_link.values().cloned().collect()
    }

    pub(crate) fn reported_link_to(&self, node: &NodeId) -> Option<Arc<OpenLink>> {
        let links = lock(&self.links);
        let link = links.by_link.get(links.by_node.get(node)?)?;
        link.reported.load(Ordering::Acquire).then(|| link.clone())
    }

    /// Returns the link to a peer once the shell knows of it. Waits up to the timeout for one that is still opening,
    /// because streams of a connection can overtake each other.
    pub(crate) async fn link_to(&self, node: &NodeId, time_limit: Duration) -> Option<Arc<OpenLink>> {
        let found = async {
            loop {
                let changed = self.changed.notified();
                tokio::pin!(changed);
                changed.as_mut().enable();
                if let Some(link) = self.reported_link_to(node) {
                    return link;
                }
                changed.await;
            }
        };
        tokio::time::timeout(time_limit, found).await.ok()
    }
}
