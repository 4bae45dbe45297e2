//! Keeps a copy of the checkout in the cache, in which release builds and the whole suite run.
//!
//! Cargo judges local files by their paths and times, so it would compile every crate again in each new clone. In the
//! snapshot, the path never changes and a file is written only when its content does. Edits during a run do not reach
//! it either, so a recorded result belongs to exactly the content that was tested.

use std::collections::BTreeSet;
use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind};
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use crate::error::Error;
use crate::out::complain;
use crate::workspace::Workspace;
use crate::{cargo, tracked};

/// The only folders that outlast an update without being part of the checkout. They follow from lock files.
const KEPT: &str = "node_modules";
/// How often a command says that it is waiting for the snapshot.
const REMINDER_SECONDS: u64 = 30;

/// Proof that the current directory is the snapshot. No other process updates it until this is dropped.
pub(crate) struct Snapshot {
    _lock: Option<File>,
}

/// Updates the snapshot and makes it the current directory. Sources that are not in Git are used in place.
pub(crate) fn enter() -> Result<Snapshot, Error> {
    let folder = cache()?.join("snapshot");
    let checkout = std::env::current_dir().map_err(Error::file("."))?;
    let is_in_git = Path::new(".git").try_exists().map_err(Error::file(".git"))?;
    if !is_in_git || fs::canonicalize(&folder).is_ok_and(|folder| folder == checkout) {
        return Ok(Snapshot { _lock: None });
    }

    fs::create_dir_all(&folder).map_err(Error::file(&folder))?;
    let lock = lock(&folder.with_extension("lock"))?;
    update(&checkout, &tracked::paths()?, &folder)?;
    link_repository(&folder)?;
    cargo::keep_target_directory(Workspace::target_directory()?);
    std::env::set_current_dir(&folder).map_err(Error::file(&folder))?;
    Ok(Snapshot { _lock: Some(lock) })
}

/// Returns the directory for everything that is built or fetched.
pub(crate) fn cache() -> Result<PathBuf, Error> {
    let variable = |name| std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    let cache = variable("XDG_CACHE_HOME").or_else(|| Some(variable("HOME")?.join(".cache")));
    Ok(cache.ok_or(Error::NoCache)?.join("vigil"))
}

fn lock(path: &Path) -> Result<File, Error> {
    let file = File::create(path).map_err(Error::file(path))?;
    let mut seconds_waited = 0;
    loop {
        match file.try_lock() {
            Ok(()) => return Ok(file),
            Err(TryLockError::WouldBlock) => {}
            Err(TryLockError::Error(cause)) => return Err(Error::File { path: path.to_owned(), cause }),
        }
        if seconds_waited % REMINDER_SECONDS == 0 {
            complain(&format!("waiting for another build or test run, which holds {}", path.display()));
        }
        std::thread::sleep(Duration::from_secs(1));
        seconds_waited += 1;
    }
}

/// Lets Git list the files of the snapshot and name its last commit.
fn link_repository(folder: &Path) -> Result<(), Error> {
    let repository = cargo::output(Command::new("git").args(["rev-parse", "--absolute-git-dir"]))?;
    let link = folder.join(".git");
    fs::write(&link, format!("gitdir: {repository}")).map_err(Error::file(link))
}

/// What a path holds.
#[derive(PartialEq)]
enum Entry {
    File { content: Vec<u8>, is_executable: bool },
    Link(PathBuf),
}

impl Entry {
    /// Returns `None` if there is neither a file nor a link.
    fn read(path: &Path) -> io::Result<Option<Entry>> {
        let metadata = match fs::symlink_metadata(path) {
            Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => return Ok(None),
            metadata => metadata?,
        };
        if metadata.is_symlink() {
            return Ok(Some(Entry::Link(fs::read_link(path)?)));
        }
        if !metadata.is_file() {
            return Ok(None);
        }
        let is_executable = metadata.permissions().mode() & 0o100 != 0;
        Ok(Some(Entry::File { content: fs::read(path)?, is_executable }))
    }

    fn create(&self, path: &Path) -> io::Result<()> {
        if let Some(parent) = path.parent() {
            fs::create_dir_all(parent)?;
        }
        match self {
            Entry::Link(target) => symlink(target, path),
            Entry::File { content, is_executable } => {
                fs::write(path, content)?;
                fs::set_permissions(path, fs::Permissions::from_mode(if *is_executable { 0o755 } else { 0o644 }))
            }
        }
    }
}

