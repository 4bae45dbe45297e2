//! Exchanges blocks with peers, and tracks how far each of them is.

pub(crate) mod addresses;
pub(crate) mod copies;
mod framing;
pub(crate) mod links;
pub(crate) mod network;
pub(crate) mod peering;
pub(crate) mod pulls;
pub(crate) mod replicator;
pub(crate) mod serve;
pub(crate) mod service;
pub(crate) mod trace;
