//! Makes plans, and decides whether a submitted one may run. Nothing here changes the host.

use std::time::Duration;

use vigil_model::Cause;
use vigil_model::units::duration_text;

use super::{Executor, Host, Target, describe, guards, millis};
use crate::RefusalKind::{Changed, Expired, Invalid, NotAllowed, Stopped, Unavailable};
use crate::limits::{APPROVALS_MAX, DURATION_MAX, ENTRIES_MAX, RUNNING_MAX};
use crate::protocol::{ApprovalCause, Context, Outcome, State, Submission};
use crate::settings::Rule;
use crate::{Action, Level, Plan, PublicKey, Refusal, Request, Verb};

/// How long one call may inspect targets. Hashing large files must not keep an operator's stop waiting.
const INSPECTION_MS_MAX: u64 = 30_000;

/// What is looked up once for a whole call.
pub(super) struct Survey {
    /// The node's context, with what the host knows itself.
    context: Context,
    /// Why the host's own part is missing.
    failure: Option<Cause>,
    deadline_tick: u64,
}

pub(super) enum Decision {
    /// The intent is noted, but not saved yet.
    Accepted,
    /// The journal already has the action.
    Known,
    NotApplied(Outcome),
}

impl<H: Host> Executor<H> {
    pub(super) fn survey(&mut self, mut context: Context) -> Survey {
        context.ports.extend(&self.settings.targets.keep_ports);
        context.ports.sort_unstable();
        context.ports.dedup();
        let mut failure = None;
        match self.host.protected(&self.settings) {
            Ok(own) => context.protected = [own, context.protected].concat(),
            Err(error) => failure = Some(error),
        }
        Survey { context, failure, deadline_tick: self.now() + INSPECTION_MS_MAX }
    }

    pub(super) fn plan(&mut self, mut request: Request, survey: &Survey) -> Result<(Plan, Target), Refusal> {
        request.validate()?;
        let verb = request.action.verb();
        let rule = self.settings.rule(verb);
        // These plans tell the node nothing about the host's files, users or processes.
        let is_public = matches!(verb, Verb::Block | Verb::BlockDomain | Verb::Isolate);
        if rule.level == Level::Off && !is_public {
            return Err(self.switched_off(verb));
        }
        request.seconds = seconds(&request, rule)?;
        let (action, target) = self.precheck(&request.action, survey)?;
        request.action = action;

        let approvals = &self.settings.approvals;
        let counts_requester = approvals.starter_may_approve && !request.policy.is_empty();
        let (risk, warning) = describe::risk(&request.action);
        let head = &self.journal.head;
        let plan = Plan {
            host: self.host.name(),
            executor: head.executor.clone(),
            level: request.level.min(rule.level),
            effects: describe::effects(&request, &target),
            risk,
            warning: warning.to_owned(),
            approvals_required: approvals.required,
            approvers: approvals
                .approvers
                .keys()
                .filter(|name| counts_requester || !request.is_from(name))
                .cloned()
                .collect(),
            expires_ms: head.clock.wall_ms.saturating_add_unsigned(millis(approvals.valid_for)),
            expires_tick: head.tick + millis(approvals.valid_for),
            request,
        };
        Ok((plan, target))
    }

    fn precheck(&mut self, action: &Action, survey: &Survey) -> Result<(Action, Target), Refusal> {
        if self.now() > survey.deadline_tick {
            return Err(Unavailable.because("the requests before this one took too long; send it again"));
        }
        if let Some(error) = &survey.failure
            && action.verb().uses_firewall()
        {
            return Err(Unavailable.because(format!("the addresses that this host needs are unknown: {error}")));
        }
        guards::check_protection(action, &self.settings, &survey.context)?;
        guards::check_allowed(action, &self.settings.targets)?;
        let (found, target) = self.host.inspect(action, &self.settings)?;
        guards::check_found(action, &found, &target, &self.settings.targets)?;

        if found == Action::Isolate {
            // Otherwise the node could exempt every address from an isolation that is reported as active.
            let mut open = survey.context.clone();
            open.protected.retain(|protected| protected.network.is_single_address());
            return Ok((found, Target::Isolation(open)));
        }
        // Only the first of several actions on one target has seen the state to return to.
        let first = self.journal.open_for(&found).next().filter(|_| found.verb().is_reversible());
        let target = first.map_or(target, |entry| entry.target.clone());
        Ok((found, target))
    }

