//! Alerts in the sense of Prometheus: conditions with labels that fire until their source says that they have ended.
//!
//! The source is a metric rule, a check, a workflow's threshold, or a client of the Alertmanager API. In each case,
//! a node writes the labels and annotations as an ordinary event ([`AlertDetails`]), which can be erased, and then a
//! finding that names the event and holds only a hash of the labels ([`AlertReport`]). Every node folds the reports of
//! all nodes into the same proposals for incidents ([`AlertBook`]).

mod book;
mod change;
mod details;
mod history;
mod report;
#[cfg(test)]
mod tests;

pub use book::AlertBook;
pub use change::{AlertChange, Observation, REPEAT_EVERY};
pub use details::{ALERT_NAME, AlertDetails, MISSING_DATA, truncated};
pub(crate) use details::{read_pairs, write_pairs};
pub use history::{Firing, Standing};
pub use report::{AlertKey, AlertReport, AlertSource, ReportedState};
