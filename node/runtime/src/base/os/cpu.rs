//! CPU time and scheduling priority of the current thread.

use std::time::Duration;

use rustix::time::{ClockId, clock_gettime};

/// Returns the CPU time used by the current thread.
pub fn of_this_thread() -> Duration {
    let used = clock_gettime(ClockId::ThreadCPUTime);
    Duration::new(u64::try_from(used.tv_sec).unwrap_or(0), u32::try_from(used.tv_nsec).unwrap_or(0))
}

/// Lowers the priority of the current thread. Does nothing on systems that only have per-process priorities.
pub(crate) fn lower_priority(by: i32) {
    #[cfg(target_os = "linux")]
    if let Err(error) = rustix::process::setpriority_process(Some(rustix::thread::gettid()), by) {
        tracing::debug!(%error, "cannot lower the thread priority");
    }
    #[cfg(not(target_os = "linux"))]
    let _ = by;
}
