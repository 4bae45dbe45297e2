//! Hands events to other systems.

pub(crate) mod forwarding;
pub(crate) mod lake;
pub(crate) mod subscriptions;
