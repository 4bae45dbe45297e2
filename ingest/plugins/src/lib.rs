//! Runs plugins: programs that produce, transform or deliver events, and speak JSON lines on stdin and stdout.
//!
//! [`Plugins`] gives each [`Definition`] a thread with a queue. There a supervisor owns the process, sends it one request
//! at a time, and replaces it when it fails. Events stay with the caller until a valid answer has arrived, so no failure
//! of a plugin loses one. `docs/guides/plugins.md` specifies the protocol.

mod definition;
mod diagnostics;
mod error;
mod events;
mod files;
mod group;
mod input;
mod json;
pub mod limits;
mod process;
mod protocol;
mod registry;
mod status;
mod supervisor;
mod transform;
mod trial;
mod worker;

pub use definition::{Definition, Definitions, Kind, OnFailure, read_definitions};
pub use error::PluginError;
pub use files::Storage;
pub use input::Pulled;
pub use registry::Plugins;
pub use status::{PluginState, PluginStatus};
pub use trial::{Trial, try_plugin};
