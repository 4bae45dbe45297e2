//! Layers that every request passes before its handler. `router.rs` stacks them.

pub(crate) mod fairness;
pub(crate) mod guard;
pub(crate) mod metrics;
pub(crate) mod path_aliases;
mod restricted;
pub(crate) mod slashes;
mod trace;
