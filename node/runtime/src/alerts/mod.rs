//! Evaluates rules, tracks incidents and sends notifications.

pub(crate) mod actions;
pub(crate) mod assets;
pub mod backtest;
pub(crate) mod briefing;
mod context;
mod detection;
mod evidence;
pub(crate) mod fork_alerts;
pub(crate) mod language_model;
pub(crate) mod metric_rules;
pub(crate) mod notifying;
mod outages;
mod outbox;
pub(crate) mod overflow;
mod replica;
pub(crate) mod report;
pub(crate) mod roster;
pub(crate) mod routing;
mod rule_health;
pub(crate) mod rules;
pub(crate) mod state;
pub(crate) mod status_pages;
pub(crate) mod subsystem;
pub(crate) mod uptime;
pub(crate) mod workflows;
