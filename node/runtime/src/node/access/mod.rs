//! Manages API tokens and user accounts.

pub(crate) mod accounts;
pub(crate) mod bootstrap;
pub(crate) mod leaked_secrets;
pub(crate) mod recovery;
pub(crate) mod service;
pub(crate) mod tokens;
