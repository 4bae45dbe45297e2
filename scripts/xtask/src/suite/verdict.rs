//! Judges the results of a run, in which failed tests with real processes had a second attempt.

use crate::nextest::TestCase;

/// How many lines from the beginning and from the end of a long failure are shown. A panic is at the beginning of a
/// test's output, and a script's failure at the end.
const LINES_AT_EACH_END: usize = 60;

/// What a test that passes only at its second attempt means for the run.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Strictness {
    /// The run passes. A contributor is not held up by a test that the change did not break.
    Lenient,
    Strict,
}

pub(super) struct Verdict {
    /// Why the run fails. It passes if there is no reason.
    pub(super) failures: Vec<String>,
    /// The unsteady tests with their first failures, and then the counts.
    pub(super) summary: Vec<String>,
}

pub(super) fn judge(first: &[TestCase], second: &[TestCase], strictness: Strictness) -> Verdict {
    let mut failures = Vec::new();
    let mut summary = Vec::new();
    let mut unsteady = Vec::new();
    for case in first.iter().filter(|case| case.failed) {
        match second.iter().find(|again| again.id == case.id) {
            None => failures.push(format!("{} failed", case.id)),
            Some(again) if again.failed => failures.push(format!("{} failed twice", case.id)),
            // A test that gave up has not shown that it can pass.
            Some(again) if !again.reasons_for_skipping.is_empty() => failures.push(format!("{} failed", case.id)),
            Some(_) => unsteady.push(case),
        }
    }

    for case in &unsteady {
        summary.push(format!("unsteady: {} failed, and then passed alone. Its first failure:", case.id));
        summary.extend(excerpt(&case.output).iter().map(|line| format!("  | {line}")));
    }
    match strictness {
        Strictness::Strict => failures.extend(unsteady.iter().map(|case| format!("{} is unsteady", case.id))),
        Strictness::Lenient if unsteady.is_empty() => {}
        Strictness::Lenient => summary.push(format!(
            "unsteady tests: {}. They do not fail this run, but each is a bug in the test or in Vigil. Please report them.",
            unsteady.len()
        )),
    }
    summary.push(format!("tests: {} passed, {} failed", first.len() - failures.len(), failures.len()));
    Verdict { failures, summary }
}

fn excerpt(output: &str) -> Vec<String> {
    let mut lines: Vec<String> = output.trim().lines().map(str::to_owned).collect();
    if lines.len() > 2 * LINES_AT_EACH_END + 1 {
        let middle = LINES_AT_EACH_END..lines.len() - LINES_AT_EACH_END;
        let note = format!("… {} more lines are in suite/junit.xml of the target directory", middle.len());
        lines.splice(middle, [note]);
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    fn failed(name: &str, output: &str) -> TestCase {
        TestCase { failed: true, output: output.to_owned(), ..TestCase::sample(name) }
    }

    #[test]
    fn a_pass_at_the_second_attempt_is_shown_and_fails_only_a_strict_run() {
        let first = [TestCase::sample("steady"), failed("racy", "the peer is offline")];
        let second = [TestCase::sample("racy")];

        let lenient = judge(&first, &second, Strictness::Lenient);
        assert_eq!(lenient.failures, [""; 0]);
        assert!(lenient.summary[0].starts_with("unsteady: it racy failed"), "{:?}", lenient.summary);
        assert_eq!(lenient.summary[1], "  | the peer is offline");
        assert_eq!(lenient.summary.last().unwrap(), "tests: 2 passed, 0 failed");

        let strict = judge(&first, &second, Strictness::Strict);
        assert_eq!(strict.failures, ["it racy is unsteady"]);
        assert_eq!(strict.summary[..2], lenient.summary[..2]);
    }

    #[test]
    fn a_failure_stands_unless_the_second_attempt_really_passes() {
        let first = ["broken", "pure", "gives_up"].map(|name| failed(name, ""));
        let gives_up =
            TestCase { reasons_for_skipping: ["no server".to_owned()].into(), ..TestCase::sample("gives_up") };
        let verdict = judge(&first, &[failed("broken", ""), gives_up], Strictness::Lenient);
        assert_eq!(verdict.failures, ["it broken failed twice", "it pure failed", "it gives_up failed"]);
        assert_eq!(verdict.summary, ["tests: 0 passed, 3 failed"]);
    }

    #[test]
    fn a_long_failure_keeps_both_ends() {
        let lines = excerpt(&(0..1_000).map(|line| format!("{line}\n")).collect::<String>());
        assert_eq!((lines[0].as_str(), lines.last().unwrap().as_str()), ("0", "999"));
        assert!(lines[LINES_AT_EACH_END].starts_with("… 880 more lines"));
    }
}
