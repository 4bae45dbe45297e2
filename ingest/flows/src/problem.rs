//! Describes flows that are lost, delayed or undercounted.

use std::fmt;

use vigil_model::Value;

use crate::message::{Origin, Version};

/// Something that keeps an exporter's flows from being stored or counted in full.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Problem {
    pub origin: Origin,
    pub kind: ProblemKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProblemKind {
    /// The sequence numbers skipped this many flows or, in NetFlow v9, datagrams.
    Gap(u64),
    /// This many data sets were dropped, because their template did not arrive in time or there was no room to wait.
    Undecoded(u64),
    /// Data has begun to wait for the template with this id.
    Waiting(u16),
    /// This many flows were stored as unsampled before the exporter stated a sampling rate.
    Unscaled(u64),
}

impl Problem {
    /// Returns how many flows, datagrams or sets are lost for good.
    pub fn lost(&self) -> u64 {
        match self.kind {
            ProblemKind::Gap(count) | ProblemKind::Undecoded(count) => count,
            ProblemKind::Waiting(_) | ProblemKind::Unscaled(_) => 0,
        }
    }

    /// Passes on the fields of the event that records it.
    pub fn fields(&self, put: &mut dyn FnMut(&str, Value<'_>)) {
        let (action, level) = match self.kind {
            ProblemKind::Gap(_) => ("sequence_gap", "warn"),
            ProblemKind::Undecoded(_) => ("template_missing", "warn"),
            ProblemKind::Waiting(_) => ("template_awaited", "info"),
            ProblemKind::Unscaled(_) => ("sampling_rate_late", "warn"),
        };
        put("event.action", Value::Str(action));
        put("event.dataset", Value::Str("netflow.problem"));
        put("level", Value::Str(level));
        put("message", Value::Str(&self.to_string()));
        put("netflow.lost", Value::Int(self.lost().try_into().unwrap_or(i64::MAX)));
        put("netflow.version", Value::Int(self.origin.version as i64));
        put("observer.ip", Value::Str(&self.origin.address.ip().to_string()));
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let origin = self.origin;
        match self.kind {
            ProblemKind::Gap(count) => {
                let unit = if origin.version == Version::V9 { "datagram" } else { "flow" };
                write!(f, "{} from {origin} did not arrive", Counted(count, unit))
            }
            ProblemKind::Undecoded(count) => write!(
                f,
                "dropped {} of flows from {origin} for lack of a template; let the exporter send its templates more often",
                Counted(count, "set")
            ),
            ProblemKind::Waiting(template) => write!(f, "flows from {origin} are waiting for template {template}"),
            ProblemKind::Unscaled(count) => write!(
                f,
                "stored {} from {origin} before its sampling rate arrived; if it sampled them, their bytes and packets are too low",
                Counted(count, "flow")
            ),
        }
    }
}

/// A number with a noun in the singular or plural.
pub(crate) struct Counted(pub(crate) u64, pub(crate) &'static str);

impl fmt::Display for Counted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Counted(count, noun) = *self;
        write!(f, "{count} {noun}{}", if count == 1 { "" } else { "s" })
    }
}
