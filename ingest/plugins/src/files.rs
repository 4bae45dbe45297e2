//! The files that a node keeps for a plugin: the cursor of an input, and the quarantine of a transform.

use std::collections::BTreeMap;
use std::fs::{self, DirBuilder, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf, absolute};
use std::sync::Arc;

use serde_json::value::RawValue;
use vigil_os::Durability;

use crate::limits::QUARANTINE_BYTES_MAX;
use crate::{Definition, Definitions, PluginError};

const QUARANTINE_ENDING: &str = "quarantine.ndjson";
/// A file that lists the quarantine files which a plugin has written elsewhere, one path per line.
const ELSEWHERE_ENDING: &str = "quarantine.paths";

/// Where a node keeps the files of its plugins.
pub struct Storage {
    /// It is created when it is first needed.
    pub directory: PathBuf,
    /// Whether the node encrypts its data. No event is then written to the directory.
    pub is_encrypted: bool,
    /// Whether erasures on all members would wait for a quarantine file. None is written otherwise.
    pub is_declared: Arc<dyn Fn() -> bool + Send + Sync>,
}

pub(crate) struct Files {
    cursor: PathBuf,
    quarantine: Option<PathBuf>,
    /// See [`ELSEWHERE_ENDING`]; `None` unless the settings name the quarantine file.
    elsewhere: Option<PathBuf>,
    is_declared: Arc<dyn Fn() -> bool + Send + Sync>,
}

impl Files {
    pub(crate) fn of(definition: &Definition, storage: &Storage) -> Files {
        let path = |ending: &str| storage.directory.join(format!("{}.{ending}", definition.name));
        let usual = (!storage.is_encrypted).then(|| path(QUARANTINE_ENDING));
        Files {
            cursor: path("cursor"),
            quarantine: definition.quarantine.clone().or(usual),
            elsewhere: definition.quarantine.is_some().then(|| path(ELSEWHERE_ENDING)),
            is_declared: Arc::clone(&storage.is_declared),
        }
    }

    /// Returns `null` if no cursor was saved. A damaged one is an error, since starting over would repeat all events.
    pub(crate) fn cursor(&self) -> Result<Box<RawValue>, PluginError> {
        let text = match fs::read_to_string(&self.cursor) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(RawValue::NULL.to_owned()),
            read => read.map_err(|cause| failed(&self.cursor, cause))?,
        };
        // An operator may have edited the file, and a request is one line.
        RawValue::from_string(text.replace(['\r', '\n'], " ")).map_err(|cause| failed(&self.cursor, cause.into()))
    }

    pub(crate) fn save_cursor(&self, cursor: &RawValue) -> Result<(), PluginError> {
        create_parent(&self.cursor)
            .and_then(|()| {
                vigil_os::replace(&self.cursor, cursor.get().as_bytes(), vigil_os::PRIVATE, Durability::Durable)
            })
            .map_err(|cause| failed(&self.cursor, cause))
    }

    /// Appends lines to the quarantine file, and returns once they are durable.
    pub(crate) fn quarantine(&self, lines: &str) -> Result<(), PluginError> {
        let path = self.quarantine.as_ref().ok_or(PluginError::NoQuarantine)?;
        if size(path) + lines.len() as u64 > QUARANTINE_BYTES_MAX {
            return Err(PluginError::QuarantineFull(path.clone()));
        }
        if !(self.is_declared)() {
            return Err(PluginError::QuarantineUndeclared);
        }
        if let Some(list) = &self.elsewhere {
            remember(path, list).map_err(|cause| failed(list, cause))?;
        }
        append_private(path, lines).and_then(|()| vigil_os::sync_parent(path)).map_err(|cause| failed(path, cause))
    }

    pub(crate) fn has_quarantine(&self) -> bool {
        self.quarantine.is_some()
    }

    /// Returns the quarantine file if it holds events.
    pub(crate) fn occupied_quarantine(&self) -> Option<&Path> {
        self.quarantine.as_deref().filter(|path| size(path) > 0)
    }
}

/// Where quarantine files can be. They outlast the plugins that wrote them.
#[derive(Clone, Default)]
pub(crate) struct Quarantines {
    directory: PathBuf,
    /// The files that the settings have named since the node started, with their plugins.
    named: BTreeMap<PathBuf, String>,
}

impl Quarantines {
    pub(crate) fn add(&mut self, definitions: &Definitions, storage: &Storage) {
        self.directory.clone_from(&storage.directory);
        let named = definitions.values().filter_map(|plugin| Some((plugin.quarantine.clone()?, plugin.name.clone())));
        self.named.extend(named);
    }

    /// Returns the files that hold events, with their plugins. What cannot be read may hold some, and is returned too.
    pub(crate) fn occupied(self) -> BTreeMap<PathBuf, String> {
        let mut files = self.named;
        let listing = or_empty(fs::read_dir(&self.directory).and_then(Iterator::collect::<io::Result<Vec<_>>>));
        let Ok(entries) = listing else { return [(self.directory, "unknown".to_owned())].into() };
        for entry in entries {
            let name = entry.file_name();
            let (plugin, paths) = match name.to_str().and_then(|name| name.split_once('.')) {
                Some((plugin, QUARANTINE_ENDING)) => (plugin, vec![entry.path()]),
                Some((plugin, ELSEWHERE_ENDING)) => {
                    (plugin, remembered(&entry.path()).unwrap_or_else(|_| vec![entry.path()]))
                }
                _ => continue,
            };
            files.extend(paths.into_iter().map(|path| (path, plugin.to_owned())));
        }
        let occupied = files.into_iter().filter(|(path, _)| !matches!(checked_size(path), Ok(0)));
        occupied.map(|(path, plugin)| (absolute(&path).unwrap_or(path), plugin)).collect()
    }
}

/// Adds a quarantine file to a list, so that it is still found when no setting names it any more.
fn remember(file: &Path, list: &Path) -> io::Result<()> {
    let file = absolute(file)?;
    if remembered(list)?.contains(&file) {
        return Ok(());
    }
    append_private(list, &format!("{}\n", file.display()))?;
    vigil_os::sync_parent(list)
}

fn remembered(list: &Path) -> io::Result<Vec<PathBuf>> {
    Ok(or_empty(fs::read_to_string(list))?.lines().map(PathBuf::from).collect())
}

fn size(path: &Path) -> u64 {
    checked_size(path).unwrap_or(0)
}

fn checked_size(path: &Path) -> io::Result<u64> {
    or_empty(fs::metadata(path).map(|metadata| metadata.len()))
}

/// Takes what does not exist for empty.
fn or_empty<T: Default>(read: io::Result<T>) -> io::Result<T> {
    match read {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(T::default()),
        other => other,
    }
}

fn create_parent(path: &Path) -> io::Result<()> {
    let Some(directory) = path.parent().filter(|directory| !directory.is_dir()) else { return Ok(()) };
    DirBuilder::new().recursive(true).mode(0o700).create(directory)?;
    vigil_os::sync_parent(directory)
}

fn append_private(path: &Path, text: &str) -> io::Result<()> {
    create_parent(path)?;
    let mut file = OpenOptions::new().append(true).create(true).mode(vigil_os::PRIVATE).open(path)?;
    let length = file.metadata()?.len();
    if let Err(error) = file.write_all(text.as_bytes()) {
        // Half a line, as on a full disk, would spoil the next one.
        file.set_len(length)?;
        return Err(error);
    }
    file.sync_all()
}

fn failed(path: &Path, cause: io::Error) -> PluginError {
    PluginError::File { path: path.to_owned(), cause: Arc::new(cause) }
}
