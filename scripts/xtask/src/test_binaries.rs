//! Builds the test binaries and runs several of them at a time, where `cargo test` would run one after another.

use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use serde_json::Value;

use crate::cargo;
use crate::error::Error;
use crate::out::print_line;

/// A compiled test target.
#[derive(Debug, PartialEq)]
pub(crate) struct TestBinary {
    /// The folder of its package, in which it runs.
    folder: PathBuf,
    /// The name of its target, such as `vigil_query` or `cluster`.
    target: String,
    executable: PathBuf,
}

/// The number of binaries that run at a time. Each runs one test per processor, and many tests mostly wait.
const BINARIES_AT_A_TIME: usize = 3;
/// A binary that runs for longer is taken to hang. The slowest needs under ten minutes on two busy cores.
const TIME_LIMIT: Duration = Duration::from_secs(30 * 60);
const POLL_INTERVAL: Duration = Duration::from_millis(100);
const PANIC_LINES_MAX: usize = 8;
const PANIC_LINE_CHARS_MAX: usize = 400;

/// How to run a set of test binaries.
#[derive(Default)]
pub(crate) struct Run<'a> {
    /// The program that black-box tests start, if it was built.
    pub(crate) vigil: Option<&'a Path>,
    /// Only tests whose names contain one of these words run. Without any, all do.
    pub(crate) filters: &'a [String],
}

/// Runs a cargo command that compiles tests, and returns the binaries.
pub(crate) fn build(command: &mut Command) -> Result<Vec<TestBinary>, Error> {
    let messages = cargo::output(command.arg("--message-format=json-render-diagnostics"))?;
    let mut binaries: Vec<TestBinary> = messages.lines().filter_map(TestBinary::from_message).collect();
    binaries.sort_by_key(TestBinary::name);
    Ok(binaries)
}

impl TestBinary {
    /// Returns the reasons that tests of its last run gave on lines that begin with `skipped: `.
    pub(crate) fn reasons_for_skipping(&self) -> Vec<String> {
        let output = std::fs::read(self.log_path()).unwrap_or_default();
        let output = String::from_utf8_lossy(&output);
        output.lines().filter_map(|line| line.strip_prefix("skipped: ")).map(str::to_owned).collect()
    }

    fn log_path(&self) -> PathBuf {
        self.executable.with_extension("log")
    }

    fn from_message(line: &str) -> Option<TestBinary> {
        let message: Value = serde_json::from_str(line).ok()?;
        if message["profile"]["test"] != true {
            return None;
        }
        Some(TestBinary {
            folder: Path::new(message["manifest_path"].as_str()?).parent()?.to_owned(),
            target: message["target"]["name"].as_str()?.to_owned(),
            executable: PathBuf::from(message["executable"].as_str()?),
        })
    }

    /// The folder of its package, relative to the workspace root, and its target: `query: it`.
    fn name(&self) -> String {
        let root = std::env::current_dir().unwrap_or_default();
        let folder = self.folder.strip_prefix(root).unwrap_or(&self.folder);
        format!("{}: {}", folder.display(), self.target)
    }
}

impl Run<'_> {
    /// Runs the binaries and prints the output of each when it ends. Returns a message for each failure.
    pub(crate) fn findings(&self, binaries: &[TestBinary]) -> Vec<String> {
        let waiting = Mutex::new(binaries.iter().enumerate());
        let next = || waiting.lock().expect("no worker panics with the lock").next();
        let passed = AtomicUsize::new(0);
        let work = || {
            let mut findings = Vec::new();
            while let Some((index, binary)) = next() {
                let position = format!("{} of {}", index + 1, binaries.len());
                let outcome = self.run_one(binary, &position, &passed);
                findings.extend(outcome.unwrap_or_else(|error| vec![error.to_string()]));
            }
            findings
        };
        let findings: Vec<String> = std::thread::scope(|scope| {
            let workers: Vec<_> = (0..BINARIES_AT_A_TIME).map(|_| scope.spawn(work)).collect();
            workers.into_iter().flat_map(|worker| worker.join().expect("no worker panics")).collect()
        });
        if findings.is_empty() && passed.into_inner() == 0 {
            return vec!["no test ran; check the filter".to_owned()];
        }
        findings
    }

    /// Adds the number of its passed tests to `total`.
    fn run_one(&self, binary: &TestBinary, position: &str, total: &AtomicUsize) -> Result<Vec<String>, Error> {
        let name = binary.name();
        print_line(&format!("   running {name} ({position})"));
        let start = Instant::now();
        let (status, output) = self.execute(binary)?;
        total.fetch_add(passed_tests(&output), Ordering::Relaxed);
        let seconds = start.elapsed().as_secs();
        print_line(&format!("   finished {name} in {seconds} s\n{}", output.trim()));
        Ok(match status {
            Some(status) if status.success() => Vec::new(),
            Some(_) => failures(&name, &output),
            None => vec![format!("{name} was stopped after {seconds} s; its output above names the slow tests")],
        })
    }

    /// Returns how the binary ended, or `None` if it had to be stopped, and its output.
    fn execute(&self, binary: &TestBinary) -> Result<(Option<ExitStatus>, String), Error> {
        // With a pipe, a process that a test left behind would keep the output open for ever.
        let log_path = binary.log_path();
        let log = std::fs::File::create(&log_path).map_err(Error::file(&log_path))?;
        let log_for_errors = log.try_clone().map_err(Error::file(&log_path))?;

        let mut command = Command::new(&binary.executable);
        command.args(self.filters).current_dir(&binary.folder).env("CARGO_MANIFEST_DIR", &binary.folder);
        if let Some(vigil) = self.vigil {
            command.env("VIGIL_BIN", vigil);
        }
        command.stdin(Stdio::null()).stdout(log).stderr(log_for_errors);
        let status = run_within(&mut command, TIME_LIMIT).map_err(Error::file(&binary.executable))?;
        let output = std::fs::read(&log_path).map_err(Error::file(&log_path))?;
        Ok((status, String::from_utf8_lossy(&output).into_owned()))
    }
}

