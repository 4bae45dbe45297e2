//! Finds the stored fields on which the steps and the head of a plan depend, so that no other column is read.

use std::collections::BTreeSet;

use vigil_model::common::CommonField;
use vigil_model::roles;
use vigil_query::common::{Reference, SITE, message_names};
use vigil_query::logsql::{LogsqlPipe, STREAM, STREAM_ID};
use vigil_query::stream::STREAM_FIELDS;
use vigil_query::template::{FormatPart, FormatTemplate};
use vigil_query::{Field, Filter, Function, Pipe, Stats};

use super::excerpts::Excerpts;
use super::group::TimeBuckets;
use crate::pipes::keeps_column;
use crate::plan::{Head, Plan};
use crate::row::{ID, TIME, TIME_ASSUMED, is_reserved};

/// The columns of an event that decide its groups or its place in a sort.
#[derive(Clone, Debug, Default)]
pub(crate) struct Inputs {
    /// Includes `_time` and `_id` if their exact values matter.
    pub(super) names: BTreeSet<String>,
    /// Common fields whose candidates no step changes, so that those after one that every row has do not matter.
    pub(super) common: BTreeSet<CommonField>,
    /// What the first step looks for, and the fields that it may read. Of these, it needs only excerpts.
    pub(super) excerpts: Option<(Excerpts, BTreeSet<String>)>,
    /// The buckets of the event time by which the head groups.
    pub(super) time_buckets: Vec<TimeBuckets>,
    /// Whether the labels of an event's stream matter too. Their names are in the event.
    pub(super) reads_stream: bool,
    /// Whether any column may matter.
    is_unbounded: bool,
}

impl Inputs {
    /// Returns `None` if the plan needs whole events.
    pub(crate) fn of(plan: &Plan) -> Option<Inputs> {
        let mut inputs = Inputs::default();
        let logsql_row = Pipe::Logsql(LogsqlPipe::Row);
        let mut steps = plan.steps.strip_prefix(std::slice::from_ref(&logsql_row)).unwrap_or(&plan.steps);
        if let [first, later @ ..] = steps
            && let Some(excerpts) = excerpts_for(first)
        {
            inputs.excerpts = Some(excerpts);
            steps = later;
        }
        steps.iter().for_each(|step| inputs.add_pipe(step));
        match &plan.head {
            Head::Gather(pipe) => inputs.add_pipe(pipe),
            Head::Rows(head) => inputs.add_all(head.sort.iter().map(|key| &key.field)),
        }
        inputs.spell_out_changed(&plan.steps);
        if plan.steps.contains(&logsql_row) {
            inputs.add_logsql_row();
        }
        (!inputs.is_unbounded).then_some(inputs)
    }

    /// Returns all that a list of rows depends on, if a `fields` pipe bounds that.
    pub(crate) fn of_listed_rows(plan: &Plan) -> Option<Inputs> {
        let Head::Rows(head) = &plan.head else { return None };
        let fields = head.shape.iter().position(|pipe| matches!(pipe, Pipe::Fields(_)))?;
        let steps = [&plan.steps[..], &head.shape[..=fields]].concat();
        let mut inputs = Inputs::of(&Plan { steps, ..plan.clone() })?;
        inputs.names.extend(inputs.excerpts.take().into_iter().flat_map(|(_, sources)| sources));
        Some(inputs)
    }

    /// Returns the names that are read.
    pub(crate) fn names(&self) -> impl Iterator<Item = &String> {
        self.names.iter().chain(self.excerpts.iter().flat_map(|(_, sources)| sources))
    }

    pub(crate) fn has_id(&self) -> bool {
        self.names.contains(ID)
    }

    /// Whether the time or the id of an event matters.
    pub(crate) fn tells_events_apart(&self) -> bool {
        self.has_id() || self.names.contains(TIME) || !self.time_buckets.is_empty()
    }

    /// Replaces each common field that the steps may change with all its candidates.
    fn spell_out_changed(&mut self, steps: &[Pipe]) {
        self.common.retain(|field| {
            let candidates = field.candidates().iter().map(|candidate| candidate.name);
            let is_kept = candidates.clone().all(|name| steps.iter().all(|step| keeps_column(step, name)));
            if !is_kept {
                self.names.extend(candidates.map(str::to_owned));
            }
            is_kept
        });
    }

    fn add_pipe(&mut self, pipe: &Pipe) {
        match pipe {
            Pipe::Where(filter) => self.add_filter(filter),
            Pipe::Stats(stats) => self.add_stats(stats),
            Pipe::Extract(step) => self.add_text_step(step.from.as_deref(), step.only_if.as_ref()),
            Pipe::ExtractRegex(step) => self.add_text_step(step.from.as_deref(), step.only_if.as_ref()),
            Pipe::UnpackJson(step) | Pipe::UnpackLogfmt(step) | Pipe::UnpackSyslog(step) => {
                self.add_text_step(step.from.as_deref(), step.only_if.as_ref());
            }
            Pipe::Replace(step) => self.add_text_step(step.at.as_deref(), step.only_if.as_ref()),
            Pipe::ReplaceRegex(step) => self.add_text_step(step.at.as_deref(), step.only_if.as_ref()),
            Pipe::Collapse(step) => self.add_text_step(step.at.as_deref(), step.only_if.as_ref()),
            Pipe::Patterns(step) => self.add_text_step(step.at.as_deref(), None),
            Pipe::Format(step) => {
                self.add_text_step(step.into.as_deref(), step.only_if.as_ref());
                self.add_template(&step.template);
            }
            Pipe::Unroll(step) => {
                self.add_all(&step.by);
                step.only_if.iter().for_each(|filter| self.add_filter(filter));
            }
            Pipe::Math(steps) => {
                self.add_all(&pipe.reads());
                // A result that is no number removes whichever column holds its name.
                self.add_all(steps.iter().map(|step| &step.into));
            }
            Pipe::Decolorize(from)
            | Pipe::Logsql(LogsqlPipe::ArrayLen { from, .. } | LogsqlPipe::Words { from, .. }) => self.add(from),
            Pipe::Windows(_) => self.add(TIME),
            Pipe::Fields(_)
            | Pipe::Delete(_)
            | Pipe::Rename(_)
            | Pipe::Copy(_)
            | Pipe::Len { .. }
            | Pipe::Top(_)
            | Pipe::Uniq(_)
            | Pipe::FieldValues(_) => self.add_all(&pipe.reads()),
            // These matter only through the columns that later pipes read.
            Pipe::DropEmpty | Pipe::Logsql(LogsqlPipe::Row) => {}
            _ => self.is_unbounded = true,
        }
    }

