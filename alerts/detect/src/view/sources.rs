//! Infers the log sources of an event from its fields.

use vigil_model::Value;
use vigil_query::{Field, FieldTest, Fields, Filter, Matcher};

use super::table::TABLE;
use crate::LogSource;

/// Fields with which an event, or its input's settings, states the source explicitly. They disable inference.
pub(crate) const LOGSOURCE_FIELDS: [&str; 3] = ["logsource.product", "logsource.category", "logsource.service"];

/// The compiled source table.
pub(crate) struct Sources {
    rows: Vec<(Matcher, Option<Matcher>)>,
    declared: [String; 3],
}

/// The sources inferred from the [`clues`] of an event.
#[derive(Default)]
pub(crate) struct SourceClues {
    pub(crate) certain: Vec<LogSource>,
    /// Sources that the event has if it passes [`Sources::text_holds`] of this row.
    pub(crate) possible: Vec<(usize, &'static [LogSource])>,
}

impl Sources {
    /// `named` maps a field name to the name under which events will be asked for it.
    pub(crate) fn new(named: &mut dyn FnMut(&str) -> String) -> Sources {
        let declared = LOGSOURCE_FIELDS.map(&mut *named);
        let mut matcher = |filter: &Filter| Matcher::new(&super::renamed(filter, named));
        let rows = TABLE.rows.iter().map(|row| (matcher(&row.filter), row.text.as_ref().map(&mut matcher)));
        Sources { rows: rows.collect(), declared }
    }

    /// Returns all sources of the event.
    pub(crate) fn of(&self, event: &impl Fields) -> Vec<LogSource> {
        let SourceClues { mut certain, possible } = self.clues(event);
        let holding = possible.into_iter().filter(|(row, _)| self.text_holds(*row, event));
        certain.extend(holding.flat_map(|(_, sources)| sources.iter().cloned()));
        certain
    }

    /// Infers the sources. The result is the same for all events with the same clues.
    pub(crate) fn clues(&self, event: &impl Fields) -> SourceClues {
        let word = |name: &String| match event.value(name) {
            Some(Value::Str(text)) if !text.is_empty() => Some(text.to_lowercase()),
            _ => None,
        };
        let [product, category, service] = self.declared.each_ref().map(word);
        let mut clues = SourceClues::default();
        if product.is_some() || category.is_some() || service.is_some() {
            clues.certain.push(LogSource { product, category, service });
            return clues;
        }
        for (row, (_, text)) in self.rows.iter().enumerate().filter(|(_, (filter, _))| filter.matches(event)) {
            let sources = &TABLE.rows[row].sources;
            match text {
                None => clues.certain.extend_from_slice(sources),
                Some(_) => clues.possible.push((row, sources)),
            }
        }
        clues
    }

    /// Whether the event passes this row's free-text test.
    pub(crate) fn text_holds(&self, row: usize, event: &impl Fields) -> bool {
        self.rows[row].1.as_ref().is_none_or(|text| text.matches(event))
    }
}

/// Returns the fields that determine the source, each with whether its value matters or only its presence.
pub(crate) fn clues() -> Vec<(String, bool)> {
    let mut clues: Vec<(String, bool)> = LOGSOURCE_FIELDS.map(|name| (name.to_owned(), true)).into();
    TABLE.rows.iter().for_each(|row| collect(&row.filter, &mut clues));
    // The value matters if any test reads it.
    clues.sort_by(|a, b| a.0.cmp(&b.0).then(b.1.cmp(&a.1)));
    clues.dedup_by(|next, first| next.0 == first.0);
    clues
}

fn collect(filter: &Filter, clues: &mut Vec<(String, bool)>) {
    match filter {
        Filter::Not(inner) => collect(inner, clues),
        Filter::And(parts) | Filter::Or(parts) => parts.iter().for_each(|part| collect(part, clues)),
        Filter::Field { field: Field::Named(name), test } => {
            clues.push((name.clone(), !matches!(test, FieldTest::Exists | FieldTest::Empty)));
        }
        Filter::All | Filter::Field { .. } | Filter::Fields { .. } => unreachable!("the table asks for named fields"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::view::{Lookup, Scope, lookups};

    #[test]
    fn every_row_names_a_source_and_is_identified_by_stored_fields() {
        assert!(TABLE.rows.len() > 100);
        assert!(TABLE.rows.iter().all(|row| !row.sources.contains(&LogSource::default()) && row.filter != Filter::All));
        let clues = clues();
        for (name, by_value) in [("Channel", true), ("eventVersion", false), ("message", false)] {
            assert!(clues.contains(&(name.to_owned(), by_value)), "{name}");
        }
        let is_stored = |lookup: &Lookup| matches!(lookup, Lookup::Stored(_));
        assert!(clues.iter().all(|(name, _)| lookups(Scope::Table, name).iter().all(is_stored)));
    }
}
