//! Keeps the search index up to date with the log.

pub(crate) mod follower;
mod pace;
pub(crate) mod progress;
pub(crate) mod replay;
