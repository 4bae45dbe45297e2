//! Decides what a node does next about its own actions.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use vigil_actions::limits::BATCH_MAX;
use vigil_actions::protocol::{EndCause, Submission};
use vigil_actions::{Level, Plan, Request};
use vigil_model::NodeId;

use crate::limits::{GATHER_MS, QUEUED_MS_MAX, RESTATE_MS, RETRY, ROLLBACK_WAIT_MS};
use crate::{ActionRecord, Book, Choice, Entry, Event, Progress, State, rivals};

/// One node's view of the book at one moment.
#[derive(Clone, Copy)]
pub struct Queue<'a> {
    pub book: &'a Book,
    pub me: NodeId,
    pub now_ms: i64,
}

/// What the node may do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mode {
    pub is_stopped: bool,
    /// Whether the book has the executor's latest receipts. If not, any action with a plan may have been applied.
    pub knows_host: bool,
    /// Whether it reaches most members. If not, it may have missed a stop or a denial.
    pub has_majority: bool,
    /// Whether it is time to offer the executor again what its rate limit has held back.
    pub retries_held: bool,
}

/// The next thing to do. Its records must be in the book before the queue is asked again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    Revert(Vec<String>, EndCause),
    Record(Vec<ActionRecord>),
    Plan(Vec<Request>),
    Execute(Vec<Submission>),
    Idle,
}

/// What one action needs.
enum Need<'a> {
    Nothing,
    Revert,
    RollBack,
    Report(State, String),
    Restate,
    /// A plan for at most this level.
    Plan(Level),
    Execute(&'a Plan),
}

/// Why and since when a group is rolled back.
struct Rollback {
    since_ms: i64,
    cause: String,
    /// When the last action was applied that is still in force on another member.
    last_elsewhere_ms: Option<i64>,
}

impl<'a> Queue<'a> {
    /// Undoing comes first. Then actions start by priority, and by age within one priority.
    pub fn next(&self, mode: Mode) -> Step {
        let mut reverts = Vec::new();
        let mut rollbacks = Vec::new();
        let mut records = Vec::new();
        let mut starting = Vec::new();
        let mut groups = BTreeMap::new();
        for entry in self.book.open(self.me) {
            let group = &entry.order.group;
            let rollback = groups.entry(group).or_insert_with(|| self.rollback(group));
            match self.need(entry, rollback.as_ref(), mode) {
                Need::Nothing => {}
                Need::Revert => reverts.push(entry),
                Need::RollBack => rollbacks.push(entry),
                Need::Report(state, detail) => records.extend(self.report(entry, state, detail)),
                Need::Restate => records.extend(self.restate(entry)),
                need @ (Need::Plan(_) | Need::Execute(_)) => starting.push((entry, need)),
            }
        }
        if !reverts.is_empty() {
            return Step::Revert(last_applied_first(reverts), EndCause::Manual);
        }
        if !rollbacks.is_empty() {
            return Step::Revert(last_applied_first(rollbacks), EndCause::Rollback);
        }
        if records.is_empty() { start(starting) } else { Step::Record(records) }
    }

    fn need(&self, entry: &'a Entry, rollback: Option<&Rollback>, mode: Mode) -> Need<'a> {
        let state = entry.state();
        if !mode.knows_host && (entry.planned.is_some() || state != State::Queued) {
            return Need::Nothing;
        }
        if state.is_in_force() {
            return self.need_in_force(entry, rollback);
        }
        if let Some(objection) = entry.objection() {
            let state = if objection.choice == Choice::Deny { State::Denied } else { State::Cancelled };
            return Need::Report(state, String::new());
        }
        if let Some(rollback) = rollback {
            return Need::Report(State::Cancelled, rollback.cause.clone());
        }
        if mode.is_stopped && entry.order.request.level >= Level::Approve && !entry.order.plan_only {
            return Need::Report(State::Cancelled, "all actions are stopped".to_owned());
        }
        if self.pauses_before_retry(entry) {
            return Need::Nothing;
        }
        match &entry.planned {
            Some(planned) => self.need_with_plan(entry, &planned.plan, mode),
            None => self.need_without_plan(entry, mode),
        }
    }

    fn need_in_force(&self, entry: &Entry, rollback: Option<&Rollback>) -> Need<'a> {
        if entry.state() == State::Active {
            // A denial that arrives late becomes a revert.
            if entry.decisions.iter().any(|decision| matches!(decision.choice, Choice::Deny | Choice::Revert)) {
                return Need::Revert;
            }
            let is_its_turn = |rollback: &Rollback| {
                rollback.last_elsewhere_ms <= applied_ms(entry) || self.age(rollback.since_ms) > ROLLBACK_WAIT_MS
            };
            if rollback.is_some_and(is_its_turn) || self.applied_rival(entry).is_some() {
                return Need::RollBack;
            }
        }
        if self.age(entry.changed_ms()) > RESTATE_MS { Need::Restate } else { Need::Nothing }
    }

