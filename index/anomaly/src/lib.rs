//! Finds what is unusual, without settings: a value in a series ([`Detector`]), or a member among its [`peers`].
//!
//! The `anomaly` pipe, window rules and PromQL all use this crate. `docs/guides/anomalies.md` describes the methods.

mod chart;
mod detector;
pub mod limits;
mod monitor;
pub mod peers;
mod range;
mod season;
mod sorted;
#[cfg(test)]
mod tests;

pub use chart::{Chart, ChartPoint, rounded};
pub use detector::{Detector, Sign, Verdict};
pub use monitor::Monitor;
