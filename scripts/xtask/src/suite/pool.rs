//! Runs all tests in one pool of nextest, the longest first, without those that have passed with the same inputs.

use std::collections::BTreeSet;
use std::fs;
use std::io::ErrorKind;
use std::num::NonZero;
use std::path::Path;

use super::build::{ALL_TESTS, Built};
use super::history::{Coverage, Durations, History};
use super::inputs::{self, Group};
use crate::cargo;
use crate::error::Error;
use crate::nextest::{self, TestCase};
use crate::out::print_line;
use crate::workspace::Workspace;

/// Black-box tests often wait. With twice as many, nodes miss their deadline for stopping.
/// `.config/nextest.toml` says which tests take several slots.
const SLOTS_PER_PROCESSOR: usize = 3;
const SLOWEST_SHOWN: usize = 15;
/// Shorter tests run in the order of their names.
const LONG_TEST_SECONDS: f64 = 10.0;
/// The scripts come before all of these, with 99 and 100.
const PRIORITY_MAX: f64 = 98.0;

/// Which tests to run.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Selection {
    All,
    /// Those that have not passed on this machine with their present inputs.
    Changed,
}

pub(super) struct Outcome {
    pub(super) failures: Vec<String>,
    /// Lines about the slowest tests, and about those that did not run.
    pub(super) summary: Vec<String>,
}

pub(super) fn run(workspace: &Workspace, built: &Built, selection: Selection) -> Result<Outcome, Error> {
    let history = History::open(&workspace.target_directory)?;
    let programs = inputs::hash_programs(built)?;
    let is_skipped = |group: &Group| selection == Selection::Changed && history.has_passed(group);
    let (skipped, due): (Vec<Group>, Vec<Group>) = inputs::groups(workspace, built)?.into_iter().partition(is_skipped);
    let skipped_note = note_on_skipped(&skipped);
    skipped_note.iter().for_each(|line| print_line(line));

    let Run { cases, succeeded, is_complete } = run_nextest(&history, built, &skipped)?;
    history.record_durations(&cases)?;
    let were_replaced = inputs::hash_programs(built)? != programs;
    let coverage = if is_complete && !were_replaced { Coverage::Complete } else { Coverage::Partial };
    due.iter().try_for_each(|group| history.record(group, &cases, coverage))?;

    let failed = cases.iter().filter(|case| case.failed);
    let mut failures: Vec<String> = failed.map(|case| format!("{} {} failed", case.binary, case.name)).collect();
    if !succeeded && failures.is_empty() {
        failures.push("nextest failed; see its output above".to_owned());
    }
    if were_replaced {
        failures.push("another build has replaced the programs while they were tested; run the tests again".to_owned());
    }
    let reasons: BTreeSet<&String> = cases.iter().flat_map(|case| &case.reasons_for_skipping).collect();
    let mut summary = slowest(&cases);
    summary.extend(skipped_note);
    summary.extend(reasons.iter().map(|reason| format!("not run: some tests, because {reason}")));
    Ok(Outcome { failures, summary })
}

struct Run {
    cases: Vec<TestCase>,
    succeeded: bool,
    /// Whether every selected test has a result. After an interruption, the missing ones have not passed.
    is_complete: bool,
}

fn run_nextest(history: &History, built: &Built, skipped: &[Group]) -> Result<Run, Error> {
    let report = history.path("junit.xml");
    match fs::remove_file(&report) {
        Err(cause) if cause.kind() != ErrorKind::NotFound => return Err(Error::File { path: report, cause }),
        _ => {}
    }
    let mut durations = history.durations();
    // nextest refuses a filter that names an unknown program.
    durations.retain(|id, _| built.tests.iter().any(|binary| binary.id == *id));
    let settings = history.path("nextest.toml");
    fs::write(&settings, settings_of_run(&report, &durations)).map_err(Error::file(&settings))?;

    let filter = skipped.iter().fold("all()".to_owned(), |filter, group| format!("{filter} - {}", group.filter()));
    let selection = ["--profile=suite", "--filterset", &filter];
    let selected = nextest::count(&[&ALL_TESTS[..], &selection].concat())?;
    if selected == 0 {
        return Ok(Run { cases: Vec::new(), succeeded: true, is_complete: true });
    }

    let slots = std::thread::available_parallelism().map_or(1, NonZero::get) * SLOTS_PER_PROCESSOR;
    let mut command = nextest::command("run");
    command.arg("--cargo-quiet").args(ALL_TESTS).args(selection).arg(format!("--test-threads={slots}"));
    command.arg(format!("--tool-config-file=xtask:{}", settings.display()));
    command.env("VIGIL_BIN", built.program("vigil")?);
    let succeeded = cargo::succeeds(&mut command)?;
    let cases = nextest::read_report(&report)?;
    Ok(Run { is_complete: cases.len() == selected, cases, succeeded })
}

/// Returns settings for nextest that name the report and put the long tests of earlier runs first.
fn settings_of_run(report: &Path, durations: &Durations) -> String {
    let quoted = |text: &str| serde_json::Value::from(text).to_string();
    let mut settings = format!("[profile.suite.junit]\npath = {}\n", quoted(&report.to_string_lossy()));
    let mut add = |filter: &str, priority: f64| {
        settings += &format!("[[profile.suite.overrides]]\nfilter = {}\npriority = {priority:.0}\n", quoted(filter));
    };
    for (binary, tests) in durations {
        for (name, seconds) in tests.iter().filter(|(_, seconds)| **seconds >= LONG_TEST_SECONDS) {
            add(&format!("binary_id(={binary}) & test(={name})"), seconds.min(PRIORITY_MAX));
        }
    }
    add("package(vigil-tests)", 1.0);
    settings
}

fn note_on_skipped(skipped: &[Group]) -> Option<String> {
    if skipped.is_empty() {
        return None;
    }
    let (scripts, programs): (Vec<&Group>, Vec<&Group>) = skipped.iter().partition(|group| group.test.is_some());
    let mut names: Vec<String> = scripts.iter().map(|script| script.name().to_owned()).collect();
    names.push(format!("{} test programs", programs.len()));
    Some(format!("skipped, because they have passed with the same inputs (`--all` runs them): {}", names.join(", ")))
}

fn slowest(cases: &[TestCase]) -> Vec<String> {
    let mut cases: Vec<&TestCase> = cases.iter().collect();
    cases.sort_by(|one, other| other.seconds.total_cmp(&one.seconds));
    let line = |case: &&TestCase| format!("{:>7.1} s  {} {}", case.seconds, case.binary, case.name);
    let heading = cases.first().map(|_| "the slowest tests:".to_owned());
    heading.into_iter().chain(cases.iter().take(SLOWEST_SHOWN).map(line)).collect()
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
}
