//! Merges the partials of all nodes and evaluates window rules.
//!
//! When the rules together exceed `rules.memory`, the largest drops its oldest windows. If the newest alone is too
//! large, it repeatedly halves the set of watched groups. `vigil_rules_crowded` counts such rules.

use std::collections::{BTreeMap, BTreeSet};

use vigil_lifecycle::Lifecycle;
use vigil_model::{Episode, EventId, GroupKey, NodeId, Timestamp};

use super::anomaly::Replay;
use super::episodes::Bounds;
use super::outage::{Heard, Lags};
use super::outlier::{self, Outliers};
use super::plan::Plan;
use super::series::Series;
use super::{DAY, Learning, Observation, Outage, Partial, Timeline};
use crate::Provenance;
use crate::limits::WINDOW_BYTES_MAX;
use crate::rule::{Rule, Window, WindowTest};

/// Minimum number of groups in a window before some of them may be dropped.
const GROUPS_MIN: usize = 16;

/// Evaluates all window rules from the partials of all nodes.
///
/// The result depends only on the set of partials, the time, and how far each member has been received. The order of
/// partials, duplicates, and which nodes held the events do not matter, as long as no partial arrives for a window
/// that has been evicted.
#[derive(Clone, Debug)]
pub struct Windows {
    rules: BTreeMap<String, RuleState>,
    now: Timestamp,
    lags: Lags,
    /// The approximate memory use of all rules, and their budget.
    bytes: usize,
    bytes_max: usize,
}

#[derive(Clone, Debug)]
struct RuleState {
    plan: Plan,
    groups: BTreeMap<GroupKey, Series>,
    /// Groups that changed since the last evaluation.
    stale: BTreeSet<GroupKey>,
    /// Episodes that were withdrawn since then.
    withdrawn: Vec<Episode>,
    bytes: usize,
    /// The last complete window.
    complete: i64,
    /// Partials of earlier windows are ignored.
    floor: i64,
    /// A window that exceeded the budget, and the number of leading zero bits that a group's key needs to be kept up to
    /// that window.
    cut: (i64, u32),
    outliers: Outliers,
    /// The bytes that each restricted member has added to each window.
    charged: BTreeMap<(NodeId, i64), usize>,
    /// The last window that lacks counts of such a member.
    last_refused: i64,
}

impl Windows {
    /// How far the clock may advance at once while old counts are evaluated, in nanoseconds. Counts that are over a
    /// day ahead of it are ignored.
    pub const STEP_MAX: i64 = DAY / 2;

    /// Creates an empty evaluator. Feed it the stored partials from [`Windows::reads_from`] on; do the same after the
    /// rules change. Ignores rules that are not window rules.
    pub fn new(rules: &[Rule], now: Timestamp) -> Windows {
        Windows::with_memory(rules, now, WINDOW_BYTES_MAX)
    }

    /// Like [`Windows::new`], with a budget of about `bytes` for all rules together.
    pub fn with_memory(rules: &[Rule], now: Timestamp, bytes: usize) -> Windows {
        let judged = rules.iter().filter_map(|rule| Some((rule.id.clone(), RuleState::new(Plan::of(rule)?, now))));
        Windows { rules: judged.collect(), now, lags: Lags::default(), bytes: 0, bytes_max: bytes }
    }

    /// Returns the approximate memory use of the counts.
    pub fn bytes(&self) -> usize {
        self.bytes
    }

    fn recount_bytes(&mut self) {
        self.bytes = self.rules.values().map(|judged| judged.bytes).sum();
    }

    /// Returns the earliest event time whose partials matter.
    pub fn reads_from(&self) -> Timestamp {
        let starts = self.rules.values().map(|judged| judged.plan.start(judged.floor));
        starts.min().unwrap_or(self.now)
    }

