//! Talks to other nodes: replication, joining and leaving.

pub(crate) mod membership;
pub(crate) mod replication;
