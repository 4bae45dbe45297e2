//! Evaluates rules, tracks incidents and sends notifications.

pub mod backtest;
pub(crate) mod detection;
pub(crate) mod fork_alerts;
pub mod forwarded;
pub(crate) mod overflow;
pub(crate) mod rules;
pub(crate) mod settings;
pub(crate) mod state;
pub(crate) mod subsystem;
