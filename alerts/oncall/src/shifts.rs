//! Combines layers, events and overrides into shifts, in one pass over the instants at which any of them changes.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use vigil_model::Timestamp;

use crate::time::overlap;
use crate::{Schedule, same_person};

/// A time in which the same people are on call. It includes `from` and excludes `to`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shift {
    pub from: Timestamp,
    pub to: Timestamp,
    /// Sorted; empty in a gap.
    pub on_call: Vec<String>,
}

/// A time, possibly empty, in which a layer or an event has people on call.
pub(crate) struct Cover<'s> {
    pub(crate) time: Range<Timestamp>,
    pub(crate) level: i64,
    pub(crate) people: &'s [String],
}

/// Something that holds for a while. The order puts overrides first, and the highest level last.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Claim<'s> {
    Override { index: usize },
    Person { level: i64, name: &'s str },
}

/// The start or end of a claim.
struct Edge<'s> {
    at: Timestamp,
    claim: Claim<'s>,
    /// 1 at the start and -1 at the end.
    change: i32,
}

impl Schedule {
    /// Returns who is on call, sorted. That is nobody in a gap.
    pub fn on_call(&self, at: Timestamp) -> Vec<String> {
        self.shifts(at..Timestamp(at.0.saturating_add(1))).pop().map(|shift| shift.on_call).unwrap_or_default()
    }

    /// Divides all of `range` into shifts and gaps. The cost grows with its length, so callers keep it within
    /// [`crate::limits::RANGE_DAYS_MAX`].
    pub fn shifts(&self, range: Range<Timestamp>) -> Vec<Shift> {
        let mut edges = self.edges(&range).into_iter().peekable();
        let mut holding: BTreeMap<Claim<'_>, i32> = BTreeMap::new();
        let mut shifts: Vec<Shift> = Vec::new();
        let mut from = range.start;
        while from < range.end {
            while let Some(edge) = edges.next_if(|edge| edge.at <= from) {
                let count = holding.entry(edge.claim).or_default();
                *count += edge.change;
                if *count == 0 {
                    holding.remove(&edge.claim);
                }
            }
            let to = edges.peek().map_or(range.end, |edge| edge.at);
            let on_call = self.resolve(&holding);
            match shifts.last_mut() {
                Some(last) if last.on_call.iter().eq(on_call.iter()) => last.to = to,
                _ => shifts.push(Shift { from, to, on_call: on_call.into_iter().map(str::to_owned).collect() }),
            }
            from = to;
        }
        shifts
    }

    /// Returns the times within `range` in which a person is on call without a break, whoever else is.
    pub fn times_of(&self, person: &str, range: Range<Timestamp>) -> Vec<Range<Timestamp>> {
        let mut shifts = self.shifts(range);
        shifts.retain(|shift| shift.on_call.iter().any(|name| same_person(name, person)));
        join(shifts.into_iter().map(|shift| shift.from..shift.to).collect())
    }

    /// Returns the edges of all claims, cut to `range` and sorted by time.
    fn edges(&self, range: &Range<Timestamp>) -> Vec<Edge<'_>> {
        let mut covers = Vec::new();
        self.layers.iter().for_each(|layer| layer.cover(range, &mut covers));
        self.events.iter().for_each(|event| event.cover(range, &mut covers));

        let mut edges = Vec::new();
        let mut add = |claim, time: &Range<Timestamp>, person: Option<&str>| {
            if time.is_empty() {
                return;
            }
            let end = person.map_or(time.end, |person| self.removal_of(person).min(time.end));
            if time.start < end {
                edges.push(Edge { at: time.start, claim, change: 1 });
                edges.push(Edge { at: end, claim, change: -1 });
            }
        };
        for Cover { time, level, people } in covers {
            for name in people {
                add(Claim::Person { level, name }, &time, Some(name));
            }
        }
        for (index, exception) in self.overrides.iter().enumerate() {
            let time = overlap(&(exception.from..exception.to), range);
            add(Claim::Override { index }, &time, exception.person.as_deref());
        }
        edges.sort_by_key(|edge| edge.at);
        edges
    }

    fn resolve<'s>(&'s self, holding: &BTreeMap<Claim<'s>, i32>) -> BTreeSet<&'s str> {
        let mut on_call = BTreeSet::new();
        let mut highest = None;
        for claim in holding.keys().rev() {
            let Claim::Person { level, name } = *claim else { break };
            if level < *highest.get_or_insert(level) {
                break;
            }
            on_call.insert(name);
        }
        for claim in holding.keys() {
            let Claim::Override { index } = *claim else { break };
            self.overrides[index].apply(&mut on_call);
        }
        on_call
    }
}

/// Sorts times, and joins those that overlap or touch.
pub(crate) fn join(mut times: Vec<Range<Timestamp>>) -> Vec<Range<Timestamp>> {
    times.retain(|time| !time.is_empty());
    times.sort_by_key(|time| time.start);
    let mut joined: Vec<Range<Timestamp>> = Vec::new();
    for time in times {
        match joined.last_mut() {
            Some(last) if time.start <= last.end => last.end = last.end.max(time.end),
            _ => joined.push(time),
        }
    }
    joined
}
