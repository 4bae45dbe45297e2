//! `vigil rules test FILE…`: runs files of test cases. The format is that of `promtool`, with further keys for log rules.

use std::io::Write;
use std::path::{Path, PathBuf};

use serde::Serialize;
use vigil_client::{Exit, Failure};
use vigil_metrics::rules::test_case::{Mismatch, TestCase, TestSettings, read_each};
use vigil_model::tree::{Fault, Options};
use vigil_runtime::{ReadRules, read_rules};

use super::event_case::EventCase;
use super::load;
use super::test::TestArgs;
use crate::Context;
use crate::output::{Paint, counted, one_line, print_json, stdout};

struct Case {
    name: String,
    metrics: TestCase,
    events: EventCase,
}

#[derive(Serialize)]
struct Verdict {
    file: String,
    name: String,
    /// Empty if the case has passed.
    failures: Vec<String>,
}

/// Exits with 1 if a case fails.
pub(super) fn run(context: &Context, args: &TestArgs) -> Result<Exit, Failure> {
    let mut verdicts = Vec::new();
    for file in &args.files {
        verdicts.extend(run_file(file, args)?);
    }
    if context.style.json {
        print_json(serde_json::json!({ "tests": verdicts }).to_string().as_bytes())?;
    } else {
        print(context, &verdicts)?;
    }
    let failed = verdicts.iter().filter(|verdict| !verdict.failures.is_empty()).count();
    context.style.note(&format!("{}, {failed} failed", counted(verdicts.len(), "test")));
    Ok(if failed == 0 { Exit::Ok } else { Exit::No })
}

fn print(context: &Context, verdicts: &[Verdict]) -> Result<(), Failure> {
    let mut out = stdout();
    for Verdict { file, name, failures } in verdicts {
        let (paint, word) = if failures.is_empty() { (Paint::Green, "ok    ") } else { (Paint::Red, "FAILED") };
        writeln!(out, "{} {}: {}", context.style.paint(paint, word), one_line(file), one_line(name))?;
        for line in failures.iter().flat_map(|failure| failure.lines()) {
            writeln!(out, "  {}", one_line(line))?;
        }
    }
    Ok(out.flush()?)
}

fn run_file(file: &str, args: &TestArgs) -> Result<Vec<Verdict>, Failure> {
    let hint = "to try a rule on a log file instead: vigil rules test RULE --events FILE";
    let unusable = |message: String| Failure::new(Exit::Usage, message).hint(hint);
    let text = std::fs::read_to_string(file).map_err(|error| unusable(format!("cannot read {file}: {error}")))?;
    let (root, mut faults) = vigil_yaml::read_with_aliases(&text);
    refuse_faults(file, &faults)?;
    let root = root.ok_or_else(|| unusable(format!("{file} is empty")))?;
    let mut options = Options::of(&root, "a test file", &mut faults);
    let patterns = options.texts("rule_files");
    let rules = rules_of(Path::new(file), patterns.iter().map(|(_, pattern)| *pattern))?;
    let settings = TestSettings::read(&mut options);
    let cases = read_each(&mut options, "tests", |case| Some(read_case(case, &settings, &rules)));
    if cases.is_empty() {
        return Err(unusable(format!("{file} has no `tests`")));
    }
    options.finish();
    refuse_faults(file, &faults)?;

    let verdict = |case: Case| {
        let mut mismatches = case.metrics.run(&settings, &rules.groups);
        mismatches.extend(case.events.run(&rules.rules, args)?);
        Ok(Verdict {
            file: file.to_owned(),
            name: case.name,
            failures: mismatches.iter().map(Mismatch::to_string).collect(),
        })
    };
    cases.into_iter().map(verdict).collect()
}

fn read_case(options: &mut Options<'_, '_>, settings: &TestSettings, rules: &ReadRules) -> Case {
    let line = options.at().line;
    let name = options.text("name").map_or_else(|| format!("line {line}"), |(_, name)| name.to_owned());
    Case { name, metrics: TestCase::read(options, settings), events: EventCase::read(options, &rules.rules) }
}

fn refuse_faults(file: &str, faults: &[Fault]) -> Result<(), Failure> {
    let lines: Vec<String> = faults.iter().map(|fault| format!("{file}:{fault}")).collect();
    if lines.is_empty() { Ok(()) } else { Err(Failure::new(Exit::Usage, lines.join("\n"))) }
}

/// Reads the rule files, whose patterns are relative to the test file.
fn rules_of<'p>(file: &Path, patterns: impl Iterator<Item = &'p str>) -> Result<ReadRules, Failure> {
    let directory = PathBuf::from(glob::Pattern::escape(&file.with_file_name("").to_string_lossy()));
    let mut texts = Vec::new();
    for pattern in patterns {
        let found = glob::glob(&directory.join(pattern).to_string_lossy()).into_iter().flatten().flatten();
        let paths: Vec<PathBuf> = found.collect();
        if paths.is_empty() {
            return Err(Failure::new(Exit::Usage, format!("{}: no rule file matches `{pattern}`", file.display())));
        }
        texts.extend(load::of_paths(&paths)?);
    }
    let rules = read_rules(texts.iter().map(|text| (text.name.as_str(), text.text.as_str())));
    load::accept(&rules.refused)?;
    Ok(rules)
}
