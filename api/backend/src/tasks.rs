//! Hands work to tokio with its type erased.
//!
//! tokio instantiates its whole machinery of tasks for each type of closure or future, and there are hundreds. For work
//! that takes a thread or a task anyway, two allocations do not matter.

use std::any::Any;

use tokio::task::{JoinError, JoinHandle};

use crate::{Boxed, requester};

type Output = Box<dyn Any + Send>;

/// Runs blocking work off the async threads. It starts at once, and goes on if the future is dropped.
///
/// # Errors
/// When the work panics, or the runtime shuts down first.
pub fn run_blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> impl Future<Output = Result<T, JoinError>> + Send {
    output_of(start_blocking(Box::new(move || Box::new(work()))))
}

/// Runs a future as a task. It starts at once, and goes on if the returned future is dropped.
///
/// # Errors
/// When the work panics, or the runtime shuts down first.
pub fn run_detached<T: Send + 'static>(
    work: impl Future<Output = T> + Send + 'static,
) -> impl Future<Output = Result<T, JoinError>> + Send {
    output_of(start_task(Box::pin(async move { Box::new(work.await) as Output })))
}

#[inline(never)]
fn start_blocking(work: Box<dyn FnOnce() -> Output + Send>) -> JoinHandle<Output> {
    let current = requester::current();
    tokio::task::spawn_blocking(move || requester::sync_scope(current, work))
}

#[inline(never)]
fn start_task(work: Boxed<'static, Output>) -> JoinHandle<Output> {
    tokio::spawn(requester::scope(requester::current(), work))
}

async fn output_of<T: 'static>(task: JoinHandle<Output>) -> Result<T, JoinError> {
    let output = task.await?;
    Ok(*output.downcast().expect("the work has returned this type"))
}
