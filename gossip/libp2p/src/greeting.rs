//! The handshake in which two nodes agree that a stream is their link: identity, version, and which of two streams to
//! use.
//!
//! ```text
//! dialler                      acceptor
//!   Hello  ───────────────────►
//!          ◄───────────────────  Hello, or Goodbye
//! the node with the lower key sends Accept, or Goodbye; the link is open for it from there,
//! and for the other from when it receives it
//! ```
//!
//! If both nodes dial at once there are two streams. Only one node decides, so both keep the same one.
//!
//! The decision follows these rules:
//!
//! 1. A direct connection replaces a relayed one.
//! 2. If both ends dial within 5 s, the first stream stays.
//! 3. Otherwise the newer stream replaces the older, which is left over from a restart.
//!
//! The first byte of each frame is a tag: 0 transport, 1 gossip message, 2 or 3 announcement. Tag 0 is followed by a
//! postcard-encoded message:
//!
//! - 0 `Hello`: oldest u8 and newest u8 supported version; UDP port of the bulk lane u16, 0 for none
//! - 1 `Accept`: no content
//! - 2 `Goodbye`: the reason (`gossip::Goodbye`)
//!
//! The acceptor refuses with a reason such as `Version` or `NotMember`, and the deciding node with `Replaced`.
//! `Goodbye` is the last frame; queued frames are sent before it.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use vigil_gossip::Goodbye;

use crate::frames::{FrameReader, FrameWriter};

/// The first byte of frames that the transport itself sends.
pub(crate) const TRANSPORT_TAG: u8 = 0;
/// Timeout for the handshake.
pub(crate) const GREETING: Duration = Duration::from_secs(10);
/// Oldest and newest supported versions of the sync stream. From version 2 on, bodies may be sent as columns, from
/// version 3 on, summaries in place of waived blocks, and from version 4 on, groups of blocks.
const VERSIONS: (u8, u8) = (1, 4);

/// A control message between transports.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) enum TransportMessage {
    /// The first frame of each side.
    Hello(Hello),
    /// Confirms that the stream is the link.
    Accept,
    /// The link ends; nothing follows.
    Goodbye(Goodbye),
}

/// The first handshake message.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct Hello {
    /// The oldest supported version of the sync stream.
    pub(crate) oldest: u8,
    /// The newest supported version.
    pub(crate) newest: u8,
    /// The UDP port of the bulk lane; 0 for none.
    pub(crate) bulk_port: u16,
}

impl Hello {
    pub(crate) fn new(bulk_port: u16) -> Hello {
        Hello { oldest: VERSIONS.0, newest: VERSIONS.1, bulk_port }
    }

    /// Whether the sender reads columnar bodies.
    pub(crate) fn reads_columns(&self) -> bool {
        self.newest >= 2
    }

    pub(crate) fn reads_summaries(&self) -> bool {
        self.newest >= 3
    }

    pub(crate) fn reads_groups(&self) -> bool {
        self.newest >= 4
    }

    fn overlaps(&self) -> bool {
        self.oldest <= VERSIONS.1 && self.newest >= VERSIONS.0
    }
}

impl TransportMessage {
    pub(crate) fn frame(&self) -> Vec<u8> {
        let mut frame = vec![TRANSPORT_TAG];
        postcard::to_extend(self, &mut frame).expect("a message is plain data");
        frame
    }

    /// Parses the output of [`TransportMessage::frame`], without the tag. Trailing bytes belong to a newer version and are ignored.
    pub(crate) fn read(bytes: &[u8]) -> Option<TransportMessage> {
        postcard::take_from_bytes(bytes).ok().map(|(message, _)| message)
    }
}

/// The reason why no link was established.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Refusal {
    /// The peer refused.
    Peer(Goodbye),
    /// This node refused.
    Own(Goodbye),
    /// The peer does not support this protocol.
    NoProtocol(String),
    /// The handshake was interrupted or invalid.
    Broken(String),
}

/// Both halves of a stream during the handshake.
pub(crate) struct Greeter {
    pub(crate) reader: FrameReader,
    pub(crate) writer: FrameWriter,
}

