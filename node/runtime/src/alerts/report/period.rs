//! The time ranges that a report compares.

use std::ops::Range;

use vigil_model::Timestamp;

/// The values of a trend: one for each day of a week.
const PARTS: i64 = 7;

#[derive(Clone)]
pub(super) struct Period(pub(super) Range<Timestamp>);

impl Period {
    fn length(&self) -> i64 {
        self.0.end.0.saturating_sub(self.0.start.0)
    }

    pub(super) fn previous(&self) -> Range<Timestamp> {
        Timestamp(self.0.start.0.saturating_sub(self.length()))..self.0.start
    }

    pub(super) fn with_previous(&self) -> Range<Timestamp> {
        self.previous().start..self.0.end
    }

    pub(super) fn parts(&self) -> impl Iterator<Item = Range<Timestamp>> {
        let start = |part| match part {
            PARTS => self.0.end,
            part => Timestamp(self.0.start.0 + self.length() / PARTS * part),
        };
        (0..PARTS).map(move |part| start(part)..start(part + 1))
    }
}
