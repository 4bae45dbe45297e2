//! Decides which groups of tests run, runs them, and remembers those that passed.

use blake3::Hash;

use super::build::{ALL_TESTS, Built};
use super::fingerprints::Fingerprints;
use super::history::History;
use super::inputs::{self, Group, Processes};
use super::pool::Pool;
use super::progress::Progress;
use super::verdict::{self, Verdict};
use super::views::Views;
use super::{Memory, Options, Scope};
use crate::error::Error;
use crate::nextest::{self, TestCase, TestId};
use crate::out::print_line;
use crate::workspace::Workspace;
use crate::{sim, tracked};

const SLOWEST_SHOWN: usize = 15;

/// The groups, by what becomes of them in this run.
#[derive(Default)]
struct Selection<'a> {
    /// With the fingerprints of their inputs.
    due: Vec<(&'a Group, Hash)>,
    /// They have passed with the same inputs.
    remembered: Vec<&'a Group>,
    /// They start real processes, and the run is a quick one.
    left_out: Vec<&'a Group>,
}

pub(super) fn run(
    workspace: &Workspace,
    built: &Built,
    options: Options,
    progress: &Progress,
) -> Result<Verdict, Error> {
    let history = History::open(&workspace.target_directory)?;
    let groups = inputs::groups(workspace, built)?;
    let selection = Selection::make(&groups, &history, options)?;
    let all_tests = nextest::tests(&[&ALL_TESTS[..], &["--profile=suite"]].concat())?;
    let notes = selection.notes(&all_tests);
    notes.iter().for_each(|line| print_line(line));

    let due: Vec<&Group> = selection.due.iter().map(|(group, _)| *group).collect();
    let pool = Pool {
        groups: &due,
        // The copies of skipped groups follow the snapshot too, so that their files are never older than a shared build.
        views: Views::create(history.folder().join("views"), &groups)?,
        durations: history.durations(),
        simulations: sim::Plan::for_suite(workspace)?,
        folder: history.folder(),
        progress,
    };
    selection.due.iter().try_for_each(|(_, fingerprint)| history.forget(fingerprint))?;
    let first = pool.first_attempt(&tests_of(&due, &all_tests))?;
    history.record_durations(&first.cases)?;

    // Only the first attempt counts here, so the next run repeats an unsteady test.
    let changed = selection.first_changed()?;
    if first.is_complete && changed.is_none() {
        for (group, fingerprint) in &selection.due {
            history.record(group, fingerprint, &first.cases)?;
        }
    }

    let second = if first.is_complete { pool.second_attempt(&first)? } else { Vec::new() };
    let mut verdict = verdict::judge(&first.cases, &second, options.strictness);
    if !first.is_complete {
        verdict.failures.push("the run was interrupted, and the tests that were running count as failed".to_owned());
    }
    if let Some(group) = changed {
        verdict.failures.push(format!("the inputs of {} changed during the run; run the tests again", group.name()));
    }
    verdict.summary = [slowest(&first.cases), notes, nextest::not_run(&first.cases), verdict.summary].concat();
    Ok(verdict)
}

impl<'a> Selection<'a> {
    fn make(groups: &'a [Group], history: &History, options: Options) -> Result<Selection<'a>, Error> {
        let mut fingerprints = Fingerprints::new(tracked::paths()?)?;
        let mut selection = Selection::default();
        for group in groups {
            if options.scope == Scope::Quick && group.processes == Processes::Real {
                selection.left_out.push(group);
                continue;
            }
            let fingerprint = fingerprints.of(group)?;
            if options.memory == Memory::Use && history.has_passed(&fingerprint) {
                selection.remembered.push(group);
            } else {
                selection.due.push((group, fingerprint));
            }
        }
        Ok(selection)
    }

    /// Returns a due group that no longer has its fingerprint. Another build can replace the programs during a run.
    fn first_changed(&self) -> Result<Option<&Group>, Error> {
        let mut fingerprints = Fingerprints::new(tracked::paths()?)?;
        for (group, before) in &self.due {
            if fingerprints.of(group)? != *before {
                return Ok(Some(group));
            }
        }
        Ok(None)
    }

    /// Says which tests do not run.
    fn notes(&self, all_tests: &[TestId]) -> Vec<String> {
        let mut notes = Vec::new();
        if !self.remembered.is_empty() {
            let tests = describe(&self.remembered, all_tests);
            notes.push(format!("skipped, because they have passed with the same inputs (`--all` runs them): {tests}"));
        }
        if !self.left_out.is_empty() {
            let tests = describe(&self.left_out, all_tests);
            notes.push(format!("left out by `--quick`, because they start real processes: {tests}"));
        }
        notes
    }
}

fn tests_of(groups: &[&Group], all_tests: &[TestId]) -> Vec<TestId> {
    all_tests.iter().filter(|id| groups.iter().any(|group| group.contains(id))).cloned().collect()
}

/// Names the scripts and the programs with real processes, and counts the many others.
fn describe(groups: &[&Group], all_tests: &[TestId]) -> String {
    let is_named = |group: &&Group| group.test.is_some() || group.processes == Processes::Real;
    let (named, others): (Vec<&Group>, Vec<&Group>) = groups.iter().copied().partition(is_named);
    let mut names: Vec<String> = named.iter().map(|group| group.name().to_owned()).collect();
    if !others.is_empty() {
        names.push(format!("{} test programs of crates", others.len()));
    }
    format!("{} tests in {}", tests_of(groups, all_tests).len(), names.join(", "))
}

fn slowest(cases: &[TestCase]) -> Vec<String> {
    let mut cases: Vec<&TestCase> = cases.iter().collect();
    cases.sort_by(|one, other| other.seconds.total_cmp(&one.seconds));
    let line = |case: &&TestCase| format!("{:>7.1} s  {}", case.seconds, case.id);
    let heading = cases.first().map(|_| "the slowest tests:".to_owned());
    heading.into_iter().chain(cases.iter().take(SLOWEST_SHOWN).map(line)).collect()
}
