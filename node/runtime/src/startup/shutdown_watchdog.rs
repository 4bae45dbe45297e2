//! Shutdown watchdog: exits the process if a hanging disk prevents a clean stop.

use std::time::Duration;

use crate::base::task::spawn;

/// How long threads may take to stop. Together with the request drain time, it stays below the promised ten seconds.
const STOP_TIMEOUT: Duration = Duration::from_secs(5);
/// Exits the process after [`STOP_TIMEOUT`] even if a disk hangs. As after a crash, only data acknowledged before its
/// fsync (`storage.sync: interval`) may then be lost.
pub(crate) fn start_watchdog() {
    let ending = spawn("vigil-stop", || {
        std::thread::sleep(STOP_TIMEOUT);
        tracing::error!("not everything was written within {} s; ending as after a crash", STOP_TIMEOUT.as_secs());
        std::process::exit(1);
    });
    if let Err(error) = ending {
        tracing::warn!(%error, "cannot start the shutdown watchdog");
    }
}
