//! Cases: an episode together with the labels that silences and routes match on.
//!
//! An incident about a member ends ten seconds after the problem does; one about a removed member ends after an hour.
//! After a fast clock is corrected, its incident lasts for as long as the clock was ahead.

use std::collections::BTreeSet;
use std::sync::Arc;

use vigil_anomaly::Chart;
use vigil_assets::Affected;
use vigil_lifecycle::Lifecycle;
use vigil_model::limits::EPISODE_EVIDENCE_MAX;
use vigil_model::{Episode, EventId, GroupKey, IncidentId, LogId, NodeId, Severity, Timestamp};

use super::MemberProblem;
use crate::action::{ActionKind, Recorded};
use crate::alerts::AlertDetails;
use crate::assets;
use crate::escalation::{Gap, person_of};
use crate::label_matcher::{LabelMatcher, Labels};
use crate::limits::INCIDENT_DAYS_MAX;

/// Rule id of the incidents for a receiver that refuses notifications.
pub const REFUSED_RULE: &str = "vigil.receiver.refused";
/// Rule id of the incidents for a receiver that has failed for minutes.
const DOWN_RULE: &str = "vigil.receiver.down";
/// Rule id of the incidents for a step of an escalation that finds nobody.
const GAP_RULE: &str = "vigil.escalation.gap";
/// Rule id of the incidents for a forked log.
const FORKED_RULE: &str = "vigil.log.forked";

/// The labels that every case has. All others come from events.
pub const OWN_LABELS: [&str; 3] = ["alertname", "rule", "severity"];

/// An episode with its labels and description.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Case {
    /// The current version from detection.
    pub episode: Episode,
    /// `alertname`, `rule`, `severity`, and labels from the events. Never written to a log.
    pub labels: Labels,
    pub labelling: Labelling,
    /// The values that labels had in release `d8d5714`, where they differ. Silences, routes and inhibitions read them.
    pub literal_labels: Labels,
    /// Further fields of its first event that may name assets, such as the user. Never written to a log.
    pub subjects: Labels,
    /// The most critical first, and the related ones last. The notifier looks them up.
    pub assets: Vec<Affected>,
    /// What the rule detects, and how to respond.
    pub description: String,
    /// Whether its evidence arrived too late or is dated in the future; no one is notified. It may share its id with an
    /// episode whose evidence detection has evicted, and then does not affect that one.
    pub late: bool,
    /// Whether there were more events than are retained, so that the count is a lower bound.
    pub at_least: bool,
    /// When a node accepted its latest evidence, if known.
    pub arrived: Option<Timestamp>,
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
}

/// Whether a case has the labels of its events.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Labelling {
    /// It has them, or its events no longer exist.
    #[default]
    Done,
    /// Another member or cold storage has its event, which is being fetched.
    Fetching,
    /// None of its events can be reached for now.
    Unreachable,
}

