//! Messages of the join protocol and their encoding.
//!
//! ```text
//! joiner                                         issuer
//! Hello { invite, nonce, name, clock, … }   ──►
//!                                           ◄──  Challenge { nonce, proof }  with a ticket
//!                                           ◄──  Pending { words }           without one, until approved
//!                                           ◄──  Approved
//! (stops writing)
//! Redeem { proof, logs }                    ──►
//!                                           ◄──  Admitted { founder, contacts, … }
//! ```
//! The secret of a ticket is never sent: both sides prove that they know it with a keyed hash over the cluster, both
//! keys and both nonces. Any response may be `Refused`.

use serde::{Deserialize, Serialize};
use vigil_backend::{ClusterFailure, FailureKind};
use vigil_crdt::control::Adopted;
use vigil_model::{ClusterId, Hash, LogId, NodeId};

/// Version of the join protocol.
pub(super) const VERSION: u16 = 1;
/// Maximum size of a message in bytes.
pub(super) const MESSAGE_BYTES_MAX: usize = vigil_gossip_libp2p::limits::JOIN_REQUEST_BYTES_MAX;
/// Maximum encoded size of one log entry in a message.
const WRITTEN_LOG_BYTES_MAX: usize = 48 + 10 + 32 + 32;
const _: () = assert!(
    crate::base::limits::JOIN_PENDING_MAX * WRITTEN_LOG_BYTES_MAX + 1_024 <= MESSAGE_BYTES_MAX,
    "all logs that may be brought along fit one message"
);

/// A message from the joiner.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Request {
    /// Asks to join.
    Hello(Hello),
    /// Presents the proof and the joiner's logs. The joiner writes nothing more until the response.
    Redeem {
        /// The ticket id; `None` after an approval.
        invite: Option<Hash>,
        /// Proof of knowing the secret; zero after an approval.
        proof: Hash,
        /// The logs that the joiner wrote before.
        logs: Vec<WrittenLog>,
    },
}

/// The joiner's first message.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Hello {
    /// The joiner's protocol version.
    pub(super) version: u16,
    /// The joiner's software version.
    pub(super) software: String,
    /// The cluster named in the ticket.
    pub(super) cluster: Option<ClusterId>,
    /// The ticket id.
    pub(super) invite: Option<Hash>,
    pub(super) nonce: [u8; 32],
    /// The joiner's name.
    pub(super) name: String,
    /// The joiner's clock, in milliseconds since 1970.
    pub(super) clock_ms: i64,
}

/// The end of a log that a joiner brings along.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct WrittenLog {
    log: LogId,
    seq: u64,
    hash: Hash,
    cluster: ClusterId,
}

impl From<&Adopted> for WrittenLog {
    fn from(log: &Adopted) -> WrittenLog {
        WrittenLog { log: log.log, seq: log.seq, hash: log.hash, cluster: log.cluster }
    }
}

impl From<&WrittenLog> for Adopted {
    fn from(log: &WrittenLog) -> Adopted {
        Adopted { log: log.log, seq: log.seq, hash: log.hash, cluster: log.cluster }
    }
}

/// The issuer's response.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Answer {
    /// The ticket is valid; the joiner must prove that it knows the secret.
    Challenge {
        nonce: [u8; 32],
        /// Proof that the issuer knows the secret too.
        proof: Hash,
        /// The issuer's name.
        by: String,
    },
    /// An operator must approve the join.
    Pending {
        cluster: ClusterId,
        /// The issuer's name.
        by: String,
    },
    /// An operator approved the join; the joiner may continue.
    Approved {
        cluster: ClusterId,
        /// The issuer's name.
        by: String,
    },
    /// The joiner is durably admitted.
    Admitted {
        cluster: ClusterId,
        /// The key that hashes to the cluster id.
        founder: NodeId,
        /// The issuer's name.
        by: String,
        /// Where the issuer can be reached.
        addresses: Vec<String>,
        /// Whether the joiner was admitted with the edge profile.
        edge: bool,
    },
    Refused(Refused),
}

/// Why a join was refused.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Refused {
    /// Machine-readable error code.
    pub(super) code: String,
    /// Human-readable message.
    pub(super) message: String,
    /// What the operator can do.
    pub(super) hint: String,
}

impl Refused {
    pub(super) fn new(code: &str, message: impl Into<String>, hint: &str) -> Refused {
        Refused { code: code.to_owned(), message: message.into(), hint: hint.to_owned() }
    }
}

impl From<ClusterFailure> for Refused {
    fn from(failure: ClusterFailure) -> Refused {
        Refused { code: failure.code, message: failure.message, hint: failure.hint }
    }
}

impl From<Refused> for ClusterFailure {
    fn from(refused: Refused) -> ClusterFailure {
        ClusterFailure { code: refused.code, kind: FailureKind::Conflict, message: refused.message, hint: refused.hint }
    }
}

/// Encodes a message.
pub(super) fn encode<T: Serialize>(message: &T) -> Vec<u8> {
    postcard::to_vec(message).expect("a message is plain data")
}

/// Decodes a message; `None` if it is invalid.
pub(super) fn decode<'a, T: Deserialize<'a>>(bytes: &'a [u8]) -> Option<T> {
    if bytes.len() > MESSAGE_BYTES_MAX {
        return None;
    }
    postcard::take_from_bytes(bytes).ok().filter(|(_, rest)| rest.is_empty()).map(|(message, _)| message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_is_read_as_it_was_written() {
        let pending = Answer::Pending { cluster: ClusterId([7; 32]), by: "site-a".to_owned() };
        assert_eq!(decode::<Answer>(&encode(&pending)), Some(pending.clone()));
        let mut long = encode(&pending);
        long.push(0);
        assert_eq!(decode::<Answer>(&long), None);
        assert_eq!(decode::<Answer>(&vec![0; MESSAGE_BYTES_MAX + 1]), None);
    }
}