    /// Returns the rules that exceeded their memory budget, each with the time before which windows, or some of their
    /// groups, were evicted.
    pub fn overflowing(&self) -> impl Iterator<Item = (&str, Timestamp)> {
        self.rules.iter().filter_map(|(rule, judged)| {
            let whole = judged.floor.max(judged.cut.0.saturating_add(1));
            (whole > judged.plan.floor(self.now)).then(|| (rule.as_str(), judged.plan.start(whole)))
        })
    }

    /// Returns the [over-budget](Windows::crowded) rules that may miss current events: they track only some groups, or
    /// have evicted windows that the current one is compared with. The others miss only very late events.
    pub fn impaired(&self) -> impl Iterator<Item = &str> {
        self.rules.iter().filter_map(|(rule, judged)| {
            let plan = &judged.plan;
            let whole = judged.floor.max(judged.cut.0.saturating_add(1));
            let reach = if plan.looks_back() { plan.reach() } else { 1 };
            let has_refused = judged.last_refused >= plan.complete(self.now);
            (has_refused || whole > plan.floor(self.now).max(plan.complete(self.now) - reach)).then_some(rule.as_str())
        })
    }

    /// Adds a partial. It is ignored if its rule is unknown or counted something else at the time, or if its window is
    /// too old or more than a day ahead.
    pub fn add(&mut self, partial: &Partial) {
        self.add_and_weigh(partial);
    }

    /// Returns the bytes that the partial takes.
    fn add_and_weigh(&mut self, partial: &Partial) -> usize {
        let is_premature = self.is_premature(partial);
        let Some(judged) = self.rules.get_mut(&partial.rule).filter(|_| !is_premature) else { return 0 };
        let before = judged.bytes;
        judged.add(partial, self.now);
        let growth = judged.bytes - before;
        self.bytes += growth;
        if growth > 0 && self.bytes > self.bytes_max {
            self.shrink_largest(partial.start);
        }
        growth
    }

    /// Makes room at the cost of the rule that takes the most. Counts are arriving for the time `latest`.
    fn shrink_largest(&mut self, latest: Timestamp) {
        let Some(largest) = self.rules.values_mut().max_by_key(|judged| judged.bytes) else { return };
        let of_others = self.bytes - largest.bytes;
        // The previous window may still be receiving the partials of other nodes.
        largest.revise_upto(largest.plan.number(latest) - 2, self.now);
        largest.make_room(self.bytes_max.saturating_sub(of_others) / 4 * 3);
        self.recount_bytes();
    }

    /// Like [`Windows::add`], for a restricted member. The oldest windows are evicted first, so its current and future
    /// ones get only a quarter of the memory: it could otherwise displace the present counts of all sites.
    pub fn add_restricted(&mut self, partial: &Partial) {
        let author = partial.log.node;
        let charged: usize = self.rules.values().map(|judged| judged.recent_bytes_of(author, self.now)).sum();
        let growth = (charged <= self.bytes_max / 4).then(|| self.add_and_weigh(partial));
        let is_premature = self.is_premature(partial);
        let Some(judged) = self.rules.get_mut(&partial.rule).filter(|_| !is_premature) else { return };
        let number = judged.plan.number(partial.start);
        match growth {
            None => judged.last_refused = judged.last_refused.max(number),
            Some(0) => {}
            Some(bytes) => *judged.charged.entry((author, number)).or_default() += bytes,
        }
    }

    /// Returns the episodes that are new or changed at `now`. `last_seen` gives, for each member, the time up to which
    /// everything it wrote has arrived; for this node that is `now`.
    pub fn judge(&mut self, now: Timestamp, last_seen: &BTreeMap<NodeId, Timestamp>) -> Vec<Episode> {
        self.now = self.now.max(now);
        self.lags.update(last_seen, now);
        let changed = self.rules.values_mut().flat_map(|judged| judged.judge(now, last_seen, &self.lags)).collect();
        self.recount_bytes();
        changed
    }

