//! Creates backups and archives, imports archives, and reports which events have a copy elsewhere.

mod cluster;
pub(crate) mod create;
pub(crate) mod erased;
pub(crate) mod export;
pub(crate) mod import;
mod lacks;
pub(crate) mod prune;
mod recovery;
pub(crate) mod redundancy;
pub(crate) mod schedule;
pub(crate) mod service;
