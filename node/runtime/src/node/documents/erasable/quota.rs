//! Limits how fast a user can grow the control log, where every saved version leaves a pointer forever.

use vigil_backend::{ClusterFailure, FailureKind, fail};
use vigil_documents::Kind;
use vigil_model::Timestamp;

/// Versions that one user may save of one kind within any [`PERIOD_DAYS`], including deleted ones.
const SAVES_MAX: usize = 2_000;
const PERIOD_DAYS: i64 = 30;
const PERIOD_MS: i64 = PERIOD_DAYS * 86_400_000;

/// Refuses `added` versions from a user who has saved too many recently. `saves` are the times of all earlier ones.
pub(super) fn check(
    kind: &Kind,
    saves: impl Iterator<Item = Timestamp>,
    added: usize,
    now: Timestamp,
) -> Result<(), ClusterFailure> {
    // Those from a clock that was far ahead would otherwise count for years.
    let period = now.plus_millis(-PERIOD_MS)..now.plus_millis(PERIOD_MS);
    let mut recent: Vec<Timestamp> = saves.filter(|at| period.contains(at)).collect();
    let excess = (recent.len() + added).saturating_sub(SAVES_MAX);
    if excess == 0 {
        return Ok(());
    }
    recent.sort_unstable();
    let hint = match recent.get(excess - 1) {
        Some(at) => format!("nothing was saved; try again after {}", at.plus_millis(PERIOD_MS)),
        None => "nothing was saved".to_owned(),
    };
    let message = format!("an account may save {} at most {SAVES_MAX} times in {PERIOD_DAYS} days", kind.name);
    Err(fail(FailureKind::Conflict, "too_many", &message, &hint))
}

#[cfg(test)]
mod tests {
    use vigil_documents::kinds::searches::PRIVATE;

    use super::*;

    fn day(number: i64) -> Timestamp {
        Timestamp(number * Timestamp::DAY)
    }

    #[test]
    fn only_recent_saves_count() {
        let saves = || [vec![day(0); 20_000], vec![day(100)], vec![day(110); SAVES_MAX - 2], vec![day(900)]].concat();
        let check = |added, today| check(&PRIVATE, saves().into_iter(), added, day(today)).map_err(|it| it.hint);
        assert_eq!(check(1, 120), Ok(()));
        assert_eq!(check(2, 120), Err(format!("nothing was saved; try again after {}", day(130))));
        assert_eq!(check(2, 131), Ok(()));
        assert_eq!(check(SAVES_MAX, 141), Ok(()));
    }
}
