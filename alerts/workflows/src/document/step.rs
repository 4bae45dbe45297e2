//! What all steps have in common: an id, a condition, a delay, retries and a timeout.

use std::time::Duration;

use serde_json::{Value, json};
use vigil_model::tree::{Content, Fault, Node, Options, Place};
use vigil_model::units::duration_text;

use super::condition::Test;
use super::{Scope, choice, spelled_out};
use crate::limits::{ATTEMPT_TIME_MAX, RETRIES_MAX, WAIT_MAX};
use crate::steps::{KINDS, Kind, Task, Wait};

/// With the pauses between them, these outlast an outage of eight minutes.
pub(crate) const DEFAULT_RETRIES: u32 = 12;
const DEFAULT_ATTEMPT_TIME: Duration = Duration::from_secs(15);
const ID_BYTES_MAX: usize = 64;
/// The key of [`Step::escalate_after`], and its alias.
pub(super) const DELAY_KEYS: [&str; 2] = ["if_unattended_after", "escalate_after"];

/// One step of a workflow.
#[derive(Clone, Debug)]
pub struct Step {
    pub at: Place,
    /// Its name in the history, in templates and in conditions.
    pub id: String,
    kind: &'static Kind,
    pub(crate) task: Task,
    pub(crate) condition: Option<Test>,
    /// It is taken this long after the start of the run, if nobody has attended to the incident by then.
    pub escalate_after: Option<Duration>,
    pub(crate) retries: u32,
    /// Whether it is retried for as long as the notification of a route, whatever `retries` says.
    pub(crate) persists: bool,
    /// For the answer if the step waits for one, and otherwise for one attempt.
    pub(crate) timeout: Duration,
    pub(crate) on_failure: OnFailure,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OnFailure {
    /// The run ends, and its actions are reverted.
    Stop,
    Continue,
}

impl Step {
    pub(super) fn read(node: &Node, number: usize, scope: &Scope<'_>, faults: &mut Vec<Fault>) -> Option<Step> {
        let mut options = Options::of(node, format!("step {number}"), faults);
        let (kind, settings) = kind_of(node, &mut options)?;
        let settings = spelled_out(settings, kind.main);
        let mut own = Options::of(&settings, kind.name, options.faults());
        let task = (kind.read)(&mut own, scope);
        own.finish();

        let id = read_id(&mut options, kind.name, scope.earlier);
        let condition = options.read("if", Test::parse);
        let delays = DELAY_KEYS.map(|key| options.duration(key, WAIT_MAX));
        if delays.iter().all(Option::is_some) {
            options.fault(node.at, "`escalate_after` is another name for `if_unattended_after`; set only one");
        }
        let escalate_after = delays.into_iter().flatten().next();
        let retries = options.number("retries", 0, RETRIES_MAX);
        let timeout = options.duration("timeout", if kind.patience.is_some() { WAIT_MAX } else { ATTEMPT_TIME_MAX });
        let timeout = timeout.or(kind.patience).unwrap_or(DEFAULT_ATTEMPT_TIME);
        if timeout.is_zero() {
            options.fault(node.at, "`timeout` cannot be zero");
        }
        let on_failure =
            choice(&mut options, "on_failure", &[("stop", OnFailure::Stop), ("continue", OnFailure::Continue)]);
        // After a broken step, the ids are not all known.
        if scope.earlier.len() + 1 == number {
            check_references(node, false, scope.earlier, &mut options);
        }
        options.finish();
        let task = task?;
        let on_failure = on_failure.unwrap_or(if task.is_page() { OnFailure::Continue } else { OnFailure::Stop });
        let persists = retries.is_none() && on_failure == OnFailure::Continue && matches!(task, Task::Notify(_));
        let retries = retries.map_or(DEFAULT_RETRIES, |retries| retries as u32);
        Some(Step { at: node.at, id, kind, task, condition, escalate_after, retries, persists, timeout, on_failure })
    }

    /// Returns how long one attempt may take.
    pub fn attempt_time(&self) -> Duration {
        if self.kind.patience.is_some() { DEFAULT_ATTEMPT_TIME } else { self.timeout }
    }

    /// Whether it pages on time, whatever becomes of the steps before it.
    pub(crate) fn is_timer(&self) -> bool {
        self.escalate_after.is_some() && self.task.is_page()
    }

