//! Reads the CPU time and memory of a process from `/proc`.

use std::path::Path;

/// The resource usage of a process so far.
#[derive(Clone, Copy, Debug, Default)]
pub struct Usage {
    /// CPU seconds, user and system.
    pub cpu_s: f64,
    /// Resident memory now, MiB.
    pub rss_mib: f64,
    /// Peak resident memory, MiB.
    pub rss_peak_mib: f64,
}

/// Clock ticks a second: 100 on every Linux that Rust supports.
const TICKS: f64 = 100.0;
/// The fields of `/proc/PID/stat` with user and system time.
const OWN_TIMES: [usize; 2] = [14, 15];
const CHILDREN_TIMES: [usize; 2] = [16, 17];

impl Usage {
    /// Returns the usage of a running process, or zero if it has exited.
    pub fn of(pid: u32) -> Usage {
        let status = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
        Usage {
            cpu_s: cpu_s(pid, OWN_TIMES),
            rss_mib: kib(&status, "VmRSS:") / 1024.0,
            rss_peak_mib: kib(&status, "VmHWM:") / 1024.0,
        }
    }
}

/// Returns the CPU seconds of all children of this process that have ended and were waited for.
pub fn ended_children_cpu_s() -> f64 {
    cpu_s(std::process::id(), CHILDREN_TIMES)
}

fn cpu_s(pid: u32, fields: [usize; 2]) -> f64 {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
    // The name, which is field 2, may contain spaces, but ends at the last parenthesis.
    let after_name = stat.rsplit(')').next().unwrap_or_default();
    let ticks = |field: &usize| after_name.split_whitespace().nth(field - 3)?.parse::<f64>().ok();
    fields.iter().filter_map(ticks).sum::<f64>() / TICKS
}

fn kib(status: &str, name: &str) -> f64 {
    let line = status.lines().find(|line| line.starts_with(name)).unwrap_or_default();
    line.split_whitespace().nth(1).and_then(|kib| kib.parse().ok()).unwrap_or(0.0)
}

/// Bytes of all files below `dir`.
pub fn dir_size(dir: &Path) -> u64 {
    let Ok(entries) = std::fs::read_dir(dir) else { return 0 };
    let size = |entry: std::fs::DirEntry| match entry.metadata() {
        Ok(data) if data.is_dir() => dir_size(&entry.path()),
        Ok(data) => data.len(),
        Err(_) => 0,
    };
    entries.flatten().map(size).sum()
}
