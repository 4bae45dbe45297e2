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
    pub(super) verb: Verb,
    target: Template,
    arguments: Vec<Template>,
    node: Option<Template>,
    pub(super) sites: Vec<Site>,
    duration: Option<Duration>,
    level: Level,
}

/// An item of `sites`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Site {
    /// Those that the incident's assets are mapped to, or else those that have received its events.
    Attacked,
    All,
    /// The members that the fleet settings with this id are for.
    Group(String),
    Member(String),
}

impl Site {
    fn parse(text: &str) -> Site {
        match (text, text.strip_prefix("group:")) {
            ("attacked", _) => Site::Attacked,
            ("all", _) => Site::All,
            (_, Some(id)) => Site::Group(id.to_owned()),
            (name, None) => Site::Member(name.to_owned()),
        }
    }
}

/// An action that a step asks for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ActionOrder {
    /// The same in every attempt of the step, and on every host.
    pub key: String,
    pub verb: Verb,
    pub target: String,
    pub arguments: Vec<String>,
    /// The name or id of the member on whose host it is applied.
    pub node: String,
    /// Whether the step has `sites`. A failure on one host then leaves the others alone.
    pub is_one_of_several: bool,
    pub duration: Option<Duration>,
    pub level: Level,
    pub priority: i32,
    pub retries: u32,
    /// The id of the workflow.
    pub workflow: String,
    /// The name of the person who has started the run, if any.
    pub started_by: Option<String>,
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
    let sites: Vec<Site> = options.texts("sites").into_iter().map(|(_, text)| Site::parse(text)).collect();
    if node.is_some() && !sites.is_empty() {
        options.fault(options.at(), "set either `node` or `sites`");
    }
    let duration = options.duration("for", DURATION_MAX);
    let mode_key = options.spelling("mode", "level");
    let level = choice(options, mode_key, &LEVELS).unwrap_or(Level::Approve);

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
    Some(Task::Action(Act { verb, target, arguments, node, sites, duration, level }))
}

impl Act {
    pub(super) fn perform(&self, attempt: &Attempt<'_>) -> Result<Report, StepError> {
        let orders = self.orders(attempt)?;
        let summary = format!("requested: {} {}", self.verb, self.target.render(&attempt.job.context, Syntax::Name)?);
        let ids =
            orders.into_iter().map(|order| attempt.services.request_action(order)).collect::<Result<Vec<_>, _>>()?;
        Ok(Report::new(StepResult::Waiting, summary).with_output(json!({ Report::ACTION: ids.join(" ") })))
    }

    pub(super) fn preview(&self, attempt: &Attempt<'_>) -> Result<Report, StepError> {
        let mut lines = Vec::new();
        for order in self.orders(attempt)? {
            lines.push(format!("would request: {} {}", order.verb, order.target));
            lines.push(attempt.services.plan_action(order)?);
        }
        Ok(Report::done(lines.join("\n")))
    }

    /// Returns an order for each host. It is never that of the member whose turn it happens to be.
    fn orders(&self, attempt: &Attempt<'_>) -> Result<Vec<ActionOrder>, StepError> {
        let context = &attempt.job.context;
        let nodes = match (&self.node, context.subject.origin) {
            _ if !self.sites.is_empty() => {
                attempt.services.members_at(&self.sites, &context.subject)?.iter().map(ToString::to_string).collect()
            }
            (Some(node), _) => vec![node.render(context, Syntax::Name)?],
            (None, Some(origin)) => vec![origin.to_string()],
            (None, None) => {
                return Err(StepError::refused(
                    "no event of this run tells on which host to act; set `node` or `sites`",
                ));
            }
        };
        nodes.into_iter().map(|node| self.order(node, attempt)).collect()
    }

    fn order(&self, node: String, attempt: &Attempt<'_>) -> Result<ActionOrder, StepError> {
        let job = attempt.job;
        let context = &job.context;
        let render = |template: &Template| template.render(context, Syntax::Name);
        let target = render(&self.target)?;
        Action::parse(self.verb, &target).map_err(StepError::refused)?;
        // It may rely on an earlier action, so it is no more real than that.
        let mut earlier = context.steps.as_object().into_iter().flatten();
        let follows_simulation = earlier.any(|(_, it)| matches!(it["state"].as_str(), Some("simulated" | "observed")));
        let highest_level = if follows_simulation {
            Level::Simulate
        } else if attempt.services.has_restricted_author(&context.subject) {
            // Forged events may have carried the incident over its threshold.
            Level::Approve
        } else {
            Level::Automatic
        };
        Ok(ActionOrder {
            key: job.step_key(),
            verb: self.verb,
            target,
            arguments: self.arguments.iter().map(render).collect::<Result<_, _>>()?,
            node,
            is_one_of_several: !self.sites.is_empty(),
            duration: self.duration,
            level: self.level.min(highest_level),
            retries: job.step().retries,
            priority: job.workflow.priority,
            workflow: job.workflow_id.clone(),
            started_by: (!context.started_by.is_empty())
                .then(|| attempt.routing.settings.actor_name(&context.started_by)),
            incident: context.incident,
            reason: job.workflow.name.clone(),
        })
    }
}

pub(super) fn revert(attempt: &Attempt<'_>) -> Result<Report, StepError> {
    let id = attempt.job.own_result()[Report::ACTION].as_str().unwrap_or_default();
    attempt.services.revert_action(id)?;
    Ok(Report::new(StepResult::Waiting, "asked for the action to be reverted")
        .with_output(json!({ Report::ACTION: id })))
}
