//! The file from which an interrupted import resumes.

use std::io;
use std::ops::Range;
use std::path::Path;

use serde::{Deserialize, Serialize};
use vigil_client::{Exit, Failure};
use vigil_os::Durability;

use super::DAY_MS;
use super::sender::Tally;

/// What the command line asks for. The addresses have no passwords, and the times are as they were typed.
#[derive(PartialEq, Serialize, Deserialize)]
pub(super) struct Task {
    pub(super) source: String,
    pub(super) node: String,
    pub(super) from: Option<String>,
    pub(super) to: Option<String>,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Checkpoint {
    task: Task,
    /// The times of the task, as the first run has worked them out.
    pub(super) range: Range<i64>,
    /// All earlier samples are stored.
    pub(super) day_start: i64,
    /// So are the samples of that day for the metrics up to this name.
    pub(super) last_metric: String,
    pub(super) tally: Tally,
}

impl Checkpoint {
    pub(super) fn new(task: Task, range: Range<i64>) -> Checkpoint {
        Checkpoint { task, day_start: range.start, range, last_metric: String::new(), tally: Tally::default() }
    }

    /// Returns the part of the range that lies in the current day of UTC, or `None` at its end.
    pub(super) fn day(&self) -> Option<Range<i64>> {
        let midnight = (self.day_start.div_euclid(DAY_MS) + 1).saturating_mul(DAY_MS);
        let day = self.day_start..midnight.min(self.range.end);
        if day.is_empty() { None } else { Some(day) }
    }

    /// Returns `None` if there is no such file.
    pub(super) fn read(file: &Path, task: &Task) -> Result<Option<Checkpoint>, Failure> {
        let bytes = match std::fs::read(file) {
            Ok(bytes) => bytes,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(cannot("read", file, &error)),
        };
        let problem = match serde_json::from_slice::<Checkpoint>(&bytes) {
            Ok(saved) if saved.task == *task => return Ok(Some(saved)),
            Ok(_) => "belongs to an import with another source, node, --from or --to",
            Err(_) => "is not the state of an import",
        };
        let failure = Failure::new(Exit::Usage, format!("{} {problem}", file.display()));
        Err(failure.hint("name another file with --state, or delete it to start anew"))
    }

    pub(super) fn write(&self, file: &Path) -> Result<(), Failure> {
        let bytes = serde_json::to_vec_pretty(self).expect("plain fields have a JSON form");
        vigil_os::replace(file, &bytes, 0o600, Durability::Intact).map_err(|error| cannot("write", file, &error))
    }

    pub(super) fn remove(file: &Path) -> Result<(), Failure> {
        std::fs::remove_file(file).map_err(|error| cannot("remove", file, &error))
    }
}

fn cannot(verb: &str, file: &Path, error: &io::Error) -> Failure {
    Failure::new(Exit::No, format!("cannot {verb} {}: {error}", file.display())).hint("name another file with --state")
}
