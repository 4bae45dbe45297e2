//! The query languages. A query that parses must survive a round trip through its printed form, and run without a
//! panic.

use std::ops::ControlFlow;

use vigil_index::{MemoryLog, Options};
use vigil_model::{BlockRef, Class, Epoch, LogId, LogNumber, NodeId, Records};
use vigil_promql::{Column, Engine, Run, Selection, Storage, StorageError};
use vigil_query::{Matcher, Permission, Query, TimeRange, logql, parse, parse_json, to_json};

use crate::{NOW, sample_records};

pub(crate) fn vql(text: &str) {
    let query = match parse(text, NOW) {
        Ok(query) => query,
        Err(error) => return drop(error.render(text)),
    };
    let written = query.to_string();
    let again = parse(&written, NOW).unwrap_or_else(|error| panic!("{}", error.render(&written)));
    assert_eq!(again.to_string(), written);
    let matcher = Matcher::new(&query.filter);
    for record in sample_records().iter().flatten() {
        assert_eq!(matcher.matches(&record), query.filter.matches(&record), "{written}");
    }
    execute(query);
}

pub(crate) fn json(text: &str) {
    let Ok(query) = parse_json(text, NOW) else { return };
    let written = to_json(&query).to_string();
    let again = parse_json(&written, NOW).unwrap_or_else(|error| panic!("{error}: {written}"));
    assert_eq!(again.to_string(), query.to_string());
    execute(query);
}

pub(crate) fn logql(text: &str) {
    let expression = match logql::parse(text) {
        Ok(expression) => expression,
        Err(error) => return drop(error.render(text)),
    };
    let written = expression.to_string();
    let again = logql::parse(&written).unwrap_or_else(|error| panic!("{}", error.render(&written)));
    assert_eq!(again.to_string(), written);
    if let logql::Expression::Log(log) = expression {
        let mut plan = logql::translate(&log, TimeRange::ALL, &logql::Labels::default(), NOW.0);
        plan.events.pipes.push(plan.lines);
        execute(plan.events);
    }
}

fn execute(query: Query) {
    execute_on(&sample_records(), query);
}

pub(crate) fn execute_on(records: &Records, query: Query) {
    let Ok(permitted) = Permission::everything().allow(query, Class::Logs) else { return };
    let node = NodeId([1; 32]);
    let mut log = MemoryLog::default();
    log.name(LogNumber(0), LogId { node, epoch: Epoch([1; 16]) });
    let posting = log.add(BlockRef { log: LogNumber(0), seq: 0 }, Class::Logs, 1, records);
    let options = Options { node, limit: 10, requested_at: NOW, cursor: None, bytes_max: None };
    let _ = vigil_index::scan(&permitted, &options, posting.as_slice(), &log);
}

pub(crate) fn promql(text: &str) {
    let Ok(query) = vigil_promql::Query::parse(text) else { return };
    let written = query.to_string();
    let again = vigil_promql::Query::parse(&written).unwrap_or_else(|error| panic!("{error}: {written}"));
    assert_eq!(again.to_string(), written);
    let options = vigil_promql::Options { samples_max: 10_000, ..vigil_promql::Options::default() };
    let engine = Engine { storage: &Buckets, options, is_cancelled: &|| false };
    let _ = engine.instant(&query, 60_000);
    let _ = engine.range(&query, 0, 60_000, 30_000);
}

/// Answers every selector with the buckets of one classic histogram.
struct Buckets;

impl Storage for Buckets {
    fn select(
        &self,
        selection: &Selection<'_>,
        visit: &mut dyn FnMut(Run<'_>) -> ControlFlow<()>,
    ) -> Result<Vec<String>, StorageError> {
        for (bound, values) in [("1", [1.0, 5.0, 2.0]), ("+Inf", [3.0, f64::NAN, 9.0])] {
            let all = Column { times: &[0, 30_000, 60_000], values: &values, start_times: &[] };
            let floats = all.between(selection.start, selection.end);
            let labels = [("__name__", "a"), ("le", bound)];
            if visit(Run::new(&labels, floats, Column::default())).is_break() {
                break;
            }
        }
        Ok(Vec::new())
    }
}

/// TraceQL has no printed form.
pub(crate) fn traceql(text: &str) {
    let _ = vigil_traceql::parse_attribute(text);
    if let Err(error) = vigil_traceql::parse(text) {
        let _ = error.render(text);
    }
}
