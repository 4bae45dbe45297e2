//! Names the blocks for which no holder has answered, and says why.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::atomic::Ordering;

use vigil_backend::{Missing, MissingKind};
use vigil_model::ranges::{self, Ranges};
use vigil_model::{BlockRef, Class, LogId, NodeId, Timestamp};
use vigil_query::TimeRange;

use super::{Remote, Share};
use crate::base::calls::CallError;
use crate::base::limits::UNANSWERED_HEADERS_MAX;

/// Number of ranges, and of members, that one reason names.
const NAMED_MAX: usize = 4;

/// Blocks of one author that may have events of the query.
struct Unanswered {
    blocks: Share,
    /// `None` if not all headers were read.
    events: Option<u64>,
    oldest: Option<Timestamp>,
}

impl Unanswered {
    fn entry(&self, node: String, kind: MissingKind, reason: String) -> Missing {
        let oldest_missing = self.oldest.map(|time| time.to_string());
        Missing { node, behind_events: self.events, oldest_missing, last_heard: None, reason, kind }
    }
}

impl Remote {
    /// Returns an entry for each author that may have events of `time` in the `unanswered` blocks, and a separate one for
    /// those of its events whose loss was accepted.
    pub(crate) fn missing(
        &self,
        class: Class,
        time: &TimeRange,
        unanswered: &Share,
        failures: &BTreeMap<NodeId, CallError>,
    ) -> Vec<Missing> {
        let lost = self.lost_among(class, unanswered);
        let mut missing = Vec::new();
        for (author, of_author) in self.by_author(class, time, &unanswered.without(&lost)) {
            let reason = format!(
                "no_holder: no member answered for its {class} in {}; {}",
                blocks_text(&of_author.blocks),
                self.holders_text(class, author, &of_author.blocks, failures)
            );
            missing.push(of_author.entry(self.members.name(&author), MissingKind::NoHolder, reason));
        }
        self.counters.unanswered.fetch_add(u64::from(!missing.is_empty()), Ordering::Relaxed);

        let control = self.members.snapshot();
        for (author, of_author) in self.by_author(class, time, &lost) {
            let losses = of_author.blocks.iter().filter_map(|(log, _)| control.accepted_loss(log, class));
            let Some(accepted_at) = losses.map(|loss| loss.at).max() else { continue };
            let blocks = blocks_text(&of_author.blocks);
            let reason = format!("lost: the loss of its {class} in {blocks} was accepted on {accepted_at}");
            missing.push(of_author.entry(self.members.name(&author), MissingKind::Lost, reason));
        }
        missing
    }

    /// Returns those of the blocks whose loss an administrator has accepted.
    pub(super) fn lost_among(&self, class: Class, blocks: &Share) -> Share {
        let control = self.members.snapshot();
        let lost: Share = blocks.iter().map(|(log, _)| (*log, control.lost(log, class).to_vec())).collect();
        lost.common(blocks)
    }

    /// Returns the blocks that may have unexpired events of `time`.
    fn by_author(&self, class: Class, time: &TimeRange, blocks: &Share) -> BTreeMap<NodeId, Unanswered> {
        let control = self.members.snapshot();
        let mut headers_left = UNANSWERED_HEADERS_MAX;
        let mut by_author: BTreeMap<NodeId, Unanswered> = BTreeMap::new();
        for (log, seqs) in blocks.iter() {
            let unexpired = ranges::subtract(seqs, &control.expired(log, class));
            let none = || Unanswered { blocks: Share::default(), events: Some(0), oldest: None };
            let of_author = by_author.entry(log.node).or_insert_with(none);
            for seqs in unexpired {
                match headers_left.checked_sub(seqs.end - seqs.start) {
                    Some(left) => {
                        headers_left = left;
                        self.add_by_headers(log, seqs, class, time, of_author);
                    }
                    None => {
                        of_author.blocks.add(*log, &[seqs]);
                        of_author.events = None;
                    }
                }
            }
        }
        by_author.retain(|_, unanswered| !unanswered.blocks.is_empty());
        by_author
    }

    /// Adds the part of `seqs` from the first to the last block whose header does not rule it out.
    fn add_by_headers(&self, log: &LogId, seqs: Range<u64>, class: Class, time: &TimeRange, into: &mut Unanswered) {
        let number = self.store.log_number(log);
        let mut relevant: Option<Range<u64>> = None;
        for seq in seqs {
            match number.and_then(|log| self.store.header(BlockRef { log, seq }).ok()?) {
                Some(signed) => {
                    let body = signed.header.bodies.iter().find(|body| body.class == class);
                    let Some(body) = body.filter(|body| time.overlaps(body.first, body.last)) else { continue };
                    into.events = into.events.map(|events| events + u64::from(body.count));
                    into.oldest = Some(into.oldest.map_or(body.first, |oldest| oldest.min(body.first)));
                }
                None => into.events = None,
            }
            relevant = Some(relevant.map_or(seq, |so_far| so_far.start)..seq + 1);
        }
        into.blocks.add(*log, &relevant.into_iter().collect::<Ranges>());
    }

    /// Says what is the matter with the members that may hold the blocks.
    fn holders_text(
        &self,
        class: Class,
        author: NodeId,
        blocks: &Share,
        failures: &BTreeMap<NodeId, CallError>,
    ) -> String {
        let hints = self.hints.last(class);
        let hinted = hints.iter().filter(|(_, held)| !blocks.common(held).is_empty()).map(|(member, _)| member);
        let suspects: BTreeSet<&NodeId> = hinted.chain(failures.keys()).chain([&author]).collect();
        let control = self.members.snapshot();
        let trouble = |member: &NodeId| {
            let is_away = *member != self.members.me() && control.active(member) && !self.is_reachable(member);
            let error = failures.get(member).or(is_away.then_some(&CallError::Unreachable))?;
            Some(format!("{} {error}", self.members.name(member)))
        };
        let mut troubles: Vec<String> = suspects.into_iter().filter_map(trouble).collect();
        troubles.sort_unstable();
        if troubles.is_empty() { "none of those that were asked holds them".to_owned() } else { listed(troubles) }
    }
}

/// `blocks 3 to 17 of log NODE.EPOCH`
fn blocks_text(blocks: &Share) -> String {
    let text = |log: &LogId, seqs: &Range<u64>| match seqs.end - seqs.start {
        1 => format!("block {} of log {log}", seqs.start),
        _ => format!("blocks {} to {} of log {log}", seqs.start, seqs.end - 1),
    };
    listed(blocks.iter().flat_map(|(log, all)| all.iter().map(move |seqs| text(log, seqs))).collect())
}

fn listed(mut items: Vec<String>) -> String {
    let more = items.len().saturating_sub(NAMED_MAX);
    items.truncate(NAMED_MAX);
    items.extend((more > 0).then(|| format!("and {more} more")));
    items.join(", ")
}
