//! Detects the fields of the newest lines of a selection: their metadata, and what `json` or `logfmt` would extract.

use std::collections::{BTreeMap, BTreeSet};

use vigil_query::logql::{ERROR, ERROR_DETAILS, EXTRACTED, LogLine, detect};

use super::args::Args;
use super::field_type::Kind;
use super::streams::{self, Wanted};
use crate::http::failure::Failure;
use crate::limits::{LOKI_ENTRIES_MAX, LOKI_FIELDS_MAX};

/// Default number of lines to sample and of fields to return.
const LINES: usize = 100;
const FIELDS: usize = 1_000;

/// A detected field.
#[derive(Debug)]
pub(super) struct Field {
    pub(super) kind: Kind,
    pub(super) values: BTreeSet<String>,
    /// The parsers that extract it; empty if the events already have the field.
    pub(super) parsers: BTreeSet<&'static str>,
    /// Its JSON path, outermost key first.
    pub(super) path: Vec<String>,
}

/// Detected fields by label name.
pub(super) struct Sample {
    pub(super) fields: BTreeMap<String, Field>,
    /// The requested maximum number of results.
    pub(super) limit: usize,
}

/// Reads `query`, the time range, `line_limit` and `limit`, and samples the lines.
pub(super) async fn take(args: &mut Args) -> Result<Sample, Failure> {
    let range = args.range()?;
    let selection = args.selection(range).await?;
    let lines = at_most(args, "line_limit", LINES, LOKI_ENTRIES_MAX)?;
    let old_name = at_most(args, "field_limit", FIELDS, LOKI_FIELDS_MAX)?;
    let limit = at_most(args, "limit", old_name, LOKI_FIELDS_MAX)?;
    let (lines, _) = streams::read(args, &selection, Wanted { limit: lines, forward: false, interval: 0 }).await?;
    let mut sample = Sample { fields: BTreeMap::new(), limit };
    lines.into_iter().for_each(|line| sample.add_line(line));
    Ok(sample)
}

/// Parses a limit. 0 and values above `most` yield `most`.
fn at_most(args: &mut Args, name: &str, default: usize, most: usize) -> Result<usize, Failure> {
    let number = args.params.read::<usize>(name)?.unwrap_or(default);
    Ok(if number == 0 { most } else { number.min(most) })
}

impl Sample {
    fn add_line(&mut self, line: LogLine) {
        let detected = detect(&line.line);
        let parser = if detected.iter().any(|found| !found.json_path.is_empty()) { "json" } else { "logfmt" };
        for found in detected {
            let is_taken = line.stream.contains_key(&found.label);
            let label = if is_taken { found.label + EXTRACTED } else { found.label };
            if let Some(field) = self.note(label, found.value, Some(parser)).filter(|field| field.path.is_empty()) {
                field.path = found.json_path;
            }
        }
        for (label, value) in line.parsed.into_iter().filter(|(label, _)| label != ERROR && label != ERROR_DETAILS) {
            self.note(label, value, Some(parser));
        }
        for (label, value) in line.metadata {
            self.note(label, value, None);
        }
    }

    fn note(&mut self, label: String, value: String, parser: Option<&'static str>) -> Option<&mut Field> {
        if label.is_empty()
            || value.is_empty()
            || !self.fields.contains_key(&label) && self.fields.len() >= LOKI_FIELDS_MAX
        {
            return None;
        }
        let kind = Kind::of(&value);
        let new = || Field { kind, values: BTreeSet::new(), parsers: BTreeSet::new(), path: Vec::new() };
        let field = self.fields.entry(label).or_insert_with(new);
        field.parsers.extend(parser);
        field.kind = field.kind.and(kind);
        field.values.insert(value);
        Some(field)
    }
}
