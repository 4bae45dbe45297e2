//! Verifies that a query falls back to records where columns are damaged, and counts no row twice.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use vigil_columns::BodyData;
use vigil_index::{Answer, BodySource, MemoryLog, SourceError, scan};
use vigil_model::{BodyRef, LogId, LogNumber, Records};
use vigil_query::Query;

use super::corpus::CORPUS;
use super::queries::{OF_RECORDS, OF_VALUES};
use super::{assert_same, parse};
use crate::pages::{options, permit};

const LIMIT: usize = 100;

/// The corpus in packs, in each of which some pieces are damaged.
struct Damaged {
    rows: MemoryLog,
    packs: MemoryLog,
    /// Number of bodies that were asked for as records.
    fallbacks: AtomicUsize,
}

impl Damaged {
    fn new() -> Damaged {
        let packs = CORPUS.columns[1].log.clone();
        Damaged { rows: CORPUS.rows.log.clone(), packs, fallbacks: AtomicUsize::new(0) }
    }

    fn ask(&self, query: &Query) -> Answer {
        scan(&permit(query), &options(LIMIT, None), &CORPUS.rows.postings, self).expect("no cursor")
    }
}

impl BodySource for Damaged {
    fn records(&self, at: BodyRef) -> Result<Option<Arc<Records>>, SourceError> {
        self.fallbacks.fetch_add(1, Ordering::Relaxed);
        self.rows.records(at)
    }

    fn data(&self, at: BodyRef) -> Result<Option<BodyData>, SourceError> {
        self.packs.data(at)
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
        for block in 0.. {
            if !log.packs.damage_columns(block, 2) {
                break;
            }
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
    let query = parse("* | rename zone as z | stats count() by z");
    let expected = rows.ask(&query, LIMIT, None).expect("no cursor");
    assert_eq!((expected.complete, expected.problem_count), (false, 1));
    log.packs.damage_columns(0, 1);
    assert_same(&log.ask(&query), &expected, &query);
}
