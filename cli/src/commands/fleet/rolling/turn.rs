//! One member's turn: waits until it may go, requests the action, and follows it until the member is back.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use serde_json::json;
use vigil_backend::{ActionRequest, ActionState, ActionView};
use vigil_client::{Client, Exit, Failure, read_list};
use vigil_model::units::duration_text;

use super::claim::{Claim, first_rival, rank};
use super::goal::Goal;
use super::progress::Progress;
use super::safety::{Obstacle, Unfit};
use super::view::{Member, Observer, View};
use crate::Context;
use crate::commands::act::path_of;
use crate::commands::alerts::{front, me};
use crate::output::{one_line, print_stderr};

pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// How long a state must last before it is believed: a member's recovery, or an obstacle to a requested action.
const STEADY: Duration = Duration::from_secs(2);

/// Takes members through their turns.
pub(super) struct Driver<'a> {
    context: &'a Context,
    client: Client,
    pub(super) observer: Observer,
    goal: &'a Goal,
    skipped: &'a [String],
    within: Duration,
    /// The id of the action that has been requested and has not started.
    waiting: Arc<Mutex<Option<String>>>,
    /// The claim to the turn that is under way.
    in_turn: Arc<Mutex<Option<Claim>>>,
    progress: Progress,
}

/// How a turn has ended, unless it has failed.
pub(super) enum Outcome {
    Back,
    /// Nothing has happened to the member, which may get another turn.
    Postponed,
}

/// The right to restart a member now.
struct Clearance {
    claim: Claim,
    /// The member's logs so far.
    logs: BTreeSet<String>,
}

/// What is known about a requested action.
struct Attempt {
    action: ActionView,
    /// The member's logs before the action could start.
    earlier_logs: BTreeSet<String>,
    is_withdrawn: bool,
    obstructed: Streak,
    recovered: Streak,
}

enum Step {
    Ended(Outcome),
    /// Only the expiry of the plan limits this.
    AwaitsApproval,
    Pending(Pending),
}

/// What a turn waits for after its request.
#[derive(Debug, thiserror::Error)]
enum Pending {
    #[error("its action has not started")]
    Start,
    #[error("it has not confirmed that its action is withdrawn")]
    Withdrawal,
    #[error("its command has not ended")]
    Command,
    #[error("it has not restarted")]
    Restart,
    #[error("it has restarted, but runs {0}")]
    Program(String),
    #[error("it {0}")]
    Recovery(Unfit),
    #[error("it is back; checking that it stays")]
    Steadiness,
    #[error("{0}")]
    Answer(String),
}

