//! Caches the details of pods, and fetches them on a thread of its own.
//!
//! The reader never blocks here. A new pod's file waits briefly for its labels while other files are read. After that
//! its events are marked as lacking them, until they arrive.

use std::collections::BTreeMap;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::time::{Duration, Instant};

use vigil_model::{Backoff, Cause};

use super::{Fields, Pod, PodApi, PodDetails, missing_labels};
use crate::control::Job;
use crate::limits::{POD_LABELS_MAX, PODS_KEPT_MAX};

/// How long a new pod's file waits for the API server. It is open by then, so waiting loses nothing.
const WAIT_MAX: Duration = Duration::from_secs(20);
/// Age at which details are fetched again, since labels can change.
const REFRESH_AFTER: Duration = Duration::from_secs(300);
/// The pauses after a pod's failed requests.
const RETRY: Backoff = Backoff::doubling(Duration::from_secs(1), Duration::from_secs(60));

type Answer = (Pod, Result<Option<PodDetails>, Cause>);

/// The pods of one source.
pub(crate) struct Pods {
    known: BTreeMap<Pod, Entry>,
    requests: SyncSender<Pod>,
    answers: Receiver<Answer>,
}

struct Entry {
    /// Since when the pod's files wait for the first answer; `None` once they no longer do.
    waiting_since: Option<Instant>,
    fields: Fields,
    /// When to ask next; `None` while a request is under way.
    ask_at: Option<Instant>,
    backoff: Backoff,
    used: Instant,
}

/// The result of looking up a pod.
pub(crate) enum Lookup {
    /// Its details are expected shortly.
    Pending,
    /// The fields from the API server, or the mark of their absence.
    Known(Fields),
}

impl Pods {
    /// Starts the thread that asks `api`. It ends after this is dropped.
    pub(crate) fn start(mut api: Box<dyn PodApi>) -> std::io::Result<Pods> {
        let (requests, requested) = sync_channel::<Pod>(PODS_KEPT_MAX);
        let (answer, answers) = sync_channel(PODS_KEPT_MAX);
        std::thread::Builder::new().name("vigil-pods".to_owned()).spawn(move || {
            for pod in requested {
                let details = api.details(&pod);
                if answer.send((pod, details)).is_err() {
                    return;
                }
            }
        })?;
        Ok(Pods { known: BTreeMap::new(), requests, answers })
    }

    /// Returns what is known about a pod, and asks the API server if that is due.
    pub(crate) fn look_up(&mut self, pod: &Pod, job: &Job) -> Lookup {
        let now = job.intake.instant();
        while let Ok(answer) = self.answers.try_recv() {
            self.take_answer(answer, job, now);
        }
        if !self.known.contains_key(pod) {
            self.make_room();
            self.known.insert(pod.clone(), Entry::new(now));
        }
        let entry = self.known.get_mut(pod).expect("it was just inserted");
        entry.used = now;
        if entry.ask_at.is_some_and(|at| at <= now) && self.requests.try_send(pod.clone()).is_ok() {
            entry.ask_at = None;
        }
        if let Some(since) = entry.waiting_since {
            if now - since < WAIT_MAX {
                return Lookup::Pending;
            }
            entry.waiting_since = None;
            job.note(&format!("no labels for pod {pod} yet: the Kubernetes API server is slow to answer"));
        }
        Lookup::Known(entry.fields.clone())
    }

    /// Stores an answer. After a failure, or once the pod is deleted, its last known details stay.
    fn take_answer(&mut self, (pod, result): Answer, job: &Job, now: Instant) {
        let Some(entry) = self.known.get_mut(&pod) else { return };
        let is_first = entry.waiting_since.take().is_some();
        match result {
            Ok(Some(mut details)) => {
                if details.labels.len() > POD_LABELS_MAX {
                    job.note(&format!("pod {pod} has more than {POD_LABELS_MAX} labels; the rest are not added"));
                    details.labels.truncate(POD_LABELS_MAX);
                }
                entry.fields = details.into_fields();
                entry.ask_at = Some(now + REFRESH_AFTER);
                entry.backoff.reset();
            }
            // Ask again, because a static pod appears in the API only after it has started.
            Ok(None) => {
                if is_first {
                    job.note(&format!("no labels for pod {pod}: the Kubernetes API server does not know it"));
                }
                entry.retry_later(now);
            }
            Err(why) => {
                job.note(&format!("cannot get the labels of pod {pod}: {why}"));
                entry.retry_later(now);
            }
        }
    }

    /// Forgets the pod that was looked up longest ago, if the cache is full.
    fn make_room(&mut self) {
        if self.known.len() < PODS_KEPT_MAX {
            return;
        }
        if let Some(oldest) = self.known.iter().min_by_key(|(_, entry)| entry.used).map(|(pod, _)| pod.clone()) {
            self.known.remove(&oldest);
        }
    }
}

impl Entry {
    fn new(now: Instant) -> Entry {
        Entry { waiting_since: Some(now), fields: missing_labels(), ask_at: Some(now), backoff: RETRY, used: now }
    }

    fn retry_later(&mut self, now: Instant) {
        self.ask_at = Some(now + self.backoff.fail());
    }
}
