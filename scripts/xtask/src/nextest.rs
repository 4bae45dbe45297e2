//! Starts `cargo nextest`, and reads its lists and reports.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::{Path, PathBuf};
use std::process::Command;

use quick_xml::events::{BytesStart, Event};
use quick_xml::{Reader, XmlVersion};
use serde_json::Value;

use crate::error::Error;
use crate::{cargo, snapshot};

/// Tells the tests where the programs and stores of earlier releases are.
pub(crate) const RELEASES: &str = "VIGIL_RELEASES";

/// A compiled test target.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct TestBinary {
    /// Its name in nextest, such as `vigil-query` or `vigil-tests::cluster`.
    pub(crate) id: String,
    pub(crate) path: PathBuf,
}

impl TestBinary {
    pub(crate) fn package(&self) -> &str {
        self.id.split("::").next().unwrap_or_default()
    }
}

/// Names one test.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct TestId {
    /// The id of its binary.
    pub(crate) binary: String,
    pub(crate) name: String,
}

impl TestId {
    /// The expression with which nextest selects it.
    pub(crate) fn filter(&self) -> String {
        format!("binary_id(={}) & test(={})", self.binary, self.name)
    }
}

impl fmt::Display for TestId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.binary, self.name)
    }
}

/// The result of one test.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct TestCase {
    pub(crate) id: TestId,
    pub(crate) seconds: f64,
    pub(crate) failed: bool,
    /// What it has printed, if it failed.
    pub(crate) output: String,
    /// What it could not test, from the lines of its output that begin with `skipped: `.
    pub(crate) reasons_for_skipping: BTreeSet<String>,
}

#[cfg(test)]
impl TestCase {
    /// A test of the binary `it` that has passed.
    pub(crate) fn sample(name: &str) -> TestCase {
        TestCase { id: TestId { binary: "it".to_owned(), name: name.to_owned() }, ..TestCase::default() }
    }
}

/// A command for nextest, which is installed first if it is missing.
pub(crate) fn command(verb: &str) -> Command {
    let mut command = cargo::with_build_environment(Command::new("scripts/nextest"));
    command.arg(verb).envs(releases_folder().map(|folder| (RELEASES, folder)));
    command
}

/// Returns the folder with the earlier releases: the one that the user names, or the one that `scripts/releases` fills.
pub(crate) fn releases_folder() -> Option<PathBuf> {
    let built = || snapshot::cache().ok().map(|cache| cache.join("releases")).filter(|folder| folder.is_dir());
    std::env::var_os(RELEASES).map(PathBuf::from).or_else(built)
}

/// Lists the test programs that cargo builds with these arguments.
pub(crate) fn binaries(cargo_arguments: &[&str]) -> Result<Vec<TestBinary>, Error> {
    let listed = list("binaries-only", cargo_arguments)?;
    let binaries = listed["rust-binaries"].as_object().ok_or_else(|| Error::Report("it lists no programs".into()))?;
    let binary = |(id, binary): (&String, &Value)| {
        let path = binary["binary-path"].as_str().ok_or_else(|| Error::Report(format!("{id} has no path")))?;
        Ok(TestBinary { id: id.clone(), path: path.into() })
    };
    binaries.iter().map(binary).collect()
}

/// Lists the tests that a run with these arguments selects.
pub(crate) fn tests(arguments: &[&str]) -> Result<Vec<TestId>, Error> {
    let listed = list("full", arguments)?;
    let suites = listed["rust-suites"].as_object().ok_or_else(|| Error::Report("it lists no tests".into()))?;
    let mut tests = Vec::new();
    for (binary, suite) in suites {
        let cases = suite["testcases"].as_object().into_iter().flatten();
        let selected = cases.filter(|(_, case)| case["filter-match"]["status"] == "matches");
        tests.extend(selected.map(|(name, _)| TestId { binary: binary.clone(), name: name.clone() }));
    }
    Ok(tests)
}

/// Reads the status and the test from a line such as `PASS [   0.004s] (  12/4797) vigil-query parse::empty`.
/// Only the count of progress depends on this; results come from the report.
pub(crate) fn finished_test(line: &str) -> Option<(&str, TestId)> {
    let (status, rest) = line.trim_start().split_once(" [")?;
    let (seconds, rest) = rest.split_once("s] ")?;
    // A test that is still running has `>` before its time.
    seconds.trim().parse::<f64>().ok()?;
    let test = rest.split_once(") ").map_or(rest, |(_count, test)| test);
    let (binary, name) = test.trim().split_once(' ')?;
    Some((status, TestId { binary: binary.to_owned(), name: name.trim().to_owned() }))
}

fn list(kind: &str, arguments: &[&str]) -> Result<Value, Error> {
    let mut list = command("list");
    list.args(["--cargo-quiet", "--message-format=json", "--list-type", kind]).args(arguments);
    serde_json::from_str(&cargo::output(&mut list)?).map_err(|error| Error::Report(error.to_string()))
}

/// Returns the settings that make a run with this profile write its JUnit report.
pub(crate) fn settings_for_report(profile: &str, report: &Path) -> String {
    let path = Value::from(report.to_string_lossy());
    // A test that cannot run on this machine says so in its output.
    format!("[profile.{profile}.junit]\npath = {path}\nstore-success-output = true\n")
}

