//! The rows of written samples, and the filters that choose their series.

use vigil_query::{Filter, Matcher, parse};

use super::*;
use crate::writer::{WriteContext, Writer, WriterSettings};
use crate::{Exemplar, Samples};

/// A log with one body for each write.
pub(crate) struct Log {
    writer: Writer,
    pub(crate) bodies: Vec<Records>,
}

impl Log {
    pub(crate) fn new() -> Log {
        Log { writer: Writer::new(WriterSettings::default(), [7; 32]), bodies: Vec::new() }
    }

    /// Writes samples of the metric `m`, each given by its label `user`, its time and its value.
    pub(crate) fn write(&mut self, floats: &[(&str, i64, f64)]) {
        let mut samples = Samples::default();
        for (user, time, value) in floats {
            let series = samples.add_series(&mut [("__name__", "m"), ("user", user)]).unwrap();
            samples.add_float(series, *time, *value);
        }
        self.write_samples(&samples);
    }

    pub(crate) fn write_exemplar(&mut self, user: &str, label: (&str, &str)) {
        let mut samples = Samples::default();
        let series = samples.add_series(&mut [("__name__", "m"), ("user", user)]).unwrap();
        let labels = [(label.0.to_owned(), label.1.to_owned())].into_iter().collect();
        samples.exemplars.push((series, Exemplar { labels, time: 0, value: 1.0 }));
        self.write_samples(&samples);
    }

    pub(crate) fn renumber(&mut self) {
        self.writer.renumber(0, self.bodies.len() as u64);
    }

    fn write_samples(&mut self, samples: &Samples) {
        let write = self.writer.write(samples, WriteContext { allows_histories: &|| true, now: 0, scrub: &|_| {} });
        self.writer.confirm(&write.definitions);
        self.bodies.extend(write.stages.into_iter().flatten());
    }

    /// Returns the matching rows as `user=value`, reading only the series that `labels` admits.
    pub(crate) fn rows(&self, filter: &Filter, labels: &LabelFilter) -> Vec<String> {
        let matcher = Matcher::new(filter);
        let mut series = WantedSeries::default();
        let mut rows = Vec::new();
        for body in &self.bodies {
            series.define(body, labels);
            let unreadable = series.each_row(body, &TimeRange::ALL, &mut |offset, row| {
                assert!(is_sample_offset(offset));
                if matcher.matches(row) {
                    let user = row.get("user").map(|user| user.to_string()).unwrap_or_default();
                    rows.push(format!("{user}={}", row.get(VALUE_FIELD).unwrap()));
                }
            });
            assert_eq!(unreadable, 0);
        }
        rows
    }

    pub(crate) fn all_rows(&self) -> Vec<String> {
        self.rows(&Filter::All, &LabelFilter::of_query(&Filter::All))
    }
}

#[test]
fn stale_markers_and_exemplars_are_not_rows() {
    let mut log = Log::new();
    log.write(&[("anna", 1, 1.5), ("bob", 1, vigil_promql::STALE)]);
    log.write_exemplar("anna", ("trace_id", "abc"));
    assert_eq!(log.all_rows(), ["anna=1.5"]);
}

#[test]
fn choosing_series_by_their_labels_changes_no_result() {
    let mut log = Log::new();
    log.write(&[("anna", 1_000, 7.0), ("bob", 1_000, 8.0), ("7", 2_000, f64::NAN), ("bob", 3_000, f64::INFINITY)]);
    let tests = ["user:=anna", "bob", "7", "nan", "inf", "_value:>7", "*:~\"8\"", "_time:<1970-01-01T00:00:02Z"];
    let every_series = LabelFilter::of_query(&Filter::All);
    for (a, b) in tests.iter().flat_map(|a| tests.map(|b| (a, b))) {
        for text in [format!("{a} {b}"), format!("{a} OR {b}"), format!("NOT ({a} {b})"), format!("{a} NOT {b}")] {
            let filter = parse(&text, Timestamp(0)).expect(&text).filter;
            assert_eq!(log.rows(&filter, &LabelFilter::of_query(&filter)), log.rows(&filter, &every_series), "{text}");
        }
    }
    let filter = parse("bob _value:>7", Timestamp(0)).unwrap().filter;
    assert_eq!(log.rows(&Filter::All, &LabelFilter::of_query(&filter)), ["bob=8", "bob=inf"], "others are not read");
}