    /// Whether its condition reads the results of another step.
    pub(crate) fn asks_about(&self, other: &Step) -> bool {
        self.condition.as_ref().is_some_and(|condition| condition.text.contains(&format!("steps.{}.", other.id)))
    }

    pub fn needs_incident(&self) -> bool {
        self.escalate_after.is_some() || matches!(self.task, Task::Escalate(_) | Task::Wait(Wait::Until(_)))
    }

    /// Adds to its written form what that leaves implicit.
    pub(super) fn spell_out(&self, written: &mut Value) {
        let settings = &mut written[self.kind.name];
        if !settings.is_object() {
            *settings = json!({ self.kind.main: settings.take() });
        }
        written["id"] = json!(self.id);
        if !self.persists {
            written["retries"] = json!(self.retries);
        }
        written["timeout"] = json!(duration_text(self.timeout));
        written["on_failure"] = json!(if self.on_failure == OnFailure::Stop { "stop" } else { "continue" });
    }
}

fn kind_of<'t>(node: &'t Node, options: &mut Options<'t, '_>) -> Option<(&'static Kind, &'t Node)> {
    let Content::Map(entries) = &node.content else {
        if node.content == Content::Nothing {
            options.fault(node.at, "it is empty");
        }
        return None;
    };
    let mut found = entries.iter().filter_map(|entry| Some((KINDS.iter().find(|kind| kind.name == entry.key)?, entry)));
    let Some((kind, entry)) = found.next() else {
        let names = || KINDS.iter().map(|kind| kind.name);
        let message = match entries
            .iter()
            .find_map(|entry| Some((&entry.key, vigil_model::nearest(&entry.key, names())?)))
        {
            Some((key, near)) if key != "escalate_after" => format!("there is no step `{key}`; did you mean `{near}`?"),
            _ => format!("expected one of: {}", names().collect::<Vec<_>>().join(", ")),
        };
        options.fault(node.at, message);
        return None;
    };
    if let Some((_, second)) = found.next() {
        options.fault(second.at, format_args!("`{}` is a step of its own; begin it with `- `", second.key));
        return None;
    }
    options.node(kind.name);
    Some((kind, &entry.value))
}

/// Without an `id`, steps are named after their kind: `notify`, `notify_2`.
fn read_id(options: &mut Options<'_, '_>, kind: &str, earlier: &[Step]) -> String {
    let is_taken = |id: &str| earlier.iter().any(|step| step.id == id);
    let written = options.read("id", |id| {
        if !id.starts_with(char::is_alphabetic) || id.len() > ID_BYTES_MAX || !id.chars().all(is_of_id) {
            return Err(format!("expected a word of at most {ID_BYTES_MAX} letters, digits and `_`"));
        }
        if is_taken(id) { Err(format!("an earlier step has the id `{id}`")) } else { Ok(id.to_owned()) }
    });
    let mut usual = std::iter::once(kind.to_owned()).chain((2..).map(|number| format!("{kind}_{number}")));
    written.or_else(|| usual.find(|id| !is_taken(id))).unwrap_or_default()
}

fn is_of_id(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || letter == '_'
}

/// A misspelt `steps.ID` would silently skip the step, or leave a gap in a text.
fn check_references(node: &Node, is_condition: bool, earlier: &[Step], options: &mut Options<'_, '_>) {
    match &node.content {
        Content::Map(entries) => {
            entries.iter().for_each(|it| check_references(&it.value, it.key == "if", earlier, options))
        }
        Content::List(items) => items.iter().for_each(|item| check_references(item, false, earlier, options)),
        Content::Scalar(text) => {
            let in_braces = text.split('{').skip(1).filter_map(|rest| rest.split('}').next());
            let code: Vec<&str> = if is_condition { vec![text] } else { in_braces.collect() };
            let paths = code.into_iter().flat_map(|code| code.split(|letter| !is_of_id(letter) && letter != '.'));
            for id in paths.filter_map(|path| path.strip_prefix("steps.")?.split('.').next()) {
                if !id.is_empty() && earlier.iter().all(|step| step.id != id) {
                    options.fault(node.at, format_args!("no earlier step has the id `{id}`"));
                }
            }
        }
        Content::Nothing => {}
    }
}
