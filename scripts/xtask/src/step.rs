//! Runs steps and reports their findings, durations and a summary.

use std::time::{Duration, Instant};

use crate::error::Error;
use crate::out::print_line;

/// Maximum number of findings printed per step. The rest are counted.
const FINDINGS_SHOWN_MAX: usize = 50;

/// One check. It returns a message for each problem, or none if it passes.
pub(crate) struct Step<'a> {
    /// The name on the command line and in the summary.
    pub(crate) name: &'static str,
    /// A human-readable description.
    pub(crate) about: &'a str,
    pub(crate) run: Box<dyn Fn() -> Result<Vec<String>, Error> + Sync + 'a>,
}

impl<'a> Step<'a> {
    /// Creates a step from a name, a description and a function.
    pub(crate) fn new(
        name: &'static str,
        about: &'a str,
        run: impl Fn() -> Result<Vec<String>, Error> + Sync + 'a,
    ) -> Step<'a> {
        Step { name, about, run: Box::new(run) }
    }
}

struct Outcome {
    name: &'static str,
    took: Duration,
    findings: Vec<String>,
}

/// The outcomes of the steps that have run. A failed step never stops the others.
pub(crate) struct Report {
    start: Instant,
    outcomes: Vec<Outcome>,
    /// Further lines of the summary, such as what did not run.
    notes: Vec<String>,
}

impl Report {
    pub(crate) fn new() -> Report {
        Report { start: Instant::now(), outcomes: Vec::new(), notes: Vec::new() }
    }

    /// Runs steps one after another.
    pub(crate) fn run(&mut self, steps: &[Step<'_>]) {
        self.run_side_by_side(&[steps]);
    }

    /// Runs several sequences of steps at the same time.
    pub(crate) fn run_side_by_side(&mut self, sequences: &[&[Step<'_>]]) {
        let run = |steps: &[Step<'_>]| steps.iter().map(run_one).collect::<Vec<_>>();
        std::thread::scope(|scope| {
            let threads: Vec<_> = sequences.iter().map(|steps| scope.spawn(move || run(steps))).collect();
            for thread in threads {
                self.outcomes.extend(thread.join().expect("no step panics"));
            }
        });
    }

    /// Notes for the summary that some steps do not run.
    pub(crate) fn skip(&mut self, steps: &str, reason: &str) {
        self.notes.push(format!("not run: {steps}, because {reason}"));
    }

    pub(crate) fn add_notes(&mut self, lines: Vec<String>) {
        self.notes.extend(lines);
    }

    /// Prints the summary, and returns whether all steps that ran passed.
    pub(crate) fn finish(self) -> bool {
        self.notes.iter().for_each(|note| print_line(note));
        summarise(&self.outcomes, self.start.elapsed());
        self.outcomes.iter().all(Outcome::passed)
    }
}

impl Outcome {
    fn passed(&self) -> bool {
        self.findings.is_empty()
    }
}

fn run_one(step: &Step<'_>) -> Outcome {
    print_line(&format!("── {}: {}", step.name, step.about));
    let start = Instant::now();
    let findings = (step.run)().unwrap_or_else(|error| vec![error.to_string()]);
    let took = start.elapsed();
    print_line(&format!("   {}: {} in {}", step.name, result_word(findings.is_empty()), seconds(took)));
    Outcome { name: step.name, took, findings }
}

fn print_findings(findings: &[String]) {
    for finding in findings.iter().take(FINDINGS_SHOWN_MAX) {
        print_line(&format!("   {finding}"));
    }
    if let Some(more) = findings.len().checked_sub(FINDINGS_SHOWN_MAX).filter(|more| *more > 0) {
        print_line(&format!("   … and {more} more"));
    }
}

fn summarise(outcomes: &[Outcome], total: Duration) {
    print_line("");
    for outcome in outcomes {
        print_line(&format!("{:<10} {:<6} {:>9}", outcome.name, result_word(outcome.passed()), seconds(outcome.took)));
        print_findings(&outcome.findings);
    }
    let failed: Vec<&str> = outcomes.iter().filter(|outcome| !outcome.passed()).map(|outcome| outcome.name).collect();
    if failed.is_empty() {
        print_line(&format!("all {} steps ok in {}", outcomes.len(), seconds(total)));
    } else {
        print_line(&format!(
            "failed: {} ({} of {} steps, {})",
            failed.join(", "),
            failed.len(),
            outcomes.len(),
            seconds(total)
        ));
    }
}

fn result_word(ok: bool) -> &'static str {
    if ok { "ok" } else { "FAILED" }
}

fn seconds(took: Duration) -> String {
    format!("{:.1} s", took.as_secs_f64())
}

#[cfg(test)]
mod tests {
    use std::sync::Barrier;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use super::*;

    fn passes(sequences: &[&[Step<'_>]]) -> bool {
        let mut report = Report::new();
        report.run_side_by_side(sequences);
        report.finish()
    }

    #[test]
    fn a_failure_does_not_stop_later_steps() {
        let ran = AtomicUsize::new(0);
        let count = |findings: &[&str]| {
            ran.fetch_add(1, Ordering::Relaxed);
            Ok(findings.iter().map(|finding| (*finding).to_owned()).collect())
        };
        let steps = [Step::new("bad", "fails", || count(&["wrong"])), Step::new("good", "passes", || count(&[]))];
        assert!(!passes(&[&steps]));
        assert_eq!(ran.load(Ordering::Relaxed), 2);
        assert!(passes(&[&steps[1..]]));
    }

    #[test]
    fn sequences_run_at_the_same_time_and_each_can_fail_the_run() {
        let both_started = Barrier::new(2);
        let meet = |findings: Vec<String>| {
            both_started.wait();
            Ok(findings)
        };
        let good = [Step::new("good", "passes", || meet(Vec::new()))];
        let bad = [Step::new("bad", "fails", || meet(vec!["wrong".to_owned()]))];
        assert!(!passes(&[&good, &bad]));
    }
}
