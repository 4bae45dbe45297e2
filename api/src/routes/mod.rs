//! Handlers of Vigil's own endpoints, one module per subject.
//!
//! To add an endpoint, write its handler in the subject's module, list it in that module's `routes` or in `router.rs`,
//! and describe it in `openapi.json`, whose schemas `schemas` generates.

pub(crate) mod accounts;
pub(crate) mod actions;
pub(crate) mod alerts;
pub(crate) mod archive;
pub(crate) mod assets;
pub(crate) mod backup;
pub(crate) mod checks;
pub(crate) mod cold_storage;
pub(crate) mod discover;
pub(crate) mod documents;
pub(crate) mod events;
pub(crate) mod evidence;
pub(crate) mod explain;
pub(crate) mod fleet;
pub(crate) mod forwarders;
pub(crate) mod health;
pub(crate) mod ingest;
pub(crate) mod lake;
pub(crate) mod leaked_secrets;
pub(crate) mod local_accounts;
pub(crate) mod logging;
pub(crate) mod membership;
pub(crate) mod models;
pub(crate) mod paging;
pub(crate) mod peers;
pub(crate) mod placement;
pub(crate) mod plugins;
pub(crate) mod privacy;
pub(crate) mod query;
pub(crate) mod rebuild;
pub(crate) mod report;
pub(crate) mod retention;
pub(crate) mod rules;
pub(crate) mod schedules;
pub(crate) mod sso;
pub(crate) mod status_pages;
pub(crate) mod subscriptions;
pub(crate) mod sync;
pub(crate) mod tail;
pub(crate) mod tokens;
pub(crate) mod trace_search;
pub(crate) mod traces;
pub(crate) mod verify;
pub(crate) mod workflows;
