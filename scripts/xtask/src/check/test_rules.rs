//! Finds what makes tests unsteady, turns them off, or lets them read files that are not among their declared inputs.

use crate::source::{holds_path, lines, words};
use crate::tracked::TextFile;

/// The tests with real processes.
const TESTS: [&str; 2] = ["tests/", "web/tests/"];
/// Benchmarks and long experiments, which the suite does not run, and the clients of the chaos test. They pause to set
/// the rate of their load, not to wait for anything.
const LOADS: [&str; 6] = [
    "tests/src/bin/",
    "tests/compare/",
    "tests/fuzz/",
    "tests/outages/",
    "tests/week/",
    "tests/cluster/chaos/clients.rs",
];
/// The folders in which the scripts run pytest.
const PYTEST_FOLDERS: [&str; 4] = ["deploy/tests/", "ingest/scoring/python/tests/", "sdk/python/tests/", "sdk/tests/"];
/// Has the one polling loop and the one deadline in Rust.
const EVENTUALLY: &str = "tests/src/eventually.rs";
/// Begins the one polling loop of a shell script.
const SHELL_EVENTUALLY: &str = "eventually() {";
/// Allows a pause on the same or the next line. The reason follows it.
const NOTHING_HAPPENS: &str = "nothing happens: ";
/// Allows a comparison of times in the same way.
const NO_DEADLINE: &str = "no deadline: ";

const PAUSES: [&str; 6] = ["sleep", "sleep_ms", "park_timeout", "setTimeout", "waitForTimeout", "networkidle"];
/// That some time has passed, `elapsed() >=`, stays true on a slow machine.
const DEADLINES: [&str; 6] =
    ["elapsed() <", "elapsed() > ", "Instant::now() <", "Instant::now() >", "Instant::now() +", "Date.now() <"];

/// What the test runners of TypeScript and Python begin a test with.
const TEST_FUNCTIONS: [&str; 4] = ["test", "it", "describe", "mark"];
/// After one of those, these turn off that test, or all others.
const SWITCHES: [&str; 10] = ["only", "skip", "skipIf", "skipif", "runIf", "fixme", "todo", "fail", "fails", "xfail"];

/// Returns all findings, as `path:line: what`.
pub(super) fn findings(file: &TextFile) -> Vec<String> {
    let mut findings = waits_for_time(file);
    findings.extend(switched_off(file));
    findings.extend(misnamed(file));
    findings.extend(compiled_in_folders(file));
    findings.into_iter().map(|(line, what)| format!("{}:{}: {what}", file.path, line + 1)).collect()
}

fn waits_for_time(file: &TextFile) -> Vec<(usize, &'static str)> {
    let is_in = |folders: &[&str]| folders.iter().any(|folder| file.path.starts_with(folder));
    let is_code = [".rs", ".sh", ".py", ".ts", ".cjs"].iter().any(|ending| file.path.ends_with(ending));
    if !is_code || !is_in(&TESTS) || is_in(&LOADS) || file.path == EVENTUALLY || file.path.ends_with(".measure.ts") {
        return Vec::new();
    }

    // Whole lines, because a string may hold a shell script.
    let lines: Vec<&str> = file.text.lines().collect();
    let mut findings = Vec::new();
    for (n, line) in lines.iter().enumerate() {
        let is_comment = ["//", "# ", "* ", "/*"].iter().any(|start| line.trim_start().starts_with(start));
        let has_marker = |marker| lines[n.saturating_sub(1)..=n].iter().any(|line| line.contains(marker));
        if is_comment || line.starts_with(SHELL_EVENTUALLY) {
            continue;
        }
        if has_pause(line) && !has_marker(NOTHING_HAPPENS) {
            findings
                .push((n, "a test waits for a time; wait for a state as in tests/README.md or docs/internals/web.md"));
        } else if DEADLINES.iter().any(|deadline| line.contains(deadline)) && !has_marker(NO_DEADLINE) {
            findings.push((n, "a test has a deadline of its own; use `eventually`"));
        }
    }
    findings
}

