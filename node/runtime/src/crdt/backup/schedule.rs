//! Makes backups on the schedule of `backup.to` and `backup.every`, and reports those that fail or are overdue.
//!
//! A file in the data directory remembers the newest backup, so a restart neither repeats nor postpones one.

use std::path::PathBuf;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use vigil_backend::{BackupBackend, BackupDone, BackupRequest, BackupSchedule, ClusterFailure};
use vigil_backup::{Stores, is_in_bucket};
use vigil_data_dir::{BACKUP_SCHEDULE_FILE, write_private};
use vigil_model::units::span_round;
use vigil_model::{Backoff, Class, RecordBuilder, Records, Timestamp, Value};
use vigil_respond::MemberProblem;
use vigil_settings::BackupSettings;

use super::create::remark;
use super::redundancy::noted_backup;
use super::service::BackupService;
use crate::base::clock;
use crate::base::clock::Instant;
use crate::base::health::Problem;
use crate::base::task::blocking;
use crate::base::worker::{Next, Outcome, Worker};
use crate::base::writing::admin::Admin;

/// How often the schedule is checked.
const TICK: Duration = Duration::from_secs(1);
/// How often to look whether the newest backup in a bucket is still there.
const BUCKET_TICK: Duration = Duration::from_secs(10 * 60);
/// The pauses after failed attempts.
const RETRY: Backoff = Backoff::doubling(Duration::from_secs(10), Duration::from_secs(15 * 60));
/// A backup is overdue once it is late by half its interval, and at least by this much.
const LATE_MIN: Duration = Duration::from_secs(60);

/// What survives a restart. Times are Unix milliseconds.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Saved {
    /// The directory that the rest refers to.
    to: PathBuf,
    /// When this schedule began.
    since_ms: i64,
    last: Option<Made>,
    /// Whether the directory was ever on another file system than the data. If it no longer is, its disk is gone.
    #[serde(default)]
    was_on_another_disk: bool,
    /// When the first backup on request since the last scheduled one began. Later ones do not postpone the schedule, or
    /// `backup.keep` would never be applied.
    #[serde(default)]
    first_requested_ms: Option<i64>,
    /// When the first attempt since the last scheduled backup began. It may have ended together with its process.
    #[serde(default)]
    first_attempt_ms: Option<i64>,
}

/// The newest backup.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Made {
    path: PathBuf,
    began_ms: i64,
    warning: Option<String>,
    /// Why it may be lost together with the data.
    remark: Option<String>,
}

/// Attempts that failed in a row.
struct Failing {
    why: String,
    backoff: Backoff,
    pause: Duration,
    retry_at: Timestamp,
}

/// Decides when a backup is due, and what is wrong.
struct Schedule {
    settings: BackupSettings,
    saved: Saved,
    failing: Option<Failing>,
    failures: u64,
}

impl Schedule {
    fn new(settings: BackupSettings, saved: Option<Saved>, now: Timestamp) -> Schedule {
        let fresh = Saved {
            to: settings.to.clone(),
            since_ms: now.millis(),
            last: None,
            was_on_another_disk: false,
            first_requested_ms: None,
            first_attempt_ms: None,
        };
        let saved = saved.filter(|saved| saved.to == settings.to).unwrap_or(fresh);
        Schedule { settings, saved, failing: None, failures: 0 }
    }

    /// Returns when the next backup should begin, whatever has failed.
    fn planned(&self, now: Timestamp) -> Timestamp {
        match &self.saved.last {
            // A backup dated in the future was made with a wrong clock, and must not stop the schedule until then.
            Some(last) if last.began_ms > now.millis() => now,
            Some(last) => {
                let from_ms = self.saved.first_requested_ms.map_or(last.began_ms, |first| first.min(last.began_ms));
                after(Timestamp::from_millis(from_ms), self.settings.every)
            }
            None => Timestamp::from_millis(self.saved.since_ms).min(now),
        }
    }

    fn next_attempt(&self, now: Timestamp) -> Timestamp {
        match &self.failing {
            Some(failing) if failing.retry_at <= after(now, failing.pause) => failing.retry_at,
            Some(_) => now,
            None => self.planned(now),
        }
    }

