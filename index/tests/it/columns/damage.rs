//! Verifies that a query falls back to records where columns are damaged, and counts no row twice.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use vigil_columns::{BlockSource, BodyColumns, BodyData, Columns, Member};
use vigil_index::{Answer, BodySource, MemoryLog, SourceError, scan};
use vigil_model::Cause;
use vigil_model::limits::PACK_BYTES_MAX;
use vigil_model::{BodyRef, LogId, LogNumber, Records};
use vigil_query::Query;

use super::corpus::{CORPUS, columns_of};
use super::queries::{OF_RECORDS, OF_VALUES};
use super::{assert_same, parse};
use crate::pages::{options, permit};

const LIMIT: usize = 100;

/// The blocks of a pack, of which one cannot be loaded.
struct Blocks {
    all: Arc<[Vec<u8>]>,
    broken: usize,
}

impl BlockSource for Blocks {
    fn count(&self) -> usize {
        self.all.len()
    }

    fn load(&self, n: usize) -> Result<Vec<u8>, Cause> {
        if n == self.broken { Err(Cause::new("a checksum differs")) } else { Ok(self.all[n].clone()) }
    }
}

struct Pack {
    blocks: Arc<[Vec<u8>]>,
    members: Vec<Member>,
}

/// The corpus in packs, in each of which the same block is damaged.
struct Damaged {
    rows: MemoryLog,
    packs: BTreeMap<BodyRef, Pack>,
    broken: usize,
    /// Number of bodies that were asked for as records.
    fallbacks: AtomicUsize,
}

impl Damaged {
    fn new() -> Damaged {
        let pack = |at| {
            let BodyColumns { columns, members } = columns_of(&CORPUS.columns[1].log, at);
            let records = columns.records(0..columns.rows()).expect("intact");
            (at, Pack { blocks: vigil_columns::encode(&records).expect("canonical").into(), members })
        };
        let packs = CORPUS.rows.postings.iter().map(|posting| pack(posting.at)).collect();
        Damaged { rows: CORPUS.rows.log.clone(), packs, broken: 0, fallbacks: AtomicUsize::new(0) }
    }

    fn ask(&self, query: &Query) -> Answer {
        scan(&permit(query), &options(LIMIT, None), &CORPUS.rows.postings, self).expect("no cursor")
    }

    /// Returns the numbers of all blocks but the directory, without which columns cannot be opened.
    fn blocks(&self) -> std::ops::Range<usize> {
        1..self.packs.values().map(|pack| pack.blocks.len()).max().expect("there are packs")
    }
}

impl BodySource for Damaged {
    fn records(&self, at: BodyRef) -> Result<Option<Arc<Records>>, SourceError> {
        self.fallbacks.fetch_add(1, Ordering::Relaxed);
        self.rows.records(at)
    }

    fn data(&self, at: BodyRef) -> Result<Option<BodyData>, SourceError> {
        let Pack { blocks, members } = &self.packs[&at];
        let blocks = Box::new(Blocks { all: blocks.clone(), broken: self.broken });
        let columns = Columns::open(blocks, PACK_BYTES_MAX).expect("the directory is intact");
        Ok(Some(BodyData::Columns(Box::new(BodyColumns { columns, members: members.clone() }))))
    }

    fn log_id(&self, number: LogNumber) -> Option<LogId> {
        self.rows.log_id(number)
    }

    fn log_number(&self, log: LogId) -> Option<LogNumber> {
        self.rows.log_number(log)
    }
}

#[test]
fn whichever_block_is_damaged_the_answer_comes_from_the_records() {
    let mut log = Damaged::new();
    for text in OF_VALUES.into_iter().chain(OF_RECORDS) {
        let query = parse(text);
        let expected = CORPUS.rows.ask(&query, LIMIT, None).expect("no cursor");
        for broken in log.blocks() {
            log.broken = broken;
            assert_same(&log.ask(&query), &expected, &query);
        }
        assert!(log.fallbacks.swap(0, Ordering::Relaxed) > 0, "{text} met no damage");
    }
}

#[test]
fn only_the_body_whose_records_are_lost_too_is_reported() {
    let mut log = Damaged::new();
    let mut rows = CORPUS.rows.clone();
    rows.log.lose(rows.postings[2].at);
    log.rows = rows.log.clone();
    // The step makes the query rebuild every column.
    let query = parse("* | rename zone as z | stats count() by z");
    let expected = rows.ask(&query, LIMIT, None).expect("no cursor");
    assert_eq!((expected.complete, expected.problem_count), (false, 1));
    log.broken = 1;
    assert_same(&log.ask(&query), &expected, &query);
}
