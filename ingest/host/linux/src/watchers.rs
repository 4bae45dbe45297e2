//! Starts and stops the threads that watch the host, and gives them what they share.

use std::collections::BTreeMap;
use std::fs::{self, DirBuilder};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use parking_lot::{Condvar, Mutex};
use serde::Serialize;
use serde::de::DeserializeOwned;
use vigil_host::limits::STEP_PATIENCE;
use vigil_host::{Event, Gap, Loss, Message, Scope, Subject};
use vigil_model::Timestamp;
use vigil_os::Durability;

use crate::host::Host;
use crate::{files, logins, processes, sockets};

/// Where messages go.
pub trait Sink: Send + Sync + 'static {
    /// It may wait for room. Returns `false` once nothing is taken any more.
    fn send(&self, message: Message) -> bool;

    /// Whether all messages have been passed on.
    fn is_empty(&self) -> bool;
}

/// How starts and exits are noticed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProcessSource {
    Polling,
    /// The process connector, or polling where the kernel refuses it. Its thread runs until the program ends.
    Kernel,
}

/// The running watchers. Dropping this asks them to stop, and does not wait, since one may hang in a file system.
pub struct Watchers {
    context: Arc<Context>,
}

pub(crate) struct Context {
    pub(crate) scope: Scope,
    pub(crate) host: Host,
    state: PathBuf,
    sink: Arc<dyn Sink>,
    is_stopped: Mutex<bool>,
    stopped: Condvar,
    /// By the subject of the thread that has found them.
    gaps: Mutex<BTreeMap<Subject, Vec<Gap>>>,
    /// When each thread that is at work began its step.
    steps: Mutex<BTreeMap<Subject, Instant>>,
}

impl Watchers {
    /// `state` is a directory in which they remember what they have reported.
    pub fn start(mut scope: Scope, state: PathBuf, source: ProcessSource, sink: Arc<dyn Sink>) -> Watchers {
        scope.exclude(&state.to_string_lossy());
        let context = Arc::new(Context {
            host: Host::at(scope.root.as_deref()),
            scope,
            state,
            sink,
            is_stopped: Mutex::new(false),
            stopped: Condvar::new(),
            gaps: Mutex::default(),
            steps: Mutex::default(),
        });
        let collects = |subject| context.scope.collect.contains(&subject);
        if collects(Subject::Processes) {
            context.spawn(Subject::Processes, move |context| processes::watch(context, source));
        }
        if collects(Subject::Ports) || collects(Subject::Connections) {
            context.spawn(Subject::Ports, sockets::watch);
        }
        for (subject, watch) in [(Subject::Files, files::watch as fn(&Context)), (Subject::Logins, logins::watch)] {
            if collects(subject) && (subject != Subject::Files || !context.scope.watch.is_empty()) {
                context.spawn(subject, watch);
            } else {
                // A later watcher must not catch up on a time for which it was not responsible.
                let _ = fs::remove_file(context.state_file(subject));
            }
        }
        Watchers { context }
    }

    pub fn scope(&self) -> &Scope {
        &self.context.scope
    }

    /// Returns what cannot be seen at present.
    pub fn gaps(&self) -> Vec<Gap> {
        let mut gaps: Vec<Gap> = self.context.gaps.lock().values().flatten().cloned().collect();
        for (subject, _) in self.context.steps.lock().iter().filter(|(_, begun)| begun.elapsed() > STEP_PATIENCE) {
            let detail = format!("the watcher of {} has been held up for over a minute", subject.name());
            gaps.push(Gap::new(*subject, detail, "look for a hanging mount, a very large `watch`, or a full node"));
        }
        gaps
    }
}

impl Drop for Watchers {
    fn drop(&mut self) {
        *self.context.is_stopped.lock() = true;
        self.context.stopped.notify_all();
    }
}

impl Context {
    fn spawn(self: &Arc<Self>, subject: Subject, watch: impl FnOnce(&Context) + Send + 'static) {
        let failure = move |why: &str| {
            let detail = format!("{} are not watched: {why}", subject.name());
            vec![Gap::new(subject, detail, "see the log, and restart the program")]
        };
        self.begin_step(subject);
        let context = self.clone();
        let thread = std::thread::Builder::new().name(format!("host-{}", subject.name()));
        let started = thread.spawn(move || {
            if catch_unwind(AssertUnwindSafe(|| watch(&context))).is_err() {
                context.set_gaps(subject, failure("the thread has failed"));
            }
            context.end_step(subject);
        });
        if let Err(error) = started {
            self.set_gaps(subject, failure(&error.to_string()));
        }
    }

    pub(crate) fn begin_step(&self, subject: Subject) {
        self.steps.lock().insert(subject, Instant::now());
    }

    pub(crate) fn end_step(&self, subject: Subject) {
        self.steps.lock().remove(&subject);
    }

    /// Sleeps between two steps. Returns `false` if the watcher is to stop.
    pub(crate) fn pause(&self, subject: Subject, duration: Duration) -> bool {
        self.end_step(subject);
        let mut is_stopped = self.is_stopped.lock();
        self.stopped.wait_while_for(&mut is_stopped, |is_stopped| !*is_stopped, duration);
        self.begin_step(subject);
        !*is_stopped
    }

    pub(crate) fn send(&self, events: impl IntoIterator<Item = Event>) {
        events.into_iter().for_each(|event| self.send_message(Message::Event(event)));
    }

    pub(crate) fn send_loss(&self, subject: Subject, cause: Loss, count: u64) {
        self.send_message(Message::Lost { subject, cause, count });
    }

    fn send_message(&self, message: Message) {
        if !self.sink.send(message) {
            *self.is_stopped.lock() = true;
        }
    }

    pub(crate) fn set_gaps(&self, subject: Subject, gaps: Vec<Gap>) {
        self.gaps.lock().insert(subject, gaps);
    }

    fn state_file(&self, subject: Subject) -> PathBuf {
        self.state.join(subject.name()).with_extension("json")
    }

    /// Returns what was remembered, or the default at the first start.
    pub(crate) fn recall<T: DeserializeOwned + Default>(&self, subject: Subject) -> T {
        let path = self.state_file(subject);
        let recalled = fs::read(&path).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?));
        recalled.unwrap_or_else(|error| {
            if error.kind() != io::ErrorKind::NotFound {
                tracing::warn!(%error, "cannot read {}, so changes since the last run are unknown", path.display());
            }
            T::default()
        })
    }

    /// Stores a watcher's state, unless events about it are still on their way: after a restart it is better to repeat
    /// them than to lose them. Returns whether it was stored.
    pub(crate) fn remember(&self, subject: Subject, state: &impl Serialize) -> Result<bool, Gap> {
        if *self.is_stopped.lock() || !self.sink.is_empty() {
            return Ok(false);
        }
        let path = self.state_file(subject);
        let write = || -> io::Result<bool> {
            DirBuilder::new().recursive(true).mode(0o700).create(&self.state)?;
            vigil_os::replace(&path, &serde_json::to_vec(state)?, vigil_os::ORDINARY, Durability::Intact)?;
            Ok(true)
        };
        write().map_err(|error| {
            let detail = format!("cannot write {}, so a restart may miss or repeat events: {error}", path.display());
            Gap::new(subject, detail, "free disk space, or correct the directory's owner")
        })
    }
}

pub fn now() -> Timestamp {
    let since_1970 = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    Timestamp(0).plus(since_1970)
}
