//! The messages that replication state machines exchange on the sync stream, and their encoding.
//!
//! This is protocol version 4. A link has one sync stream, whose frames are `tag u8 ‖ payload`. Tag 1 carries one of
//! these messages, of at most 64 KiB; tags 2 and 3 carry an announcement (`crdt/src/transfer.rs`). The stream is
//! ordered; a message is sent once, and repeated only on a new link.
//!
//! Numbers are shortest-form LEB128 varints unless stated otherwise; `u8` and `u64` are little-endian. A hash is 32
//! bytes, a log id 48 (node 32, epoch 16).
//!
//! The first varint is the kind. Trailing bytes are rejected, except after a hello.
//!
//! - 0, hello: first and last protocol version varint, varint │ instance varint │ log 48 │ nonce 16 │ interest │ digest
//!   32 │ blocks varint │ version text: length, bytes (≤ 64)
//! - 1, same: no payload
//! - 2, digest: hash 32
//! - 3, frontier: length, bytes: see `entry.rs`
//! - 4, who: count, short names varint
//! - 5, unfold: count, short names varint
//! - 6, resend: no payload
//! - 7, probe: log 48 │ seq
//! - 8, probed: log 48 │ seq │ 0, or 1 and hash 32
//! - 9, show: log 48 │ seq
//! - 10, shown: log 48 │ seq │ length, header as signed (0 when not held)
//! - 11, cloned node: log 48
//! - 12, ask: no payload
//! - 13, answer: blocks
//! - 14, pause: no payload
//! - 15, keeps: id │ log 48 │ class u8 │ count (≤ 64) × { first seq │ seq after the last }
//! - 16, kept: id │ 0 or 1
//!
//! Kinds 12 to 14 are sent only to a peer that greets with version 2 or later, 15 and 16 from version 3 on. Version 4
//! adds no message; it promises that the sender enforces the roles of members.
//!
//! **Interest** says which bodies the sender fetches: `classes u8 │ 0`, or `classes u8 │ 1 │ count │ nodes × 32` (≤
//! 1,024).
//!
//! **Instance** is a hash of a random number that the process draws at startup. The number itself seeds the nonces and
//! is never sent.
//!
//! **Digests** are equal exactly when the merged states are. Each node that has a log with at least one counting block
//! contributes `BLAKE3("vigil gossip node digest v1", node 32 ‖ logs by rising epoch × { epoch 16 │ kind u8 │ blocks
//! u64 │ hash 32 })`. The digest is `BLAKE3("vigil gossip frontier digest v1", …)` over these, ascending by node. The
//! kind is 0 for a growing log, 1 for an ended one (author removed) and 2 for a frozen one (forked). Kinds 1 and 2
//! apply once the counting blocks are held. They have a zero hash, so both branches give the same digest.

use std::ops::Range;

use serde::{Deserialize, Serialize};
use vigil_model::{Hash, LogId};

use crate::config::Interest;
use crate::limits::{GOSSIP_MESSAGE_BYTES_MAX, INTEREST_NODES_MAX, KEEPS_RANGES_MAX};

/// Oldest and newest supported protocol version.
pub const PROTOCOL: (u16, u16) = (1, 4);

/// The first protocol version with [`Message::Ask`], [`Message::Answer`] and [`Message::Pause`].
pub(crate) const ASK_SINCE: u16 = 2;

/// The first protocol version with [`Message::Keeps`] and [`Message::Kept`].
pub(crate) const KEEPS_SINCE: u16 = 3;

/// The first protocol version whose nodes know restricted members.
pub(crate) const ROLES_SINCE: u16 = 4;

/// Maximum size of the version string in a greeting.
pub(crate) const VERSION_BYTES_MAX: usize = 64;

