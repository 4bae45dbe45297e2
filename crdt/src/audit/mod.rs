//! Verifies that everything a store retains is what its authors signed, and locates any damage.
//!
//! A [`Walk`] traverses one log and checks each header's link, tree head and position. A block's signature and bodies
//! are checked separately as a [`Claim`], so that a shell can check several in parallel. A [`Round`] walks all logs and
//! the local sequence in steps, and can be resumed. Data that is missing, dropped or not replicated here is not damage;
//! unreadable data is.

mod claim;
mod flaw;
mod holes;
mod round;
mod walk;

use vigil_model::{BlockRef, Class, LogId};

use self::flaw::examined;
use crate::store::{LogStore, StoreError};

pub use claim::Claim;
pub use holes::UnrequestedHoles;
pub use round::{AuditPosition, Checker, Report, Round, Serial};
pub use walk::Walk;

/// Counts of verified items.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Tally {
    /// Blocks whose header was checked.
    pub blocks: u64,
    /// Records that match what their header commits to.
    pub events: u64,
    /// Bytes of these records.
    pub bytes: u64,
    /// Bodies that are legitimately absent although their header is stored.
    pub absent: u64,
    /// Rows of the local sequence.
    pub local_seqs: u64,
}

impl Tally {
    /// Adds the counts of `other`.
    pub fn add(&mut self, other: &Tally) {
        self.blocks += other.blocks;
        self.events += other.events;
        self.bytes += other.bytes;
        self.absent += other.absent;
        self.local_seqs += other.local_seqs;
    }
}

/// Which part of a store is damaged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Part {
    /// The block's header, or its link to the preceding headers.
    Header,
    /// A body of the block.
    Body(Class),
    /// The stored head of the log.
    Head,
    /// The row with this local sequence number.
    LocalSeq(u64),
}

impl Part {
    /// Returns a human-readable name.
    pub fn name(self) -> String {
        match self {
            Part::Header => "header".to_owned(),
            Part::Body(class) => format!("body {class}"),
            Part::Head => "head".to_owned(),
            Part::LocalSeq(number) => format!("{LOCAL_SEQ}{number}"),
        }
    }

    /// Parses the output of [`Part::name`].
    pub fn parse(name: &str) -> Option<Part> {
        match name {
            "header" => Some(Part::Header),
            "head" => Some(Part::Head),
            _ => match name.strip_prefix("body ") {
                Some(class) => class.parse().ok().map(Part::Body),
                None => name.strip_prefix(LOCAL_SEQ)?.parse().ok().map(Part::LocalSeq),
            },
        }
    }
}

const LOCAL_SEQ: &str = "order of arrival, row ";

/// One damaged item.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Damage {
    /// The log. `None` for a lost row of the local sequence that no other row refers to.
    pub log: Option<LogId>,
    /// The seq of the block.
    pub seq: u64,
    /// The damaged part.
    pub part: Part,
    /// Description of the damage.
    pub why: String,
}

impl Damage {
    /// Converts a read error into damage. Returns `None` if the store failed as a whole.
    pub fn met(error: &StoreError) -> Option<Damage> {
        let StoreError::Corrupt { what, log, seq, why } = error else { return None };
        let part = match what.as_str() {
            "header" => Part::Header,
            "order of arrival" => Part::LocalSeq(*seq),
            class => Part::Body(class.parse().ok()?),
        };
        Some(Damage { log: LogId::parse(log), seq: *seq, part, why: why.clone() })
    }

    /// Returns whether the damage has been repaired or the affected data is no longer retained.
    pub fn is_gone(&self, store: &dyn LogStore) -> Result<bool, StoreError> {
        if let Part::LocalSeq(local_seq) = self.part {
            return Ok(examined(store.check_local_seq(local_seq))?.is_ok());
        }
        let Some(head) = self.log.and_then(|log| store.log_head(&log)) else { return Ok(true) };
        if self.part == Part::Head || self.seq > head.seq {
            return Ok(self.seq > head.seq);
        }
        if store.pruned(head.number).containing(self.seq).is_some() {
            return Ok(true);
        }
        let at = block(head.number, self.seq);
        let Ok(Some(header)) = examined(store.header(at))? else { return Ok(false) };
        let (_, damages) = Claim { block: at, header }.check(store)?;
        Ok(damages.iter().all(|damage| damage.part != self.part))
    }
}

fn block(log: vigil_model::LogNumber, seq: u64) -> BlockRef {
    BlockRef { log, seq }
}

#[cfg(test)]
mod tests;
