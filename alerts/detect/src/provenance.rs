//! Where and when the events of an episode came in.

use vigil_lifecycle::Arrival;
use vigil_model::{EventId, GroupKey, Timestamp};

/// An event that stands for those of its host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Example {
    /// The hash of the host. It is zero if the rule keeps hosts apart anyway.
    pub host: GroupKey,
    pub event: EventId,
}

/// What an incident needs to know about an episode besides its evidence, which lists only the first events.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Provenance {
    /// One for each host and node, and one more than [`EXAMPLES_MAX`](crate::limits::EXAMPLES_MAX) if there are more.
    pub examples: Vec<Example>,
    /// Events from after the episode, of hosts that had events in it. The late events of others have made it hold.
    pub later_examples: Vec<Example>,
    /// Whether the evidence may have hosts that the examples lack.
    pub lacks_examples: bool,
    /// How its recent events have come in. Members of release 0.2 do not say.
    pub arrivals: Vec<Arrival>,
    /// Whether its group is expected only because an earlier version of the rule has counted it.
    pub is_inherited: bool,
}

/// Returns the whole seconds from an event's time until a node received it, rounded up.
pub(crate) fn delay_s(time: Timestamp, received: Timestamp) -> u32 {
    let nanoseconds = received.0.saturating_sub(time.0).max(0).unsigned_abs();
    u32::try_from(nanoseconds.div_ceil(1_000_000_000)).unwrap_or(u32::MAX)
}
