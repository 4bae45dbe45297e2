//! Checks that the repository has no files that tools, editors or crashes leave behind.

use std::fs;
use std::path::Path;

/// The endings of such files: coverage and profiles, merges and patches, editors, interpreters, and redirected output.
const ENDINGS: [&str; 15] = [
    ".profraw",
    ".profdata",
    ".gcda",
    "perf.data",
    ".orig",
    ".rej",
    ".bak",
    ".swp",
    "~",
    ".DS_Store",
    ".tmp",
    ".pyc",
    ".pending-snap",
    "nohup.out",
    ".stackdump",
];

/// The files that mean something by being there.
const MARKERS: [&str; 3] = ["py.typed", "__init__.py", ".gitkeep"];

/// Returns a finding for each leftover among these paths. A path whose file is deleted does not count.
pub(super) fn findings(paths: &[String]) -> Vec<String> {
    let is_found = |path: &&String| fs::symlink_metadata(path).is_ok_and(|file| is_leftover(path, file.len()));
    let leftovers = paths.iter().filter(is_found);
    leftovers.map(|path| format!("{path}: an empty file, or one that a tool has left behind; delete it")).collect()
}

fn is_leftover(path: &str, size: u64) -> bool {
    let name = Path::new(path).file_name().unwrap_or_default().to_string_lossy();
    let is_core_dump = name == "core" || name.strip_prefix("core.").is_some_and(|pid| pid.parse::<u32>().is_ok());
    let is_empty = size == 0 && !MARKERS.contains(&name.as_ref());
    is_core_dump || is_empty || ENDINGS.iter().any(|ending| name.ends_with(ending))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn leftovers_are_known_by_their_names_or_by_being_empty() {
        for path in ["default.profraw", "api/src/lib.rs.orig", "docs/README.md~", "node/core.4711", "perf.data"] {
            assert!(is_leftover(path, 1), "{path}");
        }
        assert!(is_leftover("2", 0));
        assert!(!is_leftover("node/runtime/src/engine/core.rs", 1));
        assert!(!is_leftover("sdk/python/src/vigil/py.typed", 0));
    }
}
