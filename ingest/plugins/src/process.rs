//! One running program of a plugin: sends it a line, and waits for its answer within the limits.
//!
//! Each pipe has a thread, so that a program that neither reads nor writes cannot block the one that watches the clock.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, RecvTimeoutError, Sender, bounded};
use serde_json::Value;

use crate::diagnostics::Diagnostics;
use crate::group::Group;
use crate::limits::ANSWER_BYTES_MAX;
use crate::protocol::{Answer, Request, VERSION, greeting};
use crate::{Definition, PluginError};

/// How often a process's memory is measured, and its end is noticed.
pub(crate) const WATCH_INTERVAL: Duration = Duration::from_millis(100);
/// How long a program may take to end once its stdin or stdout is closed.
const EXIT_PATIENCE: Duration = Duration::from_secs(1);

/// All that is needed to start the processes of a plugin.
pub(crate) struct Program {
    pub(crate) definition: Definition,
    pub(crate) diagnostics: Arc<Diagnostics>,
    /// Ends every wait for an answer.
    pub(crate) stopping: AtomicBool,
}

impl Program {
    pub(crate) fn new(definition: Definition, show_stderr: impl Fn(&str) + Send + Sync + 'static) -> Arc<Program> {
        let diagnostics = Diagnostics::new(&definition, show_stderr);
        Arc::new(Program { definition, diagnostics, stopping: AtomicBool::new(false) })
    }

    pub(crate) fn is_stopping(&self) -> bool {
        self.stopping.load(Ordering::Relaxed)
    }

    fn executable(&self) -> &str {
        self.definition.command.first().map_or("", String::as_str)
    }

    fn command(&self) -> Command {
        let Definition { command: words, directory, env, .. } = &self.definition;
        let executable = self.executable();
        let path = if executable.contains('/') { directory.join(executable) } else { executable.into() };
        let mut command = Command::new(path);
        command.args(words.iter().skip(1)).current_dir(directory);
        // The node's environment holds its own secrets.
        command.env_clear().envs(std::env::var_os("PATH").map(|path| ("PATH", path)));
        command.env("LANG", "C.UTF-8").envs(env.iter().cloned());
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        command
    }
}

/// A program that has answered the greeting. Dropping it kills it.
pub(crate) struct Process {
    program: Arc<Program>,
    group: Group,
    requests: Sender<String>,
    answers: Receiver<Vec<u8>>,
    last_id: u64,
    measured: Instant,
    pub(crate) resident_bytes: u64,
    /// Declared after `group`, so that it is dropped once the processes are dead.
    _stderr: StderrEnd,
}

/// Waits on drop until stderr is shown, since its last lines usually explain a crash.
struct StderrEnd(Receiver<()>);

impl Drop for StderrEnd {
    fn drop(&mut self) {
        let _ = self.0.recv_timeout(EXIT_PATIENCE);
    }
}

impl Process {
    pub(crate) fn start(program: &Arc<Program>, provided: Option<&Value>) -> Result<Process, PluginError> {
        let failed = |cause| PluginError::Start { program: program.executable().to_owned(), cause: Arc::new(cause) };
        let mut process = Process::spawn(program).map_err(failed)?;
        let line = process.exchange(greeting(&program.definition, provided))?;
        let answer = Answer::parse(&line)?;
        process.check_error(&answer)?;
        if answer.protocol != Some(VERSION) {
            return Err(PluginError::Version);
        }
        process.measure()?;
        Ok(process)
    }

    fn spawn(program: &Arc<Program>) -> io::Result<Process> {
        let mut group = Group::spawn(&mut program.command())?;
        let mut stdin = group.program.stdin.take().expect("stdin is piped");
        let stdout = group.program.stdout.take().expect("stdout is piped");
        let stderr = group.program.stderr.take().expect("stderr is piped");
        let (requests, unwritten) = bounded::<String>(1);
        let (answer_sender, answers) = bounded(0);
        let (stderr_open, stderr_end) = bounded(0);
        let diagnostics = Arc::clone(&program.diagnostics);

        let named = |name: &str| thread::Builder::new().name(name.to_owned());
        named("plugin-stdin").spawn(move || unwritten.iter().try_for_each(|line| stdin.write_all(line.as_bytes())))?;
        named("plugin-stdout").spawn(move || read_lines(stdout, &answer_sender))?;
        named("plugin-stderr").spawn(move || {
            diagnostics.follow(stderr);
            drop(stderr_open);
        })?;
        Ok(Process {
            program: Arc::clone(program),
            group,
            requests,
            answers,
            last_id: 0,
            measured: Instant::now(),
            resident_bytes: 0,
            _stderr: StderrEnd(stderr_end),
        })
    }