/// The first message on a link, sent by both sides at once.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Hello {
    /// Oldest and newest protocol version that the sender supports.
    pub protocol: (u16, u16),
    /// Hash of the random number that the sender's process chose at startup.
    pub instance: u64,
    /// The log that the sender writes.
    pub log: LogId,
    /// Unique to this link. Both nonces together form the key for short names and short hashes.
    pub nonce: [u8; 16],
    /// What the sender replicates.
    pub interest: Interest,
    /// Digest of the sender's frontier.
    pub digest: Hash,
    /// Total number of blocks in the sender's logs. The side with more sends its frontier first.
    pub blocks: u64,
    /// Human-readable program version.
    pub version: String,
}

/// A message on the sync stream.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Message {
    /// The greeting.
    Hello(Box<Hello>),
    /// A round in which nothing changed.
    Same,
    /// All changes have been sent; this is the current frontier digest.
    Digest(Hash),
    /// Encoded frontier entries.
    Frontier(Vec<u8>),
    /// Requests the full ids for short names that are unknown or ambiguous here.
    Who(Vec<u32>),
    /// Requests individual entries for the closed epochs of these nodes (short names), whose summaries differ.
    Unfold(Vec<u32>),
    /// Requests the full frontier.
    Resend,
    /// Requests the hash of the header at this position.
    Probe { log: LogId, seq: u64 },
    /// The response to a probe.
    Probed {
        log: LogId,
        seq: u64,
        /// The hash of the header, or `None` if it is not held.
        hash: Option<Hash>,
    },
    /// Requests the header at this position.
    Show { log: LogId, seq: u64 },
    /// The response with the requested header.
    Shown {
        log: LogId,
        seq: u64,
        /// The signed header; empty if it is not held.
        header: Vec<u8>,
    },
    /// Warns that two processes alternately use the receiver's key.
    ClonedNode {
        /// The log that the other process writes.
        log: LogId,
    },
    /// Requests all unreported changes, followed by an answer.
    Ask,
    /// Everything that the sender held when it was asked has been reported.
    Answer {
        /// Number of durable blocks in the log that the sender writes.
        blocks: u64,
    },
    /// Asks the receiver to accept no events for a few seconds, because the sender is about to remove it.
    Pause,
    /// Asks whether the receiver holds all these bodies durably and keeps them, because the sender wants to drop its own.
    Keeps {
        /// Repeated in the answer.
        id: u64,
        log: LogId,
        /// The number of the class.
        class: u8,
        seqs: Vec<Range<u64>>,
    },
    /// The answer to [`Message::Keeps`].
    Kept { id: u64, is_kept: bool },
}

/// An error in decoding a message.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum WireError {
    /// Not a message of this version of the protocol.
    #[error("malformed message: {0}")]
    Malformed(String),
    /// The input exceeds the maximum message size.
    #[error("a message of {0} bytes is longer than allowed")]
    Oversized(usize),
}

impl Message {
    /// Returns the wire encoding.
    pub fn encode(&self) -> Vec<u8> {
        let bytes = postcard::to_vec(self).expect("a message is plain data");
        assert!(bytes.len() <= GOSSIP_MESSAGE_BYTES_MAX, "no message of ours is refused by a peer");
        bytes
    }

    /// Parses the output of [`Message::encode`]. Trailing bytes are allowed only after a greeting, which newer versions
    /// may extend.
    pub fn decode(bytes: &[u8]) -> Result<Message, WireError> {
        if bytes.len() > GOSSIP_MESSAGE_BYTES_MAX {
            return Err(WireError::Oversized(bytes.len()));
        }
        let (message, rest) = postcard::take_from_bytes(bytes).map_err(|it| WireError::Malformed(it.to_string()))?;
        match &message {
            Message::Hello(hello) => hello.check()?,
            Message::Keeps { seqs, .. } if seqs.len() > KEEPS_RANGES_MAX => {
                return Err(WireError::Malformed(format!("{} ranges to confirm", seqs.len())));
            }
            _ if rest.is_empty() => {}
            _ => return Err(WireError::Malformed(format!("{} bytes left over", rest.len()))),
        }
        Ok(message)
    }

