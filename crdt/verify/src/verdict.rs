//! The result of checking a bundle: what it proves and what it does not.

use std::fmt;

use vigil_model::{ClusterId, EventId, Hash, LogId, NodeId, Timestamp};

use crate::fault::Fault;
use crate::outside::CheckpointFile;

/// What a sound bundle proves.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// The event's id, whose log contains the author's key.
    pub event: EventId,
    /// The event time, as the event claims it.
    pub time: Timestamp,
    /// Whether the event had no time of its own, so that its arrival time is used.
    pub time_assumed: bool,
    /// The cluster that its block names.
    pub cluster: ClusterId,
    /// When its block was sealed, by the author's clock.
    pub sealed: Timestamp,
    /// The checkpoint that covers the event, if any.
    pub vouched: Option<Vouched>,
}

/// A verified checkpoint that covers the event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Vouched {
    /// The log of the event.
    pub log: LogId,
    /// How many of its blocks the checkpoint covers.
    pub blocks: u64,
    /// The Merkle root over the hashes of their headers.
    pub root: Hash,
    /// When the checkpoint was written, by the author's clock.
    pub at: Timestamp,
    /// When the checkpoint's block was sealed, by the author's clock.
    pub sealed: Timestamp,
    /// The nodes that found the same root in their own copies, sorted by key.
    pub witnesses: Vec<Witness>,
}

/// A node that compared a checkpoint with its own copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Witness {
    /// The witness's public key.
    pub node: NodeId,
    /// When it wrote its statement, by its own clock.
    pub at: Timestamp,
    /// When the statement's block was sealed, by its own clock.
    pub sealed: Timestamp,
}

impl Verdict {
    /// Checks that the event was written by this key.
    pub fn of_author(&self, expected: &NodeId) -> Result<(), Fault> {
        let found = self.event.log.node;
        if found == *expected { Ok(()) } else { Err(Fault::Author { found, expected: *expected }) }
    }

    /// Checks that an exported checkpoint has the same size and root for the log.
    pub fn under(&self, exported: &CheckpointFile) -> Result<(), Fault> {
        let missing = || Fault::Outside("no checkpoint covers the event yet".to_owned());
        let vouched = self.vouched.as_ref().ok_or_else(missing)?;
        let log = vouched.log.to_string();
        let known =
            exported.of(&vouched.log).ok_or_else(|| Fault::Outside(format!("the file does not name log {log}")))?;
        match (known.blocks == vouched.blocks, known.root == vouched.root) {
            (true, true) => Ok(()),
            (true, false) => Err(Fault::Rewritten { log, blocks: known.blocks }),
            (false, _) => Err(Fault::Outside(format!(
                "the bundle leads to {} blocks, the file to {}; create it again: `vigil audit prove --blocks {}`",
                vouched.blocks, known.blocks, known.blocks
            ))),
        }
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let id = &self.event;
        writeln!(f, "sound: {id}")?;
        writeln!(f, "  author     {} signed it (cluster {})", id.log.node, self.cluster)?;
        writeln!(f, "  place      record {} of class {} in block {} of its log", id.offset, id.class, id.seq)?;
        let assumed = if self.time_assumed { ", the time of arrival" } else { "" };
        writeln!(f, "  time       {} as claimed{assumed}; sealed {} by the author's clock", self.time, self.sealed)?;
        match &self.vouched {
            Some(vouched) => write!(f, "{vouched}")?,
            None => writeln!(f, "  checkpoint none covers it yet: only the author's key speaks for it")?,
        }
        write!(f, "  not proved that what it says is true, that no clock was wrong, or whom a key belongs to")
    }
}

impl fmt::Display for Vouched {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "  checkpoint it is one of the first {} blocks, root {}", self.blocks, self.root)?;
        writeln!(f, "             said by the author at {}", self.at)?;
        for witness in &self.witnesses {
            writeln!(f, "  witness    {} found the same in its own copy at {}", witness.node, witness.at)?;
        }
        if self.witnesses.is_empty() {
            writeln!(f, "  witness    none: the author alone vouches for the log")?;
        }
        Ok(())
    }
}
