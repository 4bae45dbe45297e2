//! Cases: what is known about an incident, apart from the decisions of people and its notifications.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

use vigil_anomaly::Chart;
use vigil_assets::Affected;
use vigil_lifecycle::Lifecycle;
use vigil_model::{Episode, IncidentId, NodeId, Severity, Timestamp};

use super::Host;
use super::reports::reported;
use crate::alerts::AlertDetails;
use crate::label_matcher::Labels;
use crate::limits::INCIDENT_ALIASES_MAX;

/// The labels that every case has. All others come from events.
pub const OWN_LABELS: [&str; 3] = ["alertname", "rule", "severity"];

/// An incident as its records describe it, or an episode that a source proposes as one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Case {
    /// That of an incident spans all the episodes that it has taken in.
    pub episode: Episode,
    /// `alertname`, `rule`, `severity`, and the labels that all its events share.
    pub labels: Labels,
    /// Whether no event has given it labels, because all were out of reach or are erased.
    pub lacks_labels: bool,
    /// The values that labels had in store format 5, where they differ. Silences, routes and inhibitions read them.
    pub literal_labels: Labels,
    /// Further fields of an event that may name assets, such as the user.
    pub subjects: Labels,
    /// The most critical first, and the related ones last.
    pub assets: Vec<Affected>,
    /// Empty unless it is about several hosts.
    pub hosts: Arc<[Host]>,
    /// Whether it has events of hosts that it cannot name.
    pub has_more_hosts: bool,
    /// What the rule detects, and how to respond.
    pub description: String,
    /// Whether it was detected too late to notify anyone.
    pub late: bool,
    /// Whether there were more events than are retained, so that the count is a lower bound.
    pub at_least: bool,
    pub ending: Ending,
    /// `None` if it is about events that have happened, and not about a condition that can become clear.
    pub lifecycle: Option<Lifecycle>,
    /// Present if it is an [alert](crate::alerts).
    pub alert: Option<Arc<AlertDetails>>,
    /// Present if a rule has found an anomaly or an outlier.
    pub chart: Option<Arc<Chart>>,
    /// The node that all of its evidence comes from. Detection works that out only for restricted members.
    pub sole_site: Option<NodeId>,
    /// The nodes that have received its events, if there are more events than the episode lists.
    pub authors: BTreeSet<NodeId>,
    pub filing: Filing,
}

/// What only the records of an incident know.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Filing {
    /// When it was first recorded.
    pub opened: Timestamp,
    /// When it was last recorded.
    pub stated: Timestamp,
    pub version: RuleVersion,
    pub(crate) last_episode: LastEpisode,
    /// The latest end that further evidence has undone.
    pub(crate) undone_end: Option<Timestamp>,
    /// Whether it is from the time of release 0.2, which made an incident of every episode.
    pub(crate) is_imported: bool,
}

/// The rules under which an incident was opened, or found to go on.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct RuleVersion {
    /// See [`WatchedRules::generation`](crate::registrar::WatchedRules::generation).
    pub generation: u64,
    /// The hash of all that decides when the incidents of its rule open and end.
    pub definition: [u8; 8],
}

/// Where the last episode of an incident begins. Detection forgets the earlier ones, so their events are counted here.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct LastEpisode {
    pub(crate) from: Timestamp,
    pub(crate) events_before: u64,
}

/// How an incident ends if nobody resolves it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Ending {
    /// When its source says so, or when there has been no new evidence for long enough.
    WhenQuiet,
    /// Only when its source says so. Until then, a lack of evidence means that nobody knows.
    WhenReported,
    Ended(End),
}

/// The end of an incident.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct End {
    pub at: Timestamp,
    pub reason: EndReason,
}

/// Why an incident has ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum EndReason {
    /// Its condition no longer holds, or its events have stopped.
    #[default]
    Recovered,
    /// A person or a workflow has resolved it.
    ByHand,
    /// Its rule was edited, and does not raise it any more.
    RuleChanged,
    /// Nothing evaluates its condition any more, which may still hold.
    NoLongerWatched,
}

impl EndReason {
    pub const ALL: [EndReason; 4] =
        [EndReason::Recovered, EndReason::ByHand, EndReason::RuleChanged, EndReason::NoLongerWatched];

