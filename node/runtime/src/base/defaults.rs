//! Tells which defaults a data directory has. A better default is for new installations, and the others keep theirs.

use std::path::Path;

use vigil_data_dir::{DEFAULTS_FILE, write_private};

use super::cluster::members::Members;
use super::error::RunError;

/// The edition from which `alerts.quote_lines` is true unless it is set.
pub(crate) const QUOTES_LINES: u32 = 1;
/// The edition from which the format of the lines that agents push is detected.
pub(crate) const DETECTS_PUSHED_LINES: u32 = 1;
const LATEST: u32 = DETECTS_PUSHED_LINES;
const EDITION: &str = "edition ";

/// Gives the latest defaults to a data directory that has no log yet. One that has lost its log keeps its own.
pub(crate) fn set_up(dir: &Path) -> Result<(), RunError> {
    if !is_from_earlier_release(dir) {
        return Ok(());
    }
    let meaning =
        "With this file, `storage.compaction: auto` means `always`, and `filters.meaning: auto` means `search`.";
    Ok(write_private(&dir.join(DEFAULTS_FILE), &format!("{meaning}\n{EDITION}{LATEST}\n"))?)
}

/// Whether a data directory was created in store format 8 or earlier.
pub(crate) fn is_from_earlier_release(dir: &Path) -> bool {
    !dir.join(DEFAULTS_FILE).is_file()
}

/// Returns the edition that a member follows, which is the founder's. `own` is that of its data directory.
pub(crate) fn edition_of_cluster(members: &Members, own: u32) -> u32 {
    let control = members.snapshot();
    let is_founder = control.founder().is_none_or(|founder| founder == members.me());
    if is_founder { own } else { control.defaults() }
}

/// Returns 0 for a data directory of release 0.2 or earlier.
pub(crate) fn edition_of(dir: &Path) -> u32 {
    let text = std::fs::read_to_string(dir.join(DEFAULTS_FILE)).unwrap_or_default();
    text.lines().find_map(|line| line.strip_prefix(EDITION)?.parse().ok()).unwrap_or(0)
}
