//! Traces an event through the pipeline: how it was parsed, and what it is after each stage.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use serde_json::Value as Json;
use vigil_client::row::json_of;
use vigil_ingest::{Event, Explain, Shown, StageOutcome};

/// Fields by name.
pub type Fields = BTreeMap<String, Json>;

/// The trace of one event.
#[derive(Debug, Default)]
pub struct Trace {
    pub line: u64,
    pub format: String,
    pub parsed: Fields,
    pub stages: Vec<Stage>,
}

/// Traces that have not been shown yet. Bounded by the size of a piece of input.
pub type Traces = Arc<Mutex<Vec<Trace>>>;

/// The result of one stage.
#[derive(Debug)]
pub struct Stage {
    pub name: &'static str,
    pub kept: bool,
    pub after: Fields,
}

/// Collects the decoder's callbacks. Emits each trace when the next event starts, or on drop.
pub struct Tracer {
    out: Traces,
    current: Option<Trace>,
}

impl Tracer {
    /// Creates a tracer that appends to `out`.
    pub fn new(out: Traces) -> Tracer {
        Tracer { out, current: None }
    }

    /// Converts into a callback for [`vigil_ingest::Decoder::explain`].
    pub fn into_explain(mut self) -> Explain {
        Box::new(move |shown, event| self.see(shown, event))
    }

    fn see(&mut self, shown: Shown<'_>, event: &Event<'_>) {
        match shown {
            Shown::Parsed { format, line } => {
                self.hand_on();
                let format = format.to_owned();
                let parsed = fields(event);
                self.current = Some(Trace { line, format, parsed, stages: Vec::new() });
            }
            Shown::Stage(name, outcome) => {
                let trace = self.current.as_mut().expect("an event is parsed before a stage sees it");
                trace.stages.push(Stage { name, kept: outcome == StageOutcome::Keep, after: fields(event) });
            }
        }
    }

    fn hand_on(&mut self) {
        if let Some(trace) = self.current.take() {
            self.out.lock().push(trace);
        }
    }
}

impl Drop for Tracer {
    fn drop(&mut self) {
        self.hand_on();
    }
}

fn fields(event: &Event<'_>) -> Fields {
    let time = match event.time_assumed {
        true => format!("{} (arrival)", event.time),
        false => event.time.to_string(),
    };
    let own = event.fields.iter().map(|(name, value)| (name.to_owned(), json_of(&value)));
    own.chain([("_time".to_owned(), Json::from(time))]).collect()
}

impl Trace {
    /// Returns the event's fields after the last stage.
    pub fn event(&self) -> &Fields {
        self.stages.last().map_or(&self.parsed, |stage| &stage.after)
    }
}
