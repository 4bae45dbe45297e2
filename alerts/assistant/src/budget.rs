//! The daily token budget. A request reserves its worst case first, so concurrent ones cannot overdraw it.

use serde::{Deserialize, Serialize};

use crate::ModelError;

/// The tokens that a node has used or reserved on one day.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct DailyUsage {
    /// Days since 1970, in UTC.
    day: i64,
    tokens: u64,
}

impl DailyUsage {
    /// Returns the tokens used on `day`.
    pub fn on(self, day: i64) -> u64 {
        if day == self.day { self.tokens } else { 0 }
    }

    /// Returns the usage with `needed` more tokens, unless that exceeds `budget`.
    pub fn reserving(self, day: i64, needed: u64, budget: u64) -> Result<DailyUsage, ModelError> {
        let left = budget.saturating_sub(self.on(day));
        if needed > left {
            return Err(ModelError::Budget { needed, left });
        }
        Ok(DailyUsage { day, tokens: self.on(day) + needed })
    }

    /// Replaces a reservation that was made on `day` with the actual cost.
    pub fn settle(&mut self, day: i64, reserved: u64, used: u64) {
        if day == self.day {
            self.tokens = self.tokens.saturating_sub(reserved).saturating_add(used);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reservations_count_until_they_are_settled_or_the_day_ends() {
        let mut usage = DailyUsage::default().reserving(1, 60, 100).expect("room");
        assert!(matches!(usage.reserving(1, 60, 100), Err(ModelError::Budget { left: 40, .. })));
        usage.settle(1, 60, 10);
        assert_eq!(usage.on(1), 10);

        let mut next = usage.reserving(2, 100, 100).expect("a new day");
        next.settle(1, 60, 0);
        assert_eq!(next.on(2), 100);
    }
}
