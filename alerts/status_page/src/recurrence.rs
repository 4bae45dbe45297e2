//! Maintenance that repeats at the same time of day, also when the clocks change.

use jiff::Span;
use serde::{Deserialize, Serialize};
use vigil_model::Timestamp;
use vigil_model::zone::Zone;

use crate::Period;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recurrence {
    /// From one start to the next.
    pub days: u16,
    /// The page's time zone when the maintenance was announced.
    pub zone: String,
}

impl Recurrence {
    /// Returns the windows that end after a time, in order and without an end.
    pub(crate) fn windows_after(&self, first: Period, time: Timestamp) -> impl Iterator<Item = Period> + use<> {
        let days = i64::from(self.days.max(1));
        let zone = Zone::named(&self.zone).unwrap_or_else(|_| Zone::utc());
        let start = jiff::Timestamp::from_millisecond(first.from.millis())
            .ok()
            .map(|it| it.to_zoned_datetime(zone.rules().clone()));
        let passed = (time.0.saturating_sub(first.to.0) / (days * Timestamp::DAY)).max(0);
        let window = move |number: i64| {
            let from = start.as_ref()?.checked_add(Span::new().try_days(number * days).ok()?).ok()?;
            let from = Timestamp::from_millis(from.timestamp().as_millisecond());
            Some(Period { from, to: from.plus_millis(first.to.millis() - first.from.millis()) })
        };
        (passed..).map_while(window).skip_while(move |window| window.to <= time)
    }
}

/// Says how often something happens that repeats after so many days.
pub(crate) fn rhythm(days: u16) -> String {
    match days {
        1 => "every day".to_owned(),
        7 => "every week".to_owned(),
        _ => format!("every {days} days"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_window_keeps_its_time_of_day_when_the_clocks_change() {
        let at = |text: &str| text.parse::<Timestamp>().unwrap();
        let first = Period { from: at("2027-01-03T03:00:00Z"), to: at("2027-01-03T04:00:00Z") };
        let weekly = Recurrence { days: 7, zone: "Europe/Berlin".to_owned() };
        let starts: Vec<_> =
            weekly.windows_after(first, at("2027-03-21T03:30:00Z")).take(2).map(|it| it.from).collect();
        assert_eq!(starts, [at("2027-03-21T03:00:00Z"), at("2027-03-28T02:00:00Z")]);
    }
}
