//! Decides when unreadable versions of documents are worth a warning.

use std::time::Duration;

use crate::base::clock::Instant;

/// A node that joins or catches up hears of versions before it has them and their key.
const USUAL_DELAY: Duration = Duration::from_secs(60);

/// The state of a collection whose last reading had to skip versions.
pub(super) enum Unreadable {
    Since(Instant),
    Reported,
}

impl Unreadable {
    /// Returns `true` once, when the versions have stayed unreadable for longer than usual.
    pub(super) fn is_to_report(&mut self, now: Instant) -> bool {
        let is_due = matches!(self, Unreadable::Since(since) if now >= *since + USUAL_DELAY);
        if is_due {
            *self = Unreadable::Reported;
        }
        is_due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_lasting_failure_is_reported_and_only_once() {
        let begun = Instant::now();
        let mut unreadable = Unreadable::Since(begun);
        let reports = [0, 59, 60, 600].map(|seconds| unreadable.is_to_report(begun + Duration::from_secs(seconds)));
        assert_eq!(reports, [false, false, true, false]);
    }
}