impl<'a> Driver<'a> {
    pub(super) fn new(
        context: &'a Context,
        client: Client,
        goal: &'a Goal,
        skipped: &'a [String],
        within: Duration,
    ) -> Driver<'a> {
        let observer = Observer::new(client.clone());
        Driver {
            context,
            client,
            observer,
            goal,
            skipped,
            within,
            waiting: Arc::default(),
            in_turn: Arc::default(),
            progress: Progress::default(),
        }
    }

    /// Lets Ctrl-C withdraw the action that waits, which would otherwise start with nobody watching, and say what
    /// is left unfinished.
    pub(super) fn handle_interrupt(&self) {
        let client = self.client.clone();
        let waiting = self.waiting.clone();
        let in_turn = self.in_turn.clone();
        crate::interrupt::watch(move || {
            if let Some(id) = waiting.lock().take() {
                withdraw_or_warn(&client, &id, "the command was interrupted");
            }
            let Some(claim) = in_turn.lock().take() else {
                print_stderr("interrupted; no further member is restarted");
                return;
            };
            let name = one_line(&claim.action.node);
            print_stderr(&format!("warning: interrupted in the turn of {name}, which may be down; see: vigil peers"));
        });
    }

    /// Takes a view. The node that is asked may be busy or restarting.
    pub(super) fn observe(&mut self) -> Result<View, Failure> {
        let begun = Instant::now();
        loop {
            match self.observer.observe() {
                Err(failure) if may_pass(&failure) && begun.elapsed() < self.within => self.note(&failure.message),
                result => return result,
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    pub(super) fn take_turn(&mut self, name: &str) -> Result<Outcome, Failure> {
        let Some(Clearance { claim, logs }) = self.await_clearance(name)? else { return Ok(Outcome::Postponed) };
        *self.in_turn.lock() = Some(claim);
        let outcome = self.restart(name, logs);
        *self.in_turn.lock() = None;
        outcome
    }

    fn restart(&mut self, name: &str, earlier_logs: BTreeSet<String>) -> Result<Outcome, Failure> {
        let action = queue(&self.client, &self.goal.request(name))?;
        self.note(&format!("{name}: requested `{}` as the action {}", action.summary, front(&action.id)));
        *self.waiting.lock() = Some(action.id.clone());

        let outcome = self.follow(name, Attempt::new(action, earlier_logs));
        let unstarted = self.waiting.lock().take();
        if let Some(id) = unstarted {
            withdraw_or_warn(&self.client, &id, "the command has stopped");
        }
        outcome
    }

    /// Waits until the member may go, and claims the turn. Returns `None` if it has gone offline, or an earlier
    /// action has upgraded it meanwhile.
    fn await_clearance(&mut self, name: &str) -> Result<Option<Clearance>, Failure> {
        let begun = Instant::now();
        let mut has_counted_copies = false;
        loop {
            let view = self.observe()?;
            let member = view.member(name).filter(|member| !self.goal.is_met_by(&member.peer.version));
            let Some(member) = member else { return Ok(None) };
            let obstacle = match view.check_may_go(member, self.skipped, None) {
                Err(Obstacle::Silent) => return Ok(None),
                Err(obstacle) => obstacle,
                Ok(()) if has_counted_copies || !member.is_asked() => match self.claim_turn(name, &view)? {
                    Ok(clearance) => return Ok(Some(clearance)),
                    Err(Obstacle::Silent) => return Ok(None),
                    Err(obstacle) => obstacle,
                },
                // Others may have dropped events by their own limits. Counting is slow, so a new view follows.
                Ok(()) => match self.observer.events_only_here()? {
                    0 => {
                        has_counted_copies = true;
                        continue;
                    }
                    events => Obstacle::OnlyCopy(events),
                },
            };
            if begun.elapsed() >= self.within {
                let message = format!("{name} was left running, because {obstacle}");
                return Err(Failure::new(Exit::No, one_line(&message)).hint(obstacle.remedy()));
            }
            self.note(&format!("{name}: waiting, because {obstacle}"));
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    /// Claims the turn, and checks again that the member may go, now that no other command can begin a turn.
    fn claim_turn(&mut self, name: &str, view: &View) -> Result<Result<Clearance, Obstacle>, Failure> {
        if let Some(rival) = first_rival(view, None) {
            return Ok(Err(Obstacle::OtherClaim(rival.node.clone())));
        }
        let claim = Claim::make(&self.client, self.goal.request(name))?;
        if let Err(obstacle) = claim.exchange(self.goal, view, self.skipped) {
            return Ok(Err(obstacle));
        }
        loop {
            let view = self.observe()?;
            let Some(member) = view.member(name) else { return Ok(Err(Obstacle::Silent)) };
            let verdict = match first_rival(&view, Some(&claim.action)) {
                // The later command gives way, unless it has gone ahead before this claim was written.
                Some(rival) if claim.is_usable() && rank(&claim.action) < rank(rival) => {
                    std::thread::sleep(POLL_INTERVAL);
                    continue;
                }
                Some(rival) => Err(Obstacle::OtherClaim(rival.node.clone())),
                None if claim.is_usable() => view.check_may_go(member, self.skipped, None),
                None => Err(Obstacle::Unconfirmed(name.to_owned())),
            };
            return Ok(verdict.map(|()| Clearance { claim, logs: member.logs.clone() }));
        }
    }

    fn follow(&mut self, name: &str, mut attempt: Attempt) -> Result<Outcome, Failure> {
        let mut begun = Instant::now();
        loop {
            std::thread::sleep(POLL_INTERVAL);
            let step = match self.refresh(&mut attempt) {
                Ok(view) => self.advance(name, &view, &mut attempt)?,
                Err(failure) if may_pass(&failure) => {
                    attempt.recovered = Streak::default();
                    Step::Pending(Pending::Answer(failure.message))
                }
                Err(failure) => return Err(failure),
            };
            match step {
                Step::Ended(outcome) => return Ok(outcome),
                Step::AwaitsApproval => {
                    let ActionView { id, detail, .. } = &attempt.action;
                    self.note(&format!("{name}: {detail}; approvers run: vigil act approve {} --key FILE", front(id)));
                    begun = Instant::now();
                }
                Step::Pending(pending) if begun.elapsed() >= self.within && !matches!(pending, Pending::Steadiness) => {
                    let what = format!("is not done after {}: {pending}", duration_text(self.within));
                    return Err(attempt.failure(name, &what));
                }
                Step::Pending(pending) => self.note(&format!("{name}: {pending}")),
            }
        }
    }

    /// The action is read after the logs, so if it still awaits approval, it has begun none of them.
    fn refresh(&mut self, attempt: &mut Attempt) -> Result<View, Failure> {
        let view = self.observer.observe()?;
        attempt.action = self.client.fetch_json(&path_of(&attempt.action.id), &[])?;
        if !is_waiting(&attempt.action) {
            *self.waiting.lock() = None;
            // Until now, the waiting action has held up other commands by itself.
            if let Some(claim) = self.in_turn.lock().as_mut() {
                claim.renew();
            }
        }
        Ok(view)
    }

    fn advance(&mut self, name: &str, view: &View, attempt: &mut Attempt) -> Result<Step, Failure> {
        let member = view.member(name).ok_or_else(|| attempt.failure(name, "was renamed or removed"))?;
        match &attempt.action.state {
            ActionState::Queued | ActionState::AwaitingApproval => Ok(self.watch_over_waiting(member, view, attempt)),
            ActionState::Cancelled if attempt.is_withdrawn => Ok(Step::Ended(Outcome::Postponed)),
            ActionState::Running if member.answers() => Ok(Step::Pending(Pending::Command)),
            // A package restarts the executor too, which then cannot tell the result. The member itself shows it.
            ActionState::Running | ActionState::Done | ActionState::Unknown => {
                let recovery = self.check_back(member, view, attempt);
                let is_steady = attempt.recovered.lasts(recovery.is_ok());
                Ok(match recovery {
                    Ok(()) if is_steady => Step::Ended(Outcome::Back),
                    Ok(()) => Step::Pending(Pending::Steadiness),
                    Err(pending) => Step::Pending(pending),
                })
            }
            state => {
                let what = format!("has ended its action as `{state}`: {}", attempt.action.detail);
                Err(attempt.failure(name, &what))
            }
        }
    }

    /// Approvals take a while, in which the reasons for the clearance may cease to hold.
    fn watch_over_waiting(&mut self, member: &Member, view: &View, attempt: &mut Attempt) -> Step {
        if !attempt.is_withdrawn {
            let clearance = view.check_may_go(member, self.skipped, Some(&attempt.action));
            if attempt.obstructed.lasts(clearance.is_err())
                && let Err(obstacle) = clearance
            {
                self.withdraw_for(&obstacle, attempt);
            }
        }
        if !member.answers() {
            return Step::Pending(Pending::Recovery(Unfit::Silent));
        }
        if attempt.is_withdrawn {
            return Step::Pending(Pending::Withdrawal);
        }
        if attempt.action.state != ActionState::AwaitingApproval || attempt.action.unanswered {
            return Step::Pending(Pending::Start);
        }
        // A restart for another reason must not pass for the effect of this action.
        attempt.earlier_logs.clone_from(&member.logs);
        Step::AwaitsApproval
    }

    /// If this fails, the next round tries again, or sees that the action has started.
    fn withdraw_for(&mut self, obstacle: &Obstacle, attempt: &mut Attempt) {
        let ActionView { id, node, state, .. } = &attempt.action;
        let reason = format!("withdrawn unless it has started, because {obstacle}");
        if withdraw(&self.client, id, &reason).is_err() {
            return;
        }
        // A member that needs no approval often restarts before it has reported that its action runs.
        if *obstacle != Obstacle::Silent || *state == ActionState::AwaitingApproval {
            self.note(&format!("{node}: its action is {reason}"));
        }
        attempt.is_withdrawn = true;
        *self.waiting.lock() = None;
    }

    fn check_back(&self, member: &Member, view: &View, attempt: &Attempt) -> Result<(), Pending> {
        if !member.answers() {
            return Err(Pending::Recovery(Unfit::Silent));
        }
        if member.logs.is_subset(&attempt.earlier_logs) {
            return Err(Pending::Restart);
        }
        if !self.goal.accepts(&member.peer.version) {
            return Err(Pending::Program(member.peer.version.clone()));
        }
        view.check_fit(member).map_err(Pending::Recovery)
    }

    /// Shows progress, unless it is the same as before.
    pub(super) fn note(&mut self, text: &str) {
        if self.progress.admits(text, Instant::now()) {
            self.context.style.note(&one_line(text));
        }
    }
}

impl Attempt {
    fn new(action: ActionView, earlier_logs: BTreeSet<String>) -> Attempt {
        Attempt {
            action,
            earlier_logs,
            is_withdrawn: false,
            obstructed: Streak::default(),
            recovered: Streak::default(),
        }
    }

    fn failure(&self, name: &str, what: &str) -> Failure {
        let hint =
            format!("see `vigil act show {}` and the journal of {name}, and remove the cause", front(&self.action.id));
        Failure::new(Exit::No, one_line(&format!("{name} {what}"))).hint(hint)
    }
}

/// Since when a condition has held without a break.
#[derive(Default)]
struct Streak(Option<Instant>);

impl Streak {
    /// Notes whether the condition holds now, and returns whether it has for [`STEADY`].
    fn lasts(&mut self, holds: bool) -> bool {
        self.0 = holds.then(|| self.0.unwrap_or_else(Instant::now));
        self.0.is_some_and(|since| since.elapsed() >= STEADY)
    }
}

pub(super) fn is_waiting(action: &ActionView) -> bool {
    matches!(action.state, ActionState::Queued | ActionState::AwaitingApproval)
}

/// A node that restarts, or the proxy before it, fails in many ways. Only a lack of rights is final.
fn may_pass(failure: &Failure) -> bool {
    failure.exit != Exit::Denied
}

pub(super) fn queue(client: &Client, request: &ActionRequest) -> Result<ActionView, Failure> {
    let answer = client.post_json("/v1/actions", &[], &json!({ "actions": [request] }))?;
    let queued = read_list::<ActionView>(&answer, "actions")?.pop();
    queued.ok_or_else(|| Failure::new(Exit::No, "the node has queued no action"))
}

/// Cancels an action that has not started. A member that is offline learns of that when it returns.
pub(super) fn withdraw(client: &Client, id: &str, reason: &str) -> Result<(), Failure> {
    client.post_json(&path_of(id), &[], &json!({ "decision": "revert", "reason": reason, "by": me() })).map(drop)
}

fn withdraw_or_warn(client: &Client, id: &str, reason: &str) {
    let short = front(id);
    print_stderr(&match withdraw(client, id, reason) {
        Ok(()) => format!("the action {short} is withdrawn unless it has started"),
        Err(failure) => format!("warning: the action {short} may still run ({}); see: vigil act", failure.message),
    });
}
