//! Shutdown watchdog: exits the process if a hanging disk prevents a clean stop.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crate::base::task::spawn;

/// How long the whole shutdown may take. The rest of the promised ten seconds is for the exit itself on a busy machine.
const STOP_TIMEOUT: Duration = Duration::from_secs(8);

/// Exits the process [`STOP_TIMEOUT`] after the first call, even if a disk hangs. As after a crash, only data acknowledged
/// before its fsync (`storage.sync: interval`) may then be lost.
pub(crate) fn start_watchdog() {
    static IS_STARTED: AtomicBool = AtomicBool::new(false);
    if IS_STARTED.swap(true, Ordering::Relaxed) {
        return;
    }
    let ending = spawn("vigil-stop", || {
        std::thread::sleep(STOP_TIMEOUT);
        tracing::error!("not everything was written within {} s; ending as after a crash", STOP_TIMEOUT.as_secs());
        std::process::exit(1);
    });
    if let Err(error) = ending {
        tracing::warn!(%error, "cannot start the shutdown watchdog");
    }
}
