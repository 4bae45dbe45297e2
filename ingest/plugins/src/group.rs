//! The process group of a plugin, which is measured and killed as a whole.
//!
//! A node that is killed cannot clean up, and a plugin that hangs does not notice the end of its stdin. So the leader of
//! the group is a shell, which waits for the node's end of a pipe to close, and then kills the group.

use std::os::unix::process::CommandExt;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};
use std::{fs, io};

use rustix::process::{Pid, Signal, kill_process_group};

const GUARD_SCRIPT: &str = "trap '' HUP INT TERM; read -r _; kill -s KILL 0";
/// Finding new members reads all of `/proc`, so it is done less often than measuring the known ones.
const SCAN_INTERVAL: Duration = Duration::from_secs(2);
const EXIT_POLL_INTERVAL: Duration = Duration::from_millis(2);

/// A program with its children. Dropping it kills them.
pub(crate) struct Group {
    pub(crate) program: Child,
    /// `None` on a system without a shell.
    guard: Option<Child>,
    members: Vec<u32>,
    scanned: Instant,
}

impl Group {
    pub(crate) fn spawn(command: &mut Command) -> io::Result<Group> {
        let mut guard = spawn_guard()?;
        let leader = Pid::as_raw(guard.as_ref().map(Pid::from_child));
        let program = command.process_group(leader).spawn().inspect_err(|_| guard.iter_mut().for_each(end))?;
        // If memory runs out between two measurements, the kernel should pick the plugin and not the node.
        let _ = fs::write(format!("/proc/{}/oom_score_adj", program.id()), "1000");
        Ok(Group { members: vec![program.id()], program, guard, scanned: Instant::now() })
    }

    fn leader(&self) -> &Child {
        self.guard.as_ref().unwrap_or(&self.program)
    }

    /// Returns the program's status if it ends within `patience`.
    pub(crate) fn exit_status(&mut self, patience: Duration) -> Option<ExitStatus> {
        let deadline = Instant::now() + patience;
        loop {
            let status = self.program.try_wait().ok()?;
            if status.is_some() || Instant::now() >= deadline {
                return status;
            }
            std::thread::sleep(EXIT_POLL_INTERVAL);
        }
    }

    pub(crate) fn resident_bytes(&mut self) -> u64 {
        if self.scanned.elapsed() >= SCAN_INTERVAL {
            let leader = self.leader().id();
            let is_member = |id: &u32| *id == self.program.id() || (*id != leader && group_of(*id) == Some(leader));
            self.members = process_ids().filter(is_member).collect();
            self.scanned = Instant::now();
        }
        self.members.iter().copied().filter_map(resident_bytes).sum()
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        // This fails only if all members have ended.
        let _ = kill_process_group(Pid::from_child(self.leader()), Signal::KILL);
        end(&mut self.program);
        self.guard.iter_mut().for_each(end);
    }
}

fn spawn_guard() -> io::Result<Option<Child>> {
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", GUARD_SCRIPT]).env_clear().process_group(0);
    match shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn() {
        // As in Vigil's container image, where all processes end with the node anyway.
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        spawned => spawned.map(Some),
    }
}

/// Kills and reaps a process, which may have ended already.
fn end(child: &mut Child) {
    let _ = child.kill();
    let _ = child.wait();
}

fn process_ids() -> impl Iterator<Item = u32> {
    fs::read_dir("/proc").into_iter().flatten().filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok())
}

fn group_of(process: u32) -> Option<u32> {
    let stat = fs::read_to_string(format!("/proc/{process}/stat")).ok()?;
    // The name in parentheses is followed by the state, the parent and the group.
    stat.rsplit_once(')')?.1.split_whitespace().nth(2)?.parse().ok()
}

fn resident_bytes(process: u32) -> Option<u64> {
    let status = fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    let value = status.lines().find_map(|line| line.strip_prefix("VmRSS:"))?;
    let kibibytes: u64 = value.split_whitespace().next()?.parse().ok()?;
    Some(kibibytes * 1024)
}
