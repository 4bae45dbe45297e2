//! Parses a Sigma `detection` section: selections combined by a condition.

use vigil_model::tree::{Content, Entry, Node};
use vigil_query::{Filter, Glob};

use super::budget::{TestBudget, gathered, weight};
use super::condition::Condition;
use super::modifiers::Modifiers;
use super::tree::{Result, fail, get, map, maybe_text, need, text};
use super::value::test_of;
use crate::LogSource;

/// A parsed detection, before filters are applied.
pub(super) struct Detected {
    pub(super) source: LogSource,
    pub(super) filter: Filter,
}

/// Named filters, in order.
pub(super) struct Selections(Vec<Selection>);

struct Selection {
    name: String,
    filter: Filter,
    /// The number of tests charged for each reference in a condition.
    size: usize,
}

impl Detected {
    pub(super) fn of(section: &Node, document: &[Entry]) -> Result<Detected> {
        let entries = map(section, "`detection`")?;
        if let Some(node) = get(entries, "timeframe") {
            return fail(node.at, "`timeframe` is obsolete Sigma syntax; write a correlation with a `timespan`");
        }
        let selections = Selections::of(entries, &["condition"])?;
        let condition = need(entries, "condition", section.at)?;
        Ok(Detected { source: source_of(document)?, filter: selections.joined(condition)? })
    }
}

/// Parses the `logsource` of a document. Without one, every source matches.
pub(super) fn source_of(document: &[Entry]) -> Result<LogSource> {
    let Some(node) = get(document, "logsource") else { return Ok(LogSource::default()) };
    let entries = map(node, "`logsource`")?;
    let word = |key| maybe_text(entries, key).map(|word| word.map(|word| word.to_lowercase()));
    Ok(LogSource { product: word("product")?, category: word("category")?, service: word("service")? })
}

impl Selections {
    /// Parses every entry except those named in `others`.
    pub(super) fn of(entries: &[Entry], others: &[&str]) -> Result<Selections> {
        let selections = entries.iter().filter(|entry| !others.contains(&entry.key.as_str()));
        let mut room = TestBudget::default();
        let read = selections.map(|entry| {
            let filter = selection(&entry.value)?;
            let size = weight(&filter);
            room.take(size, entry.at)?;
            Ok(Selection { name: entry.key.clone(), size, filter })
        });
        read.collect::<Result<_>>().map(Selections)
    }

    /// Combines the selections as `condition` specifies. A list of conditions is joined with OR.
    pub(super) fn joined(&self, condition: &Node) -> Result<Filter> {
        self.joined_within(condition, &mut TestBudget::default())
    }

    fn joined_within(&self, condition: &Node, room: &mut TestBudget) -> Result<Filter> {
        match &condition.content {
            Content::List(conditions) if !conditions.is_empty() => {
                conditions.iter().map(|one| self.joined_within(one, room)).collect::<Result<_>>().map(any_of)
            }
            _ => Condition::read(text(condition, "`condition`")?, condition.at, self, room),
        }
    }

    /// Returns the filters whose names match the `*` pattern, each with its number of tests.
    pub(super) fn like<'s>(&'s self, pattern: &'s str) -> impl Iterator<Item = (&'s Filter, usize)> {
        // `them` leaves out those that begin with `_`.
        let glob = Glob::new(pattern);
        let named = move |name: &str| match pattern {
            "them" => !name.starts_with('_'),
            _ => glob.describes(name),
        };
        self.0.iter().filter(move |one| named(&one.name)).map(|one| (&one.filter, one.size))
    }

    pub(super) fn names(&self) -> String {
        self.0.iter().map(|one| one.name.as_str()).collect::<Vec<_>>().join(", ")
    }
}

/// Parses a selection: a map is an AND of its fields, a list an OR of its items, and a scalar a search in any field.
fn selection(node: &Node) -> Result<Filter> {
    match &node.content {
        Content::Map(entries) if !entries.is_empty() => {
            let tests = entries.iter().map(|entry| {
                let (name, modifiers) = Modifiers::of(&entry.key, entry.at)?;
                test_of(name, &modifiers, &entry.value)
            });
            gathered(tests, node.at).map(all_of)
        }
        Content::List(items) if !items.is_empty() => gathered(items.iter().map(selection), node.at).map(any_of),
        Content::Scalar(_) => test_of("", &Modifiers::default(), node),
        _ => fail(node.at, "the selection is empty: remove it, or add a field"),
    }
}

/// Joins filters with AND, unwrapping a single one.
pub(super) fn all_of(mut filters: Vec<Filter>) -> Filter {
    if filters.len() == 1 { filters.remove(0) } else { Filter::And(filters) }
}

/// Joins filters with OR, unwrapping a single one.
pub(super) fn any_of(mut filters: Vec<Filter>) -> Filter {
    if filters.len() == 1 { filters.remove(0) } else { Filter::Or(filters) }
}
