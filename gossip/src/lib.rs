//! The replication state machine: tracks which peer holds what and decides what to send next. Performs no IO.
//!
//! The caller feeds [`Event`]s and the time to [`Gossip::handle`], and performs the resulting [`GossipEffect`]s. Only
//! positions, hashes and byte counts pass through this crate, never blocks.
//!
//! # Exchange
//!
//! `message.rs` specifies the messages.
//!
//! 1. Both sides send hello at once. The link is closed if the versions do not overlap, the peer uses this node's key,
//!    or its peer score is too low.
//! 2. If the digests differ, the side with more blocks (on a tie, the higher key) sends its whole frontier. The other
//!    compares, pulls, reports at once where it is ahead, and reports the rest in the next round. If no frontier comes
//!    within two rounds, the other side sends its own.
//! 3. After that, only changes are sent. A node announces its own blocks at once. A head learned from its author is
//!    confirmed to the author within 30 ms, and sent to other peers within 250 ms unless they are known to have it.
//!    Everything else waits for the next round, once a second. A round sends a `digest` if that has changed, and asks
//!    whether there is more to report (`catch_up.rs`). With nothing else to send, it is one byte (`same`).
//! 4. Unknown short names are requested with `who`, differing closed epochs with `unfold`. Four quiet rounds with
//!    different digests trigger `resend`, which repeats after 8, 16, 32, 64 and then every 64 rounds.
//! 5. Equal block counts with different hashes, a broken chain, or an occasional `probe` of a random position start a
//!    binary search. At the point of divergence, `show` fetches the header that proves the fork.
//!
//! Traffic in both directions, without framing, as measured in `gossip/tests/network/figures.rs`:
//!
//! - idle round, 1,000 logs: 6 bytes
//! - 1,000 logs, all advanced while one side was offline: 13.2 KB and one round trip (hello, frontier) before the first
//!   pull
//! - 1,000 logs of 100 nodes, 900 of them closed: under 3.2 KB
//!
//! # Limits
//!
//! The limits on queues, pulls, claimed logs and searches are `LINK_*`, `PULL_*` and `SERVES_MAX` in
//! `base/model/src/limits.rs`. A pull asks for at most half the blocks that the node has capacity for (or 32, if that many
//! fit). `standing.rs` has the penalties for protocol violations.

mod announce;
mod audit;
mod bounds;
mod catch_up;
mod config;
mod copies;
mod drain;
mod entry;
mod greet;
#[cfg(test)]
mod hostile;
pub mod limits;
mod logs;
mod machine;
mod message;
mod names;
mod peer;
mod peer_score;
mod placement;
mod plan;
mod receive_frontier;
mod restrictions;
mod rounds;
mod send_frontier;
mod serve;
mod status;
mod types;
mod work;

pub use catch_up::CaughtUp;
pub use config::{Config, Interest};
pub use machine::Gossip;
pub use message::{Hello, Message, PROTOCOL, WireError};
pub use placement::{Holders, Placement};
pub use restrictions::{Cut, Restrictions};
pub use status::{Lag, PeerView, Progress};
pub use types::{Bound, End, Event, Fault, Goodbye, GossipEffect, Link, LogView, Part, Pull, PullId, ServeId};
