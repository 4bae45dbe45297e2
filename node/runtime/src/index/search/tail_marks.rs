//! Translates between this node's local sequence and a [`TailMark`], so that a tail can go on at another member.

use std::collections::BTreeMap;

use vigil_backend::{PendingMark, TailEntry, TailMark, TailOrder};
use vigil_crdt::headers::sealed_before;
use vigil_crdt::{LogHead, StoreError};
use vigil_model::limits::CLOCK_AHEAD_MAX_MS;
use vigil_model::{BlockRef, Class, Hlc, LogId, NodeId, ranges};

use super::queries::Queries;
use crate::base::clock;
use crate::index::remote::Inventory;

/// Which authors a mark lists first if not all fit.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Standing {
    /// Another member may have old blocks of it that this node lacks.
    Lagging,
    Current,
    Removed,
}

impl Queries {
    /// See [`vigil_backend::SearchBackend::tail_mark`].
    pub(super) fn tail_mark(&self, class: Class, order: TailOrder) -> Result<Option<PendingMark>, StoreError> {
        let control = self.members.snapshot();
        if control.members().len() < 2 {
            return Ok(None);
        }
        let now = clock::now();
        let peers = self.rows.snapshots.snapshot();
        let needed = if order == TailOrder::Bodies { class } else { Class::Control };
        let standing_of = |author: &NodeId| match peers.freshness.caught_up_at(author, needed, now) {
            _ if !control.active(author) => Standing::Removed,
            None if *author != self.node => Standing::Lagging,
            _ => Standing::Current,
        };
        let inventory = self.remote.inventory(class, None)?;
        let mut logs: BTreeMap<NodeId, Vec<LogHead>> = control.members().keys().map(|it| (*it, Vec::new())).collect();
        for head in self.store.log_heads() {
            logs.entry(head.log.node).or_default().push(head);
        }
        let mut authors = Vec::new();
        for (author, mut heads) in logs {
            heads.sort_by_key(|head| head.sealed);
            let standing = standing_of(&author);
            authors.push((standing, self.passed_until(&heads, &inventory, order, standing)?, author));
        }
        authors.sort_unstable();

        let (listed, unlisted) = authors.split_at(authors.len().min(TailMark::AUTHORS_MAX));
        // This node has all that a current author has sealed, as far as their clocks agree.
        let recently = Hlc::default().tick(now.plus_millis(-CLOCK_AHEAD_MAX_MS.cast_signed()));
        let until_of = |(standing, until, _): &(Standing, Hlc, NodeId)| match standing {
            Standing::Lagging => recently.min(*until),
            Standing::Current | Standing::Removed => recently,
        };
        let others = unlisted.iter().map(until_of).min().unwrap_or_default();
        let listed: Vec<(NodeId, Hlc)> = listed.iter().map(|(_, until, author)| (*author, *until)).collect();
        Ok(Some(PendingMark { mark: TailMark::new(&listed, others), local_seq: inventory.local_seq }))
    }

    /// Returns the seal time up to which an author's blocks are here without a hole. `heads` are its logs, oldest first.
    fn passed_until(
        &self,
        heads: &[LogHead],
        inventory: &Inventory,
        order: TailOrder,
        standing: Standing,
    ) -> Result<Hlc, StoreError> {
        let mut until = Hlc::default();
        for head in heads {
            let lacks_previous_end = head.previous_epoch.as_ref().is_some_and(|previous| {
                let blocks = inventory.counted(&LogId { epoch: previous.epoch, ..head.log }).end;
                // A log that the author did not bring into the cluster never arrives.
                blocks <= previous.seq && (blocks > 0 || standing == Standing::Lagging)
            });
            if lacks_previous_end {
                break;
            }
            let awaited = ranges::subtract(inventory.absent.of(&head.log), &head.dropped_seqs(inventory.class));
            let first_awaited = awaited.first().map(|seqs| seqs.start).filter(|_| order == TailOrder::Bodies);
            let passed = first_awaited.unwrap_or(inventory.counted(&head.log).end);
            if passed > head.seq {
                until = head.sealed;
                continue;
            }
            let last = passed.checked_sub(1).map(|seq| self.store.header(BlockRef { log: head.number, seq }));
            return Ok(last.transpose()?.flatten().map_or(until, |signed| signed.header.sealed));
        }
        Ok(until)
    }

    /// See [`vigil_backend::SearchBackend::tail_entry`].
    pub(super) fn tail_entry(&self, mark: &TailMark) -> Result<TailEntry, StoreError> {
        // Read first, because blocks keep arriving.
        let mut local_seq = self.buffer.local_seq();
        let mut passed_blocks = BTreeMap::new();
        for head in self.store.log_heads() {
            let passed = self.blocks_sealed_by(&head, mark.passed_until(&head.log.node))?;
            passed_blocks.insert(head.log, passed);
            let next = BlockRef { log: head.number, seq: self.store.pruned(head.number).next_kept(passed) };
            if let Some(arrival) = self.store.header_local_seq(next)? {
                local_seq = local_seq.min(arrival - 1);
            }
        }
        Ok(TailEntry { local_seq, passed_blocks: passed_blocks.into() })
    }

    fn blocks_sealed_by(&self, head: &LogHead, until: Hlc) -> Result<u64, StoreError> {
        if head.sealed <= until {
            return Ok(head.seq + 1);
        }
        let mut blocks = sealed_before(&*self.store, head.number, head.seq + 1, until.time())?;
        // Several blocks can share a millisecond.
        while self.store.header(BlockRef { log: head.number, seq: blocks })?.is_some_and(|it| it.header.sealed <= until)
        {
            blocks += 1;
        }
        Ok(blocks)
    }
}
