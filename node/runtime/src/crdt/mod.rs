//! The upkeep of the stored log: opening, deleting, moving, verifying and copying it.

pub(crate) mod backup;
pub(crate) mod cold_storage;
pub(crate) mod compaction;
pub(crate) mod erased;
pub(crate) mod former_cluster;
pub(crate) mod integrity;
pub(crate) mod interest;
pub(crate) mod open;
pub(crate) mod personal;
pub(crate) mod placement;
pub(crate) mod pruning;
pub(crate) mod rebuild;
pub(crate) mod retention;
pub(crate) mod signed_bodies;
pub(crate) mod wire;
