//! Starts, stops and resumes verifications on request, one at a time.

use parking_lot::Mutex;
use vigil_backend::{ClusterFailure, FailureKind, VerifyRequest, WalkState, WalkStatus, fail};
use vigil_crdt::LogStore;
use vigil_crdt::audit::{Damage, Round, Serial};
use vigil_model::{LogId, Timestamp};

use super::status::walk_status;
use crate::base::clock;

/// The most recently requested verification.
#[derive(Default)]
pub(crate) struct Verification {
    job: Mutex<Option<Job>>,
    /// Status after the last step, so that readers never wait for a running step.
    shown: Mutex<WalkStatus>,
}

struct Job {
    round: Round,
    only: Option<LogId>,
    state: WalkState,
    started: Timestamp,
    finished: Option<Timestamp>,
    error: String,
}

impl Job {
    fn status(&self) -> WalkStatus {
        WalkStatus {
            only: self.only.map(|log| log.to_string()).unwrap_or_default(),
            started: Some(self.started.to_string()),
            finished: self.finished.map(|time| time.to_string()),
            error: self.error.clone(),
            ..walk_status(self.state.clone(), Some(self.round.place()), self.round.report())
        }
    }

    fn end(&mut self, state: WalkState) {
        self.state = state;
        self.finished = Some(clock::now());
    }
}

impl Verification {
    pub(super) fn status(&self) -> WalkStatus {
        let shown = self.shown.lock().clone();
        if shown.state == WalkState::default() { WalkStatus { state: WalkState::None, ..shown } } else { shown }
    }

    /// Starts a verification, attaches to the running one, or resumes a stopped or failed one.
    pub(crate) fn start(&self, store: &dyn LogStore, wanted: &VerifyRequest) -> Result<(), ClusterFailure> {
        let only = log_of(store, &wanted.log)?;
        let mut slot = self.job.lock();
        match slot.as_mut() {
            Some(job) if job.state == WalkState::Running && wanted.resume => return Ok(()),
            Some(job) if job.state == WalkState::Running => {
                let done = job.round.report().done();
                let total = job.round.report().total;
                let message = format!("a verification is under way: {done} of {total} blocks and rows");
                return Err(fail(
                    FailureKind::Conflict,
                    "verifying",
                    &message,
                    "follow it with --resume, or stop it with DELETE",
                ));
            }
            Some(job)
                if wanted.resume && matches!(job.state, WalkState::Stopped | WalkState::Failed) && job.only == only =>
            {
                job.state = WalkState::Running;
                job.finished = None;
                job.error = String::new();
            }
            _ => {
                let round = Round::begin(store, only.as_ref());
                let started = clock::now();
                *slot =
                    Some(Job { round, only, state: WalkState::Running, started, finished: None, error: String::new() });
            }
        }
        self.show(slot.as_ref());
        Ok(())
    }

    pub(super) fn is_running(&self) -> bool {
        self.shown.lock().state == WalkState::Running
    }

    /// Stops the verification at its current position.
    pub(crate) fn stop(&self) -> Result<(), ClusterFailure> {
        let mut slot = self.job.lock();
        let running = slot.as_mut().filter(|job| job.state == WalkState::Running);
        let none = || {
            fail(
                FailureKind::Conflict,
                "not_verifying",
                "no verification is under way",
                "start one: vigil audit verify",
            )
        };
        running.ok_or_else(none)?.end(WalkState::Stopped);
        self.show(slot.as_ref());
        Ok(())
    }

    /// Takes a step if a verification is running, and returns the damage found.
    pub(super) fn step(&self, store: &dyn LogStore) -> Option<Vec<Damage>> {
        let mut slot = self.job.lock();
        let job = slot.as_mut().filter(|job| job.state == WalkState::Running)?;
        let before = job.round.report().damages.len();
        match job.round.step(store, &Serial) {
            Ok(true) => {}
            Ok(false) => job.end(WalkState::Done),
            Err(error) => {
                job.error = error.to_string();
                job.end(WalkState::Failed);
            }
        }
        let found = job.round.report().damages[before..].to_vec();
        self.show(slot.as_ref());
        Some(found)
    }

    fn show(&self, job: Option<&Job>) {
        *self.shown.lock() = job.map(Job::status).unwrap_or_default();
    }
}

fn log_of(store: &dyn LogStore, text: &str) -> Result<Option<LogId>, ClusterFailure> {
    if text.is_empty() {
        return Ok(None);
    }
    let log = LogId::parse(text).ok_or_else(|| {
        fail(
            FailureKind::Invalid,
            "bad_log",
            &format!("`{text}` is not a log"),
            "logs are written node.epoch: vigil cluster --full lists them",
        )
    })?;
    match store.log_head(&log) {
        Some(_) => Ok(Some(log)),
        None => Err(fail(FailureKind::NotFound, "unknown_log", &format!("this node holds nothing of log {text}"), "")),
    }
}

#[cfg(test)]
mod tests {
    use vigil_crdt::Commit;
    use vigil_crdt::memory::{MemoryDisk, MemoryStore};
    use vigil_crdt::testing::{Author, records};
    use vigil_model::Class;

    use super::*;

    fn store() -> (MemoryDisk, MemoryStore, LogId) {
        let disk = MemoryDisk::new();
        let store = MemoryStore::open(disk.clone()).expect("an empty disk");
        let mut author = Author::new(1, 1);
        let blocks = (1..=150).map(|n| author.seal(Class::Logs, &records(n..n + 3)).pack(&store, n)).collect();
        store.commit(&Commit { blocks, ..Commit::default() }, true).expect("healthy");
        (disk, store, author.log())
    }

    fn start(verification: &Verification, store: &MemoryStore, log: &str, resume: bool) -> Result<(), String> {
        let wanted = VerifyRequest { log: log.to_owned(), resume };
        verification.start(store, &wanted).map_err(|failure| failure.code)
    }

    #[test]
    fn one_verification_runs_at_a_time_and_can_be_resumed() {
        let (disk, store, _) = store();
        disk.flip_bit(3);
        let verification = Verification::default();
        assert_eq!(verification.status().state, WalkState::None);
        assert_eq!(verification.step(&store), None, "none was requested");
        start(&verification, &store, "", false).expect("none runs");
        assert_eq!(verification.step(&store).map(|found| found.len()), Some(1));
        assert_eq!(start(&verification, &store, "", false), Err("verifying".to_owned()));
        start(&verification, &store, "", true).expect("it is joined");
        verification.stop().expect("it runs");
        assert_eq!(verification.stop().map_err(|failure| failure.code), Err("not_verifying".to_owned()));
        assert_eq!((verification.step(&store), verification.status().done), (None, 64));
        start(&verification, &store, "", true).expect("it was stopped");
        let found: usize = std::iter::from_fn(|| verification.step(&store)).map(|found| found.len()).sum();
        let status = verification.status();
        assert_eq!((status.state.as_str(), status.done, status.total), ("done", 300, 300));
        assert_eq!((status.damaged, status.damages.len(), found), (1, 1, 0));
    }

    #[test]
    fn verifying_an_unknown_log_is_refused() {
        let (_disk, store, log) = store();
        let verification = Verification::default();
        assert_eq!(start(&verification, &store, "nonsense", false), Err("bad_log".to_owned()));
        let other = Author::new(2, 2).log().to_string();
        assert_eq!(start(&verification, &store, &other, false), Err("unknown_log".to_owned()));
        start(&verification, &store, &log.to_string(), false).expect("it is here");
        while verification.step(&store).is_some() {}
        assert_eq!((verification.status().only, verification.status().done), (log.to_string(), 150));
    }
}