    /// Returns its name in records and in the API.
    pub fn name(self) -> &'static str {
        match self {
            EndReason::Recovered => "recovered",
            EndReason::ByHand => "by_hand",
            EndReason::RuleChanged => "rule_changed",
            EndReason::NoLongerWatched => "no_longer_watched",
        }
    }

    pub fn named(name: &str) -> Option<EndReason> {
        EndReason::ALL.into_iter().find(|reason| reason.name() == name)
    }

    /// Returns its words for people.
    pub fn phrase(self) -> String {
        self.name().replace('_', " ")
    }
}

impl Ending {
    pub fn ended(at: Timestamp, reason: EndReason) -> Ending {
        Ending::Ended(End { at, reason })
    }

    /// Returns how the incident ends if it has not ended yet.
    pub(crate) fn undone(self) -> Ending {
        if self == Ending::WhenReported { self } else { Ending::WhenQuiet }
    }

    pub fn end(self) -> Option<End> {
        match self {
            Ending::Ended(end) => Some(end),
            Ending::WhenQuiet | Ending::WhenReported => None,
        }
    }
}

impl Case {
    /// What the rule id begins with if the threshold of a workflow has opened the case: `workflow:ID/NAME`.
    pub const WORKFLOW_ORIGIN: &str = "workflow:";

    /// The same for a check: `check:ID/down`.
    pub const CHECK_ORIGIN: &str = "check:";

    /// The same for a fire drill. No rule file can have this id.
    pub const DRILL_ORIGIN: &str = "vigil:drill";

    pub fn is_drill(&self) -> bool {
        self.alert.is_some() && self.episode.rule.starts_with(Case::DRILL_ORIGIN)
    }

    /// Returns the id of the check that has opened it.
    pub fn check(&self) -> Option<&str> {
        self.source_after(Case::CHECK_ORIGIN)
    }

    pub(crate) fn is_of_heartbeat(&self) -> bool {
        self.check().is_some() && self.labels.get("type").is_some_and(|name| name == "heartbeat")
    }

    /// Returns how often its condition has come back soon after it was resolved.
    pub fn reopenings(&self) -> u32 {
        self.lifecycle.and_then(|lifecycle| lifecycle.occurrence).map_or(0, |occurrence| occurrence.relapses.reopenings)
    }

    /// Returns the id of the workflow whose threshold has opened it.
    pub fn workflow(&self) -> Option<&str> {
        self.source_after(Case::WORKFLOW_ORIGIN)
    }

    fn source_after(&self, origin: &str) -> Option<&str> {
        self.alert.as_ref()?;
        let (id, _name) = self.episode.rule.strip_prefix(origin)?.split_once('/')?;
        Some(id)
    }

    /// Creates a case. `labels` come from the evidence: the rule's grouping fields, and `host` if present.
    pub fn new(episode: Episode, labels: Labels, description: String) -> Case {
        Case {
            labels: with_own_labels(labels, &episode),
            episode,
            lacks_labels: false,
            literal_labels: Labels::new(),
            subjects: Labels::new(),
            assets: Vec::new(),
            hosts: Arc::default(),
            has_more_hosts: false,
            description,
            late: false,
            at_least: false,
            ending: Ending::WhenQuiet,
            lifecycle: None,
            alert: None,
            chart: None,
            sole_site: None,
            authors: BTreeSet::new(),
            filing: Filing::default(),
        }
    }

    /// Creates a case with exactly these labels, to see what would happen to it.
    pub fn imagined(labels: Labels, assets: Vec<Affected>) -> Case {
        let severity = labels.get("severity").and_then(|name| name.parse().ok()).unwrap_or(Severity::Medium);
        let episode = reported("", "", Timestamp(0), String::new(), severity, (Timestamp(0), super::FIRST_PLACE));
        Case { labels, assets, ..Case::new(episode, Labels::new(), String::new()) }
    }

    /// Whether a rule about events has raised it.
    pub fn is_of_log_rule(&self) -> bool {
        self.alert.is_none() && !self.is_reported()
    }

    /// Whether it has ended because its rule about events was changed, or no longer watches it.
    pub(crate) fn has_lost_its_rule(&self) -> bool {
        let reason = self.ending.end().map(|end| end.reason);
        self.is_of_log_rule() && matches!(reason, Some(EndReason::RuleChanged | EndReason::NoLongerWatched))
    }

