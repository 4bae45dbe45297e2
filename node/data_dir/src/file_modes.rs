//! Removes group and other permissions from a node's existing files; new files are private through the umask.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::Path;

use crate::is_registered;

const OTHERS: u32 = 0o077;
const STICKY: u32 = 0o1000;

/// Tightens the permissions of a data directory.
pub(crate) fn tighten_data(dir: &Path) {
    // If no node has run here, files with these names are not ours.
    let is_used = ["log/FORMAT", "node.key"].iter().any(|own| dir.join(own).try_exists().unwrap_or_default());
    tighten(dir, |name| is_used && is_registered(name));
}

pub fn tighten(dir: &Path, is_ours: impl Fn(&str) -> bool) {
    let path = dir.display();
    match tighten_entries(dir, is_ours) {
        Ok(false) => {}
        Ok(true) => {
            tracing::warn!(%path, "other users could read this directory; permissions of the node's files are \
                tightened to 0700 and 0600");
        }
        // Unmounted cold storage is reported where it is used.
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        Err(error) => {
            tracing::warn!(%path, %error, "other users may be able to read this directory; restrict its permissions: \
                chmod -R go=");
        }
    }
}

/// Returns whether anything changed. A shared directory, such as `/tmp`, a home directory or cold storage of several
/// users, keeps its own mode. Files that are not the node's are never changed.
fn tighten_entries(dir: &Path, is_ours: impl Fn(&str) -> bool) -> io::Result<bool> {
    let top = fs::metadata(dir)?;
    let mut is_shared = top.mode() & STICKY != 0;
    let mut changed = Ok(false);
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        let name = entry.file_name();
        let path = entry.path();
        // The log or the index may be a link to another disk.
        let path = if (name == "log" || name == "index") && path.is_dir() { path.canonicalize()? } else { path };
        let Ok(found) = fs::symlink_metadata(&path) else { continue };
        let is_own = name.to_str().is_some_and(&is_ours);
        if is_own {
            changed = both(changed, tighten_tree(&path));
        }
        let is_of_another_user = found.uid() != top.uid() && found.uid() != rustix::process::geteuid().as_raw();
        is_shared |= found.is_dir() && name != "lost+found" && (!is_own || is_of_another_user);
    }
    if is_shared { changed } else { both(changed, tighten_one(dir, top.mode())) }
}

/// Does not follow links, and continues after errors. A directory is changed last, so a private one need not be walked
/// again.
fn tighten_tree(path: &Path) -> io::Result<bool> {
    let found = fs::symlink_metadata(path)?;
    if found.is_symlink() || found.mode() & OTHERS == 0 {
        return Ok(false);
    }
    let mut changed = Ok(false);
    if found.is_dir() {
        for entry in fs::read_dir(path)? {
            changed = both(changed, entry.and_then(|entry| tighten_tree(&entry.path())));
        }
    }
    both(changed, tighten_one(path, found.mode()))
}

fn tighten_one(path: &Path, mode: u32) -> io::Result<bool> {
    if mode & OTHERS == 0 {
        return Ok(false);
    }
    fs::set_permissions(path, Permissions::from_mode(mode & 0o700)).map(|()| true)
}

fn both(first: io::Result<bool>, second: io::Result<bool>) -> io::Result<bool> {
    Ok(first? | second?)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the modes of a directory and of `files` in it after tightening; all start out readable by others.
    fn modes_after(before: u32, files: &[&str]) -> (u32, Vec<u32>) {
        let place = tempfile::tempdir().expect("a place for tests");
        let dir = place.path();
        let set = |path: &Path, mode| fs::set_permissions(path, Permissions::from_mode(mode)).expect("ours");
        for file in files.iter().map(|file| dir.join(file)) {
            let parent = file.parent().expect("it is in a directory");
            fs::create_dir_all(parent).expect("writable");
            fs::write(&file, "").expect("writable");
            set(&file, 0o644);
            set(parent, 0o755);
        }
        set(dir, before);
        tighten_data(dir);
        let mode = |path: &Path| fs::metadata(path).expect("it is there").mode() & 0o7777;
        (mode(dir), files.iter().map(|file| mode(&dir.join(file))).collect())
    }

    #[test]
    fn the_files_of_a_node_become_private_and_others_stay() {
        for before in [0o700, 0o750, 0o755, 0o770, 0o777] {
            assert_eq!(modes_after(before, &[]), (0o700, vec![]));
            assert_eq!(modes_after(before, &["log/FORMAT", "cluster.json"]), (0o700, vec![0o600, 0o600]));
        }
        assert_eq!(modes_after(0o755, &["vigil.yaml", "lost+found/a"]), (0o700, vec![0o644, 0o644]));
        assert_eq!(modes_after(0o755, &["log/FORMAT", "www/page"]), (0o755, vec![0o600, 0o644]));
        assert_eq!(modes_after(0o755, &["log/access.log", "index.html"]), (0o755, vec![0o644, 0o644]));
        assert_eq!(modes_after(0o1777, &["log/FORMAT"]), (0o1777, vec![0o600]));
    }
}
