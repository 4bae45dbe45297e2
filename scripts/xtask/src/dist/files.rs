//! Writes, lists and archives files, with modes that do not depend on the caller's umask.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::cargo;
use crate::error::Error;

pub(super) const PLAIN: u32 = 0o644;
pub(super) const EXECUTABLE: u32 = 0o755;
/// The id of the superuser and its group.
pub(super) const ROOT: u32 = 0;

/// Creates a directory and its missing parents.
pub(super) fn create_directory(path: &Path) -> Result<(), Error> {
    if path.is_dir() {
        return Ok(());
    }
    create_parent(path)?;
    fs::create_dir_all(path).map_err(Error::file(path))?;
    set_mode(path, EXECUTABLE)
}

fn create_parent(path: &Path) -> Result<(), Error> {
    path.parent().map_or(Ok(()), create_directory)
}

pub(super) fn set_mode(path: &Path, mode: u32) -> Result<(), Error> {
    fs::set_permissions(path, Permissions::from_mode(mode)).map_err(Error::file(path))
}

/// Reads a text, replacing what is not UTF-8.
pub(super) fn read(path: &Path) -> Result<String, Error> {
    let bytes = fs::read(path).map_err(Error::file(path))?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

pub(super) fn write(path: &Path, text: &str) -> Result<(), Error> {
    create_parent(path)?;
    fs::write(path, text).map_err(Error::file(path))?;
    set_mode(path, PLAIN)
}

pub(super) fn copy(from: &Path, to: &Path, mode: u32) -> Result<(), Error> {
    create_parent(to)?;
    fs::copy(from, to).map_err(Error::file(from))?;
    set_mode(to, mode)
}

/// Copies all files below a directory. Of their modes it keeps only whether they are executable.
pub(super) fn copy_tree(from: &Path, to: &Path) -> Result<(), Error> {
    for file in below(from)? {
        let source = from.join(&file);
        let mode = fs::metadata(&source).map_err(Error::file(&source))?.permissions().mode();
        copy(&source, &to.join(file), if mode & 0o100 == 0 { PLAIN } else { EXECUTABLE })?;
    }
    Ok(())
}

pub(super) fn rename(from: &Path, to: &Path) -> Result<(), Error> {
    create_parent(to)?;
    fs::rename(from, to).map_err(Error::file(from))
}

pub(super) fn size(path: &Path) -> Result<u64, Error> {
    Ok(fs::metadata(path).map_err(Error::file(path))?.len())
}

/// Returns the sorted paths of all files below a directory, relative to it.
pub(super) fn below(root: &Path) -> Result<Vec<PathBuf>, Error> {
    let mut files = Vec::new();
    let mut pending = vec![PathBuf::new()];
    while let Some(folder) = pending.pop() {
        let directory = root.join(&folder);
        for entry in fs::read_dir(&directory).map_err(Error::file(&directory))? {
            let entry = entry.map_err(Error::file(&directory))?;
            let list = if entry.path().is_dir() { &mut pending } else { &mut files };
            list.push(folder.join(entry.file_name()));
        }
    }
    files.sort();
    Ok(files)
}

/// Replaces a file by `FILE.gz`, which records no time, and returns that path.
pub(super) fn gzip(path: &Path, level: u8) -> Result<PathBuf, Error> {
    cargo::output(Command::new("gzip").args(["--no-name", &format!("-{level}")]).arg(path))?;
    let mut compressed = path.as_os_str().to_owned();
    compressed.push(".gz");
    Ok(compressed.into())
}

/// Returns the SHA-256 of a file in hexadecimal.
pub(super) fn sha256(path: &Path) -> Result<String, Error> {
    let file = fs::File::open(path).map_err(Error::file(path))?;
    let line = cargo::output(Command::new("sha256sum").stdin(file))?;
    Ok(line.chars().take_while(char::is_ascii_hexdigit).collect())
}

/// A `tar` command that takes its members from `root`, in a fixed order and with one time and owner.
pub(super) fn tar(root: &Path, epoch: u64, owner: u32) -> Command {
    let mut tar = Command::new("tar");
    tar.args(["--format=gnu", "--sort=name", "--numeric-owner"]);
    tar.args([format!("--mtime=@{epoch}"), format!("--owner={owner}"), format!("--group={owner}")]);
    tar.arg("--directory").arg(root);
    tar
}
