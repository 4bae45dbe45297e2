//! The command `run`: one socket for the node, one for the operator, and the loop that ends actions on time.
//!
//! There is no orderly shutdown. Every start recovers from the journal, so a signal may end the process at any point.

use std::fs::{self, Permissions};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::unix::fs::{FileTypeExt, PermissionsExt, lchown};
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use parking_lot::Mutex;
use serde::Serialize;
use vigil_actions::executor::{Caller, Executor};
use vigil_actions::limits::{CALL_BYTES_MAX, CONNECTIONS_MAX};
use vigil_actions::protocol::{Call, Outcome, Reply};
use vigil_actions::settings::Settings;
use vigil_actions::{Refusal, RefusalKind};

use crate::host::{self, Linux};
use crate::{files, settings};

/// The group of a packaged node. Where it does not exist, only the executor's own user can connect by default.
const NODE_GROUP: &str = "vigil";
pub(crate) const TICK: Duration = Duration::from_millis(200);
/// How long a process waits for another to release the state directory, or to start listening.
pub(crate) const LOCK_PATIENCE: Duration = Duration::from_secs(10);

struct Service {
    executor: Executor<Linux>,
    config: PathBuf,
    /// The settings at the start, some of which cannot change.
    initial: Settings,
    /// The text of the settings in force.
    text: String,
    /// Why the file cannot be used now. It may have been meant to withdraw a permission, so nothing new is allowed.
    unusable: Option<Refusal>,
}

pub(crate) fn operator_socket(settings: &Settings) -> PathBuf {
    Path::new(&settings.state).join("operator")
}

pub(crate) fn run(config: &Path) -> Result<()> {
    // After a panic, the journal is a better guide than the memory of the other threads.
    std::panic::set_hook(Box::new(|panic| {
        tracing::error!("{panic}");
        std::process::abort();
    }));
    let text = settings::read_trusted(config)?;
    let initial = settings::parse(config, &text).inspect_err(|_| end_overdue(config))?;
    let mut executor = open(&initial)?;
    executor.start();

    let group = match &initial.socket_group {
        Some(group) => Some(host::group_id(group)?),
        None => host::group_id(NODE_GROUP).ok(),
    };
    let listen = |path: &Path, group| bind(path, group).with_context(|| format!("cannot listen on {}", path.display()));
    let for_operator = listen(&operator_socket(&initial), None)?;
    let for_node = listen(Path::new(&initial.socket), group)?;
    tracing::info!(socket = initial.socket, "the executor is ready");

    let service = Mutex::new(Service { executor, config: config.to_owned(), initial, text, unusable: None });
    thread::scope(|scope| {
        scope.spawn(|| accept(&for_operator, Caller::Operator, &service));
        scope.spawn(|| accept(&for_node, Caller::Node, &service));
        loop {
            thread::sleep(TICK);
            let mut service = service.lock();
            service.follow_settings();
            service.executor.tick();
        }
    })
}

/// A mistake in the file must not prolong an action. The service manager repeats the failing start, and so this too.
fn end_overdue(config: &Path) {
    if let Ok(settings) = settings::load_leniently(config)
        && let Ok(mut executor) = open(&settings)
    {
        executor.end_overdue();
    }
}

fn open(settings: &Settings) -> Result<Executor<Linux>> {
    let started = Instant::now();
    loop {
        if let Some(executor) = host::open(settings)? {
            return Ok(executor);
        }
        let is_served = UnixStream::connect(operator_socket(settings)).is_ok();
        ensure!(!is_served && started.elapsed() < LOCK_PATIENCE, "another executor is using {}", settings.state);
        thread::sleep(TICK);
    }
}

/// The process's umask keeps the socket private until its group is set.
fn bind(path: &Path, group: Option<u32>) -> Result<UnixListener> {
    let directory = path.parent().unwrap_or(path);
    if !directory.try_exists()? {
        fs::create_dir_all(directory)?;
        fs::set_permissions(directory, Permissions::from_mode(0o755))?;
    }
    if let Some(old) = files::if_present(fs::symlink_metadata(path))? {
        ensure!(old.file_type().is_socket(), "a file is in the way");
        ensure!(UnixStream::connect(path).is_err(), "another program is listening there");
        fs::remove_file(path)?;
    }
    let listener = UnixListener::bind(path)?;
    files::check_trusted(path)?;
    if group.is_some() {
        lchown(path, None, group)?;
        fs::set_permissions(path, Permissions::from_mode(0o660))?;
    }
    Ok(listener)
}

