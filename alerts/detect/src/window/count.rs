//! Counts a node's own events for window rules, exactly once even across crashes.
//!
//! After a restart, a node continues with the log of its previous process. It replays blocks from the stored cursor,
//! skips what its partials already cover, and starts new partials after them. Groups that were evicted because there
//! were too many are handled the same way.
//!
//! Counts are shared when a group's count has doubled, and after ten seconds (a minute for windows of 30 minutes or
//! more). A sum that includes negative numbers can fall again, so its incident may be withdrawn.

use std::collections::{BTreeMap, BTreeSet};

use vigil_lifecycle::Arrival;
use vigil_model::limits::CLOCK_AHEAD_MAX_MS;
use vigil_model::{EventId, GroupKey, LogId, Timestamp};
use vigil_query::Fields;

use super::gather::{Gather, group_of};
use super::tally::{Tally, TimedEvent};
use super::{MILLISECOND, Partial, Timeline, WRITE_WITHIN};
use crate::Example;
use crate::finding::host;
use crate::limits::{EXAMPLES_MAX, WINDOW_COUNTERS_MAX};
use crate::provenance::delay_s;
use crate::rule::{Rule, RuleKind, Window, WindowTest};

/// Counts the events of one of this node's logs for all window rules.
///
/// Feed whole blocks in order: each event for every rule that matched it ([`Counts::count`]), then the block itself
/// ([`Counts::pass`]). Partials taken between two blocks are written as records. Once they are durable, the value of
/// [`Counts::settled`] from right after taking them may be persisted; a new process resumes from there
/// ([`Counts::resume`]).
#[derive(Clone, Debug)]
pub struct Counts {
    log: LogId,
    rules: BTreeMap<String, Counted>,
    counters: BTreeMap<Key, Counter>,
    /// For each key, the block up to which an earlier process counted.
    known: BTreeMap<Key, u64>,
    /// The first block not fed yet.
    next: u64,
}

#[derive(Clone, Debug)]
struct Counted {
    /// Identifies the rule in counter keys.
    number: usize,
    counted: [u8; 8],
    window: Window,
    only_grows: bool,
    is_per_host: bool,
    gather: Gather,
}

/// Ordered by window start, so that the oldest counters are evicted first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    start: Timestamp,
    rule: usize,
    group: GroupKey,
}

#[derive(Clone, Debug)]
struct Counter {
    from: u64,
    tally: Tally,
    timeline: Timeline,
    /// The block of the first event not yet reported in a partial.
    unreported: Option<u64>,
    /// When the counter was last reported, or created.
    reported_at: Timestamp,
    /// Number of events reported.
    reported_count: u64,
    /// Whether the reported events alone decide the window.
    reported_decides: bool,
    arrival: Arrival,
    /// The hosts of its events, unless the rule keeps hosts apart.
    hosts: BTreeSet<GroupKey>,
    /// The examples of the hosts that no partial has named yet.
    new_examples: Vec<Example>,
    last_example: Example,
}

impl Counts {
    /// Starts counting a log at block `next`. Ignores rules that are not window rules.
    pub fn new(log: LogId, next: u64, rules: &[Rule]) -> Counts {
        let counted = |(number, rule): (usize, &Rule)| Some((rule.id.clone(), Counted::of(rule, number)?));
        let rules = rules.iter().enumerate().filter_map(counted).collect();
        Counts { log, rules, counters: BTreeMap::new(), known: BTreeMap::new(), next }
    }

