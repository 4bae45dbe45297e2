//! Copies the node's state to where the checkpoint of its log will be, so that a backup shows one moment.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use ed25519_dalek::SigningKey;
use vigil_data_dir::{
    Fate, LOG_DIR, MODELS_DIR, PARTS, POSITION_TIMES_FILE, POSITIONS_DIR, PositionTimes, is_registered,
};
use vigil_encryption::{decrypt_with, encrypt_with};
use vigil_model::{Hash, NodeId, Timestamp};

use crate::{BackupError, files};

/// Ends the name of a file that is encrypted with the node's key.
pub(crate) const ENCRYPTED: &str = ".encrypted";

/// Copies every part of a data directory that is backed up, except the log, into `stage`.
///
/// It must come before the checkpoint. A position that is ahead of the log would skip events after a restore.
pub fn stage_state(
    data_dir: &Path,
    stage: &Path,
    key: &SigningKey,
    with_identity: bool,
    now: Timestamp,
) -> Result<(), BackupError> {
    files::make_dir(stage)?;
    for (name, fate) in PARTS.iter().filter(|(name, _)| *name != LOG_DIR) {
        let (from, to) = (data_dir.join(name), stage.join(name));
        match fate {
            Fate::BackedUp if *name == MODELS_DIR => link_models(&from, &to)?,
            Fate::BackedUp => copy_part(&from, &to, "")?,
            Fate::BackedUpIfNamed(ending) => copy_part(&from, &to, ending)?,
            Fate::Identity | Fate::BackedUpWithKey if with_identity => copy_part(&from, &to, "")?,
            Fate::BackedUpWithKey if from.is_file() => {
                let plain = fs::read(&from).map_err(|error| BackupError::file("read", &from, error))?;
                files::write(&stage.join(format!("{name}{ENCRYPTED}")), encrypt_with(&secret_of(key), name, &plain))?;
            }
            Fate::BackedUpWithKey | Fate::Identity | Fate::Rebuilt | Fate::Dropped => {}
        }
    }
    let unknown = Vec::from_iter(files::names(data_dir)?.into_iter().filter(|name| !is_registered(name)));
    if !unknown.is_empty() {
        tracing::info!(?unknown, "the data directory has entries that are not the node's; they are not backed up");
    }
    let times = PositionTimes::of(&stage.join(POSITIONS_DIR), NodeId(key.verifying_key().to_bytes()), now);
    files::write(&stage.join(POSITION_TIMES_FILE), times.to_text())
}

/// Returns the content of a file that was encrypted with this key.
pub(crate) fn decrypt(key: &SigningKey, name: &str, encrypted: &[u8]) -> Option<Vec<u8>> {
    decrypt_with(&secret_of(key), name, encrypted)
}

fn secret_of(key: &SigningKey) -> [u8; 32] {
    Hash::of("vigil backup secret v1", key.as_bytes()).0
}

/// Copies a file, or those files of a directory whose names have an ending.
fn copy_part(from: &Path, to: &Path, ending: &str) -> Result<(), BackupError> {
    if !from.is_dir() {
        return unless_gone(from, fs::copy(from, to).map(drop));
    }
    for name in files::below(from)?.iter().filter(|name| name.ends_with(ending)) {
        let (from, to) = (from.join(name), to.join(name));
        files::make_parent(&to)?;
        unless_gone(&from, fs::copy(&from, &to).map(drop))?;
    }
    Ok(())
}

/// The file of a model is large, and never changes once it is named by its hash alone.
fn link_models(from: &Path, to: &Path) -> Result<(), BackupError> {
    for name in files::names(from)?.iter().filter(|name| Hash::from_hex(name).is_some()) {
        let (from, to) = (from.join(name), to.join(name));
        files::make_parent(&to)?;
        unless_gone(&from, fs::hard_link(&from, &to).or_else(|_| fs::copy(&from, &to).map(drop)))?;
    }
    Ok(())
}

/// A node has only some of the parts, and may delete a file while it is backed up.
fn unless_gone(from: &Path, copied: std::io::Result<()>) -> Result<(), BackupError> {
    match copied {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(BackupError::file("copy", from, error)),
        _ => Ok(()),
    }
}
