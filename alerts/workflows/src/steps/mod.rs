//! The kinds of step: their settings, and what an attempt does.
//!
//! A step decides what to send and reads the answer; the shell's [`Services`] do the IO. To add a kind, add a file
//! here, a variant to [`Task`] and an entry in [`KINDS`].

mod action;
mod ask;
mod drill;
mod escalate;
mod http;
mod notify;
mod query;
mod report;
mod services;
mod ticket;
mod wait;

use std::time::Duration;

use vigil_model::tree::{Fault, Options};
use vigil_respond::routing::Routing;

pub use self::action::{ActionOrder, Site};
pub(crate) use self::ask::Ask;
pub(crate) use self::drill::StartDrill;
pub use self::services::{NoResponse, Response, Rows, Services, StepError};
pub(crate) use self::wait::Wait;
use crate::document::{OnFailure, Scope};
use crate::limits::WAIT_MAX;
use crate::runs::{Phase, Report};
use crate::{Job, Workflow};

const HOUR: Duration = Duration::from_secs(3_600);

/// What a step does.
#[derive(Clone, Debug)]
pub(crate) enum Task {
    Notify(notify::Notify),
    Escalate(escalate::Escalate),
    Ticket(Box<ticket::Create>),
    UpdateTicket(Box<ticket::Update>),
    Webhook(http::Webhook),
    Query(query::Search),
    Report(report::SendReport),
    Ask(Ask),
    Action(action::Act),
    Wait(Wait),
    Drill(StartDrill),
}

/// A kind of step.
#[derive(Debug)]
pub(crate) struct Kind {
    pub(crate) name: &'static str,
    /// The setting that a value without a key stands for.
    pub(crate) main: &'static str,
    /// The default `timeout` of a step that waits for something outside of the run.
    pub(crate) patience: Option<Duration>,
    /// Returns `None` after an error.
    pub(crate) read: fn(&mut Options<'_, '_>, &Scope<'_>) -> Option<Task>,
}

pub(crate) static KINDS: &[Kind] = &[
    Kind { name: "notify", main: "to", patience: None, read: notify::read },
    Kind { name: "escalate", main: "policy", patience: None, read: escalate::read },
    Kind { name: "ticket", main: "title", patience: None, read: ticket::read_create },
    Kind { name: "update_ticket", main: "comment", patience: None, read: ticket::read_update },
    Kind { name: "webhook", main: "url", patience: None, read: http::read },
    Kind { name: "query", main: "vql", patience: None, read: query::read },
    Kind { name: "report", main: "to", patience: None, read: report::read },
    Kind { name: "ask", main: "question", patience: Some(HOUR), read: ask::read },
    Kind { name: "action", main: "verb", patience: Some(HOUR), read: action::read },
    Kind { name: "wait", main: "for", patience: Some(WAIT_MAX), read: wait::read },
    Kind { name: "drill", main: "for", patience: Some(WAIT_MAX), read: drill::read },
];

/// A job, with this node's means to do it.
pub struct Attempt<'a> {
    pub job: &'a Job,
    pub routing: &'a Routing,
    pub services: &'a dyn Services,
}

impl Attempt<'_> {
    /// Performs the job, and returns what to record.
    pub fn perform(&self) -> Report {
        let result = match (&self.job.step().task, self.job.slot.phase) {
            (Task::Notify(notify), Phase::Resolve) => notify.resolve(self),
            (Task::Notify(notify), _) => notify.perform(self),
            (Task::Action(_), Phase::Revert) => action::revert(self),
            (Task::Action(act), _) => act.perform(self),
            (Task::Escalate(escalate), _) => escalate.perform(self),
            (Task::Ticket(create), _) => create.perform(self),
            (Task::UpdateTicket(update), _) => update.perform(self),
            (Task::Webhook(webhook), _) => webhook.perform(self),
            (Task::Query(search), _) => search.perform(self),
            (Task::Report(report), _) => report.perform(self),
            (Task::Ask(ask), _) => ask.perform(self),
            (Task::Wait(wait), _) => Ok(wait.begin()),
            (Task::Drill(drill), _) => drill.perform(self),
        };
        result.unwrap_or_else(|error| self.job.failure(&error))
    }

    /// Says what [`Attempt::perform`] would do. It runs queries and changes nothing.
    pub(crate) fn preview(&self) -> Result<Report, StepError> {
        let task = &self.job.step().task;
        task.check(self.routing)?;
        match task {
            Task::Notify(notify) => notify.preview(self),
            Task::Action(act) => act.preview(self),
            Task::Escalate(escalate) => Ok(escalate.preview()),
            Task::Ticket(create) => create.preview(self),
            Task::UpdateTicket(update) => update.preview(self),
            Task::Webhook(webhook) => webhook.preview(self),
            Task::Query(search) => search.perform(self),
            Task::Report(report) => report.preview(self.routing),
            Task::Ask(ask) => ask.preview(self),
            Task::Wait(wait) => Ok(wait.preview()),
            Task::Drill(drill) => Ok(drill.preview()),
        }
    }
}

impl Task {
    /// Whether it tells people of the incident. Neither its failure nor that of another step may keep them uninformed.
    pub(crate) fn is_page(&self) -> bool {
        matches!(self, Task::Notify(_) | Task::Escalate(_))
    }

    pub(crate) fn is_block(&self) -> bool {
        matches!(self, Task::Action(act) if act.verb.is_block())
    }

    pub(crate) fn sites(&self) -> &[Site] {
        if let Task::Action(action) = self { &action.sites } else { &[] }
    }

    /// Checks that this node has the receivers, policies, secrets and hosts that it needs.
    pub(crate) fn check(&self, routing: &Routing) -> Result<(), StepError> {
        match self {
            Task::Notify(notify) => notify.check(routing),
            Task::Escalate(escalate) => escalate.check(routing),
            Task::Ticket(create) => create.check(&routing.secrets),
            Task::UpdateTicket(update) => update.check(&routing.secrets),
            Task::Webhook(webhook) => webhook.check(&routing.secrets),
            Task::Report(report) => report.check(routing),
            Task::Ask(ask) => ask.check(routing),
            Task::Query(_) | Task::Action(_) | Task::Wait(_) | Task::Drill(_) => Ok(()),
        }
    }
}

impl Workflow {
    /// Returns a warning for each step through which a broken tracker would leave an attacker unblocked.
    pub fn weak_points(&self) -> Vec<Fault> {
        let Some(last_block) = self.steps.iter().rposition(|step| step.task.is_block()) else { return Vec::new() };
        let mut warnings = Vec::new();
        for (index, step) in self.steps.iter().enumerate() {
            let advice = match step.task {
                Task::Ticket(_) | Task::UpdateTicket(_) if index < last_block => {
                    "a block waits while the tracker is down; move this step after it"
                }
                Task::Ticket(_) | Task::UpdateTicket(_) if step.on_failure == OnFailure::Stop => {
                    "if it fails, a block is reverted; give it `on_failure: continue`"
                }
                _ => continue,
            };
            warnings.push(Fault { at: step.at, message: format!("step `{}`: {advice}", step.id) });
        }
        warnings
    }

    /// Returns a warning for each step that this node cannot perform.
    pub fn obstacles(&self, routing: &Routing) -> Vec<Fault> {
        let failing = self.steps.iter().filter_map(|step| Some((step, step.task.check(routing).err()?)));
        failing.map(|(step, why)| Fault { at: step.at, message: format!("step `{}`: {why}", step.id) }).collect()
    }
}
