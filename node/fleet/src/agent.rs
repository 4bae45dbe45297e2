//! Decides when a node tries, follows or leaves a version, and when the version's retention may delete.
//!
//! Waiting counts only while the node runs and could hear of a verdict or a rollback. No decision compares clocks.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use vigil_model::NodeId;

use crate::{Fleet, Links, Member, Rollout, RolloutId, Target};

/// Pause between attempts at a version that works elsewhere.
const RETRY: Duration = Duration::from_secs(10);
/// After this time, a node that is cut off tries what was activated on it.
const ALONE: Duration = Duration::from_secs(10);

/// What a node does next with a document. It reports the result before it asks for further steps.
#[derive(Clone, Debug)]
pub enum Step {
    /// Reports that it begins, and applies a version that nobody has tried.
    Try(Rollout),
    /// Reports a trial as failed because the node has stopped during it. The version may have been the cause.
    Abandon(Rollout),
    /// Applies a version that works elsewhere.
    Follow(Rollout),
    /// Stops running the document.
    Leave,
    /// Lets the retention of what it runs delete.
    Settle(Option<RolloutId>),
}

/// The timers of one node.
#[derive(Debug)]
pub struct Agent {
    me: NodeId,
    timers: BTreeMap<String, Timers>,
}

/// The timers of one document. They begin anew with each activation.
#[derive(Debug, Default)]
struct Timers {
    latest: Option<RolloutId>,
    waited: Duration,
    until_retry: Duration,
    /// For how long the node has run the retention that it should.
    unchanged: Duration,
}

/// What the decisions of one moment share.
struct Moment<'a> {
    fleet: &'a Fleet,
    me: &'a Member,
    links: &'a Links,
    elapsed: Duration,
    retention_delay: Duration,
    is_connected: bool,
    is_informed: bool,
}

impl Fleet {
    /// Returns whether there are other full members, but none is reachable.
    pub fn is_cut_off(&self, me: NodeId, links: &Links) -> bool {
        self.other_full_members(me).next().is_some()
            && !self.other_full_members(me).any(|member| links.reachable.contains(&member.id))
    }

    /// Returns whether a node is connected and has caught up, so that it lacks no old verdict or rollback.
    pub fn is_informed(&self, me: NodeId, links: &Links) -> bool {
        self.other_full_members(me).next().is_none() || (links.is_caught_up && !self.is_cut_off(me, links))
    }

    fn other_full_members(&self, me: NodeId) -> impl Iterator<Item = &Member> {
        self.active_members().filter(move |member| member.id != me && !member.is_restricted)
    }
}

impl Agent {
    pub fn new(me: NodeId) -> Agent {
        Agent { me, timers: BTreeMap::new() }
    }

    /// Lets `elapsed` pass, and returns the steps that are due, by document.
    pub fn advance(
        &mut self,
        fleet: &Fleet,
        links: &Links,
        elapsed: Duration,
        retention_delay: Duration,
    ) -> Vec<(String, Step)> {
        let Some(me) = fleet.members.get(&self.me).filter(|me| me.is_active) else { return Vec::new() };
        let is_connected = !fleet.is_cut_off(me.id, links);
        let is_informed = fleet.is_informed(me.id, links);
        let moment = Moment { fleet, me, links, elapsed, retention_delay, is_connected, is_informed };

        // A document disappears if its author's records stop counting.
        let documents: BTreeSet<&String> = fleet.rollouts.keys().chain(me.reports.running.keys()).collect();
        let mut steps = Vec::new();
        for document in documents.into_iter().filter(|document| !fleet.unreadable.contains(*document)) {
            let timers = self.timers.entry(document.clone()).or_default();
            timers.count(document, &moment);
            steps.extend(timers.step(document, &moment).map(|step| (document.clone(), step)));
        }
        steps
    }
}

impl Moment<'_> {
    /// This can hold although the node cannot apply the rest of the target.
    fn runs_retention_of(&self, document: &str, target: Target<'_>) -> bool {
        let wanted = match target {
            Target::Run(rollout) | Target::Trial(rollout) => rollout.version.as_ref(),
            Target::Nothing => None,
        };
        let running = self.fleet.version_in(&self.me.reports.running, document);
        wanted.and_then(|it| it.document.retention_content()) == running.and_then(|it| it.document.retention_content())
    }
}

impl Timers {
    fn count(&mut self, document: &str, moment: &Moment<'_>) {
        let latest = moment.fleet.history(document).last();
        if self.latest.as_ref() != latest.map(|rollout| &rollout.id) {
            *self = Timers { latest: latest.map(|rollout| rollout.id.clone()), ..Timers::default() };
            return;
        }
        self.until_retry = self.until_retry.saturating_sub(moment.elapsed);
        if moment.is_connected || latest.is_some_and(|rollout| rollout.by == moment.me.id) {
            self.waited += moment.elapsed;
        }
        if moment.is_connected {
            self.unchanged += moment.elapsed;
        }
    }

    fn step(&mut self, document: &str, moment: &Moment<'_>) -> Option<Step> {
        let running = moment.me.reports.running.get(document);
        let target = moment.fleet.target(document, moment.me, moment.links, self.waited);
        let change = match target {
            Target::Trial(rollout) => self.trial(rollout, moment),
            Target::Run(rollout) if running != Some(&rollout.id) => self.follow(rollout, moment),
            Target::Nothing if running.is_some() => Some(Step::Leave),
            Target::Run(_) | Target::Nothing => None,
        };
        if !moment.runs_retention_of(document, target) {
            self.unchanged = Duration::ZERO;
            return change;
        }
        let is_due = moment.is_informed
            && self.unchanged >= moment.retention_delay
            && moment.fleet.is_retention_pending(document, moment.me)
            && !moment.fleet.has_left_early(document, moment.me);
        change.or(is_due.then(|| Step::Settle(running.cloned())))
    }

    fn trial(&self, rollout: &Rollout, moment: &Moment<'_>) -> Option<Step> {
        if moment.me.reports.trying.contains(&rollout.id) {
            return Some(Step::Abandon(rollout.clone()));
        }
        let may_decide = moment.is_informed || (rollout.by == moment.me.id && self.waited >= ALONE);
        let has_turn = self.waited >= moment.fleet.turn(rollout, moment.me, moment.links);
        (may_decide && has_turn).then(|| Step::Try(rollout.clone()))
    }

    fn follow(&mut self, rollout: &Rollout, moment: &Moment<'_>) -> Option<Step> {
        if moment.me.reports.failures.contains_key(&rollout.id) && !self.until_retry.is_zero() {
            return None;
        }
        self.until_retry = RETRY;
        Some(Step::Follow(rollout.clone()))
    }
}
