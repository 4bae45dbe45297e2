//! Evaluates a rule over the windows of one group.
//!
//! [`Series::holds`] evaluates one window from the group's partials alone. The rest limits evaluation to windows whose
//! result may have changed.

use std::collections::BTreeMap;

use vigil_anomaly::peers::Departure;
use vigil_model::{EventId, GroupKey, LogId, NodeId, Timestamp};

use super::Partial;
use super::anomaly::Replay;
use super::arrivals::Arrivals;
use super::baseline::Past;
use super::episodes::ReportedEpisode;
use super::packed::PackedCells;
use super::plan::Plan;
use super::tally::{Gathered, Tally, TimedEvent, tree};
use super::timeline::{Boundary, Timeline};
use super::values::ValueSketch;
use crate::rule::{Comparison, Condition, Figure, WindowTest};

/// The state of one group. Windows are numbered from the Unix epoch.
#[derive(Clone, Debug)]
pub(super) struct Series {
    /// Boxed, because most groups have one cell and a B-tree node has space for eleven.
    pub(super) cells: BTreeMap<i64, Box<Cell>>,
    /// The windows of a rule about anomalies. Its `cells` are filled only from [`Series::unpack`] to
    /// [`Series::repack`].
    packed: Option<Box<PackedCells>>,
    /// Windows in which the rule holds, each with its evidence.
    pub(super) held: BTreeMap<i64, Vec<TimedEvent>>,
    /// The first window that needs to be evaluated, perhaps again.
    next: i64,
    /// The last window that has ever been evaluated.
    evaluated: i64,
    /// The windows in which the group has left its peers. They depend on all groups, so they are set from outside.
    pub(super) departures: BTreeMap<i64, Departure>,
    /// By first window.
    pub(super) reported: BTreeMap<i64, ReportedEpisode>,
    pub(super) arrivals: Arrivals,
    /// The last window in which another version of the rule has counted events. Up to there, the counts only show that
    /// the group exists.
    pub(super) inherited_until: Option<i64>,
}

/// The partials of all nodes for one window.
#[derive(Clone, Debug)]
pub(super) struct Cell {
    /// Sorted by log and first block. Usually there is one, for which a tree would use ten times the memory.
    parts: Vec<Part>,
    pub(super) whole: Tally,
}

#[derive(Clone, Debug)]
pub(super) struct Part {
    pub(super) key: (LogId, u64),
    pub(super) upto: u64,
    pub(super) tally: Tally,
    pub(super) timeline: Timeline,
}

impl Part {
    fn new(partial: &Partial) -> Part {
        Part {
            key: (partial.log, partial.from),
            upto: partial.upto,
            tally: partial.tally.clone(),
            timeline: partial.timeline.clone(),
        }
    }

    /// Adds it to the cell of a window. Returns whether that changed the cell.
    pub(super) fn add_to(self, cells: &mut BTreeMap<i64, Box<Cell>>, number: i64) -> bool {
        match cells.get_mut(&number) {
            Some(cell) => cell.add(self),
            None => cells.insert(number, Box::new(Cell { whole: self.tally.clone(), parts: vec![self] })).is_none(),
        }
    }
}

impl Cell {
    fn add(&mut self, part: Part) -> bool {
        match self.parts.binary_search_by_key(&part.key, |known| known.key) {
            Ok(at) if (self.parts[at].upto, self.parts[at].tally.count) >= (part.upto, part.tally.count) => {
                return false;
            }
            Ok(at) => self.parts[at] = part,
            Err(at) => self.parts.insert(at, part),
        }
        self.whole = self.parts[0].tally.clone();
        self.parts[1..].iter().for_each(|part| self.whole.merge(&part.tally));
        true
    }

    fn timelines(&self) -> Vec<&Timeline> {
        self.parts.iter().map(|part| &part.timeline).collect()
    }

    /// Returns the approximate size in memory.
    pub(super) fn weight(&self) -> usize {
        let parts = self
            .parts
            .iter()
            .map(|part| size_of::<Part>() + part.tally.weight() + part.timeline.weight())
            .sum::<usize>();
        2 * size_of::<(i64, Box<Cell>)>() + size_of::<Cell>() + self.whole.weight() + parts
    }
}

