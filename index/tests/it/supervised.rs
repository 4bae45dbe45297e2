//! Verifies that every stage of a query accounts for its memory and leaves off when it is stopped.
//!
//! Work is counted, not timed: a small budget stops a query at a known point, and the rows that it reads and the memory
//! that it takes after that show how far it went on.

use std::sync::Arc;

use vigil_index::{
    Answer, Execution, MemoryExceeded, MemoryLog, NoPostings, Options, Posting, QueryError, QueryMemory, Requester,
    Sources,
};
use vigil_model::{BlockRef, Class, Epoch, LogId, LogNumber, NodeId, RecordBuilder, Records, Timestamp, Value};
use vigil_query::{Permission, parse};

const MIB: u64 = 1 << 20;
const EVENTS: u64 = 2_000;
/// Makes a thousand rows of every event.
const WINDOWS: &str = "windows range 1d step 1s from 1970-01-01T01:00:00Z count 1000";

fn events() -> (MemoryLog, Vec<Posting>) {
    let mut log = MemoryLog::default();
    let mut postings = Vec::new();
    log.name(LogNumber(1), LogId { node: NodeId([1; 32]), epoch: Epoch([2; 16]) });
    for seq in 0..EVENTS / 500 {
        let mut records = Records::new();
        let mut fields = RecordBuilder::new();
        for i in seq * 500..(seq + 1) * 500 {
            fields.clear();
            fields.push("i", Value::Int(i as i64));
            fields.push("host", Value::Str("h"));
            fields.push("message", Value::Str(&format!("{i:x>200}")));
            records.push(&mut fields, Timestamp(i as i64), false).expect("small");
        }
        postings.extend(log.add(BlockRef { log: LogNumber(1), seq }, Class::Logs, seq + 1, &records));
    }
    (log, postings)
}

/// Runs a query within this budget. Also returns whether it was stopped.
fn run(text: &str, memory: &Arc<QueryMemory>) -> (Answer, Result<(), QueryError>) {
    let (log, postings) = events();
    let query = parse(text, Timestamp(0)).unwrap_or_else(|error| panic!("{}", error.render(text)));
    let permitted = Permission::everything().allow(query, Class::Logs).expect("permitted");
    let options =
        Options { node: NodeId([1; 32]), limit: 100, requested_at: Timestamp(0), cursor: None, bytes_max: None };
    let supervisor = memory.supervise(Requester::Node);
    let execution = Execution::new(&permitted, &options, Sources { index: &NoPostings, tail: &postings, bodies: &log });
    let execution = execution.expect("no cursor").supervised(&supervisor);
    let mut partial = execution.evaluator.partial();
    let mut work = execution.work();
    while let Some(slice) = work.take(&execution) {
        work.put_back(execution.run_slice(&slice, &log, &mut partial, &|| false));
    }
    (execution.finish(partial, work.into_cut(), &log), supervisor.check())
}

#[track_caller]
fn assert_stops_at_the_budget(text: &str, limit: u64) -> Answer {
    let memory = QueryMemory::new(limit);
    let (answer, ended) = run(text, &memory);
    assert_eq!(ended, Err(QueryError::Memory(MemoryExceeded::Alone { limit })), "{text}");
    assert!(!answer.complete && answer.rows.is_empty() && answer.cursor.is_none(), "{text}");
    let usage = memory.usage();
    assert!(usage.peak < limit + limit / 4, "{text} went on: {usage:?}");
    assert_eq!(usage.held, 0, "{text}");
    answer
}

#[test]
fn steps_and_heads_can_be_cancelled_within_a_body() {
    for head in ["sort by (i) | stats count()", "stats by (i, _time) count()", "uniq by (i, _time)"] {
        let answer = assert_stops_at_the_budget(&format!("* | {WINDOWS} | {head}"), MIB);
        assert!(answer.stats.bodies_read == 1 && answer.stats.rows_matched < 50, "{head}: {:?}", answer.stats);
    }
}

#[test]
fn the_pipes_after_the_head_can_be_cancelled() {
    for rest in [
        format!("{WINDOWS} | stats count()"),
        "join by (host) (* | limit 1000) prefix o | stats count()".to_owned(),
        "format '<message><message><message><message>' as a | format '<a><a><a><a><a><a><a><a>' as b".to_owned(),
        format!("sort by ({}) | stats count()", ["message"; 30].join(", ")),
    ] {
        let answer = assert_stops_at_the_budget(
            &format!("* | sort by (i) | limit 1999 | offset 1 | filter * | {rest}"),
            4 * MIB,
        );
        assert_eq!(answer.stats.rows_matched.min(EVENTS), EVENTS, "{rest}: the head had finished");
    }
}

#[test]
fn every_kind_of_aggregation_is_accounted_for() {
    for head in [
        "stats by (message) count_uniq(i), values(host), median(i)",
        "top 5 by (message)",
        "field_values message",
        "facets max_values_per_field 5000 max_value_len 500",
    ] {
        let memory = QueryMemory::new(200 << 10);
        assert!(run(&format!("* | {head}"), &memory).1.is_err(), "{head}");
    }
}

#[test]
fn a_query_within_the_budget_is_complete_and_gives_everything_back() {
    let memory = QueryMemory::new(16 * MIB);
    let (answer, ended) = run("* | stats by (message) count() as n | sort by (message) | stats sum(n) as n", &memory);
    assert_eq!((ended, answer.complete), (Ok(()), true));
    assert_eq!(answer.rows[0].get("n").map(ToString::to_string), Some(EVENTS.to_string()));
    assert!(memory.usage().peak > EVENTS * 200 && memory.usage().held == 0, "{:?}", memory.usage());
}
