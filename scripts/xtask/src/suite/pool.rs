//! Runs tests in one pool of nextest, the longest first, and gives failed tests with real processes a second attempt.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use super::build::ALL_TESTS;
use super::history::{Durations, remove_if_present};
use super::inputs::{Group, Processes, SCRIPTS_BINARY};
use super::progress::{Progress, Stage};
use super::views::Views;
use crate::error::Error;
use crate::nextest::{self, TestCase, TestId};
use crate::out::{complain, print_line};
use crate::{cargo, sim};

/// Black-box tests often wait. With twice as many, nodes miss their deadline for stopping.
/// `.config/nextest.toml` says which tests take several slots.
const SLOTS_PER_PROCESSOR: usize = 3;
/// Most tests take two slots.
const SLOTS_PER_TEST: f64 = 1.5;
/// Shorter tests run in the order of their names.
const LONG_TEST_SECONDS: f64 = 10.0;
/// The scripts come before all of these, with 99 and 100.
const PRIORITY_MAX: f64 = 98.0;

/// The seconds that a test takes on average, for estimates on a machine where it has never run.
const SCRIPT_SECONDS: f64 = 300.0;
const PROCESS_TEST_SECONDS: f64 = 5.0;
const OTHER_TEST_SECONDS: f64 = 0.2;

/// What the attempts of one run share.
pub(super) struct Pool<'a> {
    pub(super) groups: &'a [&'a Group],
    pub(super) views: Views,
    pub(super) durations: Durations,
    /// The arguments of the simulator.
    pub(super) simulations: sim::Plan,
    /// Receives nextest's settings and reports.
    pub(super) folder: &'a Path,
    pub(super) progress: &'a Progress,
}

/// The results of one run of nextest.
pub(super) struct Attempt {
    pub(super) cases: Vec<TestCase>,
    /// Whether every selected test has a result, and nextest itself has not failed.
    pub(super) is_complete: bool,
}

impl Pool<'_> {
    /// Runs these tests, which are all those of its groups.
    pub(super) fn first_attempt(&self, tests: &[TestId]) -> Result<Attempt, Error> {
        let slots = cargo::processors() * SLOTS_PER_PROCESSOR;
        self.progress.begin(Stage::new("tests run", slots as f64 / SLOTS_PER_TEST, self.expected_seconds(tests)));
        let filters: Vec<String> = self.groups.iter().map(|group| group.filter()).collect();
        let mut command = nextest::command("run");
        command.arg(format!("--test-threads={slots}"));
        self.run(command, tests, &filters, "junit.xml")
    }

    /// Runs the failed tests with real processes again, one at a time. The first that fails again decides the run, and
    /// ends this attempt: after a real break, many tests would each wait for their time limit.
    pub(super) fn second_attempt(&self, first: &Attempt) -> Result<Vec<TestCase>, Error> {
        let tests = deserving_second_attempt(&first.cases, self.groups);
        if !tests.is_empty() {
            print_line(&format!("running the failed tests with real processes again, each alone: {}", tests.len()));
        }
        self.progress.begin(Stage::new("failed tests run again", 1.0, self.expected_seconds(&tests)));
        let filters: Vec<String> = tests.iter().map(TestId::filter).collect();
        let mut command = nextest::command("run");
        command.args(["--test-threads=1", "--fail-fast"]).env("SUITE_SECOND_ATTEMPT", "1");
        Ok(self.run(command, &tests, &filters, "second-attempt.xml")?.cases)
    }

    fn run(&self, mut command: Command, tests: &[TestId], filters: &[String], report: &str) -> Result<Attempt, Error> {
        let report = self.folder.join(report);
        remove_if_present(&report)?;
        if tests.is_empty() {
            return Ok(Attempt { cases: Vec::new(), is_complete: true });
        }

        command.arg("--cargo-quiet").args(ALL_TESTS).arg("--profile=suite");
        // Otherwise the environment could hide a failure, or colour the lines that are counted.
        command.args(["--retries=0", "--color=never"]).env_remove("UPDATE_EXPECT");
        // This makes pytest list its skipped tests, besides the failed ones.
        command.env("PYTEST_ADDOPTS", "-ra");
        command.args(filters.iter().map(|filter| format!("--filterset={filter}")));
        command.arg(format!("--tool-config-file=xtask:{}", self.write_settings(&report)?.display()));
        command.env("SUITE_SIMULATIONS", self.simulations.line());
        self.views.apply_to(&mut command);
        let succeeded = cargo::follow_errors(&mut command, |line| self.show(line))?;

        let cases = nextest::read_report(&report)?;
        let is_explained = succeeded || cases.iter().any(|case| case.failed);
        Ok(Attempt { is_complete: cases.len() == tests.len() && is_explained, cases })
    }

    /// Passes on a line of nextest, unless it only says that one of thousands of tests has passed.
    fn show(&self, line: &str) {
        if let Some((status, id)) = nextest::finished_test(line) {
            self.progress.finish(&id.to_string());
            if status == "PASS" && id.binary != SCRIPTS_BINARY {
                return;
            }
        }
        complain(line);
    }

    fn write_settings(&self, report: &Path) -> Result<PathBuf, Error> {
        let mut durations = self.durations.clone();
        // nextest refuses a filter that names an unknown program.
        durations.retain(|id, _| self.groups.iter().any(|group| group.binary.id == *id));
        let path = self.folder.join("nextest.toml");
        fs::write(&path, settings_of_run(report, &durations)).map_err(Error::file(&path))?;
        Ok(path)
    }

    fn expected_seconds(&self, tests: &[TestId]) -> BTreeMap<String, f64> {
        let expected = |id: &TestId| match self.durations.get(&id.binary).and_then(|tests| tests.get(&id.name)) {
            Some(seconds) => *seconds,
            None if id.binary == SCRIPTS_BINARY => SCRIPT_SECONDS,
            None if has_real_processes(id, self.groups) => PROCESS_TEST_SECONDS,
            None => OTHER_TEST_SECONDS,
        };
        tests.iter().map(|id| (id.to_string(), expected(id))).collect()
    }
}

