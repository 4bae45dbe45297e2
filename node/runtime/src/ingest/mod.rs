//! Takes events in, and applies the settings of inputs.

pub(crate) mod fleet;
pub(crate) mod inputs;
pub(crate) mod models;
pub(crate) mod plugins;
pub(crate) mod retries;