    fn need_without_plan(&self, entry: &Entry, mode: Mode) -> Need<'a> {
        if entry.state() == State::AwaitingApproval {
            return Need::Report(State::Cancelled, "its plan was erased".to_owned());
        }
        if self.age(entry.order.by.at_ms) > QUEUED_MS_MAX && !self.is_blocked_elsewhere(entry) {
            return Need::Report(State::TimedOut, "it could not start within an hour of its request".to_owned());
        }
        let needs_people = !mode.has_majority && !entry.request().action.verb().is_reversible();
        match self.after_dependencies(entry) {
            Need::Plan(level) if needs_people => Need::Plan(level.min(Level::Approve)),
            need => need,
        }
    }

    /// Returns [`Need::Plan`] if all dependencies have succeeded.
    fn after_dependencies(&self, entry: &Entry) -> Need<'a> {
        let mut level = entry.order.request.level;
        for id in &entry.order.after {
            let name = short(id);
            match self.book.get(id).map_or(State::Queued, Entry::state) {
                State::Active | State::Done | State::Expired | State::Superseded => {}
                // Nothing real may build on what has not happened.
                State::Observed | State::Simulated => level = level.min(Level::Simulate),
                State::Queued | State::AwaitingApproval | State::Running => {
                    return Need::Report(State::Queued, format!("it waits for the action {name}"));
                }
                state => return Need::Report(State::Cancelled, format!("it needs the action {name} ({state})")),
            }
        }
        Need::Plan(level)
    }

    fn need_with_plan(&self, entry: &Entry, plan: &'a Plan, mode: Mode) -> Need<'a> {
        if entry.order.plan_only {
            return Need::Report(State::Observed, "only its plan was requested".to_owned());
        }
        if self.now_ms > plan.expires_ms {
            return Need::Report(State::TimedOut, "its plan expired before it could start".to_owned());
        }
        if let cancelled @ Need::Report(State::Cancelled, _) = self.after_dependencies(entry) {
            return cancelled;
        }
        if let Some(need) = self.give_way(entry) {
            return need;
        }
        let is_gathering = rivals::competes(entry) && (0..GATHER_MS).contains(&self.age(entry.order.by.at_ms));
        let may_lose =
            rivals::milder(self.book, entry).any(|rival| matches!(rival.state(), State::Queued | State::Running));
        let is_held = entry.is_block_of_policy() && entry.progress().is_some_and(|progress| progress.is_rate_limited);
        let is_worth_offering = entry.is_unanswered() || is_held && mode.retries_held;
        let lacks_approval = entry.state() == State::AwaitingApproval && !is_worth_offering;
        if is_gathering || may_lose || lacks_approval { Need::Nothing } else { Need::Execute(plan) }
    }

    /// Being superseded counts as a success, so it takes a less intrusive action that has been applied.
    fn give_way(&self, entry: &Entry) -> Option<Need<'a>> {
        if let Some(why) = self.applied_rival(entry) {
            return Some(Need::Report(State::Superseded, why));
        }
        rivals::milder(self.book, entry).find_map(|rival| match rival.state() {
            State::AwaitingApproval => Some(Need::Report(State::Queued, lost_to(rival) + ", which awaits approval")),
            // People's refusal of the milder action must not set off the harsher one.
            State::Denied | State::TimedOut if rival.changed_ms() >= entry.order.by.at_ms => {
                Some(Need::Report(State::Cancelled, lost_to(rival) + ", which was not approved"))
            }
            State::Reverted if rival.objection().is_some_and(|decision| decision.choice == Choice::Revert) => {
                Some(Need::Report(State::Cancelled, lost_to(rival) + ", which a person has reverted"))
            }
            _ => None,
        })
    }

    /// Whether another policy's action has ended in favour of this one.
    pub(crate) fn has_superseded(&self, winner: &Entry) -> bool {
        let why = lost_to(winner);
        self.book.of_incident(&winner.order.incident).any(|other| says(other, State::Superseded, &why))
    }

    fn pauses_before_retry(&self, entry: &Entry) -> bool {
        let Some(progress) = entry.progress() else { return false };
        if progress.state != State::Queued || progress.failures == 0 {
            return false;
        }
        let pause = RETRY.pause_ms(progress.failures - 1);
        // The clock may have been set back.
        self.age(progress.at_ms).unsigned_abs() < pause
    }

    fn rollback(&self, group: &str) -> Option<Rollback> {
        let (since_ms, cause) = self.book.group(group).filter_map(cause_of_rollback).min()?;
        let elsewhere =
            self.book.group(group).filter(|entry| entry.state().is_in_force() && !entry.is_owned_by(self.me));
        Some(Rollback { since_ms, cause, last_elsewhere_ms: elsewhere.filter_map(applied_ms).max() })
    }

    /// Says which less intrusive action has taken the place of this one, if any has.
    pub(crate) fn applied_rival(&self, entry: &Entry) -> Option<String> {
        rivals::milder(self.book, entry).find(|rival| matches!(rival.state(), State::Active | State::Done)).map(lost_to)
    }

    fn restate(&self, entry: &Entry) -> Vec<ActionRecord> {
        let mut events = vec![Event::Progressed(self.next_report(entry)), Event::Requested(entry.order.clone())];
        events.extend(entry.planned.clone().map(Event::Planned));
        events.into_iter().map(|event| ActionRecord { id: entry.id().to_owned(), event }).collect()
    }

    /// Returns a copy of the last report that will replace it.
    pub(crate) fn next_report(&self, entry: &Entry) -> Progress {
        let last = entry.progress().cloned().unwrap_or_default();
        Progress { at_ms: self.now_ms.max(last.at_ms.saturating_add(1)), ..last }
    }

    /// Returns the record of a state, unless the last report says the same.
    pub(crate) fn report(&self, entry: &Entry, state: State, detail: String) -> Option<ActionRecord> {
        if says(entry, state, &detail) {
            return None;
        }
        Some(progressed(entry, Progress { state, detail, ..self.next_report(entry) }))
    }

    fn age(&self, at_ms: i64) -> i64 {
        self.now_ms.saturating_sub(at_ms)
    }
}

