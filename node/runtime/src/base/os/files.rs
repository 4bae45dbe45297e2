//! Reads small files, and notices when they change.

use std::fs;
use std::io::{self, Read};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::SystemTime;

use crate::base::error::RunError;

/// Maximum size of a file with secrets. A larger one is the wrong file.
const SECRET_FILE_BYTES_MAX: u64 = 64 * 1024;

/// Differs after a file was changed or replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct FileVersion {
    inode: u64,
    bytes: u64,
    modified: SystemTime,
}

impl FileVersion {
    /// Returns `None` if the file is missing or inaccessible.
    pub(crate) fn of(path: &Path) -> Option<FileVersion> {
        let metadata = fs::metadata(path).ok()?;
        Some(FileVersion { inode: metadata.ino(), bytes: metadata.len(), modified: metadata.modified().ok()? })
    }
}

/// Reads a file with secrets that a setting names.
pub(crate) fn read_secrets(path: &Path) -> io::Result<String> {
    let mut text = String::new();
    fs::File::open(path)?.take(SECRET_FILE_BYTES_MAX + 1).read_to_string(&mut text)?;
    if text.len() as u64 > SECRET_FILE_BYTES_MAX {
        return Err(io::Error::other(format!("it has more than {SECRET_FILE_BYTES_MAX} bytes")));
    }
    Ok(text)
}

/// Syncs the parent directory so that the file's name survives a power cut.
pub(crate) fn sync_dir(path: &Path) -> Result<(), RunError> {
    let dir = path.parent().expect("a file of the data directory has a parent");
    vigil_os::sync_dir(dir).map_err(|error| RunError::file("sync", dir, error))
}
