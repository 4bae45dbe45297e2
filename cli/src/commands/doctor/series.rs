//! Checks how close the node is to its limit of series.

use vigil_backend::SeriesStatus;
use vigil_model::units::count_text;

use super::Finding;

/// Returns the finding for a node with metrics. The problems of its series index are among the warnings of `state`.
pub(super) fn check(status: &SeriesStatus) -> Finding {
    let used = format!("{} of {} are active", count_text(status.active), count_text(status.active_limit));
    let fix = "`vigil cardinality` shows where they come from; drop labels or raise metrics.max_series";
    if status.active >= status.active_limit {
        Finding::failed("series", format!("{used}, so new series are refused"), fix)
    } else if status.is_near_limit() {
        Finding::warning("series", used, fix)
    } else {
        Finding::ok("series", used)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::commands::doctor::CheckOutcome;

    #[test]
    fn it_warns_before_series_are_refused() {
        let outcome = |active| check(&SeriesStatus { active, active_limit: 100, ..SeriesStatus::default() }).outcome;
        assert_eq!([89, 90, 100].map(outcome), [CheckOutcome::Ok, CheckOutcome::Warning, CheckOutcome::Failed]);
    }
}
