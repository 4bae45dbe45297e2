//! `facets`: the most frequent values of every field.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use vigil_model::Value;
use vigil_query::list_paths;

use crate::aggregates::Budget;
use crate::gather::counts::{Counts, hits};
use crate::gather::{Source, too_many};
use crate::limits::ANSWER_BYTES_MAX;
use crate::row::is_reserved;
use crate::scratch::Scratch;
use crate::value::Cell;
use crate::{OwnedValue, Row};

/// Value counts of every field that has only a few short values.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Facets {
    config: vigil_query::Facets,
    /// Field names, with the number of events that have each.
    names: Counts,
    /// Indexed by name number; `None` if the field is excluded.
    values: Vec<Option<Box<Counts>>>,
    events: u64,
    budget: Budget,
    #[serde(skip)]
    text: String,
}

impl Facets {
    pub(crate) fn new(config: &vigil_query::Facets) -> Facets {
        Facets {
            config: config.clone(),
            names: Counts::default(),
            values: Vec::new(),
            events: 0,
            budget: Budget::new(ANSWER_BYTES_MAX),
            text: String::new(),
        }
    }

    pub(crate) fn add(&mut self, row: &dyn Source) {
        self.events += 1;
        let mut text = std::mem::take(&mut self.text);
        row.each(&mut |name, cell| {
            if cell.is_empty() || is_reserved(name) {
                return;
            }
            let number = self.names.add_next(name, &mut self.budget);
            if number.is_some_and(|number| self.has_values(number)) {
                self.add_text(number, cell.text(&mut text), 1);
            }
            if matches!(cell, Cell::Model(Value::List(_)) | Cell::Owned(OwnedValue::List(_))) {
                self.add_paths(name, cell);
            }
        });
        self.text = text;
    }

    /// Adds the values inside a list of objects, each once.
    fn add_paths(&mut self, name: &str, list: Cell<'_>) {
        if let Value::List(list) = Scratch::default().value(list) {
            list_paths::leaves(name, list).iter().for_each(|(path, text)| self.add_value(path, text, 1));
        }
    }

    /// Adds a value that a field has in `events` events. [`Facets::add_events`] counts the events themselves.
    pub(crate) fn add_value(&mut self, name: &str, text: &str, events: u64) {
        let number = self.names.add(name, events, &mut self.budget);
        self.add_text(number, text, events);
    }

    /// Whether a field has turned out to have too many or too long values.
    pub(crate) fn has_left_out(&self, name: &str) -> bool {
        self.names.find(name).is_some_and(|number| !self.has_values(number))
    }

    /// Adds events of which only the count matters.
    pub(crate) fn add_events(&mut self, events: u64) {
        self.events = self.events.saturating_add(events);
    }

    /// Whether the values of a field are still being counted.
    fn has_values(&self, number: usize) -> bool {
        self.values.get(number).is_none_or(Option::is_some)
    }

    fn add_text(&mut self, number: Option<usize>, text: &str, events: u64) {
        let Some(number) = number else { return };
        if number >= self.values.len() {
            self.values.resize_with(number + 1, || Some(Box::default()));
        }
        let Some(values) = &mut self.values[number] else { return };
        let is_short = text.len() as u64 <= self.config.max_value_len;
        let fits = is_short && values.add(text, events, &mut self.budget).is_some();
        if !fits || values.len() as u64 > self.config.max_values {
            self.leave_out(number);
        }
    }

    fn leave_out(&mut self, number: usize) {
        if number >= self.values.len() {
            self.values.resize_with(number + 1, || Some(Box::default()));
        }
        if let Some(values) = self.values[number].take() {
            self.budget.give(values.bytes());
        }
    }

    /// Returns the bytes that the counts have taken from their budget.
    pub(crate) fn held(&self) -> usize {
        self.budget.held()
    }

    pub(crate) fn is_valid(&self) -> bool {
        self.names.is_valid() && self.values.iter().flatten().all(|values| values.is_valid())
    }

    pub(crate) fn merge(&mut self, other: &Facets) {
        self.budget.merge_notes(&other.budget);
        self.add_events(other.events);
        for (at, (name, count)) in other.names.iter().enumerate() {
            let Some(number) = self.names.add(name, count, &mut self.budget) else { continue };
            match other.values.get(at) {
                Some(Some(values)) => values.iter().for_each(|(text, n)| self.add_text(Some(number), text, n)),
                Some(None) => self.leave_out(number),
                None => {}
            }
        }
    }

    /// Returns the columns `field_name`, `field_value` and `hits`, sorted by field name, then most frequent first.
    pub(crate) fn into_rows(self) -> (Vec<Row>, Option<String>) {
        let columns: [Arc<str>; 3] = ["field_name".into(), "field_value".into(), "hits".into()];
        let limit = usize::try_from(self.config.limit).unwrap_or(usize::MAX);
        let mut fields: Vec<(&str, &Counts)> = self
            .names
            .iter()
            .zip(&self.values)
            .filter_map(|((name, _), values)| Some((name, values.as_deref()?)))
            .filter(|(_, values)| self.config.keep_const || !self.is_const(values))
            .collect();
        fields.sort_unstable_by_key(|(name, _)| *name);
        let mut rows = Vec::new();
        for (name, values) in fields {
            for (text, count) in values.sorted().into_iter().take(limit) {
                let cells = [OwnedValue::Str(name.to_owned()), OwnedValue::Str(text.to_owned()), hits(count)];
                rows.push(Row::new(columns.iter().cloned().zip(cells)));
            }
        }
        (rows, too_many(&self.budget, "fields or values of them"))
    }

    /// Whether all events have the same value.
    fn is_const(&self, values: &Counts) -> bool {
        values.len() == 1 && values.iter().all(|(_, count)| count == self.events)
    }
}
