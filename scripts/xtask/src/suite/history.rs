//! What earlier runs on this machine have left in the target directory: the inputs that passed, and how long tests took.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use super::inputs::Group;
use crate::error::Error;
use crate::nextest::TestCase;

/// The seconds of each test, by binary and name.
pub(super) type Durations = BTreeMap<String, BTreeMap<String, f64>>;

/// Whether every selected test has run with the inputs that were hashed.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Coverage {
    Complete,
    Partial,
}

pub(super) struct History {
    folder: PathBuf,
}

impl History {
    pub(super) fn open(target_directory: &Path) -> Result<History, Error> {
        let history = History { folder: target_directory.join("suite") };
        fs::create_dir_all(history.path("passed")).map_err(Error::file(&history.folder))?;
        Ok(history)
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.folder.join(name)
    }

    pub(super) fn has_passed(&self, group: &Group) -> bool {
        self.mark(group).is_file()
    }

    /// Records the results of a group. A failure withdraws an earlier pass, even if other tests have not run.
    pub(super) fn record(&self, group: &Group, cases: &[TestCase], coverage: Coverage) -> Result<(), Error> {
        let mut own = cases.iter().filter(|case| group.contains(case));
        let passed = own.all(|case| !case.failed && case.reasons_for_skipping.is_empty());
        let mark = self.mark(group);
        if passed && coverage == Coverage::Complete {
            fs::write(&mark, group.name()).map_err(Error::file(mark))
        } else if !passed && self.has_passed(group) {
            fs::remove_file(&mark).map_err(Error::file(mark))
        } else {
            Ok(())
        }
    }

    fn mark(&self, group: &Group) -> PathBuf {
        self.path("passed").join(group.inputs.to_hex().as_str())
    }

    /// Durations only decide the order of tests, so a missing or damaged file counts as empty.
    pub(super) fn durations(&self) -> Durations {
        let text = fs::read(self.path("durations.json")).unwrap_or_default();
        serde_json::from_slice(&text).unwrap_or_default()
    }

    pub(super) fn record_durations(&self, cases: &[TestCase]) -> Result<(), Error> {
        let mut durations = self.durations();
        for case in cases {
            durations.entry(case.binary.clone()).or_default().insert(case.name.clone(), case.seconds);
        }
        let path = self.path("durations.json");
        fs::write(&path, serde_json::json!(durations).to_string()).map_err(Error::file(path))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn group(test: Option<&'static str>, inputs: &str) -> Group {
        Group { binary: "it".to_owned(), test, inputs: blake3::hash(inputs.as_bytes()) }
    }

    fn case(name: &str) -> TestCase {
        TestCase { binary: "it".to_owned(), name: name.to_owned(), ..TestCase::default() }
    }

    #[test]
    fn a_pass_holds_only_for_its_inputs_and_until_they_fail() {
        let target = tempfile::tempdir().unwrap();
        let history = History::open(target.path()).unwrap();
        history.record(&group(None, "old"), &[case("a")], Coverage::Partial).unwrap();
        assert!(!history.has_passed(&group(None, "old")));
        history.record(&group(None, "old"), &[case("a")], Coverage::Complete).unwrap();
        assert!(history.has_passed(&group(None, "old")));
        assert!(!history.has_passed(&group(None, "new")));

        history
            .record(&group(None, "old"), &[case("a"), TestCase { failed: true, ..case("b") }], Coverage::Partial)
            .unwrap();
        assert!(!history.has_passed(&group(None, "old")));
    }

    #[test]
    fn a_test_that_skipped_itself_is_no_pass_for_its_own_group() {
        let target = tempfile::tempdir().unwrap();
        let history = History::open(target.path()).unwrap();
        let cases = [case("a"), TestCase { reasons_for_skipping: ["no server".to_owned()].into(), ..case("b") }];
        let groups = [group(Some("a"), "a"), group(Some("b"), "b")];
        groups.iter().for_each(|group| history.record(group, &cases, Coverage::Complete).unwrap());
        assert_eq!(groups.map(|group| history.has_passed(&group)), [true, false]);
    }
}
