//! Asks an input for events, and saves its cursor once they are stored.

use std::time::Duration;

use serde_json::value::RawValue;

use crate::PluginError;
use crate::limits::CURSOR_BYTES_MAX;
use crate::protocol::{Answer, Request};
use crate::supervisor::Supervisor;

/// One answer of an input.
pub struct Pulled {
    /// The JSON of each event, not yet scrubbed.
    pub events: Vec<String>,
    /// How long to wait before the next request.
    pub pause: Duration,
    /// `None` if it has not moved.
    pub cursor: Option<Box<RawValue>>,
}

impl Pulled {
    pub(crate) fn read(answer: &Answer<'_>, before: &RawValue, interval: Duration) -> Result<Pulled, PluginError> {
        let events: Vec<String> = answer.events()?.iter().map(|event| event.get().to_owned()).collect();
        let cursor = answer.cursor.filter(|cursor| cursor.get() != before.get());
        if cursor.is_some_and(|cursor| cursor.get().len() > CURSOR_BYTES_MAX) {
            return Err(PluginError::CursorTooLong);
        }
        let pause = if events.is_empty() { interval } else { Duration::ZERO };
        Ok(Pulled { events, pause, cursor: cursor.map(ToOwned::to_owned) })
    }
}

/// How far the node has come with the last answer of an input.
#[derive(Default)]
pub(crate) enum Progress {
    #[default]
    Settled,
    /// Its events are not known to be stored.
    Storing,
    /// Its events are stored, but this cursor is not.
    Saving(Box<RawValue>),
}

impl Progress {
    pub(crate) fn pull(&mut self, supervisor: &mut Supervisor) -> Result<Pulled, PluginError> {
        supervisor.serve(|supervisor| {
            self.settle(supervisor)?;
            let cursor = supervisor.shared.files.cursor()?;
            let interval = supervisor.definition().interval;
            let pulled = supervisor.ask(Request::After(&cursor), |answer| Pulled::read(answer, &cursor, interval))?;
            supervisor.status().events += pulled.events.len() as u64;
            *self = Progress::Storing;
            Ok(pulled)
        })
    }

    /// If the cursor cannot be saved, the next pull tries again, and reports the failure.
    pub(crate) fn acknowledge(&mut self, supervisor: &mut Supervisor, pulled: Pulled) -> Result<(), PluginError> {
        *self = pulled.cursor.map_or(Progress::Settled, Progress::Saving);
        self.settle(supervisor)
    }

    fn settle(&mut self, supervisor: &mut Supervisor) -> Result<(), PluginError> {
        match self {
            Progress::Settled => {}
            // The process would take another request for an acknowledgement.
            Progress::Storing => supervisor.finish(),
            Progress::Saving(cursor) => supervisor.shared.files.save_cursor(cursor)?,
        }
        *self = Progress::Settled;
        Ok(())
    }
}
