//! Reads a Linux host, for the input `host` and for `vigil-sensor`.
//!
//! [`Sampler`] takes the metrics. [`Watchers`] runs a thread for each subject of events, so that one that hangs stops no
//! other. The same code runs with and without privileges, and reports as a gap whatever it is refused.

mod deadline;
mod files;
mod host;
mod kernel_notices;
mod logins;
mod processes;
mod programs;
mod sampler;
mod sockets;
mod watchers;

pub use host::Host;
pub use sampler::Sampler;
pub use watchers::{ProcessSource, Sink, Watchers, now};
