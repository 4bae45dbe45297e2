//! Tests that queries share the pool, that a failing one harms no other, and that a stopped one ends.

use std::sync::atomic::AtomicUsize;

use vigil_index::{MemoryLog, NoPostings, Options, Posting, QueryMemory, Requester, SourceError, Sources};
use vigil_model::{
    BlockRef, BodyRef, Class, Epoch, LogId, LogNumber, NodeId, RecordBuilder, Records, Timestamp, Value,
};
use vigil_query::{Permission, parse};

use super::*;

/// A log of a few blocks, optionally with a body that panics when read.
struct Bodies {
    log: MemoryLog,
    trap: Option<BodyRef>,
    reads: AtomicUsize,
    /// Reading waits while this is locked.
    gate: Mutex<()>,
}

impl BodySource for Bodies {
    fn records(&self, at: BodyRef) -> Result<Option<Arc<Records>>, SourceError> {
        assert_ne!(self.trap, Some(at), "this is meant to panic");
        self.reads.fetch_add(1, Ordering::Relaxed);
        drop(self.gate.lock());
        self.log.records(at)
    }

    fn log_id(&self, number: LogNumber) -> Option<LogId> {
        self.log.log_id(number)
    }

    fn log_number(&self, log: LogId) -> Option<LogNumber> {
        self.log.log_number(log)
    }
}

fn world(blocks: u64) -> (Bodies, Vec<Posting>) {
    let mut log = MemoryLog::default();
    let mut postings = Vec::new();
    log.name(LogNumber(1), LogId { node: NodeId([1; 32]), epoch: Epoch([2; 16]) });
    for seq in 1..=blocks {
        let mut records = Records::new();
        let mut builder = RecordBuilder::new();
        for n in 0..500 {
            builder.clear();
            builder.push("n", Value::Int(n));
            records.push(&mut builder, Timestamp(seq as i64 * 1_000 + n), false).expect("small");
        }
        postings.extend(log.add(BlockRef { log: LogNumber(1), seq }, Class::Logs, seq, &records));
    }
    (Bodies { log, trap: None, reads: AtomicUsize::new(0), gate: Mutex::new(()) }, postings)
}

fn execution_of(text: &str, bodies: &Bodies, postings: &[Posting]) -> Execution {
    let query = parse(text, Timestamp(0)).expect("a query");
    let question = Permission::everything().allow(query, Class::Logs).expect("permitted");
    let options =
        Options { node: NodeId([1; 32]), limit: 100, requested_at: Timestamp(0), cursor: None, bytes_max: None };
    Execution::new(&question, &options, Sources { index: &NoPostings, tail: postings, bodies }).expect("no cursor")
}

#[test]
fn concurrent_queries_get_the_same_answers() {
    let (bodies, postings) = world(40);
    let bodies = Arc::new(bodies);
    let pool = Pool::start(3).expect("threads");
    std::thread::scope(|scope| {
        for n in 0..12 {
            let pool = &pool;
            let bodies = &bodies;
            let postings = &postings;
            scope.spawn(move || {
                let execution = execution_of(&format!("n:{n} | stats count() as c"), bodies, postings);
                let answer = pool.run(execution, bodies.clone()).expect("no panic");
                let count = answer.rows.first().and_then(|row| row.get("c")).map(|value| format!("{value:?}"));
                assert_eq!(count, Some(format!("{:?}", vigil_index::OwnedValue::Int(40))));
                assert!(answer.complete && answer.stats.cpu_us > 0);
            });
        }
    });
}

#[test]
fn a_query_without_data_is_answered() {
    let (bodies, _) = world(1);
    let execution = execution_of("*", &bodies, &[]);
    let answer = Pool::start(1).expect("threads").run(execution, Arc::new(bodies));
    assert!(answer.is_ok_and(|answer| answer.complete && answer.rows.is_empty()));
}

#[test]
fn a_query_that_panics_harms_no_other() {
    let (mut bodies, postings) = world(10);
    let trap = postings[3].at;
    bodies.trap = Some(trap);
    let bodies = Arc::new(bodies);
    let pool = Pool::start(2).expect("threads");
    for _ in 0..3 {
        let answer = pool.run(execution_of("n:1", &bodies, &postings), bodies.clone());
        assert!(answer.is_err_and(|why| why.to_string().contains("internal error")));
    }
    let others: Vec<_> = postings.iter().copied().filter(|posting| posting.at != trap).collect();
    let answer = pool.run(execution_of("n:499", &bodies, &others), bodies.clone()).expect("no trap");
    assert_eq!(answer.rows.len(), 9);
}

#[test]
fn a_query_that_is_stopped_reads_no_further() {
    let (bodies, postings) = world(40);
    let bodies = Arc::new(bodies);
    let supervisor = QueryMemory::new(u64::MAX).supervise(Requester::Node);
    supervisor.stop();
    let pool = Pool::start(2).expect("threads");
    let answer =
        pool.run(execution_of("n:1", &bodies, &postings).supervised(&supervisor), bodies.clone()).expect("no panic");
    assert!(!answer.complete);
    assert_eq!(bodies.reads.load(Ordering::Relaxed), 0);
}

#[test]
fn a_query_is_answered_while_another_holds_up_every_worker() {
    let (slow, slow_postings) = world(1);
    let (quick, postings) = world(10);
    let slow = Arc::new(slow);
    let quick = Arc::new(quick);
    let pool = Pool::start(1).expect("threads");
    std::thread::scope(|scope| {
        let _closed = slow.gate.lock();
        scope.spawn(|| pool.run(execution_of("n:1", &slow, &slow_postings), slow.clone()));
        while slow.reads.load(Ordering::Relaxed) == 0 {
            std::thread::yield_now();
        }
        let answer = pool.run(execution_of("n:1", &quick, &postings), quick.clone()).expect("no panic");
        assert_eq!(answer.rows.len(), 10);
    });
}