impl Series {
    pub(super) fn new(plan: &Plan) -> Series {
        Series {
            cells: BTreeMap::new(),
            packed: matches!(plan.window.test, WindowTest::Anomaly(..)).then(Box::default),
            held: BTreeMap::new(),
            next: i64::MAX,
            evaluated: i64::MIN,
            departures: BTreeMap::new(),
            reported: BTreeMap::new(),
            arrivals: Arrivals::default(),
            inherited_until: None,
        }
    }

    /// Adds a partial. Returns the growth in bytes, or `None` if it was already known.
    pub(super) fn add(&mut self, number: i64, partial: &Partial) -> Option<usize> {
        self.next = self.next.min(number);
        let before = self.arrivals.weight();
        self.arrivals.add(number, partial);
        let growth = self.arrivals.weight().saturating_sub(before);
        match self.add_to_window(number, partial) {
            None if growth == 0 => None,
            added => Some(growth + added.unwrap_or(0)),
        }
    }

    /// Notes that another version of the rule has counted events in a window.
    pub(super) fn inherit(&mut self, number: i64) {
        self.inherited_until = self.inherited_until.max(Some(number));
        // The last counts of that version may arrive after this one has taken their windows for empty.
        let first_refuted = self.held.keys().next().filter(|first| **first <= number);
        self.next = first_refuted.map_or(self.next, |first| self.next.min(*first));
        self.held = self.held.split_off(&(number + 1));
    }

    fn add_to_window(&mut self, number: i64, partial: &Partial) -> Option<usize> {
        if let Some(packed) = &mut self.packed {
            return packed.add(number, partial);
        }
        let before = self.cells.get(&number).map_or(0, |cell| cell.weight());
        let is_news = Part::new(partial).add_to(&mut self.cells, number);
        is_news.then(|| self.cells[&number].weight().saturating_sub(before))
    }

    /// Fills the cells of a packed series, if a window up to `complete` is to be evaluated.
    pub(super) fn unpack(&mut self, complete: i64) {
        if let Some(packed) = self.packed.as_ref().filter(|_| self.next <= complete) {
            self.cells = packed.unpack(i64::MAX);
        }
    }

    pub(super) fn repack(&mut self) {
        if self.packed.is_some() {
            self.cells.clear();
        }
    }

    /// Returns the last window with events up to the window `number`, unless the series is packed.
    pub(super) fn last_with_events(&self, number: i64) -> Option<i64> {
        self.cells.range(..=number).next_back().map(|(last, _)| *last)
    }

    /// Returns the cells of the windows before `end`, if the series is packed.
    pub(super) fn unpacked(&self, end: i64) -> Option<BTreeMap<i64, Box<Cell>>> {
        Some(self.packed.as_ref()?.unpack(end))
    }

    /// Returns the first event of each node in the windows `first..=last`.
    pub(super) fn first_events(&self, first: i64, last: i64) -> BTreeMap<NodeId, EventId> {
        let unpacked = self.unpacked(last.saturating_add(1));
        let cells = unpacked.as_ref().unwrap_or(&self.cells).range(first.min(last)..=last);
        let mut events = BTreeMap::new();
        for timed in cells.flat_map(|(_, cell)| &cell.parts).filter_map(|part| part.tally.evidence.first()) {
            events.entry(timed.event.log.node).or_insert(timed.event);
        }
        events
    }

    /// Returns each window that has events with its approximate size in memory, in ascending order.
    pub(super) fn windows(&self) -> impl Iterator<Item = (i64, usize)> {
        let packed = self.packed.iter().flat_map(|packed| packed.windows());
        self.cells.iter().map(|(number, cell)| (*number, cell.weight())).chain(packed)
    }

    /// Drops the departures from the window `from` on, and has those windows evaluated again.
    pub(super) fn reset_departures(&mut self, from: i64) {
        self.departures.split_off(&from);
        self.next = self.next.min(from);
    }

    /// Evaluates the windows up to `upto` that may have changed, and returns the first of them. `complete` is the last
    /// complete window.
    pub(super) fn judge(&mut self, plan: &Plan, complete: i64, floor: i64, upto: i64) -> Option<i64> {
        let from = self.next.max(floor);
        let last = self.cells.last_key_value().map_or(i64::MIN, |(last, _)| *last);
        let to = match (plan.only_grows, plan.detects_absence) {
            (true, _) => last,
            (false, true) => complete.min(last.saturating_add(plan.remember)),
            (false, false) => complete.min(last),
        };
        // All results from `from` on are replaced, so none of them may be left out.
        let to = to.min(upto.max(self.evaluated));
        if from > to {
            return None;
        }
        let numbers: Vec<i64> = match plan.detects_absence {
            true => (from..=to).collect(),
            false => self.cells.range(from..=to).map(|(number, _)| *number).collect(),
        };
        self.held.split_off(&from);
        let past = self.past(plan, from, to);
        let mut replay = Replay::of(&self.cells, plan);
        let holding =
            numbers.into_iter().filter_map(|number| Some((number, self.holds(plan, number, &past, replay.as_mut())?)));
        let holding: Vec<_> = holding.collect();
        self.held.extend(holding);
        self.next = to + 1;
        self.evaluated = self.evaluated.max(to);
        Some(from)
    }

