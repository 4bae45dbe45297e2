//! Decodes NetFlow v5, NetFlow v9 (RFC 3954) and IPFIX (RFC 7011) datagrams into flows with the field names of ECS.
//!
//! A [`Collector`] takes datagrams and their arrival times, and yields [`Flow`]s, and [`Problem`]s such as loss.
//!
//! `netflow_parser` reads headers, templates and values, and knows the names and types of the information elements.
//! Its stateful parser is not used: that reads the clock, and drops the rest of a set without an error after an empty
//! variable-length field. So this crate keeps the templates, and divides sets into records.

mod collector;
mod elements;
mod exporter;
mod flow;
pub mod limits;
mod message;
mod options;
mod problem;
mod sequence;
mod teardowns;
mod template;
#[cfg(test)]
mod tests;
mod times;
mod totals;

pub use collector::Collector;
pub use flow::Flow;
pub use message::{Malformed, Origin, Version};
pub use problem::{Problem, ProblemKind};
