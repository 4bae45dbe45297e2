//! The `FORMAT` file, which records a store's format version and is checked before anything else is opened.
//!
//! An older directory is upgraded to the current number after the database is opened, so that no other process has it,
//! and before the first row in the new format is written. A directory with encrypted bodies has a suffix after the
//! number, so a version without encryption does not recognize the format and leaves it alone.
//!
//! The file has the line `vigil store N`, or `vigil store N encrypted`, and is written before the database is created.
//! A newer format is refused without touching the directory. `crdt/src/rows.rs` lists how the formats differ.

use std::fs::{self, File};
use std::path::Path;

use vigil_crdt::{STORE_FORMAT, StoreError};
use vigil_os::Durability;

use crate::error::file_failed;

pub(crate) const FILE: &str = "FORMAT";
const PREFIX: &str = "vigil store ";
const ENCRYPTED: &str = " encrypted";

/// Refuses a newer format or a directory that is not a store. Writes the format file in a new directory.
pub(crate) fn check(dir: &Path, encrypted: bool) -> Result<(), StoreError> {
    match fs::read_to_string(dir.join(FILE)) {
        Ok(text) if !encrypted && is_encrypted_format(&text) => Err(no_key(dir)),
        Ok(text) => check_text(dir, &text).and_then(|()| check_current(dir)),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => create(dir, encrypted),
        Err(error) => Err(file_failed(dir, &error)),
    }
}

/// Refuses a store whose intact rows would look damaged: a newer one, or an encrypted one without its key.
pub(crate) fn check_readable(dir: &Path, has_key: bool) -> Result<(), StoreError> {
    let text = fs::read_to_string(dir.join(FILE)).unwrap_or_default();
    if !has_key && is_encrypted_format(&text) {
        return Err(no_key(dir));
    }
    match number(&text) {
        Some(found) if found > STORE_FORMAT => Err(StoreError::Newer { found, known: STORE_FORMAT }),
        _ => Ok(()),
    }
}

fn no_key(dir: &Path) -> StoreError {
    StoreError::Io(format!("the bodies in {} are encrypted, and no key was given", dir.display()))
}

fn check_text(dir: &Path, text: &str) -> Result<(), StoreError> {
    match number(text) {
        Some(found) if found > STORE_FORMAT => Err(StoreError::Newer { found, known: STORE_FORMAT }),
        Some(_) => Ok(()),
        None => Err(StoreError::Io(format!("{} does not contain a Vigil store format", dir.join(FILE).display()))),
    }
}

/// Without `CURRENT` RocksDB creates an empty database, and then deletes all files of the old one.
fn check_current(dir: &Path) -> Result<(), StoreError> {
    let has_data = || [".sst", ".log"].iter().any(|suffix| !crate::files::names(dir, suffix).is_empty());
    if dir.join("CURRENT").try_exists().map_err(|error| file_failed(dir, &error))? || !has_data() {
        return Ok(());
    }
    Err(StoreError::Damaged(format!(
        "{} is missing, and nothing was changed; write the name of the newest MANIFEST file beside it into it as one line, or restore a backup",
        dir.join("CURRENT").display()
    )))
}

/// Whether the store in `dir` has encrypted bodies; `false` if its format file is unreadable.
pub fn is_encrypted(dir: &Path) -> bool {
    fs::read_to_string(dir.join(FILE)).is_ok_and(|text| is_encrypted_format(&text))
}

fn is_encrypted_format(text: &str) -> bool {
    text.trim_end().ends_with(ENCRYPTED)
}

fn create(dir: &Path, encrypted: bool) -> Result<(), StoreError> {
    if dir.join("CURRENT").try_exists().map_err(|error| file_failed(dir, &error))? {
        return Err(StoreError::Io(format!("{} holds a database that is not a Vigil store", dir.display())));
    }
    write(dir, encrypted).map_err(|error| file_failed(dir, &error))
}

/// Upgrades the format file, after which older versions refuse the directory. Rows in the older format are read as they
/// are and replaced when recovery reaches them.
pub(crate) fn raise(dir: &Path, encrypted: bool) -> Result<(), StoreError> {
    let text = fs::read_to_string(dir.join(FILE)).map_err(|error| file_failed(dir, &error))?;
    if text == line(encrypted) { Ok(()) } else { write(dir, encrypted).map_err(|error| file_failed(dir, &error)) }
}

/// Copies the format file into a copy of the store.
pub(crate) fn copy(from: &Path, to: &Path) -> std::io::Result<()> {
    fs::copy(from.join(FILE), to.join(FILE))?;
    File::open(to.join(FILE))?.sync_all()?;
    vigil_os::sync_dir(to)
}

fn number(text: &str) -> Option<u32> {
    let text = text.trim_end().strip_prefix(PREFIX)?;
    text.strip_suffix(ENCRYPTED).unwrap_or(text).parse().ok()
}

fn line(encrypted: bool) -> String {
    format!("{PREFIX}{STORE_FORMAT}{}\n", if encrypted { ENCRYPTED } else { "" })
}

/// Writes the format file durably, so that it is on disk before the database.
fn write(dir: &Path, encrypted: bool) -> std::io::Result<()> {
    fs::create_dir_all(dir)?;
    vigil_os::replace(&dir.join(FILE), line(encrypted).as_bytes(), vigil_os::ORDINARY, Durability::Durable)
}
