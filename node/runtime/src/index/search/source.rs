//! Provides bodies to queries, from the in-memory buffer if possible and otherwise from the store.

use std::collections::BTreeMap;
use std::sync::Arc;

use vigil_backend::TailBatch;
use vigil_columns::{BodyColumns, BodyData};
use vigil_crdt::{BlockEntry, LogStore};
use vigil_fate::DroppedBodies;
use vigil_fate::mask::masked;
use vigil_index::{BodySource, SourceError};
use vigil_model::{BlockRef, BodyRef, EventId, LogId, LogNumber, Record, Records};
use vigil_node::HiddenEvents;

use crate::base::error::source_error;
use crate::base::follower::LogFollower;
use crate::base::writing::memory_buffer::{BufferSnapshot, BufferedBlock, BufferedBody};
use crate::crdt::cold_storage::FetchedData;

/// Number of local sequence entries read per batch. It is small, because the caller may have enough after one block.
const READ_BLOCKS: u64 = 16;

/// The in-memory buffer layered over the store.
pub(crate) struct Source {
    pub(crate) buffer: BufferSnapshot,
    pub(crate) store: Arc<dyn LogStore>,
    /// Erased events, which must not be returned.
    pub(crate) hidden: Arc<HiddenEvents>,
    /// Data that the query fetched from cold storage.
    pub(crate) cold: Option<Arc<FetchedData>>,
}

impl BodySource for Source {
    #[expect(clippy::disallowed_methods, reason = "the reader and queries look for absent bodies elsewhere")]
    fn records(&self, at: BodyRef) -> Result<Option<Arc<Records>>, SourceError> {
        let records = match self.buffer.records(at) {
            Some(records) => Some(records),
            None => self.store.body(at.block, at.class).map_err(source_error)?.map(|(_, records)| Arc::new(records)),
        };
        records.map_or_else(|| self.elsewhere(at), |records| Ok(Some(masked(&self.hidden, at, records))))
    }

    #[expect(clippy::disallowed_methods, reason = "the reader and queries look for absent bodies elsewhere")]
    fn data(&self, at: BodyRef) -> Result<Option<BodyData>, SourceError> {
        let is_hidden = |seq| self.hidden.of(BlockRef { seq, ..at.block }, at.class).is_some();
        if is_hidden(at.block.seq) || self.buffer.records(at).is_some() {
            return Ok(self.records(at)?.map(BodyData::Rows));
        }
        let Some(mut data) = self.store.data(at).map_err(source_error)? else {
            return Ok(self.elsewhere(at)?.map(BodyData::Rows));
        };
        if let BodyData::Columns(body) = &mut data {
            body.members.retain(|member| !is_hidden(member.seq));
        }
        Ok(Some(data))
    }

    fn log_id(&self, number: LogNumber) -> Option<LogId> {
        self.store.log_id(number).or_else(|| self.cold.as_ref()?.log_id(number))
    }

    fn log_number(&self, log: LogId) -> Option<LogNumber> {
        self.store.log_number(&log).or_else(|| self.cold.as_ref()?.log_number(&log))
    }
}

/// An event that is stored, or the place of one that was erased.
#[derive(Clone)]
pub(crate) struct FoundEvent(Records);

impl FoundEvent {
    /// Returns `None` if the event was erased.
    pub(crate) fn record(&self) -> Option<Record<'_>> {
        self.0.get(0)
    }

    /// Returns it as the only one of some records.
    pub(crate) fn into_records(self) -> Records {
        self.0
    }

    pub(crate) fn in_records(records: &Records, offset: u32) -> Option<FoundEvent> {
        let offset = offset as usize;
        (offset < records.len()).then(|| FoundEvent(records.slice(offset..offset + 1)))
    }

    /// Returns `None` also for erased events and damaged columns.
    fn in_columns(body: &BodyColumns, id: &EventId) -> Option<FoundEvent> {
        body.records_at(id.seq, id.offset..=id.offset).ok()?.map(FoundEvent)
    }
}

/// Decoding a whole body costs about as much as looking up this many of its events.
const DECODED_AFTER_LOOKUPS: usize = 16;
const DECODED_BODIES_MAX: usize = 32;

/// The bodies in which one caller has looked for events.
#[derive(Default)]
pub(crate) struct AskedBodies {
    lookups: BTreeMap<BodyRef, usize>,
    decoded: BTreeMap<BodyRef, Arc<Records>>,
}

impl Source {
    /// Returns a body that is not in the store: it was fetched from cold storage, or dropped.
    fn elsewhere(&self, at: BodyRef) -> Result<Option<Arc<Records>>, SourceError> {
        let fetched = self.cold.as_ref().map_or(Ok(None), |cold| cold.records(at))?;
        // If it was dropped after the query started, the result reports dropped data.
        Ok(fetched.or_else(|| DroppedBodies::of(&*self.store).has(at.block, at.class).then(Arc::default)))
    }

