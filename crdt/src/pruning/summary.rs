//! What stays of pruned headers: enough of their Merkle tree to verify and prove every other block of the log.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use vigil_model::ranges::{self, Ranges};
use vigil_model::{Hash, Hlc, LogNumber, Reader, SignedHeader};

use super::Waiver;
use crate::limits::{PRUNE_RUN_MIN, SUMMARIES_MAX};
use crate::merkle;
use crate::rows::pruned::SummaryRow;

const DAY_MS: u64 = 86_400_000;
/// Begins the encoded form of a summary with a waiver. The others begin with their end, which is never this.
const WAIVED: u64 = 0;

/// Stands for consecutive pruned headers.
///
/// Without a waiver, all of them were sealed on the same day, so that their age, by which retention goes, stays known.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Summary {
    pub seqs: Range<u64>,
    /// The hash of the last header.
    pub last: Hash,
    /// When the last block was sealed.
    pub sealed: Hlc,
    /// Lets other nodes take the summary in place of the blocks.
    pub waiver: Option<Waiver>,
    /// The largest complete subtrees that cover `seqs`, from the left, each with its root. The first begins earlier if
    /// this node had only a part of it when it received the summary.
    subtrees: Vec<(Range<u64>, Hash)>,
}

impl Summary {
    /// Summarises one header.
    pub(super) fn of(signed: &SignedHeader, waiver: Option<&Waiver>) -> Summary {
        let seqs = signed.header.seq..signed.header.seq + 1;
        let subtrees = vec![(seqs.clone(), merkle::leaf(&signed.hash.0))];
        Summary { seqs, last: signed.hash, sealed: signed.header.sealed, waiver: waiver.cloned(), subtrees }
    }

    /// Returns the subtrees that cover the headers, from the left, each with its root.
    pub fn subtrees(&self) -> &[(Range<u64>, Hash)] {
        &self.subtrees
    }

    /// Returns the seqs of its subtrees.
    fn span(&self) -> Range<u64> {
        self.subtrees[0].0.start..self.seqs.end
    }

    /// Returns the part from `seq` on, if that is one of its blocks.
    pub(crate) fn rest_from(&self, seq: u64) -> Option<Summary> {
        let mut rest = self.seqs.contains(&seq).then(|| self.clone())?;
        rest.seqs.start = seq;
        rest.subtrees.retain(|(seqs, _)| seqs.end > seq);
        Some(rest)
    }

    pub(super) fn is_continued_by(&self, next: &Summary) -> bool {
        let is_same_day = self.sealed.millis() / DAY_MS == next.sealed.millis() / DAY_MS;
        self.seqs.end == next.seqs.start && self.waiver == next.waiver && (is_same_day || self.waiver.is_some())
    }

    pub(super) fn extend(&mut self, next: &Summary) {
        assert_eq!(self.seqs.end, next.seqs.start, "a summary has no holes");
        self.subtrees.retain(|(seqs, _)| seqs.end <= next.span().start);
        for (mut seqs, mut root) in next.subtrees.iter().cloned() {
            while let Some((left, left_root)) = self.subtrees.pop_if(|(left, _)| are_siblings(left, &seqs)) {
                seqs.start = left.start;
                root = merkle::node(&left_root, &root);
            }
            self.subtrees.push((seqs, root));
        }
        self.seqs.end = next.seqs.end;
        self.last = next.last;
        self.sealed = next.sealed;
    }

    /// Returns the stored form, without the first seq; `rows.rs` specifies it.
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = Vec::new();
        if let Some(waiver) = &self.waiver {
            out.extend_from_slice(&WAIVED.to_le_bytes());
            waiver.encode(&mut out);
            out.extend_from_slice(&self.span().start.to_le_bytes());
        }
        out.extend_from_slice(&self.seqs.end.to_le_bytes());
        out.extend_from_slice(&self.last.0);
        out.extend_from_slice(&self.sealed.0.to_le_bytes());
        self.subtrees.iter().for_each(|(_, root)| out.extend_from_slice(&root.0));
        out
    }

    /// Parses the output of [`Summary::encode`].
    pub(crate) fn decode(start: u64, mut reader: Reader<'_>) -> Option<Summary> {
        let (waiver, mut from, end) = match reader.u64()? {
            WAIVED => (Some(Waiver::decode(&mut reader)?), reader.u64()?, reader.u64()?),
            end => (None, start, end),
        };
        let is_covered = waiver.as_ref().is_none_or(|waiver| waiver.covers(&(from..end)));
        let last = Hash(reader.array()?);
        let sealed = Hlc(reader.u64()?);
        let mut subtrees = Vec::new();
        while from < end {
            let leaves = 1 << from.trailing_zeros().min((end - from).ilog2());
            subtrees.push((from..from + leaves, Hash(reader.array()?)));
            from += leaves;
        }
        let is_sound = is_covered && subtrees.first()?.0.contains(&start) && reader.is_empty();
        is_sound.then_some(Summary { seqs: start..end, last, sealed, waiver, subtrees })
    }
}

/// Whether two adjacent complete subtrees are the halves of a larger one.
fn are_siblings(left: &Range<u64>, right: &Range<u64>) -> bool {
    let leaves = right.end - right.start;
    left.end - left.start == leaves && left.start.is_multiple_of(2 * leaves)
}

/// The summaries of one log, in ascending order. Cheap to clone.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PrunedHeaders(Arc<Vec<Summary>>);

impl PrunedHeaders {
    /// Collects the readable summaries among stored rows.
    pub(crate) fn by_log(rows: &[SummaryRow]) -> BTreeMap<LogNumber, PrunedHeaders> {
        let mut found: BTreeMap<LogNumber, Vec<Summary>> = BTreeMap::new();
        for row in rows {
            found.entry(row.first.log).or_default().extend(row.summary.clone());
        }
        found.into_iter().map(|(log, summaries)| (log, PrunedHeaders::new(summaries))).collect()
    }