    /// Returns the latest [`Episode::due`] that the last evaluation can have found, for each rule that needs whole
    /// windows.
    pub fn judged_until(&self) -> impl Iterator<Item = (&str, Timestamp)> {
        let waiting = self.rules.iter().filter(|(_, judged)| !judged.plan.only_grows);
        waiting.map(|(rule, RuleState { plan, complete, .. })| {
            let has_judged = *complete > i64::MIN && *complete >= plan.counted_from;
            (rule.as_str(), if has_judged { plan.end_of_grace(*complete) } else { Timestamp::MIN })
        })
    }

    /// Notes that a rule was inactive until a time, so that it does not mistake the lack of counts for an absence.
    pub fn resume(&mut self, rule: &str, at: Timestamp) {
        if let Some(RuleState { plan, .. }) = self.rules.get_mut(rule).filter(|judged| judged.plan.detects_absence) {
            plan.counted_from = plan.counted_from.max(plan.number(Timestamp(at.0.saturating_sub(1))) + 1);
        }
    }

    /// Delays absences and recoveries until the grace period of their rules has passed after an outage of this node.
    pub fn note_outage(&mut self, outage: Outage) {
        for plan in self.rules.values_mut().map(|judged| &mut judged.plan).filter(|plan| plan.heeds_outages()) {
            // Shippers may not have caught up since the previous one.
            let continued = plan.outage.filter(|earlier| earlier.affects(outage.from, plan.window.grace));
            plan.outage = Some(Outage { from: continued.unwrap_or(outage).from, ..outage });
        }
    }

    /// Takes over the outages that the evaluator of the previous rules knew.
    pub fn inherit_outages(&mut self, previous: &Windows) {
        self.lags.clone_from(&previous.lags);
        for (rule, judged) in self.rules.iter_mut().filter(|(_, judged)| judged.plan.heeds_outages()) {
            judged.plan.outage = previous.rules.get(rule).and_then(|previous| previous.plan.outage);
        }
    }

    /// Returns the state of an episode; `None` if it does not end by itself.
    pub fn lifecycle(&self, episode: &Episode) -> Option<Lifecycle> {
        let judged = self.rules.get(&episode.rule)?;
        let reported = judged.groups.get(&episode.group)?.reported(episode.id, judged.plan.number(episode.from))?;
        reported.lifecycle.as_deref().copied()
    }

    /// Returns since when the rule has held, if an episode is a later part of a long one.
    pub fn held_since(&self, episode: &Episode) -> Option<Timestamp> {
        let RuleState { plan, groups, .. } = self.rules.get(&episode.rule)?;
        let since = groups.get(&episode.group)?.reported(episode.id, plan.number(episode.from))?.held_since;
        (since < episode.from).then_some(since)
    }

    /// Whether a partial is too old to raise an incident here, and needs an evaluator whose clock is set back. More
    /// events cannot cause a shortfall.
    pub fn is_overdue(&self, partial: &Partial) -> bool {
        let Some(RuleState { plan, .. }) = self.rules.get(&partial.rule) else { return false };
        partial.start <= plan.start(plan.reported_from(self.now)) && !plan.window.test.is_shortfall()
    }

    /// Whether an episode that began at `start` is too old to be reported here, or will be within hours.
    pub fn is_bygone(&self, rule: &str, start: Timestamp) -> bool {
        let Some(RuleState { plan, .. }) = self.rules.get(rule) else { return false };
        start <= plan.start(plan.reported_from(self.now) + plan.lasts / 8)
    }

    /// Returns the time from which earlier counts decide on an episode; `None` if only its own do.
    pub fn compared_from(&self, episode: &Episode) -> Option<Timestamp> {
        let plan = &self.rules.get(&episode.rule)?.plan;
        plan.looks_back().then(|| plan.start(plan.number(episode.from) - plan.reach()))
    }

    /// Whether a partial is ignored because its window is too far ahead of this node's clock.
    pub fn is_premature(&self, partial: &Partial) -> bool {
        partial.start.0 > self.now.0.saturating_add(DAY) && self.rules.contains_key(&partial.rule)
    }

