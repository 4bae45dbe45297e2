//! Ends the alerts that no evaluation is going to end, and finds those that a renamed rule continues.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use vigil_lifecycle::{Condition, Lifecycle, Timing};
use vigil_model::{GroupKey, NodeId, Timestamp};
use vigil_respond::alerts::{
    ALERT_NAME, AlertBook, AlertDetails, AlertKey, AlertReport, AlertSource, Observation, REPEAT_EVERY, Standing,
};
use vigil_respond::{Case, EndReason};

use super::{Group, Rule};

/// How long after its removal a rule may still report, from an evaluation that had begun.
const RETIRING_MS: i64 = 2 * 60_000;
/// How long after this node's start a sender may need to repeat its alerts.
const RESEND_MS: i64 = 2 * 60_000;

/// Pairs of the identity of a rule, and one that it had under an earlier name and under which alerts still fire.
pub type FormerIdentities = BTreeSet<(GroupKey, GroupKey)>;

/// What one node knows about the sources of alerts.
#[derive(Clone)]
pub struct Sweeper {
    me: NodeId,
    started: Timestamp,
    groups: Arc<[Arc<Group>]>,
    /// The identities of their rules.
    enabled: BTreeSet<GroupKey>,
    /// The rules that were enabled until recently, and until when.
    retiring: BTreeMap<GroupKey, Timestamp>,
}

#[derive(Default)]
pub struct Swept {
    pub reports: Vec<AlertReport>,
    pub former: FormerIdentities,
}

/// What the cluster has reported about the alerts of one rule, by the hash of their labels.
pub struct Standings {
    pub by_labels: BTreeMap<GroupKey, Standing>,
    /// The keys of those that have fired since before it was renamed. Their reports keep them.
    inherited: BTreeMap<GroupKey, AlertKey>,
}

impl Standings {
    pub fn of(identity: GroupKey, book: &AlertBook, former: &FormerIdentities) -> Standings {
        let own = book.of_source(AlertSource::Rule(identity)).map(|(key, standing)| (key.labels, standing));
        let mut standings = Standings { by_labels: own.collect(), inherited: BTreeMap::new() };
        let sources =
            former.iter().filter(|(present, _)| *present == identity).map(|(_, former)| AlertSource::Rule(*former));
        for (key, standing) in sources.flat_map(|source| book.of_source(source)) {
            standings.inherited.insert(key.labels, key.clone());
            standings.by_labels.insert(key.labels, standing);
        }
        standings
    }

    /// Returns the key under which the alert with these labels is reported.
    pub fn key(&self, labels: GroupKey, own: impl FnOnce() -> AlertKey) -> AlertKey {
        self.inherited.get(&labels).cloned().unwrap_or_else(own)
    }
}

impl Sweeper {
    pub fn new(me: NodeId, started: Timestamp) -> Sweeper {
        Sweeper { me, started, groups: Arc::default(), enabled: BTreeSet::new(), retiring: BTreeMap::new() }
    }

    /// `former` is that of the last sweep.
    pub fn set_rules(&mut self, groups: Arc<[Arc<Group>]>, former: &FormerIdentities, now: Timestamp) {
        let enabled = groups.iter().flat_map(|group| &group.rules).map(|rule| rule.identity).collect();
        self.retiring.retain(|_, removed| now < removed.plus_millis(RETIRING_MS));
        let gone = self.enabled.difference(&enabled).chain(former.iter().map(|(_, former)| former));
        self.retiring.extend(gone.map(|identity| (*identity, now)));
        self.enabled = enabled;
        self.groups = groups;
    }

