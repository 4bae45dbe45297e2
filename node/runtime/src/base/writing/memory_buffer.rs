//! The in-memory buffer: durable blocks that are not indexed yet, held uncompressed so that queries see them
//! immediately.

use std::collections::VecDeque;
use std::sync::{Arc, OnceLock};

use parking_lot::RwLock;
use vigil_index::Posting;
use vigil_model::{BlockRef, BodyRef, Class, Records, Timestamp};
use vigil_query::TimeRange;

/// An uncompressed body of a durable block.
#[derive(Clone)]
pub(crate) struct BufferedBody {
    pub(crate) class: Class,
    pub(crate) records: Arc<Records>,
    /// The earliest and latest event time; `None` if all records are erased.
    times: Option<(Timestamp, Timestamp)>,
}

/// A durable block, or backfilled bodies of one, waiting to be indexed.
pub(crate) struct BufferedBlock {
    /// The local sequence number.
    pub(crate) local_seq: u64,
    pub(crate) block: BlockRef,
    /// Seal time from the header.
    pub(crate) sealed: Timestamp,
    pub(crate) bodies: Vec<BufferedBody>,
    /// Total size of the records in bytes.
    pub(crate) bytes: u64,
}

impl BufferedBody {
    pub(crate) fn new(class: Class, records: Records) -> BufferedBody {
        BufferedBody { class, times: records.time_span(), records: Arc::new(records) }
    }
}

impl BufferedBlock {
    /// Returns a copy with these records erased.
    fn without(&self, class: Class, offsets: &[u32]) -> BufferedBlock {
        let body = |body: &BufferedBody| match body.class == class {
            true => BufferedBody::new(class, body.records.erase(offsets)),
            false => body.clone(),
        };
        BufferedBlock { bodies: self.bodies.iter().map(body).collect(), ..*self }
    }

    fn body(&self, class: Class) -> Option<&BufferedBody> {
        self.bodies.iter().find(|body| body.class == class)
    }

    fn posting(&self, class: Class) -> Option<Posting> {
        let body = self.body(class)?;
        let at = BodyRef { block: self.block, class };
        let (first, last) = body.times?;
        Some(Posting {
            at,
            clip: TimeRange::ALL,
            first,
            last,
            rows: body.records.live() as u32,
            local_seq: self.local_seq,
        })
    }
}

/// The unindexed blocks, oldest first. Bounded: the state machine refuses ingest while the index lags by more than
/// `INDEX_LAG_BYTES_MAX`.
#[derive(Default)]
pub(crate) struct MemoryBuffer {
    inner: RwLock<Inner>,
}

#[derive(Default)]
struct Inner {
    blocks: VecDeque<Arc<BufferedBlock>>,
    bytes: u64,
    local_seq: u64,
}

/// A snapshot of the in-memory buffer.
pub(crate) struct BufferSnapshot {
    /// The snapshot holds everything after this local sequence number.
    pub(crate) after: u64,
    /// The blocks, oldest first.
    pub(crate) blocks: Vec<Arc<BufferedBlock>>,
    /// Maps bodies to blocks; built on the first lookup.
    places: OnceLock<Vec<Place>>,
}

/// A body and the index of the buffered block that holds it.
type Place = ((BlockRef, Class), usize);

impl MemoryBuffer {
    /// Creates an empty buffer that starts after `local_seq`.
    pub(crate) fn new(local_seq: u64) -> MemoryBuffer {
        MemoryBuffer { inner: RwLock::new(Inner { local_seq, ..Inner::default() }) }
    }

    /// Adds a block that just became durable.
    pub(crate) fn push(&self, block: BufferedBlock) {
        let mut inner = self.inner.write();
        assert_eq!(block.local_seq, inner.local_seq + 1, "blocks become durable in local sequence order");
        inner.local_seq = block.local_seq;
        inner.bytes += block.bytes;
        inner.blocks.push_back(Arc::new(block));
    }