    /// Returns the evidence if the rule holds in a window.
    fn holds(&self, plan: &Plan, number: i64, past: &Past, replay: Option<&mut Replay<'_>>) -> Option<Vec<TimedEvent>> {
        let cell = self.cells.get(&number).map(|cell| &cell.whole);
        let before = || self.cells.range(..number).next_back();
        if plan.detects_absence && before().is_none_or(|(last, _)| number - last > plan.remember) {
            // A group is not expected before it was first seen, or after it was forgotten.
            return None;
        }
        if number < plan.counted_from || Some(number) <= self.inherited_until {
            return None;
        }
        let holds = match &plan.window.test {
            WindowTest::Figure(figure, condition) => {
                condition.holds(figure.of(cell)?) || self.holds_across_start(plan, number)
            }
            WindowTest::Deviation(figure, baseline, condition) => {
                condition.holds(baseline.deviation(figure, figure.of(cell)?, number, plan.window.span, past)?)
            }
            WindowTest::Anomaly(..) => replay?.holds(number),
            WindowTest::Outlier(..) => {
                let (_, example) = seen(cell?)?.values.get(&self.departures.get(&number)?.kind)?;
                return Some(vec![*example]);
            }
            WindowTest::New(_, learn) => {
                let is_new = |hash, _| self.seen_before(plan, number).all(|seen| seen.times(hash) == Some(0));
                return self.strange(plan, number, *learn, &is_new);
            }
            WindowTest::Rarest(_, learn, condition) => {
                let is_rare = |hash, here| is_rare(condition, hash, here, self.seen_before(plan, number));
                return self.strange(plan, number, *learn, &is_rare);
            }
        };
        let evidence = || match cell {
            Some(tally) => tally.evidence.clone(),
            None => before().and_then(|(_, cell)| cell.whole.evidence.last()).into_iter().copied().collect(),
        };
        holds.then(evidence)
    }

    /// Whether a sliding rule holds over a stretch that has events of this window and of the one before it.
    pub(super) fn holds_across_start(&self, plan: &Plan, number: i64) -> bool {
        if !plan.window.sliding {
            return false;
        }
        let WindowTest::Figure(figure, condition) = &plan.window.test else { return false };
        let Some(earlier) = self.cells.get(&(number - 1)) else { return false };
        let Some(later) = self.cells.get(&number) else { return false };
        let boundary = Boundary { earlier: earlier.timelines(), later: later.timelines() };
        let peak = match figure {
            Figure::Count | Figure::Sum(_) => boundary.peak_amount(),
            Figure::Different(_) => boundary.peak_distinct(),
            _ => None,
        };
        peak.is_some_and(|peak| condition.holds(peak))
    }

    /// Returns when events came back after a shortfall that held up to the window `last`.
    pub(super) fn recovery_after(&self, plan: &Plan, last: i64) -> Option<Timestamp> {
        let recovered = self.cells.range(last + 1..).find(|(number, cell)| {
            let is_evaluated = **number < self.next;
            if is_evaluated { !self.held.contains_key(number) } else { plan.window.test.is_refuted_by(&cell.whole) }
        });
        recovered.map(|(_, cell)| cell.whole.times.0)
    }

    /// Returns the aggregates that the windows `from..=to` are compared with. A group's first window is incomplete and
    /// is excluded.
    fn past(&self, plan: &Plan, from: i64, to: i64) -> Past {
        let WindowTest::Deviation(figure, baseline, _) = &plan.window.test else { return Past::default() };
        let first = self.cells.first_key_value().map_or(to, |(first, _)| first + 1);
        let reached = from - baseline.reach() / plan.window.span - 1;
        let cell = |number| self.cells.get(&number).map(|cell| &cell.whole);
        (reached.max(first)..to).filter_map(|number| Some((number, figure.of(cell(number))?))).collect()
    }