/// A test without processes, simulations included, does the same at each attempt. If it does not, that is its bug.
fn deserving_second_attempt(cases: &[TestCase], groups: &[&Group]) -> Vec<TestId> {
    let failed = cases.iter().filter(|case| case.failed).map(|case| case.id.clone());
    failed.filter(|id| has_real_processes(id, groups)).collect()
}

fn has_real_processes(id: &TestId, groups: &[&Group]) -> bool {
    groups.iter().any(|group| group.contains(id) && group.processes == Processes::Real)
}

/// Returns settings for nextest that name the report and put the long tests of earlier runs first.
fn settings_of_run(report: &Path, durations: &Durations) -> String {
    let quoted = |text: &str| serde_json::Value::from(text).to_string();
    let mut settings = nextest::settings_for_report("suite", report);
    let mut add = |filter: &str, priority: f64| {
        settings += &format!("[[profile.suite.overrides]]\nfilter = {}\npriority = {priority:.0}\n", quoted(filter));
    };
    for (binary, tests) in durations {
        for (name, seconds) in tests.iter().filter(|(_, seconds)| **seconds >= LONG_TEST_SECONDS) {
            add(&TestId { binary: binary.clone(), name: name.clone() }.filter(), seconds.min(PRIORITY_MAX));
        }
    }
    add("package(vigil-tests)", 1.0);
    settings
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_tests_get_their_seconds_as_priority() {
        let tests = [("short", 2.0), ("long", 41.2), ("longest", 300.0)].map(|(name, time)| (name.to_owned(), time));
        let settings = settings_of_run(Path::new("/t/junit.xml"), &[("it".to_owned(), tests.into())].into());
        assert!(settings.contains("test(=long)\"\npriority = 41\n"), "{settings}");
        assert!(settings.contains("test(=longest)\"\npriority = 98\n"), "{settings}");
        assert!(!settings.contains("short"), "{settings}");
    }

    #[test]
    fn only_failed_tests_with_real_processes_are_run_again() {
        let with_processes = |test| Group { processes: Processes::Real, ..Group::sample("it", Some(test)) };
        let groups = [with_processes("browser"), with_processes("sdks"), Group::sample("it", Some("simulations"))];
        let failed = |name| TestCase { failed: true, ..TestCase::sample(name) };
        let cases = [failed("browser"), TestCase::sample("sdks"), failed("simulations")];
        assert_eq!(deserving_second_attempt(&cases, &groups.each_ref()), [cases[0].id.clone()]);
    }
}
