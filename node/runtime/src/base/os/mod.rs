//! Wraps the CPU accounting, files and limits of the operating system.

pub(crate) mod addresses;
pub(crate) mod cpu;
pub(crate) mod files;
pub(crate) mod loopback;
pub(crate) mod memory;
pub(crate) mod open_files;
pub(crate) mod pod;
pub(crate) mod program;
pub(crate) mod reload_outcome;
pub(crate) mod service_manager;
pub(crate) mod signals;