fn has_pause(line: &str) -> bool {
    // These name the program, which tests start when they need a process that stays.
    let names_program = ["infinity", "== \"sleep\"", "command -v sleep"].iter().any(|text| line.contains(text));
    !names_program && words(line).any(|word| PAUSES.contains(&word))
}

/// A script that passes is remembered as a whole, so it must not leave out any test without saying so.
fn switched_off(file: &TextFile) -> Vec<(usize, &'static str)> {
    let is_of_pytest = is_named_for_pytest(file);
    if !is_of_pytest && !is_named_like_a_web_test(file) {
        return Vec::new();
    }
    let switches: Vec<String> =
        TEST_FUNCTIONS.iter().flat_map(|function| SWITCHES.map(|switch| format!("{function}.{switch}"))).collect();
    let is_found = |(_, line): &(usize, &str)| {
        // pytest hides what a passing test prints.
        let is_hidden_skip = is_of_pytest && line.contains("print(") && line.contains("skipped: ");
        is_hidden_skip || switches.iter().any(|switch| holds_path(line, switch))
    };
    let what = if is_of_pytest {
        "this turns tests off; a test that cannot run calls `pytest.skip` with the reason"
    } else {
        "this turns tests off; a test that cannot run prints `skipped: ` and the reason, and returns"
    };
    file.text.lines().enumerate().filter(is_found).map(|(n, _)| (n, what)).collect()
}

/// The test runners find their files by name and folder, and say nothing about others.
fn misnamed(file: &TextFile) -> Option<(usize, &'static str)> {
    if file.path.ends_with(".py") {
        return hidden_from_pytest(file);
    }
    let is_at = |folder, ending| file.path.starts_with(folder) && file.path.ends_with(ending);
    let is_run = is_at("web/tests/", ".spec.ts") || is_at("web/src/", ".test.ts");
    let what = "nothing runs this file; tests are web/tests/*.spec.ts, web/src/**/*.test.ts, or in sdk/tests";
    (is_named_like_a_web_test(file) && !is_run).then_some((0, what))
}

fn hidden_from_pytest(file: &TextFile) -> Option<(usize, &'static str)> {
    let is_test = |line: &str| line.trim_start().trim_start_matches("async ").starts_with("def test_");
    let is_collected = is_named_for_pytest(file) && PYTEST_FOLDERS.iter().any(|folder| file.path.starts_with(folder));
    let mut is_in_other_class = false;
    for (n, line) in file.text.lines().enumerate() {
        let is_at_top_level = line.starts_with(char::is_alphabetic);
        if is_at_top_level {
            is_in_other_class = line.starts_with("class ") && !line.starts_with("class Test");
        }
        if is_test(line) && is_in_other_class {
            return Some((n, "pytest runs this only if the name of its class begins with `Test`"));
        }
        if is_test(line) && is_at_top_level && !is_collected {
            return Some((
                n,
                "nothing runs this; tests are in files named `test_*.py`, in a folder that a script tests",
            ));
        }
    }
    None
}

fn is_named_for_pytest(file: &TextFile) -> bool {
    let name = file.path.rsplit('/').next().unwrap_or_default();
    name.starts_with("test_") && name.ends_with(".py")
}

fn is_named_like_a_web_test(file: &TextFile) -> bool {
    [".spec.ts", ".test.ts", ".spec.js", ".test.js"].iter().any(|ending| file.path.ends_with(ending))
}

