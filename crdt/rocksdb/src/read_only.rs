//! Opens a store for reading without modifying any of its files.
//!
//! RocksDB writes to a directory when opening it, so it is given a temporary one, with symbolic links to the immutable
//! SST files and copies of the few small files. A shared lock on the store keeps other processes from opening it for
//! writing meanwhile.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

use rustix::fs::{FlockOperation, fcntl_lock};
use vigil_crdt::StoreError;

/// Makes directory names unique within the process.
static NEXT: AtomicU64 = AtomicU64::new(0);

/// A temporary directory that mirrors the store; removed on drop.
pub(crate) struct ShadowDir {
    dir: PathBuf,
    /// Only held, never read.
    _lock: Option<File>,
}

impl ShadowDir {
    /// Mirrors the store in `of`.
    pub(crate) fn of(of: &Path) -> Result<ShadowDir, StoreError> {
        let io = |error: std::io::Error| StoreError::Io(format!("{}: {error}", of.display()));
        if !of.join("CURRENT").try_exists().map_err(io)? {
            return Err(StoreError::Io(format!("{} holds no store", of.display())));
        }
        let lock = share_lock(of)?;
        let name = format!("vigil-apart-{}-{}", std::process::id(), NEXT.fetch_add(1, Ordering::Relaxed));
        let apart = ShadowDir { dir: std::env::temp_dir().join(name), _lock: lock };
        apart.fill(of).map_err(|error| StoreError::Io(format!("{}: {error}", apart.dir.display())))?;
        Ok(apart)
    }

    pub(crate) fn dir(&self) -> &Path {
        &self.dir
    }

    fn fill(&self, of: &Path) -> std::io::Result<()> {
        make_private(&self.dir)?;
        let of = fs::canonicalize(of)?;
        for entry in fs::read_dir(&of)? {
            let entry = entry?;
            let (from, to) = (entry.path(), self.dir.join(entry.file_name()));
            if !entry.file_type()?.is_file() || entry.file_name() == "LOCK" {
                continue;
            }
            if from.extension().is_some_and(|end| end == "sst") {
                std::os::unix::fs::symlink(&from, &to)?;
            } else {
                // Not `fs::copy`: the copy of a write-protected file must be writable.
                std::io::copy(&mut File::open(&from)?, &mut File::create(&to)?)?;
            }
        }
        Ok(())
    }
}

impl Drop for ShadowDir {
    fn drop(&mut self) {
        if let Err(error) = fs::remove_dir_all(&self.dir) {
            tracing::warn!(dir = %self.dir.display(), %error, "cannot remove a temporary directory");
        }
    }
}

fn make_private(dir: &Path) -> std::io::Result<()> {
    let mut builder = fs::DirBuilder::new();
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.create(dir)
}

/// Takes a shared lock. A copied store may have no lock file, in which case no process has it open.
fn share_lock(dir: &Path) -> Result<Option<File>, StoreError> {
    let Ok(file) = File::open(dir.join("LOCK")) else { return Ok(None) };
    match fcntl_lock(&file, FlockOperation::NonBlockingLockShared) {
        Ok(()) => Ok(Some(file)),
        Err(rustix::io::Errno::ACCESS | rustix::io::Errno::AGAIN) => Err(StoreError::InUse(dir.display().to_string())),
        // A file system without locks.
        Err(_) => Ok(Some(file)),
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn copies_of_write_protected_files_are_writable() {
        let dir = tempfile::tempdir().expect("a place for tests");
        fs::write(dir.path().join("CURRENT"), "text").expect("writable");
        fs::set_permissions(dir.path().join("CURRENT"), fs::Permissions::from_mode(0o444)).expect("it is ours");
        let shadow = ShadowDir::of(dir.path()).expect("readable");
        let copy = fs::metadata(shadow.dir().join("CURRENT")).expect("it was copied");
        assert_eq!((copy.len(), copy.permissions().readonly()), (4, false));
    }
}
