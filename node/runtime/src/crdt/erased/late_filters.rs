//! The files of the filters with which erasures look for events that arrive late.

use std::fs;
use std::path::Path;

use vigil_model::RequestId;

use crate::base::encryption::Notes;
use crate::base::error::RunError;

/// Where the filters are kept, within the data directory.
pub(crate) const DIRECTORY: &str = "privacy";

/// Deletes all filters of a node that joins another cluster, whose events they were not meant for. Returns their
/// number.
pub(crate) fn forget_late_filters(data_dir: &Path) -> Result<usize, RunError> {
    let mut files = Notes::new(data_dir.join(DIRECTORY), None).files();
    files.retain(|path| request_of(path).is_some());
    files.iter().try_for_each(|path| fs::remove_file(path).map_err(|error| RunError::file("delete", path, error)))?;
    Ok(files.len())
}

pub(crate) fn request_of(path: &Path) -> Option<RequestId> {
    RequestId::parse(path.file_stem()?.to_str()?)
}
