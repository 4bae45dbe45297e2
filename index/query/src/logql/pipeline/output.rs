//! Writes the output columns of a pipeline, and reads them back from result rows.

use std::fmt::{self, Write};

use serde::{Deserialize, Serialize};
use vigil_model::Value;

use super::entry::{Category, ERROR, ERROR_DETAILS, Label};
use super::stages::Run;
use crate::Fields;
use crate::logql::ast::Unwrap;
use crate::series::LabelSet;

/// The column of a sample's value.
pub(in crate::logql) const VALUE: &str = "__value";
/// The column of a sample's labels.
pub(in crate::logql) const SERIES: &str = "__series";
/// The label that marks a sample whose error fails the query. No query can refer to it.
pub(in crate::logql) const FAILED: &str = "!";
const LINE: &str = "__line";
const CATEGORIES: [(&str, Category); 3] =
    [("__stream", Category::Stream), ("__metadata", Category::Metadata), ("__parsed", Category::Parsed)];

/// A log line in a result. Its label sets have no names in common.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LogLine {
    /// Nanoseconds since 1970.
    pub time: i64,
    /// The text after all stages.
    pub line: String,
    /// Labels of its stream.
    pub stream: LabelSet,
    /// The other fields of the event.
    pub metadata: LabelSet,
    /// Labels created by stages.
    pub parsed: LabelSet,
}

impl LogLine {
    /// Reads a result row of a log query.
    pub fn of(row: &impl Fields) -> Option<LogLine> {
        let text = |column| row.value(column).and_then(|value| value.as_str());
        let [stream, metadata, parsed] = CATEGORIES.map(|(column, _)| decode(text(column).unwrap_or_default()));
        Some(LogLine { time: row.event_time()?.0, line: text(LINE)?.to_owned(), stream, metadata, parsed })
    }
}

/// How an entry becomes a sample.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(in crate::logql) struct Sample {
    /// If `None`, the value is the line's length in bytes.
    pub(in crate::logql) unwrap: Option<Unwrap>,
    pub(in crate::logql) series: Series,
}

/// The labels that distinguish series.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::logql) enum Series {
    By(Vec<String>),
    /// All labels except `without`. For an event without a raw line, only stream labels, parsed labels and the fields
    /// in `named`.
    All {
        without: Vec<String>,
        named: Vec<String>,
    },
}

impl Sample {
    /// Adds the labels that it reads to `names`. Returns `false` if it may read any label.
    pub(super) fn reads<'s>(&'s self, names: &mut Vec<&'s str>) -> bool {
        if let Some(unwrap) = &self.unwrap {
            names.push(&unwrap.label);
            unwrap.filters.iter().for_each(|filter| super::filter_reads(filter, names));
        }
        let (Series::By(labels) | Series::All { named: labels, .. }) = &self.series;
        names.extend(labels.iter().map(String::as_str));
        matches!(self.series, Series::By(_))
    }
}

impl Series {
    fn has(&self, label: &Label<'_>, has_raw_line: bool) -> bool {
        let among = |names: &[String]| names.iter().any(|name| name == label.name);
        match self {
            Series::By(names) => among(names),
            Series::All { without, .. } if among(without) => false,
            Series::All { named, .. } => {
                has_raw_line || matches!(label.category, Category::Stream | Category::Parsed) || among(named)
            }
        }
    }
}

impl<'a> Run<'a, '_> {
    pub(super) fn write_line(&self, each: &mut dyn FnMut(&'static str, Value<'a>)) {
        each(LINE, Value::Str(self.entry.line));
        for (column, category) in CATEGORIES {
            each(column, self.encoded(self.entry.labels().filter(|label| label.category == category)));
        }
    }

    /// Writes the sample columns. Returns `false` if the entry yields no sample.
    pub(super) fn write_sample(&mut self, sample: &Sample, each: &mut dyn FnMut(&'static str, Value<'a>)) -> bool {
        let value = match &sample.unwrap {
            Some(unwrap) => self.unwrap(unwrap),
            None => Some(self.entry.line.len() as f64),
        };
        let Some(value) = value else { return false };
        // A grouped query that refers to a parser's error counts it instead of failing.
        let wanted = self.entry.parser_failed && self.pipeline.stops_early() && self.pipeline.names(ERROR);
        let failure = if self.entry.has_raw_line && !wanted { self.entry.get(ERROR) } else { None };
        let series = match failure {
            Some(kind) => {
                let why = format!("{kind}: {}", self.entry.get(ERROR_DETAILS).unwrap_or_default());
                self.encoded([&Label { name: FAILED, value: &why, category: Category::Parsed }].into_iter())
            }
            None => self.encoded(self.entry.all().iter().filter(|label| {
                (self.entry.has_raw_line || !label.value.is_empty())
                    && sample.series.has(label, self.entry.has_raw_line)
            })),
        };
        each(SERIES, series);
        each(VALUE, Value::Float(value));
        true
    }

    fn unwrap(&mut self, unwrap: &Unwrap) -> Option<f64> {
        let text = self.entry.get(&unwrap.label).filter(|text| !text.is_empty())?;
        let value = match self.number(text, unwrap.conversion) {
            Ok(value) => value,
            Err(_) if !self.entry.has_raw_line => return None,
            Err(why) => {
                self.entry.fail("SampleExtractionErr", self.event.keep(&why.to_string()));
                0.0
            }
        };
        unwrap.filters.iter().all(|filter| self.passes(filter)).then_some(value)
    }

    /// Encodes labels as one string, `name=5:value` for each. Names never contain `=`.
    fn encoded<'l>(&self, labels: impl Iterator<Item = &'l Label<'l>>) -> Value<'a> {
        let mut text = String::with_capacity(256);
        for Label { name, value, .. } in labels {
            text.extend([name, "="]);
            write!(text, "{}", value.len()).expect("a string takes everything");
            text.extend([":", value]);
        }
        Value::Str(self.event.keep(&text))
    }
}

/// Decodes labels from their output column.
pub(in crate::logql) fn decode(mut text: &str) -> LabelSet {
    let next = || {
        let (name, rest) = text.split_once('=')?;
        let (len, rest) = rest.split_once(':')?;
        let value;
        (value, text) = rest.split_at_checked(len.parse().ok()?)?;
        Some((name.to_owned(), value.to_owned()))
    };
    std::iter::from_fn(next).collect()
}

impl fmt::Display for Sample {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.unwrap.as_ref().map_or("lines", |unwrap| &unwrap.label))?;
        match &self.series {
            Series::By(labels) => write!(f, " by ({})", labels.join(", ")),
            Series::All { without, .. } => write!(f, " without ({})", without.join(", ")),
        }
    }
}