    fn succeeded(&mut self, made: Made) {
        self.saved.was_on_another_disk |= made.remark.is_none();
        self.saved.last = Some(made);
        self.saved.first_requested_ms = None;
        self.saved.first_attempt_ms = None;
        self.failing = None;
    }

    fn count_requested(&mut self, made: Made) {
        let first_ms = self.saved.first_requested_ms.unwrap_or(made.began_ms);
        self.succeeded(made);
        self.saved.first_requested_ms = Some(first_ms);
    }

    fn failed(&mut self, why: String, now: Timestamp) {
        let mut backoff = self.failing.as_ref().map_or(RETRY, |failing| failing.backoff);
        let pause = backoff.fail().min(self.settings.every);
        self.failing = Some(Failing { why, backoff, pause, retry_at: after(now, pause) });
        self.failures += 1;
    }

    fn problem(&self, now: Timestamp) -> Option<Problem> {
        let to = self.settings.to.display();
        if let Some(Failing { why, .. }) = &self.failing {
            let fix = format!("make {to} writable and large enough; the node tries again by itself");
            return Some(Problem::failure(format!("the scheduled backup to {to} failed: {why}"), fix));
        }
        let late = Duration::from_millis(now.millis().saturating_sub(self.planned(now).millis()).max(0) as u64);
        let late_max = LATE_MIN.max(self.settings.every / 2);
        if late > late_max {
            let detail = format!("the scheduled backup to {to} is overdue by {}", span_round(late));
            let fix = format!("see whether {to} is slow or hangs, or raise backup.every");
            let mut problem = Problem::failure(detail, fix);
            // A node that was switched off is making up for it, and gets the usual time for that.
            problem.is_urgent = self.saved.first_attempt_ms.is_none_or(|began| began < now.minus(late_max).millis());
            return Some(problem);
        }
        let last = self.saved.last.as_ref()?;
        // Whoever has always had one disk sees the remark in the status, but gets no incident.
        if last.remark.is_some() && self.saved.was_on_another_disk {
            let detail = format!("{to} was on another disk, but the last backup is on the file system of the data");
            let fix = format!("mount that disk again; to do without it, set backup.to to another path than {to}");
            return Some(Problem::failure(detail, fix));
        }
        let warning = last.warning.as_ref()?;
        let fix = format!("remove the cause, then run `vigil backup {to}` or wait for the next backup");
        Some(Problem::warning(format!("the last scheduled backup needs attention: {warning}"), fix))
    }

    fn status(&self, now: Timestamp) -> BackupSchedule {
        BackupSchedule {
            to: self.settings.to.display().to_string(),
            every_s: self.settings.every.as_secs(),
            keep: self.settings.keep as u64,
            last: self.saved.last.as_ref().map(|last| Timestamp::from_millis(last.began_ms).to_string()),
            next: self.next_attempt(now).to_string(),
            failures: self.failures,
            remark: self.saved.last.as_ref().and_then(|last| last.remark.clone()),
        }
    }
}

fn after(time: Timestamp, span: Duration) -> Timestamp {
    time.plus_millis(i64::try_from(span.as_millis()).unwrap_or(i64::MAX))
}

/// Follows a schedule with real time and files.
pub(crate) struct Scheduler {
    service: BackupService,
    schedule: Schedule,
    looked_at: Option<Instant>,
}

impl Worker for Scheduler {
    async fn round(&mut self) -> Outcome {
        self.look_at_directory().await;
        let now = clock::now();
        let is_idle = self.service.running.lock().is_none();
        if is_idle && self.schedule.next_attempt(now) <= now {
            self.attempt(now).await;
        }
        self.publish();
        Ok(Next::Poll(TICK))
    }
}

impl Scheduler {
    pub(crate) fn new(service: BackupService, settings: BackupSettings) -> Scheduler {
        let saved = std::fs::read(service.data_dir.join(BACKUP_SCHEDULE_FILE)).ok();
        let saved = saved.and_then(|bytes| serde_json::from_slice(&bytes).ok());
        let scheduler = Scheduler { service, schedule: Schedule::new(settings, saved, clock::now()), looked_at: None };
        scheduler.save();
        scheduler.publish();
        scheduler
    }

