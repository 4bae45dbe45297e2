//! Partials: one node's aggregate for one group in one window.
//!
//! Only a log's author counts it. Of two partials that differ only in their aggregate, the one with the higher count
//! wins, so the result is a function of the set of partials.

use vigil_lifecycle::Arrival;
use vigil_model::{GroupKey, LogId, Timestamp};

use super::tally::Tally;
use super::timeline::Timeline;
use crate::Example;

/// The aggregate of a range of blocks of one log, for one rule, group and window.
///
/// It covers every event in blocks `from..upto` of `log` that matches the rule and falls into this group and window. A
/// partial with the same `log` and `from` and a later `upto` supersedes it, whenever it arrives. Partials with another
/// `log` or `from` cover other events and are added.
#[derive(Clone, Debug, PartialEq)]
pub struct Partial {
    pub rule: String,
    /// What was counted: [`Window::counted`](crate::Window::counted).
    pub counted: [u8; 8],
    pub group: GroupKey,
    /// The start of the window.
    pub start: Timestamp,
    /// The log whose events were counted.
    pub log: LogId,
    /// The first block covered.
    pub from: u64,
    /// The end of the block range, exclusive.
    pub upto: u64,
    /// The aggregate of the events.
    pub tally: Tally,
    pub timeline: Timeline,
    /// How the events have reached the node. Members of release 0.2 do not say.
    pub arrival: Option<Arrival>,
    /// The last event, and one of each host that no earlier partial with this `log` and `from` has named.
    pub examples: Vec<Example>,
}