impl Greeter {
    /// Sends a message and flushes.
    pub(crate) async fn send(&mut self, message: &TransportMessage) -> Result<(), Refusal> {
        self.writer.add(&message.frame());
        self.writer.flush().await.map_err(|error| Refusal::Broken(error.to_string()))
    }

    async fn receive(&mut self) -> Result<TransportMessage, Refusal> {
        let frame = self.reader.next().await.map_err(|error| Refusal::Broken(error.to_string()))?;
        let frame = frame.ok_or_else(|| Refusal::Broken("closed before a greeting".into()))?;
        match frame.split_first() {
            Some((&TRANSPORT_TAG, message)) => TransportMessage::read(message).ok_or(Refusal::Own(Goodbye::Version)),
            _ => Err(Refusal::Broken("the first frame is not a greeting".into())),
        }
    }

    /// Waits for the peer's greeting.
    pub(crate) async fn receive_hello(&mut self) -> Result<Hello, Refusal> {
        match self.receive().await? {
            TransportMessage::Hello(hello) if hello.overlaps() => Ok(hello),
            TransportMessage::Hello(_) => Err(Refusal::Own(Goodbye::Version)),
            TransportMessage::Goodbye(why) => Err(Refusal::Peer(why)),
            TransportMessage::Accept => Err(Refusal::Broken("accepted before it greeted".into())),
        }
    }

    /// Waits for the peer's decision.
    pub(crate) async fn receive_accept(&mut self) -> Result<(), Refusal> {
        match self.receive().await? {
            TransportMessage::Accept => Ok(()),
            TransportMessage::Goodbye(why) => Err(Refusal::Peer(why)),
            TransportMessage::Hello(_) => Err(Refusal::Broken("greeted twice".into())),
        }
    }
}

/// The properties of a link that decide whether another link to the same peer replaces it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Candidate {
    /// Over a relay.
    pub(crate) relayed: bool,
    /// Dialled by this node.
    pub(crate) dialled: bool,
    /// Time at which it was established, in milliseconds.
    pub(crate) since: u64,
}

/// Two links dialled from opposite ends within this interval count as a simultaneous dial.
const SIMULTANEOUS_MS: u64 = 5_000;

/// Whether the new link replaces the old one.
pub(crate) fn replaces(new: Candidate, old: Candidate) -> bool {
    if new.relayed != old.relayed {
        return old.relayed;
    }
    let both_at_once = new.dialled != old.dialled && new.since.saturating_sub(old.since) <= SIMULTANEOUS_MS;
    !both_at_once
}

#[cfg(test)]
mod tests {
    use super::*;

    const OLD: Candidate = Candidate { relayed: false, dialled: true, since: 1_000 };

    #[test]
    fn of_two_links_dialled_at_once_the_first_stays() {
        assert!(!replaces(Candidate { dialled: false, since: 1_200, ..OLD }, OLD));
    }

    #[test]
    fn a_returning_peer_replaces_its_stale_link() {
        assert!(replaces(Candidate { since: 1_200, ..OLD }, OLD), "dialled twice by the same side");
        assert!(replaces(Candidate { dialled: false, since: 60_000, ..OLD }, OLD));
    }

    #[test]
    fn a_direct_link_is_preferred_to_a_relayed_one() {
        let relayed = Candidate { relayed: true, ..OLD };
        assert!(replaces(Candidate { dialled: false, ..OLD }, relayed));
        assert!(!replaces(Candidate { since: 60_000, ..relayed }, OLD));
    }

    #[test]
    fn messages_round_trip_and_a_newer_version_is_detected() {
        for message in [
            TransportMessage::Hello(Hello::new(7702)),
            TransportMessage::Accept,
            TransportMessage::Goodbye(Goodbye::Removed),
        ] {
            assert_eq!(TransportMessage::read(&message.frame()[1..]), Some(message));
        }
        assert!(!Hello { oldest: VERSIONS.1 + 1, newest: 9, bulk_port: 0 }.overlaps());
        assert!(Hello { oldest: 1, newest: 9, bulk_port: 0 }.overlaps());
        assert_eq!(TransportMessage::read(&[200, 1]), None);
    }
}
