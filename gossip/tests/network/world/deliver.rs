//! Simulates the network and disks: performs effects, delivers parcels and makes blocks durable.

use vigil_gossip::{Config, End, Event, Fault, GossipEffect, Link, Message, Part, Pull, PullId, ServeId};
use vigil_model::{ClassSet, Hash, LogId, NodeId};

use super::{Due, LOGS, Lie, Machine, Parcel, World, epoch, node};
use crate::store::{Block, block, bytes, classes};

impl World {
    pub(super) fn perform(&mut self, at: usize, effect: GossipEffect) {
        match effect {
            GossipEffect::Send { link, message } => {
                let size = message.size();
                assert_eq!(Message::decode(&message.encode()).as_ref(), Ok(&message), "what is sent is understood");
                self.traffic.messages += 1;
                self.traffic.message_bytes += u64::from(size);
                self.post(at, link, Parcel::Message(message), size);
            }
            GossipEffect::Announce { links, log, seq, eager, bytes: counted, flood: _ } => {
                let block = self.machines[at].store.get(&log, seq).expect("announced blocks are durable").clone();
                for link in links {
                    self.traffic.announced_bytes += u64::from(bytes(&block, eager));
                    self.post(at, link, Parcel::Announced(block.clone(), eager), counted);
                }
            }
            GossipEffect::Pull { link, pull, request } => {
                self.first_pull.get_or_insert(self.now);
                self.traffic.pulls += 1;
                self.post(at, link, Parcel::PullRequest(pull, request), 0);
            }
            GossipEffect::Serve { link, serve, request } => self.serve(at, link, serve, &request),
            GossipEffect::Decline { serve, end } => {
                let (link, pull) = self.machines[at].serving.remove(&serve).expect("asked before");
                self.post(at, link, Parcel::Ended(pull, 0, end), 0);
            }
            GossipEffect::LookUp { log, seq } => self.after(1, Due::Found { at, log, seq }),
            GossipEffect::Forked { ours, theirs, .. } => {
                assert_eq!((ours.header.log, ours.header.seq), (theirs.header.log, theirs.header.seq));
                assert_ne!(ours.hash, theirs.hash);
                let log = ours.header.log;
                let seq = ours.header.seq;
                self.machines[at].forks.push((log, seq));
                if self.spread_forks {
                    self.after(2 * self.latency, Due::Frozen { log, seq });
                }
            }
            GossipEffect::Held { peer, blocks, log, .. } => {
                let before = self.machines[at].copies.insert((peer, log), blocks);
                assert!(before.unwrap_or(0) < blocks, "copies rise");
            }
            GossipEffect::ClonedNode { .. } => self.machines[at].clones_detected += 1,
            GossipEffect::HangUp { link, why } => {
                self.machines[at].hung_up.push(why);
                self.after(0, Due::Closed { at, link });
                if let Some((to, other)) = self.machines[at].links.get(&link).copied() {
                    self.after(self.latency, Due::Closed { at: to, link: other });
                }
            }
        }
    }

    fn serve(&mut self, at: usize, link: Link, serve: ServeId, request: &Pull) {
        let Some((_, pull)) = self.machines[at].serving.get(&serve).copied() else { return };
        if let Some(lie) = self.machines[at].lie {
            return self.lie(at, link, pull, request, lie);
        }
        let mut sent = 0;
        let mut next = request.from;
        let mut end = End::Done;
        while next < request.until {
            let Some(block) = self.machines[at].store.get(&request.log, next).cloned() else {
                end = End::NotHeld;
                break;
            };
            let held = &self.machines[at].store.0[&request.log].bodies;
            let came = request.classes.iter().filter(|class| held.contains(&(*class, next))).collect();
            sent += bytes(&block, came);
            self.post(at, link, Parcel::Piece(block, came, request.part), 0);
            next += 1;
            if sent >= request.bytes && next < request.until {
                end = End::Credit;
                break;
            }
        }
        self.traffic.pulled_bytes += u64::from(sent);
        self.post(at, link, Parcel::Ended(pull, next, end), 0);
        self.after(1, Due::Served { at, link, serve });
    }

    fn lie(&mut self, at: usize, link: Link, pull: PullId, request: &Pull, lie: Lie) {
        if lie == Lie::Garbage && request.part == Part::Blocks {
            let made = block(request.log, request.from, Hash::of("nothing", &[]), LOGS, 10, 666);
            self.post(at, link, Parcel::Piece(made, LOGS, Part::Blocks), 0);
        }
        if lie != Lie::Silent {
            self.post(at, link, Parcel::Ended(pull, request.from, End::NotHeld), 0);
        }
    }

