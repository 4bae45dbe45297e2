//! Performs the effects of the replication state machine. Never blocks and never fails.

use std::collections::BTreeMap;
use std::sync::Arc;

use crossbeam_channel::Sender;
use tokio::sync::Semaphore;
use tracing::Instrument;
use vigil_crdt::control::Control;
use vigil_crdt::transfer::{BlockFrame, WireBody};
use vigil_crdt::{Layout, LogStore};
use vigil_gossip::{Event, GossipEffect, Link, Pull, PullId, ServeId};
use vigil_gossip_libp2p::{Serving, Transport};
use vigil_model::{BlockRef, BodyDigest, ClassSet, LogId, SignedHeader};
use vigil_settings::Compression;

use super::copies::Copies;
use super::framing::{Form, Framer, plain_body};
use super::pulls::PullReader;
use super::serve::{self, Answer};
use super::trace;
use crate::base::cluster::block_rate::BlockRate;
use crate::base::cluster::link_status::LinkTracker;
use crate::base::cluster::members::Members;
use crate::base::cluster::peer_snapshot::PeerTracker;
use crate::base::writing::message::CoreMessage;
use crate::crdt::wire;

/// Bodies up to this size are announced uncompressed: the transport compresses small frames with a dictionary, which
/// does better.
const PLAIN_BYTES_MAX: u32 = 4 * 1024;

/// Connects the replication state machine to the network.
pub(crate) struct Replicator {
    pub(crate) compression: Compression,
    pub(crate) transport: Transport,
    pub(crate) runtime: tokio::runtime::Handle,
    pub(crate) store: Arc<dyn LogStore>,
    pub(crate) core: Sender<CoreMessage>,
    pub(crate) tracker: Arc<LinkTracker>,
    pub(crate) copies: Arc<Copies>,
    pub(crate) members: Arc<Members>,
    pub(crate) capacity: Arc<Semaphore>,
    pub(crate) snapshots: Arc<PeerTracker>,
    pub(crate) block_rate: Arc<BlockRate>,
    /// Pulls from peers that the state machine has not decided on yet.
    pub(crate) pending_pulls: BTreeMap<ServeId, Box<Serving>>,
    pub(crate) last_serve: u64,
}

impl Replicator {
    /// Performs one effect. Returns an event if the result is known immediately.
    pub(crate) fn perform(&mut self, effect: GossipEffect) -> Option<Event> {
        trace::log_effect(&self.tracker, &effect);
        match effect {
            GossipEffect::Send { link, message } => self.send_message(link, &message.encode()),
            GossipEffect::Announce { links, log, seq, eager, bytes, flood } => {
                self.announce(&links, log, seq, eager, bytes);
                if flood {
                    self.flood(log, seq);
                }
            }
            GossipEffect::Pull { link, pull, request } => self.pull(link, pull, &request),
            GossipEffect::Serve { link, serve, request } => self.serve(link, serve, request),
            GossipEffect::Decline { serve, end } => self.decline(serve, end),
            GossipEffect::LookUp { log, seq } => {
                return Some(Event::Found { log, seq, header: self.header(log, seq).map(Box::new) });
            }
            GossipEffect::Held { peer, blocks, log, classes } => self.copies.held(peer, log, blocks, classes),
            GossipEffect::HangUp { link, why } => self.transport.hang_up(link, why),
            // Handled by the node itself.
            GossipEffect::Forked { .. } | GossipEffect::ClonedNode { .. } => {}
        }
        None
    }

    /// Publishes a new snapshot of the control records.
    pub(crate) fn control_changed(&self, control: &Control) {
        self.members.update(control);
    }

    /// Updates which peers may connect, and their addresses, from the published snapshot.
    pub(crate) fn update_contacts(&self) {
        self.tracker.set_restricted(self.members.snapshot().restricted().map(|(node, _)| *node).collect());
        self.transport.set_members(self.members.contacts());
    }

    /// Registers a peer's pull stream and returns the event on which the state machine decides.
    pub(crate) fn register_pull(&mut self, pull: Pull, serving: Box<Serving>) -> Event {
        self.last_serve += 1;
        let link = serving.link();
        let serve = ServeId(self.last_serve);
        self.pending_pulls.insert(serve, serving);
        Event::PullRequest { link, serve, pull }
    }

    fn send_message(&self, link: Link, bytes: &[u8]) {
        let counted = u32::try_from(bytes.len()).expect("a message is below its limit");
        // A closed link is reported by its own event.
        self.transport.send(link, wire::MESSAGE, bytes, counted);
    }

