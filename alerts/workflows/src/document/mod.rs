//! The document of a workflow: when it runs, and its steps.

mod condition;
mod schedule;
mod short_form;
mod step;

use std::collections::BTreeSet;
use std::fmt::Display;
use std::time::Duration;

use serde_json::{Value, json};
use vigil_lifecycle::Timing;
use vigil_model::Severity;
use vigil_model::tree::{Content, Entry, Fault, Node, Options, Place};
use vigil_model::units::duration_text;
use vigil_model::zone::Zone;

pub use self::condition::Threshold;
use self::condition::{Condition, Test};
pub use self::schedule::Schedule;
pub use self::step::Step;
pub(crate) use self::step::{DEFAULT_RETRIES, OnFailure};
use crate::limits::STEPS_MAX;
use crate::steps::Task;
use crate::subject::{Attention, Facts, Subject};

const NAME_BYTES_MAX: usize = 200;

/// The conditions and steps of a workflow.
#[derive(Clone, Debug)]
pub struct Workflow {
    /// The text that it was read from.
    pub source: String,
    pub name: String,
    /// Higher ones go first.
    pub priority: i32,
    /// If it applies to an incident, workflows of lower priority do not.
    pub is_exclusive: bool,
    pub trigger: Trigger,
    /// Of the incidents that its thresholds open.
    pub severity: Severity,
    /// Of those too.
    pub timing: Timing,
    tests: Vec<Test>,
    pub thresholds: Vec<Threshold>,
    pub steps: Vec<Step>,
}

/// What starts a run.
#[derive(Clone, Debug)]
pub enum Trigger {
    Incident(IncidentEvent),
    /// Its own thresholds, which open an incident.
    Thresholds,
    Schedule(Schedule),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum IncidentEvent {
    Opened,
    Acknowledged,
    Resolved,
}

/// A text as a tree.
struct Parsed {
    policy: Node,
    /// Where the scalars are that must stay strings.
    quoted: BTreeSet<Place>,
}

impl Workflow {
    /// Parses the short or the structured form. The errors are in the order of their lines.
    pub fn parse(text: &str) -> Result<Workflow, Vec<Fault>> {
        parse_tree(text).map(|(workflow, _)| workflow)
    }

    /// Returns the structured form of a valid text, which is plain data with the same meaning.
    pub fn structured(text: &str) -> Result<Value, Vec<Fault>> {
        let (workflow, parsed) = parse_tree(text)?;
        let mut policy = vigil_yaml::to_json(parsed.policy, &parsed.quoted);
        policy["priority"] = workflow.priority.into();
        let written_steps = policy["workflow"].as_array_mut().into_iter().flatten();
        for (written, step) in written_steps.zip(&workflow.steps) {
            step.spell_out(written);
        }
        Ok(json!({ "policy": policy }))
    }

    /// Says when it runs, such as `on new incidents if rule:=ssh`.
    pub fn occasion(&self) -> String {
        let trigger = match &self.trigger {
            Trigger::Incident(IncidentEvent::Opened) => "on new incidents".to_owned(),
            Trigger::Incident(IncidentEvent::Acknowledged) => "on acknowledged incidents".to_owned(),
            Trigger::Incident(IncidentEvent::Resolved) => "on resolved incidents".to_owned(),
            Trigger::Schedule(Schedule::Every(interval)) => format!("every {}", duration_text(*interval)),
            Trigger::Schedule(Schedule::Cron(cron, zone)) => format!("at {cron} ({})", zone.name()),
            Trigger::Thresholds => String::new(),
        };
        let tests = self.tests.iter().map(|test| test.text.clone());
        let conditions: Vec<String> = tests.chain(self.thresholds.iter().map(Threshold::to_string)).collect();
        if conditions.is_empty() {
            trigger
        } else {
            format!("{trigger} if {}", conditions.join(" and ")).trim_start().to_owned()
        }
    }

    /// Returns each condition in VQL, and whether it holds.
    pub fn verdicts<'a>(&'a self, subject: &'a Subject, attention: Attention) -> impl Iterator<Item = (&'a str, bool)> {
        let facts = Facts { subject, attention, steps: &Value::Null };
        self.tests.iter().map(move |test| (test.text.as_str(), test.holds(&facts)))
    }

