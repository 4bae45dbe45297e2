//! `compare()`: counts the values of all attributes, in the selected spans and in the others.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use vigil_traces::Span;

use super::{Intervals, Labels, MetricsError, Series, check_size};
use crate::ast::Selection;
use crate::limits::COMPARED_VALUES_MAX;
use crate::{Attribute, Intrinsic, Scope, Subject, Value};

/// Ids and durations are left out, because nearly every span has its own.
const INTRINSICS: [Intrinsic; 6] = [
    Intrinsic::Name,
    Intrinsic::Status,
    Intrinsic::StatusMessage,
    Intrinsic::Kind,
    Intrinsic::LibraryName,
    Intrinsic::LibraryVersion,
];
/// The approximate size of [`Counts`] with one entry, and of each further entry.
const COUNTS_BYTES: usize = 256;
const COUNT_BYTES: usize = 32;

/// Spans by interval.
type Counts = BTreeMap<usize, u64>;

#[derive(Debug, Default)]
pub(super) struct Census {
    baseline: BTreeMap<Attribute, Tally>,
    selection: BTreeMap<Attribute, Tally>,
    pub(super) size: usize,
}

#[derive(Debug, Default)]
struct Tally {
    total: Counts,
    values: BTreeMap<Value<'static>, Counts>,
}

impl Census {
    pub(super) fn add(&mut self, selection: &Selection, subject: Subject<'_>, interval: usize) {
        let is_selected = selection.time.contains(subject.span.start) && subject.meets(&selection.condition);
        let tallies = if is_selected { &mut self.selection } else { &mut self.baseline };
        for attribute in attributes_of(subject.span) {
            let value = subject.get(&attribute).into_owned();
            let name_size = attribute.name().len();
            let tally = tallies.entry(attribute).or_default();
            self.size += increment(&mut tally.total, interval, name_size);
            if tally.values.len() < COMPARED_VALUES_MAX || tally.values.contains_key(&value) {
                let value_size = value.size();
                self.size += increment(tally.values.entry(value).or_default(), interval, value_size);
            }
        }
    }

    /// Returns the `top` most frequent values and the total of each attribute, labelled as Traces Drilldown expects.
    pub(super) fn finish(self, top: usize, intervals: Intervals) -> Result<Vec<Series>, MetricsError> {
        let mut counted = Vec::new();
        let mut incomplete = BTreeSet::new();
        for (side, tallies) in [("baseline", self.baseline), ("selection", self.selection)] {
            for (attribute, tally) in tallies {
                if tally.values.len() > top || tally.values.len() == COMPARED_VALUES_MAX {
                    incomplete.insert(attribute.clone());
                }
                let mut values: Vec<_> = tally.values.into_iter().collect();
                values.sort_by_cached_key(|(_, counts)| Reverse(counts.values().sum::<u64>()));
                for (value, counts) in values.into_iter().take(top) {
                    counted.push((labels("__meta_type", side, &attribute, value), counts));
                }
                counted.push((labels("__meta_type", &format!("{side}_total"), &attribute, Value::Nil), tally.total));
            }
        }
        check_size(counted.len(), intervals)?;
        let series = counted.into_iter().map(|(labels, counts)| {
            let count = |interval| Some(counts.get(&interval).copied().unwrap_or(0) as f64);
            Series { labels, values: (0..intervals.count).map(count).collect(), exemplars: Vec::new() }
        });
        let marks = incomplete.iter().map(|attribute| Series {
            labels: labels("__meta_error", "__too_many_values__", attribute, Value::Nil),
            ..Series::default()
        });
        Ok(series.chain(marks).collect())
    }
}

/// Counts a span, and returns the bytes that this has added.
fn increment(counts: &mut Counts, interval: usize, key_size: usize) -> usize {
    let entry_size = if counts.is_empty() { COUNTS_BYTES + key_size } else { COUNT_BYTES };
    let count = counts.entry(interval).or_default();
    *count += 1;
    if *count == 1 { entry_size } else { 0 }
}

fn labels(meta_name: &str, meta_value: &str, attribute: &Attribute, value: Value<'static>) -> Labels {
    vec![(meta_name.to_owned(), Value::from(meta_value.to_owned())), (attribute.to_string(), value)]
}

fn attributes_of(span: &Span) -> impl Iterator<Item = Attribute> {
    let of_span = span.attributes.keys().map(|name| Attribute::Named(Scope::Span, name.clone()));
    let of_resource = span.resource.keys().map(|name| Attribute::Named(Scope::Resource, name.clone()));
    of_span.chain(of_resource).chain(INTRINSICS.map(Attribute::from))
}