/// Runs a command, and kills it after `limit`. Returns its status if it ended by itself.
fn run_within(command: &mut Command, limit: Duration) -> std::io::Result<Option<ExitStatus>> {
    let start = Instant::now();
    let mut child = command.spawn()?;
    while start.elapsed() < limit {
        if let Some(status) = child.try_wait()? {
            return Ok(Some(status));
        }
        std::thread::sleep(POLL_INTERVAL);
    }
    child.kill()?;
    child.wait()?;
    Ok(None)
}

/// Reads the number of passed tests from the summary of a successful binary.
fn passed_tests(output: &str) -> usize {
    let count = |line: &str| line.strip_prefix("test result: ok. ")?.split_once(" passed")?.0.parse::<usize>().ok();
    output.lines().filter_map(count).sum()
}

/// Names the failed tests of a binary, or the binary itself if it crashed.
fn failures(binary: &str, output: &str) -> Vec<String> {
    let tests = output.lines().filter_map(|line| line.strip_prefix("test ")?.strip_suffix(" ... FAILED"));
    let failures: Vec<String> =
        tests.map(|test| format!("{binary}: {test} failed{}", panic_of(test, output))).collect();
    if failures.is_empty() { vec![format!("{binary} failed; see its output above")] } else { failures }
}

/// Returns the start of a test's panic message as indented lines. The log of a CI run may keep only the summary.
fn panic_of(test: &str, output: &str) -> String {
    let heading = format!("---- {test} stdout ----");
    let section = output.lines().skip_while(|line| *line != heading).skip(1);
    let section = section.take_while(|line| !line.starts_with("---- ") && *line != "failures:");
    let message = section.skip_while(|line| !line.contains(" panicked at ")).filter(|line| !line.is_empty());
    message.take(PANIC_LINES_MAX).map(|line| format!("\n      {line:.PANIC_LINE_CHARS_MAX$}")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_test_targets_are_read_from_cargos_messages() {
        let message = |is_test: bool| {
            let message = serde_json::json!({
                "manifest_path": "/src/query/Cargo.toml",
                "target": {"name": "it"},
                "profile": {"test": is_test},
                "executable": "/target/it-1",
            });
            TestBinary::from_message(&message.to_string())
        };
        let expected =
            TestBinary { folder: "/src/query".into(), target: "it".to_owned(), executable: "/target/it-1".into() };
        assert_eq!(message(true), Some(expected));
        assert_eq!(message(false), None);
        assert_eq!(TestBinary::from_message(r#"{"reason":"build-finished"}"#), None);
    }

    #[test]
    fn a_run_without_any_test_fails() {
        assert_eq!(Run::default().findings(&[]), ["no test ran; check the filter"]);
        assert_eq!(passed_tests("running 0 tests\n\ntest result: ok. 0 passed; 0 failed; 9 filtered out"), 0);
        assert_eq!(passed_tests("test result: ok. 12 passed; 0 failed; 0 filtered out"), 12);
    }

    #[test]
    fn a_hanging_binary_is_stopped() {
        assert_eq!(run_within(Command::new("sleep").arg("600"), POLL_INTERVAL).unwrap(), None);
        assert!(run_within(&mut Command::new("true"), TIME_LIMIT).unwrap().unwrap().success());
    }

    #[test]
    fn a_finding_quotes_the_panic_of_its_own_test() {
        let output = "test a ... FAILED\n---- a stdout ----\nnoise\nthread 'a' panicked at a.rs:1:\nno\n\n---- b stdout ----\nother";
        assert_eq!(failures("it", output), ["it: a failed\n      thread 'a' panicked at a.rs:1:\n      no"]);
    }

    #[test]
    fn a_failed_binary_always_gives_a_finding() {
        let output = "test a::passes ... ok\ntest a::fails ... FAILED\n\ntest result: FAILED. 1 passed; 1 failed";
        assert_eq!(failures("query: it", output), ["query: it: a::fails failed"]);
        assert_eq!(failures("query: it", "test a::aborts ... "), ["query: it failed; see its output above"]);
    }
}
