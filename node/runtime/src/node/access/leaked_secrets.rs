//! Warns while audit events contain token secrets, which any reader could use.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use vigil_backend::{Backend, leaked_secrets};
use vigil_model::{Backoff, Class};
use vigil_query::Permission;

use crate::base::clock::Instant;
use crate::base::subsystem::Tasks;
use crate::base::worker::{Next, Outcome, Plan, Worker};

/// Interval between scans. Members running an earlier release may still write secrets.
const SCAN_INTERVAL: Duration = Duration::from_secs(60 * 60);
/// Initial interval while secrets exist or the result is unknown; doubled each time.
const RESCAN_INTERVAL: Duration = Duration::from_secs(60);
/// A new erasure ends that interval after this time, so that the warning ends with its cause.
const AFTER_ERASURE: Duration = Duration::from_secs(10);

/// Scans periodically while the node runs, and keeps the number of affected events in `leaks`.
pub(crate) fn start(backend: Arc<dyn Backend>, leaks: Arc<AtomicU64>, tasks: &Tasks) {
    let plan = Plan::new("leaked-secrets").wake_on(tasks.control_changes()).debounce(AFTER_ERASURE).long_rounds();
    let backoff = Backoff::doubling(RESCAN_INTERVAL, SCAN_INTERVAL / 2);
    tasks.worker(plan, Scanner { backend, leaks, backoff, rescan_at: Instant::now(), erasures: 0 });
}

struct Scanner {
    backend: Arc<dyn Backend>,
    leaks: Arc<AtomicU64>,
    backoff: Backoff,
    rescan_at: Instant,
    /// The number of erasures at the last scan.
    erasures: usize,
}

impl Worker for Scanner {
    async fn round(&mut self) -> Outcome {
        let erasures = self.backend.erasure().erasures("").len();
        if erasures != self.erasures || Instant::now() >= self.rescan_at {
            self.erasures = erasures;
            if self.scan().await {
                self.backoff.reset();
                return Ok(Next::After(SCAN_INTERVAL));
            }
            self.rescan_at = Instant::now() + self.backoff.fail();
        }
        Ok(Next::OnChangeOrAfter(self.rescan_at.saturating_duration_since(Instant::now())))
    }
}

impl Scanner {
    /// Returns whether the audit events are known to be free of secrets.
    async fn scan(&self) -> bool {
        match leaked_secrets(&*self.backend, &Permission::everything(), Class::Audit).await {
            Ok(found) => {
                let events: BTreeSet<&str> = found.secrets.iter().map(|secret| secret.event.as_str()).collect();
                let before = self.leaks.swap(events.len() as u64, Ordering::Relaxed);
                if events.len() as u64 > before {
                    tracing::warn!("{}", warning(events.len() as u64));
                }
                events.is_empty() && found.partial_reason.is_none()
            }
            Err(error) => {
                tracing::debug!(%error, "audit events were not searched for secrets; trying again");
                false
            }
        }
    }
}

/// Returns the warning for the operator.
pub(crate) fn warning(events: u64) -> String {
    format!(
        "{events} audit events hold secrets of tokens, for every reader to see: `vigil audit secrets` lists and \
         erases them"
    )
}
