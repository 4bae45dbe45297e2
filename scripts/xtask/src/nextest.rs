//! Starts `cargo nextest`, and reads its lists and reports.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;

use quick_xml::Reader;
use quick_xml::events::{BytesStart, Event};
use serde_json::Value;

use crate::cargo;
use crate::error::Error;

/// A compiled test target.
#[derive(Debug, PartialEq)]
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

/// The result of one test.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct TestCase {
    /// The id of its binary.
    pub(crate) binary: String,
    pub(crate) name: String,
    pub(crate) seconds: f64,
    pub(crate) failed: bool,
    /// What it could not test, from the lines of its output that begin with `skipped: `.
    pub(crate) reasons_for_skipping: BTreeSet<String>,
}

/// A command for nextest, which is installed first if it is missing.
pub(crate) fn command(verb: &str) -> Command {
    let mut command = cargo::with_build_environment(Command::new("scripts/nextest"));
    command.arg(verb);
    command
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

/// Counts the tests that a run with these arguments selects.
pub(crate) fn count(arguments: &[&str]) -> Result<usize, Error> {
    let listed = list("full", arguments)?;
    let suites = listed["rust-suites"].as_object().ok_or_else(|| Error::Report("it lists no tests".into()))?;
    let tests = suites.values().filter_map(|suite| suite["testcases"].as_object()).flat_map(|tests| tests.values());
    Ok(tests.filter(|test| test["filter-match"]["status"] == "matches").count())
}

fn list(kind: &str, arguments: &[&str]) -> Result<Value, Error> {
    let mut list = command("list");
    list.args(["--cargo-quiet", "--message-format=json", "--list-type", kind]).args(arguments);
    serde_json::from_str(&cargo::output(&mut list)?).map_err(|error| Error::Report(error.to_string()))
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
            (b"testcase", _) => cases.push(TestCase {
                binary: attribute(&element, "classname")?,
                name: attribute(&element, "name")?,
                seconds: attribute(&element, "time")?.parse().unwrap_or_default(),
                ..TestCase::default()
            }),
            (b"failure" | b"error", Some(case)) => case.failed = true,
            (b"system-out" | b"system-err", Some(case)) if has_content => {
                let escaped = reader.read_text(element.name())?;
                let output = quick_xml::escape::unescape(&escaped)?;
                let reasons = output.lines().filter_map(|line| line.strip_prefix("skipped: "));
                case.reasons_for_skipping.extend(reasons.map(str::to_owned));
            }
            _ => {}
        }
    }
}

fn attribute(element: &BytesStart<'_>, name: &str) -> Result<String, quick_xml::Error> {
    match element.try_get_attribute(name)? {
        Some(attribute) => Ok(attribute.unescape_value()?.into_owned()),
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
            binary: "vigil-query::it".to_owned(),
            name: "a::passes".to_owned(),
            seconds: 1.5,
            ..TestCase::default()
        };
        assert_eq!(cases[0], passes);
        assert_eq!(cases.iter().map(|case| case.failed).collect::<Vec<_>>(), [false, true, true, false]);
        let reasons: Vec<&String> = cases.iter().flat_map(|case| &case.reasons_for_skipping).collect();
        assert_eq!(reasons, ["it needs 'unshare'"]);
        assert_eq!(cases[3].reasons_for_skipping.len(), 1);
    }
}
