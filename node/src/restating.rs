//! Schedules the restatement of denials, so that no member misses them.

use vigil_crdt::control::Op;
use vigil_model::Backoff;

use crate::clock::Elapsed;

/// Delay in milliseconds after a change of the control records, since more often follow.
const CHECK_DELAY_MS: u64 = 200;
/// The pauses after which a restatement that did not get through is repeated.
const AGAIN: Backoff = Backoff::doubling_ms(10_000, 60 * 60 * 1_000);

/// The restatements written so far, and when to check again.
#[derive(Debug, Default)]
pub(crate) struct Restating {
    check_at: Option<Elapsed>,
    /// In flight or lost; repeated after a delay.
    submitted: Vec<Op>,
    again_at: Elapsed,
    /// Number of attempts without effect.
    failed_attempts: u32,
}

impl Restating {
    /// Schedules a check after new control records.
    pub(crate) fn changed(&mut self, now: Elapsed) {
        let soon = now.plus_millis(CHECK_DELAY_MS);
        self.check_at = Some(self.check_at.map_or(soon, |at| at.min(soon)));
    }

    /// Returns when the next check is due.
    pub(crate) fn due_at(&self) -> Option<Elapsed> {
        self.check_at
    }

    /// Returns those of the `wanted` restatements that should be written now.
    pub(crate) fn choose(&mut self, wanted: Vec<Op>, now: Elapsed) -> Vec<Op> {
        if wanted.is_empty() {
            self.submitted = Vec::new();
            self.failed_attempts = 0;
            self.check_at = None;
            return wanted;
        }
        if now >= self.again_at {
            self.submitted.clear();
        }
        if self.submitted.is_empty() {
            self.again_at = now.plus_millis(AGAIN.pause_ms(self.failed_attempts));
            self.failed_attempts = self.failed_attempts.saturating_add(1);
        }
        self.check_at = Some(self.again_at);
        let fresh: Vec<Op> = wanted.into_iter().filter(|op| !self.submitted.contains(op)).collect();
        self.submitted.extend(fresh.iter().cloned());
        fresh
    }
}

#[cfg(test)]
mod tests {
    use vigil_crdt::control::TokenId;

    use super::*;

    #[test]
    fn ineffective_restatements_back_off() {
        let mut restating = Restating::default();
        let op = Op::RevokeToken { id: TokenId([1; 8]) };
        let day = 24 * 60 * 60;
        let second = |n: u64| Elapsed::default().plus_millis(n * 1_000);
        let submitted = (1..day).filter(|n| !restating.choose(vec![op.clone()], second(*n)).is_empty());
        let submitted: Vec<u64> = submitted.collect();
        assert_eq!(submitted[..4], [1, 11, 31, 71]);
        assert!(submitted.len() < 40, "{submitted:?}");
        assert!(restating.choose(Vec::new(), second(day)).is_empty());
        assert_eq!(restating.choose(vec![op.clone()], second(day)), [op], "something new is written at once");
    }
}
