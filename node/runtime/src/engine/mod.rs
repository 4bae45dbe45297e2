//! Runs the node's state machine: the core thread, and the workers that hash, check and write blocks.

pub(crate) mod checker;
pub(crate) mod core;
pub(crate) mod disk_space;
pub(crate) mod hasher;
pub(crate) mod in_flight;
pub(crate) mod merger;
pub(crate) mod start_record;
mod store_probe;
pub(crate) mod submit_change;
pub(crate) mod writer;
