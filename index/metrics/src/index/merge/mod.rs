//! Merges the finished numberings of a log, so that a query of months reads a few segments.
//!
//! A merged segment has each series once, and stands in the index like a numbering of its own. It remembers from which
//! numbering, its *member*, each chunk and definition comes. When a member loses records, queries ignore that member,
//! and only its blocks are read again.

mod label_table;
mod plan;
mod write;

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, OnceLock};

use serde::{Deserialize, Serialize};
use vigil_model::Reader;
use vigil_model::ranges::{self, Ranges};

pub(super) use self::label_table::each_label;
pub use self::plan::{Merge, MergePolicy, NumberingBlocks};
pub use self::write::MergeError;
use super::summary::TimeSpan;
use super::{Extent, Index, NumberingId, Segment, add_replays};

/// Set in the id of a merged segment. No log has that many blocks.
const MERGED: u64 = 1 << 63;

/// What only a merged segment has.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct MergedLayout {
    /// By ascending seq.
    members: Vec<Member>,
    pub(super) labels: Extent,
    /// The directory of its samples, downsampled to hours.
    hours: Option<Extent>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Member {
    pub(super) first_seq: u64,
    pub(super) seqs: Range<u64>,
    pub(super) sample_times: TimeSpan,
    rows: u64,
    /// Whether it no longer counts.
    is_lost: bool,
}

impl MergedLayout {
    pub(super) fn live_members(&self) -> impl Iterator<Item = &Member> {
        self.members.iter().filter(|member| !member.is_lost)
    }

    fn lost_count(&self) -> usize {
        self.members.len() - self.live_members().count()
    }

    /// Returns the members that count and have samples within `times`.
    pub(super) fn members_within(&self, times: TimeSpan) -> MemberFilter {
        self.members_where(|member| member.sample_times.overlaps(times))
    }

    pub(super) fn members_where(&self, is_wanted: impl Fn(&Member) -> bool) -> MemberFilter {
        let wanted = (0..).zip(&self.members).filter(|(_, member)| !member.is_lost && is_wanted(member));
        let positions = ranges::normalise(wanted.map(|(position, _)| position..position + 1).collect());
        MemberFilter { has_all: ranges::count(&positions) == self.members.len() as u64, positions }
    }
}

pub(super) struct MemberFilter {
    positions: Ranges,
    has_all: bool,
}

impl MemberFilter {
    /// Whether any of some encoded positions is wanted.
    pub(super) fn admits(&self, members: &[u8]) -> bool {
        self.has_all || decode_members(members).iter().any(|range| ranges::touches(&self.positions, range))
    }
}

fn decode_members(bytes: &[u8]) -> Ranges {
    ranges::decode(&mut Reader(bytes)).unwrap_or_default()
}

fn encode_members(positions: &[Range<u64>]) -> Vec<u8> {
    let mut bytes = Vec::new();
    ranges::encode(positions, &mut bytes);
    bytes
}

impl NumberingId {
    pub(super) fn is_merged(self) -> bool {
        self.first_seq >= MERGED
    }
}

impl Segment {
    pub(super) fn has_lost(&self, member: u64) -> bool {
        self.layout.merged.as_ref().is_some_and(|it| it.members.get(member as usize).is_none_or(|it| it.is_lost))
    }

    /// Whether its file still has records that were erased or deleted.
    pub fn has_lost_members(&self) -> bool {
        self.layout.merged.as_ref().is_some_and(|merged| merged.lost_count() > 0)
    }

    /// Hours mix the members, so they are valid only while all count.
    pub(super) fn hours(&self) -> Option<Extent> {
        self.layout.merged.as_ref()?.hours.filter(|_| !self.has_lost_members())
    }
}

/// The time between two merges. Through the one in which it began, a reader finds the segments replaced since.
#[derive(Default)]
pub(super) struct Generation(OnceLock<Succession>);

struct Succession {
    replaced: BTreeMap<NumberingId, Vec<Arc<Segment>>>,
    next: Arc<Generation>,
}

impl Generation {
    pub(super) fn replaced(&self, id: NumberingId) -> &[Arc<Segment>] {
        let mut merges = std::iter::successors(self.0.get(), |merge| merge.next.0.get());
        merges.find_map(|merge| merge.replaced.get(&id)).map_or(&[], Vec::as_slice)
    }
}

impl Index {
    /// Replaces the inputs of a merge with its result. Returns `false` if they have changed in the meantime.
    pub fn finish_merge(&mut self, merge: &Merge, id: NumberingId, segment: Segment) -> bool {
        let is_unchanged = |(id, segments): (&NumberingId, &Vec<Arc<Segment>>)| {
            self.numberings.get(id).is_some_and(|now| {
                now.head.is_none() && now.segments.iter().map(Arc::as_ptr).eq(segments.iter().map(Arc::as_ptr))
            }) && !self.is_replaying(*id)
        };
        let is_taken = self.numberings.contains_key(&id) && !merge.inputs.contains_key(&id);
        if is_taken || !merge.inputs.iter().all(is_unchanged) {
            return false;
        }
        self.numberings.retain(|id, _| !merge.inputs.contains_key(id));
        self.rows -= merge.segments().map(|segment| segment.layout.summary.rows).sum::<u64>();
        self.add_segment(id, segment);
        let ended = std::mem::take(&mut self.generation);
        ended.0.get_or_init(|| Succession { replaced: merge.inputs.clone(), next: self.generation.clone() });
        true
    }

    pub(super) fn is_replaying(&self, id: NumberingId) -> bool {
        self.replays.iter().any(|replay| replay.numbering == id)
    }

    /// Lets members of merged segments no longer count, and has their blocks read again. `is_lost` gets a member's
    /// numbering, its blocks, and the file that it is in.
    pub(super) fn lose_members(&mut self, is_lost: impl Fn(NumberingId, &Range<u64>, u64) -> bool) {
        for (id, numbering) in self.numberings.iter_mut().filter(|(id, _)| id.is_merged()) {
            for segment in &mut numbering.segments {
                let file = segment.file;
                let id_of = |member: &Member| NumberingId { first_seq: member.first_seq, ..*id };
                let goes = |member: &Member| !member.is_lost && is_lost(id_of(member), &member.seqs, file);
                if !segment.layout.merged.iter().flat_map(|merged| &merged.members).any(goes) {
                    continue;
                }
                // A merge that has begun holds the old one, and so notices the change.
                let layout = &mut Arc::make_mut(segment).layout;
                for member in layout.merged.iter_mut().flat_map(|merged| &mut merged.members).filter(|it| goes(it)) {
                    member.is_lost = true;
                    layout.summary.rows -= member.rows;
                    self.rows -= member.rows;
                    add_replays(&mut self.replays, id_of(member), vec![member.seqs.clone()], member.sample_times);
                }
                let live = layout.merged.iter().flat_map(MergedLayout::live_members);
                layout.summary.sample_times = live.fold(TimeSpan::default(), |all, it| all.union(it.sample_times));
            }
        }
    }
}
