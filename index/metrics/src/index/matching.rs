//! Tests the keys of series against the matchers of a selection, without decoding all their labels.

use std::sync::atomic::{AtomicBool, Ordering};

use vigil_promql::{LabelMatcher, METRIC_NAME, TextTest};

use crate::SeriesKey;

pub(super) struct Matching<'a> {
    tests: Vec<LabelTest<'a>>,
    /// Once it is set, no series is admitted.
    stop: &'a AtomicBool,
}

struct LabelTest<'a> {
    matcher: &'a LabelMatcher,
    /// Neighbouring series mostly have the same value, which saves running a regular expression.
    last_value: Vec<u8>,
    last_outcome: bool,
}

impl LabelTest<'_> {
    fn holds(&mut self, value: &[u8]) -> bool {
        if value != self.last_value {
            self.last_outcome = str::from_utf8(value).is_ok_and(|value| self.matcher.test.holds(value));
            self.last_value.clear();
            self.last_value.extend_from_slice(value);
        }
        self.last_outcome
    }
}

impl<'a> Matching<'a> {
    pub(super) fn new(matchers: &'a [LabelMatcher], stop: &'a AtomicBool) -> Matching<'a> {
        let test = |matcher: &'a LabelMatcher| LabelTest {
            matcher,
            last_value: Vec::new(),
            last_outcome: matcher.test.holds(""),
        };
        Matching { tests: matchers.iter().map(test).collect(), stop }
    }

    pub(super) fn is_stopped(&self) -> bool {
        self.stop.load(Ordering::Relaxed)
    }

    pub(super) fn admits(&mut self, key: SeriesKey<'_>) -> bool {
        !self.is_stopped() && self.tests.iter_mut().all(|test| test.holds(key.value(&test.matcher.label)))
    }

    /// Whether a series of this metric can match.
    pub(super) fn admits_metric(&mut self, name: &[u8]) -> bool {
        self.tests.iter_mut().filter(|test| test.matcher.label == METRIC_NAME).all(|test| test.holds(name))
    }

    /// Whether every series of an admitted metric matches.
    pub(super) fn is_only_about_metrics(&self) -> bool {
        self.tests.iter().all(|test| test.matcher.label == METRIC_NAME)
    }

    /// Returns the names and values that every matching series has.
    pub(super) fn required_labels(&self) -> impl Iterator<Item = (&'a [u8], &'a [u8])> {
        self.tests.iter().filter_map(|test| match &test.matcher.test {
            TextTest::Equal(value) if !value.is_empty() => Some((test.matcher.label.as_bytes(), value.as_bytes())),
            _ => None,
        })
    }
}
