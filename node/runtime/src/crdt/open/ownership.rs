//! Detects a data directory that is used by the wrong user, as after `sudo vigil up` beside the packaged service.

use std::fs::{self, File};
use std::io::ErrorKind;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use rustix::process::geteuid;
use vigil_data_dir::LOG_DIR;

use crate::base::error::RunError;

/// Fails if the store is unreadable because another user has written it. RocksDB would report that as damage, and a
/// rebuild would make it worse. Warns root, who is about to cause this.
pub(crate) fn check(dir: &Path) -> Result<(), RunError> {
    let user = geteuid();
    let has_other_owner = |path: &Path| fs::metadata(path).is_ok_and(|found| found.uid() != user.as_raw());
    let store = dir.join(LOG_DIR);
    if user.is_root() && has_other_owner(&store) {
        tracing::warn!(path = %dir.display(), "this data directory belongs to another user, who cannot read what root \
            writes; before that user runs the node again, give it back with `chown -R`");
    }
    // Every start replaces this file.
    let current = store.join("CURRENT");
    for path in [store, current] {
        let is_denied = File::open(&path).is_err_and(|error| error.kind() == ErrorKind::PermissionDenied);
        if is_denied && has_other_owner(&path) {
            return Err(RunError::OtherOwner { path, dir: dir.to_owned(), user: user.as_raw() });
        }
    }
    Ok(())
}
