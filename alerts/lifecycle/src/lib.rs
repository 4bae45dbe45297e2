//! The states of an alert, which are the same whatever raises it.
//!
//! ```text
//! pending ─► firing ─► recovering ─► resolved
//!              ▲            │            │
//!              └─ flapping ◄┴────────────┘
//! ```
//!
//! A source only says whether its [`Condition`] holds at a time. While it cannot tell, the alert is unknown and stays
//! where it is.

mod missing_data;
#[cfg(test)]
mod tests;
mod timing;

use vigil_model::Timestamp;

pub use self::missing_data::{Footing, Gap, Lack, Shortage};
pub use self::timing::Timing;

/// How some events have come in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Arrival {
    /// They had all reached a node by this time.
    pub by: Timestamp,
    /// The seconds that the slowest of them took.
    pub delay_s: u32,
}

impl Arrival {
    pub fn joined(self, other: Arrival) -> Arrival {
        Arrival { by: self.by.max(other.by), delay_s: self.delay_s.max(other.delay_s) }
    }

    pub fn delay_ms(self) -> i64 {
        i64::from(self.delay_s) * 1_000
    }
}

/// What a source observes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Condition {
    Holds,
    Clear,
    /// The data that would decide is missing.
    Unknown,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    /// The condition holds, but not yet for long enough.
    Pending,
    Firing,
    Unknown,
    /// The condition is clear, but not yet for long enough.
    Recovering,
    /// The condition has come back, and has not been steady since.
    Flapping,
    /// Also the phase of an alert that has never fired.
    Resolved,
}

/// The state of one alert.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Lifecycle {
    /// Since when the condition has held without being clear in between.
    pub holding_since: Option<Timestamp>,
    /// The last time that it fired.
    pub occurrence: Option<Occurrence>,
    pub is_unknown: bool,
}

/// One time that an alert fires, which is one incident.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Occurrence {
    /// When the condition began to hold.
    pub since: Timestamp,
    pub clear_since: Option<Timestamp>,
    pub ended: Option<Timestamp>,
    pub relapses: Relapses,
}

/// How the condition of an occurrence has come back.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Relapses {
    /// The time of the last one, while the alert is flapping.
    pub latest: Option<Timestamp>,
    /// How many came after the alert had been resolved.
    pub reopenings: u32,
}

impl Phase {
    pub fn name(self) -> &'static str {
        match self {
            Phase::Pending => "pending",
            Phase::Firing => "firing",
            Phase::Unknown => "unknown",
            Phase::Recovering => "recovering",
            Phase::Flapping => "flapping",
            Phase::Resolved => "resolved",
        }
    }
}

impl Occurrence {
    pub fn beginning(since: Timestamp) -> Occurrence {
        Occurrence { since, clear_since: None, ended: None, relapses: Relapses::default() }
    }

    pub fn is_open(&self) -> bool {
        self.ended.is_none()
    }

    /// Returns when it is resolved if its condition stays clear.
    pub fn resolves_at(&self, timing: &Timing) -> Option<Timestamp> {
        let confirmation = match self.relapses.latest {
            Some(_) => timing.keep_firing.max(timing.flap_window),
            None => timing.keep_firing,
        };
        Some(self.clear_since?.plus(confirmation))
    }

    fn go_on(&mut self, at: Timestamp, timing: &Timing) {
        if self.clear_since.take().is_some() {
            self.relapses.latest = Some(at);
        }
        self.relapses.latest.take_if(|latest| at >= latest.plus(timing.flap_window));
    }

    fn recover(&mut self, at: Timestamp, timing: &Timing) {
        self.clear_since.get_or_insert(at);
        if self.resolves_at(timing).is_some_and(|due| at >= due) {
            self.ended = Some(at);
        }
    }

    fn reopened(self, at: Timestamp) -> Occurrence {
        let relapses = Relapses { latest: Some(at), reopenings: self.relapses.reopenings.saturating_add(1) };
        Occurrence { relapses, ..Occurrence::beginning(self.since) }
    }
}

impl Lifecycle {
    pub fn observe(&mut self, condition: Condition, at: Timestamp, timing: &Timing) {
        self.is_unknown = condition == Condition::Unknown;
        let open = self.occurrence.as_mut().filter(|occurrence| occurrence.is_open());
        match condition {
            Condition::Unknown => {}
            Condition::Clear => {
                self.holding_since = None;
                if let Some(open) = open {
                    open.recover(at, timing);
                }
            }
            Condition::Holds => {
                let since = *self.holding_since.get_or_insert(at);
                match open {
                    Some(open) => open.go_on(at, timing),
                    None if at >= since.plus(timing.pending) => self.fire(since, at, timing),
                    None => {}
                }
            }
        }
    }

    fn fire(&mut self, since: Timestamp, at: Timestamp, timing: &Timing) {
        let is_recent = |last: &Occurrence| last.ended.is_some_and(|ended| since < ended.plus(timing.flap_window));
        let continued = self.occurrence.filter(is_recent).map(|last| last.reopened(at));
        self.occurrence = Some(continued.unwrap_or(Occurrence::beginning(since)));
    }

    /// Takes over what the cluster knows. What held before the alert last ended does not count again.
    pub fn adopt(&mut self, occurrence: Option<Occurrence>) {
        self.occurrence = occurrence;
        self.holding_since.take_if(|since| Some(*since) <= occurrence.and_then(|last| last.ended));
    }

    /// Returns the occurrence that has not ended.
    pub fn open(&self) -> Option<Occurrence> {
        self.occurrence.filter(Occurrence::is_open)
    }

    /// Returns when the alert became pending; `None` if it is resolved.
    pub fn active_since(&self) -> Option<Timestamp> {
        self.open().map(|open| open.since).or(self.holding_since)
    }

    pub fn phase(&self) -> Phase {
        match self.open() {
            None if self.holding_since.is_none() => Phase::Resolved,
            _ if self.is_unknown => Phase::Unknown,
            None => Phase::Pending,
            Some(open) if open.relapses.latest.is_some() => Phase::Flapping,
            Some(open) if open.clear_since.is_some() => Phase::Recovering,
            Some(_) => Phase::Firing,
        }
    }
}
