//! Tests of schedules, imports and feeds through the crate's interface.

mod calendars;
mod exports;
mod rotations;

use vigil_model::Timestamp;
use vigil_model::zone::Zone;
use vigil_oncall::{Schedule, Shift, plus_days};

fn utc(time: &str) -> Timestamp {
    Zone::utc().parse(time).expect("a time")
}

/// Lists the start of each shift in UTC with its people, such as `06-01T09:00 ana+bo`. A gap is `-`.
fn shifts(schedule: &Schedule, from: &str, days: i64) -> String {
    let describe = |shift: Shift| {
        let people = if shift.on_call.is_empty() { "-".to_owned() } else { shift.on_call.join("+") };
        format!("{} {people}", &shift.from.to_string()[5..16])
    };
    schedule.shifts(utc(from)..plus_days(utc(from), days)).into_iter().map(describe).collect::<Vec<_>>().join(", ")
}
