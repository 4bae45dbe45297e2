//! Tests of the command line as used at a terminal.

mod backup;
mod cluster_commands;
mod demo;
mod fake;
mod files;
mod join_failures;
mod kubernetes;
mod output;
mod refusals;
mod scrub;
mod service;
mod tokens;
