//! Parses `sources.txt`, the table of log sources and their fields.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use vigil_model::Timestamp;
use vigil_query::Filter;

use super::expression::Expression;
use crate::LogSource;

pub(super) static TABLE: LazyLock<Table> = LazyLock::new(|| Table::read(include_str!("sources.txt")));

#[derive(Default)]
pub(super) struct Table {
    pub(super) rows: Vec<Row>,
    /// Keyed by the name that rules use, or `*`.
    pub(super) fields: BTreeMap<String, Vec<FieldLine>>,
}

/// Sources, and the tests that identify their events.
pub(super) struct Row {
    pub(super) sources: Vec<LogSource>,
    /// Tests fields that have few values, so its result can be cached.
    pub(super) filter: Filter,
    /// Tests free text; evaluated for each event that passes `filter`.
    pub(super) text: Option<Filter>,
}

/// Where rules of some sources find a field.
pub(super) struct FieldLine {
    pub(super) sources: Vec<LogSource>,
    /// Whether the lookups take precedence over the field's own name.
    pub(super) overrides: bool,
    pub(super) lookups: Vec<Expression>,
}

impl Table {
    fn read(text: &str) -> Table {
        let mut table = Table::default();
        let mut sources = Vec::new();
        let mut abbreviations: Vec<(&str, String)> = Vec::new();
        for line in text.lines().filter(|line| !line.is_empty() && !line.trim_start().starts_with('#')) {
            let expanded =
                |text: &str| abbreviations.iter().fold(text.to_owned(), |text, (name, long)| text.replace(name, long));
            if let Some((name, long)) = line.split_once(" = ")
                && line.starts_with('$')
            {
                abbreviations.push((name, expanded(long)));
                continue;
            }
            let read = match expanded(line).strip_prefix("  ") {
                Some(field) => table.read_field(field, &sources),
                None => table.read_row(&expanded(line)).map(|read| sources = read),
            };
            assert!(read.is_some(), "this line of the table of sources is malformed: {line}");
        }
        table
    }

    fn read_row(&mut self, line: &str) -> Option<Vec<LogSource>> {
        let mut parts = line.splitn(4, ' ');
        let mut words = || -> Option<Vec<Option<String>>> {
            Some(parts.next()?.split(',').map(|word| (word != "-").then(|| word.to_owned())).collect())
        };
        let products = words()?;
        let services = words()?;
        let categories = words()?;
        let mut sources = Vec::new();
        for product in &products {
            for service in &services {
                let source = |category: &Option<String>| LogSource {
                    product: product.clone(),
                    category: category.clone(),
                    service: service.clone(),
                };
                sources.extend(categories.iter().map(source));
            }
        }
        if let Some(tests) = parts.next() {
            let read = |test| vigil_query::parse(test, Timestamp(0)).ok().map(|query| query.filter);
            let (filter, text) = match tests.split_once(" ; ") {
                Some((filter, text)) => (read(filter)?, Some(read(text)?)),
                None => (read(tests)?, None),
            };
            self.rows.push(Row { sources: sources.clone(), filter, text });
        }
        Some(sources)
    }

    fn read_field(&mut self, line: &str, sources: &[LogSource]) -> Option<()> {
        let (name, rest) = line.split_once(' ')?;
        let (sign, mut rest) = rest.split_once(' ').filter(|(sign, _)| matches!(*sign, "=" | ":="))?;
        let lookups = Expression::read_list(&mut rest)?;
        if !rest.is_empty() {
            return None;
        }
        let line = FieldLine { sources: sources.to_vec(), overrides: sign == ":=", lookups };
        self.fields.entry(name.to_owned()).or_default().push(line);
        Some(())
    }
}