/// Plans or executes the most urgent actions.
fn start(mut starting: Vec<(&Entry, Need<'_>)>) -> Step {
    starting.sort_by_cached_key(|(entry, _)| (Reverse(entry.order.priority), entry.order.by.at_ms));
    starting.truncate(BATCH_MAX);
    let mut requests = Vec::new();
    let mut submissions = Vec::new();
    for (entry, need) in starting {
        match need {
            Need::Plan(level) => requests.push(Request { level, ..entry.order.request.clone() }),
            // It must not overtake a more urgent action, since the rate limit may admit only one of them.
            Need::Execute(plan) if requests.is_empty() => {
                submissions.push(Submission { plan: plan.clone(), approvals: entry.approvals().cloned().collect() });
            }
            _ => {}
        }
    }
    if !submissions.is_empty() {
        return Step::Execute(submissions);
    }
    if requests.is_empty() { Step::Idle } else { Step::Plan(requests) }
}

fn cause_of_rollback(entry: &Entry) -> Option<(i64, String)> {
    if entry.state().is_failure() || entry.progress().is_some_and(|progress| progress.is_half_done) {
        return Some((entry.changed_ms(), format!("the action {} did not succeed", short(entry.id()))));
    }
    let decision = entry.decisions.iter().find(|decision| decision.choice == Choice::RollBack)?;
    Some((decision.by.at_ms, "its group was rolled back".to_owned()))
}

fn last_applied_first(mut entries: Vec<&Entry>) -> Vec<String> {
    entries.sort_by_key(|entry| Reverse(entry.progress().map(|progress| progress.revision)));
    entries.iter().take(BATCH_MAX).map(|entry| entry.id().to_owned()).collect()
}

pub(crate) fn says(entry: &Entry, state: State, detail: &str) -> bool {
    entry.progress().is_some_and(|last| last.state == state && last.detail == detail)
}

pub(crate) fn progressed(entry: &Entry, progress: Progress) -> ActionRecord {
    ActionRecord { id: entry.id().to_owned(), event: Event::Progressed(progress) }
}

pub(crate) fn applied_ms(entry: &Entry) -> Option<i64> {
    entry.progress()?.applied_ms
}

fn lost_to(winner: &Entry) -> String {
    // Members of every release compare this text with the stored one, so its wording must stay.
    format!("the policy `{}` asks for the less intrusive action {}", winner.request().policy, short(winner.id()))
}

/// Other actions are named by id, so that their targets stay in their own records.
fn short(id: &str) -> &str {
    id.get(..8).unwrap_or(id)
}
