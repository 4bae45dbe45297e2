//! Runs other programs: without a shell, with an empty environment, and within limits of time and output.

use std::fs::File;
use std::io::{self, ErrorKind, PipeReader, Read, Seek, Write};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, ExitStatus};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use rustix::fs::{MemfdFlags, memfd_create};
use rustix::process::{Pid, Signal, kill_process_group};
use vigil_actions::limits::TEXT_BYTES_MAX;

use crate::files;

const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
pub(super) const TOOL_TIMEOUT: Duration = Duration::from_secs(30);
const TOOL_OUTPUT_BYTES_MAX: usize = 256 << 20;
/// The most that a pipe holds, so that one read after a program's end gets the rest of its output.
const PIPE_BYTES_MAX: u64 = 1 << 20;

/// Runs a system tool, and returns its output.
pub(super) fn tool(words: &[&str]) -> Result<String> {
    tool_with(words, "", TOOL_TIMEOUT)
}

pub(super) fn tool_with(words: &[&str], input: &str, timeout: Duration) -> Result<String> {
    run(words, input, timeout, TOOL_OUTPUT_BYTES_MAX)
}

/// Runs a command of the executor's file, and returns the start of its output.
pub(super) fn program(command: &[String], timeout: Duration) -> Result<String> {
    check_trusted(command)?;
    let words: Vec<&str> = command.iter().map(String::as_str).collect();
    Ok(printable(&run(&words, "", timeout, TEXT_BYTES_MAX)?))
}

pub(super) fn check_trusted(command: &[String]) -> Result<()> {
    command.first().map_or(Ok(()), |program| files::check_trusted(Path::new(program)))
}

fn run(words: &[&str], input: &str, timeout: Duration, output_bytes_max: usize) -> Result<String> {
    let (name, arguments) = words.split_first().context("the command is empty")?;
    // Unlike a pipe, a file cannot hand over half of the input if the executor dies.
    let mut stdin = File::from(memfd_create("input", MemfdFlags::CLOEXEC)?);
    stdin.write_all(input.as_bytes())?;
    stdin.rewind()?;
    let (mut output, stdout) = Capture::new(output_bytes_max)?;
    let (mut errors, stderr) = Capture::new(TEXT_BYTES_MAX)?;

    let mut command = Command::new(name);
    command.args(arguments).env_clear().env("PATH", PATH).current_dir("/").process_group(0);
    let mut child =
        command.stdin(stdin).stdout(stdout).stderr(stderr).spawn().with_context(|| format!("cannot run {name}"))?;
    let Some(status) = wait(&mut child, timeout, [&mut output, &mut errors])? else {
        // The program may have left its group.
        let _ = kill_process_group(Pid::from_child(&child), Signal::KILL);
        child.kill()?;
        child.wait()?;
        bail!("{name} did not end within {}s, and was killed", timeout.as_secs());
    };
    let explanation = if errors.bytes.is_empty() { &output } else { &errors };
    ensure!(status.success(), "{name} failed ({status}): {}", printable(&explanation.text()));
    Ok(output.text())
}

/// Waits for the program itself and not for the end of its output, which a daemon that it started may keep open.
fn wait(child: &mut Child, timeout: Duration, mut captures: [&mut Capture; 2]) -> io::Result<Option<ExitStatus>> {
    let started = Instant::now();
    loop {
        let status = child.try_wait()?;
        let mut bytes = 0;
        for capture in &mut captures {
            bytes += capture.read_available()?;
        }
        if status.is_some() || started.elapsed() > timeout {
            return Ok(status);
        }
        if bytes == 0 {
            std::thread::sleep((started.elapsed() / 100).clamp(Duration::from_millis(1), Duration::from_millis(50)));
        }
    }
}

/// Keeps the start of what a program writes.
struct Capture {
    pipe: PipeReader,
    bytes: Vec<u8>,
    most: usize,
}

impl Capture {
    fn new(most: usize) -> io::Result<(Capture, io::PipeWriter)> {
        let (pipe, writer) = io::pipe()?;
        rustix::io::ioctl_fionbio(&pipe, true)?;
        Ok((Capture { pipe, bytes: Vec::new(), most }, writer))
    }

    fn read_available(&mut self) -> io::Result<usize> {
        let before = self.bytes.len();
        if let Err(error) = (&self.pipe).take(PIPE_BYTES_MAX).read_to_end(&mut self.bytes)
            && error.kind() != ErrorKind::WouldBlock
        {
            return Err(error);
        }
        let read = self.bytes.len() - before;
        self.bytes.truncate(self.most);
        Ok(read)
    }

    fn text(&self) -> String {
        String::from_utf8_lossy(&self.bytes).into_owned()
    }
}

fn printable(text: &str) -> String {
    text.trim().chars().take(TEXT_BYTES_MAX).map(|c| if c.is_control() && c != '\n' { ' ' } else { c }).collect()
}
