//! The peer transport: QUIC links to members, streams for range pulls, and a join endpoint for new nodes.
//!
//! The transport moves bytes between authenticated keys. Higher layers decide what the bytes mean, who is a member and
//! what to send next.
//!
//! ```text
//! member link:  one sync stream (frames both ways) + one stream for each pull or call (request, frames, end)
//! stranger:     the join endpoint only: one request, one answer, ten seconds, a small quota
//! ```
//!
//! Nodes use QUIC version 1 over UDP, with TLS 1.3 and libp2p certificates, which authenticate the node's Ed25519 key.
//!
//! # Protocols
//!
//! `<c>` is the first 16 characters of the cluster id in base32, so a node of another cluster does not know these
//! names.
//!
//! - `/vigil/<c>/sync/1`: the link: frames in both directions for as long as it lasts. Open to members; others get
//!   `Goodbye(NotMember)`.
//! - `/vigil/<c>/range/1`: one pull: a request, then frames, then the end of the stream. Open to members.
//! - `/vigil/<c>/call/1`: calls in a row, such as parts of queries: each a request, then replies. Open to members.
//! - `/vigil/join/1`: the join endpoint: one request and one response, ≤ 16 KiB each, 10 s. Open to everyone.
//! - `/vigil/<c>/kad/1`, topic `vigil/<c>/announce/1`, identify, ping, relay, dcutr: used if enabled. Open to members.
//! - ALPN `vigil-bulk/1/<c>`, UDP port + 1: the bulk lane: pulls as on `range`, over a separate QUIC endpoint with BBR.
//!   Open to members.
//!
//! At most 32 non-members are connected at once, 8 per IP address, each for 10 seconds.
//!
//! The bytes are specified in `frames.rs` (framing), `greeting.rs` (sync stream), `range.rs` (pulls) and `call/`.

mod accept;
mod address;
mod announcement;
mod bulk;
mod call;
mod command;
mod compression;
mod dialler;
mod discovery;
mod driver;
mod frames;
mod greeting;
mod history;
mod join;
mod lane;
mod limiter;
pub mod limits;
mod link;
mod lock;
mod members;
mod members_only;
mod network;
mod queue;
mod range;
mod registry;
mod shared;
mod streams;
mod transport;
mod types;

pub use announcement::Validation;
pub use call::{CallError, CallRefusal, IncomingCall, ReplyReader, ReplySender};
pub use frames::{EncodedFrame, FrameEncoder, Outgoing};
pub use range::{RangeReader, Serving};
pub use transport::Transport;
pub use types::{
    DialFailure, Discovery, LaneChoice, LinkInfo, LinkStats, StreamError, TransportConfig, TransportError,
    TransportEvent,
};
