//! Compares the groups of a rule, such as hosts, with each other by their mix of values in a window.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use vigil_anomaly::ChartPoint;
use vigil_anomaly::peers::{self, Member, Mix};
use vigil_model::GroupKey;

use super::anomaly::{Observation, chart};
use super::plan::Plan;
use super::series::{Cell, Series, seen};
use crate::rule::WindowTest;

/// The windows that decide a member's peers: by default, at most, and how many of them need events.
pub(super) const WINDOWS: i64 = 24;
pub(super) const WINDOWS_MAX: usize = 336;
pub(super) const WINDOWS_MIN: usize = 3;

/// How far the comparison of a rule's groups has come.
#[derive(Clone, Debug, Default)]
pub(super) struct Outliers {
    /// The first window that needs to be compared, perhaps again.
    next: Option<i64>,
    /// Whether any group had peers in the latest window that was compared.
    pub(super) has_peers: bool,
}

impl Outliers {
    pub(super) fn note_change(&mut self, number: i64) {
        self.next = Some(self.next.map_or(number, |next| next.min(number)));
    }

    /// Updates the departures of all groups in those of `windows` that may have changed. Returns whether there were any
    /// such windows.
    pub(super) fn compare(
        &mut self,
        plan: &Plan,
        groups: &mut BTreeMap<GroupKey, Series>,
        windows: RangeInclusive<i64>,
    ) -> bool {
        let WindowTest::Outlier(_, history) = plan.window.test else { return false };
        let Some(next) = self.next else { return false };
        let changed = next.max(*windows.start())..=*windows.end();
        if changed.is_empty() {
            return false;
        }
        self.next = Some(changed.end() + 1);
        let mut present: BTreeMap<i64, BTreeSet<GroupKey>> = BTreeMap::new();
        for (group, series) in groups.iter_mut() {
            series.reset_departures(*changed.start());
            for (number, _) in series.cells.range(changed.clone()) {
                present.entry(*number).or_default().insert(*group);
            }
        }
        for (number, keys) in present {
            let known = |key| Some((key, member(&groups[&key], plan, number, history / plan.window.span)?));
            let (keys, members): (Vec<GroupKey>, Vec<Member>) = keys.into_iter().filter_map(known).unzip();
            let comparison = peers::compare(&members);
            self.has_peers = comparison.judged > 0;
            for (index, departure) in comparison.departures {
                if let Some(series) = groups.get_mut(&keys[index]) {
                    series.departures.insert(number, departure);
                }
            }
        }
        true
    }
}

fn member(series: &Series, plan: &Plan, number: i64, history: i64) -> Option<Member> {
    let current = mix(series.cells.get(&number)?)?;
    // A member that has left keeps its former peers for a day, or its new mix would soon become its usual one.
    let away = series.cells.range(number - plan.lasts..number).rev().map(|(earlier, _)| *earlier);
    let left_at = away.take_while(|earlier| series.departures.contains_key(earlier)).last().unwrap_or(number);
    let earlier: Vec<Mix> = series.cells.range(left_at - history..left_at).filter_map(|(_, cell)| mix(cell)).collect();
    (earlier.len() >= WINDOWS_MIN).then(|| Member { usual: Mix::mean(&earlier), current })
}

fn mix(cell: &Cell) -> Option<Mix> {
    let values = &seen(&cell.whole)?.values;
    (!values.is_empty()).then(|| Mix::of_counts(values.iter().map(|(hash, (count, _))| (*hash, *count))))
}

/// Describes the episode of the windows `first..=last`.
pub(super) fn observation(series: &Series, plan: &Plan, first: i64, last: i64) -> Option<Observation> {
    let WindowTest::Outlier(values, _) = &plan.window.test else { return None };
    let departure = series.departures.get(&first)?;
    let fields = values.fields.join(" and ");
    let sentence = format!(
        "This kind of {fields} made up {:.0}% of its events; about {:.0}% was expected from its {} peers.",
        100.0 * departure.share,
        100.0 * departure.share_of_peers,
        departure.peers
    );
    let point = |number| {
        let same_kind = series.departures.get(&number).filter(|later| later.kind == departure.kind);
        ChartPoint {
            seen: series.cells.get(&number).and_then(|cell| mix(cell)).map(|mix| 100.0 * mix.share(departure.kind)),
            expected: same_kind.map(|later| 100.0 * later.share_of_peers),
        }
    };
    let earliest = first.min(*series.cells.first_key_value()?.0);
    let measure = format!("percentage of events with this kind of {fields}");
    Some(Observation { sentence, chart: chart(plan, measure, earliest, (first, last), point) })
}