/// How an incident ends if nobody resolves it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    /// When there has been no new evidence for long enough.
    WhenQuiet,
    /// When a node reports that it has ended. Until then, a lack of evidence means that nobody knows.
    WhenReported,
    /// A node has reported that it ended at this time.
    Ended(Timestamp),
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

    /// Whether a label passes the test, by its value, its literal one, or those of the assets.
    pub(crate) fn passes(&self, test: &LabelMatcher) -> bool {
        match assets::values(&test.label, &self.labels, &self.assets) {
            Some(values) => test.passes_any(&values),
            None => test.passes_either(&self.labels, &self.literal_labels),
        }
    }

    /// Returns the value by which a label tells incidents apart. Those without a host differ by their source.
    pub(crate) fn grouping_value(&self, label: &str) -> &str {
        if let Some(values) = assets::values(label, &self.labels, &self.assets) {
            return values.first().copied().unwrap_or_default();
        }
        self.labels.get(label).or_else(|| self.literal_labels.get(label)).map_or("", String::as_str)
    }

    /// Creates a case. `labels` come from the evidence: the rule's grouping fields, and `host` if present. The
    /// episode's own labels override them, since events are untrusted.
    pub fn new(episode: Episode, mut labels: Labels, description: String) -> Case {
        let own = [&episode.title, &episode.rule, episode.severity.name()];
        labels.extend(OWN_LABELS.into_iter().zip(own).map(|(name, value)| (name.to_owned(), value.to_owned())));
        let ending = Ending::WhenQuiet;
        Case {
            episode,
            labels,
            labelling: Labelling::Done,
            literal_labels: Labels::new(),
            subjects: Labels::new(),
            assets: Vec::new(),
            description,
            late: false,
            at_least: false,
            arrived: None,
            ending,
            lifecycle: None,
            alert: None,
            chart: None,
            sole_site: None,
            authors: BTreeSet::new(),
        }
    }

    /// Creates a case with exactly these labels, to see what would happen to it.
    pub fn imagined(labels: Labels, assets: Vec<Affected>) -> Case {
        let severity = labels.get("severity").and_then(|name| name.parse().ok()).unwrap_or(Severity::Medium);
        let episode = reported("", "", Timestamp(0), String::new(), severity, (Timestamp(0), super::FIRST_PLACE));
        Case { labels, assets, ..Case::new(episode, Labels::new(), String::new()) }
    }

    /// Returns the time from which its age counts. Old events that arrive today make an incident of today.
    pub(super) fn last_sign(&self) -> Timestamp {
        self.arrived.map_or(self.episode.to, |arrived| arrived.max(self.episode.to))
    }

    /// Returns the incident that an action reports: a receiver fails, or a step finds nobody.
    pub(crate) fn opened_by(recorded: &Recorded) -> Option<Case> {
        let Recorded { record, action } = recorded;
        match &action.kind {
            ActionKind::Failed(failure) if failure.refused => Some(Case::of_refusal(&failure.via, action.at, *record)),
            ActionKind::Failed(failure) if failure.down => Some(Case::of_outage(&failure.via, action.at, *record)),
            ActionKind::Escalated(step) => Some(Case::of_gap(&step.policy, step.gap?, action.at, *record)),
            _ => None,
        }
    }

    /// There is one such incident per policy, kind of gap and day.
    fn of_gap(policy: &str, gap: Gap, at: Timestamp, record: EventId) -> Case {
        let title = format!("Escalation policy {policy}: {gap}");
        let description = match gap {
            Gap::NoPolicy => "A route names this policy. Create and activate it, or correct the route.".to_owned(),
            Gap::NobodyOnCall | Gap::Unreachable => {
                format!("The last resort stands in. `vigil oncall preview {policy}` shows who is missing.")
            }
        };
        let about = format!("{policy} {}", gap.name());
        let episode = reported(GAP_RULE, &about, start_of_day(at), title, Severity::High, (at, record));
        Case::new(episode, Labels::from([("policy".to_owned(), policy.to_owned())]), description)
    }

    pub(crate) fn is_about_gap(&self) -> bool {
        self.episode.rule == GAP_RULE
    }

    /// Returns the channel whose refusal or outage it reports.
    pub(crate) fn broken_channel(&self) -> Option<&str> {
        let is_about_channel = [REFUSED_RULE, DOWN_RULE].contains(&self.episode.rule.as_str());
        self.labels.get("receiver").filter(|_| is_about_channel).map(String::as_str)
    }

    /// There is one such incident per receiver and day.
    fn of_outage(receiver: &str, at: Timestamp, record: EventId) -> Case {
        let title = format!("Receiver {receiver} is down");
        let description =
            "Its notifications are not arriving. `vigil alerts` lists the incidents that it may have missed.";
        let episode = reported(DOWN_RULE, receiver, start_of_day(at), title, Severity::High, (at, record));
        Case::new(episode, Labels::from([("receiver".to_owned(), receiver.to_owned())]), description.to_owned())
    }

    /// Returns the ids that a receiver's outages of today and yesterday have.
    pub(crate) fn recent_outages(receiver: &str, now: Timestamp) -> [IncidentId; 2] {
        let yesterday = Timestamp(now.0.saturating_sub(Timestamp::DAY));
        [now, yesterday].map(|at| IncidentId::of(DOWN_RULE, &GroupKey::of([receiver]), start_of_day(at)))
    }

    /// Creates the incident for a receiver that refused at `at`, as reported by `record`. There is one per receiver and
    /// day.
    fn of_refusal(receiver: &str, at: Timestamp, record: EventId) -> Case {
        let title = format!("Receiver {receiver} refuses notifications");
        let description = match person_of(receiver) {
            Some(user) => format!("A user's contact method fails. `vigil oncall contacts test {user}` shows why."),
            None => format!("Look at the settings of receiver `{receiver}`: address, key and form of its messages."),
        };
        let episode = reported(REFUSED_RULE, receiver, start_of_day(at), title, Severity::High, (at, record));
        Case::new(episode, Labels::from([("receiver".to_owned(), receiver.to_owned())]), description)
    }

    /// Creates the incident for a forked log, as reported by `record` at `at`. There is one per log, whichever node
    /// finds it. `node` is the name of the log's author.
    pub fn of_fork(log: &LogId, node: &str, at: Timestamp, record: EventId) -> Case {
        let title = format!("The log of {node} is forked");
        let description = "Two blocks were signed for one place of it: its key is used twice, by a copy of the machine or by a thief. \
                           What both wrote since is not taken. `vigil cluster` shows it; remove the node, and let it join with a new key."
            .to_owned();
        let episode = reported(FORKED_RULE, &log.to_string(), Timestamp(0), title, Severity::Critical, (at, record));
        Case::new(episode, Labels::from([("node".to_owned(), node.to_owned())]), description)
    }

    /// Creates the incident for a member's problem, as reported by `record` at `at`. There is one per member, problem
    /// and day, whichever node noticed. Nodes resolve it when the problem ends; the next record reopens it. `name` is
    /// the member's name.
    pub fn of_trouble(trouble: MemberProblem, node: &NodeId, name: &str, at: Timestamp, record: EventId) -> Case {
        let (title, severity, description) = trouble.describe(name);
        let episode = reported(trouble.rule(), &node.to_string(), start_of_day(at), title, severity, (at, record));
        let labels = Labels::from([("node".to_owned(), name.to_owned())]);
        Case { sole_site: trouble.is_self_reported().then_some(*node), ..Case::new(episode, labels, description) }
    }

    /// Joins a member's problem to its cases of the earlier days, so that it keeps its acknowledgement.
    pub fn lasting_since(mut self, since: Timestamp) -> Case {
        let episode = &mut self.episode;
        let today = episode.from.day();
        let earlier_days = since.day().max(today - INCIDENT_DAYS_MAX - 1)..today;
        let starts = earlier_days.map(|day| Timestamp(day.saturating_mul(Timestamp::DAY)));
        episode.aliases = starts.map(|start| IncidentId::of(&episode.rule, &episode.group, start)).collect();
        episode.aliases.sort_unstable();
        self
    }

    /// Whether it says that this member has this problem.
    pub fn reports(&self, problem: MemberProblem, node: &NodeId) -> bool {
        self.episode.rule == problem.rule() && self.episode.group == GroupKey::of([node.to_string().as_str()])
    }

    /// Whether this node has yet to read the event with its labels, or cannot read that of an alert.
    pub fn lacks_labels(&self) -> bool {
        self.labelling != Labelling::Done || self.alert.as_ref().is_some_and(|alert| alert.labels.is_empty())
    }

    /// Whether nodes report it on their own, rather than through a user's rule.
    pub fn is_reported(&self) -> bool {
        let rule = self.episode.rule.as_str();
        [REFUSED_RULE, DOWN_RULE, GAP_RULE, FORKED_RULE].contains(&rule) || MemberProblem::of_rule(rule).is_some()
    }

    /// Merges two reports of one incident. The order does not matter.
    pub(super) fn joined(mut self, other: &Case) -> Case {
        let episode = &mut self.episode;
        episode.from = episode.from.min(other.episode.from);
        episode.to = episode.to.max(other.episode.to);
        episode.due = episode.due.max(other.episode.due);
        episode.aliases.extend(&other.episode.aliases);
        episode.aliases.sort_unstable();
        episode.aliases.dedup();
        episode.evidence.extend(&other.episode.evidence);
        episode.evidence.sort_unstable();
        episode.evidence.dedup();
        episode.evidence.truncate(EPISODE_EVIDENCE_MAX);
        episode.count = episode.evidence.len() as u64;
        self
    }
}

fn start_of_day(at: Timestamp) -> Timestamp {
    Timestamp(at.day().saturating_mul(Timestamp::DAY))
}

/// Builds an episode from one record that a node wrote about itself or another node.
fn reported(
    rule: &str,
    about: &str,
    begin: Timestamp,
    title: String,
    severity: Severity,
    (at, record): (Timestamp, EventId),
) -> Episode {
    let group = GroupKey::of([about]);
    Episode {
        id: IncidentId::of(rule, &group, begin),
        aliases: Vec::new(),
        rule: rule.to_owned(),
        title,
        severity,
        group,
        from: at,
        to: at,
        due: at,
        count: 1,
        evidence: vec![record],
        unheard: Vec::new(),
        withdrawn: false,
    }
}
