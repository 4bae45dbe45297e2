//! Response actions: keeps the book of the whole cluster, and has this host's executor carry out this node's own.

mod approvers;
mod decisions;
mod executor;
mod orders;
mod protected;
mod service;
mod stop;
mod views;
mod worker;

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use vigil_action_queue::limits::WINDOW_MS;
use vigil_action_queue::{ActionRecord, Book, EVENT_PREFIX, Event, State};
use vigil_backend::{ClusterFailure, FailureKind, Metrics, Status, fail};
use vigil_model::limits::{BODY_BYTES_MAX, SUBMISSION_RECORDS_MAX};
use vigil_model::{Class, RecordBuilder, Records};

use self::protected::Protections;
use self::stop::Stops;
use self::worker::{HostStatus, Worker};
use crate::alerts::notifying::IncidentService;
use crate::base::audit_log::AuditLog;
use crate::base::clock;
use crate::base::cluster::members::Members;
use crate::base::cluster::peer_status::PeerRows;
use crate::base::error::RunError;
use crate::base::subsystem::{Foundation, Subsystem, Tasks};
use crate::base::wait::Attempts;
use crate::base::worker::{Plan, Signal};
use crate::base::writing::admin::{Admin, not_written};

/// How long a request waits for an answer from another thread or member.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(20);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// The subsystem, and a handle to it.
#[derive(Clone)]
pub(crate) struct Actions(Arc<Desk>);

/// What the worker and the requests share.
struct Desk {
    admin: Admin,
    members: Arc<Members>,
    rows: Arc<PeerRows>,
    incidents: Arc<IncidentService>,
    socket: PathBuf,
    data_dir: PathBuf,
    protections: Protections,
    log: Mutex<AuditLog>,
    book: Mutex<Book>,
    is_loaded: AtomicBool,
    /// Whether the book has changed since the worker last looked.
    has_news: AtomicBool,
    changed: Signal,
    host: Mutex<HostStatus>,
}

impl Actions {
    pub(crate) fn new(foundation: &Foundation, incidents: Arc<IncidentService>) -> Actions {
        Actions(Arc::new(Desk {
            admin: foundation.admin.clone(),
            members: foundation.members.clone(),
            rows: foundation.rows.clone(),
            incidents,
            changed: Signal::default(),
            socket: foundation.settings.executor_socket.clone(),
            data_dir: foundation.settings.data_dir.clone(),
            protections: Protections::new(foundation),
            log: Mutex::new(AuditLog::new(foundation, EVENT_PREFIX, WINDOW_MS)),
            book: Mutex::default(),
            is_loaded: AtomicBool::new(false),
            has_news: AtomicBool::new(true),
            host: Mutex::default(),
        }))
    }
}

impl Desk {
    /// Writes records to the log, and then to the book.
    async fn write(&self, records: Vec<ActionRecord>) -> Result<(), ClusterFailure> {
        if records.is_empty() {
            return Ok(());
        }
        for submission in self.encode(&records)? {
            self.admin.append_patiently(Class::Audit, submission).await.map_err(|refusal| not_written(&refusal))?;
        }
        let mut book = self.book.lock();
        records.into_iter().for_each(|record| book.add(record));
        self.announce_change();
        Ok(())
    }

    fn encode(&self, records: &[ActionRecord]) -> Result<Vec<Records>, ClusterFailure> {
        let book = self.book.lock();
        let now = clock::now();
        let mut submissions: Vec<Records> = Vec::new();
        let mut fields = RecordBuilder::new();
        for record in records {
            let order = match (&record.event, book.get(&record.id)) {
                (Event::Requested(order), _) => order,
                (_, Some(entry)) => &entry.order,
                // The action has just been erased.
                (_, None) => continue,
            };
            fields.clear();
            record.write(&order.request.action, &mut fields);
            let mut event = Records::new();
            event.push(&mut fields, now, false).map_err(|error| invalid(&error))?;
            let has_room = |open: &Records| {
                open.len() < SUBMISSION_RECORDS_MAX && open.bytes().len() + event.bytes().len() <= BODY_BYTES_MAX
            };
            match submissions.last_mut() {
                Some(open) if has_room(open) => open.append(&event),
                _ => submissions.push(event),
            }
        }
        Ok(submissions)
    }

    fn announce_change(&self) {
        self.has_news.store(true, Ordering::Release);
        self.changed.raise();
        // Actions are part of incidents' timelines, so pages follow them under that topic.
        self.incidents.state.incident_revision.fetch_add(1, Ordering::Relaxed);
    }

    fn stops(&self) -> Stops {
        Stops::read(&self.members.snapshot())
    }
}

impl Subsystem for Actions {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        tasks.worker(Plan::new("peer-addresses"), protected::PeerResolver(self.0.clone()));
        Worker::start(self.0.clone(), tasks);
        approvers::start(self.0.clone(), tasks);
        Ok(())
    }

    fn status(&self, status: &mut Status) {
        let mut warn = |text: String| status.warnings.push(text);
        if let Some(since) = self.0.stops().since() {
            warn(format!("all actions have been stopped since {since}; `vigil act resume` allows them again"));
        }
        let host = self.0.host.lock().clone();
        let book = self.0.book.lock();
        let open = || book.open(self.0.members.me());
        if let Some(failure) = host.failure
            && open().next().is_some()
        {
            warn(format!("actions can neither start nor be reverted: {failure}"));
        }
        if open().any(|entry| entry.state() == State::Reverting) {
            warn("the executor has not been able to revert an action; see `vigil act list`".to_owned());
        }
        let mut reports = open().filter_map(|entry| entry.progress());
        if reports.any(|report| report.state == State::Active && !report.detail.is_empty()) {
            warn("the executor has a problem with an active action; see `vigil act list`".to_owned());
        }
        if host.unrecorded > 0 {
            let count = host.unrecorded;
            warn(format!("the log lacks {count} of the actions in force on this host; see `vigil-executor list`"));
        }
    }

    fn metrics(&self, metrics: &mut Metrics) {
        metrics.gauge("vigil_actions_stopped", "1 while all actions are stopped.", self.0.stops().since().is_some());
        let host = self.0.host.lock().clone();
        if !host.is_used {
            return;
        }
        metrics.gauge("vigil_executor_up", "1 while this host's executor answers.", host.failure.is_none());
        let book = self.0.book.lock();
        for state in [State::Queued, State::AwaitingApproval, State::Running, State::Active, State::Reverting] {
            let count = book.open(self.0.members.me()).filter(|entry| entry.state() == state).count();
            let help = "Actions on this host that wait or are in force.";
            metrics.labelled_gauge("vigil_actions", help, &[("state", state.name())], count as u64);
        }
    }
}

/// Waits until the condition holds, but no longer than [`ANSWER_TIMEOUT`].
async fn wait_for(condition: impl Fn() -> bool) {
    Attempts::every(POLL_INTERVAL).within(ANSWER_TIMEOUT).until(condition).await;
}

fn invalid(why: &impl ToString) -> ClusterFailure {
    fail(FailureKind::Invalid, "bad_action", &why.to_string(), "see `vigil help act`")
}