    /// Resumes where an earlier process of this node stopped. `next` is the last persisted [`Counts::settled`], and
    /// `partials` are all that the node wrote since. Events that they cover are not counted again.
    pub fn resume<'p>(
        log: LogId,
        next: u64,
        rules: &[Rule],
        partials: impl IntoIterator<Item = &'p Partial>,
    ) -> Counts {
        let mut counts = Counts::new(log, next, rules);
        for partial in partials {
            let rule = counts.rules.get(&partial.rule).filter(|rule| rule.counted == partial.counted);
            if let Some(rule) = rule
                && partial.log == log
            {
                let key = Key { start: partial.start, rule: rule.number, group: partial.group };
                let known = counts.known.entry(key).or_default();
                *known = partial.upto.max(*known);
            }
        }
        counts
    }

    /// Has its partials pass for those of another version of their rules, from which only the groups are taken.
    pub fn mark_as_sightings(&mut self) {
        self.rules.values_mut().for_each(|rule| rule.counted = rule.counted.map(|byte| !byte));
    }

    /// Counts one event for a rule whose source and filter it matches. `event` resolves the field names that rules use.
    /// `received` is when this node accepted it (its block's time); it replaces an event time more than ten minutes
    /// ahead.
    pub fn count<F: Fields>(&mut self, rule: &str, event: &F, id: EventId, received: Timestamp) {
        assert!(id.log == self.log, "a node counts the events of one log at a time");
        let Some(Counted { number, window, gather, is_per_host, .. }) = self.rules.get(rule) else { return };
        let latest = received.plus_millis(CLOCK_AHEAD_MAX_MS as i64);
        let time = event.event_time().filter(|time| *time <= latest).unwrap_or(received);
        let timed_event = TimedEvent { time, event: id };
        let key = Key { start: window.start_of(time), rule: *number, group: group_of(&window.group_by, event) };
        let seq = id.seq;
        self.next = self.next.max(seq + 1);
        if self.known.get(&key).is_some_and(|known| seq < *known) {
            return;
        }
        let example = Example { host: if *is_per_host { GroupKey::default() } else { host(event) }, event: id };
        let arrival = Arrival { by: received, delay_s: delay_s(time, received) };
        let counter = self.counters.entry(key).or_insert_with(|| Counter {
            from: seq,
            tally: Tally::new(timed_event.time, gather.nothing()),
            timeline: Timeline::default(),
            unreported: None,
            reported_at: received,
            reported_count: 0,
            reported_decides: false,
            arrival,
            hosts: BTreeSet::new(),
            new_examples: Vec::new(),
            last_example: example,
        });
        counter.arrival = counter.arrival.joined(arrival);
        counter.last_example = example;
        if !is_per_host && counter.hosts.len() <= EXAMPLES_MAX && counter.hosts.insert(example.host) {
            counter.new_examples.push(example);
        }
        counter.unreported.get_or_insert(seq);
        counter.tally.add(timed_event);
        gather.take(event, timed_event, &mut counter.tally.gathered);
        if window.sliding
            && let Some(contribution) = window.test.contribution(event)
        {
            // The longest window, a week, fits.
            let offset = (time.0.rem_euclid(window.span) / MILLISECOND) as u32;
            counter.timeline.add(offset, contribution);
        }
    }

    /// Marks block `seq` as fed, whether or not any rule matched in it.
    pub fn pass(&mut self, seq: u64) {
        self.next = self.next.max(seq + 1);
    }

    /// Returns the partials of changed groups that are due to be written. Call between blocks, about once a second.
    ///
    /// For a monotonic rule, a counter is reported at once when its count has doubled or alone satisfies the rule, and
    /// otherwise every ten seconds (every minute for windows of half an hour or more). Other rules are reported when
    /// the window ends, and every ten minutes before that, so that little is recounted after a crash. A count that
    /// ends an absence is reported at once.
    pub fn take(&mut self, now: Timestamp) -> Vec<Partial> {
        let too_many = self.counters.len().saturating_sub(WINDOW_COUNTERS_MAX);
        let next = self.next;
        let log = self.log;
        let rules: BTreeMap<usize, (&String, &Counted)> =
            self.rules.iter().map(|(id, rule)| (rule.number, (id, rule))).collect();
        let mut partials = Vec::new();
        let mut nth = 0;
        self.counters.retain(|key, counter| {
            let (id, rule) = rules[&key.rule];
            let is_over = key.start.0.saturating_add(rule.window.span).saturating_add(WRITE_WITHIN) < now.0;
            let goes = is_over || nth < too_many;
            nth += 1;
            if counter.unreported.is_some() && (goes || counter.is_due(rule, key.start, now)) {
                partials.push(counter.report(id, rule, key, log, next));
                counter.reported_at = now;
            }
            !goes
        });
        partials
    }

    /// Returns all unreported partials, to be written before the process exits or a new log starts.
    pub fn finish(&mut self) -> Vec<Partial> {
        self.take(Timestamp::MAX)
    }

    /// Returns the block before which every event is covered by a taken partial.
    pub fn settled(&self) -> u64 {
        self.counters.values().filter_map(|counter| counter.unreported).min().unwrap_or(self.next)
    }
}

impl Counter {
    fn is_due(&self, rule: &Counted, start: Timestamp, now: Timestamp) -> bool {
        let end = start.0.saturating_add(rule.window.span);
        let wait = match rule.only_grows {
            true => (rule.window.span / 30).clamp(WRITE_WITHIN, 6 * WRITE_WITHIN),
            false if now.0 < end => 60 * WRITE_WITHIN,
            false if self.reported_at.0 < end => 0,
            false => WRITE_WITHIN,
        };
        // Small counts on several nodes must be combined soon.
        let has_doubled = rule.only_grows && self.tally.count >= 2 * self.reported_count;
        has_doubled
            || now.0.saturating_sub(self.reported_at.0) >= wait
            || (!self.reported_decides && self.decides_alone(rule))
    }

    fn decides_alone(&self, rule: &Counted) -> bool {
        let WindowTest::Figure(figure, condition) = &rule.window.test else { return false };
        if rule.only_grows {
            figure.of(Some(&self.tally)).is_some_and(|number| condition.holds(number))
        } else {
            rule.window.test.is_refuted_by(&self.tally)
        }
    }

    fn report(&mut self, id: &str, rule: &Counted, key: &Key, log: LogId, upto: u64) -> Partial {
        self.unreported = None;
        self.reported_count = self.tally.count;
        self.reported_decides = self.decides_alone(rule);
        let mut examples = std::mem::take(&mut self.new_examples);
        examples.retain(|example| example.host != self.last_example.host);
        examples.push(self.last_example);
        Partial {
            rule: id.to_owned(),
            counted: rule.counted,
            group: key.group,
            start: key.start,
            log,
            from: self.from,
            upto,
            tally: self.tally.clone(),
            timeline: self.timeline.clone(),
            arrival: Some(self.arrival),
            examples,
        }
    }
}

impl Counted {
    fn of(rule: &Rule, number: usize) -> Option<Counted> {
        let RuleKind::Window(window) = &rule.kind else { return None };
        Some(Counted {
            number,
            counted: window.counted(),
            gather: Gather::of(&window.test),
            only_grows: window.test.only_grows(),
            is_per_host: rule.is_per_host(),
            window: window.clone(),
        })
    }
}

impl Window {
    /// Returns the start of the window that contains `time`.
    pub(super) fn start_of(&self, time: Timestamp) -> Timestamp {
        Timestamp(time.0.div_euclid(self.span).saturating_mul(self.span))
    }
}