    /// Counts a backup that an operator made in the same directory, and forgets one that is gone or damaged.
    async fn look_at_directory(&mut self) {
        let data_dir = self.service.data_dir.clone();
        let stores = self.service.stores.clone();
        let saved = self.schedule.saved.clone();
        // Each request to a bucket costs money.
        if is_in_bucket(&saved.to) && self.looked_at.is_some_and(|at| at.elapsed() < BUCKET_TICK) {
            return;
        }
        self.looked_at = Some(Instant::now());
        let Ok(newest) = self.while_publishing(blocking(move || newest(&data_dir, &stores, saved))).await else {
            return;
        };
        if newest == self.schedule.saved.last {
            return;
        }
        match newest {
            Some(made) => self.schedule.count_requested(made),
            None => {
                tracing::warn!("the newest backup is gone or damaged; making another");
                self.schedule.saved.last = None;
                self.schedule.saved.since_ms = clock::now().millis();
            }
        }
        self.save();
    }

    async fn attempt(&mut self, began: Timestamp) {
        self.schedule.saved.first_attempt_ms.get_or_insert(began.millis());
        self.save();
        self.publish();
        let BackupSettings { to, keep, .. } = &self.schedule.settings;
        let request = BackupRequest { path: to.display().to_string(), with_identity: false, keep: Some(*keep) };
        let outcome = self.while_publishing(self.service.backup(request)).await;
        self.audit(&outcome);
        match outcome {
            Ok(BackupDone { path, warning, remark, .. }) => {
                self.schedule.succeeded(Made { path: path.into(), began_ms: began.millis(), warning, remark });
                self.save();
            }
            Err(failure) => self.schedule.failed(failure.message, clock::now()),
        }
    }

    /// Waits for work on the backup's disk, which may hang. The backup is then reported as overdue.
    async fn while_publishing<T>(&self, work: impl Future<Output = T>) -> T {
        let mut work = std::pin::pin!(work);
        loop {
            match tokio::time::timeout(TICK, &mut work).await {
                Ok(done) => return done,
                Err(_) => self.publish(),
            }
        }
    }

    fn publish(&self) {
        let now = clock::now();
        *self.service.schedule_status.lock() = Some(self.schedule.status(now));
        self.service.shared.health.report(MemberProblem::Backup, self.schedule.problem(now));
    }

    fn save(&self) {
        let text = serde_json::to_string(&self.schedule.saved).expect("settings and backups have paths in UTF-8");
        if let Err(error) = write_private(&self.service.data_dir.join(BACKUP_SCHEDULE_FILE), &text) {
            tracing::warn!(%error, "cannot record the time of the backup; the next start makes another");
        }
    }

    /// Writes the same audit event as a backup on request.
    fn audit(&self, outcome: &Result<BackupDone, ClusterFailure>) {
        let mut fields = RecordBuilder::new();
        fields.push("event.action", Value::Str("backup.make"));
        fields.push("event.outcome", Value::Str(if outcome.is_ok() { "success" } else { "failure" }));
        fields.push("backup.path", Value::Str(&self.schedule.settings.to.display().to_string()));
        fields.push("backup.scheduled", Value::Str("true"));
        let mut records = Records::new();
        records.push(&mut fields, clock::now(), false).expect("a few short fields are within every limit");
        let admin = Admin { core: self.service.core.clone() };
        tokio::spawn(async move {
            if let Err(refusal) = admin.append(Class::Audit, records).await {
                tracing::warn!(%refusal, "cannot write the audit event of a scheduled backup");
            }
        });
    }
}

