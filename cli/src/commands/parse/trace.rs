//! Traces an event through the pipeline: how it was parsed, and what each stage changed.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::sync::Arc;

use parking_lot::Mutex;
use serde_json::{Value as Json, json};
use vigil_client::row::json_of;
use vigil_ingest::{Event, Explain, Shown, StageOutcome};

use crate::output::{OutputStyle, Paint, one_line};

/// Fields by name.
type Fields = BTreeMap<String, Json>;

/// The trace of one event.
#[derive(Debug, Default)]
pub(super) struct Trace {
    line: u64,
    format: String,
    parsed: Fields,
    stages: Vec<Stage>,
}

/// Traces that have not been printed yet. Bounded by the size of a piece of input.
pub(super) type Traces = Arc<Mutex<Vec<Trace>>>;

/// The result of one stage.
#[derive(Debug)]
struct Stage {
    name: &'static str,
    kept: bool,
    after: Fields,
}

/// A change to one field.
enum Change<'a> {
    Added(&'a str, &'a Json),
    Changed(&'a str, &'a Json, &'a Json),
    Removed(&'a str),
}

/// Collects the decoder's callbacks. Emits each trace when the next event starts, or on drop.
pub(super) struct Tracer {
    out: Traces,
    current: Option<Trace>,
}

impl Tracer {
    /// Creates a tracer that appends to `out`.
    pub(super) fn new(out: Traces) -> Tracer {
        Tracer { out, current: None }
    }

    /// Converts into a callback for [`vigil_ingest::Decoder::explain`].
    pub(super) fn into_explain(mut self) -> Explain {
        Box::new(move |shown, event| self.see(shown, event))
    }

    fn see(&mut self, shown: Shown<'_>, event: &Event<'_>) {
        match shown {
            Shown::Parsed { format, line } => {
                self.hand_on();
                let format = format.to_owned();
                let parsed = fields(event);
                self.current = Some(Trace { line, format, parsed, stages: Vec::new() });
            }
            Shown::Stage(name, outcome) => {
                let trace = self.current.as_mut().expect("an event is parsed before a stage sees it");
                trace.stages.push(Stage { name, kept: outcome == StageOutcome::Keep, after: fields(event) });
            }
        }
    }

    fn hand_on(&mut self) {
        if let Some(trace) = self.current.take() {
            self.out.lock().push(trace);
        }
    }
}

impl Drop for Tracer {
    fn drop(&mut self) {
        self.hand_on();
    }
}

fn fields(event: &Event<'_>) -> Fields {
    let time = match event.time_assumed {
        true => format!("{} (arrival)", event.time),
        false => event.time.to_string(),
    };
    let own = event.fields.iter().map(|(name, value)| (name.to_owned(), json_of(&value)));
    own.chain([("_time".to_owned(), Json::from(time))]).collect()
}

impl Trace {
    /// Returns the event's fields after the last stage.
    pub(super) fn event(&self) -> &Fields {
        self.stages.last().map_or(&self.parsed, |stage| &stage.after)
    }

    /// `{line, format, parsed, stages: [{stage, kept, added, changed, removed}], event}`
    pub(super) fn json(&self) -> Json {
        let stages: Vec<Json> = self.steps().map(|(before, stage)| stage_json(before, stage)).collect();
        json!({"line": self.line, "format": self.format, "parsed": self.parsed, "stages": stages, "event": self.event()})
    }

    /// Renders the trace as human-readable lines.
    pub(super) fn explained(&self, style: &OutputStyle) -> String {
        let mut out = String::new();
        let head = format!("line {}", self.line);
        let _ = writeln!(out, "{}  {}", style.paint(Paint::Bold, &head), style.paint(Paint::Dim, &self.format));
        for (name, value) in &self.parsed {
            let _ = writeln!(out, "    {} {}", style.paint(Paint::Cyan, &format!("{name:<28}")), shown(value));
        }
        for (before, stage) in self.steps() {
            explain(&mut out, style, before, stage);
        }
        out
    }

    /// Iterates over the stages, each with its input fields.
    fn steps(&self) -> impl Iterator<Item = (&Fields, &Stage)> {
        let before = std::iter::once(&self.parsed).chain(self.stages.iter().map(|stage| &stage.after));
        before.zip(&self.stages)
    }
}

fn explain(out: &mut String, style: &OutputStyle, before: &Fields, stage: &Stage) {
    let name = style.paint(Paint::Yellow, &format!("{:<10}", stage.name));
    if !stage.kept {
        let _ = writeln!(out, "  {name} {}", style.paint(Paint::Red, "dropped"));
        return;
    }
    let changes: Vec<Change<'_>> = changes(before, &stage.after).collect();
    if changes.is_empty() {
        let _ = writeln!(out, "  {name} {}", style.paint(Paint::Dim, "unchanged"));
    }
    for change in changes {
        let text = match change {
            Change::Added(field, value) => format!("+ {field} = {}", shown(value)),
            Change::Changed(field, old, new) => format!("~ {field}: {} -> {}", shown(old), shown(new)),
            Change::Removed(field) => format!("- {field}"),
        };
        let _ = writeln!(out, "  {name} {text}");
    }
}

fn changes<'a>(before: &'a Fields, after: &'a Fields) -> impl Iterator<Item = Change<'a>> {
    let here = after.iter().filter_map(|(name, new)| match before.get(name) {
        None => Some(Change::Added(name, new)),
        Some(old) if old != new => Some(Change::Changed(name, old, new)),
        Some(_) => None,
    });
    here.chain(before.keys().filter(|name| !after.contains_key(*name)).map(|name| Change::Removed(name)))
}

fn stage_json(before: &Fields, stage: &Stage) -> Json {
    let mut added = BTreeMap::new();
    let mut changed = BTreeMap::new();
    let mut removed = Vec::new();
    for change in changes(before, &stage.after) {
        match change {
            Change::Added(name, value) => drop(added.insert(name, value)),
            Change::Changed(name, old, new) => drop(changed.insert(name, json!({"from": old, "to": new}))),
            Change::Removed(name) => removed.push(name),
        }
    }
    json!({"stage": stage.name, "kept": stage.kept, "added": added, "changed": changed, "removed": removed})
}

fn shown(value: &Json) -> String {
    value.as_str().map_or_else(|| value.to_string(), one_line)
}

#[cfg(test)]
mod tests {
    use super::*;
    use expect_test::expect;

    fn text(pairs: &[(&str, &str)]) -> Fields {
        pairs.iter().map(|(name, value)| ((*name).to_owned(), Json::from(*value))).collect()
    }

    #[test]
    fn every_change_is_shown_with_its_stage() {
        let parsed = text(&[("message", "password=hunter2"), ("old", "x")]);
        let scrubbed = text(&[("message", "password=***REDACTED***"), ("new", "y")]);
        let stages = vec![
            Stage { name: "normalise", kept: true, after: parsed.clone() },
            Stage { name: "scrub", kept: true, after: scrubbed.clone() },
            Stage { name: "drop", kept: false, after: scrubbed },
        ];
        let trace = Trace { line: 3, format: "text".into(), parsed, stages };
        expect![[r#"
            line 3  text
                message                      password=hunter2
                old                          x
              normalise  unchanged
              scrub      ~ message: password=hunter2 -> password=***REDACTED***
              scrub      + new = y
              scrub      - old
              drop       dropped
        "#]]
        .assert_eq(&trace.explained(&OutputStyle::default()));
        assert_eq!(trace.json()["stages"][1]["removed"], json!(["old"]));
    }
}