/// Reads the JUnit report of a run.
pub(crate) fn read_report(path: &Path) -> Result<Vec<TestCase>, Error> {
    let text = std::fs::read_to_string(path).map_err(Error::file(path))?;
    parse_report(&text).map_err(|error| Error::Report(error.to_string()))
}

fn parse_report(xml: &str) -> Result<Vec<TestCase>, quick_xml::Error> {
    let mut reader = Reader::from_str(xml);
    let mut cases: Vec<TestCase> = Vec::new();
    loop {
        let (element, has_content) = match reader.read_event()? {
            Event::Start(element) => (element, true),
            Event::Empty(element) => (element, false),
            Event::Eof => return Ok(cases),
            _ => continue,
        };
        match (element.name().as_ref(), cases.last_mut()) {
            ("testcase", _) => cases.push(TestCase {
                id: TestId { binary: attribute(&element, "classname")?, name: attribute(&element, "name")? },
                seconds: attribute(&element, "time")?.parse().unwrap_or_default(),
                ..TestCase::default()
            }),
            ("failure" | "error", Some(case)) => case.failed = true,
            ("system-out" | "system-err", Some(case)) if has_content => {
                let escaped = reader.read_text(element.name())?;
                let output = quick_xml::escape::unescape(&escaped)?;
                let reasons = output.lines().filter_map(reason_for_skipping);
                case.reasons_for_skipping.extend(reasons.map(str::to_owned));
                if case.failed {
                    case.output += &output;
                }
            }
            _ => {}
        }
    }
}

/// Returns a line of the summary for each reason that tests have given for skipping themselves or a part.
pub(crate) fn not_run(cases: &[TestCase]) -> Vec<String> {
    let mut by_reason: BTreeMap<&str, Vec<&TestId>> = BTreeMap::new();
    for case in cases {
        case.reasons_for_skipping.iter().for_each(|reason| by_reason.entry(reason).or_default().push(&case.id));
    }
    let line = |(reason, tests): (&str, Vec<&TestId>)| match tests.len() {
        1 => format!("not run: all or part of {}, because {reason}", tests[0]),
        count => format!("not run: all or part of {count} tests such as {}, because {reason}", tests[0]),
    };
    by_reason.into_iter().map(line).collect()
}

/// Reads `skipped: REASON`, or pytest's `SKIPPED [2] test_a.py:7: REASON`.
fn reason_for_skipping(line: &str) -> Option<&str> {
    match line.strip_prefix("SKIPPED [") {
        Some(rest) => rest.split_once(": ").map(|(_place, reason)| reason),
        None => line.strip_prefix("skipped: "),
    }
}

fn attribute(element: &BytesStart<'_>, name: &str) -> Result<String, quick_xml::Error> {
    match element.try_get_attribute(name)? {
        Some(attribute) => Ok(attribute.normalized_value(XmlVersion::Implicit1_0)?.into_owned()),
        None => Ok(String::new()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_report_tells_passed_failed_and_skipping_tests_apart() {
        let report = r#"<testsuites><testsuite name="vigil-query::it">
            <testcase name="a::passes" classname="vigil-query::it" time="1.5"><system-out/></testcase>
            <testcase name="a::fails" classname="vigil-query::it" time="0.2">
                <failure type="test failure">panicked</failure><system-err>not skipped: no</system-err>
            </testcase>
            <testcase name="a::cannot_start" classname="vigil-query::it" time="0"><error type="execution"/></testcase>
            <testcase name="a::skips" classname="vigil-query::it" time="0.1"><system-err>noise
skipped: it needs &apos;unshare&apos;</system-err></testcase>
        </testsuite></testsuites>"#;
        let cases = parse_report(report).unwrap();

        let passes = TestCase {
            id: TestId { binary: "vigil-query::it".to_owned(), name: "a::passes".to_owned() },
            seconds: 1.5,
            ..TestCase::default()
        };
        assert_eq!(cases[0], passes);
        assert_eq!(cases.iter().map(|case| case.failed).collect::<Vec<_>>(), [false, true, true, false]);
        assert_eq!(not_run(&cases), ["not run: all or part of vigil-query::it a::skips, because it needs 'unshare'"]);
        assert_eq!(cases[1].output, "not skipped: no");
    }

    #[test]
    fn a_skip_of_pytest_is_a_reason_too() {
        assert_eq!(reason_for_skipping("SKIPPED [2] test_a.py:7: it needs: nomad"), Some("it needs: nomad"));
    }

    #[test]
    fn only_a_test_that_has_ended_counts_as_finished() {
        let finished = |line| finished_test(line).map(|(status, id)| format!("{status}: {id}"));
        assert_eq!(finished("        PASS [   0.004s] (  12/4797) it a::b").unwrap(), "PASS: it a::b");
        assert_eq!(finished("     TIMEOUT [ 600.004s] it a::b").unwrap(), "TIMEOUT: it a::b");
        assert_eq!(finished("        SLOW [> 60.000s] (─────────) it a::b"), None);
        assert_eq!(finished("    Starting 4797 tests across 120 binaries"), None);
    }
}
