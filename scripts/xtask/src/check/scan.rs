//! Scans the sources for banned constructs.
//!
//! The rules are textual, so they only see what is written. A clock behind a third-party type, or iteration over a map
//! marked `lookup only`, is left to clippy and reviewers.

use std::path::Path;

use super::modules::{Compiled, Modules};
use super::{pure, runtime, test_rules};
use crate::source::{Line, lines, test_lines, use_paths, words};
use crate::tracked::TextFile;
use crate::workspace::Workspace;

/// The marker that allows a line that looks like a home directory path.
const SAMPLE: &str = "sample data";
/// Folders of recorded input, which may contain anything.
const RECORDED: [&str; 3] = ["fixtures/", "testdata/", "golden/"];

/// Home directory prefixes, the superuser's first. They are split in two so that this file passes the scan.
const HOMES: [&str; 3] = [concat!("/ro", "ot/"), concat!("/ho", "me/"), concat!("/Us", "ers/")];
/// It is the same on every host, and the sensor watches it.
const KEYS_OF_SUPERUSER: &str = concat!("/ro", "ot/.ssh");
const HOME_FOUND: &str = "a path in a home directory; make it relative, or mark it `sample data`";

/// Returns all findings, as `path:line: what`.
pub(super) fn findings(files: &[TextFile], modules: &Modules, workspace: &Workspace) -> Vec<String> {
    let pure_folders: Vec<String> = workspace
        .members
        .iter()
        .filter(|member| member.is_pure())
        .map(|member| format!("{}/src/", member.folder))
        .collect();
    let mut findings = Vec::new();
    for file in files {
        findings.extend(test_rules::findings(file));
        if file.path.ends_with(".rs") {
            let pure = pure_folders.iter().any(|folder| file.path.starts_with(folder));
            findings.extend(in_rust(file, pure, is_for_tests(&file.path, modules)));
        } else {
            findings.extend(stray_homes(file, |_| false));
        }
    }
    findings
}

/// Findings in one Rust file.
fn in_rust(file: &TextFile, pure: bool, whole_file_tests: bool) -> Vec<String> {
    let lines = lines(&file.text);
    let tests = test_lines(&lines);
    let in_tests = |n: usize| whole_file_tests || tests[n];
    let uses = use_paths(&lines);
    let mut findings = stray_homes(file, in_tests);
    for n in 0..lines.len() {
        let mut complaints: Vec<String> = unfinished(&lines[n]).into_iter().collect();
        let used: Vec<&str> = uses.iter().filter(|(at, _)| *at == n).map(|(_, path)| path.as_str()).collect();
        if !in_tests(n) {
            complaints.extend(boundless(&lines[n]));
            complaints.extend(runtime::own_timer(&file.path, &lines[n], &used));
        }
        if pure && !in_tests(n) {
            complaints.extend(pure::complaints(&lines, n, &used));
        }
        findings.extend(complaints.into_iter().map(|what| format!("{}:{}: {what}", file.path, n + 1)));
    }
    findings
}

fn unfinished(line: &Line) -> Option<String> {
    let code = line.code.as_str();
    let is_ignored_somewhere = code.contains("#[cfg_attr(") && words(code).any(|word| word == "ignore");
    if code.contains("#[ignore") || is_ignored_somewhere {
        return Some("an ignored test; make it run, or delete it".to_owned());
    }
    let name = ["todo!", "unimplemented!"].into_iter().find(|name| code.contains(name))?;
    Some(format!("{name} in the codebase; finish it, or return an error that says so"))
}

fn boundless(line: &Line) -> Option<String> {
    let named = words(&line.code).any(|word| matches!(word, "unbounded" | "unbounded_channel"));
    // tokio's constructor of this name takes a capacity; that of std takes no argument.
    let std_channel =
        ["mpsc::channel()", "mpsc::channel::<"].iter().any(|call| line.code.contains(call)) && line.code.contains("()");
    (named || std_channel).then(|| {
        "an unbounded channel; give it a maximum from the crate's limits and refuse when it is full".to_owned()
    })
}

/// Finds home directory paths. Tests may use made-up users, but never the superuser's home.
fn stray_homes(file: &TextFile, invented: impl Fn(usize) -> bool) -> Vec<String> {
    if RECORDED.iter().any(|folder| file.path.contains(folder)) {
        return Vec::new();
    }
    let lines: Vec<&str> = file.text.lines().collect();
    let named = |n: usize| names_one_of(lines[n], if invented(n) { &HOMES[..1] } else { &HOMES });
    let stray = (0..lines.len()).filter(|n| named(*n) && !is_sample(&lines, *n));
    stray.map(|n| format!("{}:{}: {HOME_FOUND}", file.path, n + 1)).collect()
}

fn is_sample(lines: &[&str], n: usize) -> bool {
    lines[n.saturating_sub(1)..=n].iter().any(|line| line.contains(SAMPLE))
}

/// Whether the line contains a path inside a home directory that is not the end of a longer path or address.
fn names_one_of(line: &str, homes: &[&str]) -> bool {
    homes.iter().flat_map(|home| line.match_indices(home)).any(|(at, home)| {
        let before = line[..at].chars().next_back();
        let after = line[at + home.len()..].chars().next();
        let starts_here = !before.is_some_and(|c| c.is_alphanumeric() || "}./_-~".contains(c));
        let is_standard = line[at..].starts_with(KEYS_OF_SUPERUSER);
        starts_here && !is_standard && after.is_some_and(|c| c.is_alphanumeric() || ".*_".contains(c))
    })
}

fn is_for_tests(path: &str, modules: &Modules) -> bool {
    let is_in_test_folder = path.contains("/tests/") || path.contains("/benches/");
    is_in_test_folder || modules.get(Path::new(path)) == Some(&Compiled::ForTests)
}

#[cfg(test)]
#[path = "scan_tests.rs"]
mod tests;
