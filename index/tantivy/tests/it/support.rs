//! Test fixture: an in-memory log with an on-disk index.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use vigil_index::{Answer, MemoryLog, Options, Posting, Postings, Prune, Row, SourceError, Sources, execute, scan};
use vigil_index_tantivy::{Body, BodySpan, PartitionName, PartitionOptions, PartitionSnapshot, Partitions, Verify};
use vigil_model::cipher::Cipher;
use vigil_model::{BlockRef, Class, Epoch, LogId, LogNumber, NodeId, Records, Timestamp};
use vigil_query::{Permission, PermittedQuery, Query, TimeRange};

/// Day 0 of the tests: 2026-11-21.
pub(crate) const TODAY: i64 = 20_778;

/// The blocks of a test and the log that stores them.
pub(crate) struct World {
    pub(crate) log: MemoryLog,
    pub(crate) blocks: Vec<(BlockRef, Records)>,
    pub(crate) postings: Vec<Posting>,
    /// Encrypts the index.
    pub(crate) cipher: Option<Arc<dyn Cipher>>,
}

impl World {
    pub(crate) fn new() -> World {
        let mut log = MemoryLog::default();
        for (number, epoch) in [(0, 9), (1, 3)] {
            log.name(LogNumber(number), LogId { node: NodeId([1; 32]), epoch: Epoch([epoch; 16]) });
        }
        World { log, blocks: Vec::new(), postings: Vec::new(), cipher: None }
    }

    /// Appends a block. Its local sequence number is its one-based position.
    pub(crate) fn push(&mut self, records: Records) {
        let local_seq = self.blocks.len() as u64 + 1;
        let block = BlockRef { log: LogNumber((local_seq % 2) as u32), seq: local_seq };
        self.postings.extend(self.log.add(block, Class::Logs, local_seq, &records));
        self.blocks.push((block, records));
    }

    /// Replaces the records of the block at this index, as an erasure does.
    pub(crate) fn replace(&mut self, place: usize, records: Records) {
        let block = self.blocks[place].0;
        self.postings.retain(|posting| posting.at.block != block);
        self.postings.extend(self.log.add(block, Class::Logs, place as u64 + 1, &records));
        self.blocks[place].1 = records;
    }

    pub(crate) fn local_seq(&self) -> u64 {
        self.blocks.len() as u64
    }

    pub(crate) fn open(&self, root: &Path) -> Partitions {
        self.open_and(root, Verify::AtOnce)
    }

    pub(crate) fn open_and(&self, root: &Path, verify: Verify) -> Partitions {
        self.open_without(root, verify, BTreeSet::new())
    }

    /// Opens the index, removing the `stale` partitions.
    pub(crate) fn open_without(&self, root: &Path, verify: Verify, stale: BTreeSet<PartitionName>) -> Partitions {
        let log_local_seq = self.local_seq();
        let cipher = self.cipher.clone();
        let options = PartitionOptions { writer_bytes: 48 << 20, log_local_seq, verify, stale, cipher };
        Partitions::open(root, &options).expect("the directory can be written")
    }

    /// Adds the block with this local sequence number.
    pub(crate) fn index(&self, partitions: &mut Partitions, local_seq: u64) {
        let (block, records) = &self.blocks[local_seq as usize - 1];
        let sealed = Timestamp(TODAY * Timestamp::DAY);
        partitions
            .add(*block, local_seq, sealed, &[Body { class: Class::Logs, records: Some(records) }])
            .expect("in order");
    }

    /// Adds all blocks that are not yet indexed, and commits.
    pub(crate) fn catch_up(&self, partitions: &mut Partitions) {
        (partitions.resume()..=self.local_seq()).for_each(|local_seq| self.index(partitions, local_seq));
        assert_eq!(partitions.commit().expect("the disk is sound"), self.local_seq());
    }

    pub(crate) fn by_index(&self, partitions: &Partitions, query: &Query) -> Answer {
        let snapshot = partitions.snapshot();
        let sources = Sources { index: &*snapshot, tail: &self.postings, bodies: &self.log };
        execute(&permit(query), &options(), sources, &|| false).expect("no cursor")
    }

    /// Runs a query on the index as far as it is complete, and on the log for the gaps.
    pub(crate) fn by_reach(&self, partitions: &Partitions, query: &Query) -> Answer {
        let reaching = Reaching { snapshot: partitions.snapshot(), world: self };
        let sources = Sources { index: &reaching, tail: &[], bodies: &self.log };
        execute(&permit(query), &options(), sources, &|| false).expect("no cursor")
    }

    /// Returns the header information of the block with this local sequence number.
    pub(crate) fn span(&self, local_seq: u64) -> BodySpan {
        let (block, records) = &self.blocks[local_seq as usize - 1];
        let (first, last) = records.time_span().expect("records have times");
        let sealed = Some(Timestamp(TODAY * Timestamp::DAY));
        BodySpan { block: *block, class: Class::Logs, local_seq, sealed, first, last }
    }

    pub(crate) fn by_scan(&self, query: &Query) -> Answer {
        scan(&permit(query), &options(), &self.postings, &self.log).expect("no cursor")
    }

    /// Asserts that index and scan agree.
    pub(crate) fn check(&self, partitions: &Partitions, query: &Query) {
        let index = self.by_index(partitions, query);
        let scan = self.by_scan(query);
        assert_eq!(texts(&index.rows), texts(&scan.rows), "{query:?}");
        assert!(index.complete, "{:?}", index.problems);
    }
}

/// Wraps the query with permission to see everything.
pub(crate) fn permit(query: &Query) -> PermittedQuery {
    Permission::everything().allow(query.clone(), Class::Logs).expect("everything is permitted")
}

fn options() -> Options {
    let node = NodeId([1; 32]);
    Options { node, limit: 10_000, requested_at: Timestamp(0), cursor: None, bytes_max: None }
}

/// Formats cells as text, because NaN is not equal to itself.
pub(crate) fn texts(rows: &[Row]) -> Vec<String> {
    rows.iter().map(|row| format!("{row:?}")).collect()
}

pub(crate) fn parse(text: &str) -> Query {
    vigil_query::parse(text, Timestamp(TODAY * Timestamp::DAY)).expect(text)
}

/// Whether any file under `dir` contains these bytes.
pub(crate) fn holds(dir: &Path, bytes: &[u8]) -> bool {
    std::fs::read_dir(dir).expect("a directory").any(|entry| match entry.expect("an entry").path() {
        path if path.is_dir() => holds(&path, bytes),
        path => std::fs::read(path).expect("readable").windows(bytes.len()).any(|window| window == bytes),
    })
}

struct Reaching<'a> {
    snapshot: Arc<PartitionSnapshot>,
    world: &'a World,
}

impl Postings for Reaching<'_> {
    fn postings(&self, prune: &Prune, class: Class, time: &TimeRange) -> Result<Vec<Posting>, SourceError> {
        let mut found = self.snapshot.within_reach(prune, class, time, &vigil_index::Supervisor::default())?;
        let reach = self.snapshot.reach();
        let lacking = reach.first_lacking()..=self.local_seq();
        lacking.for_each(|local_seq| reach.add_lacking(&self.world.span(local_seq), &mut found));
        Ok(found)
    }

    fn local_seq(&self) -> u64 {
        self.world.local_seq()
    }
}
