//! CPU time and scheduling priority of the current thread.

use std::time::Duration;

use rustix::time::{ClockId, clock_gettime};

/// Returns the CPU time used by the current thread.
pub fn of_this_thread() -> Duration {
    let used = clock_gettime(ClockId::ThreadCPUTime);
    Duration::new(u64::try_from(used.tv_sec).unwrap_or(0), u32::try_from(used.tv_nsec).unwrap_or(0))
}

/// Raises the niceness of the current thread to at least `niceness`. Does nothing on systems that only have per-process
/// priorities.
pub(crate) fn lower_priority(niceness: i32) {
    #[cfg(target_os = "linux")]
    {
        use rustix::process::{getpriority_process, setpriority_process};

        let thread = Some(rustix::thread::gettid());
        let lower = |inherited: i32| setpriority_process(thread, niceness.max(inherited));
        if let Err(error) = getpriority_process(thread).and_then(lower) {
            tracing::debug!(%error, "cannot lower the thread priority");
        }
    }
    #[cfg(not(target_os = "linux"))]
    let _ = niceness;
}