    /// Takes summaries in any order. One that lies within another is its second copy, or a leftover of a merge.
    fn new(mut summaries: Vec<Summary>) -> PrunedHeaders {
        summaries.sort_by_key(|summary| (summary.seqs.start, std::cmp::Reverse(summary.seqs.end)));
        summaries.dedup_by(|later, earlier| later.seqs.start < earlier.seqs.end);
        PrunedHeaders(Arc::new(summaries))
    }

    pub fn summaries(&self) -> &[Summary] {
        &self.0
    }

    /// Returns the summary that stands for the header at `seq`, if that is pruned.
    pub fn containing(&self, seq: u64) -> Option<&Summary> {
        let at = self.0.partition_point(|summary| summary.seqs.end <= seq);
        self.0.get(at).filter(|summary| summary.seqs.contains(&seq))
    }

    /// Returns the first seq from `seq` on whose header is not pruned.
    pub fn next_kept(&self, mut seq: u64) -> u64 {
        while let Some(summary) = self.containing(seq) {
            seq = summary.seqs.end;
        }
        seq
    }

    /// Returns the seq after the last of the first `blocks` headers that is not pruned.
    pub fn kept_end(&self, mut blocks: u64) -> u64 {
        while let Some(summary) = blocks.checked_sub(1).and_then(|last| self.containing(last)) {
            blocks = summary.seqs.start;
        }
        blocks
    }

    /// Returns the pruned seqs.
    pub fn ranges(&self) -> Ranges {
        ranges::normalise(self.0.iter().map(|summary| summary.seqs.clone()).collect())
    }

    /// Returns the pruned seqs that have a waiver, and so no event on any member.
    pub fn waived(&self) -> Ranges {
        let waived = self.0.iter().filter(|summary| summary.waiver.is_some());
        ranges::normalise(waived.map(|summary| summary.seqs.clone()).collect())
    }

    /// Returns the summary that another node can take in place of the block at `seq`, with the header that follows it.
    pub fn transferable(&self, seq: u64) -> Option<&Summary> {
        self.containing(seq).filter(|summary| summary.waiver.is_some() && self.containing(summary.seqs.end).is_none())
    }

    /// Returns the summaries that have any of these seqs.
    pub fn overlapping(&self, seqs: &Range<u64>) -> &[Summary] {
        let rest = &self.0[self.0.partition_point(|summary| summary.seqs.end <= seqs.start)..];
        &rest[..rest.partition_point(|summary| summary.seqs.start < seqs.end)]
    }

    /// Returns those of `seqs` whose headers are not pruned.
    pub fn kept(&self, seqs: Range<u64>) -> Ranges {
        let pruned: Ranges = self.overlapping(&seqs).iter().map(|summary| summary.seqs.clone()).collect();
        ranges::subtract(&ranges::normalise(vec![seqs]), &ranges::normalise(pruned))
    }

    /// Returns the summaries that a waiver covers and that have another one or none, each with this waiver.
    pub(super) fn renewed_by(&self, waiver: &Waiver) -> Vec<Summary> {
        let covered = self.overlapping(&waiver.seqs).iter().filter(|summary| waiver.covers(&summary.span()));
        let outdated = covered.filter(|summary| summary.waiver.as_ref() != Some(waiver));
        outdated.map(|summary| Summary { waiver: Some(waiver.clone()), ..summary.clone() }).collect()
    }

    /// Returns the number of pruned headers.
    pub fn blocks(&self) -> u64 {
        self.0.iter().map(|summary| summary.seqs.end - summary.seqs.start).sum()
    }

    /// Returns the root of the subtree over exactly these headers, if a summary has it.
    pub fn subtree(&self, seqs: &Range<u64>) -> Option<Hash> {
        let subtrees = &self.containing(seqs.end.checked_sub(1)?)?.subtrees;
        subtrees.iter().find(|(covered, _)| covered == seqs).map(|(_, root)| *root)
    }

    /// Returns the summaries that are followed by one of the first `blocks` headers.
    pub(crate) fn within(&self, blocks: u64) -> PrunedHeaders {
        let end = self.kept_end(blocks);
        let is_followed = |summary: &&Summary| summary.seqs.end < end;
        PrunedHeaders(Arc::new(self.0.iter().filter(is_followed).cloned().collect()))
    }

    /// Adds a run or replaces its summary, and returns the summary that it has become part of. Returns `None` if it has
    /// no waiver, would need a summary of its own, and is too short for that or there are too many.
    pub(crate) fn insert(&mut self, mut run: Summary) -> Option<Summary> {
        let mut at = self.0.partition_point(|summary| summary.seqs.end <= run.seqs.start);
        if self.0.get(at).is_some_and(|summary| summary.seqs == run.seqs) {
            Arc::make_mut(&mut self.0).remove(at);
        }
        let joins_earlier = at > 0 && self.0[at - 1].is_continued_by(&run);
        let joins_later = self.0.get(at).is_some_and(|later| run.is_continued_by(later));
        let stands_alone = run.seqs.end - run.seqs.start >= PRUNE_RUN_MIN && self.0.len() < SUMMARIES_MAX;
        if !(joins_earlier || joins_later || stands_alone || run.waiver.is_some()) {
            return None;
        }
        let summaries = Arc::make_mut(&mut self.0);
        if joins_later {
            run.extend(&summaries.remove(at));
        }
        if joins_earlier {
            at -= 1;
            summaries[at].extend(&run);
        } else {
            summaries.insert(at, run);
        }
        Some(summaries[at].clone())
    }
}
