//! The simulated transport: dials members, delivers frames and serves ranges under the virtual clock.

use vigil_gossip::{End, Event as Gossip, Fault, GossipEffect, Link, Message, Pull, PullId, ServeId};
use vigil_model::{ClassSet, LogId, NodeId};
use vigil_node::{Input, Offer, OfferId};

use crate::checkers::CheckResult;
use crate::cluster::Cluster;
use crate::cluster::event::{Condition, Event, ProcessId};
use crate::cluster::net::{ConnId, Packet, Stream};
use crate::cluster::wire::{self, Incoming};
use crate::mutants::Mutant;

impl Cluster<'_> {
    /// Dials the members without a link, and schedules the next round.
    pub(crate) fn dial(&mut self, who: ProcessId) {
        let wait = self.random.within(self.rates.dial_ms.clone());
        if !self.has(Mutant::OneCall) {
            self.after_ms(wait, Event::Dial(who));
        }
        for site in 0..self.sites.len() {
            if let Some(peer) = self.sites[site].who()
                && self.wants(who.site, site)
            {
                self.call(who, peer);
            }
        }
    }

    /// Whether a site dials another: it knows it as a member and has no link to it.
    fn wants(&self, site: usize, other: usize) -> bool {
        let Some(process) = &self.sites[site].process else { return false };
        let target = &self.sites[other];
        let known = self.lets_in(site, other);
        known && site != other && !process.peers.values().any(|peer| *peer == target.node)
    }

    /// Whether a site accepts another as a member.
    fn lets_in(&self, site: usize, other: usize) -> bool {
        let target = &self.sites[other];
        let members = self.sites[site].process.as_ref().map(|process| &process.members);
        let known = members.is_some_and(|members| members.contains(&target.node));
        known && self.sites[site].node != target.node && self.sites[site].talks_to(other) && target.talks_to(site)
    }

    /// Starts to connect, if packets pass in both directions.
    pub(crate) fn call(&mut self, who: ProcessId, peer: ProcessId) {
        let open = self.net.passes(who.site, peer.site) && self.net.passes(peer.site, who.site);
        if open {
            let travel_us: u64 = (0..3).map(|_| self.random.within(self.net.weather.latency_us.clone())).sum();
            self.after_us(travel_us, Event::Opened(who, peer));
        }
    }

    /// Completes the handshake if both processes still run, accept each other and have no link yet.
    pub(crate) fn opened(&mut self, who: ProcessId, peer: ProcessId, double: bool) -> CheckResult {
        let run = self.runs(who) && self.runs(peer);
        let open = self.net.passes(who.site, peer.site) && self.net.passes(peer.site, who.site);
        let welcome = run && self.lets_in(who.site, peer.site) && self.lets_in(peer.site, who.site);
        if !run || !open || !welcome || (!double && self.net.linked(who, peer)) {
            return Ok(());
        }
        self.stats.connections += 1;
        let (id, links) = self.net.open(who, peer);
        for (side, who) in [who, peer].into_iter().enumerate() {
            self.connected(id, side, who, links[side])?;
        }
        Ok(())
    }

    /// Notifies one end of a new connection. It replaces any older one to the same peer, whose loss is reported either
    /// before or after.
    fn connected(&mut self, id: ConnId, side: usize, who: ProcessId, link: Link) -> CheckResult {
        let Some(other) = self.net.end(id, 1 - side).map(|end| self.sites[end.who.site].node) else { return Ok(()) };
        let Some(process) = self.process(who) else { return Ok(()) };
        let before: Vec<Link> =
            process.peers.iter().filter(|(_, peer)| **peer == other).map(|(link, _)| *link).collect();
        process.peers.insert(link, other);
        let late = self.random.chance(50);
        if !late {
            self.replaced(who, &before)?;
        }
        self.feed(who, Input::Gossip(Gossip::Connected { link, peer: other }))?;
        if late { self.replaced(who, &before) } else { Ok(()) }
    }

    fn replaced(&mut self, who: ProcessId, links: &[Link]) -> CheckResult {
        for link in links {
            if let Some((id, side)) = self.net.find(who, *link) {
                self.lost(id, side)?;
            }
        }
        Ok(())
    }

    /// Closes one end of the connection. The other end notices after a delay.
    pub(crate) fn lost(&mut self, id: ConnId, side: usize) -> CheckResult {
        let Some(end) = self.net.give_up(id, side) else { return Ok(()) };
        let wait = self.random.within(self.rates.notice_ms.clone());
        self.after_ms(wait, Event::Lost(id, 1 - side));
        let Some(process) = self.process(end.who) else { return Ok(()) };
        process.peers.remove(&end.link);
        process.pulls.retain(|(link, _), _| *link != end.link);
        process.serves.retain(|_, (link, _)| *link != end.link);
        self.feed(end.who, Input::Gossip(Gossip::Disconnected { link: end.link }))
    }

    /// Breaks a connection: everything in flight is lost, and both ends notice after a delay.
    pub(crate) fn break_connection(&mut self, id: ConnId) {
        self.stats.broken += 1;
        self.net.break_off(id);
        for side in 0..2 {
            let wait = self.random.within(self.rates.notice_ms.clone());
            self.after_ms(wait, Event::Lost(id, side));
        }
    }

    pub(crate) fn silent(&mut self, id: ConnId) {
        if self.net.is_silent(id) {
            self.break_connection(id);
        }
    }

    /// Reports to the state machine that bytes it counted have been sent.
    pub(crate) fn left(&mut self, id: ConnId, side: usize, bytes: u32) -> CheckResult {
        let Some(end) = self.net.end(id, side) else { return Ok(()) };
        self.feed(end.who, Input::Gossip(Gossip::Sent { link: end.link, bytes }))
    }

    pub(crate) fn arrive(&mut self, id: ConnId, side: usize, stream: Stream) -> CheckResult {
        let Some((end, packet)) = self.net.arrive(id, side, stream, self.now_ns, &mut self.heap) else { return Ok(()) };
        let Some((tag, payload)) = packet.bytes.split_first() else { return Ok(()) };
        if *tag == wire::TAG_BLOCK
            && let Some(seen) = self.bodies_seen.get_mut(&end.who.site)
            && let Ok(block) = Incoming::read(payload)
        {
            seen.extend(block.classes().iter().map(|class| (block.log.node, class)));
        }
        match (stream, *tag) {
            (Stream::Range(asker, number), wire::TAG_MESSAGE) if asker == side => {
                self.on_pull_request(end.who, end.link, number, payload)
            }
            (Stream::Sync, wire::TAG_MESSAGE) => self.message(end.who, end.link, payload),
            (Stream::Sync, wire::TAG_BLOCK) => self.offered(end.who, end.link, None, payload),
            (Stream::Range(_, number), wire::TAG_BLOCK) => {
                let process = self.process(end.who);
                let pull = process.and_then(|process| process.pulls.get(&(end.link, number)).copied());
                if pull.is_some() { self.offered(end.who, end.link, pull, payload) } else { Ok(()) }
            }
            (Stream::Range(_, number), wire::TAG_END) => self.pull_ended(end.who, end.link, number, payload),
            _ => self.refused_frame(end.who, end.link),
        }
    }

    fn refused_frame(&mut self, who: ProcessId, link: Link) -> CheckResult {
        self.stats.malformed += 1;
        self.feed(who, Input::Gossip(Gossip::Refused { link, fault: Fault::Malformed, at: None }))
    }

    fn message(&mut self, who: ProcessId, link: Link, payload: &[u8]) -> CheckResult {
        match Message::decode(payload) {
            Ok(message) => self.feed(who, Input::Gossip(Gossip::Message { link, message })),
            Err(_) => self.refused_frame(who, link),
        }
    }

    /// Handles a peer's block: the shell keeps the bytes and notifies the state machine.
    fn offered(&mut self, who: ProcessId, link: Link, pull: Option<PullId>, payload: &[u8]) -> CheckResult {
        let Ok(incoming) = Incoming::read(payload) else { return self.refused_frame(who, link) };
        let Some(process) = self.process(who) else { return Ok(()) };
        let Some(peer) = process.peers.get(&link).copied() else { return Ok(()) };
        let id = OfferId(process.next_number());
        let offer = Offer {
            id,
            link,
            peer,
            pull,
            imported: false,
            log: incoming.log,
            seq: incoming.seq,
            header: incoming.hash(),
            waived: None,
            classes: incoming.classes(),
            listed: incoming.listed(),
            bytes: incoming.body_bytes(),
        };
        process.offered(id, incoming);
        self.stats.offers += 1;
        self.feed(who, Input::Offered(offer))
    }

    pub(super) fn on_pull_request(&mut self, who: ProcessId, link: Link, number: u64, payload: &[u8]) -> CheckResult {
        let Ok(pull) = postcard::from_bytes::<Pull>(payload) else { return self.refused_frame(who, link) };
        let Some(process) = self.process(who) else { return Ok(()) };
        let serve = ServeId(process.next_number());
        process.serves.insert(serve, (link, number));
        self.feed(who, Input::Gossip(Gossip::PullRequest { link, serve, pull }))
    }

    fn pull_ended(&mut self, who: ProcessId, link: Link, number: u64, payload: &[u8]) -> CheckResult {
        let Some(process) = self.process(who) else { return Ok(()) };
        let Some(pull) = process.pulls.remove(&(link, number)) else { return Ok(()) };
        let Some((next, end)) = wire::read_end(payload) else { return self.refused_frame(who, link) };
        self.feed(who, Input::Gossip(Gossip::PullEnded { link, pull, next, end }))
    }

    /// Performs an effect of the replication state machine.
    pub(crate) fn effect(&mut self, who: ProcessId, effect: GossipEffect) -> CheckResult {
        if self.listening {
            self.overhear(who, &effect);
        }
        match effect {
            GossipEffect::Send { link, message } => {
                let mut bytes = vec![wire::TAG_MESSAGE];
                bytes.extend(message.encode());
                let counted = bytes.len() as u32 - 1;
                self.stats.messages += 1;
                self.put(who, link, Stream::Sync, Packet { bytes, counted, last: false });
            }
            GossipEffect::Announce { links, log, seq, eager, bytes, flood: _ } => {
                self.announce(who, &links, &log, seq, eager, bytes)
            }
            GossipEffect::Pull { link, pull, request } => {
                self.check_wanted(who, &request)?;
                self.pull(who, link, pull, &request);
            }
            GossipEffect::Serve { link, serve, request } => return self.serve(who, link, serve, &request),
            GossipEffect::Decline { serve, end } => self.finish_serve(who, serve, 0, end),
            GossipEffect::LookUp { log, seq } => return self.look_up(who, log, seq),
            GossipEffect::Held { peer, blocks, log, classes } => return self.held(who, peer, &log, blocks, classes),
            GossipEffect::HangUp { link, why } => {
                trace_line!(self, "{} hangs up on link {}: {why:?}", self.sites[who.site].name, link.0);
                if let Some((id, side)) = self.net.find(who, link) {
                    self.stats.hang_ups += 1;
                    return self.lost(id, side);
                }
            }
            // The node handles these itself: it writes a proof, or the process is fenced.
            GossipEffect::Forked { .. } | GossipEffect::ClonedNode { .. } => {}
        }
        Ok(())
    }

    fn announce(&mut self, who: ProcessId, links: &[Link], log: &LogId, seq: u64, eager: ClassSet, counted: u32) {
        let Some(process) = self.process(who) else { return };
        let Some(bytes) = wire::announcement(&process.store, log, seq, eager) else {
            // A block that cannot be read is not announced, but its bytes are reported as sent.
            links.iter().for_each(|link| self.put(who, *link, Stream::Sync, Packet::nothing(counted)));
            return;
        };
        self.stats.announced += links.len() as u64;
        for link in links {
            self.put(who, *link, Stream::Sync, Packet { bytes: bytes.clone(), counted, last: false });
        }
    }

    fn pull(&mut self, who: ProcessId, link: Link, pull: PullId, request: &Pull) {
        let Some((_, side)) = self.net.find(who, link) else { return };
        let Some(process) = self.process(who) else { return };
        let number = process.next_number();
        process.pulls.insert((link, number), pull);
        self.stats.pulls += 1;
        let mut bytes = vec![wire::TAG_MESSAGE];
        bytes.extend(postcard::to_vec(request).expect("plain data"));
        self.put(who, link, Stream::Range(side, number), Packet { bytes, counted: 0, last: true });
    }

    fn serve(&mut self, who: ProcessId, link: Link, serve: ServeId, request: &Pull) -> CheckResult {
        let holes = self.has(Mutant::Holes);
        let Some(process) = self.process(who) else { return Ok(()) };
        let Some((_, number)) = process.serves.get(&serve).copied() else { return Ok(()) };
        let (frames, next, end) = wire::answer(&process.store, request, holes);
        let sent: u64 = frames.iter().map(|frame| frame.len() as u64).sum();
        let Some((_, side)) = self.net.find(who, link) else { return Ok(()) };
        self.stats.served += frames.len() as u64;
        for bytes in frames {
            self.put(who, link, Stream::Range(1 - side, number), Packet { bytes, counted: 0, last: false });
        }
        self.finish_serve(who, serve, next, end);
        self.feed(who, Input::Gossip(Gossip::Served { link, serve, bytes: sent }))
    }

    fn finish_serve(&mut self, who: ProcessId, serve: ServeId, next: u64, end: End) {
        let Some((link, number)) = self.process(who).and_then(|process| process.serves.remove(&serve)) else { return };
        let Some((_, side)) = self.net.find(who, link) else { return };
        let packet = Packet { bytes: wire::end(next, end), counted: 0, last: true };
        self.put(who, link, Stream::Range(1 - side, number), packet);
    }

    fn look_up(&mut self, who: ProcessId, log: LogId, seq: u64) -> CheckResult {
        let Some(process) = self.process(who) else { return Ok(()) };
        let header = wire::stored(&process.store, &log, seq).map(Box::new);
        self.feed(who, Input::Gossip(Gossip::Found { log, seq, header }))
    }

    fn held(&mut self, who: ProcessId, peer: NodeId, log: &LogId, blocks: u64, classes: ClassSet) -> CheckResult {
        self.check_held(who, peer, log, blocks, classes)?;
        if let Some(process) = self.process(who) {
            let copies = process.copies.entry(peer).or_default();
            *copies = blocks.max(*copies);
        }
        Ok(())
    }

    /// Sends bytes on a link. A noisy sender occasionally corrupts a block.
    fn put(&mut self, who: ProcessId, link: Link, stream: Stream, mut packet: Packet) {
        let Some(at) = self.net.find(who, link) else { return };
        let block = packet.bytes.first() == Some(&wire::TAG_BLOCK);
        if block && self.sites[who.site].is(Condition::Noisy) && self.random.chance(30) {
            self.stats.noise += 1;
            if self.random.chance(50) {
                packet.bytes = wire::forged(&packet.bytes);
                return self.net.send(at, stream, packet, self.now_ns, &mut self.random, &mut self.heap);
            }
            let bit = self.random.below((packet.bytes.len() as u64 - 1) * 8) + 8;
            packet.bytes[(bit / 8) as usize] ^= 1 << (bit % 8);
        }
        self.net.send(at, stream, packet, self.now_ns, &mut self.random, &mut self.heap);
    }
}
