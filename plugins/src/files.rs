//! The files that a node keeps for a plugin: the cursor of an input, and the quarantine of a transform.

use std::collections::BTreeMap;
use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use serde_json::value::RawValue;

use crate::limits::QUARANTINE_BYTES_MAX;
use crate::{Definition, Definitions, PluginError};

const QUARANTINE_ENDING: &str = "quarantine.ndjson";

/// Where a node keeps the files of its plugins.
pub struct Storage {
    /// It is created when it is first needed.
    pub directory: PathBuf,
    /// Whether the node encrypts its data. No event is then written to the directory.
    pub is_encrypted: bool,
}

pub(crate) struct Files {
    cursor: PathBuf,
    quarantine: Option<PathBuf>,
}

impl Files {
    pub(crate) fn of(definition: &Definition, storage: &Storage) -> Files {
        let path = |ending: &str| storage.directory.join(format!("{}.{ending}", definition.name));
        let usual = (!storage.is_encrypted).then(|| path(QUARANTINE_ENDING));
        Files { cursor: path("cursor"), quarantine: definition.quarantine.clone().or(usual) }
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
        let fresh = self.cursor.with_extension("new");
        write_private(&fresh, OpenOptions::new().write(true).truncate(true), cursor.get())
            .and_then(|()| fs::rename(&fresh, &self.cursor))
            .and_then(|()| sync_directory(&self.cursor))
            .map_err(|cause| failed(&self.cursor, cause))
    }

    /// Appends lines to the quarantine file, and returns once they are durable.
    pub(crate) fn quarantine(&self, lines: &str) -> Result<(), PluginError> {
        let path = self.quarantine.as_ref().ok_or(PluginError::NoQuarantine)?;
        if size(path) + lines.len() as u64 > QUARANTINE_BYTES_MAX {
            return Err(PluginError::QuarantineFull(path.clone()));
        }
        write_private(path, OpenOptions::new().append(true), lines)
            .and_then(|()| sync_directory(path))
            .map_err(|cause| failed(path, cause))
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

    /// Returns the files that hold events, with their plugins.
    pub(crate) fn occupied(self) -> BTreeMap<PathBuf, String> {
        let usual = fs::read_dir(&self.directory).into_iter().flatten().filter_map(|entry| {
            let path = entry.ok()?.path();
            let (plugin, ending) = path.file_name()?.to_str()?.split_once('.')?;
            (ending == QUARANTINE_ENDING).then(|| (path.clone(), plugin.to_owned()))
        });
        usual.chain(self.named).filter(|(path, _)| size(path) > 0).collect()
    }
}

fn size(path: &Path) -> u64 {
    fs::metadata(path).map_or(0, |metadata| metadata.len())
}

fn write_private(path: &Path, options: &mut OpenOptions, text: &str) -> io::Result<()> {
    if let Some(directory) = path.parent().filter(|directory| !directory.is_dir()) {
        DirBuilder::new().recursive(true).mode(0o700).create(directory)?;
        sync_directory(directory)?;
    }
    let mut file = options.create(true).mode(0o600).open(path)?;
    let length = file.metadata()?.len();
    if let Err(error) = file.write_all(text.as_bytes()) {
        // Half a line, as on a full disk, would spoil the next one.
        file.set_len(length)?;
        return Err(error);
    }
    file.sync_all()
}

fn sync_directory(of: &Path) -> io::Result<()> {
    of.parent().map_or(Ok(()), |directory| File::open(directory)?.sync_all())
}

fn failed(path: &Path, cause: io::Error) -> PluginError {
    PluginError::File { path: path.to_owned(), cause: Arc::new(cause) }
}
