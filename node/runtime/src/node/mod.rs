//! Users, tokens and documents, and what restricted members get of them.

pub(crate) mod access;
pub(crate) mod briefing;
pub(crate) mod documents;
