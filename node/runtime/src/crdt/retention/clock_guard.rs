//! Guards against clock jumps: a clock set far ahead must not make all data look expired.

use std::path::PathBuf;
use std::time::Duration;

use vigil_model::Timestamp;

use crate::base::clock::Instant;

/// A forward jump larger than this is distrusted.
const JUMP: i64 = Timestamp::DAY;
/// How long after a jump the clock is trusted without confirmation from another node.
const STEADY: Duration = Duration::from_secs(24 * 60 * 60);

/// The time of the last pass, persisted across restarts.
pub(crate) struct ClockGuard {
    file: PathBuf,
    last_check: Option<Timestamp>,
    distrusted_since: Option<Instant>,
}

/// The clock has jumped ahead and is not trusted yet.
#[derive(Clone, Copy, Debug, thiserror::Error)]
#[error(
    "the clock says {now}, more than a day after the last check at {last_check}, and no other node confirms it; \
     nothing is retired until one does, or for 24 hours"
)]
pub(crate) struct ClockJump {
    now: Timestamp,
    last_check: Timestamp,
}

impl ClockGuard {
    /// Loads the state that the previous process left in `file`.
    pub(crate) fn open(file: PathBuf) -> ClockGuard {
        let last_check = std::fs::read_to_string(&file).ok().and_then(|text| text.trim().parse().ok()).map(Timestamp);
        ClockGuard { file, last_check, distrusted_since: None }
    }

    /// Checks whether `now` can be trusted. `last_sealed` is the newest seal time from before this process started;
    /// `peer_time` is the newest seal time of another node.
    pub(crate) fn check(
        &mut self,
        now: Timestamp,
        last_sealed: Option<Timestamp>,
        peer_time: Option<Timestamp>,
    ) -> Result<(), ClockJump> {
        let is_long_ago = |time: Timestamp| now.0.saturating_sub(time.0) > JUMP;
        let is_confirmed = peer_time.is_some_and(|peer_time| !is_long_ago(peer_time));
        if let Some(last_check) = self.last_check.or(last_sealed)
            && is_long_ago(last_check)
            && !is_confirmed
        {
            // Measured on the monotonic clock, which setting the time does not move.
            let since = *self.distrusted_since.get_or_insert_with(Instant::now);
            if since.elapsed() < STEADY {
                return Err(ClockJump { now, last_check });
            }
        }
        self.distrusted_since = None;
        self.last_check = Some(now);
        if let Err(error) = std::fs::write(&self.file, now.0.to_string()) {
            tracing::warn!(%error, "cannot record the time of the last retention pass");
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: i64 = Timestamp::DAY / 24;

    fn at(hours: i64) -> Timestamp {
        Timestamp(hours * HOUR)
    }

    #[test]
    fn a_clock_jump_is_distrusted_unless_another_node_confirms_it() {
        let dir = tempfile::tempdir().expect("a place for tests");
        let open = || ClockGuard::open(dir.path().join("looked"));
        let mut guard = open();
        assert!(guard.check(at(1_000), None, None).is_ok(), "the first check of an empty node");
        assert!(guard.check(at(1_020), None, None).is_ok());
        let why = guard.check(at(9_000), None, None).expect_err("a year later").to_string();
        assert!(why.contains("more than a day"), "{why}");
        assert!(open().check(at(9_001), None, None).is_err(), "a restart does not help");
        assert!(guard.check(at(1_030), None, None).is_ok(), "set back again");
        assert!(guard.check(at(9_000), None, Some(at(8_990))).is_ok(), "others live in that time, too");
        assert!(open().check(at(9_010), Some(at(1)), None).is_ok());
    }

    #[test]
    fn without_a_previous_check_the_last_seal_time_is_used() {
        let dir = tempfile::tempdir().expect("a place for tests");
        let mut guard = ClockGuard::open(dir.path().join("looked"));
        assert!(guard.check(at(9_000), Some(at(100)), None).is_err());
        assert!(guard.check(at(9_000), Some(at(8_990)), None).is_ok());
    }
}
