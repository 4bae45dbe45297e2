//! The secrets of heartbeats, and the calls that carry them.
//!
//! A secret is a value of the erasable store and no part of the document, which readers see and a rollback restores.

use std::sync::atomic::Ordering;

use aws_lc_rs::constant_time::verify_slices_are_equal;
use data_encoding::HEXLOWER;
use vigil_accounts::personal::CLUSTER;
use vigil_backend::{ClusterFailure, FailureKind, fail};
use vigil_model::{GroupKey, Timestamp};
use vigil_uptime::limits::{CALLS_MAX, CALLS_WINDOW};
use vigil_uptime::{Entry, Signal};

use super::Uptime;
use crate::base::clock;
use crate::base::clock::Instant;
use crate::base::writing::admin::not_written;

/// Scrubbing knows it, so a cron daemon's log line does not give the URL away.
const SECRET_PREFIX: &str = "vigil_heartbeat_";

/// The recent calls of one heartbeat.
pub(super) struct CallWindow {
    begun: Instant,
    calls: u32,
}

/// The control log shows a topic, so it does not spell the id.
fn topic(id: &str) -> String {
    format!("secret-heartbeat.{}", HEXLOWER.encode(&GroupKey::of([id]).0))
}

fn unknown_url() -> ClusterFailure {
    let hint = "it may have been rotated, or not have reached this node yet; see: vigil checks url ID";
    fail(FailureKind::NotFound, "unknown_heartbeat", "no heartbeat has this URL", hint)
}

impl Uptime {
    fn stored_secret(&self, id: &str) -> Result<Option<Vec<u8>>, ClusterFailure> {
        tokio::task::block_in_place(|| self.uses.accounts.read(CLUSTER, &topic(id)))
    }

    pub(super) async fn secret(&self, id: &str, rotate: bool) -> Result<String, ClusterFailure> {
        if !self.catalog().is_heartbeat(id) {
            let message = format!("there is no heartbeat `{id}`");
            return Err(fail(FailureKind::NotFound, "unknown_heartbeat", &message, "see: vigil checks"));
        }
        let _only_one = self.making_secret.lock().await;
        if !rotate && let Some(secret) = self.stored_secret(id)? {
            return Ok(String::from_utf8_lossy(&secret).into_owned());
        }
        let random = vigil_encryption::random::<16>();
        let random =
            random.map_err(|error| fail(FailureKind::Internal, "internal", &error.to_string(), "try again"))?;
        let secret = format!("{SECRET_PREFIX}{}", HEXLOWER.encode(&random));
        self.uses.accounts.write(CLUSTER, vec![(topic(id), Some(secret.clone().into_bytes()))]).await?;
        Ok(secret)
    }

    pub(super) async fn destroy_secrets(&self, ids: Vec<&String>) -> Result<(), ClusterFailure> {
        let with_secret = ids.into_iter().filter(|id| !matches!(self.stored_secret(id), Ok(None)));
        let removals: Vec<_> = with_secret.map(|id| (topic(id), None)).collect();
        self.uses.accounts.write(CLUSTER, removals).await
    }

    /// Resolves once the call is durable.
    pub(super) async fn take_call(&self, id: String, secret: &str, signal: &str) -> Result<(), ClusterFailure> {
        let Some(signal) = Signal::parse(signal) else {
            let message = "a heartbeat's URL ends with its secret, or with /start, /fail or an exit code up to 255";
            return Err(fail(FailureKind::Invalid, "bad_signal", message, "nothing was recorded"));
        };
        // The same answer whether the heartbeat exists or not.
        if self.stored_secret(&id)?.is_none_or(|stored| verify_slices_are_equal(&stored, secret.as_bytes()).is_err()) {
            return Err(unknown_url());
        }
        let catalog = self.catalog();
        if catalog.is_complete && !catalog.is_heartbeat(&id) {
            return Err(unknown_url());
        }
        self.count_call(&id)?;
        // It must count after the last call, even if that went to a node whose clock is ahead.
        let last = self.uses.board.0.read().ledger.calls(&id).last();
        let time = last.map_or(Timestamp::MIN, |(time, _)| time.plus_millis(1)).max(clock::now());
        let recorded = self.append(vec![Entry::Call { check: id, signal, time }], time).await;
        recorded.map_err(|refusal| not_written(&refusal))?;
        self.calls.fetch_add(1, Ordering::Relaxed);
        Ok(())
    }

    /// Every call is a record that all members keep, so a job in a tight loop is turned away.
    fn count_call(&self, id: &str) -> Result<(), ClusterFailure> {
        let mut windows = self.call_windows.lock();
        windows.retain(|_, window| window.begun.elapsed() < CALLS_WINDOW);
        let window = windows.entry(id.to_owned()).or_insert(CallWindow { begun: Instant::now(), calls: 0 });
        if window.calls == CALLS_MAX {
            let message = format!("a heartbeat takes at most {CALLS_MAX} calls in {} s", CALLS_WINDOW.as_secs());
            return Err(fail(FailureKind::Busy, "too_many_calls", &message, "nothing was recorded; try again later"));
        }
        window.calls += 1;
        Ok(())
    }
}
