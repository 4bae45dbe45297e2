//! Remembers for one group which hosts have sent its latest events, and in which windows events came late.
//!
//! This is kept beside the windows, so that a rule over many hosts does not hold all of them for every window.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use vigil_lifecycle::Arrival;
use vigil_model::{GroupKey, Timestamp};

use super::Partial;
use super::tally::tree;
use crate::limits::EXAMPLES_MAX;
use crate::{Example, Provenance};

/// Seconds within which an event counts as punctual. No rule has a shorter grace period.
const PUNCTUAL_S: u32 = 15;
/// The last windows of an episode that say how late its events come. An agent may send several windows at once.
const RECENT_WINDOWS: i64 = 16;
/// The arrival of events that are no news. They must still be listed, because no arrival at all means "unknown".
const LONG_AGO: Timestamp = Timestamp::MIN;

#[derive(Clone, Debug, Default)]
pub(super) struct Arrivals {
    /// One for each host and node.
    senders: Vec<Sender>,
    /// For each window with events that were not punctual.
    late: BTreeMap<i64, Arrival>,
    /// The last window with punctual events, and when the last of those came in.
    last_punctual: Option<(i64, Timestamp)>,
    /// The last window that a member of release 0.2 has counted. It names neither hosts nor delays.
    last_undescribed: Option<i64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Sender {
    /// The last window with its events.
    last: i64,
    /// An event of that window.
    example: Example,
    /// Bit `n` is set if it has events in the window `last - n`.
    windows: u64,
}

impl Sender {
    fn joined(self, other: Sender) -> Sender {
        let (earlier, later) = (self.min(other), self.max(other));
        let distance = u32::try_from(later.last.abs_diff(earlier.last)).unwrap_or(u32::MAX);
        Sender { windows: later.windows | earlier.windows.unbounded_shl(distance), ..later }
    }

    fn has_events_in(&self, windows: &RangeInclusive<i64>) -> bool {
        (0..u64::BITS).any(|back| self.windows >> back & 1 == 1 && windows.contains(&(self.last - i64::from(back))))
    }
}

impl Arrivals {
    pub(super) fn add(&mut self, number: i64, partial: &Partial) {
        match partial.arrival {
            None => self.last_undescribed = self.last_undescribed.max(Some(number)),
            Some(arrival) if arrival.delay_s <= PUNCTUAL_S => {
                self.last_punctual = self.last_punctual.max(Some((number, arrival.by)));
            }
            Some(arrival) => {
                let known = self.late.entry(number).or_insert(arrival);
                *known = known.joined(arrival);
            }
        }
        partial.examples.iter().for_each(|example| self.add_example(number, *example));
    }

    fn add_example(&mut self, number: i64, example: Example) {
        let key = |sender: &Sender| (sender.example.host, sender.example.event.log.node);
        let sender = Sender { last: number, example, windows: 1 };
        match self.senders.binary_search_by_key(&key(&sender), key) {
            Ok(at) => self.senders[at] = self.senders[at].joined(sender),
            Err(at) => {
                self.senders.reserve_exact(1);
                self.senders.insert(at, sender);
            }
        }
        if self.senders.len() > EXAMPLES_MAX + 1
            && let Some(oldest) = self.senders.iter().min().copied()
        {
            self.senders.retain(|known| *known != oldest);
        }
    }

    /// Describes the events of these windows. Those up to the window `seen_until` may have arrived before the rule
    /// could be evaluated, and have then replaced the examples of their hosts.
    pub(super) fn provenance(&self, windows: RangeInclusive<i64>, seen_until: i64) -> Provenance {
        let (first, last) = windows.into_inner();
        let is_undescribed = self.last_undescribed >= Some(first);
        let current = self.senders.iter().filter(|sender| (first..=seen_until).contains(&sender.last));
        let later = || self.senders.iter().filter(|sender| sender.last > seen_until);
        let names_host = |sender: &&Sender| sender.example.host != GroupKey::default();
        let of_its_hosts = later().filter(names_host).filter(|sender| sender.has_events_in(&(first..=last)));
        Provenance {
            examples: current.map(|sender| sender.example).collect(),
            later_examples: of_its_hosts.map(|sender| sender.example).collect(),
            lacks_examples: is_undescribed || later().next().is_some(),
            ..Provenance::default()
        }
    }

    /// Returns how the events of the last of these windows came in.
    pub(super) fn recent(&self, windows: RangeInclusive<i64>) -> Vec<Arrival> {
        let (first, last) = windows.into_inner();
        if self.last_undescribed >= Some(last) {
            return Vec::new();
        }
        // If a later window has events, the punctual ones of these are no news.
        let by = self.last_punctual.filter(|(number, _)| *number <= last).map_or(LONG_AGO, |(_, by)| by);
        let late = self.late.range(first.max(last.saturating_sub(RECENT_WINDOWS))..=last);
        late.map(|(_, arrival)| *arrival).chain([Arrival { by, delay_s: 0 }]).collect()
    }

    /// Evicts what concerns the windows before `number`.
    pub(super) fn forget(&mut self, number: i64) {
        self.late = self.late.split_off(&number);
        self.senders.retain(|sender| sender.last >= number);
    }

    /// Returns its approximate heap size in bytes.
    pub(super) fn weight(&self) -> usize {
        size_of_val(&self.senders[..]) + tree(self.late.len(), size_of::<(i64, Arrival)>())
    }
}
