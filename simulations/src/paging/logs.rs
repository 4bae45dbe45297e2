//! The logs of all members, and which of their blocks each member has.

use std::fmt::Display;
use std::sync::Arc;

use vigil_model::{Class, Epoch, EventId, LogId, NodeId, RecordBuilder, Records, Timestamp};
use vigil_watch::{Answer, Outbox, Replica};

use super::history::{Kind, Rule};

/// A member with a longer backlog fetches one log at a time, and so sees a part of what has happened.
const BLOCKS_AT_ONCE_MAX: usize = 20;

pub(super) struct Block {
    pub(super) sealed: Timestamp,
    pub(super) content: Content,
}

pub(super) enum Content {
    Events(Arc<Records>),
    Findings(Records),
    /// A rule is activated, or with `None` deactivated.
    Rule(Kind, Option<Rule>),
}

/// The place of a block: its author and its sequence number.
pub(super) type Place = (usize, usize);

pub(super) struct Logs {
    /// By author.
    blocks: Vec<Vec<Block>>,
    /// How many blocks of each author a member has.
    heads: Vec<Vec<usize>>,
    /// The blocks of each member in the order of their arrival.
    pub(super) arrivals: Vec<Vec<Place>>,
    /// Events that were sealed before this are deleted.
    pub(super) expired_until: Timestamp,
}

pub(super) fn node(member: usize) -> NodeId {
    NodeId([member as u8 + 1; 32])
}

pub(super) fn log(member: usize) -> LogId {
    LogId { node: node(member), epoch: Epoch([1; 16]) }
}

pub(super) fn record_id((author, seq): Place, offset: u32) -> EventId {
    EventId { log: log(author), seq: seq as u64, class: Class::Findings, offset }
}

impl Logs {
    pub(super) fn new(members: usize) -> Logs {
        let blocks = (0..members).map(|_| Vec::new()).collect();
        Logs {
            blocks,
            heads: vec![vec![0; members]; members],
            arrivals: vec![Vec::new(); members],
            expired_until: Timestamp::MIN,
        }
    }

    pub(super) fn append(&mut self, member: usize, content: Content, sealed: Timestamp) {
        self.arrivals[member].push((member, self.blocks[member].len()));
        self.blocks[member].push(Block { sealed, content });
        self.heads[member][member] += 1;
    }

    pub(super) fn block(&self, (author, seq): Place) -> &Block {
        &self.blocks[author][seq]
    }

    pub(super) fn len(&self, author: usize) -> usize {
        self.blocks[author].len()
    }

    /// Gives a member the blocks that its peers have. Returns whether it has all of them now.
    pub(super) fn fetch(&mut self, member: usize, peers: &[usize]) -> bool {
        let mut is_busy = false;
        for author in 0..self.blocks.len() {
            let offered = peers.iter().map(|peer| self.heads[*peer][author]).max().unwrap_or(0);
            let missing = self.heads[member][author]..offered;
            if missing.is_empty() {
                continue;
            }
            if is_busy {
                return false;
            }
            is_busy = missing.len() > BLOCKS_AT_ONCE_MAX;
            self.heads[member][author] = offered;
            self.arrivals[member].extend(missing.map(|seq| (author, seq)));
        }
        true
    }

    fn block_of(&self, event: &EventId) -> &Block {
        self.block((usize::from(event.log.node.0[0] - 1), event.seq as usize))
    }
}

impl Replica for Logs {
    fn name(&self, node: &NodeId) -> String {
        format!("member {}", node.0[0] - 1)
    }

    fn is_restricted(&self, _: &NodeId) -> bool {
        false
    }

    fn is_trusted(&self, _: &EventId) -> bool {
        true
    }

    fn is_erased(&self, _: &EventId) -> bool {
        false
    }

    fn is_disowned(&self, _: &EventId) -> bool {
        false
    }

    fn arrived(&self, event: &EventId) -> Option<Timestamp> {
        Some(self.block_of(event).sealed)
    }

    fn event(&self, event: &EventId) -> Answer {
        let Block { sealed, content: Content::Events(events) } = self.block_of(event) else { return Answer::Gone };
        let record = events.get(event.offset as usize).filter(|_| *sealed >= self.expired_until);
        record.map_or(Answer::Gone, |record| Answer::Found(vigil_detect::with_site(&record, "")))
    }
}

/// The records that a member is about to write.
#[derive(Default)]
pub(crate) struct Pending(pub(crate) Records);

impl Outbox for Pending {
    fn push(&mut self, time: Timestamp, write: impl FnOnce(&mut RecordBuilder)) {
        let mut fields = RecordBuilder::new();
        write(&mut fields);
        self.add(|records| records.push(&mut fields, time, false));
    }

    fn add<E: Display>(&mut self, write: impl FnOnce(&mut Records) -> Result<(), E>) {
        assert_eq!(write(&mut self.0).map_err(|error| error.to_string()), Ok(()), "every record can be written");
    }
}
