//! Checks that the runtime's groups of modules import each other in one direction.

use std::collections::BTreeSet;

use crate::source::{Line, lines, use_paths, words};
use crate::tracked::TextFile;

const SOURCES: &str = "node/runtime/src/";
/// A group may import only from those before it.
const GROUPS: [&str; 12] =
    ["base", "crdt", "gossip", "index", "node", "alerts", "export", "ingest", "erasure", "engine", "api", "startup"];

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
    fn a_module_outside_the_groups_is_refused() {
        assert_eq!(count("stray.rs", ""), 1);
    }
}
