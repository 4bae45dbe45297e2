//! The node's identity: the key, name and cluster stored in its data directory.

use std::fs;
use std::path::Path;

use ed25519_dalek::SigningKey;
use vigil_data_dir::{HOME_FILE, KEY_FILE, NAME_FILE, write_private};
use vigil_encryption::random;
use vigil_model::{Epoch, Hash, LogId, NodeId};

use super::home_cluster::Home;
use crate::base::error::RunError;

/// Part of the names of the files that a node sets aside when it leaves its cluster.
const LEFT_MARK: &str = ".left-";
/// The same for a removed member that is to join again.
const REMOVED_MARK: &str = ".removed-";

/// The node's key and names, with a fresh epoch for this process.
pub(crate) struct Identity {
    /// Signs this node's blocks.
    pub(crate) key: SigningKey,
    /// The human-readable name.
    pub(crate) name: String,
    /// The cluster that it belongs to.
    pub(crate) home: Home,
    /// The log of this process.
    pub(crate) log: LogId,
    /// Random per process; distinguishes two concurrent processes with the same key.
    pub(crate) instance: u64,
    /// Whether the key was just generated.
    pub(crate) new: bool,
}

impl Identity {
    /// Reads the key in `dir`, or generates one. A non-empty `name` overrides the stored name.
    pub(crate) fn load(dir: &Path, name: &str) -> Result<Identity, RunError> {
        let path = dir.join(KEY_FILE);
        let (key, new) = match fs::read_to_string(&path) {
            Ok(text) => (parse_key(&path, &text)?, false),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => (make_key(&path)?, true),
            Err(error) => return Err(RunError::file("read", &path, error)),
        };
        let node = NodeId(key.verifying_key().to_bytes());
        let home = Home::load(dir, node)?;
        let log = LogId { node, epoch: new_epoch()? };
        let instance = u64::from_le_bytes(random()?);
        let name = remember_name(dir, name, &node)?;
        Ok(Identity { key, name, home, log, instance, new })
    }
}

/// Events with equal times are ordered by their ids, so an epoch begins with the time at which it starts. The two
/// bytes before that put it after the wholly random epochs of earlier releases.
fn new_epoch() -> Result<Epoch, RunError> {
    let mut epoch: [u8; 16] = random()?;
    epoch[..8].copy_from_slice(&crate::base::clock::now().millis().to_be_bytes());
    epoch[..2].fill(0xff);
    Ok(Epoch(epoch))
}

/// Renames the key and cluster files, so that the next start is a new node on the same data.
pub(crate) fn retire_identity(dir: &Path) -> Result<(), RunError> {
    set_identity_aside(dir, LEFT_MARK)
}

/// Like [`retire_identity`], but the new node does not count as one that [has left](has_left).
pub(crate) fn retire_removed_identity(dir: &Path) -> Result<(), RunError> {
    set_identity_aside(dir, REMOVED_MARK)
}

fn set_identity_aside(dir: &Path, mark: &str) -> Result<(), RunError> {
    let stamp = crate::base::clock::now().millis();
    for file in [KEY_FILE, HOME_FILE] {
        let path = dir.join(file);
        match fs::rename(&path, dir.join(format!("{file}{mark}{stamp}"))) {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                return Err(RunError::file("rename", &path, error));
            }
            _ => {}
        }
    }
    crate::base::os::files::sync_dir(&dir.join(KEY_FILE))
}

/// Returns whether the node in `dir` has ever left a cluster.
pub(crate) fn has_left(dir: &Path) -> Result<bool, RunError> {
    let retired_key = format!("{KEY_FILE}{LEFT_MARK}");
    let entries = fs::read_dir(dir).map_err(|error| RunError::file("list", dir, error))?;
    Ok(entries.flatten().any(|entry| entry.file_name().to_string_lossy().starts_with(&retired_key)))
}

fn parse_key(path: &Path, text: &str) -> Result<SigningKey, RunError> {
    let seed = Hash::from_hex(text.trim()).ok_or_else(|| RunError::Key(path.to_owned()))?;
    Ok(SigningKey::from_bytes(&seed.0))
}

fn make_key(path: &Path) -> Result<SigningKey, RunError> {
    let seed = random()?;
    write_private(path, &format!("{}\n", Hash(seed).to_hex()))?;
    Ok(SigningKey::from_bytes(&seed))
}

fn remember_name(dir: &Path, given: &str, node: &NodeId) -> Result<String, RunError> {
    let path = dir.join(NAME_FILE);
    let known = fs::read_to_string(&path).map(|text| text.trim().to_owned()).unwrap_or_default();
    let name = match (given, known.as_str()) {
        ("", "") => host_name() + &generated_suffix(node),
        ("", known) => known.to_owned(),
        (given, _) => given.to_owned(),
    };
    if name != known {
        write_private(&path, &format!("{name}\n"))?;
    }
    Ok(name)
}

/// Whether a node has made this name up because it was given none.
pub(crate) fn is_generated_name(name: &str, node: &NodeId) -> bool {
    name.ends_with(&generated_suffix(node))
}

fn generated_suffix(node: &NodeId) -> String {
    format!("-{}", &node.to_string()[..4])
}

pub(crate) fn host_name() -> String {
    let name = fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
    let short = name.trim().split('.').next().unwrap_or_default().to_owned();
    if short.is_empty() { "node".to_owned() } else { short }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn key_and_name_stay_and_the_epoch_changes() {
        let dir = tempfile::tempdir().expect("a place for tests");
        let first = Identity::load(dir.path(), "alpha").expect("new");
        let second = Identity::load(dir.path(), "").expect("again");
        assert!(first.new && !second.new);
        assert_eq!(second.name, "alpha");
        assert_eq!(first.log.node, second.log.node);
        assert_eq!(first.home, second.home);
        assert_ne!(first.instance, second.instance);
        assert_ne!(first.log.epoch, second.log.epoch);
    }

    #[test]
    fn a_damaged_key_is_named_and_kept() {
        let dir = tempfile::tempdir().expect("a place for tests");
        fs::write(dir.path().join(KEY_FILE), "not a key").expect("writable");
        let error = Identity::load(dir.path(), "").err().expect("refused").to_string();
        assert!(error.contains(KEY_FILE), "{error}");
        assert_eq!(fs::read_to_string(dir.path().join(KEY_FILE)).expect("there"), "not a key");
    }
}
