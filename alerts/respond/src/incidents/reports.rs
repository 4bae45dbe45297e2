//! The incidents that nodes report on their own, without a rule.
//!
//! An incident about a member ends ten seconds after the problem does; one about a removed member ends after an hour.
//! After a fast clock is corrected, its incident lasts for as long as the clock was ahead.

use vigil_model::limits::EPISODE_EVIDENCE_MAX;
use vigil_model::{Episode, EventId, GroupKey, IncidentId, LogId, NodeId, Severity, Timestamp};

use super::{Case, MemberProblem};
use crate::action::{ActionKind, Recorded};
use crate::escalation::{Gap, person_of};
use crate::label_matcher::Labels;
use crate::limits::RECENT_DAYS;

/// Rule id of the incidents for a receiver that refuses notifications.
pub const REFUSED_RULE: &str = "vigil.receiver.refused";
/// Rule id of the incidents for a receiver that has failed for minutes.
const DOWN_RULE: &str = "vigil.receiver.down";
/// Rule id of the incidents for a step of an escalation that finds nobody.
const GAP_RULE: &str = "vigil.escalation.gap";
/// Rule id of the incidents for a forked log.
const FORKED_RULE: &str = "vigil.log.forked";

impl Case {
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
        if is_about_channel { self.labels.get("receiver").map(String::as_str) } else { None }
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
        recent_ids(DOWN_RULE, receiver, now)
    }

    /// The same for its refusals.
    pub(crate) fn recent_refusals(receiver: &str, now: Timestamp) -> [IncidentId; 2] {
        recent_ids(REFUSED_RULE, receiver, now)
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
        let earlier_days = since.day().max(today - RECENT_DAYS - 1)..today;
        let starts = earlier_days.map(|day| Timestamp(day.saturating_mul(Timestamp::DAY)));
        episode.aliases = starts.map(|start| IncidentId::of(&episode.rule, &episode.group, start)).collect();
        episode.aliases.sort_unstable();
        self
    }

    /// Whether it says that this member has this problem.
    pub fn reports(&self, problem: MemberProblem, node: &NodeId) -> bool {
        self.episode.rule == problem.rule() && self.episode.group == GroupKey::of([node.to_string().as_str()])
    }

    /// Whether nodes report it on their own, rather than through a user's rule.
    pub fn is_reported(&self) -> bool {
        let rule = self.episode.rule.as_str();
        [REFUSED_RULE, DOWN_RULE, GAP_RULE, FORKED_RULE].contains(&rule) || MemberProblem::of_rule(rule).is_some()
    }

    /// Merges two reports of one incident. The order does not matter.
    pub(crate) fn with_report(mut self, other: &Case) -> Case {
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

fn recent_ids(rule: &str, about: &str, now: Timestamp) -> [IncidentId; 2] {
    let yesterday = Timestamp(now.0.saturating_sub(Timestamp::DAY));
    [now, yesterday].map(|at| IncidentId::of(rule, &GroupKey::of([about]), start_of_day(at)))
}

fn start_of_day(at: Timestamp) -> Timestamp {
    Timestamp(at.day().saturating_mul(Timestamp::DAY))
}

/// Builds an episode from one record that a node wrote about itself or another node.
pub(super) fn reported(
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
