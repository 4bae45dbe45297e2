//! Answers the HTTP server for the node as a whole.

pub(crate) mod backend;
pub(crate) mod resources;
pub(crate) mod status;
pub(crate) mod web;
