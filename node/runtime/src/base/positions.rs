//! Keeps the position of each subscription and forwarder in a file, which is encrypted if the data directory is.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use serde::Serialize;
use serde::de::DeserializeOwned;
use vigil_data_dir::{SUBSCRIPTIONS_BUNDLE_FILE, SUBSCRIPTIONS_DIR, write_private};
use vigil_encryption::Notes;
use vigil_model::cipher::Cipher;

use crate::base::error::RunError;
use crate::base::os::files::sync_dir;

const EXTENSION: &str = ".json";

/// A file that cannot be read.
#[derive(Debug)]
pub(crate) struct Damaged(pub(crate) PathBuf);

pub(crate) struct Files(Notes);

impl Files {
    pub(crate) fn open(data_dir: &Path, cipher: Option<Arc<dyn Cipher>>) -> Result<Files, RunError> {
        unbundle(data_dir)?;
        Ok(Files(Notes::new(data_dir.join(SUBSCRIPTIONS_DIR), cipher)))
    }

    pub(crate) fn keys(&self) -> Result<Vec<String>, RunError> {
        keys(&self.0.dir)
    }

    pub(crate) fn path(&self, key: &str) -> PathBuf {
        path(&self.0.dir, key)
    }

    /// Returns `None` only if there is no such file. Taking a damaged position for a new one would skip events.
    pub(crate) fn load<T: DeserializeOwned>(&self, key: &str) -> Result<Option<T>, Damaged> {
        let path = self.path(key);
        if matches!(path.try_exists(), Ok(false)) {
            return Ok(None);
        }
        let value = self.0.read(&path).and_then(|text| serde_json::from_str(&text).ok());
        value.map(Some).ok_or(Damaged(path))
    }

    /// Durable on return.
    pub(crate) fn save(&self, key: &str, value: &impl Serialize) -> Result<(), RunError> {
        create_dir(&self.0.dir)?;
        Ok(self.0.write(&self.path(key), &serde_json::to_string(value).expect("plain fields have a JSON form"))?)
    }

    pub(crate) fn remove(&self, key: &str) -> Result<(), RunError> {
        remove(&self.path(key))
    }
}

/// Unpacks the positions of a backup that was made by release 0.2.
fn unbundle(data_dir: &Path) -> Result<(), RunError> {
    let bundle = data_dir.join(SUBSCRIPTIONS_BUNDLE_FILE);
    let unreadable = |error: io::Error| RunError::file("read", &bundle, error);
    let Some(bytes) = if_present(fs::read(&bundle)).map_err(unreadable)? else { return Ok(()) };
    let texts: BTreeMap<String, String> = serde_json::from_slice(&bytes).map_err(|error| unreadable(error.into()))?;
    let dir = data_dir.join(SUBSCRIPTIONS_DIR);
    create_dir(&dir)?;
    for (key, text) in texts {
        if key.contains('/') {
            return Err(unreadable(io::ErrorKind::InvalidFilename.into()));
        }
        write_private(&path(&dir, &key), &text)?;
    }
    remove(&bundle)
}

fn path(dir: &Path, key: &str) -> PathBuf {
    dir.join(format!("{key}{EXTENSION}"))
}

fn keys(dir: &Path) -> Result<Vec<String>, RunError> {
    let entries = fs::read_dir(dir).and_then(Iterator::collect::<io::Result<Vec<_>>>);
    let entries = if_present(entries).map_err(|error| RunError::file("list", dir, error))?;
    let key = |entry: fs::DirEntry| Some(entry.file_name().to_str()?.strip_suffix(EXTENSION)?.to_owned());
    Ok(entries.into_iter().flatten().filter_map(key).collect())
}

fn create_dir(dir: &Path) -> Result<(), RunError> {
    if dir.is_dir() {
        return Ok(());
    }
    fs::create_dir_all(dir).map_err(|error| RunError::file("create", dir, error))?;
    sync_dir(dir)
}

fn remove(path: &Path) -> Result<(), RunError> {
    if_present(fs::remove_file(path)).map_err(|error| RunError::file("remove", path, error))?;
    sync_dir(path)
}

fn if_present<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}
