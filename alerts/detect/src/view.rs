//! Presents an event to a rule: fields under the names that rules use, and the event's log source.
//!
//! Rules are never rewritten for a particular sender; instead the event is accessed through a [`View`]. One table,
//! `view/sources.txt`, defines which events belong to each log source and where its fields are. [`as_query`] translates
//! a rule to the stored field names, to query for the events it would have matched.
//!
//! `level`, `host`, `service`, `message` and `trace_id` are the common fields, as in a search.
//!
//! A line that a shipper forwards unparsed as `message` is parsed as JSON, syslog, an access or error log, Squid, BIND,
//! CEF, LEEF or FortiGate for rules that name a log source. Rules see the parsed fields, the stored fields (which win)
//! and the stored time. If the parsed line belongs to the rule's source, only it is tested; otherwise the stored event
//! is. An event matches a rule at most once, and data decoded from the line is scrubbed with the default rules. The
//! detection thread parses every such line, and a backtest fetches them all.

mod expression;
mod names;
mod query;
mod site;
mod sources;
mod table;

use vigil_model::{Record, Timestamp, Value};
use vigil_query::common::{SITE, column_name};
use vigil_query::list_paths::Reached;
use vigil_query::{Field, Fields, Filter};

pub(crate) use expression::Expression;
pub(crate) use names::{Computed, Lookup, Scope, lookups};
pub use query::{as_query, candidates, is_recognised};
pub use site::with_site;
pub(crate) use sources::{Sources, clues};

use crate::Rule;

/// An event accessed by the field names that a rule uses.
pub struct View<'r> {
    record: Record<'r>,
    scope: Scope<'r>,
    /// Keyed by field name and lookup index.
    computed: Computed<(String, usize)>,
}

impl<'r> View<'r> {
    /// The event as `rule` sees it.
    pub fn of(rule: &'r Rule, record: Record<'r>) -> View<'r> {
        View::within(rule.source_and_filter().map_or(Scope::Correlation, |(source, _)| Scope::Rule(source)), record)
    }

    /// The event with the field names of all sources.
    pub fn new(record: Record<'r>) -> View<'r> {
        View::within(Scope::Correlation, record)
    }

    pub(crate) fn within(scope: Scope<'r>, record: Record<'r>) -> View<'r> {
        View { record, scope, computed: Computed::default() }
    }
}

impl Fields for View<'_> {
    fn event_time(&self) -> Option<Timestamp> {
        Some(self.record.time())
    }

    fn value(&self, name: &str) -> Option<Value<'_>> {
        lookups(self.scope, name).iter().enumerate().find_map(|(place, lookup)| match lookup {
            Lookup::Stored(name) => self.record.get(name),
            Lookup::Computed(expression) => {
                self.computed.get(&(name.to_owned(), place), || expression.value(column_name(name), &self.record))
            }
        })
    }

    fn resolve(&self, name: &str) -> Option<Value<'_>> {
        self.value(name)
    }

    /// The lookups of a name include its lists.
    fn in_lists(&self, _: &str) -> Option<Reached> {
        None
    }

    fn some(&self, holds: &mut dyn FnMut(&Value<'_>) -> bool) -> bool {
        some_value(&self.record, holds)
    }

    fn raw(&self) -> Option<&[u8]> {
        Some(self.record.bytes())
    }
}

/// Whether `holds` is true for any value that keywords search. The `logsource.` fields and the site are excluded.
pub(crate) fn some_value(record: &Record<'_>, holds: &mut dyn FnMut(&Value<'_>) -> bool) -> bool {
    let searched =
        record.raw_fields().filter(|field| !field.name().starts_with(b"logsource.") && field.name() != SITE.as_bytes());
    searched.filter_map(|field| field.value()).any(|value| holds(&value))
}

/// Returns the filter with its fields renamed.
pub(crate) fn renamed(filter: &Filter, named: &mut dyn FnMut(&str) -> String) -> Filter {
    match filter {
        Filter::All => Filter::All,
        Filter::Not(inner) => renamed(inner, named).negated(),
        Filter::And(parts) => Filter::And(parts.iter().map(|part| renamed(part, named)).collect()),
        Filter::Or(parts) => Filter::Or(parts.iter().map(|part| renamed(part, named)).collect()),
        Filter::Field { field: Field::Named(name), test } => Filter::field(&named(name), test.clone()),
        Filter::Field { field: Field::Any, .. } => filter.clone(),
        Filter::Fields { left, relation, right } => {
            Filter::Fields { left: named(left), relation: *relation, right: named(right) }
        }
    }
}
