//! Chooses what to merge. Six segments of about the same number of hours become one, so that a sample is written four
//! more times in its first two months.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use vigil_model::LogNumber;

use crate::index::{Index, Numbering, NumberingId, Segment};
use crate::limits::DAY_MS;

const INPUTS: usize = 6;
/// Segments with `INPUTS` to the power of this many members stay as they are.
const LEVELS: u32 = 4;
/// A rewrite that frees space may be this many times as large as other merges.
const SHRINKING_FACTOR: u64 = 12;
/// A numbering that covers more time has imported history, and is worth merging by itself.
const HISTORY_MS: u64 = 2 * DAY_MS.unsigned_abs();

/// Where a numbering lies in its log.
pub struct NumberingBlocks {
    pub log: LogNumber,
    /// From its start to the last block that the index has of it.
    pub seqs: Range<u64>,
    /// Where the next known numbering begins.
    pub next: Option<u64>,
}

pub struct MergePolicy<'a> {
    /// Tells whether this node has all blocks that a numbering will ever have.
    pub is_finished: &'a dyn Fn(&NumberingBlocks) -> bool,
    /// The size of the inputs of one merge.
    pub bytes_max: u64,
    /// Whether merged segments also get their samples by the hour.
    pub has_hours: bool,
}

/// The segments that become one.
pub struct Merge {
    pub(super) inputs: BTreeMap<NumberingId, Vec<Arc<Segment>>>,
    pub(super) has_hours: bool,
}

impl Merge {
    fn of(inputs: &[Input<'_>], has_hours: bool) -> Merge {
        Merge { inputs: inputs.iter().map(|input| (input.id, input.numbering.segments.clone())).collect(), has_hours }
    }

    pub fn segments(&self) -> impl Iterator<Item = &Arc<Segment>> {
        self.inputs.values().flatten()
    }
}

#[derive(Clone, Copy)]
struct Input<'a> {
    id: NumberingId,
    numbering: &'a Numbering,
}

impl Input<'_> {
    /// The descriptions are the last page.
    fn bytes(&self) -> u64 {
        self.numbering.segments.iter().map(|segment| segment.layout.descriptions.offset).sum()
    }

    /// Returns the numbers of its live and its lost members.
    fn members(&self) -> (usize, usize) {
        self.numbering.merged().map_or((1, 0), |merged| (merged.live_members().count(), merged.lost_count()))
    }

    fn needs_rewriting(&self, has_hours: bool) -> bool {
        let Some(merged) = self.numbering.merged() else {
            let times = self.numbering.sample_times();
            return times.first < times.last && times.last.abs_diff(times.first) > HISTORY_MS;
        };
        let (live, lost) = self.members();
        if has_hours { lost > 0 || merged.hours.is_none() } else { 4 * lost > live }
    }
}

impl Index {
    /// Returns a merge that is due.
    pub fn next_merge(&self, policy: &MergePolicy<'_>) -> Option<Merge> {
        // Raw and downsampled numberings expire at different times, so they stay apart.
        let mut groups: BTreeMap<(u32, u32, bool), Vec<Input<'_>>> = BTreeMap::new();
        for input in self.inputs().filter(|input| input.members().0 > 0) {
            let is_ready = || input.id.is_merged() || self.is_ready(input, policy);
            let (live, lost) = input.members();
            let bytes_max = policy.bytes_max.saturating_mul(if lost > 0 { SHRINKING_FACTOR } else { 1 });
            if input.bytes() > bytes_max || !is_ready() {
                continue;
            }
            if input.needs_rewriting(policy.has_hours) {
                return Some(Merge::of(&[input], policy.has_hours));
            }
            let level = live.ilog(INPUTS);
            // A segment that has begun to expire will soon be gone.
            if level < LEVELS && lost == 0 && input.bytes() <= policy.bytes_max / INPUTS as u64 {
                let group = groups.entry((level, input.id.log, input.numbering.is_downsampled())).or_default();
                group.push(input);
                if level == 0 && group.len() == INPUTS {
                    return Some(Merge::of(group, policy.has_hours));
                }
            }
        }
        let mut group = groups.into_values().find(|group| group.len() >= INPUTS)?;
        group.sort_by_key(|input| input.numbering.summaries().map(|summary| summary.seqs.start).min());
        Some(Merge::of(&group[..INPUTS], policy.has_hours))
    }

    /// Returns the merges that remove all lost members from the files.
    pub fn purges(&self) -> Vec<Merge> {
        let with_losses = self.inputs().filter(|input| matches!(input.members(), (1.., 1..)));
        let has_hours = |input: Input<'_>| input.numbering.merged().is_some_and(|merged| merged.hours.is_some());
        with_losses.map(|input| Merge::of(&[input], has_hours(input))).collect()
    }

    fn inputs(&self) -> impl Iterator<Item = Input<'_>> {
        self.numberings.iter().map(|(id, numbering)| Input { id: *id, numbering })
    }

    fn is_ready(&self, Input { id, numbering }: Input<'_>, policy: &MergePolicy<'_>) -> bool {
        if numbering.head.is_some() || self.is_replaying(id) {
            return false;
        }
        let end = numbering.summaries().map(|summary| summary.seqs.end).fold(0, u64::max);
        let later = self.numberings.range(id..).skip(1).map(|(next, _)| next);
        let next = later.take(1).find(|next| next.log == id.log && !next.is_merged()).map(|next| next.first_seq);
        (policy.is_finished)(&NumberingBlocks { log: id.log(), seqs: id.first_seq..end, next })
    }
}
