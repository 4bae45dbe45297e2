//! Erases events from the objects of removed members, which no longer do so themselves.

use std::collections::BTreeMap;
use std::time::Duration;

use vigil_crdt::control::{Control, CoverageStep, Op, RemovedProgress};
use vigil_model::{Backoff, NodeId, RequestId};
use vigil_turns::{Place, policies};

use super::ColdStorage;
use super::error::ColdStorageError;
use crate::base::clock::Instant;

/// The pauses after failed attempts.
const RETRY: Backoff = Backoff::doubling(Duration::from_secs(2), Duration::from_secs(60));

/// A request whose events are in the objects of a removed member.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Job {
    request: RequestId,
    owner: NodeId,
}

/// When to try a job next.
struct Retry {
    at: Instant,
    backoff: Backoff,
}

/// The unfinished jobs.
#[derive(Default)]
pub(super) struct Orphans {
    jobs: BTreeMap<Job, Retry>,
    /// The number of released holds when events under a hold were last looked at.
    released: Option<usize>,
}

impl Orphans {
    /// Does the jobs that are due.
    pub(super) fn work(&mut self, cold_storage: &ColdStorage) {
        let members = &cold_storage.members;
        let control = members.snapshot();
        let Some(rank) = control.full_members().position(|member| *member == members.me()) else { return };
        let first_attempt = Instant::now() + policies::ORPHANED_OBJECTS.wait(Place::after(rank)).duration();
        let open = self.open_jobs(&control);
        self.jobs.retain(|job, _| open.contains(job));
        for job in open {
            let retry = self.jobs.entry(job).or_insert(Retry { at: first_attempt, backoff: RETRY });
            if Instant::now() < retry.at {
                continue;
            }
            match cold_storage.clean_for(&job.owner, &job.request) {
                Ok(()) => drop(self.jobs.remove(&job)),
                Err(error) => {
                    if let ColdStorageError::Store(error) = &error {
                        tracing::warn!(request = %job.request, %error, "an erasure waits because the log cannot be read");
                    }
                    // Members may use different stores, so this is expected on most of them.
                    tracing::debug!(request = %job.request, %error, "cannot erase from a removed member's cold storage");
                    retry.at = Instant::now() + retry.backoff.fail();
                }
            }
        }
    }

    fn open_jobs(&mut self, control: &Control) -> Vec<Job> {
        let released = control.holds().released();
        let has_new_release = self.released.replace(released) != Some(released) && released > 0;
        let mut open = Vec::new();
        for (owner, objects) in control.orphaned_objects() {
            for (request, _) in control.erasures().requests() {
                let job = Job { request: *request, owner };
                let is_open = match control.removed_progress(request, &owner, &objects) {
                    Some(RemovedProgress::Uncleaned(_)) => true,
                    Some(RemovedProgress::Cleaned { held }) => {
                        held > 0 && (has_new_release || self.jobs.contains_key(&job))
                    }
                    Some(RemovedProgress::Unsearched) | None => false,
                };
                open.extend(is_open.then_some(job));
            }
        }
        open
    }
}

impl ColdStorage {
    /// Erases the events of a request from the objects of a removed member, and records that.
    fn clean_for(&self, owner: &NodeId, id: &RequestId) -> Result<(), ColdStorageError> {
        let control = self.members.snapshot();
        let Some(request) = control.erasures().request(id) else { return Ok(()) };
        let held = self.erase_from(owner, &[*id])?.get(id).copied().unwrap_or(0);
        // Such events are in the objects too.
        let on_disk = self.held_on_disk(request.bodies().filter(|(log, ..)| log.node == *owner))?;
        let step = CoverageStep::Cleaned { member: *owner, events: request.events(), held: held + on_disk };
        self.change(Op::Coverage { request: *id, step })?;
        tracing::info!(request = %id, "erased events from a removed member's cold storage");
        Ok(())
    }
}
