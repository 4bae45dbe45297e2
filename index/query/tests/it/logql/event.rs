//! Runs a log query on one event, as the engine does.

use std::collections::BTreeMap;

use vigil_model::{Timestamp, Value};
use vigil_query::logql::{self, Expression, Labels, LogLine, Pipeline, parse, translate};
use vigil_query::{Fields, Matcher, Pipe, TimeRange};

/// 2026-01-31T12:00:00.25Z
const TIME: i64 = 1_769_860_800_250_000_000;

/// An event whose fields are all text.
#[derive(Clone, Debug, Default)]
pub(super) struct Event(pub(super) BTreeMap<&'static str, &'static str>);

impl Event {
    /// A line that was pushed with the label `app` and the metadata `lane`.
    pub(super) fn pushed(line: &'static str) -> Event {
        Event(
            [("_stream_fields", "app"), ("app", "shop"), ("lane", "slow"), ("source", "loki"), ("message", line)]
                .into(),
        )
    }

    /// Returns the line that `query` produces from this event, or `None` if it does not match.
    pub(super) fn answer(&self, query: &str) -> Option<LogLine> {
        let log = match parse(query) {
            Ok(Expression::Log(log)) => log,
            other => panic!("{query}: {other:?}"),
        };
        let plan = translate(&log, TimeRange::ALL, &Labels::default(), TIME);
        let passes = Matcher::new(&plan.events.filter).matches(self)
            && plan.events.pipes.iter().all(|pipe| self.through(pipe).is_some());
        passes.then(|| LogLine::of(&self.through(&plan.lines).expect("it passed already")).expect("a line"))
    }

    /// Returns the text columns that a pipeline produces from this event.
    fn through(&self, pipe: &Pipe) -> Option<Event> {
        let Pipe::Logql(pipeline) = pipe else { panic!("{pipe} is no pipeline") };
        let mut row = Event::default();
        let mut keep = |name, value: Value<'_>| _ = row.0.insert(name, value.to_string().leak());
        Pipeline::run(pipeline, self, &mut keep).then_some(row)
    }
}

impl<'a> logql::Event<'a> for Event {
    fn time(&self) -> i64 {
        TIME
    }

    fn text(&self, field: &str) -> Option<&'a str> {
        self.0.get(field).copied()
    }

    fn each(&self, each: &mut dyn FnMut(&'a str, Value<'a>)) {
        self.0.iter().for_each(|(name, value)| each(name, Value::Str(value)));
    }

    fn keep(&self, text: &str) -> &'a str {
        text.to_owned().leak()
    }
}

impl Fields for Event {
    fn event_time(&self) -> Option<Timestamp> {
        Some(Timestamp(TIME))
    }

    fn value(&self, name: &str) -> Option<Value<'_>> {
        self.0.get(name).map(|text| Value::Str(text))
    }

    fn some(&self, holds: &mut dyn FnMut(&Value<'_>) -> bool) -> bool {
        self.0.values().any(|text| holds(&Value::Str(text)))
    }
}
