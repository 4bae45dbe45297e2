//! Hashes all that a group of tests depends on: its inputs, its own program, and the tools of this machine.

use std::collections::BTreeMap;
use std::fs::File;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use blake3::{Hash, Hasher};

use super::inputs::{Files, Group, Processes};
use crate::error::Error;
use crate::nextest::{RELEASES, releases_folder};

/// Commands that describe the tools and the permissions of this machine.
const MACHINE: [&str; 11] = [
    "uname -rm",
    "id -u",
    "unshare --map-root-user --net echo permitted",
    "rustc -V",
    "${PYTHON:-python3} -V",
    "node -v",
    "${CHROMIUM:-chromium-headless-shell} --version || chromium --version",
    "micromamba --version",
    "PATH=$PATH:/usr/sbin nft --version",
    "PATH=$PATH:/usr/sbin ip -Version",
    "[ -n \"$ROCKSDB_STATIC\" ] || cksum <\"$ROCKSDB_LIB_DIR/librocksdb.so\"",
];

/// Computes the fingerprints of groups. It reads each file once.
pub(super) struct Fingerprints {
    /// The files of the repository.
    tracked: Vec<String>,
    hashes: BTreeMap<PathBuf, Hash>,
    releases: Hash,
    machine: Hash,
}

impl Fingerprints {
    pub(super) fn new(tracked: Vec<String>) -> Result<Fingerprints, Error> {
        Ok(Fingerprints { tracked, hashes: BTreeMap::new(), releases: hash_releases()?, machine: hash_machine() })
    }

    pub(super) fn of(&mut self, group: &Group) -> Result<Hash, Error> {
        let mut hasher = Hasher::new();
        hasher.update(self.machine.as_bytes());
        if group.processes == Processes::Real {
            hasher.update(self.releases.as_bytes());
        }

        let files = match &group.files {
            Files::All => &self.tracked,
            Files::Only(files) => files,
        };
        let files = files.iter().map(|file| (file.as_str(), Path::new(file))).filter(|(_, path)| path.is_file());
        let programs = group.programs.iter().map(|(name, path)| (name.as_str(), path.as_path()));
        for (name, path) in files.chain(programs).chain([(group.name(), group.binary.path.as_path())]) {
            if !self.hashes.contains_key(path) {
                self.hashes.insert(path.to_owned(), hash_file(path)?);
            }
            hasher.update(name.as_bytes());
            hasher.update(self.hashes[path].as_bytes());
        }
        Ok(hasher.finalize())
    }
}

fn hash_file(path: &Path) -> Result<Hash, Error> {
    let hash = || {
        let file = File::open(path)?;
        let mut hasher = Hasher::new();
        hasher.update(&file.metadata()?.permissions().mode().to_le_bytes());
        Ok(hasher.update_reader(file)?.finalize())
    };
    hash().map_err(Error::file(path))
}

fn hash_releases() -> Result<Hash, Error> {
    let mut hasher = Hasher::new();
    if let Some(folder) = releases_folder() {
        let entries = std::fs::read_dir(&folder).map_err(Error::file(&folder))?;
        let mut paths: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
        paths.sort();
        for path in paths.iter().filter(|path| path.is_file()) {
            hasher.update(hash_file(path)?.as_bytes());
        }
    }
    Ok(hasher.finalize())
}

/// Hashes the versions of the tools, and the variables that change what tests do.
fn hash_machine() -> Hash {
    let mut hasher = Hasher::new();
    for line in MACHINE {
        let output = Command::new("sh").args(["-c", line]).output();
        hasher.update(&output.map(|output| output.stdout).unwrap_or_default());
    }
    let variables: BTreeMap<_, _> = std::env::vars_os().collect();
    for (name, value) in variables.iter().filter(|(name, _)| name.to_str().is_some_and(changes_tests)) {
        hasher.update(name.as_encoded_bytes());
        hasher.update(value.as_encoded_bytes());
    }
    hasher.finalize()
}

fn changes_tests(variable: &str) -> bool {
    // The releases count by their content. A missing server is already told by the tools that would fetch it.
    if [RELEASES, "VIGIL_REQUIRE_SERVERS"].contains(&variable) {
        return false;
    }
    let prefixes = ["VIGIL_", "PROPTEST_", "PYTEST_", "NEXTEST_", "CHROMIUM"];
    variable == "PYTHON" || prefixes.iter().any(|prefix| variable.starts_with(prefix))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_and_the_content_of_each_input_count() {
        let place = tempfile::tempdir().unwrap();
        let path = |name: &str| place.path().join(name).display().to_string();
        // Only the names that begin with `input` are inputs.
        let hash = |files: &[(&str, &str)]| {
            files.iter().for_each(|(name, text)| std::fs::write(path(name), text).unwrap());
            let inputs = files.iter().filter(|(name, _)| name.starts_with("input")).map(|(name, _)| path(name));
            let mut group = Group::sample("it", None);
            group.binary.path = path("tests").into();
            group.programs.insert("vigil".to_owned(), path("program").into());
            group.files = Files::Only(inputs.collect());
            let nothing = blake3::hash(b"");
            let tracked = files.iter().map(|(name, _)| path(name)).collect();
            Fingerprints { tracked, hashes: BTreeMap::new(), releases: nothing, machine: nothing }.of(&group).unwrap()
        };
        let original = hash(&[("tests", "1"), ("program", "1"), ("input-a", "1"), ("other", "1")]);
        assert_eq!(hash(&[("input-a", "1"), ("other", "2")]), original);
        assert_ne!(hash(&[("input-a", "2")]), original);
        assert_ne!(hash(&[("input-b", "1")]), original);
        assert_ne!(hash(&[("input-a", "1"), ("input-b", "")]), original);
        assert_ne!(hash(&[("input-a", "1"), ("program", "2")]), original);
        assert_ne!(hash(&[("input-a", "1"), ("program", "1"), ("tests", "2")]), original);
    }
}
