//! The log levels that were set on the running node, and their return to the default.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::task::AbortHandle;
use tracing_subscriber::{EnvFilter, Registry, reload};
use vigil_backend::{LogLevel, LogLevels, LogModule, LogOverride};
use vigil_model::Timestamp;

use super::modules::targets;
use crate::base::clock;
use crate::base::clock::Instant;

/// The filter of the process, as the default plus the overrides.
#[derive(Debug)]
pub(super) struct Levels {
    default: String,
    filter: reload::Handle<EnvFilter, Registry>,
    overrides: Mutex<BTreeMap<LogModule, Override>>,
}

#[derive(Debug)]
struct Override {
    level: LogLevel,
    /// `None` if the level lasts until the process ends.
    expiry: Option<Expiry>,
}

/// When an override ends. Dropping it stops its timer.
#[derive(Debug)]
struct Expiry {
    /// On the monotonic clock, so that setting the time does not prolong the level.
    deadline: Instant,
    /// The same moment, for display.
    time: Timestamp,
    timer: AbortHandle,
}

impl Drop for Expiry {
    fn drop(&mut self) {
        self.timer.abort();
    }
}

impl Levels {
    pub(super) fn new(default: String, filter: reload::Handle<EnvFilter, Registry>) -> Levels {
        Levels { default, filter, overrides: Mutex::default() }
    }

    pub(super) fn status(&self) -> LogLevels {
        let describe = |(module, set): (&LogModule, &Override)| LogOverride {
            module: *module,
            level: set.level,
            until: set.expiry.as_ref().map(|expiry| expiry.time.to_string()),
        };
        LogLevels { default: self.default.clone(), overrides: self.overrides.lock().iter().map(describe).collect() }
    }

    /// Replaces the override of each module. Must be called inside a tokio runtime, which runs the timers.
    pub(super) fn set(self: &Arc<Levels>, modules: &[LogModule], level: LogLevel, duration: Option<Duration>) {
        let mut overrides = self.overrides.lock();
        for module in modules {
            let expiry = duration.map(|duration| self.expire_after(duration));
            overrides.insert(*module, Override { level, expiry });
        }
        self.apply(&overrides);
    }

    pub(super) fn reset(&self) {
        let mut overrides = self.overrides.lock();
        overrides.clear();
        self.apply(&overrides);
    }

    fn expire_after(self: &Arc<Levels>, duration: Duration) -> Expiry {
        let deadline = Instant::now() + duration;
        let levels = Arc::clone(self);
        let timer = tokio::spawn(async move {
            clock::timer(duration).await;
            levels.remove_expired(deadline);
        });
        let time = clock::now().plus_millis(i64::try_from(duration.as_millis()).unwrap_or(i64::MAX));
        Expiry { deadline, time, timer: timer.abort_handle() }
    }

    /// Goes by deadline and not by module, because the module may have been set again while its timer fired.
    fn remove_expired(&self, now: Instant) {
        let mut overrides = self.overrides.lock();
        overrides.retain(|_, set| set.expiry.as_ref().is_none_or(|expiry| expiry.deadline > now));
        self.apply(&overrides);
    }

    /// Takes the locked overrides, so that two changes reach the filter in the order in which they were made.
    fn apply(&self, overrides: &BTreeMap<LogModule, Override>) {
        // For each event, the directive with the longest matching target decides.
        let mut directives = vec![self.default.clone()];
        for (module, set) in overrides {
            directives.extend(targets(*module).iter().map(|target| format!("{target}={}", set.level.name())));
        }
        if let Err(error) = self.filter.reload(super::filter_of(&directives.join(","))) {
            tracing::error!(%error, "the log level was not changed");
        }
    }
}