/// Returns the newest backup in the directory that is not known to be lost.
fn newest(data_dir: &std::path::Path, stores: &Stores, saved: Saved) -> Option<Made> {
    let is_usable = |path: &PathBuf| !stores.is_lost(path);
    let last = saved.last.filter(|last| is_usable(&last.path));
    // The names of backups sort by time.
    let is_newer = |path: &PathBuf| last.as_ref().is_none_or(|last| *path > last.path);
    let noted = noted_backup(data_dir).filter(|path| path.parent() == Some(&saved.to));
    let Some(path) = noted.filter(|path| is_newer(path) && is_usable(path)) else { return last };
    match stores
        .open(&path)
        .and_then(|backup| backup.manifest)
        .ok()
        .and_then(|manifest| manifest.made.parse::<Timestamp>().ok())
    {
        Some(made) => {
            let remark = remark(data_dir, &saved.to, false);
            Some(Made { path, began_ms: made.millis(), warning: None, remark })
        }
        None => last,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(minutes: i64) -> Timestamp {
        Timestamp::from_millis(minutes * 60_000)
    }

    fn hourly(to: &str, saved: Option<Saved>, now: Timestamp) -> Schedule {
        Schedule::new(BackupSettings { to: to.into(), every: Duration::from_secs(3_600), keep: 2 }, saved, now)
    }

    fn made_at(minutes: i64) -> Schedule {
        let mut schedule = hourly("/b", None, at(minutes));
        schedule.succeeded(Made { path: "/b/1".into(), began_ms: at(minutes).millis(), warning: None, remark: None });
        schedule
    }

    #[test]
    fn a_restart_keeps_the_schedule_unless_the_directory_changes() {
        assert_eq!(hourly("/b", Some(made_at(0).saved), at(50)).next_attempt(at(50)), at(60));
        assert_eq!(hourly("/c", Some(made_at(0).saved), at(50)).next_attempt(at(50)), at(50));
    }

    #[test]
    fn frequent_backups_on_request_postpone_the_schedule_only_once() {
        let made = |minutes| made_at(minutes).saved.last.expect("it was made");
        let mut schedule = made_at(0);
        schedule.count_requested(made(30));
        schedule.count_requested(made(60));
        assert_eq!(schedule.next_attempt(at(60)), at(90));
        schedule.succeeded(made(90));
        assert_eq!(schedule.next_attempt(at(90)), at(150));
    }

    #[test]
    fn a_backup_is_overdue_after_one_and_a_half_intervals() {
        assert_eq!(made_at(0).problem(at(90)), None);
        assert!(made_at(0).problem(at(91)).is_some());
        assert!(hourly("/b", None, at(0)).problem(at(31)).is_some(), "so is a first one that never ends");
    }

    #[test]
    fn a_backup_on_the_disk_of_the_data_is_a_problem_only_if_the_directory_was_on_another() {
        let remark = Some("it is on the file system of the data".to_owned());
        let beside_data = Made { path: "/b/2".into(), began_ms: at(60).millis(), warning: None, remark };
        let mut one_disk = hourly("/b", None, at(60));
        one_disk.succeeded(beside_data.clone());
        assert_eq!((one_disk.problem(at(61)), one_disk.status(at(61)).remark), (None, beside_data.remark.clone()));

        let mut unmounted = hourly("/b", Some(made_at(0).saved), at(60));
        unmounted.succeeded(beside_data.clone());
        assert!(unmounted.problem(at(61)).is_some());
        unmounted.succeeded(Made { remark: None, ..beside_data });
        assert_eq!(unmounted.problem(at(61)), None);
    }

    #[test]
    fn a_clock_that_was_fast_does_not_stop_the_schedule() {
        assert_eq!(made_at(1_000_000).next_attempt(at(5)), at(5));
    }

    #[test]
    fn failed_attempts_are_repeated_less_and_less_often() {
        let mut schedule = made_at(0);
        let pause_s = |_| {
            schedule.failed("no disk".to_owned(), at(60));
            (schedule.next_attempt(at(60)).millis() - at(60).millis()) / 1_000
        };
        assert_eq!((0..9).map(pause_s).collect::<Vec<_>>(), [10, 20, 40, 80, 160, 320, 640, 900, 900]);
        assert!(schedule.problem(at(60)).is_some());
    }

    #[test]
    fn a_backup_that_makes_up_for_downtime_is_no_incident_unless_it_hangs() {
        let every = Duration::from_secs(86_400);
        let day = |number: u32| after(Timestamp(0), number * every);
        let mut schedule = Schedule::new(BackupSettings { to: "/mnt".into(), every, keep: 1 }, None, day(0));
        schedule.saved.first_attempt_ms = Some(day(3).millis());
        let urgency = [3, 4].map(|number| schedule.problem(day(number)).map(|problem| problem.is_urgent));
        assert_eq!(urgency, [Some(false), Some(true)]);
    }
}
