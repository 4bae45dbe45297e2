//! Manages the node's identity and the members of its cluster.

mod drain;
mod grants;
pub(crate) mod join;
mod requests;
mod role_change;
pub(crate) mod service;
mod staying;
