//! The file with the recovery key of cold storage. Only commands read it; a node gets its public half.

use std::fs::OpenOptions;
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use ed25519_dalek::SigningKey;
use vigil_client::{Exit, Failure};
use vigil_model::Hash;

/// Tells the key from a node's key and from a master key, which a node stores.
const PREFIX: &str = "vigil-recovery-key-";

/// Writes a new key unless the file exists, and returns whether it did.
pub(super) fn create_if_missing(path: &Path) -> Result<bool, Failure> {
    match create(path) {
        Ok(()) => Ok(true),
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Ok(false),
        Err(error) => Err(Failure::new(Exit::No, format!("{} cannot be written: {error}", path.display()))),
    }
}

/// The key is durable before anything is encrypted for it.
fn create(path: &Path) -> io::Result<()> {
    let mut seed = [0; 32];
    getrandom::fill(&mut seed).map_err(|error| io::Error::other(error.to_string()))?;
    let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(path)?;
    writeln!(file, "{PREFIX}{}", Hash(seed).to_hex())?;
    file.sync_all()?;
    vigil_os::sync_parent(&std::path::absolute(path)?)
}

pub(super) fn read(path: &Path) -> Result<SigningKey, Failure> {
    let unusable = |why: String| Failure::new(Exit::Usage, format!("{}: {why}", path.display()));
    let text = std::fs::read_to_string(path).map_err(|error| unusable(error.to_string()))?;
    let seed = text.trim().strip_prefix(PREFIX).and_then(Hash::from_hex);
    let seed = seed.ok_or_else(|| unusable("it is not a recovery key of `vigil archive encrypt`".to_owned()))?;
    Ok(SigningKey::from_bytes(&seed.0))
}

pub(super) fn read_all(paths: &[PathBuf]) -> Result<Vec<SigningKey>, Failure> {
    paths.iter().map(|path| read(path)).collect()
}
