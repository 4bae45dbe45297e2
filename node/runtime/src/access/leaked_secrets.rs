//! Warns while audit events contain token secrets, which any reader could use.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use vigil_backend::{Backend, leaked_secrets};
use vigil_model::Class;
use vigil_query::Permission;

/// Interval between scans. Members running an earlier release may still write secrets.
const SCAN_INTERVAL: Duration = Duration::from_secs(60 * 60);
/// Initial interval while secrets exist or the result is unknown; doubled each time.
const RESCAN_INTERVAL: Duration = Duration::from_secs(60);
/// How often to check for new erasures during that interval.
const ERASURES_EVERY: Duration = Duration::from_secs(10);

/// Scans periodically while the node runs, and keeps the number of affected events in `leaks`.
pub(crate) async fn watch(backend: Arc<dyn Backend>, leaks: Arc<AtomicU64>) {
    let mut interval = RESCAN_INTERVAL;
    loop {
        let erasures = backend.erasure().erasures("").len();
        let is_clean = match leaked_secrets(&*backend, &Permission::everything(), Class::Audit).await {
            Ok(found) => {
                let events: BTreeSet<&str> = found.secrets.iter().map(|secret| secret.event.as_str()).collect();
                let before = leaks.swap(events.len() as u64, Ordering::Relaxed);
                if events.len() as u64 > before {
                    tracing::warn!("{}", warning(events.len() as u64));
                }
                events.is_empty() && found.partial_reason.is_none()
            }
            Err(error) => {
                tracing::debug!(%error, "audit events were not searched for secrets; trying again");
                false
            }
        };
        interval = if is_clean { RESCAN_INTERVAL } else { (interval * 2).min(SCAN_INTERVAL) };
        if is_clean {
            tokio::time::sleep(SCAN_INTERVAL).await;
        } else {
            let _timed_out = tokio::time::timeout(interval / 2, next_erasure(&*backend, erasures)).await;
        }
    }
}

/// Resolves when there are more erasures than `known`, so that the warning ends with its cause.
async fn next_erasure(backend: &dyn Backend, known: usize) {
    loop {
        tokio::time::sleep(ERASURES_EVERY).await;
        if backend.erasure().erasures("").len() != known {
            return;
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
