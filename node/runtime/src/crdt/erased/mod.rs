//! What erasure shares with the stores and with queries.

pub(crate) mod encrypted_filter;
pub(crate) mod late_filters;
pub(crate) mod marks;
pub(crate) mod purge_queue;
pub(crate) mod search_filter;