    /// Returns the values of the remembered windows before `number`, latest first.
    fn seen_before(&self, plan: &Plan, number: i64) -> impl Iterator<Item = &ValueSketch> {
        self.cells.range(number - plan.remember..number).rev().filter_map(|(_, cell)| seen(&cell.whole))
    }

    /// Returns the first event of each value that satisfies `is_strange`, which gets the value and its count in the
    /// window.
    fn strange(
        &self,
        plan: &Plan,
        number: i64,
        learn: i64,
        is_strange: &dyn Fn(u64, u64) -> bool,
    ) -> Option<Vec<TimedEvent>> {
        let first = *self.cells.first_key_value()?.0;
        let seen = seen(&self.cells.get(&number)?.whole)?;
        if (number - first) * plan.window.span < learn {
            return None;
        }
        let found = seen.values.iter().filter(|(hash, (here, _))| is_strange(**hash, *here));
        let mut timed_events: Vec<TimedEvent> = found.map(|(_, (_, at))| *at).collect();
        timed_events.sort_unstable();
        timed_events.dedup();
        timed_events.truncate(crate::limits::WINDOW_EVIDENCE_MAX);
        (!timed_events.is_empty()).then_some(timed_events)
    }

    /// Evicts windows and returns the bytes freed.
    pub(super) fn forget(&mut self, cells_before: i64, held_before: i64) -> usize {
        let before = self.own_weight();
        let kept = self.cells.split_off(&cells_before);
        let mut gone = std::mem::replace(&mut self.cells, kept);
        let mut freed: usize = gone.values().map(|cell| cell.weight()).sum();
        if let Some(packed) = &mut self.packed {
            gone = packed.unpack(cells_before);
            freed = packed.forget(cells_before);
        }
        self.held = self.held.split_off(&held_before);
        self.departures = self.departures.split_off(&held_before);
        self.arrivals.forget(cells_before);
        self.reported.range_mut(..cells_before).for_each(|(_, reported)| reported.note_evicted(&gone));
        freed + before - self.own_weight()
    }

    /// Returns the approximate size in memory.
    pub(super) fn weight(&self) -> usize {
        self.own_weight() + self.windows().map(|(_, weight)| weight).sum::<usize>()
    }

    /// Returns the approximate size in memory, without the cells.
    pub(super) fn own_weight(&self) -> usize {
        let held = tree(self.held.len(), 32)
            + self.held.values().map(|timed_events| size_of_val(&timed_events[..])).sum::<usize>();
        let reported: usize = self.reported.values().map(ReportedEpisode::weight).sum();
        let packed = self.packed.as_ref().map_or(0, |packed| packed.own_weight());
        // The first cell allocates a whole B-tree node.
        let fixed = 2 * size_of::<(GroupKey, Series)>() + tree(1, size_of::<(i64, Box<Cell>)>());
        fixed + held + reported + packed + self.arrivals.weight()
    }
}

/// Whether a value that occurred `here` times meets the rarity condition. Exits early, since most do not.
fn is_rare<'s>(condition: &Condition, hash: u64, here: u64, mut before: impl Iterator<Item = &'s ValueSketch>) -> bool {
    let only_falls = condition.0.iter().all(|(it, _)| matches!(it, Comparison::Less | Comparison::LessOrEqual));
    let total = before.try_fold(here, |sum, seen| {
        let sum = sum.saturating_add(seen.times(hash)?);
        (!only_falls || condition.holds(sum as f64)).then_some(sum)
    });
    total.is_some_and(|total| condition.holds(total as f64))
}

pub(super) fn seen(tally: &Tally) -> Option<&ValueSketch> {
    match &tally.gathered {
        Gathered::Seen(seen) => Some(seen),
        _ => None,
    }
}

impl WindowTest {
    /// Returns how far back a window's result depends on earlier windows, in nanoseconds.
    pub(super) fn reach(&self, remember: i64) -> i64 {
        match self {
            WindowTest::Figure(..) => remember,
            WindowTest::Anomaly(_, test) => test.reach().max(remember),
            WindowTest::Outlier(_, history) => *history,
            WindowTest::Deviation(_, baseline, _) => baseline.reach().max(remember),
            WindowTest::New(_, learn) | WindowTest::Rarest(_, learn, _) => remember.max(*learn),
        }
    }
}
