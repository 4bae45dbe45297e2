//! The pipeline of sealed or received blocks on their way to disk: prepared in any order, released strictly by ticket.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Bound;

use vigil_crdt::control::Entry;
use vigil_model::{BodyDigest, SignedHeader};

use crate::input::{Checked, Offer, Ticket};
use crate::logs::Placement;
use crate::seal::Part;

/// Bytes charged for a peer's block in addition to its bodies, for its header and bookkeeping.
const OFFER_BYTES: u64 = 1_024;

/// The work that a ticket stands for.
#[derive(Debug)]
pub(crate) enum Work {
    /// Submissions sealed on this node.
    Own(Vec<Part>),
    /// A peer's block, or only bodies for a backfill.
    Peer { offer: Offer, backfill: bool },
}

/// A block's progress through the pipeline.
#[derive(Debug)]
enum Stage {
    Working,
    Hashed(Vec<BodyDigest>),
    Checked(Box<SignedHeader>),
    Writing(Box<Placement>),
}

/// A block that is not settled.
#[derive(Debug)]
struct Block {
    work: Work,
    stage: Stage,
    control: Vec<Entry>,
}

/// A prepared block that is next in ticket order.
#[derive(Debug)]
pub(crate) enum Ready<'a> {
    Own(&'a [Part], &'a [BodyDigest]),
    Peer(&'a Offer, bool, &'a SignedHeader),
}

/// A block that the writer wrote.
#[derive(Debug)]
pub(crate) struct Settled {
    pub(crate) work: Work,
    pub(crate) place: Placement,
}

/// A block that the writer wrote, but that may not have reached the disk.
#[derive(Debug)]
pub(crate) struct Written {
    ticket: Ticket,
    pub(crate) place: Box<Placement>,
    pub(crate) control: Vec<Entry>,
}

/// All blocks in flight, by ticket.
#[derive(Debug, Default)]
pub(crate) struct Pipeline {
    last: Ticket,
    /// The last ticket handed to the writer; all earlier ones were handed over too, or dropped.
    released: Ticket,
    blocks: BTreeMap<Ticket, Block>,
    /// Written but not synced, in order.
    unsynced: VecDeque<Written>,
    peer_blocks: usize,
    peer_bytes: u64,
}

impl Pipeline {
    /// Returns the number of our own blocks not yet written.
    pub(crate) fn own_blocks(&self) -> usize {
        self.blocks.len() - self.peer_blocks
    }

    /// Returns the number of peers' blocks not yet written.
    pub(crate) fn peer_blocks(&self) -> usize {
        self.peer_blocks
    }

    /// Returns the bytes of peers' unwritten blocks, including headers.
    pub(crate) fn peer_bytes(&self) -> u64 {
        self.peer_bytes
    }

    /// Returns the number of blocks written but not synced.
    pub(crate) fn unsynced(&self) -> usize {
        self.unsynced.len()
    }

    /// Whether everything that entered is durable, withdrawn or dropped.
    pub(crate) fn is_empty(&self) -> bool {
        self.blocks.is_empty() && self.unsynced.is_empty()
    }

    /// Adds a block and returns its new ticket.
    pub(crate) fn enter(&mut self, work: Work) -> Ticket {
        match &work {
            Work::Own(parts) => assert!(!parts.is_empty(), "an empty block is never sealed"),
            Work::Peer { offer, .. } => {
                self.peer_blocks += 1;
                self.peer_bytes += cost(offer);
            }
        }
        self.last = Ticket(self.last.0 + 1);
        self.blocks.insert(self.last, Block { work, stage: Stage::Working, control: Vec::new() });
        self.last
    }

    /// Records that a worker hashed a block. Withdrawn tickets are ignored.
    pub(crate) fn hashed(&mut self, ticket: Ticket, bodies: Vec<BodyDigest>, control: Vec<Entry>) {
        let Some(block) = self.working(ticket) else { return };
        let Work::Own(parts) = &block.work else { panic!("{ticket:?} is to be checked, not hashed") };
        assert_bodies(parts, &bodies);
        block.stage = Stage::Hashed(bodies);
        block.control = control;
    }

