//! Limits the number of tests in a rule. A short text can expand a lot, because each reference makes a copy.

use vigil_model::tree::Place;
use vigil_query::{FieldTest, Filter};

use super::tree::{Result, fail};
use crate::limits::RULE_TESTS_MAX;

/// Size in bytes of one test as text. A longer test counts as several.
const TEST_BYTES: usize = 256;

/// Number of tests that use as much memory as the smallest regular expression.
const EXPRESSION_TESTS: usize = 50;

/// The remaining test budget of a rule.
pub(super) struct TestBudget(usize);

impl Default for TestBudget {
    fn default() -> TestBudget {
        TestBudget(RULE_TESTS_MAX)
    }
}

impl TestBudget {
    /// Charges `tests` to the budget, or fails if it is exhausted.
    pub(super) fn take(&mut self, tests: usize, at: Place) -> Result<()> {
        let Some(left) = self.0.checked_sub(tests) else {
            return fail(at, format!("more than {RULE_TESTS_MAX} tests in one rule; split the rule"));
        };
        self.0 = left;
        Ok(())
    }
}

/// Collects the filters, failing as soon as they exceed the budget.
pub(super) fn gathered(filters: impl Iterator<Item = Result<Filter>>, at: Place) -> Result<Vec<Filter>> {
    let mut room = TestBudget::default();
    filters.map(|filter| filter.and_then(|filter| room.take(weight(&filter), at).map(|()| filter))).collect()
}

/// Counts the tests of a filter. A regular expression counts as several, according to its memory use.
pub(crate) fn tests(filter: &Filter) -> usize {
    match filter {
        Filter::Not(inner) => tests(inner),
        Filter::And(parts) | Filter::Or(parts) => parts.iter().map(tests).sum(),
        Filter::Field { test: FieldTest::Regex(pattern), .. } => EXPRESSION_TESTS + pattern.states() / 2,
        Filter::All | Filter::Field { .. } | Filter::Fields { .. } => 1,
    }
}

/// Returns the number of tests charged for one copy of the filter.
pub(super) fn weight(filter: &Filter) -> usize {
    tests(filter).max(filter.to_string().len() / TEST_BYTES)
}
