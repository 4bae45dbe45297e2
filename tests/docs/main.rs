//! Tests that the code blocks of the README and the manual work when pasted.
//!
//! Shell blocks are run, page by page, against real nodes. YAML is checked by `vigil config check` or `vigil rules lint`, and
//! Python is compiled. Queries are run by the tests of their languages. The output in `console` blocks is compared. The
//! settings of other programs are checked only if a scene runs them.
//!
//! `VIGIL_DOCS_PAGES="a.md b.md"` checks only these pages.

mod names;
mod output;
mod pages;
mod requests;
mod sandbox;
mod served;
mod shell;
mod verdicts;
mod yaml;

use std::process::Command;
use std::sync::Mutex;

use pages::{Kind, Page};

/// Number of pages checked concurrently. Most of the time is spent waiting.
const AT_ONCE: usize = 4;

/// Checks every page with blocks of this kind, and fails with all problems found.
fn check(kind: Kind, complaints_of: impl Fn(&Page) -> Vec<String> + Sync) {
    let mut pages = pages::all();
    assert!(!pages.is_empty());
    pages.retain(|page| page.blocks_of(kind).next().is_some());
    let left = Mutex::new(pages.iter());
    let complaints = Mutex::new(Vec::new());
    let next = || left.lock().expect("the lock is not poisoned").next();
    let work = || {
        while let Some(page) = next() {
            let found = complaints_of(page);
            complaints.lock().expect("the lock is not poisoned").extend(found);
        }
    };
    std::thread::scope(|scope| (0..AT_ONCE).for_each(|_| drop(scope.spawn(work))));
    let complaints = complaints.into_inner().expect("the lock is not poisoned");
    assert!(complaints.is_empty(), "\n{}", complaints.join("\n\n"));
}

#[test]
fn shell_blocks_run() {
    check(Kind::Shell, shell::run);
}

#[test]
fn settings_and_rules_are_valid() {
    check(Kind::Yaml, yaml::check);
}

#[test]
fn python_blocks_compile() {
    check(Kind::Python, |page| {
        let wrong = page.blocks_of(Kind::Python).filter_map(|block| {
            let compile = ["-c", "import ast, sys; ast.parse(sys.argv[1])", &block.text];
            // Skip the check if Python is not installed.
            let output = Command::new("python3").args(compile).output().ok()?;
            let why = String::from_utf8_lossy(&output.stderr);
            (!output.status.success()).then(|| format!("{}:{}: {why}", page.name, block.line))
        });
        wrong.collect()
    });
}
