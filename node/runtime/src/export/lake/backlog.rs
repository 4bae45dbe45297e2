//! Finds the blocks that a table lacks: those that wait here, and those that this node cannot export.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::atomic::Ordering;

use vigil_backend::LakeGap;
use vigil_crdt::LogHead;
use vigil_fate::Ageing;
use vigil_model::ranges::{self, Ranges};
use vigil_model::{BlockRef, Class, LogId, NodeId, SignedHeader};
use vigil_node::Node;

use super::Lake;
use super::error::LakeError;
use crate::base::clock;
use crate::base::limits::LAKE_HEADERS_MAX;
use crate::base::writing::message::CoreMessage;

/// The number of intervals that other members get to export blocks which this node lacks.
const GAP_INTERVALS: u32 = 4;

/// Returns the blocks of a log that are not exported, and whose bodies are here if they have any.
pub(super) fn pending(head: &LogHead, class: Class, exported: &[Range<u64>]) -> Ranges {
    let all = 0..head.seq + 1;
    ranges::subtract(&[all], &ranges::union(exported, &head.absent_seqs(class)))
}

impl Lake {
    /// Returns the seq below which bodies may leave this disk without being missed in the lake.
    pub(crate) fn droppable_until(&self, log: &LogId, class: Class) -> u64 {
        let Some(head) = self.store.log_head(log).filter(|_| self.exports(class)) else { return u64::MAX };
        let pending = pending(&head, class, &self.exported(log, class));
        pending.first().map_or(head.seq + 1, |seqs| seqs.start)
    }

    /// Asks for an export before the interval is over, because disk space depends on it.
    pub(crate) fn hurry(&self) {
        self.is_urgent.store(true, Ordering::Relaxed);
        self.hurried.raise();
    }

    /// Returns nothing until the table has been read.
    fn exported(&self, log: &LogId, class: Class) -> Ranges {
        let summaries = self.tracker.summaries.lock();
        summaries.get(&class).and_then(|summary| summary.exported.get(log)).cloned().unwrap_or_default()
    }

    /// Counts the events that wait here, in at most [`LAKE_HEADERS_MAX`] blocks.
    pub(super) fn waiting_events(&self, class: Class) -> u64 {
        let heads = self.store.log_heads();
        let blocks = heads.iter().flat_map(|head| {
            let seqs = pending(head, class, &self.exported(&head.log, class));
            seqs.into_iter().flatten().map(|seq| BlockRef { log: head.number, seq })
        });
        let count = |block| Some(u64::from(self.store.header(block).ok()??.header.body(class)?.count));
        blocks.take(LAKE_HEADERS_MAX).filter_map(count).sum()
    }

    /// Returns, by author, the unexpired blocks that are neither in the table nor on this node.
    pub(super) fn gaps(&self, class: Class) -> Result<Vec<LakeGap>, LakeError> {
        let expired = self.expired(class)?;
        let control = self.members.snapshot();
        let now = clock::now();
        let overdue = now.minus(self.settings.interval * GAP_INTERVALS);
        let mut blocks: BTreeMap<NodeId, u64> = BTreeMap::new();
        for head in self.store.log_heads() {
            let ageing = Ageing::of(&control, &head.log.node, class, now);
            let dropped = head.dropped_seqs(class);
            let may_have_old_events = |seq| match self.store.header(BlockRef { log: head.number, seq }) {
                Ok(Some(SignedHeader { header, .. })) => {
                    let has_expired = match ranges::containing(&dropped, seq) {
                        Some(_) => ageing.is_past_age(&header),
                        None => ageing.has_expired(&header),
                    };
                    header.sealed.time() < overdue && header.body(class).is_some() && !has_expired
                }
                Ok(None) | Err(_) => true,
            };
            let expired = expired.get(&head.log).map_or(&[][..], Vec::as_slice);
            let settled = ranges::union(&self.exported(&head.log, class), expired);
            let settled = ranges::union(&settled, &self.store.pruned(head.number).waived());
            let absent = ranges::clip(&head.absent_seqs(class), 0..head.seq + 1);
            for seqs in ranges::subtract(&absent, &settled) {
                let count = seqs.end - seqs.start;
                if count > LAKE_HEADERS_MAX as u64 || seqs.into_iter().any(may_have_old_events) {
                    *blocks.entry(head.log.node).or_default() += count;
                }
            }
        }
        Ok(blocks.into_iter().map(|(node, blocks)| LakeGap { node: self.members.name(&node), blocks }).collect())
    }

    /// Returns the blocks that have expired on all nodes, including those that this node has yet to announce.
    pub(super) fn expired(&self, class: Class) -> Result<BTreeMap<LogId, Ranges>, LakeError> {
        let control = self.members.snapshot();
        let marked = control.marked().filter(|(_, of)| *of == class).map(|(log, _)| log);
        let own = self.store.log_heads().into_iter().map(|head| head.log).filter(|log| log.node == self.members.me());
        let logs: Vec<LogId> = marked.chain(own).collect();
        let (reply, answer) = tokio::sync::oneshot::channel();
        let read = move |node: &Node| {
            let expired: BTreeMap<LogId, Ranges> = logs.iter().map(|log| (*log, node.expired(log, class))).collect();
            drop(reply.send(expired));
        };
        self.admin.core.send(CoreMessage::Inspect(Box::new(read))).map_err(|_| LakeError::Stopping)?;
        self.waiter.wait(answer)?.map_err(|_| LakeError::Stopping)
    }
}
