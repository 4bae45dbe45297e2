//! Socket, file and stdin inputs.
//!
//! Covers every input except those of the HTTP server: datagrams, streams with and without TLS, Fluentd's forward
//! protocol, Windows Event Forwarding, growing files and standard input.
//!
//! Each listener reads bytes, decodes them into events with `vigil-ingest`, and submits those to an
//! [`Intake`], which responds once they are durable. While the intake is busy, reading pauses: a stream's window fills
//! and the sender waits, a file is read later, and datagrams, which have no backpressure, are dropped and counted.
//!
//! On a crash, streams without acknowledgements lose what was read in the last tenth of a second and is not yet stored.
//! Files and the protocols with acknowledgements lose nothing: unstored data is read or sent again.

mod batcher;
mod compression;
mod confined;
mod control;
mod drain;
mod error;
mod file;
mod forward;
mod gelf;
mod intake;
mod kubernetes;
pub mod limits;
mod port;
mod proxy;
mod relp;
mod running;
mod stdin;
mod stream;
mod tcp;
mod tls;
mod udp;
mod unpack;
mod wef;

pub use compression::decompressed;
pub use confined::open_confined;
pub use error::SourceError;
pub use intake::{Intake, NotStored, Submitted};
pub use kubernetes::{Pod, PodApi, PodDetails};
pub use running::{Bound, Plan, Presented, Running, SpareSockets, StartError, start};
