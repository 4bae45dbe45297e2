//! What watchers tell the node. The sensor sends each [`Message`] as a line of JSON, and never reads from its socket.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use vigil_model::Timestamp;

use crate::event::Kind;
use crate::{Event, Subject};

/// How often the sensor repeats its [`Report`], which also shows that it is alive.
pub const REPORT_INTERVAL: Duration = Duration::from_secs(2);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Message {
    Event(Event),
    Lost { subject: Subject, cause: Loss, count: u64 },
    Report(Report),
}

/// What the sensor watches, so that the node leaves it out, and what the sensor cannot see.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    pub subjects: BTreeSet<Subject>,
    pub watch: Vec<String>,
    pub gaps: Vec<Gap>,
}

/// Something that cannot be seen at present.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Gap {
    pub subject: Subject,
    pub detail: String,
    /// `None` if privileges are all that is missing. The advice then depends on who lacks them.
    pub fix: Option<String>,
}

impl Gap {
    pub fn new(subject: Subject, detail: impl Into<String>, fix: impl Into<String>) -> Gap {
        Gap { subject, detail: detail.into(), fix: Some(fix.into()) }
    }

    pub fn unprivileged(subject: Subject, detail: impl Into<String>) -> Gap {
        Gap { subject, detail: detail.into(), fix: None }
    }
}

/// Why events are missing or incomplete.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Loss {
    /// A buffer of the kernel was full.
    Kernel,
    /// The sensor's queue was full.
    Queue,
    /// A program had ended before its command line was read.
    TooShort,
    /// A program was too large to hash, or its hash came too late.
    NoHash,
}

impl Loss {
    pub const ALL: [Loss; 4] = [Loss::Kernel, Loss::Queue, Loss::TooShort, Loss::NoHash];

    pub fn name(self) -> &'static str {
        match self {
            Loss::Kernel => "kernel",
            Loss::Queue => "queue",
            Loss::TooShort => "too_short",
            Loss::NoHash => "no_hash",
        }
    }

    /// Describes the loss for the status. An event that is only incomplete shows that itself.
    pub fn gap(self, subject: Subject, count: u64) -> Option<Gap> {
        let name = subject.name();
        let (detail, fix) = match self {
            Loss::Kernel if subject == Subject::Files => (
                format!("the kernel dropped notices about {name}, so brief changes may be missing"),
                "raise fs.inotify.max_queued_events, or list busy paths under `ignore`",
            ),
            Loss::Kernel => (
                format!("the kernel dropped {count} notices about {name}"),
                "raise net.core.rmem_max to 8388608, and restart vigil-sensor",
            ),
            Loss::Queue => (
                format!("the sensor dropped {count} events about {name}, because the node did not take them"),
                "keep the node running and able to write",
            ),
            Loss::TooShort | Loss::NoHash => return None,
        };
        Some(Gap::new(subject, detail, fix))
    }

    /// Returns the event that marks the hole for those who search later.
    pub fn event(self, subject: Subject, count: u64, now: Timestamp) -> Option<Event> {
        let kind = Kind { category: "host", event_type: "error", action: "events_lost" };
        let event = Event::new(subject, kind, now, self.gap(subject, count)?.detail);
        Some(event.with("level", "warn").with("cause", self.name()).with("count", count))
    }
}
