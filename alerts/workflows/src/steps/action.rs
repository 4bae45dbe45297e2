//! `action`: requests a change to a host, and waits for its result. The host's executor decides what is allowed.

use std::time::Duration;

use serde_json::json;
use vigil_actions::limits::DURATION_MAX;
use vigil_actions::{Action, Level, Verb};
use vigil_model::IncidentId;
use vigil_model::tree::Options;

use super::{Attempt, StepError, Task};
use crate::document::{Scope, choice, required};
use crate::runs::{Report, StepResult};
use crate::template::{Syntax, Template};

const LEVELS: [(&str, Level); 4] = [
    ("observe", Level::Observe),
    ("simulate", Level::Simulate),
    ("approve", Level::Approve),
    ("automatic", Level::Automatic),
];

#[derive(Clone, Debug)]
pub(crate) struct Act {
    verb: Verb,
    target: Template,
    arguments: Vec<Template>,
    node: Option<Template>,
    duration: Option<Duration>,
    level: Level,
}

/// An action that a step asks for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ActionOrder {
    /// The same in every attempt of the step.
    pub key: String,
    pub verb: Verb,
    pub target: String,
    pub arguments: Vec<String>,
    /// The name or id of the member on whose host it is applied.
    pub node: String,
    pub duration: Option<Duration>,
    pub level: Level,
    pub priority: i32,
    pub retries: u32,
    /// The id of the workflow.
    pub workflow: String,
    pub incident: Option<IncidentId>,
    pub reason: String,
}

pub(super) fn read(options: &mut Options<'_, '_>, _: &Scope<'_>) -> Option<Task> {
    // The target may follow the verb, as on the command line.
    let phrase = required(options, "verb", |text| {
        let (verb, target) = text.split_once(' ').unwrap_or((text, ""));
        Ok::<_, StepError>((verb.parse::<Verb>().map_err(StepError::refused)?, Template::parse(target.trim())?))
    });
    let target = options.read("target", Template::parse);
    let mut arguments = Vec::new();
    for (at, text) in options.texts("arguments") {
        arguments.extend(Template::parse(text).inspect_err(|why| options.fault(at, why)));
    }
    let node = options.read("node", Template::parse);
    let duration = options.duration("for", DURATION_MAX);
    let level = choice(options, "level", &LEVELS).unwrap_or(Level::Approve);

    let (verb, after_verb) = phrase?;
    let target = target.unwrap_or(after_verb);
    if target.is_constant()
        && let Err(why) = Action::parse(verb, target.source())
    {
        options.fault(options.at(), format_args!("`target`: {why}"));
    }
    if verb != Verb::Run && !arguments.is_empty() {
        options.fault(options.at(), "only `run` has `arguments`");
    }
    Some(Task::Action(Act { verb, target, arguments, node, duration, level }))
}

impl Act {
    pub(super) fn perform(&self, attempt: &Attempt<'_>) -> Result<Report, StepError> {
        let order = self.order(attempt)?;
        let summary = format!("requested: {} {}", order.verb, order.target);
        let id = attempt.services.request_action(order)?;
        Ok(Report::new(StepResult::Waiting, summary).with_output(json!({ Report::ACTION: id })))
    }

    pub(super) fn preview(&self, attempt: &Attempt<'_>) -> Result<Report, StepError> {
        let order = self.order(attempt)?;
        let summary = format!("would request: {} {}", order.verb, order.target);
        Ok(Report::done(format!("{summary}\n{}", attempt.services.plan_action(order)?)))
    }

    fn order(&self, attempt: &Attempt<'_>) -> Result<ActionOrder, StepError> {
        let job = attempt.job;
        let context = &job.context;
        let render = |template: &Template| template.render(context, Syntax::Name);
        let target = render(&self.target)?;
        Action::parse(self.verb, &target).map_err(StepError::refused)?;
        // Never the member whose turn it happens to be.
        let node = match (&self.node, context.subject.origin) {
            (Some(node), _) => render(node)?,
            (None, Some(origin)) => origin.to_string(),
            (None, None) => {
                return Err(StepError::refused("no event of this run tells on which host to act; set `node`"));
            }
        };
        // It may rely on an earlier action, so it is no more real than that.
        let mut earlier = context.steps.as_object().into_iter().flatten();
        let follows_simulation = earlier.any(|(_, it)| matches!(it["state"].as_str(), Some("simulated" | "observed")));
        Ok(ActionOrder {
            key: job.step_key(),
            verb: self.verb,
            target,
            arguments: self.arguments.iter().map(render).collect::<Result<_, _>>()?,
            node,
            duration: self.duration,
            level: if follows_simulation { self.level.min(Level::Simulate) } else { self.level },
            retries: job.step().retries,
            priority: job.workflow.priority,
            workflow: job.workflow_id.clone(),
            incident: context.incident,
            reason: job.workflow.name.clone(),
        })
    }
}

pub(super) fn revert(attempt: &Attempt<'_>) -> Result<Report, StepError> {
    let id = attempt.job.own_result()[Report::ACTION].as_str().unwrap_or_default();
    attempt.services.revert_action(&attempt.job.step_key())?;
    Ok(Report::new(StepResult::Waiting, "asked for the action to be reverted")
        .with_output(json!({ Report::ACTION: id })))
}
