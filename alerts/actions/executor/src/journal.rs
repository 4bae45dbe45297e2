//! The journal's file. Each line is one write: a CRC-32C in hexadecimal, a space, and a JSON array of records.

use std::fs::{self, File, Permissions, TryLockError};
use std::io::{self, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use vigil_actions::executor::Record;

use crate::files;

pub(crate) struct JournalFile {
    path: PathBuf,
    /// Keeps other processes out of the state directory.
    _lock: File,
}

pub(crate) struct Content {
    pub(crate) records: Vec<Record>,
    pub(crate) is_damaged: bool,
}

impl JournalFile {
    /// Creates the state directory if needed. Returns `None` while another process uses it.
    pub(crate) fn lock(state: &Path) -> Result<Option<JournalFile>> {
        fs::create_dir_all(state).with_context(|| format!("cannot create {}", state.display()))?;
        files::check_trusted(state)?;
        let lock = File::open(state).with_context(|| format!("cannot open {}", state.display()))?;
        match lock.try_lock() {
            Err(TryLockError::WouldBlock) => return Ok(None),
            other => other?,
        }
        vigil_os::sync_parent(state)?;
        Ok(Some(JournalFile { path: state.join("journal"), _lock: lock }))
    }

    /// Reads all sound records, and cuts off a write that a crash left unfinished.
    pub(crate) fn read(&self) -> Result<Content> {
        let file = File::options().create(true).append(true).open(&self.path)?;
        file.set_permissions(Permissions::from_mode(0o600))?;
        let bytes = fs::read(&self.path)?;
        let complete = bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |at| at + 1);
        file.set_len(complete as u64)?;
        // The last process may have written more than it synced.
        file.sync_all()?;
        vigil_os::sync_parent(&self.path)?;

        let mut content = Content { records: Vec::new(), is_damaged: false };
        for line in bytes[..complete].split_inclusive(|byte| *byte == b'\n') {
            match checked(line) {
                Some(json) => {
                    let records: Vec<Record> = serde_json::from_str(json).context("a later release has written it")?;
                    content.records.extend(records);
                }
                None => content.is_damaged = true,
            }
        }
        if content.is_damaged {
            let copy = self.path.with_extension("damaged");
            fs::write(&copy, &bytes)?;
            tracing::error!(
                copy = %copy.display(),
                "the journal is damaged, so some actions may never be reverted; check the host, then run `vigil-executor resume`"
            );
        }
        Ok(content)
    }

    pub(crate) fn append(&self, records: &[Record]) -> io::Result<()> {
        let mut file = File::options().append(true).open(&self.path)?;
        file.write_all(line(records)?.as_bytes())?;
        file.sync_data()
    }

    /// Gives each record a line, so that later damage costs only one.
    pub(crate) fn rewrite(&self, records: &[Record]) -> io::Result<()> {
        let text: String = records.chunks(1).map(line).collect::<io::Result<_>>()?;
        files::replace(&self.path, 0o600, |file| file.write_all(text.as_bytes()))
    }
}

fn line(records: &[Record]) -> io::Result<String> {
    let json = serde_json::to_string(records)?;
    Ok(format!("{:08x} {json}\n", crc32c::crc32c(json.as_bytes())))
}

fn checked(line: &[u8]) -> Option<&str> {
    let (sum, json) = str::from_utf8(line).ok()?.trim_end().split_once(' ')?;
    (u32::from_str_radix(sum, 16) == Ok(crc32c::crc32c(json.as_bytes()))).then_some(json)
}
