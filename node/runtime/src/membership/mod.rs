//! Manages the node's identity and the members of its cluster.

pub(crate) mod changes;
mod drain;
mod grants;
pub(crate) mod home_cluster;
pub(crate) mod identity;
pub(crate) mod join;
pub(crate) mod members;
mod requests;
mod role_change;
pub(crate) mod service;
mod staying;
