//! Runs a LogQL pipeline on one event, with Loki's semantics. The query engine calls it as a step.
//!
//! It is one step because Loki's errors, label categories and templates have no equivalent in pipes.

mod entry;
mod json;
mod load;
mod logfmt;
mod output;
mod parsers;
mod stages;

use std::collections::BTreeSet;
use std::fmt;

pub(crate) use entry::{Category, Entry};
pub use entry::{ERROR, ERROR_DETAILS, EXTRACTED};
pub use output::LogLine;
pub(super) use output::{FAILED, SERIES, VALUE, decode};
pub(super) use output::{Sample, Series};
pub use parsers::{Detected, detect};
use serde::{Deserialize, Serialize};
use vigil_model::Value;

use super::ast::{LabelFilter, LabelFormat, StageKind};
use super::translate::{Labels, Lookup};
use stages::Run;

/// An event as a pipeline reads it.
pub trait Event<'a> {
    /// Nanoseconds since 1970.
    fn time(&self) -> i64;

    /// Returns the text of a field.
    fn text(&self, field: &str) -> Option<&'a str>;

    /// Calls `each` for every field. Time and id are not fields.
    fn each(&self, each: &mut dyn FnMut(&'a str, Value<'a>));

    /// Returns a copy of the text that lives as long as the event.
    fn keep(&self, text: &str) -> &'a str;
}

/// A list of stages, and the output produced from the entries that pass them.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Pipeline {
    stages: Vec<StageKind>,
    output: Output,
    /// The labels that the stages and the output refer to, sorted.
    labels: Vec<Lookup>,
    /// Whether labels other than these are needed.
    reads_all: bool,
    /// `service_name` and `detected_level`, which every event has.
    given: [Lookup; 2],
    now: i64,
}

/// The output of a pipeline for each entry.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Output {
    /// No output: the pipeline only filters.
    Nothing,
    /// The columns of a [`LogLine`].
    Line,
    /// A number and its series.
    Sample(Sample),
}

impl Pipeline {
    /// `now` is the current time for templates, in nanoseconds since 1970.
    pub(super) fn new(stages: Vec<StageKind>, output: Output, labels: &Labels, now: i64) -> Pipeline {
        let mut names = Vec::new();
        let mut named = stages.iter().fold(true, |named, stage| stage_reads(stage, &mut names) & named);
        match &output {
            Output::Nothing => {}
            Output::Line => named = false,
            Output::Sample(sample) => named &= sample.reads(&mut names),
        }
        // Whether a parsed label gets the suffix depends on the label without it.
        let plain: Vec<&str> = names.iter().filter_map(|name| name.strip_suffix(EXTRACTED)).collect();
        let names: BTreeSet<&str> = names.into_iter().chain(plain).collect();
        let lookups = names.into_iter().map(|name| labels.lookup(name)).collect();
        Pipeline { labels: lookups, reads_all: !named, given: labels.given(), stages, output, now }
    }

    /// Runs the pipeline on an event and passes the output columns to `each`. Returns `false` if the event is filtered
    /// out.
    pub fn run<'a>(&'a self, event: &dyn Event<'a>, each: &mut dyn FnMut(&'static str, Value<'a>)) -> bool {
        let entry = self.load(event);
        let mut run = Run { pipeline: self, event, budget: super::template::budget(entry.line), entry };
        if !self.stages.iter().all(|stage| run.stage(stage)) {
            return false;
        }
        match &self.output {
            Output::Nothing => true,
            Output::Line => {
                run.write_line(each);
                true
            }
            Output::Sample(sample) => run.write_sample(sample, each),
        }
    }

    /// Whether the pipeline outputs the columns of a [`LogLine`], which replace those of the event. In that case an
    /// earlier step has done the filtering.
    pub fn makes_lines(&self) -> bool {
        self.output == Output::Line
    }

    /// Whether a label may be needed.
    fn reads(&self, name: &str) -> bool {
        self.reads_all || self.names(name)
    }

    fn names(&self, name: &str) -> bool {
        self.labels.binary_search_by(|label| label.name.as_str().cmp(name)).is_ok()
    }

    fn stops_early(&self) -> bool {
        !self.reads_all && matches!(self.output, Output::Sample(_))
    }
}

/// Adds the labels that a stage reads to `names`. Returns `false` if it may read any label.
pub(super) fn stage_reads<'s>(stage: &'s StageKind, names: &mut Vec<&'s str>) -> bool {
    match stage {
        StageKind::Label(filter) => filter_reads(filter, names),
        StageKind::LineFormat(template) => return template.labels(names),
        StageKind::LabelFormat(formats) => {
            return formats.iter().fold(true, |named, format| match format {
                LabelFormat::Rename { from, .. } => {
                    names.push(from);
                    named
                }
                LabelFormat::Template { template, .. } => template.labels(names) & named,
            });
        }
        _ => {}
    }
    true
}

fn filter_reads<'s>(filter: &'s LabelFilter, names: &mut Vec<&'s str>) {
    match filter {
        LabelFilter::And(parts) | LabelFilter::Or(parts) => parts.iter().for_each(|part| filter_reads(part, names)),
        LabelFilter::Text(matcher) => names.push(&matcher.label),
        LabelFilter::Number { label, .. } | LabelFilter::Ip { label, .. } => names.push(label),
    }
}

/// For `--explain` and the slow query log. The output is not valid VQL.
impl fmt::Display for Pipeline {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("logql (")?;
        self.stages.iter().try_for_each(|stage| write!(f, "{stage} "))?;
        match &self.output {
            Output::Nothing => f.write_str("-> filter)"),
            Output::Line => f.write_str("-> lines)"),
            Output::Sample(sample) => write!(f, "-> {sample})"),
        }
    }
}
