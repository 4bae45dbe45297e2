//! Frames of the sync and range streams: a tag followed by its payload.

use vigil_crdt::transfer::{BlockFrame, BlockGroup};
use vigil_gossip::{End, Message, WireError};
use vigil_gossip_libp2p::Outgoing;

/// `tag ‖ gossip message`.
pub(crate) const MESSAGE: u8 = 1;
/// `tag ‖ block`: an announcement on the sync stream, a requested block on a range stream.
const BLOCK: u8 = 2;
/// `tag ‖ group of blocks`, in place of one or more of those.
const GROUP: u8 = 3;
/// `tag ‖ next seq ‖ why`: the last frame of a range stream.
const END: u8 = 0;

/// A frame of the sync stream.
pub(crate) enum SyncFrame {
    /// A message for the state machine.
    Message(Message),
    /// New blocks.
    Announcement(Vec<BlockFrame>),
}

/// A frame of a range stream.
pub(crate) enum RangeFrame {
    /// Blocks, or bodies of them.
    Blocks(Vec<BlockFrame>),
    /// The end of the response.
    End {
        /// The first seq that was not sent.
        next: u64,
        /// Why the response ended.
        end: End,
    },
}

fn malformed(why: impl ToString) -> WireError {
    WireError::Malformed(why.to_string())
}

impl SyncFrame {
    /// Decodes a frame, rejecting unknown tags.
    pub(crate) fn decode(tag: u8, bytes: &[u8]) -> Result<SyncFrame, WireError> {
        match tag {
            MESSAGE => Message::decode(bytes).map(SyncFrame::Message),
            tag => decode_blocks(tag, bytes).map(SyncFrame::Announcement),
        }
    }
}

impl RangeFrame {
    /// Decodes a frame.
    pub(crate) fn decode(frame: &[u8]) -> Result<RangeFrame, WireError> {
        match frame.split_first() {
            Some((&END, rest)) => {
                let (next, end) = postcard::from_bytes(rest).map_err(malformed)?;
                Ok(RangeFrame::End { next, end })
            }
            Some((&tag, rest)) => decode_blocks(tag, rest).map(RangeFrame::Blocks),
            None => Err(malformed("an empty frame")),
        }
    }
}

fn decode_blocks(tag: u8, bytes: &[u8]) -> Result<Vec<BlockFrame>, WireError> {
    match tag {
        BLOCK => BlockFrame::decode(bytes).map(|frame| vec![frame]).map_err(malformed),
        GROUP => BlockGroup::decode(bytes).map_err(malformed),
        tag => Err(malformed(format!("frame tag {tag} is not known"))),
    }
}

/// Encodes a block as a frame.
pub(crate) fn block(frame: &BlockFrame) -> Outgoing {
    Outgoing::Whole([&[BLOCK], &frame.encode()[..]].concat())
}

/// Encodes a group as a frame, if it [can be](BlockGroup::encode).
pub(crate) fn group(group: &BlockGroup) -> Option<Outgoing> {
    let mut sections = group.encode()?;
    sections.first_mut()?.insert(0, GROUP);
    Some(Outgoing::Sections(sections))
}

/// Encodes the last frame of a range stream.
pub(crate) fn end(next: u64, end: End) -> Vec<u8> {
    let mut bytes = vec![END];
    bytes.extend(postcard::to_vec(&(next, end)).expect("two numbers"));
    bytes
}