    /// Kills a process, losing its pending writes, and restarts it in a new epoch.
    pub(crate) fn restart(&mut self, at: usize) {
        self.isolate(at);
        self.due.retain(|_, due| !due.is_of(at));
        let me = self.machines[at].me;
        let interest = self.machines[at].interest.clone();
        self.links += 1;
        let log = LogId { node: me, epoch: epoch(self.links + 10) };
        let config = Config { interest, ..Config::new(self.links, log) };
        let before = std::mem::replace(&mut self.machines[at], Machine::new(config, self.now));
        self.machines[at].store = before.store;
        self.machines[at].previous = Some(before.log);
        let authors = (0..self.machines.len()).map(node).collect();
        self.feed(at, Event::Authors(authors));
        let views: Vec<_> = self.machines[at].store.0.iter().map(|(log, model)| (*log, model.view())).collect();
        for (log, view) in views {
            self.feed(at, Event::Log { log, view, newest_bytes: 0, from: None });
        }
    }

    pub(crate) fn isolate(&mut self, at: usize) {
        let others: Vec<usize> = self.machines[at].links.values().map(|(other, _)| *other).collect();
        others.into_iter().for_each(|other| self.cut(at, other));
    }

    pub(super) fn happen(&mut self, due: Due) {
        match due {
            Due::Arrives { to, link, parcel } if self.machines[to].links.contains_key(&link) => {
                self.arrive(to, link, parcel);
            }
            Due::Arrives { .. } => {}
            Due::Left { at, link, bytes } => self.feed(at, Event::Sent { link, bytes }),
            Due::Durable { at, block, came, from, backfill } => self.durable(at, &block, came, from, backfill),
            Due::Found { at, log, seq } => {
                let machine = &self.machines[at];
                let block = machine.store.get(&log, seq).filter(|_| !machine.pruned.contains(&seq));
                let header = block.map(|block| Box::new((**block).clone()));
                self.feed(at, Event::Found { log, seq, header });
            }
            Due::Served { at, link, serve } => {
                self.machines[at].serving.remove(&serve);
                self.feed(at, Event::Served { link, serve, bytes: 0 });
            }
            Due::Closed { at, link } => self.close(at, link),
            Due::Frozen { log, seq } => self.freeze(log, seq),
        }
    }

    fn arrive(&mut self, to: usize, link: Link, parcel: Parcel) {
        match parcel {
            Parcel::Message(message) => self.feed(to, Event::Message { link, message }),
            Parcel::PullRequest(pull, request) => {
                self.serves += 1;
                let serve = ServeId(self.serves);
                self.machines[to].serving.insert(serve, (link, pull));
                self.feed(to, Event::PullRequest { link, serve, pull: request });
            }
            Parcel::Ended(pull, next, end) => self.feed(to, Event::PullEnded { link, pull, next, end }),
            Parcel::Announced(block, came) => {
                let follows = self.machines[to].interest.follows(&self.machines[to].me, &block.header.log.node);
                let whole = classes(&block).common(follows).without(came).is_empty();
                let taken = whole && self.machines[to].next(&block);
                let log = block.header.log;
                let seq = block.header.seq;
                let hash = block.hash;
                self.feed(to, Event::Announced { link, log, seq, hash, taken });
                if taken {
                    self.commit(to, link, block, came, Part::Blocks);
                }
            }
            Parcel::Piece(block, came, part) => self.commit(to, link, block, came, part),
        }
    }

    /// Checks and writes a received block, as a node would.
    fn commit(&mut self, at: usize, link: Link, block: Block, came: ClassSet, part: Part) {
        let from = self.machines[self.machines[at].links[&link].0].me;
        let log = block.header.log;
        let seq = block.header.seq;
        if part == Part::Bodies {
            return self.write_down(at, block, came, from, true);
        }
        let machine = &mut self.machines[at];
        if machine.next(&block) {
            machine.arriving.insert(log, (seq + 1, block.hash));
            return self.write_down(at, block, came, from, false);
        }
        let (blocks, _) = machine.reached(&log);
        machine.duplicates += 1;
        if seq == blocks {
            self.feed(at, Event::Refused { link, fault: Fault::Chain, at: Some((log, seq)) });
        }
    }

    fn write_down(&mut self, at: usize, block: Block, came: ClassSet, from: NodeId, backfill: bool) {
        let done = (self.now + self.disk).max(self.machines[at].disk_busy + self.between_writes);
        self.machines[at].disk_busy = done;
        self.after(done - self.now, Due::Durable { at, block, came, from, backfill });
    }

    fn durable(&mut self, at: usize, block: &Block, came: ClassSet, from: NodeId, backfill: bool) {
        let log = block.header.log;
        let model = self.machines[at].store.0.entry(log).or_default();
        match backfill {
            true => model.backfill(block, came),
            false => model.push(block, came),
        }
        let view = model.view();
        let done = model.blocks.len() as u64;
        if self.machines[at].arriving.get(&log).is_some_and(|(blocks, _)| *blocks <= done) {
            self.machines[at].arriving.remove(&log);
        }
        let newest_bytes = bytes(block, came);
        self.feed(at, Event::Log { log, view, newest_bytes, from: Some(from) });
        if !self.ends.is_empty() {
            self.close_logs(at, log.node);
        }
    }
}