    /// Records a successful check; see [`Pipeline::hashed`]. A block proceeds without the bodies that cannot be stored
    /// yet, since later blocks may explain their missing records. Returns false for a backfill with such bodies, which
    /// must be rejected.
    pub(crate) fn checked(&mut self, ticket: Ticket, checked: Checked) -> bool {
        let Some(block) = self.working(ticket) else { return true };
        let Work::Peer { offer, backfill } = &mut block.work else { panic!("{ticket:?} is to be hashed, not checked") };
        let header = &checked.header.header;
        assert_eq!((header.log, header.seq), (offer.log, offer.seq), "the header is that of the offer");
        if *backfill && !offer.classes.without(checked.brought).is_empty() {
            return false;
        }
        offer.classes = offer.classes.common(checked.brought);
        block.stage = Stage::Checked(checked.header);
        block.control = checked.control;
        true
    }

    /// Returns the offer of a peer's block.
    pub(crate) fn offer_of(&self, ticket: Ticket) -> Option<&Offer> {
        let Work::Peer { offer, .. } = &self.blocks.get(&ticket)?.work else { return None };
        Some(offer)
    }

    fn working(&mut self, ticket: Ticket) -> Option<&mut Block> {
        assert!(ticket <= self.last, "only a ticket that was given out is worked on");
        let block = self.blocks.get_mut(&ticket)?;
        assert!(matches!(block.stage, Stage::Working), "a block is prepared once");
        Some(block)
    }

    /// Returns the next block to be assigned a position, if it is prepared and all earlier ones have theirs.
    pub(crate) fn next_ready(&self) -> Option<(Ticket, Ready<'_>)> {
        let (ticket, block) = self.blocks.range((Bound::Excluded(self.released), Bound::Unbounded)).next()?;
        let ready = match (&block.work, &block.stage) {
            (Work::Own(parts), Stage::Hashed(bodies)) => Ready::Own(parts, bodies),
            (Work::Peer { offer, backfill }, Stage::Checked(header)) => Ready::Peer(offer, *backfill, header),
            (_, Stage::Working) => return None,
            (work, stage) => panic!("{ticket:?} is {work:?} in {stage:?}, though {:?} is released", self.released),
        };
        Some((*ticket, ready))
    }

    /// Returns the last ticket that was given out.
    pub(crate) fn last(&self) -> Ticket {
        self.last
    }

    /// Returns the last ticket handed to the writer.
    pub(crate) fn released(&self) -> Ticket {
        self.released
    }

    /// Whether every block up to a released ticket is durable or was withdrawn.
    pub(crate) fn is_durable(&self, ticket: Ticket) -> bool {
        let writing = self.blocks.first_key_value().is_some_and(|(first, _)| *first <= ticket);
        !writing && self.unsynced.front().is_none_or(|block| block.ticket > ticket)
    }

    /// Returns the peers' blocks not yet handed to the writer.
    pub(crate) fn unreleased_offers(&self) -> impl Iterator<Item = (Ticket, &Offer)> {
        let waiting = self.blocks.range((Bound::Excluded(self.released), Bound::Unbounded));
        waiting.filter_map(|(ticket, block)| match &block.work {
            Work::Peer { offer, .. } => Some((*ticket, offer)),
            Work::Own(_) => None,
        })
    }

    /// Marks a block as handed to the writer at this position.
    pub(crate) fn release(&mut self, ticket: Ticket, place: Placement) {
        let block = self.blocks.get_mut(&ticket).expect("only a block in flight is released");
        let prepared = matches!(block.stage, Stage::Hashed(_) | Stage::Checked(_));
        assert!(prepared, "a block is released once, after it is prepared");
        assert!(ticket > self.released, "blocks are released by rising ticket");
        block.stage = Stage::Writing(Box::new(place));
        self.released = ticket;
    }