    /// Drops the blocks that are now indexed, and returns the remaining bytes.
    pub(crate) fn trim(&self, indexed: u64) -> u64 {
        let mut inner = self.inner.write();
        while inner.blocks.front().is_some_and(|block| block.local_seq <= indexed) {
            let block = inner.blocks.pop_front().expect("the front was just seen");
            inner.bytes -= block.bytes;
        }
        inner.bytes
    }

    /// Drops the oldest blocks until at most `bytes_max` remain, and returns the remaining bytes. Used while the index
    /// is far behind; dropped blocks are read from the log instead. Those after the local sequence number `until` stay.
    pub(crate) fn shorten(&self, bytes_max: u64, until: u64) -> u64 {
        let mut inner = self.inner.write();
        while inner.bytes > bytes_max {
            let Some(block) = inner.blocks.pop_front_if(|block| block.local_seq <= until) else { break };
            inner.bytes -= block.bytes;
        }
        inner.bytes
    }

    /// Destroys records of a body if it is buffered. Readers that already hold the block keep the old version until
    /// they drop it.
    pub(crate) fn erase(&self, block: BlockRef, class: Class, offsets: &[u32]) {
        let mut inner = self.inner.write();
        let has = |held: &Arc<BufferedBlock>| held.block == block && held.body(class).is_some();
        for held in inner.blocks.iter_mut().filter(|held| has(held)) {
            *held = Arc::new(held.without(class, offsets));
        }
    }

    /// Returns the local sequence number after which the buffer holds everything.
    pub(crate) fn begins_after(&self) -> u64 {
        self.inner.read().begins_after()
    }

    /// Returns up to `limit` blocks after `local_seq`.
    pub(crate) fn after(&self, local_seq: u64, limit: usize) -> Vec<Arc<BufferedBlock>> {
        let inner = self.inner.read();
        let start = inner.blocks.partition_point(|block| block.local_seq <= local_seq);
        inner.blocks.iter().skip(start).take(limit).cloned().collect()
    }

    /// Takes a snapshot.
    pub(crate) fn view(&self) -> BufferSnapshot {
        let inner = self.inner.read();
        let blocks = inner.blocks.iter().cloned().collect();
        BufferSnapshot { after: inner.begins_after(), blocks, places: OnceLock::new() }
    }

    /// Returns the last local sequence number visible to queries.
    pub(crate) fn local_seq(&self) -> u64 {
        self.inner.read().local_seq
    }

    /// Returns the number of bytes waiting to be indexed.
    pub(crate) fn bytes(&self) -> u64 {
        self.inner.read().bytes
    }
}

impl Inner {
    fn begins_after(&self) -> u64 {
        self.blocks.front().map_or(self.local_seq, |block| block.local_seq - 1)
    }
}

impl BufferSnapshot {
    /// Returns the postings of all bodies after local sequence number `indexed`.
    pub(crate) fn postings(&self, indexed: u64, class: Class) -> Vec<Posting> {
        let fresh = self.blocks.iter().filter(|block| block.local_seq > indexed);
        fresh.filter_map(|block| block.posting(class)).collect()
    }

    /// Returns the records of a body if it is buffered.
    pub(crate) fn records(&self, at: BodyRef) -> Option<Arc<Records>> {
        let places = self.places.get_or_init(|| self.places());
        let n = places.binary_search_by_key(&(at.block, at.class), |(body, _)| *body).ok()?;
        Some(self.blocks[places[n].1].body(at.class)?.records.clone())
    }

    /// Builds a sorted lookup table: blocks of different logs arrive in any order, and bodies of one block at different
    /// times.
    fn places(&self) -> Vec<Place> {
        let of = |(n, block): (usize, &Arc<BufferedBlock>)| {
            let at = block.block;
            block.bodies.iter().map(move |body| ((at, body.class), n)).collect::<Vec<_>>()
        };
        let mut places: Vec<Place> = self.blocks.iter().enumerate().flat_map(of).collect();
        places.sort_unstable();
        places
    }
}
