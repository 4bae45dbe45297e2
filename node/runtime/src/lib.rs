//! Runs the node's state machine with a real clock, threads and disk: startup, serving and clean shutdown.

mod alerts;
mod api;
mod base;
mod crdt;
mod engine;
mod erasure;
mod export;
mod gossip;
mod index;
mod ingest;
mod node;
mod startup;

pub use vigil_api::EmbeddedFiles;

pub use crate::alerts::backtest;
pub use crate::alerts::rules::{ReadRules, faults, read_rules};
pub use crate::api::web::use_web_files;
pub use crate::base::clock::jumps::use_test_clock;
pub use crate::base::clock::now;
pub use crate::base::cluster::software::VERSION;
pub use crate::base::error::{DAMAGE_REMEDY, RunError};
pub use crate::base::limits;
pub use crate::base::logging::{LogFormat, start_logging};
pub use crate::base::os::cpu::of_this_thread as cpu_of_this_thread;
pub use crate::base::os::reload_outcome::{ReloadOutcome, ReloadRequest};
pub use crate::base::started::{Ended, Started};
pub use crate::crdt::backup::export::{ExportError, archive_of};
pub use crate::crdt::integrity::audit::{damage_status, walk_status};
pub use crate::crdt::rebuild::{RebuildError, accept_loss_of_stopped, rebuild_store};
pub use crate::ingest::inputs::{scrubbed, trace};
pub use crate::node::access::recovery::{RecoveryError, RecoveryOrder, request_recovery};
pub use crate::startup::run;
pub use crate::startup::test_barrier::use_test_barrier;