    /// Whether a step is meant for an incident that has just opened, and not for what comes after a wait.
    pub(crate) fn announces(&self, step: usize) -> bool {
        let has_waited =
            self.steps[..step].iter().any(|step| matches!(step.task, Task::Wait(_) | Task::Ask(_) | Task::Action(_)));
        matches!(self.trigger, Trigger::Thresholds | Trigger::Incident(IncidentEvent::Opened)) && !has_waited
    }

    /// Whether all conditions in VQL hold.
    pub fn admits(&self, subject: &Subject, attention: Attention) -> bool {
        self.verdicts(subject, attention).all(|(_, holds)| holds)
    }
}

/// Tries each width of a tab. The errors are those of the width that gets furthest.
fn parse_tree(text: &str) -> Result<(Workflow, Parsed), Vec<Fault>> {
    let mut of_syntax = Vec::new();
    let mut of_content = Vec::new();
    for tab_width in short_form::TAB_WIDTHS {
        let parsed = match tree(text, tab_width) {
            Ok(parsed) => parsed,
            Err(faults) => {
                of_syntax.push(faults);
                continue;
            }
        };
        let mut faults = Vec::new();
        match read(text, &parsed, &mut faults) {
            Some(workflow) if faults.is_empty() => return Ok((workflow, parsed)),
            _ => {
                faults.sort_by_key(|fault| fault.at);
                of_content.push(faults);
            }
        }
    }
    let candidates = if of_content.is_empty() { of_syntax } else { of_content };
    let furthest = candidates.into_iter().rev().max_by_key(|faults| faults.first().map(|fault| fault.at.line));
    Err(furthest.unwrap_or_default())
}

fn tree(text: &str, tab_width: usize) -> Result<Parsed, Vec<Fault>> {
    let mut rewritten = short_form::rewrite(text, tab_width);
    let vigil_yaml::Stream { mut documents, quoted, mut faults } = vigil_yaml::read_stream(&rewritten.yaml);
    if let Some(second) = documents.get(1) {
        faults.push(Fault {
            at: second.at,
            message: "a second document begins here; a file has one workflow".to_owned(),
        });
    }
    let mut root = documents.pop().unwrap_or(Node { at: Place { line: 1, column: 1 }, content: Content::Nothing });
    rewritten.restore_delays(&mut root);
    if !faults.is_empty() {
        return Err(faults);
    }
    let mut options = Options::of(&root, "document", &mut faults);
    let policy = options.node("policy").cloned();
    if policy.is_some() {
        options.finish();
    }
    if faults.is_empty() { Ok(Parsed { policy: policy.unwrap_or(root), quoted }) } else { Err(faults) }
}

fn read(source: &str, parsed: &Parsed, faults: &mut Vec<Fault>) -> Option<Workflow> {
    let mut options = Options::of(&parsed.policy, "workflow", faults);
    let name = required(&mut options, "name", |name| {
        let is_valid = (1..=NAME_BYTES_MAX).contains(&name.len()) && !name.contains(char::is_control);
        is_valid.then(|| name.to_owned()).ok_or(format!("expected one line of at most {NAME_BYTES_MAX} bytes"))
    });
    // It is only for those who read the document.
    options.text("description");
    let priority = options.read("priority", |text| text.parse().map_err(|_| format!("`{text}` is not a whole number")));
    let is_exclusive = options.flag("exclusive", false);
    let severity = options.read("severity", str::parse::<Severity>).unwrap_or(Severity::High);

    let mut tests = Vec::new();
    let mut thresholds = Vec::new();
    for node in items(options.node("conditions")) {
        match Condition::read(node, options.faults()) {
            Some(Condition::Test(test)) => tests.push(test),
            Some(Condition::Threshold(threshold)) => thresholds.push(threshold),
            None => {}
        }
    }
    let has_only_thresholds = tests.is_empty() && !thresholds.is_empty();
    let usual = if has_only_thresholds { Trigger::Thresholds } else { Trigger::Incident(IncidentEvent::Opened) };
    let trigger = read_trigger(&mut options).unwrap_or(usual);
    let timing = Timing::default().overridden(|key| options.duration(key, Timing::MAX));
    if timing != Timing::default() && !matches!(trigger, Trigger::Thresholds) {
        let message = "only a workflow whose thresholds open incidents has `for`, `keep_firing_for` or `flap_window`";
        options.fault(options.at(), message);
    }
    let steps = read_steps(&mut options, &parsed.quoted);
    if matches!(trigger, Trigger::Schedule(_)) {
        for step in steps.iter().filter(|step| step.needs_incident()) {
            options.fault(step.at, "this step needs an incident, and a scheduled run has none");
        }
    }
    options.finish();
    let source = source.to_owned();
    let priority = priority.unwrap_or_default();
    Some(Workflow { source, name: name?, priority, is_exclusive, trigger, severity, timing, tests, thresholds, steps })
}

