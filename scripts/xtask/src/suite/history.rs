//! What earlier runs on this machine have left in the target directory: the inputs that passed, and how long tests took.

use std::collections::BTreeMap;
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::Duration;

use blake3::Hash;

use super::inputs::Group;
use crate::error::Error;
use crate::nextest::TestCase;

/// How long a pass counts. The fingerprint cannot cover all of a machine, such as the servers that tests fetch by name.
const PASS_LIFETIME: Duration = Duration::from_secs(7 * 24 * 3_600);

/// The seconds of each test, by binary and name.
pub(super) type Durations = BTreeMap<String, BTreeMap<String, f64>>;

pub(super) struct History {
    folder: PathBuf,
}

impl History {
    pub(super) fn open(target_directory: &Path) -> Result<History, Error> {
        let history = History { folder: target_directory.join("suite") };
        fs::create_dir_all(history.path("passed")).map_err(Error::file(&history.folder))?;
        Ok(history)
    }

    pub(super) fn folder(&self) -> &Path {
        &self.folder
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.join(name)
    }

    /// Whether a group with this fingerprint has passed lately. In doubt, it has not.
    pub(super) fn has_passed(&self, fingerprint: &Hash) -> bool {
        let passed_at = fs::metadata(self.mark(fingerprint)).and_then(|mark| mark.modified());
        passed_at.is_ok_and(|time| time.elapsed().is_ok_and(|age| age < PASS_LIFETIME))
    }

    /// Forgets an earlier pass of a group that is about to run. If the run is interrupted, nobody would record a failure.
    pub(super) fn forget(&self, fingerprint: &Hash) -> Result<(), Error> {
        remove_if_present(&self.mark(fingerprint))
    }

    /// Remembers a group if all its tests have passed. The cases must be those of a complete run.
    pub(super) fn record(&self, group: &Group, fingerprint: &Hash, cases: &[TestCase]) -> Result<(), Error> {
        let mut own = cases.iter().filter(|case| group.contains(&case.id));
        if own.any(|case| case.failed || !case.reasons_for_skipping.is_empty()) {
            return Ok(());
        }
        let mark = self.mark(fingerprint);
        fs::write(&mark, group.name()).map_err(Error::file(mark))
    }

    fn mark(&self, fingerprint: &Hash) -> PathBuf {
        self.path("passed").join(fingerprint.to_hex().as_str())
    }

    /// Durations only decide the order of tests, so a missing or damaged file counts as empty.
    pub(super) fn durations(&self) -> Durations {
        let text = fs::read(self.path("durations.json")).unwrap_or_default();
        serde_json::from_slice(&text).unwrap_or_default()
    }

    pub(super) fn record_durations(&self, cases: &[TestCase]) -> Result<(), Error> {
        let mut durations = self.durations();
        for case in cases {
            durations.entry(case.id.binary.clone()).or_default().insert(case.id.name.clone(), case.seconds);
        }
        let path = self.path("durations.json");
        fs::write(&path, serde_json::json!(durations).to_string()).map_err(Error::file(path))
    }
}

/// Removes a file that an earlier run may have left.
pub(super) fn remove_if_present(path: &Path) -> Result<(), Error> {
    match fs::remove_file(path) {
        Err(cause) if cause.kind() != ErrorKind::NotFound => Err(Error::File { path: path.to_owned(), cause }),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pass_holds_only_for_its_inputs_and_until_they_run_again() {
        let target = tempfile::tempdir().unwrap();
        let history = History::open(target.path()).unwrap();
        let (group, old) = (Group::sample("it", None), blake3::hash(b"old"));
        history.forget(&old).unwrap();
        history.record(&group, &old, &[TestCase::sample("a")]).unwrap();
        assert!(history.has_passed(&old));
        assert!(!history.has_passed(&blake3::hash(b"new")));

        history.forget(&old).unwrap();
        assert!(!history.has_passed(&old), "the run is interrupted");
        let cases = [TestCase::sample("a"), TestCase { failed: true, ..TestCase::sample("b") }];
        history.record(&group, &old, &cases).unwrap();
        assert!(!history.has_passed(&old));
    }

    #[test]
    fn a_pass_expires() {
        let target = tempfile::tempdir().unwrap();
        let history = History::open(target.path()).unwrap();
        let fingerprint = blake3::hash(b"");
        history.record(&Group::sample("it", None), &fingerprint, &[]).unwrap();
        let long_ago = std::time::SystemTime::now() - PASS_LIFETIME;
        fs::File::open(history.mark(&fingerprint)).unwrap().set_modified(long_ago).unwrap();
        assert!(!history.has_passed(&fingerprint));
    }

    #[test]
    fn a_test_that_skipped_itself_is_no_pass_for_its_own_group() {
        let target = tempfile::tempdir().unwrap();
        let history = History::open(target.path()).unwrap();
        let skipped = TestCase { reasons_for_skipping: ["no server".to_owned()].into(), ..TestCase::sample("b") };
        let cases = [TestCase::sample("a"), skipped];
        let has_passed = ["a", "b"].map(|test| {
            let fingerprint = blake3::hash(test.as_bytes());
            history.record(&Group::sample("it", Some(test)), &fingerprint, &cases).unwrap();
            history.has_passed(&fingerprint)
        });
        assert_eq!(has_passed, [true, false]);
    }
}
