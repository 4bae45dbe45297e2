//! Publishes durable blocks to queries, through the in-memory buffer, and to live tails.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use vigil_backend::TailBatch;
use vigil_crdt::BlockEntry;
use vigil_model::{BlockRef, Class, ClassSet, LogId};
use vigil_node::Ticket;

use super::Core;
use crate::base::writing::memory_buffer::{BufferedBlock, BufferedBody};
use crate::base::writing::prepared::Prepared;
use crate::engine::in_flight::Place;

impl Core {
    /// Makes written blocks visible to queries and live tails before they are acknowledged.
    pub(super) fn publish(&mut self, last: Ticket) {
        let later = self.blocks.split_off(&Ticket(last.0 + 1));
        for (_, block) in std::mem::replace(&mut self.blocks, later) {
            block.offer.iter().for_each(|offer| {
                self.checking.remove(offer);
            });
            // A block without a position was withdrawn: it was hashed but is never written.
            if let Some(place) = block.placed {
                self.publish_block(block.prepared, place, block.offer.is_some());
            }
        }
    }

    fn publish_block(&mut self, prepared: Arc<Prepared>, place: Place, foreign: bool) {
        let store = &self.store;
        let number = self.numbers.entry(place.log);
        let number = *number.or_insert_with(|| store.log_number(&place.log).expect("the log was just written"));
        let bytes = prepared.bytes;
        let backfill = foreign && prepared.header.is_none();
        // The writer dropped its reference before it reported, so this moves and does not copy.
        let bodies = match Arc::try_unwrap(prepared) {
            Ok(prepared) => prepared.bodies,
            Err(shared) => shared.bodies.clone(),
        };
        let bodies = if backfill { self.new_among(bodies, place.local_seq) } else { bodies };
        let at = BlockRef { log: number, seq: place.seq };
        let block = BufferedBlock { local_seq: place.local_seq, block: at, sealed: place.sealed, bodies, bytes };
        if self.live.receiver_count() > 0 {
            self.show_live(place.log, &block);
        }
        let logs =
            block.bodies.iter().filter(|body| body.class == Class::Logs).map(|body| body.records.len() as u64).sum();
        self.shared.logs.fetch_add(logs, Ordering::Relaxed);
        self.published += block.bodies.iter().map(|body| body.records.len() as u64).sum::<u64>();
        self.buffer.push(block);
    }

    /// Drops bodies that replace damaged ones: the originals were already published and indexed.
    fn new_among(&self, mut bodies: Vec<BufferedBody>, local_seq: u64) -> Vec<BufferedBody> {
        if let Ok(entries) = self.store.local_seqs(local_seq, 1) {
            let new = entries.first().map_or(ClassSet::NONE, BlockEntry::classes);
            bodies.retain(|body| new.has(body.class));
        }
        bodies
    }

    fn show_live(&self, log: LogId, block: &BufferedBlock) {
        let mut before = self.published;
        for body in &block.bodies {
            let batch = TailBatch {
                log,
                seq: block.block.seq,
                class: body.class,
                local_seq: block.local_seq,
                before,
                records: body.records.clone(),
            };
            before += body.records.len() as u64;
            // Fails only if there are no receivers.
            let _ = self.live.send(batch);
        }
    }
}
