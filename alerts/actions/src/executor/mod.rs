//! Every decision of the executor. It reaches clocks, disk and kernel only through a [`Host`].

mod decide;
mod describe;
mod guards;
mod host;
mod journal;
mod lifecycle;
mod preview;

use std::collections::VecDeque;
use std::time::Duration;

pub use host::{Change, Clock, FileFacts, Host, Target};
pub use journal::{Entry, Head, Record};
pub use preview::preview;

use self::decide::Decision;
use self::journal::Journal;
use self::lifecycle::Restore;
use crate::limits::{BATCH_MAX, PROTECTED_MAX};
use crate::protocol::{Call, Context, EndCause, Outcome, Receipt, Reply, Status, Submission};
use crate::settings::Settings;
use crate::{Refusal, RefusalKind, Verb};

/// How long an ended action still counts: for the rate limit, and as a person's wish not to repeat it.
pub(crate) const MEMORY: Duration = Duration::from_secs(3_600);
/// How often active actions are compared with the host, and the time is saved.
pub const REVIEW_INTERVAL: Duration = Duration::from_secs(15);

/// Who calls, which the socket decides.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Caller {
    Node,
    /// Root, on the host itself.
    Operator,
}

pub struct Executor<H> {
    host: H,
    settings: Settings,
    journal: Journal,
    /// The ticks at which recent actions started without approval, in order.
    automatic: VecDeque<u64>,
    /// Irreversible actions that have been accepted and have not finished.
    running: usize,
    reviewed_tick: u64,
}

impl<H: Host> Executor<H> {
    /// Replays the journal, and changes nothing. An empty journal gets `new_id`, which must be random.
    pub fn open(host: H, settings: Settings, records: Vec<Record>, new_id: String) -> Executor<H> {
        let journal = Journal::replay(records, Head { executor: new_id, clock: host.clock(), ..Head::default() });
        let unapproved = journal.changed_after(0).filter(|entry| entry.approved_by.is_empty());
        let mut automatic: Vec<u64> = unapproved.map(|entry| entry.started_tick).collect();
        automatic.sort_unstable();
        Executor { host, settings, journal, automatic: automatic.into(), running: 0, reviewed_tick: 0 }
    }

    /// For a journal that has lost records. A used approval or a stop may be among them, so this voids all plans and
    /// stops new actions until the operator resumes them.
    pub fn distrust_journal(&mut self, new_id: String) {
        self.journal.renew(new_id);
        self.journal.head.stopped_by_operator = true;
    }

    /// Brings the host in line with the journal after a crash or reboot. Call it once, before any new action.
    pub fn start(&mut self) {
        self.now();
        self.recover();
        self.review(Restore::MissingAndIsolation);
        self.save_or_retry_later();
    }

    /// Takes new settings, and reverts what they protect.
    pub fn reconfigure(&mut self, settings: Settings) {
        self.settings = settings;
        self.review(Restore::MissingAndIsolation);
    }

    /// Does what has become due. Call it several times a second.
    pub fn tick(&mut self) {
        let now = self.now();
        self.collect_finished();
        self.end(self.journal.expired(), EndCause::Expired);
        if now >= self.reviewed_tick + millis(REVIEW_INTERVAL) {
            self.review(Restore::Missing);
        }
    }

    /// Answers a call. It does not wait for irreversible actions.
    pub fn call(&mut self, caller: Caller, call: Call) -> Reply {
        self.now();
        if let Err(refusal) = check_limits(&call) {
            return Reply::Refused(refusal);
        }
        match call {
            Call::Status => Reply::Status(self.status()),
            Call::Plan { requests, context } => {
                let survey = self.survey(context);
                let plans = requests.into_iter().map(|request| self.plan(request, &survey).map(|(plan, _)| plan));
                Reply::Plans(plans.collect())
            }
            Call::Execute { submissions, context } => Reply::Outcomes(self.execute(&submissions, context)),
            Call::Revert { ids, cause } => {
                self.end(ids.clone(), cause);
                Reply::Outcomes(ids.iter().map(|id| self.revert_outcome(id)).collect())
            }
            Call::List { after } => {
                Reply::Receipts(self.journal.changed_after(after).map(|entry| self.journal.receipt(entry)).collect())
            }
            Call::Stop => self.set_stopped(caller, true),
            Call::Resume => self.set_stopped(caller, false),
        }
    }

