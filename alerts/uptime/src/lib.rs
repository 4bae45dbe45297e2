//! Uptime checks and heartbeats, without IO.
//!
//! A [`Check`] is a document. A node probes its target as far as its [`NetworkPolicy`] allows, or compares the calls of
//! a heartbeat with their [`Schedule`]. Its [`Tracker`] turns the results into a [`View`], whose changes it writes to
//! its log as [`Report`]s. Every node folds the reports of all nodes into a [`Ledger`], which yields the [`Verdict`]
//! and the [`History`].

mod check;
mod heartbeat;
mod intermittent;
mod ledger;
pub mod limits;
mod policy;
mod report;
mod tracker;

pub use check::{Check, CheckError, Dns, Endpoint, HeaderValue, Http, KeywordSearch, Probe, Task};
pub use heartbeat::{Calls, Heartbeat, Schedule, Signal};
pub use ledger::{Agreement, Hearing, History, Ledger, Outlook, Period, SiteOutlook, SiteState, Verdict};
pub use policy::{NetworkPolicy, Refused, parse_network};
pub use report::{Entry, Health, Report, Session, View};
pub use tracker::{Outcome, Tracker, next_round};
