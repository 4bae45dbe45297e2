//! Lets a test move the clock forward, through `vigil up --test-clock FILE`.
//!
//! The file holds the number of seconds by which the clock is ahead. It is read whenever the clock is, so all nodes that
//! share it jump at the same moment, and stay ahead after a restart.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use crate::base::error::RunError;

/// How soon a timer notices a jump.
const LOOK_EVERY: Duration = Duration::from_millis(100);

static FILE: OnceLock<PathBuf> = OnceLock::new();
/// The largest offset so far, because the clock must never go back.
static OFFSET_SECONDS: AtomicU32 = AtomicU32::new(0);

/// Makes the clock of this process follow a file. Call it before the node starts.
pub fn use_test_clock(file: &Path) -> Result<(), RunError> {
    read(file).map_err(|error| RunError::file("read the seconds of the test clock in", file, error))?;
    FILE.get_or_init(|| file.to_owned());
    tracing::warn!("this node runs on a test clock; its jumps make events expire, so never use it with real data");
    Ok(())
}

pub(crate) fn are_possible() -> bool {
    FILE.get().is_some()
}

/// Shortens a wait in real time, so that a jump is noticed.
pub(crate) fn until_next_look(wait: Duration) -> Duration {
    if are_possible() { wait.min(LOOK_EVERY) } else { wait }
}

pub(super) fn offset() -> Duration {
    let Some(file) = FILE.get() else { return Duration::ZERO };
    // While the file is being written, it is empty or has a smaller number.
    let seconds = read(file).unwrap_or(0);
    let before = OFFSET_SECONDS.fetch_max(seconds, Ordering::AcqRel);
    Duration::from_secs(before.max(seconds).into())
}

fn read(file: &Path) -> io::Result<u32> {
    std::fs::read_to_string(file)?.trim().parse().map_err(io::Error::other)
}
