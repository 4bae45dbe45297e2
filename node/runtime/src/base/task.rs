//! Starts threads and tasks that do one job.

use std::thread::{Builder, JoinHandle};

use tokio::task::JoinError;
use vigil_backend::{ClusterFailure, FailureKind, QueryFailure, fail, run_blocking, run_detached};

use crate::base::error::RunError;

/// A task panicked, or was cancelled because the node stops. A panic's message may quote an event, so it is left out.
#[derive(Debug, thiserror::Error)]
#[error("internal error; see the node's log")]
pub(crate) struct TaskError(#[from] JoinError);

impl From<TaskError> for ClusterFailure {
    fn from(error: TaskError) -> ClusterFailure {
        fail(FailureKind::Internal, "internal", &error.to_string(), "the node keeps running; see its log for the cause")
    }
}

impl From<TaskError> for QueryFailure {
    fn from(error: TaskError) -> QueryFailure {
        QueryFailure::Failed(error.to_string())
    }
}

/// Runs `work` to completion even if the caller stops waiting.
pub(crate) async fn spawned<T: Send + 'static>(work: impl Future<Output = T> + Send + 'static) -> Result<T, TaskError> {
    Ok(run_detached(work).await?)
}

/// Turns a panic of the task into an ordinary failure.
pub(crate) fn flat<T>(done: Result<Result<T, ClusterFailure>, TaskError>) -> Result<T, ClusterFailure> {
    done?
}

/// Runs blocking work off the async threads.
pub(crate) async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, TaskError> {
    Ok(run_blocking(work).await?)
}

pub(crate) fn spawn(name: &str, work: impl FnOnce() + Send + 'static) -> Result<JoinHandle<()>, RunError> {
    // Boxed, so that the standard library's code for threads is compiled once.
    let work: Box<dyn FnOnce() + Send> = Box::new(work);
    Builder::new().name(name.to_owned()).spawn(work).map_err(RunError::Threads)
}