    /// Adds what the columns of a LogsQL row are made from, as far as they are read.
    fn add_logsql_row(&mut self) {
        self.add(STREAM_FIELDS);
        self.reads_stream = self.names.contains(STREAM) || self.names.contains(STREAM_ID);
        if self.reads_stream {
            self.add(STREAM);
        }
        if roles::MESSAGE.iter().any(|name| self.names.contains(*name)) {
            self.add_message();
        }
    }

    fn add_stats(&mut self, stats: &Stats) {
        for key in &stats.by {
            match TimeBuckets::of(key) {
                Some(buckets) => self.time_buckets.push(buckets),
                None => self.add(&key.field),
            }
        }
        for stat in &stats.functions {
            self.add_all(&stat.function.fields);
            stat.only_if.iter().for_each(|filter| self.add_filter(filter));
            match stat.function.function {
                Function::First | Function::Last => [TIME, ID].into_iter().for_each(|name| self.add(name)),
                Function::Rate | Function::RateSum if self.time_buckets.is_empty() => self.add(TIME),
                Function::SumLen if stat.function.fields.is_empty() => self.add_message(),
                _ => {}
            }
        }
    }

    /// Adds the inputs of a step that works on `field`, by default the message.
    fn add_text_step(&mut self, field: Option<&str>, only_if: Option<&Filter>) {
        match field {
            Some(name) => self.add(name),
            None => self.add_message(),
        }
        only_if.into_iter().for_each(|filter| self.add_filter(filter));
    }

    fn add_template(&mut self, template: &str) {
        for part in FormatTemplate::parse(template).iter().flat_map(FormatTemplate::parts) {
            if let FormatPart::Field { name, .. } = part {
                self.add(name);
            }
        }
    }

    fn add_filter(&mut self, filter: &Filter) {
        match filter {
            Filter::All => {}
            Filter::Not(inner) => self.add_filter(inner),
            Filter::And(parts) | Filter::Or(parts) => parts.iter().for_each(|part| self.add_filter(part)),
            Filter::Field { field: Field::Named(name), .. } => self.add(name),
            Filter::Field { field: Field::Any, .. } => self.is_unbounded = true,
            Filter::Fields { left, right, .. } => self.add_all([left, right]),
        }
    }

    fn add_message(&mut self) {
        self.names.extend(message_fields());
    }

    fn add_all<'n>(&mut self, names: impl IntoIterator<Item = &'n String>) {
        names.into_iter().for_each(|name| self.add(name));
    }

    fn add(&mut self, name: &str) {
        match Reference::of(name) {
            Reference::Stored(SITE | TIME_ASSUMED) => self.is_unbounded = true,
            Reference::Stored(pattern) if pattern.ends_with('*') => self.is_unbounded = true,
            Reference::Stored(stored) => self.names.extend([name, stored].map(str::to_owned)),
            Reference::Common(field) => {
                self.common.insert(field);
            }
        }
    }
}

/// Returns the stored fields that may hold the message.
fn message_fields() -> BTreeSet<String> {
    message_names().map(str::to_owned).collect()
}

/// Returns what the step looks for and the stored fields that it may read, if it reads nothing but their text.
fn excerpts_for(step: &Pipe) -> Option<(Excerpts, BTreeSet<String>)> {
    let (excerpts, from, only_if) = match step {
        Pipe::Extract(step) => (Excerpts::of_pattern(&step.pattern)?, &step.from, &step.only_if),
        Pipe::ExtractRegex(step) => (Excerpts::of_regex(&step.pattern)?, &step.from, &step.only_if),
        Pipe::UnpackLogfmt(step) => (Excerpts::of_logfmt(&step.fields)?, &step.from, &step.only_if),
        _ => return None,
    };
    let from = from.as_deref().unwrap_or(roles::MESSAGE[0]);
    let sources = match Reference::of(from) {
        _ if only_if.is_some() || is_reserved(from) => return None,
        Reference::Common(CommonField::Message) => message_fields(),
        Reference::Common(_) | Reference::Stored(SITE | STREAM | STREAM_ID) => return None,
        _ if roles::MESSAGE.contains(&from) => message_fields(),
        Reference::Stored(stored) if stored == from => BTreeSet::from([from.to_owned()]),
        Reference::Stored(_) => return None,
    };
    Some((excerpts, sources))
}