    /// Returns the first event of each node on whose counts an episode rests; `None` if they are not held.
    pub fn first_events(&self, episode: &Episode) -> Option<BTreeMap<NodeId, EventId>> {
        let judged = self.rules.get(&episode.rule)?;
        // An absence or a deviation also concerns every node that has had events of the group before.
        let first = if judged.plan.only_grows { judged.plan.number(episode.from) } else { i64::MIN };
        Some(judged.groups.get(&episode.group)?.first_events(first, judged.plan.number(episode.to)))
    }

    /// Returns where and when the events of an episode came in; `None` if they are not held.
    pub fn provenance(&self, episode: &Episode) -> Option<Provenance> {
        let RuleState { plan, groups, .. } = self.rules.get(&episode.rule)?;
        let series = groups.get(&episode.group)?;
        let last = series.reported(episode.id, plan.number(episode.from))?.last;
        // An absence has the events before it as its evidence.
        let last_with_events = series.last_with_events(last).unwrap_or(last);
        let first = plan.number(episode.from).min(last_with_events);
        let seen_until = if plan.only_grows { last } else { plan.number(plan.end_of_grace(last)) };
        let mut provenance = series.arrivals.provenance(first..=last_with_events, seen_until);
        provenance.arrivals = series.arrivals.recent(first..=last_with_events);
        provenance.is_inherited = Some(last_with_events) <= series.inherited_until;
        if matches!(plan.window.test, WindowTest::New(..) | WindowTest::Rarest(..) | WindowTest::Outlier(..)) {
            // Only the events with the unusual values are its evidence.
            provenance.examples.clear();
            provenance.lacks_examples = true;
        }
        Some(provenance)
    }

    /// Returns what was seen and expected, if the episode is about an anomaly or an outlier.
    pub fn observation(&self, episode: &Episode) -> Option<Observation> {
        let judged = self.rules.get(&episode.rule)?;
        let series = judged.groups.get(&episode.group)?;
        let first = judged.plan.number(episode.from);
        let last = series.last_of(first)?;
        match series.unpacked(last + 1) {
            Some(cells) => Replay::of(&cells, &judged.plan)?.observation(first, last),
            None => outlier::observation(series, &judged.plan, first, last),
        }
    }

    /// Returns the rules about anomalies and outliers that cannot judge any group yet.
    pub fn learning(&self) -> impl Iterator<Item = (&str, Learning)> {
        self.rules.iter().filter_map(|(rule, judged)| {
            let complete = judged.plan.complete(self.now);
            Some((rule.as_str(), Learning::of(&judged.plan, judged.groups.values(), &judged.outliers, complete)?))
        })
    }

    /// Returns all current episodes, ordered by rule, group and time.
    pub fn episodes(&self) -> Vec<Episode> {
        let of_rule = |judged: &'_ RuleState| -> Vec<Episode> {
            let floor = judged.plan.reported_from(self.now);
            judged.groups.values().flat_map(|series| series.episodes(&judged.plan, floor)).collect()
        };
        self.rules.values().flat_map(of_rule).collect()
    }
}

impl RuleState {
    fn new(plan: Plan, now: Timestamp) -> RuleState {
        let floor = plan.floor(now);
        let (groups, stale, withdrawn) = Default::default();
        RuleState {
            plan,
            groups,
            stale,
            withdrawn,
            bytes: 0,
            complete: i64::MIN,
            floor,
            cut: (i64::MIN, 0),
            outliers: Outliers::default(),
            charged: BTreeMap::new(),
            last_refused: i64::MIN,
        }
    }