    /// Removes an unwanted or invalid peer's block that has not been handed to the writer. Returns its offer and, if
    /// checked, its header; `None` if it was already withdrawn.
    pub(crate) fn drop_peer(&mut self, ticket: Ticket) -> Option<(Offer, bool, Option<Box<SignedHeader>>)> {
        let block = self.blocks.remove(&ticket)?;
        let header = match block.stage {
            Stage::Working => None,
            Stage::Checked(header) => Some(header),
            stage => panic!("{ticket:?} is {stage:?}: too late to drop it"),
        };
        let Work::Peer { offer, backfill } = block.work else { panic!("our own {ticket:?} is never dropped") };
        self.forget_peer(&offer);
        Some((offer, backfill, header))
    }

    fn forget_peer(&mut self, offer: &Offer) {
        self.peer_blocks -= 1;
        self.peer_bytes -= cost(offer);
    }

    /// Removes the next written block up to `ticket`.
    pub(crate) fn settle(&mut self, ticket: Ticket) -> Option<Settled> {
        let entry = self.blocks.first_entry().filter(|entry| *entry.key() <= ticket)?;
        let (ticket, block) = entry.remove_entry();
        let Stage::Writing(place) = block.stage else { panic!("the writer wrote {ticket:?}, which it was not given") };
        if let Work::Peer { offer, .. } = &block.work {
            self.forget_peer(offer);
        }
        self.unsynced.push_back(Written { ticket, place: place.clone(), control: block.control });
        Some(Settled { work: block.work, place: *place })
    }

    /// Removes the next block that a sync up to `ticket` made durable.
    pub(crate) fn synced(&mut self, ticket: Ticket) -> Option<Written> {
        let durable = self.unsynced.front().is_some_and(|block| block.ticket <= ticket);
        durable.then(|| self.unsynced.pop_front()).flatten()
    }

    /// Whether this ticket was handed to the writer and not withdrawn, so that the writer may report a failure for it.
    pub(crate) fn is_writing(&self, ticket: Ticket) -> bool {
        self.blocks.get(&ticket).is_some_and(|block| matches!(block.stage, Stage::Writing(_)))
    }

    /// Removes every block from `ticket` on, in order.
    pub(crate) fn withdraw(&mut self, ticket: Ticket) -> Vec<Work> {
        let withdrawn: Vec<Work> = self.blocks.split_off(&ticket).into_values().map(|block| block.work).collect();
        for work in &withdrawn {
            if let Work::Peer { offer, .. } = work {
                self.forget_peer(offer);
            }
        }
        withdrawn
    }

    /// Returns the blocks that are with the writer, in order.
    pub(crate) fn writing(&self) -> impl Iterator<Item = (&Work, &Placement)> {
        self.blocks.values().map_while(|block| match &block.stage {
            Stage::Writing(place) => Some((&block.work, &**place)),
            Stage::Working | Stage::Hashed(_) | Stage::Checked(_) => None,
        })
    }
}

/// Returns the bytes that an offer is charged.
pub(crate) fn cost(offer: &Offer) -> u64 {
    OFFER_BYTES + u64::from(offer.bytes)
}

/// Asserts that the bodies hold exactly the records that were sealed.
fn assert_bodies(parts: &[Part], bodies: &[BodyDigest]) {
    let mut sealed = BTreeMap::new();
    for part in parts {
        let sums: &mut (u32, u32) = sealed.entry(part.class).or_default();
        sums.0 += part.records;
        sums.1 += part.bytes;
    }
    let hashed: Vec<_> = bodies.iter().map(|body| (body.class, (body.count, body.raw_len))).collect();
    assert_eq!(hashed, sealed.into_iter().collect::<Vec<_>>(), "the bodies hold exactly what was sealed");
}
