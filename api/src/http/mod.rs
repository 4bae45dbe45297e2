//! What all handlers need to read requests and write responses.

pub(crate) mod body;
pub(crate) mod decompress;
pub(crate) mod failure;
pub(crate) mod json_body;
pub(crate) mod params;
pub(crate) mod public_url;
pub(crate) mod reply;
pub(crate) mod routes;