    pub fn receipt(&self, id: &str) -> Option<Receipt> {
        self.journal.get(id).map(|entry| self.journal.receipt(entry))
    }

    fn now(&mut self) -> u64 {
        self.journal.advance(self.host.clock());
        self.journal.head.tick
    }

    fn execute(&mut self, submissions: &[Submission], context: Context) -> Vec<Outcome> {
        let survey = self.survey(context);
        let decisions: Vec<_> = submissions.iter().map(|submission| self.decide(submission, &survey)).collect();
        let ids = submissions.iter().map(|submission| &submission.plan.request.id);
        let accepted = ids.clone().zip(&decisions).filter(|(_, decision)| matches!(decision, Ok(Decision::Accepted)));
        self.launch(accepted.map(|(id, _)| id.clone()).collect());

        let outcomes = ids.zip(decisions).map(|(id, decision)| match decision {
            Ok(Decision::Accepted | Decision::Known) => {
                Outcome::Recorded(Box::new(self.journal.receipt(self.journal.entry(id))))
            }
            Ok(Decision::NotApplied(outcome)) => outcome,
            Err(refusal) => Outcome::Refused(refusal),
        });
        outcomes.collect()
    }

    fn revert_outcome(&self, id: &str) -> Outcome {
        match self.receipt(id) {
            Some(receipt) if receipt.request.action.verb().is_reversible() => Outcome::Recorded(Box::new(receipt)),
            Some(Receipt { request, .. }) => {
                Outcome::Refused(RefusalKind::Irreversible.because(format!("`{}` cannot be reverted", request.action)))
            }
            None => Outcome::Refused(RefusalKind::NotFound.because(format!("this host has no action {id:?}"))),
        }
    }

    fn set_stopped(&mut self, caller: Caller, stopped: bool) -> Reply {
        match caller {
            Caller::Node => self.journal.head.stopped_by_node = stopped,
            Caller::Operator => self.journal.head.stopped_by_operator = stopped,
        }
        match self.journal.save(&mut self.host) {
            Ok(()) => Reply::Status(self.status()),
            Err(error) => {
                Reply::Refused(RefusalKind::Unavailable.because(format!("this may not outlast a restart: {error}")))
            }
        }
    }

    fn status(&self) -> Status {
        let head = &self.journal.head;
        let approvers = self.settings.approvals.approvers.iter();
        Status {
            host: self.host.name(),
            executor: head.executor.clone(),
            revision: head.revision,
            levels: Verb::ALL.map(|verb| (verb, self.settings.rule(verb).level)).into(),
            max_seconds: Verb::ALL
                .into_iter()
                .filter_map(|verb| Some((verb, self.settings.rule(verb).max_duration?.as_secs())))
                .collect(),
            approvals_required: self.settings.approvals.required,
            approvers: approvers
                .map(|(name, keys)| (name.clone(), keys.iter().map(ToString::to_string).collect()))
                .collect(),
            stopped_by_node: head.stopped_by_node,
            stopped_by_operator: head.stopped_by_operator,
        }
    }
}

fn check_limits(call: &Call) -> Result<(), Refusal> {
    let (items, context) = match call {
        Call::Plan { requests, context } => (requests.len(), Some(context)),
        Call::Execute { submissions, context } => (submissions.len(), Some(context)),
        Call::Revert { ids, cause: EndCause::Manual | EndCause::Rollback } => (ids.len(), None),
        // A caller that could mark an action as failed could apply it again with the same approvals.
        Call::Revert { .. } => return Err(RefusalKind::Invalid.because("the cause must be `manual` or `rollback`")),
        Call::Status | Call::List { .. } | Call::Stop | Call::Resume => return Ok(()),
    };
    if items > BATCH_MAX {
        return Err(RefusalKind::Invalid.because(format!("a call can name at most {BATCH_MAX} actions")));
    }
    if context
        .is_some_and(|context| context.protected.len() + context.ports.len() + context.peer_names.len() > PROTECTED_MAX)
    {
        return Err(RefusalKind::Invalid
            .because(format!("a call can protect at most {PROTECTED_MAX} addresses, names and ports")));
    }
    Ok(())
}

fn millis(span: Duration) -> u64 {
    u64::try_from(span.as_millis()).unwrap_or(u64::MAX)
}
