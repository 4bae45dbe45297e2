//! Remembers across restarts which objects in cold storage were found damaged or missing.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use vigil_data_dir::{DAMAGED_OBJECTS_FILE, write_private};

#[derive(Default)]
pub(super) struct Broken {
    path: PathBuf,
    names: BTreeSet<String>,
}

impl Broken {
    /// Loads those of the `listed` objects that an earlier process recorded.
    pub(super) fn load(data_dir: &Path, listed: impl Iterator<Item = String>) -> Broken {
        let path = data_dir.join(DAMAGED_OBJECTS_FILE);
        let text = std::fs::read_to_string(&path).unwrap_or_default();
        let noted: BTreeSet<&str> = text.lines().collect();
        let names = listed.take_while(|_| !noted.is_empty()).filter(|name| noted.contains(name.as_str())).collect();
        Broken { path, names }
    }

    pub(super) fn names(&self) -> &BTreeSet<String> {
        &self.names
    }

    pub(super) fn insert(&mut self, name: String) {
        if self.names.insert(name) {
            self.save();
        }
    }

    pub(super) fn remove(&mut self, name: &str) {
        if self.names.remove(name) {
            self.save();
        }
    }

    fn save(&self) {
        let text: String = self.names.iter().flat_map(|name| [name, "\n"]).collect();
        if let Err(error) = write_private(&self.path, &text) {
            tracing::warn!(%error, "cannot record the damaged objects: run `vigil archive verify` again after a \
                restart");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn damage_outlives_the_process_while_the_object_is_listed() {
        let dir = tempfile::tempdir().expect("a place for tests");
        let load = || Broken::load(dir.path(), ["lost", "mended", "sound"].map(String::from).into_iter());
        let mut broken = load();
        ["lost", "mended", "expired"].into_iter().for_each(|name| broken.insert(name.to_owned()));
        broken.remove("mended");
        assert_eq!(Vec::from_iter(load().names()), ["lost"]);
    }
}
