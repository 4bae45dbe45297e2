//! What this node knows of itself and of the other members.

pub(crate) mod block_rate;
pub(crate) mod home_cluster;
pub(crate) mod identity;
pub(crate) mod last_contact;
pub(crate) mod link_status;
pub(crate) mod members;
pub(crate) mod not_here;
mod oldest_missing;
pub(crate) mod peer_snapshot;
pub(crate) mod peer_status;
pub(crate) mod restricted;
pub(crate) mod software;