fn accept(listener: &UnixListener, caller: Caller, service: &Mutex<Service>) {
    let open = &AtomicUsize::new(0);
    thread::scope(|scope| {
        for stream in listener.incoming() {
            match stream {
                Ok(stream) if open.load(Ordering::Relaxed) >= CONNECTIONS_MAX => {
                    let refusal = RefusalKind::Unavailable.because("the executor has too many connections");
                    let _ = send(&stream, &Reply::Refused(refusal));
                }
                Ok(stream) => {
                    open.fetch_add(1, Ordering::Relaxed);
                    scope.spawn(move || {
                        if let Err(error) = serve(&stream, caller, service) {
                            tracing::debug!(%error, "a connection broke");
                        }
                        open.fetch_sub(1, Ordering::Relaxed);
                    });
                }
                Err(error) => {
                    tracing::warn!(%error, "cannot accept a connection");
                    thread::sleep(TICK);
                }
            }
        }
    });
}

fn serve(stream: &UnixStream, caller: Caller, service: &Mutex<Service>) -> io::Result<()> {
    let mut reader = BufReader::new(stream);
    let invalid = |message| Reply::Refused(RefusalKind::Invalid.because(message));
    loop {
        let mut line = Vec::new();
        let length = reader.by_ref().take(CALL_BYTES_MAX + 1).read_until(b'\n', &mut line)?;
        if length == 0 {
            return Ok(());
        }
        if length as u64 > CALL_BYTES_MAX {
            return send(stream, &invalid(format!("a call can have at most {CALL_BYTES_MAX} bytes")));
        }
        let reply = match serde_json::from_slice(&line) {
            Ok(call) => service.lock().call(caller, call),
            Err(error) => invalid(format!("the executor does not understand the call: {error}")),
        };
        log_refusals(&reply);
        send(stream, &reply)?;
    }
}

fn log_refusals(reply: &Reply) {
    let Reply::Outcomes(outcomes) = reply else { return };
    for outcome in outcomes {
        if let Outcome::Refused(refusal) = outcome {
            tracing::warn!(reason = refusal.message, "an action was refused");
        }
    }
}

pub(crate) fn send(mut stream: &UnixStream, message: &impl Serialize) -> io::Result<()> {
    let mut line = serde_json::to_vec(message)?;
    line.push(b'\n');
    stream.write_all(&line)
}

impl Service {
    fn call(&mut self, caller: Caller, call: Call) -> Reply {
        self.follow_settings();
        match (&call, &self.unusable) {
            (Call::Plan { .. } | Call::Execute { .. }, Some(refusal)) => return Reply::Refused(refusal.clone()),
            (Call::Stop, _) => tracing::info!(?caller, "actions are stopped"),
            (Call::Resume, _) => tracing::info!(?caller, "a stop has ended"),
            _ => {}
        }
        self.executor.call(caller, call)
    }

    fn follow_settings(&mut self) {
        let Err(error) = self.reload() else {
            self.unusable = None;
            return;
        };
        let refusal = RefusalKind::Unavailable.because(format!("the executor's file cannot be used: {error:#}"));
        if self.unusable.as_ref() != Some(&refusal) {
            tracing::error!("new actions are refused, because {refusal}");
        }
        self.unusable = Some(refusal);
    }

    fn reload(&mut self) -> Result<()> {
        let text = settings::read_trusted(&self.config)?;
        if text == self.text {
            return Ok(());
        }
        let new = settings::parse(&self.config, &text)?;
        let old = &self.initial;
        ensure!(
            new.socket == old.socket && new.socket_group == old.socket_group && new.state == old.state,
            "a change of `socket`, `socket_group` or `state` needs a restart"
        );
        tracing::info!("the settings have changed");
        self.executor.reconfigure(new);
        self.text = text;
        Ok(())
    }
}
