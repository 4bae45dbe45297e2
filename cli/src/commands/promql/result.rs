//! Reads the result of a query, and shows it as a table.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use vigil_model::Timestamp;
use vigil_promql::METRIC_NAME;

use crate::output::Paint;
use crate::output::table::{Cell, Table};

/// A time in seconds since 1970, and a value.
type Timed<T> = (f64, T);

#[derive(Deserialize)]
#[serde(tag = "resultType", content = "result", rename_all = "lowercase")]
pub(super) enum QueryResult {
    Scalar(Timed<String>),
    String(Timed<String>),
    Vector(Vec<Series>),
    Matrix(Vec<Series>),
}

/// A series of a vector has one of the first two fields for samples, and one of a matrix has the last two.
#[derive(Deserialize)]
pub(super) struct Series {
    pub(super) metric: BTreeMap<String, String>,
    value: Option<Timed<String>>,
    histogram: Option<Timed<Histogram>>,
    #[serde(default)]
    values: Vec<Timed<String>>,
    #[serde(default)]
    histograms: Vec<Timed<Histogram>>,
}

#[derive(Deserialize)]
struct Histogram {
    count: String,
    sum: String,
}

pub(super) struct Sample {
    /// Milliseconds since 1970.
    pub(super) time: i64,
    text: String,
    /// The float, or the count of a histogram.
    pub(super) number: f64,
}

impl Series {
    /// Returns the floats and histograms by ascending time.
    pub(super) fn samples(&self) -> Vec<Sample> {
        let floats =
            self.value.iter().chain(&self.values).map(|(time, value)| Sample::new(*time, value.clone(), value));
        let histograms =
            self.histogram.iter().chain(&self.histograms).map(|(time, Histogram { count, sum })| {
                Sample::new(*time, format!("{{count:{count}, sum:{sum}}}"), count)
            });
        let mut samples: Vec<Sample> = floats.chain(histograms).collect();
        samples.sort_by_key(|sample| sample.time);
        samples
    }
}

impl Sample {
    fn new(seconds: f64, text: String, number: &str) -> Sample {
        Sample { time: (seconds * 1000.0).round() as i64, text, number: number.parse().unwrap_or(f64::NAN) }
    }
}

impl QueryResult {
    pub(super) fn series(&self) -> &[Series] {
        match self {
            QueryResult::Scalar(_) | QueryResult::String(_) => &[],
            QueryResult::Vector(series) | QueryResult::Matrix(series) => series,
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        matches!(self, QueryResult::Vector(series) | QueryResult::Matrix(series) if series.is_empty())
    }

    /// Returns a table with a column for each label and a row for each sample.
    pub(super) fn table(&self) -> Table {
        if let QueryResult::Scalar((_, value)) | QueryResult::String((_, value)) = self {
            let mut table = Table::new(["value"]);
            table.push(vec![Cell::text(value)]);
            return table;
        }
        let has_times = matches!(self, QueryResult::Matrix(_));
        let labels = label_names(self.series());
        let sample_columns: &[&str] = if has_times { &["time", "value"] } else { &["value"] };
        let mut table = Table::new(labels.iter().chain(sample_columns).copied());
        for series in self.series() {
            for sample in series.samples() {
                let value_of = |label: &&str| series.metric.get(*label).map_or("", String::as_str);
                let mut row: Vec<Cell> =
                    labels.iter().map(|label| Cell::text(value_of(label)).paint(Paint::Cyan)).collect();
                if has_times {
                    row.push(Cell::text(&Timestamp::from_millis(sample.time).to_string()));
                }
                row.push(Cell::number(&sample.text));
                table.push(row);
            }
        }
        table
    }
}

/// Returns the names of all labels, with the name of the metric first.
fn label_names(series: &[Series]) -> Vec<&str> {
    let names: BTreeSet<&str> = series.iter().flat_map(|series| series.metric.keys()).map(String::as_str).collect();
    let mut names: Vec<&str> = names.into_iter().collect();
    names.sort_by_key(|name| *name != METRIC_NAME);
    names
}