fn read_trigger(options: &mut Options<'_, '_>) -> Option<Trigger> {
    let events = [
        ("opened", IncidentEvent::Opened),
        ("acknowledged", IncidentEvent::Acknowledged),
        ("resolved", IncidentEvent::Resolved),
    ];
    let event = choice(options, "on", &events);
    let zone_key = options.spelling("zone", "timezone");
    let zone = options.read(zone_key, Zone::named).unwrap_or_else(Zone::utc);
    let schedule = options.read("schedule", |text| Schedule::parse(text, zone));
    if event.is_some() && schedule.is_some() {
        options.fault(options.at(), "set either `on` or `schedule`");
    }
    event.map(Trigger::Incident).or(schedule.map(Trigger::Schedule))
}

fn read_steps(options: &mut Options<'_, '_>, quoted: &BTreeSet<Place>) -> Vec<Step> {
    let list = options.node("workflow");
    let nodes = match list.map(|node| &node.content) {
        Some(Content::List(nodes)) if (1..=STEPS_MAX).contains(&nodes.len()) => nodes,
        _ => {
            let at = list.map_or(options.at(), |node| node.at);
            options.fault(
                at,
                format_args!("`workflow` must be a list of 1 to {STEPS_MAX} steps, such as `- notify: ops`"),
            );
            return Vec::new();
        }
    };
    let mut steps: Vec<Step> = Vec::new();
    for (number, node) in (1..).zip(nodes) {
        let step = Step::read(node, number, &Scope { earlier: &steps, quoted }, options.faults());
        // Its author may have built a fallback from the condition, which must not wait for hours.
        for earlier in &mut steps {
            earlier.persists &= !step.as_ref().is_some_and(|step| step.asks_about(earlier));
        }
        steps.extend(step);
    }
    steps
}

/// What the parser of a step knows of the rest of the document.
pub(crate) struct Scope<'a> {
    pub(crate) earlier: &'a [Step],
    pub(crate) quoted: &'a BTreeSet<Place>,
}

/// Returns the items of a list. A single value is a list of one.
fn items(node: Option<&Node>) -> &[Node] {
    match node {
        Some(Node { content: Content::List(items), .. }) => items,
        Some(single) => std::slice::from_ref(single),
        None => &[],
    }
}

/// Returns a section in which a value that stands alone is that of the key `main`.
pub(crate) fn spelled_out(node: &Node, main: &str) -> Node {
    if matches!(node.content, Content::Map(_)) {
        return node.clone();
    }
    Node { at: node.at, content: Content::Map(vec![Entry { key: main.to_owned(), at: node.at, value: node.clone() }]) }
}

/// Takes a key that must be present, and parses it.
pub(crate) fn required<T, E: Display>(
    options: &mut Options<'_, '_>,
    key: &'static str,
    parse: impl FnOnce(&str) -> Result<T, E>,
) -> Option<T> {
    let (at, text) = options.required(key)?;
    parse(text).inspect_err(|why| options.fault(at, format_args!("`{key}`: {why}"))).ok()
}

/// Takes one of several words.
pub(crate) fn choice<T: Copy>(options: &mut Options<'_, '_>, key: &'static str, choices: &[(&str, T)]) -> Option<T> {
    options.read(key, |text| {
        let found = choices.iter().find(|(name, _)| name.eq_ignore_ascii_case(text));
        let names: Vec<&str> = choices.iter().map(|(name, _)| *name).collect();
        found.map(|(_, value)| *value).ok_or(format!("`{text}` is not one of {}", names.join(", ")))
    })
}

pub(crate) fn millis(span: Duration) -> i64 {
    i64::try_from(span.as_millis()).unwrap_or(i64::MAX)
}
