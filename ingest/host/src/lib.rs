//! Turns what a Linux host shows into metrics and events, for the input `host` and for `vigil-sensor`.
//!
//! This crate parses the kernel's formats, compares one look at the host with the previous one, and builds the events.
//! `vigil-host-linux` does the reading. Metrics have node_exporter's names, and events the field names of Sigma.

pub mod connector;
mod event;
pub mod files;
pub mod limits;
pub mod logins;
pub mod metrics;
pub mod processes;
mod protocol;
mod settings;
pub mod sockets;
mod text;
mod users;

pub use event::Event;
pub use protocol::{Gap, Loss, Message, REPORT_INTERVAL, Report};
pub use settings::{InputSettings, Scope, SensorSettings, Subject};
pub use text::text_of;
pub use users::{User, Users};
