//! Benchmarks rule matching: every event against all rules, on one thread.

use std::path::{Path, PathBuf};

use serde_json::{Value as Json, json};
use vigil_client::Failure;
use vigil_detect::{EachRule, Rule, RuleReader, RuleSet, Scratch};
use vigil_model::{Record, Records};
use vigil_runtime::cpu_of_this_thread;

use super::{failed, samples};

/// Number of rules to generate if no folder is given.
const MADE_RULES: u64 = 2_000;
/// Bytes of events to generate if no file is given.
const MADE_BYTES: usize = 16 << 20;
/// Number of sample events used to tune the rule set.
const TUNED_BY: usize = 5_000;
/// One in this many events is also matched against each rule individually.
const COMPARED_EACH: usize = 50;

/// Runs the benchmark on a folder of rules and an NDJSON file, generating whichever is not given.
pub(super) fn figures(rules: Option<&Path>, events: Option<&Path>) -> Result<Json, Failure> {
    let (rules, refused) = read_rules(rules)?;
    let bytes = match events {
        Some(file) => {
            std::fs::read(file).map_err(|error| failed(format!("cannot read {}: {error}", file.display())))?
        }
        None => samples::body(samples::windows, MADE_BYTES),
    };
    let blocks = super::blocks_of(&bytes);
    let records: Vec<Record<'_>> = blocks.iter().flat_map(Records::iter).flatten().collect();
    let before = cpu_of_this_thread();
    let guessed = RuleSet::new(rules.clone());
    let set = guessed.tuned(records.iter().copied().step_by((records.len() / TUNED_BY).max(1)));
    let ready = cpu_of_this_thread() - before;
    let (found, cpu) = matched(&set, &records);
    Ok(json!({
        "rules": rules.len(),
        "refused": refused,
        "ready_cpu_s": ready.as_secs_f64(),
        "events": records.len(),
        "bytes_per_event": bytes.len() / records.len().max(1),
        "found": found,
        "events_per_cpu_s": (records.len() as f64 / cpu) as u64,
        "verdicts_that_differ": differing(&rules, &set, &records),
    }))
}

fn matched(set: &RuleSet, records: &[Record<'_>]) -> (usize, f64) {
    let mut scratch = Scratch::default();
    let before = cpu_of_this_thread();
    let found = records.iter().map(|record| set.matches(record, &mut scratch).len()).sum();
    (found, (cpu_of_this_thread() - before).as_secs_f64())
}

/// Counts the sampled events for which the rule index and rule-by-rule matching disagree. Anything but 0 is a bug in
/// Vigil.
fn differing(rules: &[Rule], set: &RuleSet, records: &[Record<'_>]) -> usize {
    let each = EachRule::new(rules);
    let mut scratch = Scratch::default();
    let some = records.iter().step_by(COMPARED_EACH);
    some.filter(|record| each.matches(record) != set.matches(record, &mut scratch)).count()
}

/// Returns the rules and the number of rejected ones.
fn read_rules(folder: Option<&Path>) -> Result<(Vec<Rule>, usize), Failure> {
    let mut reader = RuleReader::default();
    match folder {
        None => (0..MADE_RULES).for_each(|n| reader.read("made", &samples::rule(n))),
        Some(folder) => {
            for file in
                rule_files(folder).map_err(|error| failed(format!("cannot read {}: {error}", folder.display())))?
            {
                let text = std::fs::read_to_string(&file);
                let text = text.map_err(|error| failed(format!("cannot read {}: {error}", file.display())))?;
                reader.read(&file.display().to_string(), &text);
            }
        }
    }
    let (rules, refused) = reader.finish();
    Ok((rules, refused.len()))
}

/// Lists all `.yml` and `.yaml` files in a folder, recursively.
fn rule_files(folder: &Path) -> std::io::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    let mut folders = vec![folder.to_owned()];
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(folder)? {
            let (path, kind) = entry.and_then(|entry| Ok((entry.path(), entry.file_type()?)))?;
            if kind.is_dir() {
                folders.push(path);
            } else if path.extension().is_some_and(|extension| extension == "yml" || extension == "yaml") {
                files.push(path);
            }
        }
    }
    files.sort();
    Ok(files)
}
