//! Indexes events and samples, and answers queries.

pub(crate) mod indexing;
pub(crate) mod promql;
pub(crate) mod reader;
pub(crate) mod remote;
pub(crate) mod scraping;
pub(crate) mod search;
pub(crate) mod series;
pub(crate) mod traces;