/// Makes `copy` hold exactly these files of `checkout`, without touching those that it has already.
pub(crate) fn update(checkout: &Path, paths: &[String], copy: &Path) -> Result<(), Error> {
    let mut unchanged = BTreeSet::new();
    let mut changed = Vec::new();
    for path in paths {
        let (from, to) = (checkout.join(path), copy.join(path));
        let Some(entry) = Entry::read(&from).map_err(Error::file(from))? else { continue };
        if Entry::read(&to).map_err(Error::file(&to))?.as_ref() == Some(&entry) {
            unchanged.insert(to);
        } else {
            changed.push((to, entry));
        }
    }
    remove_others(copy, &unchanged).map_err(Error::file(copy))?;
    for (path, entry) in changed {
        entry.create(&path).map_err(Error::file(path))?;
    }
    Ok(())
}

/// Removes all files below `folder` that are not wanted, and the folders that this leaves empty.
fn remove_others(folder: &Path, wanted: &BTreeSet<PathBuf>) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let path = entry.path();
        if entry.file_name() == KEPT || wanted.contains(&path) {
            continue;
        }
        if entry.file_type()?.is_dir() {
            remove_others(&path, wanted)?;
            if fs::read_dir(&path)?.next().is_none() {
                fs::remove_dir(&path)?;
            }
        } else {
            fs::remove_file(&path)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, SystemTime};

    use tempfile::TempDir;

    use super::*;

    const LONG_AGO: SystemTime = SystemTime::UNIX_EPOCH;

    fn write(root: &Path, path: &str, text: &str) {
        Entry::File { content: text.into(), is_executable: false }.create(&root.join(path)).unwrap();
        File::open(root.join(path)).unwrap().set_modified(LONG_AGO).unwrap();
    }

    fn folder(files: &[(&str, &str)]) -> TempDir {
        let folder = tempfile::tempdir().unwrap();
        files.iter().for_each(|(path, text)| write(folder.path(), path, text));
        folder
    }

    fn copy(checkout: &TempDir, paths: &[&str], to: &TempDir) {
        let paths: Vec<String> = paths.iter().map(|path| (*path).to_owned()).collect();
        update(checkout.path(), &paths, to.path()).unwrap();
    }

    #[test]
    fn only_a_file_with_other_content_gets_a_new_time() {
        let snapshot = folder(&[("same.rs", "a"), ("src/changed.rs", "a")]);
        // The checkout's own times do not matter: it may be older than the last build.
        let checkout = folder(&[("same.rs", "a"), ("src/changed.rs", "b")]);
        copy(&checkout, &["same.rs", "src/changed.rs"], &snapshot);

        let modified = |path| fs::metadata(snapshot.path().join(path)).unwrap().modified().unwrap();
        assert_eq!(modified("same.rs"), LONG_AGO);
        assert!(modified("src/changed.rs") > LONG_AGO + Duration::from_secs(1));
        assert_eq!(fs::read_to_string(snapshot.path().join("src/changed.rs")).unwrap(), "b");
    }

    #[test]
    fn deleted_files_and_leftovers_of_tests_go_but_installed_modules_stay() {
        let snapshot = folder(&[("deleted.rs", "a"), ("web/build/left", "a"), ("web/node_modules/module", "a")]);
        copy(&folder(&[]), &["deleted.rs"], &snapshot);

        let exists = |path| snapshot.path().join(path).try_exists().unwrap();
        assert!(!exists("deleted.rs") && !exists("web/build"));
        assert!(exists("web/node_modules/module"));
    }

    #[test]
    fn a_path_may_change_its_kind() {
        let snapshot = folder(&[("was_file", "a"), ("was_folder/file", "a"), ("link", "a"), ("script", "a")]);
        let checkout = folder(&[("was_file/file", "b"), ("was_folder", "b")]);
        symlink("was_folder", checkout.path().join("link")).unwrap();
        Entry::File { content: "a".into(), is_executable: true }.create(&checkout.path().join("script")).unwrap();
        let paths = ["was_file/file", "was_folder", "link", "script"];
        copy(&checkout, &paths, &snapshot);

        for path in paths {
            let read = |root: &TempDir| Entry::read(&root.path().join(path)).unwrap();
            assert!(read(&snapshot).is_some() && read(&snapshot) == read(&checkout), "{path}");
        }
    }
}
