//! Reports the node's status, metrics and resource usage, and sets up its diagnostic log.

pub(crate) mod health;
pub(crate) mod logging;
pub(crate) mod metrics;
pub(crate) mod resources;
pub(crate) mod status;
