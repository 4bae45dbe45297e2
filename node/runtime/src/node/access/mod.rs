//! Manages API tokens and user accounts.

pub(crate) mod accounts;
pub(crate) mod bootstrap;
mod free_access;
pub(crate) mod leaked_secrets;
mod offline;
pub(crate) mod recovery;
pub(crate) mod service;
pub(crate) mod tokens;
