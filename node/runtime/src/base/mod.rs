//! What every subsystem builds on: the operating system, workers, and the handles for reading and writing the log.

pub(crate) mod audit_log;
pub(crate) mod authority;
pub(crate) mod calls;
pub(crate) mod class_reader;
pub(crate) mod clock;
pub(crate) mod cluster;
#[cfg(test)]
pub(crate) mod damage_for_tests;
pub(crate) mod defaults;
pub(crate) mod dns;
pub(crate) mod encryption;
pub(crate) mod endpoint;
pub(crate) mod error;
pub(crate) mod follower;
pub(crate) mod headers;
pub(crate) mod health;
pub mod limits;
pub(crate) mod logging;
pub(crate) mod metrics;
pub(crate) mod os;
pub(crate) mod positions;
pub(crate) mod public_name;
pub(crate) mod rebuild_gaps;
pub(crate) mod restore_marker;
pub(crate) mod retry_after;
pub(crate) mod shared;
pub(crate) mod started;
pub(crate) mod subsystem;
pub(crate) mod task;
pub(crate) mod wait;
pub(crate) mod worker;
pub(crate) mod writing;
