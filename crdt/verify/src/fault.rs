//! The errors for which a bundle is rejected.

use std::fmt;

use vigil_model::{EventId, HeaderError, NodeId};

/// Identifies a record in a bundle.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    /// The event that is proved.
    Event,
    /// The author's checkpoint.
    Checkpoint,
    /// The statement of the witness with this number, counted from 1.
    Witness(usize),
}

impl fmt::Display for Part {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Part::Event => f.write_str("event"),
            Part::Checkpoint => f.write_str("checkpoint"),
            Part::Witness(n) => write!(f, "witness {n}"),
        }
    }
}

/// Why a bundle is rejected. Nothing in a rejected bundle may be trusted.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Fault {
    /// Not a bundle, or one of a later version.
    #[error("no bundle: {0}; ask for it again with `vigil audit prove`")]
    Form(&'static str),
    /// The file's checksum does not match.
    #[error("changed: the checksum of the file does not hold; fetch it again, as a file and not as text")]
    Changed,
    /// The human-readable part differs from what is proved.
    #[error("changed: the readable part is not what the proof holds")]
    Readable,
    /// A header is malformed or not signed by its author.
    #[error("{part}: {source}")]
    Header {
        /// The record that the header belongs to.
        part: Part,
        /// What is wrong with it.
        source: HeaderError,
    },
    /// A record is not the one that the header commits to.
    #[error("{part}: {why}")]
    Record {
        /// The record that does not match.
        part: Part,
        /// What does not match.
        why: String,
    },
    /// A checkpoint or witness record does not state what it should.
    #[error("{part}: {why}")]
    Statement {
        /// The invalid record.
        part: Part,
        /// What is wrong.
        why: &'static str,
    },
    /// The checkpoint does not cover the event's block.
    #[error("checkpoint: its root does not cover the block of the event")]
    Tree,
    /// The event's author is not the expected one.
    #[error("another author: the event is of {found}, not of {expected}")]
    Author {
        /// The node that wrote the event.
        found: NodeId,
        /// The expected author.
        expected: NodeId,
    },
    /// The bundle is sound, but proves a different event.
    #[error("another event: the bundle proves {0}")]
    Event(EventId),
    /// The exported checkpoint does not name the event's log, or not with this number of blocks.
    #[error("not comparable: {0}")]
    Outside(String),
    /// The exported checkpoint has a different root.
    #[error("rewritten: the checkpoint that was kept has another root for {blocks} blocks of {log}")]
    Rewritten {
        /// The log whose roots differ.
        log: String,
        /// The number of blocks that both checkpoints cover.
        blocks: u64,
    },
}
