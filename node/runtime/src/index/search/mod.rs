//! Runs queries against the index, the in-memory buffer and the log, and on other members for what is not here.

pub(crate) mod admission;
mod definitions_call;
mod fetched_bodies;
pub(crate) mod first_pages;
mod holder;
mod input;
pub(crate) mod late_blocks;
mod lookup;
mod moved_cursors;
pub(crate) mod pool;
pub(crate) mod queries;
pub(crate) mod query_metrics;
pub(crate) mod records_call;
mod remote_tail;
mod samples;
pub(crate) mod service;
pub(crate) mod snapshot;
pub(crate) mod source;
mod spread;
mod tail_marks;
mod trace;
pub(crate) mod unindexed;
mod watched;