    /// Sends a request, and returns what `read` makes of its answer.
    pub(crate) fn ask<T>(
        &mut self,
        request: Request<'_>,
        read: impl FnOnce(&Answer<'_>) -> Result<T, PluginError>,
    ) -> Result<T, PluginError> {
        self.last_id += 1;
        let line = self.exchange(request.line(self.last_id))?;
        let answer = Answer::parse(&line)?;
        if answer.id != Some(self.last_id) {
            return Err(PluginError::WrongId);
        }
        self.check_error(&answer)?;
        read(&answer)
    }

    fn check_error(&self, answer: &Answer<'_>) -> Result<(), PluginError> {
        match &answer.error {
            Some(text) => Err(PluginError::Reported(self.program.diagnostics.scrubbed(text))),
            None => Ok(()),
        }
    }

    fn exchange(&mut self, line: String) -> Result<Vec<u8>, PluginError> {
        let timeout = self.program.definition.timeout;
        let deadline = Instant::now() + timeout;
        if self.requests.send_deadline(line, deadline).is_err() {
            return Err(self
                .group
                .exit_status(EXIT_PATIENCE)
                .map_or(PluginError::Timeout(timeout), PluginError::Exited));
        }
        let mut exited = None;
        loop {
            match self.answers.recv_timeout(WATCH_INTERVAL) {
                Ok(line) if line.len() > ANSWER_BYTES_MAX => return Err(PluginError::TooLong),
                Ok(line) => return Ok(line),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => {
                    return Err(self.group.exit_status(EXIT_PATIENCE).map_or(PluginError::Closed, PluginError::Exited));
                }
            }
            // A child may keep stdout open. The exit counts one round late, so that a last answer still arrives.
            if let Some(status) = exited {
                return Err(PluginError::Exited(status));
            }
            exited = self.group.exit_status(Duration::ZERO);
            self.measure()?;
            if self.program.is_stopping() {
                return Err(PluginError::Stopped);
            }
            if Instant::now() >= deadline {
                return Err(PluginError::Timeout(timeout));
            }
        }
    }

    /// Checks between two requests that the process lives, and keeps to its memory.
    pub(crate) fn watch(&mut self) -> Result<(), PluginError> {
        if let Some(status) = self.group.exit_status(Duration::ZERO) {
            return Err(PluginError::Exited(status));
        }
        if self.measured.elapsed() < WATCH_INTERVAL { Ok(()) } else { self.measure() }
    }

    pub(crate) fn measure(&mut self) -> Result<(), PluginError> {
        self.measured = Instant::now();
        self.resident_bytes = self.group.resident_bytes();
        let limit = self.program.definition.memory;
        if self.resident_bytes > limit { Err(PluginError::Memory(limit)) } else { Ok(()) }
    }

    /// Closes stdin, and lets the program end by itself before the group is killed. Returns whether it did.
    pub(crate) fn finish(mut self) -> bool {
        drop(self.requests);
        self.group.exit_status(EXIT_PATIENCE).is_some()
    }
}

/// Passes on lines until either side ends. One that is too long is cut just beyond the limit.
fn read_lines(stdout: impl Read, answers: &Sender<Vec<u8>>) {
    let mut stdout = BufReader::with_capacity(64 << 10, stdout);
    loop {
        let mut line = Vec::new();
        let read = stdout.by_ref().take(ANSWER_BYTES_MAX as u64 + 1).read_until(b'\n', &mut line);
        if !matches!(read, Ok(1..)) || answers.send(line).is_err() {
            return;
        }
    }
}