    /// Returns its id and its aliases.
    pub fn names(&self) -> impl Iterator<Item = IncidentId> {
        std::iter::once(self.episode.id).chain(self.episode.aliases.iter().copied())
    }

    pub(crate) fn has_name(&self, name: IncidentId) -> bool {
        self.episode.id == name || self.episode.aliases.binary_search(&name).is_ok()
    }

    /// Gives it further names, as far as there is room.
    pub(crate) fn add_aliases(&mut self, names: impl IntoIterator<Item = IncidentId>) {
        for name in names.into_iter().filter(|name| *name != self.episode.id) {
            let aliases = &mut self.episode.aliases;
            if let (Err(place), true) = (aliases.binary_search(&name), aliases.len() < INCIDENT_ALIASES_MAX) {
                aliases.insert(place, name);
            }
        }
    }

    /// Returns the time from which its age counts. Old events that arrive today make an incident of today.
    pub(crate) fn last_sign(&self) -> Timestamp {
        self.episode.due.max(self.filing.opened)
    }

    /// Merges two accounts of one incident. Neither their order nor a repetition changes the result.
    pub(crate) fn joined(self, other: &Case) -> Case {
        let (mut joined, older) =
            if self.recency() >= other.recency() { (self, other.clone()) } else { (other.clone(), self) };
        let undone = older.ending.end().filter(|_| older.episode.due < joined.episode.due).map(|end| end.at);
        let names: Vec<IncidentId> = joined.names().chain(older.names()).collect();

        // The id stays that of the first record which was not historical, because people may have been told that one.
        if older.seniority() < joined.seniority() {
            joined.episode.id = older.episode.id;
            joined.filing.opened = older.filing.opened;
            if older.is_of_log_rule() {
                joined.episode.title.clone_from(&older.episode.title);
            }
        }
        joined.episode.aliases.clear();
        joined.add_aliases(names);
        if older.filing.version > joined.filing.version {
            joined.filing.version = older.filing.version;
            joined.episode.severity = older.episode.severity;
        }
        if older.evidence_rank() > joined.evidence_rank() {
            joined.episode.from = older.episode.from;
            joined.episode.evidence = older.episode.evidence;
        }
        joined.episode.to = joined.episode.to.max(older.episode.to);
        joined.episode.count = joined.episode.count.max(older.episode.count);
        joined.late &= older.late;
        joined.at_least |= older.at_least;
        joined.sole_site = joined.sole_site.filter(|site| older.sole_site == Some(*site));
        joined.authors.extend(older.authors);

        let filing = &mut joined.filing;
        filing.last_episode = filing.last_episode.max(older.filing.last_episode);
        filing.undone_end = filing.undone_end.max(older.filing.undone_end).max(undone);
        filing.is_imported |= older.filing.is_imported;
        joined
    }

    fn seniority(&self) -> impl Ord + use<'_> {
        (self.late, self.filing.opened, self.episode.id, self.is_of_log_rule().then_some(&self.episode.title))
    }

    /// Later evidence undoes an end, and an end follows its evidence. The rest only breaks ties.
    fn recency(&self) -> impl Ord + use<'_> {
        let Episode { due, rule, group, title, severity, unheard, .. } = &self.episode;
        let severity = self.alert.as_ref().map(|_| severity);
        let title = (!self.is_of_log_rule()).then_some(title);
        let tie = (rule, group, title, severity, unheard, &self.description, self.has_more_hosts);
        (due, self.ending, self.filing.stated, tie)
    }

    /// The best list of evidence begins earliest, and is the longest.
    fn evidence_rank(&self) -> impl Ord + use<'_> {
        let Episode { from, evidence, .. } = &self.episode;
        (Reverse(from), evidence.len(), evidence)
    }
}

/// The labels of an episode override those of its events, which are untrusted.
pub(super) fn with_own_labels(mut labels: Labels, episode: &Episode) -> Labels {
    let own = [&episode.title, &episode.rule, episode.severity.name()];
    labels.extend(OWN_LABELS.into_iter().zip(own).map(|(name, value)| (name.to_owned(), value.to_owned())));
    labels
}
