//! A swap: two people each take one shift of the other.

use std::ops::Range;

use vigil_model::Timestamp;

use crate::limits::RANGE_DAYS_MAX;
use crate::time::plus_days;
use crate::{Effect, Invalid, Override, Schedule, same_person};

/// The shift that a person gives away: the one that contains `at`, or else their next.
#[derive(Clone, Copy, Debug)]
pub struct SwapSide<'p> {
    pub person: &'p str,
    pub at: Timestamp,
}

/// Why two shifts cannot be swapped.
#[derive(Debug, thiserror::Error)]
pub enum SwapError {
    #[error("a swap needs two different people")]
    SamePerson,
    #[error("a shift in the past cannot be swapped")]
    Past,
    #[error("{0:.64} has no shift from that time on that ends within the next {RANGE_DAYS_MAX} days")]
    NoShift(String),
    #[error("{0} is already on call during the shift of {1}")]
    AlreadyOnCall(String, String),
    #[error(transparent)]
    Invalid(#[from] Invalid),
}

impl Schedule {
    /// Returns the overrides that swap two shifts. Of a running shift, only the rest is swapped.
    pub fn swap(&self, one: SwapSide<'_>, other: SwapSide<'_>, now: Timestamp) -> Result<[Override; 2], SwapError> {
        if same_person(one.person, other.person) {
            return Err(SwapError::SamePerson);
        }
        Ok([self.hand_over(one, other.person, now)?, self.hand_over(other, one.person, now)?])
    }

    fn hand_over(&self, giver: SwapSide<'_>, taker: &str, now: Timestamp) -> Result<Override, SwapError> {
        let behind = plus_days(now, -RANGE_DAYS_MAX).max(giver.at)..now;
        if self.times_of(giver.person, behind).iter().any(|shift| shift.end < now) {
            return Err(SwapError::Past);
        }
        let ahead = now..plus_days(now, RANGE_DAYS_MAX);
        let is_meant = |shift: &Range<Timestamp>| giver.at < shift.end && shift.end < ahead.end;
        let shift = self.times_of(giver.person, ahead.clone()).into_iter().find(is_meant);
        let shift = shift.ok_or_else(|| SwapError::NoShift(giver.person.to_owned()))?;
        if !self.times_of(taker, shift.clone()).is_empty() {
            return Err(SwapError::AlreadyOnCall(taker.to_owned(), giver.person.to_owned()));
        }
        let effect = Effect::StandsInFor(giver.person.to_owned());
        Ok(Override::new(shift.start, shift.end, Some(taker.to_owned()), effect)?)
    }
}
