//! Opens a store for reading without modifying any of its files.
//!
//! RocksDB writes to a directory when opening it, so it is given a temporary one, with symbolic links to the immutable
//! SST files and copies of the few small files. A shared lock on the store keeps other processes from opening it for
//! writing meanwhile.

use std::fs::{self, File};
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

use rustix::fs::{FlockOperation, fcntl_lock};
use vigil_crdt::StoreError;

use crate::error::{file_failed, of_io_kind};
use crate::{files, format};

/// Makes directory names unique within the process.
static NEXT: AtomicU64 = AtomicU64::new(0);

/// A temporary directory that mirrors the store; removed on drop.
pub(crate) struct ShadowDir {
    dir: PathBuf,
    /// The store's own directory.
    original: PathBuf,
    /// Only held, never read.
    _lock: Option<File>,
}

impl ShadowDir {
    /// Mirrors the store in `of`.
    pub(crate) fn of(of: &Path) -> Result<ShadowDir, StoreError> {
        let io = |error: std::io::Error| file_failed(of, &error);
        if !of.join("CURRENT").try_exists().map_err(io)? {
            return Err(StoreError::Io(format!("{} holds no store", of.display())));
        }
        let lock = share_lock(of)?;
        let name = format!("vigil-apart-{}-{}", std::process::id(), NEXT.fetch_add(1, Ordering::Relaxed));
        let apart = ShadowDir { dir: std::env::temp_dir().join(name), original: of.to_owned(), _lock: lock };
        apart.fill(of)?;
        Ok(apart)
    }

    pub(crate) fn dir(&self) -> &Path {
        &self.dir
    }

    /// Makes a message name the store's own files instead of their temporary copies.
    pub(crate) fn with_original_paths(&self, message: &str) -> String {
        message.replace(&*self.dir.to_string_lossy(), &self.original.to_string_lossy())
    }

    fn fill(&self, of: &Path) -> Result<(), StoreError> {
        let io = |path: &Path, error: std::io::Error| file_failed(path, &error);
        make_private(&self.dir).map_err(|error| io(&self.dir, error))?;
        let of = fs::canonicalize(of).map_err(|error| io(of, error))?;
        for name in files::names(&of, ".sst") {
            symlink(of.join(&name), self.dir.join(&name)).map_err(|error| io(&self.dir, error))?;
        }
        let entries = fs::read_dir(&of).map_err(|error| io(&of, error))?;
        let names =
            entries.flatten().filter(|entry| entry.path().is_file()).flat_map(|entry| entry.file_name().into_string());
        let metadata = names.filter(|name| name == "CURRENT" || name == format::FILE || name.starts_with("MANIFEST-"));
        for name in metadata.chain(files::names(&of, ".log")) {
            let from = of.join(&name);
            let to = self.dir.join(&name);
            // Not `fs::copy`: the copy of a write-protected file must be writable.
            let copied = File::open(&from).and_then(|mut file| std::io::copy(&mut file, &mut File::create(&to)?));
            copied.map_err(|error| {
                of_io_kind(error.kind(), format!("cannot copy {} to {}: {error}", from.display(), self.dir.display()))
            })?;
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
    fn only_files_of_the_store_are_copied_and_the_copies_are_writable() {
        let dir = tempfile::tempdir().expect("a place for tests");
        fs::write(dir.path().join("CURRENT"), "text").expect("writable");
        fs::set_permissions(dir.path().join("CURRENT"), fs::Permissions::from_mode(0o444)).expect("it is ours");
        fs::write(dir.path().join("vigil.log"), "text").expect("writable");
        let shadow = ShadowDir::of(dir.path()).expect("readable");
        assert!(shadow.dir().join("vigil.log").metadata().is_err());
        let copy = fs::metadata(shadow.dir().join("CURRENT")).expect("it was copied");
        assert_eq!((copy.len(), copy.permissions().readonly()), (4, false));
    }
}
