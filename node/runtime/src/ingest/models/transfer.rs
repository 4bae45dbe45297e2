//! Fetches the files of models from other members by their hashes, and serves theirs.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use vigil_model::NodeId;
use vigil_models::limits::FILE_BYTES_MAX;

use super::Models;
use super::files::ModelFile;
use crate::base::calls::{Call, CallError, CallRefusal, Kind};
use crate::base::error::RunError;
use crate::base::subsystem::Tasks;
use crate::base::task::{TaskError, blocking};
use crate::base::worker::{Next, Outcome, Plan, Worker};

/// The request is the hash, and the replies are the pieces of the file.
const FILE: Kind = "model-file/1";
const PIECE_BYTES: usize = 64 * 1024;
const PIECE_TIME_LIMIT: Duration = Duration::from_secs(30);
const RETRY: Duration = Duration::from_secs(2);
/// The pause after a download that was in vain.
const RETRY_AFTER_WRITE: Duration = Duration::from_secs(60);

/// Why a file is still missing.
#[derive(Debug, thiserror::Error)]
pub(super) enum FetchError {
    #[error("no connected member has sent it; if it is lost, repeat `vigil models add`")]
    Nowhere,
    #[error("the disk is full")]
    DiskFull,
    #[error(transparent)]
    Write(#[from] RunError),
    #[error(transparent)]
    Task(#[from] TaskError),
}

pub(super) fn serve(models: &Arc<Models>) {
    let served = models.clone();
    // Restricted members score their own events too.
    models.calls.register_for_all(FILE, move |call| send(served.clone(), call));
}

async fn send(models: Arc<Models>, call: Call) -> Result<(), CallRefusal> {
    let absent = || CallRefusal::Failed("it does not have the file".to_owned());
    // The request becomes the name of a file.
    if call.request.is_empty() || !call.request.iter().all(u8::is_ascii_hexdigit) {
        return Err(absent());
    }
    let sha256 = String::from_utf8_lossy(&call.request).into_owned();
    let file = blocking(move || models.files.read(&sha256)).await.ok().flatten().ok_or_else(absent)?;
    for piece in file.bytes.chunks(PIECE_BYTES) {
        call.replies.send(piece.to_vec()).await?;
    }
    Ok(())
}

/// Stores the files that the keeper finds missing, until the node stops.
pub(super) fn fetch_missing(models: Arc<Models>, tasks: &Tasks) {
    tasks.worker(Plan::new("model-files").long_rounds(), Fetcher { missing: models.missing.subscribe(), models });
}

struct Fetcher {
    models: Arc<Models>,
    missing: watch::Receiver<BTreeSet<String>>,
}

impl Worker for Fetcher {
    async fn round(&mut self) -> Outcome {
        let models = &self.models;
        let missing = self.missing.borrow_and_update().clone();
        models.fetch_failures.lock().retain(|sha256, _| missing.contains(sha256));
        if missing.is_empty() {
            return Ok(Next::OnChange);
        }
        let mut pause = RETRY;
        for sha256 in missing {
            if let Err(error) = store(models, &sha256).await {
                if matches!(error, FetchError::Write(_)) {
                    pause = RETRY_AFTER_WRITE;
                }
                models.fetch_failures.lock().insert(sha256, error);
            }
            models.wake_keeper.notify_one();
        }
        Ok(Next::After(pause))
    }

    async fn interruption(&mut self) {
        // The sender lives as long as `models`.
        let _ = self.missing.changed().await;
    }
}

async fn store(models: &Arc<Models>, sha256: &str) -> Result<(), FetchError> {
    if models.is_disk_full() {
        return Err(FetchError::DiskFull);
    }
    let file = obtain(models, sha256).await?;
    let models = models.clone();
    Ok(blocking(move || if models.files.has(&file.sha256) { Ok(()) } else { models.files.write(&file) }).await??)
}

/// Returns a verified file from this node or from any other, without storing it.
pub(super) async fn obtain(models: &Arc<Models>, sha256: &str) -> Result<ModelFile, FetchError> {
    let local = models.clone();
    let name = sha256.to_owned();
    if let Some(file) = blocking(move || local.files.read(&name)).await? {
        return Ok(file);
    }
    for member in models.calls.connected_full_members() {
        match download(models, member, sha256).await {
            Ok(bytes) => {
                let file = blocking(move || ModelFile::new(bytes)).await?;
                if file.sha256 == sha256 {
                    tracing::info!(%member, sha256, "fetched the file of a model");
                    return Ok(file);
                }
                tracing::warn!(%member, sha256, "a member has sent a model's file that does not match its hash");
            }
            Err(error) => tracing::debug!(%member, sha256, %error, "cannot fetch the file of a model"),
        }
    }
    Err(FetchError::Nowhere)
}

async fn download(models: &Models, member: NodeId, sha256: &str) -> Result<Vec<u8>, CallError> {
    let mut replies = in_time(models.calls.call(member, FILE, sha256.as_bytes())).await?;
    let mut bytes = Vec::new();
    while let Some(piece) = in_time(replies.next()).await? {
        if piece.is_empty() || bytes.len() + piece.len() > FILE_BYTES_MAX {
            return Err(CallError::Malformed("an empty piece, or too many bytes".to_owned()));
        }
        bytes.extend(piece);
    }
    Ok(bytes)
}

async fn in_time<T>(step: impl Future<Output = Result<T, CallError>>) -> Result<T, CallError> {
    tokio::time::timeout(PIECE_TIME_LIMIT, step).await.map_err(|_| CallError::Busy)?
}
