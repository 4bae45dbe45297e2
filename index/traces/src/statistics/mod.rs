//! Rate, errors and duration of operations, services and the calls between services.
//!
//! Spans are grouped by the minute in which they start. A [`MinuteBuilder`] drops the copies among them and pairs
//! children with parents. The resulting [`Minute`] looks for the remaining parents in its neighbours, and yields one
//! [`Summary`] for each *step* of 15 seconds. The result depends only on the set of spans, so all nodes agree.

mod builder;
mod calls;
mod minute;
mod summary;
#[cfg(test)]
mod tests;

pub use builder::{FIELDS, MinuteBuilder, RecordPlace, SpanValues};
pub use calls::{BUCKET_BOUNDS_NS, Calls};
pub use minute::Minute;
pub use summary::{Connection, Subject, Summary};
use vigil_model::Timestamp;

pub const STEP_MS: i64 = 15_000;
pub const STEPS_PER_MINUTE: i64 = 4;
/// How many minutes before and after its own a span's parent is looked for.
pub const PARENT_REACH_MINUTES: i64 = 5;

/// The summaries of the steps of one minute.
pub type Steps = [Summary; STEPS_PER_MINUTE as usize];

/// Returns the number of the step that contains `time`, counted from 1970.
#[inline]
pub fn step_of(time: Timestamp) -> i64 {
    time.0.div_euclid(STEP_MS * 1_000_000)
}

#[inline]
pub fn minute_of(time: Timestamp) -> i64 {
    step_of(time).div_euclid(STEPS_PER_MINUTE)
}

pub fn start_of_step(step: i64) -> Timestamp {
    Timestamp(step.saturating_mul(STEP_MS * 1_000_000))
}
