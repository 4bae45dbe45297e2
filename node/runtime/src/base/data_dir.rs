//! The parts of the data directory that several subsystems know.

use std::fs::File;
use std::path::Path;

use rustix::fs::{FlockOperation, fcntl_lock};

use crate::base::error::RunError;
use crate::base::os::file_modes;

/// The folder of the series index within `index`.
pub(crate) const SERIES_DIR: &str = "series";

/// Subdirectory of the data directory that holds the checkpoint until it is copied.
pub(crate) const CHECKPOINT_DIR: &str = "backup.tmp";

/// File with the time up to which a restored node knows of erasures. It stays in the data directory until the node has
/// synced with a member.
pub(crate) const RESTORED_FILE: &str = "restored";

/// Marks a data directory to which `bootstrap.closed` applies: one that was created with it, or restored.
pub(crate) const CLOSED_FILE: &str = "created-closed";

/// The log's subdirectory, in a data directory and in a backup.
pub(crate) const LOG_DIR: &str = "log";

/// The subdirectory with the files of models, in a data directory and in a backup.
pub(crate) const MODELS_DIR: &str = "models";

/// How the names of the subdirectories begin in which a rebuild has saved events.
pub(crate) const RESCUED_PREFIX: &str = "rescued-";

/// The silences that outlast the findings which a node reads at its start.
pub(crate) const SILENCES_FILE: &str = "silences";
/// Lists the channels that were asked to approve actions which still wait.
pub(crate) const APPROVALS_FILE: &str = "approvals";

/// Whether another process holds the lock of the store in `log`.
pub(crate) fn is_in_use(log: &Path) -> bool {
    let Ok(file) = File::options().read(true).write(true).open(log.join("LOCK")) else { return false };
    fcntl_lock(&file, FlockOperation::NonBlockingLockExclusive).is_err()
}

pub(crate) fn make_private_dir(dir: &Path) -> Result<(), RunError> {
    let mut builder = std::fs::DirBuilder::new();
    builder.recursive(true);
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.create(dir).map_err(|error| RunError::file("create", dir, error))?;
    #[cfg(unix)]
    file_modes::tighten_data(dir);
    Ok(())
}
