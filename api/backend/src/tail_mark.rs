//! The position of a tail in terms that every member understands.

use std::collections::BTreeMap;
use std::sync::Arc;

use vigil_model::{Hlc, LogId, NodeId, Reader};

/// The start of a node's id, which tells the members of a cluster apart.
type IdPrefix = [u8; 4];

/// For each author, the seal time up to which a tail has passed all of its blocks. It may be behind the tail, which
/// only repeats events.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TailMark {
    authors: Vec<(IdPrefix, Hlc)>,
    /// For the authors that are not listed.
    others: Hlc,
}

/// A mark, and from where on it holds.
#[derive(Clone, Debug)]
pub struct PendingMark {
    pub mark: TailMark,
    /// The tail must have passed this local sequence number.
    pub local_seq: u64,
}

/// Where a tail goes on. One with another member's mark has passed some blocks that arrived here later.
#[derive(Clone, Debug)]
pub struct TailEntry {
    /// It has passed everything up to this local sequence number.
    pub local_seq: u64,
    /// It has also passed this many blocks of each log.
    pub passed_blocks: Arc<BTreeMap<LogId, u64>>,
}

impl TailMark {
    /// As many authors as fit into a cursor.
    pub const AUTHORS_MAX: usize = 20;

    pub fn new(authors: &[(NodeId, Hlc)], others: Hlc) -> TailMark {
        assert!(authors.len() <= TailMark::AUTHORS_MAX, "the caller chooses the authors to list");
        TailMark { authors: authors.iter().map(|(author, until)| (prefix(author), *until)).collect(), others }
    }

    /// Returns the seal time of the last passed block of an author.
    pub fn passed_until(&self, author: &NodeId) -> Hlc {
        let listed = self.authors.iter().filter(|(listed, _)| *listed == prefix(author));
        listed.map(|(_, until)| *until).min().unwrap_or(self.others)
    }

    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = self.others.0.to_le_bytes().to_vec();
        for (author, until) in &self.authors {
            bytes.extend_from_slice(author);
            bytes.extend_from_slice(&until.0.to_le_bytes());
        }
        bytes
    }

    pub fn from_bytes(bytes: &[u8]) -> Option<TailMark> {
        let mut reader = Reader(bytes);
        let mut mark = TailMark { authors: Vec::new(), others: Hlc(reader.u64()?) };
        while !reader.is_empty() {
            mark.authors.push((reader.array()?, Hlc(reader.u64()?)));
        }
        Some(mark)
    }
}

fn prefix(node: &NodeId) -> IdPrefix {
    *node.0.first_chunk().expect("an id is longer than its prefix")
}