/// The folder in which a test was compiled has all files, also those that its view lacks.
fn compiled_in_folders(file: &TextFile) -> Vec<(usize, &'static str)> {
    // The simulator is a program, and finds its own stories that way.
    if !file.path.ends_with(".rs") || file.path.starts_with("simulations/src/") {
        return Vec::new();
    }
    let lexed = lines(&file.text);
    let is_found =
        |(n, line): &(usize, &str)| lexed[*n].code.contains("env!(") && line.contains("(\"CARGO_MANIFEST_DIR");
    let what = "a compiled-in folder; a test starts in the folder of its crate, so use a relative path";
    file.text.lines().enumerate().filter(is_found).map(|(n, _)| (n, what)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(path: &str, text: &str) -> usize {
        findings(&TextFile { path: path.to_owned(), text: text.to_owned() }).len()
    }

    #[test]
    fn a_test_does_not_wait_for_a_time() {
        let refused = [
            ("tests/cli/a.rs", "std::thread::sleep(PAUSE);"),
            ("tests/cli/a.rs", "use std::thread::sleep as nap;"),
            ("tests/cli/a.rs", r#"shell("sleep 2; kill 1");"#),
            ("tests/cli/a.rs", r#"Command::new("sleep").arg("2");"#),
            ("tests/cli/a.rs", "site.wait(what, |_| Instant::now() > later);"),
            ("tests/src/cluster.rs", "assert!(begun.elapsed() < LIMIT);"),
            ("tests/docs/scenes/a.sh", "sleep 1"),
            ("tests/clients/programs/a.py", "time.sleep(1)"),
            ("web/tests/a.spec.ts", "await page.waitForTimeout(100);"),
        ];
        for (path, line) in refused {
            assert_eq!(found(path, line), 1, "{line}");
        }
    }

    #[test]
    fn a_pause_is_allowed_where_it_shows_that_nothing_happens_or_belongs_to_a_benchmark() {
        let allowed = [
            ("tests/cli/a.rs", "// nothing happens: no second page arrives\nsleep(PAUSE);"),
            ("tests/cli/a.rs", r#"Command::new("sleep").arg("infinity"); shell("sleep infinity");"#),
            ("tests/docs/run.sh", r#"eventually() { until "$@"; do sleep 0.1; done; }"#),
            ("tests/src/eventually.rs", "sleep(PAUSE);"),
            ("tests/src/bin/vigil-bench/load.rs", "sleep(PAUSE);"),
            ("tests/README.md", "Do not sleep."),
        ];
        for (path, text) in allowed {
            assert_eq!(found(path, text), 0, "{text}");
        }
    }

    #[test]
    fn no_test_is_turned_off() {
        assert_eq!(found("web/tests/a.spec.ts", "test.only('a', f);\ntest.describe.skip('b', f);"), 2);
        assert_eq!(found("web/src/lib/a.test.ts", "it.only('a', f);"), 1);
        assert_eq!(found("sdk/python/tests/test_a.py", "@pytest.mark.skip(reason='later')"), 1);
        assert_eq!(found("deploy/tests/test_a.py", "print('skipped: no nomad')"), 1);
        assert_eq!(found("web/tests/a.spec.ts", "expect(latest.only).toBe(test.failures);"), 0);
    }

    #[test]
    fn a_test_is_where_its_runner_looks() {
        for path in ["web/tests/a.test.ts", "web/src/lib/a.spec.ts", "sdk/typescript/src/a.test.ts"] {
            assert_eq!(found(path, ""), 1, "{path}");
        }
        assert_eq!(found("sdk/python/tests/tests_a.py", "def test_a():"), 1);
        assert_eq!(found("tests/week/test_a.py", "def test_a():"), 1);
        assert_eq!(found("sdk/python/tests/test_a.py", "class TimeTests:\n    def test_a(self):"), 1);
        assert_eq!(found("sdk/python/tests/test_a.py", "class TestTime:\n    def test_a(self):"), 0);
        assert_eq!(found("sdk/python/tests/support.py", "def helper():"), 0);
    }

    #[test]
    fn a_test_does_not_reach_around_its_view() {
        let line = concat!("let root = env!", "(\"CARGO_MANIFEST_DIR\");");
        assert_eq!(found("index/query/tests/it/a.rs", line), 1);
        assert_eq!(found("index/query/tests/it/a.rs", r#"let version = env!("CARGO_PKG_VERSION");"#), 0);
    }
}
