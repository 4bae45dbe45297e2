//! Carries `vigil user recover` to a running node, through two files in its data directory.
//!
//! The command creates a request, which holds no secret, and the node answers in a file that only its own user can
//! read. No socket is involved, so neither a reverse proxy nor any other client of the network can ask. The command
//! locks its request while it waits; one that is left over from an interrupted command is discarded.

use std::fs::{self, File, Permissions, TryLockError};
use std::io::{self, ErrorKind, Read, Write};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
pub use vigil_api::RecoveryOrder;
use vigil_api::{Recovered, RecoveryRefused, Server};
use vigil_data_dir::{RECOVERY_ANSWER_FILE, RECOVERY_REQUEST_FILE, write_private};
use vigil_encryption::random;
use vigil_model::Backoff;
use vigil_os::Durability;

use crate::base::os::files::read_secrets;
use crate::base::subsystem::Tasks;
use crate::base::wait;
use crate::base::worker::{Next, Outcome, Plan, Worker};

const REQUEST_BYTES_MAX: u64 = 4_096;
/// How often the node looks for a request.
const WATCH_INTERVAL: Duration = Duration::from_secs(2);
/// How often the command looks for the answer.
const ANSWER_INTERVAL: Duration = Duration::from_millis(50);
/// How long the command waits for a node to take its request.
const TAKE_TIMEOUT: Duration = Duration::from_secs(20);
/// How long an answer that no command has collected stays on the disk.
const ANSWER_LIFETIME: Duration = Duration::from_secs(60);

#[derive(Serialize, Deserialize)]
struct Request {
    /// Tells the answer to this request from an earlier one.
    id: u64,
    order: RecoveryOrder,
}

#[derive(Serialize, Deserialize)]
struct Answer {
    id: u64,
    result: Result<Recovered, RecoveryRefused>,
}

/// Why `vigil user recover` failed.
#[derive(Debug, thiserror::Error)]
pub enum RecoveryError {
    #[error("{dir}: {source}")]
    Directory { dir: PathBuf, source: io::Error },
    #[error("no node that runs on {0} has taken the request; nothing was changed")]
    NotTaken(PathBuf),
    #[error("the node has taken the request, but has not answered")]
    NoAnswer,
    #[error(transparent)]
    Refused(#[from] RecoveryRefused),
}

/// Asks the node that runs on `dir` to recover an account, and waits for its answer.
pub fn request_recovery(dir: &Path, order: RecoveryOrder, timeout: Duration) -> Result<Recovered, RecoveryError> {
    let failed = |source| RecoveryError::Directory { dir: dir.to_owned(), source };
    let id = u64::from_le_bytes(random().map_err(|error| failed(io::Error::other(error.to_string())))?);
    let _locked = place_request(dir, &Request { id, order }).map_err(failed)?;
    let begun = Instant::now();
    loop {
        wait::before_retry_blocking(ANSWER_INTERVAL);
        if let Some(answer) = collect_answer(dir, id).map_err(failed)? {
            return Ok(answer.result?);
        }
        let waited = begun.elapsed();
        // Of command and node, the one that removes the request decides whether it counts.
        if waited >= timeout.min(TAKE_TIMEOUT) && fs::remove_file(dir.join(RECOVERY_REQUEST_FILE)).is_ok() {
            return Err(RecoveryError::NotTaken(dir.to_owned()));
        }
        if waited >= timeout {
            return Err(RecoveryError::NoAnswer);
        }
    }
}

/// The request appears complete and locked. It stays locked while the returned file is open.
fn place_request(dir: &Path, request: &Request) -> io::Result<File> {
    let draft = dir.join(format!("recovery.{:016x}", request.id));
    vigil_os::replace_through(
        &dir.join(RECOVERY_REQUEST_FILE),
        &draft,
        vigil_os::PRIVATE,
        Durability::Volatile,
        |file| {
            // The node must be able to read what the superuser has written.
            file.set_permissions(Permissions::from_mode(0o644))?;
            file.write_all(&serde_json::to_vec(request)?)?;
            file.lock()
        },
    )
}

fn collect_answer(dir: &Path, id: u64) -> io::Result<Option<Answer>> {
    let path = dir.join(RECOVERY_ANSWER_FILE);
    let text = match read_secrets(&path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        read => read?,
    };
    let answer = serde_json::from_str::<Answer>(&text).ok().filter(|answer| answer.id == id);
    if answer.is_some() {
        // If this fails, the node removes it.
        let _ = fs::remove_file(&path);
    }
    Ok(answer)
}

/// Answers requests while the node runs.
pub(crate) fn start(server: Server, dir: PathBuf, tasks: &Tasks) {
    let plan = Plan::new("user-recovery").retry(Backoff::constant(WATCH_INTERVAL));
    tasks.worker(plan, Watcher { server, dir });
}

struct Watcher {
    server: Server,
    dir: PathBuf,
}

impl Worker for Watcher {
    async fn round(&mut self) -> Outcome {
        let answer_path = self.dir.join(RECOVERY_ANSWER_FILE);
        discard_if_old(&answer_path);
        match take_request(&self.dir.join(RECOVERY_REQUEST_FILE)) {
            Ok(Some((request, uid))) => {
                let answer = Answer { id: request.id, result: self.server.recover_admin(&request.order, uid).await };
                write_private(&answer_path, &serde_json::to_string(&answer)?)?;
            }
            Ok(None) => {}
            Err(error) => tracing::warn!(%error, "a request of `vigil user recover` is ignored"),
        }
        Ok(Next::Poll(WATCH_INTERVAL))
    }
}

fn discard_if_old(answer: &Path) {
    let age = fs::metadata(answer).and_then(|metadata| metadata.modified()).ok().and_then(|at| at.elapsed().ok());
    if age.is_some_and(|age| age > ANSWER_LIFETIME) {
        let _ = fs::remove_file(answer);
    }
}

/// Removes the request. Returns it with its owner if a command of the node's user or the superuser waits for it.
fn take_request(path: &Path) -> io::Result<Option<(Request, u32)>> {
    let Ok(entry) = fs::symlink_metadata(path) else { return Ok(None) };
    let is_trusted = entry.is_file() && [0, rustix::process::geteuid().as_raw()].contains(&entry.uid());
    let opened = match is_trusted {
        true => File::open(path),
        false => Err(io::Error::other("it is not a file of the node's user or the superuser")),
    };
    fs::remove_file(path)?;
    let file = opened?;
    if file.metadata()?.ino() != entry.ino() {
        return Err(io::Error::other("it was replaced while it was read"));
    }
    match file.try_lock_shared() {
        Err(TryLockError::WouldBlock) => {}
        Err(TryLockError::Error(error)) => return Err(error),
        Ok(()) => return Err(io::Error::other("no command waits for it")),
    }
    Ok(Some((serde_json::from_reader(file.take(REQUEST_BYTES_MAX))?, entry.uid())))
}