    fn add(&mut self, partial: &Partial, now: Timestamp) {
        let plan = &self.plan;
        let number = plan.number(partial.start);
        // An incident with evidence in the far future would take in all later ones.
        let is_in_window = plan.start(number) == partial.start && plan.number(partial.tally.times.1) <= number;
        if partial.counted != plan.counted {
            self.inherit(partial, now);
        } else if plan.gather.fits(&partial.tally.gathered) && is_in_window {
            self.add_to_window(number, partial);
        }
    }

    /// Takes from the count of another version that its group exists, so that an edit forgets no expected sender.
    fn inherit(&mut self, partial: &Partial, now: Timestamp) {
        let test = &self.plan.window.test;
        let is_ahead = partial.tally.times.1.0 > now.0.saturating_add(DAY);
        if !matches!(test, WindowTest::Figure(..)) || !test.is_shortfall() || is_ahead {
            return;
        }
        let number = self.plan.number(partial.tally.times.1);
        let mut sighting = Partial { timeline: Timeline::default(), ..partial.clone() };
        sighting.tally.gathered = self.plan.gather.nothing();
        if let Some(series) = self.add_to_window(number, &sighting) {
            series.inherit(number);
        }
    }

    /// Returns the series of the partial, unless there is no room for it.
    fn add_to_window(&mut self, number: i64, partial: &Partial) -> Option<&mut Series> {
        if number < self.floor || self.is_cut(number, &partial.group) {
            return None;
        }
        let series = self.groups.entry(partial.group).or_insert_with(|| {
            let series = Series::new(&self.plan);
            self.bytes += series.own_weight();
            series
        });
        if let Some(bytes) = series.add(number, partial) {
            self.bytes += bytes;
            self.stale.insert(partial.group);
            self.outliers.note_change(number);
        }
        Some(series)
    }

    /// Returns the bytes that a restricted member has added to the current and future windows.
    fn recent_bytes_of(&self, author: NodeId, now: Timestamp) -> usize {
        self.charged.range((author, self.plan.complete(now))..=(author, i64::MAX)).map(|(_, bytes)| bytes).sum()
    }

    fn judge(&mut self, now: Timestamp, last_seen: &BTreeMap<NodeId, Timestamp>, lags: &Lags) -> Vec<Episode> {
        let Plan { window: Window { timing, grace, .. }, outage, .. } = self.plan;
        let before_backlogs = timing.and_then(|_| lags.before_backlogs(last_seen, outage, now, grace));
        let heard = before_backlogs.map_or(Heard::Everything(last_seen), Heard::BeforeBacklogs);
        let complete = self.plan.complete(now);
        let is_over = complete > self.complete;
        self.complete = complete.max(self.complete);
        if is_over {
            self.floor = self.floor.max(self.plan.floor(now));
            self.forget(self.plan.judged_from(now));
        }
        let judged_from = self.plan.judged_from(now);
        let reported_from = self.plan.reported_from(now);
        let is_compared = self.outliers.compare(&self.plan, &mut self.groups, judged_from..=self.complete);
        let mut changed = std::mem::take(&mut self.withdrawn);
        for (group, series) in &mut self.groups {
            let visits = is_compared || self.stale.contains(group) || (is_over && !self.plan.only_grows);
            let before = if visits { series.own_weight() } else { 0 };
            if visits {
                series.unpack(self.complete);
            }
            if visits && let Some(first) = series.judge(&self.plan, self.complete, judged_from, i64::MAX) {
                let bounds = Bounds { changed: first, floor: reported_from, kept: self.floor.max(judged_from) };
                changed.extend(series.revise(&self.plan, group, &bounds));
                self.bytes = (self.bytes + series.own_weight()).saturating_sub(before);
            }
            series.repack();
            let may_end = match self.plan.window.timing {
                Some(_) => visits || is_over || series.is_unknown(),
                None => visits && self.plan.window.test.is_shortfall(),
            };
            if may_end {
                let kept = self.floor.max(judged_from);
                series.note_endings(&self.plan, kept, self.complete, &heard);
            }
            if visits || may_end || !self.plan.only_grows {
                changed.extend(series.take_changed(&self.plan, reported_from, last_seen));
            }
        }
        self.stale.clear();
        changed
    }

