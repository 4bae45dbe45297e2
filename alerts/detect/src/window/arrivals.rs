//! Remembers for one group which hosts have sent its latest events, and in which windows events came late.
//!
//! This is kept beside the windows, so that a rule over many hosts does not hold all of them for every window.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::Duration;

use super::Partial;
use super::tally::tree;
use crate::limits::EXAMPLES_MAX;
use crate::{Example, Provenance};

/// Seconds within which an event counts as punctual. No rule has a shorter grace period.
const PUNCTUAL_S: u32 = 15;
/// The last windows of an episode that say how late its events come. An agent may send several windows at once.
const RECENT_WINDOWS: i64 = 16;

#[derive(Clone, Debug, Default)]
pub(super) struct Arrivals {
    /// The latest example of each host and node, with its window.
    examples: Vec<(i64, Example)>,
    /// The greatest delay in seconds, for each window with events that were not punctual.
    delays: BTreeMap<i64, u32>,
    /// The last window that a member of release 0.2 has counted. It names neither hosts nor delays.
    last_undescribed: Option<i64>,
}

impl Arrivals {
    pub(super) fn add(&mut self, number: i64, partial: &Partial) {
        match partial.delay_s {
            None => self.last_undescribed = self.last_undescribed.max(Some(number)),
            Some(delay_s) if delay_s <= PUNCTUAL_S => {}
            Some(delay_s) => {
                let worst = self.delays.entry(number).or_default();
                *worst = delay_s.max(*worst);
            }
        }
        partial.examples.iter().for_each(|example| self.add_example(number, *example));
    }

    fn add_example(&mut self, number: i64, example: Example) {
        let sender = |example: &Example| (example.host, example.event.log.node);
        match self.examples.binary_search_by_key(&sender(&example), |(_, known)| sender(known)) {
            Ok(at) => self.examples[at] = self.examples[at].max((number, example)),
            Err(at) => {
                self.examples.reserve_exact(1);
                self.examples.insert(at, (number, example));
            }
        }
        if self.examples.len() > EXAMPLES_MAX + 1
            && let Some(oldest) = self.examples.iter().min().copied()
        {
            self.examples.retain(|known| *known != oldest);
        }
    }

    /// Describes the events of these windows. Those up to the window `seen_until` may have arrived before the rule
    /// could be evaluated, and have then replaced the examples of their hosts.
    pub(super) fn provenance(&self, windows: RangeInclusive<i64>, seen_until: i64) -> Provenance {
        let (first, last) = windows.into_inner();
        let is_undescribed = self.last_undescribed >= Some(first);
        let examples = self.examples.iter().filter(|(number, _)| (first..=seen_until).contains(number));
        let has_later_examples = self.examples.iter().any(|(number, _)| *number > seen_until);
        let recent = first.max(last.saturating_sub(RECENT_WINDOWS))..=last;
        let delay_s = self.delays.range(recent).map(|(_, delay_s)| *delay_s).max().unwrap_or(0);
        Provenance {
            examples: examples.map(|(_, example)| *example).collect(),
            lacks_examples: is_undescribed || has_later_examples,
            delay: (self.last_undescribed < Some(last)).then(|| Duration::from_secs(delay_s.into())),
            is_inherited: false,
        }
    }

    /// Evicts what concerns the windows before `number`.
    pub(super) fn forget(&mut self, number: i64) {
        self.delays = self.delays.split_off(&number);
        self.examples.retain(|(last, _)| *last >= number);
    }

    /// Returns its approximate heap size in bytes.
    pub(super) fn weight(&self) -> usize {
        size_of_val(&self.examples[..]) + tree(self.delays.len(), size_of::<(i64, u32)>())
    }
}
