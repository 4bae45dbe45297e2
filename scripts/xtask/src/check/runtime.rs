//! Checks that the runtime's groups of modules import each other in one direction, and that they wait in one way.

use std::collections::BTreeSet;

use crate::source::{Line, lines, use_paths, words};
use crate::tracked::TextFile;

const SOURCES: &str = "node/runtime/src/";
/// A group may import only from those before it.
const GROUPS: [&str; 12] =
    ["base", "crdt", "gossip", "index", "node", "alerts", "export", "ingest", "erasure", "engine", "api", "startup"];

/// What may sleep and read the system's clock. The watchdog must work when nothing else does.
const OWNERS_OF_TIME: [&str; 3] = ["base/clock/", "base/wait.rs", "startup/shutdown_watchdog.rs"];

/// Complains about a line of the runtime that sleeps, or that bypasses the node's clock. `used` has its imports.
pub(super) fn own_timer(path: &str, line: &Line, used: &[&str]) -> Option<String> {
    let file = path.strip_prefix(SOURCES)?;
    if OWNERS_OF_TIME.iter().any(|owner| file.starts_with(owner)) {
        return None;
    }
    let names = |name: &str| line.code.contains(name) || used.iter().any(|path| path.contains(name));
    let sleeps = words(&line.code).any(|word| matches!(word, "sleep" | "sleep_until" | "park_timeout"));
    if sleeps || names("time::interval") {
        return Some("a sleep; use a worker, or `base::wait` within one operation".to_owned());
    }
    names("SystemTime::now").then(|| "the system's clock; use `base::clock`".to_owned())
}

/// Returns a message for each import from a later group.
pub(super) fn findings(files: &[TextFile]) -> Vec<String> {
    files.iter().flat_map(in_file).collect()
}

fn in_file(file: &TextFile) -> Vec<String> {
    let Some(module) = file.path.strip_prefix(SOURCES).and_then(|path| path.strip_suffix(".rs")) else {
        return Vec::new();
    };
    if module == "lib" {
        return Vec::new();
    }
    let module: Vec<&str> = module.trim_end_matches("/mod").split('/').collect();
    let group = module[0];
    let Some(rank) = GROUPS.iter().position(|known| *known == group) else {
        return vec![format!("{}: move it into one of the groups {}", file.path, GROUPS.join(", "))];
    };
    let mut findings = Vec::new();
    for (n, imported) in names_from_root(&lines(&file.text), module.len()) {
        if !GROUPS[..=rank].contains(&imported.as_str()) {
            let place = format!("{}:{}", file.path, n + 1);
            findings.push(format!(
                "{place}: `{group}` may not import `{imported}`; move what both need to an earlier group"
            ));
        }
    }
    findings
}

/// Returns the first name of every path that starts at the root of the crate, with the number of its line.
fn names_from_root(lines: &[Line], depth: usize) -> BTreeSet<(usize, String)> {
    let roots = ["crate::".to_owned(), "super::".repeat(depth)];
    let code = lines.iter().map(|line| line.code.clone()).enumerate();
    let mut names = BTreeSet::new();
    for (n, text) in code.chain(use_paths(lines)) {
        for root in &roots {
            let paths = text.split(root).skip(1).filter(|path| path.starts_with(char::is_alphabetic));
            // Within a module of tests, as many `super`s end one level below the root.
            let is_from_root = |name: &&str| root == "crate::" || GROUPS.contains(name);
            names.extend(
                paths.filter_map(|path| words(path).next()).filter(is_from_root).map(|name| (n, name.to_owned())),
            );
        }
    }
    names
}

#[cfg(test)]
mod tests {
    use super::*;

    fn count(path: &str, text: &str) -> usize {
        in_file(&TextFile { path: format!("{SOURCES}{path}"), text: text.to_owned() }).len()
    }

    #[test]
    fn earlier_groups_and_the_own_one_may_be_imported() {
        assert_eq!(count("index/search/mod.rs", "use crate::{base::os, index::remote};\nuse super::series;"), 0);
        assert_eq!(count("base/shared.rs", "/// See [`crate::engine`].\nuse super::os;"), 0);
    }

    #[test]
    fn a_later_group_is_refused_however_it_is_named() {
        for text in [
            "use crate::alerts::Rules;",
            "use crate::{\n    base::os,\n    alerts::Rules,\n};",
            "use super::super::alerts::Rules;",
            "fn rules() { crate::alerts::rules() }",
            "use crate::ReadRules;",
        ] {
            assert_eq!(count("index/search/mod.rs", text), 1, "{text}");
        }
    }

    #[test]
    fn only_the_owners_of_time_may_sleep() {
        let is_refused =
            |file: &str, text: &str| own_timer(&format!("{SOURCES}{file}"), &lines(text)[0], &[]).is_some();
        for text in [
            "std::thread::sleep(PAUSE);",
            "use tokio::time::{sleep as rest};",
            "time::interval(PAUSE)",
            "SystemTime::now()",
        ] {
            assert!(is_refused("crdt/pruning.rs", text), "{text}");
            assert!(!is_refused("base/clock/mod.rs", text), "{text}");
        }
        assert!(!is_refused("crdt/pruning.rs", "let interval = 1; // no sleep"));
    }

    #[test]
    fn a_module_outside_the_groups_is_refused() {
        assert_eq!(count("stray.rs", ""), 1);
    }
}
