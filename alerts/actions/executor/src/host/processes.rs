//! Kills a process that is identified by its pid, its start time and the hash of its program.

use std::fs::{self, File};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use rustix::process::{Pid, PidfdFlags, Signal, pidfd_open, pidfd_send_signal};
use vigil_actions::Action;
use vigil_actions::RefusalKind::{NotFound, Protected};
use vigil_actions::executor::Target;

use super::command::TOOL_TIMEOUT;
use crate::files::{self, if_present};

/// The position of the start time in `/proc/PID/stat`, counted from the state.
const START_TIME_FIELD: usize = 19;

pub(super) fn inspect(pid: u32, never: &[String]) -> Result<(Action, Target)> {
    let start_time = start_time(pid).ok_or_else(|| NotFound.because(format!("there is no process {pid}")))?;
    let link = format!("/proc/{pid}/exe");
    let Some(program) = if_present(fs::read_link(&link))? else {
        bail!(Protected.because(format!("process {pid} cannot be killed: it belongs to the kernel")));
    };
    // An upgrade replaces the file of a running program.
    let program = program.to_string_lossy().trim_end_matches(" (deleted)").to_owned();
    let own = std::env::current_exe()?;
    let is_vigil = ["vigil", "vigil-executor"].iter().any(|name| own.with_file_name(name) == Path::new(&program));
    if is_vigil || pid == std::process::id() {
        bail!(Protected.because(format!("process {pid} cannot be killed: it is Vigil itself")));
    }
    // The kernel names the real file, whereas people write /sbin/sshd or /usr/bin/python3, which lead through links.
    let leads_to_program = |listed: &String| fs::canonicalize(listed).is_ok_and(|real| real == Path::new(&program));
    if never.contains(&program) || never.iter().any(leads_to_program) {
        bail!(Protected.because(format!("process {pid} cannot be killed: {program} is listed under `kill.never`")));
    }
    let sha256 = Some(files::hash(&File::open(&link)?)?);
    let uid = fs::metadata(format!("/proc/{pid}"))?.uid();
    Ok((Action::Kill { pid, start_time: Some(start_time), sha256 }, Target::Process { program, uid }))
}

pub(super) fn kill(pid: u32, planned: &Action) -> Result<()> {
    // The handle is opened before the comparison, so the signal cannot reach a later process with the same pid.
    let number = Pid::from_raw(pid.try_into()?).context("0 is not a pid")?;
    let handle = pidfd_open(number, PidfdFlags::empty()).with_context(|| format!("cannot reach process {pid}"))?;
    let before = start_time(pid);
    ensure!(inspect(pid, &[])?.0 == *planned, "process {pid} is no longer the one in the plan");
    pidfd_send_signal(&handle, Signal::KILL).with_context(|| format!("cannot kill process {pid}"))?;

    let signalled = Instant::now();
    while start_time(pid) == before {
        ensure!(signalled.elapsed() < TOOL_TIMEOUT, "process {pid} got the signal, but has not ended");
        std::thread::sleep(Duration::from_millis(10));
    }
    Ok(())
}

/// Returns `None` if the process has ended, even if its parent has not noticed yet.
fn start_time(pid: u32) -> Option<u64> {
    let stat = files::read_or_empty(format!("/proc/{pid}/stat")).ok()?;
    // The name before the state is the process's own choice, and may contain parentheses.
    let fields: Vec<&str> = stat.rsplit_once(')')?.1.split_whitespace().collect();
    if matches!(*fields.first()?, "Z" | "X") {
        return None;
    }
    fields.get(START_TIME_FIELD)?.parse().ok()
}
