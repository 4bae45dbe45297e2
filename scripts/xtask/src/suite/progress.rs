//! Prints where the suite is, twice a minute, in plain lines that also suit a log file.

use std::collections::BTreeMap;
use std::sync::mpsc::{RecvTimeoutError, sync_channel};
use std::sync::{Mutex, MutexGuard};
use std::time::{Duration, Instant};

use crate::out::print_line;

const REPORT_EVERY: Duration = Duration::from_secs(30);
/// Once this share of a stage is done, its pace so far is a better guide than the expected times. Before, the long jobs
/// that are still running make it seem too slow.
const SHARE_THAT_SHOWS_THE_PACE: f64 = 0.4;

/// The stage that the suite is in.
pub(super) struct Progress {
    begun: Instant,
    stage: Mutex<Stage>,
}

/// A number of jobs, some of which run at the same time.
pub(super) struct Stage {
    /// What has happened to the finished jobs, as in "12 of 30 crates compiled".
    caption: &'static str,
    begun: Instant,
    jobs_at_once: f64,
    /// The seconds that each unfinished job is expected to take, by its name.
    pending: BTreeMap<String, f64>,
    finished: usize,
    /// The seconds that the finished jobs were expected to take.
    finished_seconds: f64,
}

impl Progress {
    /// Reports progress while `work` runs.
    pub(super) fn report_during(work: impl FnOnce(&Progress)) {
        let progress = Progress { begun: Instant::now(), stage: Mutex::new(Stage::new("", 1.0, BTreeMap::new())) };
        let (working, ended) = sync_channel::<()>(0);
        std::thread::scope(|scope| {
            let progress = &progress;
            scope.spawn(move || {
                while ended.recv_timeout(REPORT_EVERY) == Err(RecvTimeoutError::Timeout) {
                    print_line(&progress.line());
                }
            });
            // It is also dropped by a panic, which would otherwise wait for the reporting thread for ever.
            let _working = working;
            work(progress);
        });
    }

    pub(super) fn begin(&self, stage: Stage) {
        *self.stage() = stage;
    }

    pub(super) fn end_stage(&self) {
        self.stage().pending.clear();
    }

    /// Counts a job as finished. Unknown names are ignored.
    pub(super) fn finish(&self, job: &str) {
        self.stage().finish(job);
    }

    /// Removes a job that has turned out to be needless, so that it does not distort the pace.
    pub(super) fn omit(&self, job: &str) {
        self.stage().pending.remove(job);
    }

    fn stage(&self) -> MutexGuard<'_, Stage> {
        self.stage.lock().expect("nothing panics while it has the lock")
    }

    fn line(&self) -> String {
        let seconds = self.begun.elapsed().as_secs();
        let stage = self.stage();
        format!("progress at {}:{:02}: {}", seconds / 60, seconds % 60, stage.describe(stage.begun.elapsed()))
    }
}

impl Stage {
    pub(super) fn new(caption: &'static str, jobs_at_once: f64, pending: BTreeMap<String, f64>) -> Stage {
        Stage { caption, begun: Instant::now(), jobs_at_once, pending, finished: 0, finished_seconds: 0.0 }
    }

    fn finish(&mut self, job: &str) {
        if let Some(seconds) = self.pending.remove(job) {
            self.finished += 1;
            self.finished_seconds += seconds;
        }
    }

    fn describe(&self, elapsed: Duration) -> String {
        if self.pending.is_empty() {
            return "preparing the next step".to_owned();
        }
        let minutes_left = (self.seconds_left(elapsed.as_secs_f64()) / 60.0).ceil();
        let estimate = if minutes_left > 0.0 {
            format!("about {minutes_left} min left")
        } else {
            "slower than expected".to_owned()
        };
        format!("{} of {} {}, {estimate}", self.finished, self.finished + self.pending.len(), self.caption)
    }

    fn seconds_left(&self, elapsed: f64) -> f64 {
        let pending_seconds: f64 = self.pending.values().sum();
        let all_seconds = self.finished_seconds + pending_seconds;
        let longest = self.pending.values().copied().fold(0.0, f64::max);
        let expected = if self.finished_seconds > SHARE_THAT_SHOWS_THE_PACE * all_seconds {
            elapsed * all_seconds / self.finished_seconds
        } else {
            all_seconds / self.jobs_at_once
        };
        // However many jobs run at once, the stage lasts as long as its longest one.
        expected.max(longest) - elapsed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn minutes(count: u64) -> Duration {
        Duration::from_secs(60 * count)
    }

    #[test]
    fn the_estimate_begins_with_the_expected_times_and_then_follows_the_pace() {
        let mut stage = Stage::new("tests run", 2.0, (0..40).map(|job| (job.to_string(), 60.0)).collect());
        assert_eq!(stage.describe(minutes(1)), "0 of 40 tests run, about 19 min left");
        for job in (0..20).chain([0, 99]) {
            stage.finish(&job.to_string());
        }
        assert_eq!(stage.describe(minutes(30)), "20 of 40 tests run, about 30 min left");
    }

    #[test]
    fn a_single_long_job_does_not_get_faster_with_more_slots() {
        let stage = Stage::new("tests run", 6.0, [("browser".to_owned(), 600.0)].into());
        assert_eq!(stage.describe(minutes(4)), "0 of 1 tests run, about 6 min left");
        assert_eq!(stage.describe(minutes(11)), "0 of 1 tests run, slower than expected");
    }
}
