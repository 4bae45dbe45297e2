//! Calls between members: one request and any number of replies, on a stream that carries one call at a time.
//!
//! Every frame starts with a tag. A *message* is any number of `More` frames and one `Last` frame.
//!
//! ```text
//! caller:  Kind ‖ name of the call    the request, a message    Read, after every 4 parts of replies that it has read
//! callee:  the replies, each a message    then one of Done, Busy, UnknownKind, Failed ‖ text
//! ```
//!
//! The caller keeps its half of the stream open for as long as it wants replies; closing it cancels the call.
//! After `Done`, the stream stays open for the next call, which saves the round trip that negotiates a new one. Every
//! other outcome closes it.
//!
//! Calls share the connection of the link, and must not starve it. The callee therefore sends only a few parts beyond
//! those that the caller has read, so that stalled calls cannot fill the connection's receive window. Under a bandwidth
//! limit, all calls together wait in line as one stream does.
//!
//! The transport dials every member by itself, so a member without a link is unreachable, and a call to it fails at
//! once.

mod callee;
mod caller;
mod parts;

pub(crate) use callee::accept;
pub use callee::{CallRefusal, IncomingCall, ReplySender};
pub use caller::{CallError, ReplyReader};

use crate::frames::{FrameReader, FrameWriter};
use crate::lane::Halves;

/// Both directions of a stream for calls.
pub(crate) struct CallStream {
    reader: FrameReader,
    writer: FrameWriter,
}

impl CallStream {
    fn new((read, write): Halves) -> CallStream {
        CallStream { reader: parts::reader(read), writer: FrameWriter::new(write) }
    }
}
