//! Waits for a state. This file has the only polling loop and the only deadline of the tests.

use std::fmt::{Debug, Display};
use std::time::{Duration, Instant};

use crate::Site;

/// How long a test waits for anything. It is generous, since the machine may be busy, and only a failing test uses it up.
pub const TIME_LIMIT: Duration = Duration::from_secs(120);

/// The pauses between attempts grow with the time waited, so that a short wait ends promptly and a long one is cheap.
const SHORTEST_PAUSE: Duration = Duration::from_millis(5);
const LONGEST_PAUSE: Duration = Duration::from_millis(50);

/// What one attempt of [`eventually`] has found.
pub trait Observation {
    type Value;

    /// Returns the awaited value, or describes what was found instead.
    fn into_result(self) -> Result<Self::Value, String>;
}

impl Observation for bool {
    type Value = ();

    fn into_result(self) -> Result<(), String> {
        if self { Ok(()) } else { Err("false".to_owned()) }
    }
}

impl<T> Observation for Option<T> {
    type Value = T;

    fn into_result(self) -> Result<T, String> {
        self.ok_or_else(|| "nothing".to_owned())
    }
}

impl<T, E: Display> Observation for Result<T, E> {
    type Value = T;

    fn into_result(self) -> Result<T, String> {
        self.map_err(|found| found.to_string())
    }
}

/// Repeats `attempt` until it returns `true`, `Some` or `Ok`, and returns the value inside.
///
/// After [`TIME_LIMIT`], it panics with `what` and the last error. The nodes of a test that panics print their output.
#[track_caller]
pub fn eventually<O: Observation>(what: &str, mut attempt: impl FnMut() -> O) -> O::Value {
    let begun = Instant::now();
    loop {
        match attempt().into_result() {
            Ok(value) => return value,
            Err(found) => assert!(begun.elapsed() < TIME_LIMIT, "{what}: not within {TIME_LIMIT:?}; found {found}"),
        }
        std::thread::sleep((begun.elapsed() / 10).clamp(SHORTEST_PAUSE, LONGEST_PAUSE));
    }
}

/// Returns the value if it is accepted. Otherwise the error shows it, for the message of [`eventually`].
pub fn accepted<T: Debug>(value: T, accept: impl FnOnce(&T) -> bool) -> Result<T, String> {
    if accept(&value) { Ok(value) } else { Err(format!("{value:?}")) }
}

/// Shows that nothing happens: `holds` must stay true for this long in real time, which is at most a minute.
///
/// A slow machine can only make such a test pass, never fail. Prefer a jump of the [test clock](crate::TestClock).
#[track_caller]
pub fn throughout(time: Duration, what: &str, mut holds: impl FnMut() -> bool) {
    assert!(time <= TIME_LIMIT / 2, "{what}: a test does not watch for {time:?}; let the test clock jump");
    let begun = Instant::now();
    eventually(what, || {
        let is_last_look = begun.elapsed() >= time;
        assert!(holds(), "{what}: no longer true after {:?}", begun.elapsed());
        is_last_look
    });
}

/// Forms of [`eventually`] that ask a site.
impl Site {
    /// Waits until the condition holds.
    #[track_caller]
    pub fn wait(&self, what: &str, holds: impl Fn(&Site) -> bool) {
        eventually(what, || holds(self));
    }

    /// Repeats `ask` until its result is accepted, and returns that.
    #[track_caller]
    pub fn wait_for<T: Debug>(&self, what: &str, ask: impl Fn(&Site) -> T, accept: impl Fn(&T) -> bool) -> T {
        eventually(what, || accepted(ask(self), &accept))
    }

    /// Repeats `ask` until it returns `expected`.
    #[track_caller]
    pub fn wait_equal<T: Debug + PartialEq<E>, E: Debug>(&self, expected: E, ask: impl Fn(&Site) -> T) {
        self.wait_for(&format!("expected {expected:?}"), ask, |result| *result == expected);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_accepted_value_is_returned() {
        let mut values = 1..;
        assert_eq!(eventually("it is three", || accepted(values.next(), |value| *value >= Some(3))), Some(3));
    }

    #[test]
    #[should_panic(expected = "it stays small: no longer true")]
    fn something_that_happens_in_time_fails_the_test() {
        let mut values = 1..;
        throughout(TIME_LIMIT / 2, "it stays small", || values.next() < Some(3));
    }
}
