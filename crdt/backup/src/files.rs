//! File operations for backups: hashing, copying and durable writes.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{Read, Write};
use std::path::{Path, PathBuf};

use vigil_model::Hash;

use crate::BackupError;

/// Size of the read buffer.
const PIECE_BYTES: usize = 1 << 20;

/// Returns the hash and length of a file.
pub(crate) fn hash(path: &Path) -> Result<(Hash, u64), BackupError> {
    hash_of(open(path)?, path)
}

/// Returns the hash and length of what a reader has. `path` names it in errors.
pub(crate) fn hash_of(reader: impl Read, path: &Path) -> Result<(Hash, u64), BackupError> {
    copy_into(reader, path, &mut std::io::sink(), path)
}

pub(crate) fn open(path: &Path) -> Result<File, BackupError> {
    File::open(path).map_err(|error| BackupError::file("read", path, error))
}

/// Copies to a new file that only its owner can read, durable on return. Returns the hash and length of the data read.
pub(crate) fn copy(reader: impl Read, from: &Path, to: &Path) -> Result<(Hash, u64), BackupError> {
    let mut options = fs::OpenOptions::new();
    options.write(true).create_new(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    let mut file = options.open(to).map_err(|error| BackupError::file("write", to, error))?;
    let read = copy_into(reader, from, &mut file, to)?;
    file.sync_all().map_err(|error| BackupError::file("sync", to, error))?;
    Ok(read)
}

fn copy_into(mut reader: impl Read, from: &Path, out: &mut impl Write, to: &Path) -> Result<(Hash, u64), BackupError> {
    let mut hasher = blake3::Hasher::new();
    let mut length = 0;
    let mut piece = vec![0; PIECE_BYTES];
    loop {
        let read = reader.read(&mut piece).map_err(|error| BackupError::unreadable(from, error))?;
        if read == 0 {
            return Ok((Hash(*hasher.finalize().as_bytes()), length));
        }
        hasher.update(&piece[..read]);
        length += read as u64;
        out.write_all(&piece[..read]).map_err(|error| BackupError::file("write", to, error))?;
    }
}

/// Writes a new file, durable on return.
pub(crate) fn write(path: &Path, content: impl AsRef<[u8]>) -> Result<(), BackupError> {
    copy(content.as_ref(), path, path).map(drop)
}

pub(crate) fn make_parent(file: &Path) -> Result<(), BackupError> {
    file.parent().map_or(Ok(()), make_dir)
}

/// Syncs the directories below `root` that these files lie in.
pub(crate) fn sync_parents<'f>(root: &Path, files: impl Iterator<Item = &'f str>) -> Result<(), BackupError> {
    let parents: BTreeSet<&Path> = files.flat_map(|file| Path::new(file).ancestors().skip(1)).collect();
    parents.into_iter().try_for_each(|parent| sync_dir(&root.join(parent)))
}

/// Creates a directory and its parents, accessible only to the owner.
pub(crate) fn make_dir(path: &Path) -> Result<(), BackupError> {
    let mut builder = fs::DirBuilder::new();
    builder.recursive(true);
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.create(path).map_err(|error| BackupError::file("create", path, error))
}

/// Syncs a directory so that its entries survive a power cut.
pub(crate) fn sync_dir(path: &Path) -> Result<(), BackupError> {
    vigil_os::sync_dir(path).map_err(|error| BackupError::file("sync", path, error))
}

/// A newly formatted disk has this directory at its top, and only root can read it.
pub(crate) const LOST_AND_FOUND: &str = "lost+found";

/// Returns the sorted relative paths of all entries below a directory, except directories. Does not follow links.
pub(crate) fn below(dir: &Path) -> Result<Vec<String>, BackupError> {
    let mut found = Vec::new();
    let mut open = vec![(dir.to_owned(), String::new())];
    while let Some((at, prefix)) = open.pop() {
        let unreadable = |error: std::io::Error| BackupError::file("read", &at, error);
        for entry in fs::read_dir(&at).map_err(unreadable)? {
            let entry = entry.map_err(unreadable)?;
            let name = format!("{prefix}{}", entry.file_name().to_string_lossy());
            match entry.file_type().map_err(unreadable)? {
                kind if kind.is_dir() && name == LOST_AND_FOUND => {}
                kind if kind.is_dir() => open.push((entry.path(), format!("{name}/"))),
                _ => found.push(name),
            }
        }
    }
    found.sort();
    Ok(found)
}

/// Removes a directory recursively, if it exists.
pub(crate) fn remove_dir(path: &Path) -> Result<(), BackupError> {
    match fs::remove_dir_all(path) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(BackupError::file("remove", path, error)),
        _ => Ok(()),
    }
}

/// Returns the sorted names in a directory; empty if it does not exist.
pub(crate) fn names(dir: &Path) -> Result<Vec<String>, BackupError> {
    let entries = match fs::read_dir(dir) {
        Ok(entries) => entries,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(Vec::new()),
        Err(error) => return Err(BackupError::file("read", dir, error)),
    };
    let mut names: Vec<String> = entries.flatten().map(|it| it.file_name().to_string_lossy().into_owned()).collect();
    names.sort();
    Ok(names)
}

/// Joins a manifest path to `dir`; `None` if it would escape `dir`.
pub(crate) fn inside(dir: &Path, path: &str) -> Option<PathBuf> {
    let plain = |part: std::path::Component<'_>| matches!(part, std::path::Component::Normal(_));
    (!path.is_empty() && Path::new(path).components().all(plain)).then(|| dir.join(path))
}