    pub(super) fn decide(&mut self, submission: &Submission, survey: &Survey) -> Result<Decision, Refusal> {
        let plan = &submission.plan;
        let verb = plan.request.action.verb();
        if self.is_known(&plan.request)? {
            return Ok(Decision::Known);
        }
        let target = self.confirm(plan, survey)?;
        let needs_approval = match plan.level {
            Level::Off => return Err(self.switched_off(verb)),
            Level::Observe => return Ok(Decision::NotApplied(Outcome::Observed)),
            Level::Simulate => return Ok(Decision::NotApplied(Outcome::Simulated)),
            Level::Approve => Some(ApprovalCause::Level),
            Level::Automatic => self.obstacle_to_automatic(&plan.request.action),
        };
        self.check_ready(verb)?;

        let now = self.journal.head.tick;
        let mut approved_by = self.approved_by(submission)?;
        if approved_by.len() < self.settings.approvals.required as usize {
            if let Some(cause) = needs_approval {
                return Ok(Decision::NotApplied(Outcome::NeedsApproval { cause, approved_by }));
            }
            approved_by.clear();
            self.automatic.push_back(now);
        }
        self.running += usize::from(!verb.is_reversible());
        let valid_until = now + millis(self.settings.approvals.valid_for);
        self.journal.begin(plan.request.clone(), target, approved_by, valid_until);
        Ok(Decision::Accepted)
    }

    fn is_known(&self, request: &Request) -> Result<bool, Refusal> {
        let Some(entry) = self.journal.get(&request.id) else { return Ok(false) };
        let earlier = &entry.request.action;
        if !guards::is_same_target(&request.action, earlier) {
            return Err(Invalid.because(format!("the id {} already belongs to `{earlier}`", request.id)));
        }
        let may_retry = entry.state == State::Failed && earlier.verb().is_reversible();
        Ok(!may_retry)
    }

    /// Checks that this executor would make the very same plan now, apart from its expiry.
    fn confirm(&mut self, plan: &Plan, survey: &Survey) -> Result<Target, Refusal> {
        let (fresh, target) = self.plan(plan.request.clone(), survey)?;
        if plan.executor != fresh.executor {
            return Err(Changed.because("the plan was made by another executor"));
        }
        let head = &self.journal.head;
        let is_current = (head.tick..=fresh.expires_tick).contains(&plan.expires_tick);
        if !is_current || head.clock.wall_ms > plan.expires_ms {
            return Err(Expired.because("the plan and its approvals have expired"));
        }
        if *plan != (Plan { expires_ms: plan.expires_ms, expires_tick: plan.expires_tick, ..fresh }) {
            return Err(Changed.because("the plan no longer matches this host and its settings"));
        }
        Ok(target)
    }

    fn obstacle_to_automatic(&mut self, action: &Action) -> Option<ApprovalCause> {
        let limit = self.settings.rate_limit;
        let outdated = self.automatic.partition_point(|at| at + millis(limit.per) <= self.journal.head.tick);
        self.automatic.drain(..outdated);
        if self.journal.was_recently_reverted(action) {
            return Some(ApprovalCause::RecentlyReverted);
        }
        (self.automatic.len() >= limit.actions).then_some(ApprovalCause::RateLimit)
    }

    fn check_ready(&self, verb: Verb) -> Result<(), Refusal> {
        if self.journal.head.stopped_by_operator {
            return Err(Stopped.because("actions are stopped on this host until `vigil-executor resume`"));
        }
        if self.journal.head.stopped_by_node {
            return Err(Stopped.because("all actions are stopped"));
        }
        if self.journal.len() >= ENTRIES_MAX {
            return Err(Unavailable.because(format!("the journal is full with {ENTRIES_MAX} active or recent actions")));
        }
        if !verb.is_reversible() && self.running >= RUNNING_MAX {
            return Err(Unavailable.because(format!("{RUNNING_MAX} actions are running already")));
        }
        Ok(())
    }

    /// Counts people, not signatures. The plan has been confirmed, so its approvers are the file's without the requester.
    fn approved_by(&self, Submission { plan, approvals }: &Submission) -> Result<Vec<String>, Refusal> {
        if approvals.len() > APPROVALS_MAX {
            return Err(Invalid.because(format!("a plan can have at most {APPROVALS_MAX} approvals")));
        }
        let digest = plan.digest();
        let has_signed = |key: &PublicKey| {
            approvals.iter().any(|approval| {
                key.signed(approval, &digest, |key, challenge, response| {
                    self.host.passkey_signed(key, challenge, response)
                })
            })
        };
        let keys = &self.settings.approvals.approvers;
        Ok(plan.approvers.iter().filter(|name| keys[*name].iter().any(has_signed)).cloned().collect())
    }

    fn switched_off(&self, verb: Verb) -> Refusal {
        let host = self.host.name();
        NotAllowed.because(format!("`{verb}` is off on {host}; `actions.{verb}.mode` in its executor's file allows it"))
    }
}

fn seconds(request: &Request, rule: Rule) -> Result<Option<u64>, Refusal> {
    let verb = request.action.verb();
    if !verb.is_reversible() {
        return Ok(None);
    }
    let most = rule.max_duration.unwrap_or(DURATION_MAX);
    let duration = request.seconds.map(Duration::from_secs).or(rule.duration);
    if duration > Some(most) {
        return Err(NotAllowed.because(format!("`{verb}` may last at most {} on this host", duration_text(most))));
    }
    Ok(duration.map(|duration| duration.as_secs()))
}
