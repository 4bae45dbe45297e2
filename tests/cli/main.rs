//! Tests of the command line as used at a terminal.

mod backup;
mod cluster_commands;
mod demo;
mod diagnosis;
mod fake;
mod files;
mod host_changes;
mod join_failures;
mod kubernetes;
mod output;
mod policy;
mod refusals;
mod scrub;
mod service;
mod subscriptions;
mod tokens;
mod watch;