    /// Returns the form of blocks for a link: that of `compression`, if the peer reads it.
    fn form(&self, link: Link, compression: Compression) -> Form {
        match compression {
            Compression::Best if self.tracker.reads_groups(link) => Form::Grouped,
            Compression::Best | Compression::Fast => Form::Stored(self.tracker.layout(link)),
        }
    }

    /// `counted` is the size that the state machine accounted for.
    fn announce(&self, links: &[Link], log: LogId, seq: u64, eager: ClassSet, counted: u32) {
        // A history takes memory at both ends, which is wasted on a peer that gets no events, such as another edge node.
        let has_data = !eager.without(ClassSet::ALWAYS).is_empty();
        let compression = if has_data { self.compression } else { Compression::Fast };
        for form in Form::ALL {
            let links: Vec<Link> = links.iter().copied().filter(|link| self.form(*link, compression) == form).collect();
            if links.is_empty() {
                continue;
            }
            let Some(block) = self.announcement(log, seq, eager, form) else {
                return tracing::warn!(%log, seq, "a block cannot be announced: it is not readable");
            };
            let mut framer = Framer::new(&*self.store, form);
            for frame in framer.push(block).into_iter().chain(framer.flush()) {
                for link in &links {
                    self.transport.send_tagged(*link, frame.clone(), counted);
                }
            }
        }
    }

    /// Floods a header to all members. It is only a hint, so failure is harmless.
    fn flood(&self, log: LogId, seq: u64) {
        let header = self.announcement(log, seq, ClassSet::NONE, Form::Stored(Layout::Frames));
        for frame in header.iter() {
            self.transport.publish(frame.encode());
        }
    }

    fn announcement(&self, log: LogId, seq: u64, eager: ClassSet, form: Form) -> Option<BlockFrame> {
        let header = self.header(log, seq)?;
        let at = BlockRef { log: self.store.log_number(&log)?, seq };
        let mut bodies = Vec::new();
        for digest in header.header.bodies.iter().filter(|body| eager.has(body.class)) {
            bodies.push((digest.class, self.wire_body(at, digest, form)?));
        }
        Some(BlockFrame::block(header, bodies))
    }

    fn wire_body(&self, at: BlockRef, digest: &BodyDigest, form: Form) -> Option<WireBody> {
        if digest.raw_len <= PLAIN_BYTES_MAX
            && let Some(body) = plain_body(&*self.store, at, digest.class)
        {
            return Some(body);
        }
        form.body(&*self.store, at, digest.class)
    }

    fn header(&self, log: LogId, seq: u64) -> Option<SignedHeader> {
        let log = self.store.log_number(&log)?;
        self.store.header(BlockRef { log, seq }).ok().flatten()
    }

    fn pull(&self, link: Link, pull: PullId, request: &Pull) {
        let Some(peer) = self.tracker.peer(link) else { return };
        let bytes = postcard::to_vec(request).expect("a pull is plain data");
        let capacity = self.capacity.clone();
        let core = self.core.clone();
        let transport = self.transport.clone();
        let reading = PullReader { link, peer, pull, from: request.from, capacity, core };
        let Pull { log, from, until, part, .. } = request;
        let span = tracing::debug_span!("pull", %peer, %log, from, until, ?part);
        let pulling = async move {
            tracing::debug!("asking a peer for blocks");
            let reader = transport.pull(link, &bytes).await;
            let reader = reader.inspect_err(|error| tracing::debug!(%error, "cannot open the stream of a pull"));
            reading.run(reader.ok()).await;
        };
        self.runtime.spawn(pulling.instrument(span));
    }

    fn serve(&mut self, link: Link, serve: ServeId, request: Pull) {
        let Some(serving) = self.pending_pulls.remove(&serve) else { return };
        // Most older bodies are in packs, so they have to be encoded again anyway.
        let compression = if request.is_catching_up() { Compression::Best } else { self.compression };
        let form = self.form(link, compression);
        let reads_summaries = self.tracker.reads_summaries(link);
        let answer =
            Answer { link, serve, request, form, reads_summaries, store: self.store.clone(), core: self.core.clone() };
        self.runtime.spawn(answer.send(*serving));
    }

    fn decline(&mut self, serve: ServeId, end: vigil_gossip::End) {
        let Some(serving) = self.pending_pulls.remove(&serve) else { return };
        self.runtime.spawn(async move { serve::finish(*serving, &wire::end(0, end)).await });
    }
}
