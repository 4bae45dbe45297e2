//! Decides about an alert while the data of some members is missing.
//!
//! An alert may fire on the data at hand. But if it stops showing there, that may only be because its own data is
//! missing. So it ends only if it has held without that data before.

use std::time::Duration;

use vigil_model::Timestamp;

use crate::{Condition, Lifecycle};

/// How much data an evaluation lacks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Shortage {
    /// The number of different reasons; zero if nothing is missing.
    pub causes: usize,
    /// The number of members behind them that are offline, and not just behind.
    pub offline: usize,
}

/// For how long a source has lacked data.
#[derive(Clone, Copy, Debug, Default)]
pub struct Lack {
    shortage: Shortage,
    /// When it began, and when it last grew. `None` while nothing is missing.
    period: Option<(Timestamp, Timestamp)>,
}

/// A lack that has not grown since a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Gap {
    pub since: Timestamp,
    /// Whether data from before then still has a part in the results.
    pub is_fading: bool,
}

/// What is known about the data on which an alert rests.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Footing {
    /// It may need any member's.
    #[default]
    Unknown,
    /// It has held without what has been missing since this time.
    Without(Timestamp),
}

impl Lack {
    /// Takes what the evaluation at `at` lacks.
    pub fn note(&mut self, shortage: Shortage, at: Timestamp) {
        // While a member was only behind, its data still arrived, and may have raised an alert.
        let has_grown = shortage.causes > self.shortage.causes || shortage.offline > self.shortage.offline;
        let (began, grown) = self.period.unwrap_or((at, at));
        self.period = (shortage.causes > 0).then_some((began, if has_grown { at } else { grown }));
        self.shortage = shortage;
    }

    pub fn began(&self) -> Option<Timestamp> {
        self.period.map(|(began, _)| began)
    }

    /// Returns for how long it has not grown; `None` if nothing is missing.
    pub fn lasted(&self, at: Timestamp) -> Option<Duration> {
        let (_, grown) = self.period?;
        Some(Duration::from_millis((at.millis() - grown.millis()).max(0).unsigned_abs()))
    }

    /// See [`Gap::is_fading`].
    pub fn gap(&self, is_fading: bool) -> Option<Gap> {
        self.period.map(|(_, since)| Gap { since, is_fading })
    }
}

impl Footing {
    /// Returns that of an alert whose condition holds at `at`.
    pub fn of_holding(lifecycle: &Lifecycle, at: Timestamp, gap: Option<Gap>) -> Footing {
        let began = lifecycle.active_since().unwrap_or(at);
        gap.filter(|gap| !gap.is_fading || began > gap.since)
            .map_or(Footing::Unknown, |gap| Footing::Without(gap.since))
    }

    /// Returns the condition of an alert that the data at hand does not show, and that the missing data could.
    /// `gap` is `None` if the source does not decide without that data.
    pub fn condition(self, lifecycle: &Lifecycle, gap: Option<Gap>) -> Condition {
        match gap {
            // A pending alert must not collect its time while nothing at hand shows it.
            Some(_) if lifecycle.open().is_none() => Condition::Clear,
            Some(gap) if self == Footing::Without(gap.since) => Condition::Clear,
            Some(_) | None => Condition::Unknown,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Occurrence;

    fn at(second: i64) -> Timestamp {
        Timestamp::from_millis(second * 1_000)
    }

    #[test]
    fn an_alert_that_began_while_a_member_was_behind_stays_open_when_that_member_dies() {
        let firing = Lifecycle { occurrence: Some(Occurrence::beginning(at(2))), ..Lifecycle::default() };
        let mut lack = Lack::default();
        lack.note(Shortage { causes: 1, offline: 0 }, at(1));
        let footing = Footing::of_holding(&firing, at(2), lack.gap(true));
        assert_eq!(footing.condition(&firing, lack.gap(true)), Condition::Clear);

        lack.note(Shortage { causes: 1, offline: 1 }, at(3));
        assert_eq!(footing.condition(&firing, lack.gap(true)), Condition::Unknown);
        let footing = Footing::of_holding(&firing, at(4), lack.gap(true));
        assert_eq!(footing.condition(&firing, lack.gap(true)), Condition::Unknown);

        let footing = Footing::of_holding(&firing, at(303), lack.gap(false));
        assert_eq!(footing.condition(&firing, lack.gap(false)), Condition::Clear, "it has held without that member");
        assert_eq!((lack.began(), lack.lasted(at(303))), (Some(at(1)), Some(Duration::from_secs(300))));
    }

    #[test]
    fn a_pending_alert_starts_anew_unless_its_source_cannot_decide() {
        let pending = Lifecycle { holding_since: Some(at(0)), ..Lifecycle::default() };
        let gap = Gap { since: at(1), is_fading: true };
        assert_eq!(Footing::Unknown.condition(&pending, Some(gap)), Condition::Clear);
        assert_eq!(Footing::Unknown.condition(&pending, None), Condition::Unknown);
    }
}