    /// Returns an event by its id.
    pub(crate) fn find(&self, id: &EventId) -> Result<Option<FoundEvent>, SourceError> {
        let Some(at) = self.body_of(id) else { return Ok(None) };
        let records = match self.data(at)? {
            Some(BodyData::Columns(body)) => match FoundEvent::in_columns(&body, id) {
                Some(found) => return Ok(Some(found)),
                None => self.records(at)?,
            },
            Some(BodyData::Rows(records)) => Some(records),
            None => None,
        };
        Ok(records.and_then(|records| FoundEvent::in_records(&records, id.offset)))
    }

    /// Like [`Source::find`], for one of many lookups. A body that is asked for often is decoded as a whole.
    pub(crate) fn find_again(&self, id: &EventId, asked: &mut AskedBodies) -> Result<Option<FoundEvent>, SourceError> {
        let Some(at) = self.body_of(id) else { return Ok(None) };
        let lookups = asked.lookups.entry(at).or_default();
        *lookups += 1;
        if *lookups == DECODED_AFTER_LOOKUPS && asked.decoded.len() < DECODED_BODIES_MAX {
            asked.decoded.extend(self.records(at)?.map(|records| (at, records)));
        }
        match asked.decoded.get(&at) {
            Some(records) => Ok(FoundEvent::in_records(records, id.offset)),
            None => self.find(id),
        }
    }

    /// Returns events by their ids. Several are taken from decoded bodies, whose packs the store caches.
    pub(crate) fn find_all(&self, ids: &[EventId]) -> Result<Vec<Option<FoundEvent>>, SourceError> {
        if let [id] = ids {
            return Ok(vec![self.find(id)?]);
        }
        let mut found = Vec::with_capacity(ids.len());
        for ids in ids.chunk_by(|a, b| (a.log, a.seq, a.class) == (b.log, b.seq, b.class)) {
            let records = self.body_of(&ids[0]).map(|at| self.records(at)).transpose()?.flatten();
            found.extend(ids.iter().map(|id| FoundEvent::in_records(records.as_deref()?, id.offset)));
        }
        Ok(found)
    }

    fn body_of(&self, id: &EventId) -> Option<BodyRef> {
        Some(BodyRef { block: BlockRef { log: self.log_number(id.log)?, seq: id.seq }, class: id.class })
    }

    /// Returns the bodies after local sequence number `local_seq`, in order: about `bytes` at most, but at least one
    /// block. Unreadable bodies are logged and skipped.
    pub(crate) fn batches_after(&self, local_seq: u64, bytes: usize) -> Result<Vec<TailBatch>, SourceError> {
        let mut batches = Vec::new();
        let mut follower = LogFollower::after(local_seq);
        let mut left = bytes as u64;
        while left > 0 {
            let upto = follower.position().saturating_add(READ_BLOCKS).min(self.buffer.after);
            let Some(entries) = follower.next_blocks(&*self.store, upto).map_err(source_error)? else { break };
            for entry in &entries {
                if left == 0 {
                    return Ok(batches);
                }
                batches.extend(self.stored(entry));
                left = left.saturating_sub(entry.bodies.iter().map(|(_, _, raw)| u64::from(*raw)).sum());
            }
        }
        for block in self.buffer.blocks.iter().filter(|block| block.local_seq > local_seq) {
            if left == 0 {
                break;
            }
            batches.extend(self.held(block));
            left = left.saturating_sub(block.bytes);
        }
        Ok(batches)
    }

    #[expect(clippy::disallowed_methods, reason = "the reader and queries look for absent bodies elsewhere")]
    fn stored(&self, entry: &BlockEntry) -> Vec<TailBatch> {
        let Some(log) = self.store.log_id(entry.block.log) else { return Vec::new() };
        let batch = |class| match self.store.body(entry.block, class) {
            Ok(Some((_, records))) => {
                let seq = entry.block.seq;
                let local_seq = entry.local_seq;
                let records = masked(&self.hidden, BodyRef { block: entry.block, class }, Arc::new(records));
                Some(TailBatch { log, seq, class, local_seq, before: 0, records })
            }
            Ok(None) => None,
            Err(error) => {
                tracing::warn!(%error, "a live tail skips an unreadable body");
                None
            }
        };
        entry.bodies.iter().filter_map(|(class, _, _)| batch(*class)).collect()
    }

    fn held(&self, block: &BufferedBlock) -> Vec<TailBatch> {
        let Some(log) = self.store.log_id(block.block.log) else { return Vec::new() };
        let batch = |body: &BufferedBody| TailBatch {
            log,
            seq: block.block.seq,
            class: body.class,
            local_seq: block.local_seq,
            before: 0,
            records: masked(&self.hidden, BodyRef { block: block.block, class: body.class }, body.records.clone()),
        };
        block.bodies.iter().map(batch).collect()
    }
}

#[cfg(test)]
mod tests;