    /// Returns the encoded size in bytes.
    pub fn size(&self) -> u32 {
        self.encode().len() as u32
    }
}

impl Hello {
    /// Checks the limits of a greeting.
    pub(crate) fn check(&self) -> Result<(), WireError> {
        let wrong = |what: &str| Err(WireError::Malformed(what.to_owned()));
        if self.version.len() > VERSION_BYTES_MAX {
            return wrong("the version text is too long");
        }
        if self.interest.nodes.as_ref().is_some_and(|nodes| nodes.len() > INTEREST_NODES_MAX) {
            return wrong("the interest names too many nodes");
        }
        Ok(())
    }

    /// Whether both sides support a common version.
    pub(crate) fn speaks(&self) -> bool {
        self.protocol.0 <= PROTOCOL.1 && PROTOCOL.0 <= self.protocol.1
    }
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};
    use vigil_model::{ClassSet, Epoch, NodeId};

    use super::*;

    fn check(message: Message, expected: Expect) {
        let hex: String = message.encode().iter().map(|byte| format!("{byte:02x}")).collect();
        expected.assert_eq(&hex);
    }

    #[test]
    fn messages_of_version_1_keep_their_bytes() {
        let log = LogId { node: NodeId([0xaa; 32]), epoch: Epoch([0xbb; 16]) };
        let hello = Hello {
            protocol: (1, 1),
            instance: 300,
            log,
            nonce: [0xcc; 16],
            interest: Interest { classes: ClassSet::ALL, nodes: None },
            digest: Hash([0xdd; 32]),
            blocks: 7,
            version: "0.1".to_owned(),
        };
        check(
            Message::Hello(Box::new(hello)),
            expect![
                "000101ac02aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaabbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbcccccccccccccccccccccccccccccccc3f00dddddddddddddddddddddddddddddddddddddddddddddddddddddddddddddddd0703302e31"
            ],
        );
        check(Message::Same, expect!["01"]);
        check(Message::Frontier(vec![3, 0, 0, 0]), expect!["030403000000"]);
        check(Message::Who(vec![1, 300]), expect!["040201ac02"]);
        check(
            Message::Probed { log, seq: 300, hash: None },
            expect![
                "08aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaabbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbac0200"
            ],
        );
        check(
            Message::ClonedNode { log },
            expect![
                "0baaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaabbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"
            ],
        );
    }

    #[test]
    fn messages_of_version_2_keep_their_bytes() {
        check(Message::Ask, expect!["0c"]);
        check(Message::Answer { blocks: 300 }, expect!["0dac02"]);
        check(Message::Pause, expect!["0e"]);
    }

    #[test]
    fn messages_of_version_3_keep_their_bytes() {
        let keeps = |seqs| Message::Keeps { id: 7, log: LogId::default(), class: 3, seqs };
        let bytes = keeps(vec![1..2, 5..300]).encode();
        assert_eq!((&bytes[..2], &bytes[50..]), (&[15, 7][..], &[3, 2, 1, 2, 5, 0xac, 2][..]));
        check(Message::Kept { id: 7, is_kept: true }, expect!["100701"]);
        let too_many = keeps((0..=KEEPS_RANGES_MAX as u64).map(|seq| seq..seq + 1).collect());
        assert!(Message::decode(&too_many.encode()).is_err());
    }

    #[test]
    fn only_a_newer_greeting_may_have_extra_bytes() {
        let more = |message: Message| Message::decode(&[message.encode(), vec![1, 2, 3]].concat());
        assert!(more(Message::Same).is_err());
        let hello = Hello {
            protocol: (1, 9),
            instance: 0,
            log: LogId::default(),
            nonce: [0; 16],
            interest: Interest::ALL,
            digest: Hash::ZERO,
            blocks: 0,
            version: String::new(),
        };
        assert!(hello.speaks());
        assert_eq!(more(Message::Hello(Box::new(hello.clone()))), Ok(Message::Hello(Box::new(hello))));
    }
}
