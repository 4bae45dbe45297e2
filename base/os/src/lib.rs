//! Replaces files atomically: a reader finds the old content or the new, never a part.
//!
//! The content goes into a draft beside the file, which is then renamed. A file must have one writer at a time.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

/// The mode of a file that only its owner may read.
pub const PRIVATE: u32 = 0o600;
/// The mode that leaves it to the umask who may read a file.
pub const ORDINARY: u32 = 0o666;

/// What a power cut after a replacement can leave.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Durability {
    /// Anything, even an empty file. Nothing is synced.
    Volatile,
    /// The old content or the new. The file is synced.
    Intact,
    /// Only the new content. The file and its directory are synced.
    Durable,
}

/// Creates or replaces a file, through a draft with the extension `new`.
pub fn replace(path: &Path, bytes: &[u8], mode: u32, durability: Durability) -> io::Result<()> {
    replace_through(path, &path.with_extension("new"), mode, durability, |file| file.write_all(bytes)).map(drop)
}

/// Like [`replace`], for a caller that names and fills the draft itself. Returns the file, still open.
pub fn replace_through(
    path: &Path,
    draft: &Path,
    mode: u32,
    durability: Durability,
    fill: impl FnOnce(&mut File) -> io::Result<()>,
) -> io::Result<File> {
    let mut file = create_anew(draft, mode)?;
    let placed = fill(&mut file).and_then(|()| {
        if durability != Durability::Volatile {
            file.sync_all()?;
        }
        fs::rename(draft, path)
    });
    if let Err(error) = placed {
        // If this fails too, the next attempt removes the draft.
        let _ = fs::remove_file(draft);
        return Err(error);
    }
    if durability == Durability::Durable {
        sync_parent(path)?;
    }
    Ok(file)
}

/// Makes the names in a directory survive a power cut.
pub fn sync_dir(dir: &Path) -> io::Result<()> {
    File::open(dir)?.sync_all()
}

/// Makes the name of a file or directory, or its removal, survive a power cut.
pub fn sync_parent(path: &Path) -> io::Result<()> {
    let parent = path.parent().unwrap_or(path);
    sync_dir(if parent.as_os_str().is_empty() { Path::new(".") } else { parent })
}

/// A draft that a crash left is not reused, since it would keep its mode.
fn create_anew(draft: &Path, mode: u32) -> io::Result<File> {
    match fs::remove_file(draft) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => OpenOptions::new().write(true).create_new(true).mode(mode).open(draft),
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::MetadataExt;

    use super::*;

    #[test]
    fn an_old_draft_passes_on_neither_content_nor_mode() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("key");
        for durability in [Durability::Volatile, Durability::Intact, Durability::Durable] {
            fs::write(&path, "old").unwrap();
            fs::write(dir.path().join("key.new"), "left by a crash").unwrap();
            replace(&path, b"new", PRIVATE, durability).unwrap();
            assert_eq!(fs::read(&path).unwrap(), b"new");
            assert_eq!(fs::metadata(&path).unwrap().mode() & 0o777, PRIVATE);
            assert_eq!(fs::read_dir(&dir).unwrap().count(), 1);
        }
    }

    #[test]
    fn a_failure_leaves_only_the_old_file() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("state");
        replace(&path, b"old", ORDINARY, Durability::Durable).unwrap();
        let failed = replace_through(&path, &dir.path().join("draft"), ORDINARY, Durability::Durable, |file| {
            file.write_all(b"half")?;
            Err(io::ErrorKind::StorageFull.into())
        });
        assert_eq!(failed.unwrap_err().kind(), io::ErrorKind::StorageFull);
        assert_eq!(fs::read(&path).unwrap(), b"old");
        assert_eq!(fs::read_dir(&dir).unwrap().count(), 1);
    }

    #[test]
    fn a_bare_name_is_in_the_working_directory() {
        sync_parent(Path::new("state")).unwrap();
    }
}
