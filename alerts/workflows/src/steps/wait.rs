//! `wait`: pauses a run for a time, or until the incident is acknowledged or resolved.

use std::time::Duration;

use vigil_model::Timestamp;
use vigil_model::tree::Options;
use vigil_model::units::{duration_text, parse_duration};

use super::Task;
use crate::Attention;
use crate::document::{Scope, required};
use crate::limits::WAIT_MAX;
use crate::runs::{Report, StepResult};

#[derive(Clone, Copy, Debug)]
pub(crate) enum Wait {
    For(Duration),
    Until(Attention),
}

pub(super) fn read(options: &mut Options<'_, '_>, _: &Scope<'_>) -> Option<Task> {
    let wait = required(options, "for", |text| match (text, parse_duration(text)) {
        ("acknowledged", _) => Ok(Wait::Until(Attention::Acknowledged)),
        ("resolved", _) => Ok(Wait::Until(Attention::Resolved)),
        (_, Ok(span)) if span <= WAIT_MAX => Ok(Wait::For(span)),
        _ => Err(format!("expected `acknowledged`, `resolved` or a duration of up to {}", duration_text(WAIT_MAX))),
    });
    wait.map(Task::Wait)
}

impl Wait {
    pub(crate) fn begin(self) -> Report {
        Report::new(StepResult::Waiting, format!("waiting {self}"))
    }

    /// Returns the step's result once the wait that began at `since` is over.
    pub(crate) fn end(self, since: Timestamp, attention: Option<Attention>, now: Timestamp) -> Option<Report> {
        match self {
            Wait::For(span) => (now >= since.plus(span)).then(|| Report::done(format!("waited {self}"))),
            Wait::Until(wanted) => {
                let reached = attention.filter(|state| [wanted, Attention::Resolved].contains(state))?;
                Some(Report::done(format!("the incident is {}", reached.name())))
            }
        }
    }

    pub(super) fn preview(self) -> Report {
        Report::done(format!("would wait {self}"))
    }
}

impl std::fmt::Display for Wait {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Wait::For(span) => write!(f, "for {}", duration_text(*span)),
            Wait::Until(state) => write!(f, "until the incident is {}", state.name()),
        }
    }
}
