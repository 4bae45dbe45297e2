//! Window rules: each node aggregates its own events per time window, and all nodes evaluate the merged results
//! identically.
//!
//! [`read`] parses a rule in Vigil's native format. Each node aggregates the events it accepted in [`Counts`] and
//! writes a [`Partial`] per rule, group and window. From the partials of all nodes, in any order, every node derives
//! the same episodes ([`Windows`]). The partial format is in `record.rs`; the rules are described in
//! `docs/guides/rules.md`.

mod anomaly;
mod arrivals;
mod baseline;
mod count;
mod episodes;
mod evaluate;
mod gather;
mod key_error;
mod learning;
mod lint;
mod numbers;
mod outage;
mod outlier;
mod packed;
mod partial;
mod plan;
mod read;
mod record;
mod runs;
mod series;
mod tally;
mod timeline;
mod trial;
mod values;
mod when;

#[cfg(test)]
mod tests;

pub use anomaly::Observation;
pub use count::Counts;
pub use evaluate::Windows;
pub(crate) use gather::group_of;
pub use learning::Learning;
pub use outage::Outage;
pub use partial::Partial;
pub use read::{OwnRule, is_own, read};
pub use record::{read_partial, write_partial};
pub use tally::{Tally, TimedEvent};
pub use timeline::Timeline;
pub use trial::{Trial, TrialOutcome};

/// An error encoding or decoding a partial.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum WindowError {
    /// The record is not a partial, or has an unknown format.
    #[error("not a partial of a window: {0}; the node that wrote it may be newer, upgrade this node")]
    Malformed(&'static str),
    /// The partial exceeds the maximum record size.
    #[error("a partial is longer than a record may be; group the rule by fewer or shorter values")]
    TooLarge,
}

/// Maximum delay between a change of a count and the partial that reports it, in nanoseconds.
const WRITE_WITHIN: i64 = 10 * SECOND;
const MILLISECOND: i64 = 1_000_000;
const SECOND: i64 = 1_000_000_000;
const HOUR: i64 = 3_600 * SECOND;
const DAY: i64 = 24 * HOUR;