    /// Evaluates windows before any are evicted, so that a node that reads the log at startup finds the same beginning
    /// of an episode as one that kept running. The next [`RuleState::judge`] reports the changes.
    fn revise_upto(&mut self, upto: i64, now: Timestamp) {
        let complete = self.plan.complete(now);
        let judged_from = self.plan.judged_from(now);
        let floor = self.plan.reported_from(now);
        for (group, series) in &mut self.groups {
            series.unpack(complete);
            if let Some(changed) = series.judge(&self.plan, complete, judged_from, upto) {
                let bounds = Bounds { changed, floor, kept: self.floor.max(judged_from) };
                self.withdrawn.extend(series.revise(&self.plan, group, &bounds));
            }
            series.repack();
        }
    }

    /// Evicts the windows before the floor, on which no result depends any more, and the rule's results before
    /// `held_from`.
    fn forget(&mut self, held_from: i64) {
        let held_from = held_from.max(self.floor);
        self.charged.retain(|(_, number), _| *number >= self.floor);
        for series in self.groups.values_mut() {
            self.bytes = self.bytes.saturating_sub(series.forget(self.floor, held_from));
        }
        self.retain(|_, series| series.windows().next().is_some());
    }

    /// Evicts the oldest windows until the rest fits into `room` bytes. If the newest alone is too large, repeatedly
    /// drops half of the groups.
    fn make_room(&mut self, room: usize) {
        loop {
            let windows = self.windows();
            let mut left = room;
            self.bytes = windows.values().map(|(bytes, _)| bytes).sum();
            let too_much = windows.iter().rev().find(|(_, (bytes, _))| {
                let fits = *bytes <= left;
                left -= if fits { *bytes } else { 0 };
                !fits
            });
            match too_much {
                // A node whose clock is ahead starts the next window early.
                Some((number, (_, groups))) if left > room / 8 * 7 && *groups >= GROUPS_MIN => self.halve(*number),
                Some((number, _)) => {
                    let newest = windows.last_key_value().map_or(*number, |(newest, _)| *newest);
                    self.floor = self.floor.max(newest.min(number + 1));
                    return self.forget(self.floor);
                }
                None => return,
            }
        }
    }

    /// Returns the bytes and group count of each window. A group's own overhead is charged to its last window.
    fn windows(&self) -> BTreeMap<i64, (usize, usize)> {
        let mut windows: BTreeMap<i64, (usize, usize)> = BTreeMap::new();
        for series in self.groups.values() {
            let mut of_series = series.windows().peekable();
            while let Some((number, weight)) = of_series.next() {
                let own = if of_series.peek().is_none() { series.own_weight() } else { 0 };
                let (bytes, groups) = windows.entry(number).or_default();
                *bytes += weight + own;
                *groups += 1;
            }
        }
        windows
    }

    /// Drops half of the groups, each with all its windows: a group with missing data would look quiet.
    fn halve(&mut self, number: i64) {
        let zeros = if number == self.cut.0 { self.cut.1 + 1 } else { 1 };
        self.cut = (number, zeros);
        self.retain(|group, _| zeros_of(group) >= zeros);
    }

    fn is_cut(&self, number: i64, group: &GroupKey) -> bool {
        number <= self.cut.0 && zeros_of(group) < self.cut.1
    }

    fn retain(&mut self, stays: impl Fn(&GroupKey, &Series) -> bool) {
        self.groups.retain(|group, series| {
            let stays = stays(group, series);
            if !stays {
                self.bytes = self.bytes.saturating_sub(series.weight());
            }
            stays
        });
    }
}

/// Returns the leading zero bits of a key. Each further zero halves the number of groups.
fn zeros_of(group: &GroupKey) -> u32 {
    u128::from_be_bytes(group.0).leading_zeros()
}