    /// `received` is the timing of the alerts that clients send.
    pub fn sweep(&self, book: &AlertBook, received: &Timing, now: Timestamp) -> Swept {
        let mut swept = Swept::default();
        for (key, standing) in book.open() {
            let (reason, timing) = match key.source {
                AlertSource::Received => (self.end_of_received(&standing, now), received),
                AlertSource::Rule(identity) if self.enabled.contains(&identity) => continue,
                AlertSource::Rule(identity) => match self.successor(key, &standing) {
                    Some(successor) => {
                        swept.former.insert((successor, identity));
                        continue;
                    }
                    None => (self.end_of_orphan(key, identity, &standing, book, now), &Timing::default()),
                },
            };
            swept.reports.extend(reason.and_then(|reason| clear(key, &standing, reason, timing, now)));
        }
        swept
    }

    /// Only the node that its sender talks to can tell silence from a partition.
    fn end_of_received(&self, standing: &Standing, now: Timestamp) -> Option<EndReason> {
        let last = standing.last_firing.filter(|last| last.at <= now && last.event.log.node == self.me)?;
        let had_time_to_repeat = last.at >= self.started || now >= self.started.plus_millis(RESEND_MS);
        let clear_since = standing.occurrence.clear_since;
        let has_expired = last.expires.is_some_and(|expires| expires <= clear_since.unwrap_or(now));
        match clear_since {
            Some(_) if has_expired => Some(EndReason::NoLongerWatched),
            Some(_) => Some(EndReason::Recovered),
            None => (has_expired && had_time_to_repeat).then_some(EndReason::NoLongerWatched),
        }
    }

    /// Returns the renamed rule that has raised an alert. It has the name or the expression of the last report.
    fn successor(&self, key: &AlertKey, standing: &Standing) -> Option<GroupKey> {
        let details = standing.details.as_ref()?;
        let is_alike =
            |rule: &&Rule| rule.expr.text() == details.expr || details.labels.get(ALERT_NAME) == Some(&rule.name);
        self.groups_of(key).find_map(|group| {
            let mut alike = group.rules.iter().filter(|rule| rule.alerting.is_some()).filter(is_alike);
            alike
                .find(|rule| key.source == AlertSource::Rule(rule.identity_as(group, key.name(), 0)))
                .map(|rule| rule.identity)
        })
    }

    /// Returns the groups of the file that an alert comes from.
    fn groups_of<'s>(&'s self, key: &'s AlertKey) -> impl Iterator<Item = &'s Arc<Group>> {
        self.groups.iter().filter(|group| key.rule.strip_prefix(&group.file).is_some_and(|name| name.starts_with('/')))
    }

    fn end_of_orphan(
        &self,
        key: &AlertKey,
        identity: GroupKey,
        standing: &Standing,
        book: &AlertBook,
        now: Timestamp,
    ) -> Option<EndReason> {
        // Checks end their own alerts, also after all nodes were stopped for long.
        standing.last_firing.filter(|last| last.at <= now && !key.rule.starts_with(Case::CHECK_ORIGIN))?;
        // A rule that this node has never seen may be on its way to it, and then other nodes keep reporting.
        let last_sign = book.last_evaluation(key.source).unwrap_or(self.started).max(standing.last_at);
        let is_retiring = self.retiring.get(&identity).is_some_and(|removed| now < removed.plus_millis(RETIRING_MS));
        let is_file_in_force = self.groups_of(key).next().is_some();
        let reason = if is_file_in_force { EndReason::RuleChanged } else { EndReason::NoLongerWatched };
        (is_retiring || now >= last_sign.plus(2 * REPEAT_EVERY)).then_some(reason)
    }
}

fn clear(
    key: &AlertKey,
    standing: &Standing,
    reason: EndReason,
    timing: &Timing,
    now: Timestamp,
) -> Option<AlertReport> {
    let observation = Observation {
        condition: Condition::Clear,
        at: now,
        timing,
        standing: Some(standing),
        settling: Duration::ZERO,
        has_new_details: false,
    };
    let change = observation.apply(&mut Lifecycle::default(), AlertDetails::default)?;
    change.because(reason).report(key.clone(), now, &mut std::iter::empty())
}
