//! What the registrar is told: the proposals of the sources, and the facts that it judges them by.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use vigil_lifecycle::Arrival;
use vigil_model::{EventId, GroupKey, NodeId, Severity, Timestamp};

use crate::incidents::{Case, Excerpt};

/// What a source currently knows about one episode. A later proposal with the same id replaces it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Proposal {
    pub case: Case,
    pub source: Source,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Source {
    /// A rule about events. The labels have yet to be read from those.
    Rule(Detection),
    /// An alert, with the event that its labels come from.
    Alert(Option<EventId>),
    /// A node, about a problem that it has noticed. Its proposals add up.
    Report,
}

/// How a rule has found an episode.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Detection {
    /// An event of each host, with the hash of that host.
    pub examples: Vec<(GroupKey, EventId)>,
    /// Whether the evidence may have hosts that the examples lack.
    pub lacks_examples: bool,
    /// When a node accepted its latest event, if known.
    pub arrived: Option<Timestamp>,
    /// How its recent events have come in; empty if that is not known.
    pub arrivals: Vec<Arrival>,
    /// Whether its group is expected only because an earlier version of the rule has counted it.
    pub is_inherited: bool,
    /// Whether it is so old that only a notification or a decision can show that it was an incident at the time.
    pub is_doubtful: bool,
}

impl Proposal {
    pub fn report(case: Case) -> Proposal {
        Proposal { case, source: Source::Report }
    }

    pub(super) fn detection(&self) -> Option<&Detection> {
        match &self.source {
            Source::Rule(detection) => Some(detection),
            Source::Alert(_) | Source::Report => None,
        }
    }
}

/// The rules about events that are in force.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WatchedRules {
    /// How many activations and deactivations of rules this node knows. A member with fewer has outdated rules.
    pub generation: u64,
    pub by_id: BTreeMap<String, WatchedRule>,
    /// The rules that are in force, but that this node cannot read.
    pub unreadable: BTreeSet<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WatchedRule {
    /// See [`RuleVersion::definition`](crate::RuleVersion::definition).
    pub definition: [u8; 8],
    pub severity: Severity,
    pub pattern: Pattern,
    /// Its window or timespan.
    pub span: Duration,
    /// When its present text was activated.
    pub activated: Timestamp,
    /// When it may have begun to count other events.
    pub recounts: RecentTimes,
    /// How long after its last evidence the rule may take to end an incident by itself.
    pub confirms_within: Duration,
}

/// The last times at which something has happened, the latest first.
pub type RecentTimes = [Option<Timestamp>; 8];

/// What a rule looks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pattern {
    SingleEvents,
    Correlation,
    /// Something in the events of a window.
    Window,
    /// Too few events in a window. Only further events can refute that.
    Shortfall,
}

/// How far detection has come on this node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DetectionProgress {
    /// All evidence up to this time is proposed, unless a rule is listed below.
    pub until: Timestamp,
    /// The same for the rules that wait for the end of a window.
    pub of_waiting_rules: BTreeMap<String, Timestamp>,
    /// The rules that have dropped counts for lack of memory.
    pub overflowing: BTreeSet<String>,
}

/// Where this node knows that it lacks data.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BlindSpots {
    /// Members that people know to be absent, or that have only just returned. Their senders seem silent.
    pub absent: BTreeSet<NodeId>,
    /// When this node started, while it is still fetching what it has missed.
    pub syncing_since: Option<Timestamp>,
}

/// Reads the events behind episodes. It answers at once, and fetches what it lacks for a later call.
pub trait Events {
    /// Returns the excerpts that an incident with the `known` ones needs for a case. Only its events after the time
    /// `after` name hosts, because the others belong to earlier incidents.
    fn excerpts(&self, case: &Case, detection: &Detection, known: &[&Excerpt], after: Option<Timestamp>) -> Excerpts;

    /// Whether all the evidence that a case lists is erased, or comes from a stolen key.
    fn are_void(&self, case: &Case) -> bool;

    /// Whether the rule, as it is now, matches any of the events of a case. If those are gone, its labels may still tell.
    fn retest(&self, case: &Case, detection: &Detection) -> Retest;
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Excerpts {
    pub found: Vec<Excerpt>,
    /// Whether a later call may find more, because another member or cold storage has events.
    pub is_incomplete: bool,
    /// Whether the case has hosts for which there is no excerpt.
    pub has_more_hosts: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Retest {
    Matches,
    Excluded,
    /// They no longer exist.
    Gone,
    /// They are being fetched.
    Unknown,
}
