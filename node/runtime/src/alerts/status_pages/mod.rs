//! Runs the public status pages.
//!
//! `vigil_status_page` makes the decisions. The [`store`] keeps posts and subscriptions in the erasable store,
//! [`rendering`] caches what the public is served, and the [`mailer`] writes to subscribers.

mod mailer;
mod problems;
mod records;
mod rendering;
mod service;
mod store;

use std::collections::BTreeMap;
use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use vigil_backend::{Metrics, Status};
use vigil_model::Timestamp;

use self::mailer::{MailReport, Mailer};
use self::records::MailLog;
use self::rendering::Rendered;
pub(crate) use self::store::Store;
use crate::alerts::state::AlertState;
use crate::alerts::uptime::board::{Board, Maintenance};
use crate::base::clock::Instant;
use crate::base::cluster::peer_status::PeerRows;
use crate::base::error::RunError;
use crate::base::shared::Shared;
use crate::base::subsystem::{Foundation, Subsystem, Tasks};
use crate::base::wait::Attempts;
use crate::base::writing::admin::Admin;

/// How long a shutdown waits for mails under way. Those that it cuts off may be sent twice.
const STOP_TIMEOUT: Duration = Duration::from_secs(2);

/// The subsystem. A clone is cheap.
#[derive(Clone)]
pub(crate) struct StatusPages(Arc<State>);

pub(crate) struct State {
    store: Arc<Store>,
    board: Board,
    admin: Admin,
    alerts: Arc<AlertState>,
    rows: Arc<PeerRows>,
    shared: Arc<Shared>,
    started: Instant,
    mail_log: Mutex<MailLog>,
    /// Held while pages are rendered, so that a crowd waits for one rendering.
    rendered: tokio::sync::Mutex<Option<Rendered>>,
    /// Held from the check of a change until it is written, so that limits hold.
    writing: tokio::sync::Mutex<()>,
    /// By page.
    mail_reports: Mutex<BTreeMap<String, MailReport>>,
    is_sending: AtomicBool,
    mails_sent: AtomicU64,
}

impl Deref for StatusPages {
    type Target = State;

    fn deref(&self) -> &State {
        &self.0
    }
}

impl StatusPages {
    pub(crate) fn new(
        foundation: &Foundation,
        store: Arc<Store>,
        board: Board,
        alerts: Arc<AlertState>,
    ) -> StatusPages {
        StatusPages(Arc::new(State {
            store,
            board,
            admin: foundation.admin.clone(),
            alerts,
            rows: foundation.rows.clone(),
            shared: foundation.shared.clone(),
            started: Instant::now(),
            mail_log: Mutex::new(MailLog::new(foundation)),
            rendered: tokio::sync::Mutex::default(),
            writing: tokio::sync::Mutex::default(),
            mail_reports: Mutex::default(),
            is_sending: AtomicBool::default(),
            mails_sent: AtomicU64::default(),
        }))
    }
}

impl Maintenance for Store {
    fn covers(&self, check: &str, at: Timestamp) -> bool {
        self.read().catalog.is_in_maintenance(check, at)
    }

    fn windows(&self, now: Timestamp) -> Vec<vigil_status_page::MaintenanceWindow> {
        self.read().catalog.maintenance_windows(now)
    }
}

impl Subsystem for StatusPages {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        Mailer::start(self.clone(), tasks);
        store::keep_tidy(self.clone(), tasks);
        Ok(())
    }

    fn stop(&self) {
        let attempts = Attempts::every(Duration::from_millis(10)).within(STOP_TIMEOUT);
        attempts.until_blocking(|| !self.is_sending.load(Ordering::Acquire));
    }

    fn status(&self, status: &mut Status) {
        status.warnings.extend(self.warnings());
    }

    fn metrics(&self, metrics: &mut Metrics) {
        let sent = self.mails_sent.load(Ordering::Relaxed);
        metrics.counter("vigil_status_page_mails_total", "Mails that this node has sent to subscribers.", sent);
        let waiting: u64 = self.mail_reports.lock().values().map(|report| report.waiting as u64).sum();
        metrics.gauge("vigil_status_page_mails_waiting", "Mails to subscribers that no member has sent yet.", waiting);
    }
}
