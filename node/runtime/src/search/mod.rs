//! Runs queries against the index, the in-memory buffer and the log.

pub(crate) mod dropped;
pub(crate) mod first_pages;
pub(crate) mod pool;
pub(crate) mod queries;
pub(crate) mod query_metrics;
mod samples;
pub(crate) mod service;
pub(crate) mod snapshot;
pub(crate) mod source;
mod trace;
pub(crate) mod unindexed;
