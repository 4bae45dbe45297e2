//! A set of blocks of several logs: the unit in which work is given to a holder.

use std::collections::BTreeMap;
use std::ops::Range;

use serde::{Deserialize, Serialize};
use vigil_model::LogId;
use vigil_model::ranges::{self, Ranges};

/// Ranges of seqs by log. No log has an empty list. The class is known from the context.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "BTreeMap<LogId, Ranges>")]
pub(crate) struct Share(BTreeMap<LogId, Ranges>);

impl Share {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&LogId, &[Range<u64>])> {
        self.0.iter().map(|(log, seqs)| (log, seqs.as_slice()))
    }

    /// Iterates over single blocks.
    pub(crate) fn blocks(&self) -> impl Iterator<Item = (LogId, u64)> {
        self.iter().flat_map(|(log, seqs)| seqs.iter().cloned().flatten().map(|seq| (*log, seq)))
    }

    /// Returns the number of blocks.
    pub(crate) fn count(&self) -> u64 {
        self.0.values().map(|seqs| ranges::count(seqs)).fold(0, u64::saturating_add)
    }

    /// Returns the seqs of one log.
    pub(crate) fn of(&self, log: &LogId) -> &[Range<u64>] {
        self.0.get(log).map_or(&[], Vec::as_slice)
    }

    pub(crate) fn contains(&self, log: &LogId, seq: u64) -> bool {
        ranges::containing(self.of(log), seq).is_some()
    }

    /// Adds ranges, which may be in any order.
    pub(crate) fn add(&mut self, log: LogId, seqs: &[Range<u64>]) {
        let all = ranges::union(self.of(&log), seqs);
        if !all.is_empty() {
            self.0.insert(log, all);
        }
    }

    pub(crate) fn add_all(&mut self, other: &Share) {
        other.iter().for_each(|(log, seqs)| self.add(*log, seqs));
    }

    /// Like [`Share::without`], in a time that depends only on `other`.
    pub(crate) fn remove_all(&mut self, other: &Share) {
        for (log, seqs) in other.iter() {
            let left = ranges::subtract(&self.0.remove(log).unwrap_or_default(), seqs);
            self.add(*log, &left);
        }
    }

    pub(crate) fn without(&self, other: &Share) -> Share {
        self.iter().map(|(log, seqs)| (*log, ranges::subtract(seqs, other.of(log)))).collect()
    }

    /// Returns the blocks that are in both.
    pub(crate) fn common(&self, other: &Share) -> Share {
        self.without(&self.without(other))
    }

    /// Returns the blocks within the bounds of their log.
    pub(crate) fn clipped(&self, bounds: impl Fn(&LogId) -> Range<u64>) -> Share {
        self.iter().map(|(log, seqs)| (*log, ranges::clip(seqs, bounds(log)))).collect()
    }
}

impl From<BTreeMap<LogId, Ranges>> for Share {
    fn from(mut logs: BTreeMap<LogId, Ranges>) -> Share {
        logs.values_mut().for_each(|seqs| *seqs = ranges::normalise(std::mem::take(seqs)));
        logs.retain(|_, seqs| !seqs.is_empty());
        Share(logs)
    }
}

impl FromIterator<(LogId, Ranges)> for Share {
    fn from_iter<I: IntoIterator<Item = (LogId, Ranges)>>(parts: I) -> Share {
        let mut logs: BTreeMap<LogId, Ranges> = BTreeMap::new();
        for (log, seqs) in parts {
            logs.entry(log).or_default().extend(seqs);
        }
        logs.into()
    }
}

impl FromIterator<(LogId, Range<u64>)> for Share {
    fn from_iter<I: IntoIterator<Item = (LogId, Range<u64>)>>(parts: I) -> Share {
        parts.into_iter().map(|(log, seqs)| (log, vec![seqs])).collect()
    }
}

impl FromIterator<(LogId, u64)> for Share {
    fn from_iter<I: IntoIterator<Item = (LogId, u64)>>(blocks: I) -> Share {
        blocks.into_iter().map(|(log, seq)| (log, seq..seq.saturating_add(1))).collect()
    }
}
