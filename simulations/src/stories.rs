//! Runs the stories in `simulations/scripts`, and compares or updates their recorded output.

use std::path::{Path, PathBuf};

use crate::error::SimError;
use crate::{print_line, script};

/// Returns the directory of the stories.
pub fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("scripts")
}

/// Runs the named stories, or all. With `bless`, writes the actual output into the files; otherwise a difference is a
/// failure.
pub fn run_all(names: &[String], bless: bool) -> Result<bool, SimError> {
    let mut passed = true;
    for path in files()? {
        let name = path.file_stem().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
        if names.is_empty() || names.contains(&name) {
            passed &= run(&name, &path, bless)?;
        }
    }
    Ok(passed)
}

/// Returns the files of all stories, sorted by name.
pub fn files() -> Result<Vec<PathBuf>, SimError> {
    let entries = std::fs::read_dir(folder()).map_err(|error| SimError::file(&folder(), error))?;
    let paths = entries.filter_map(|entry| entry.ok().map(|entry| entry.path()));
    let mut files: Vec<PathBuf> = paths.filter(|path| path.extension().is_some_and(|end| end == "txt")).collect();
    files.sort();
    Ok(files)
}

fn run(name: &str, path: &Path, bless: bool) -> Result<bool, SimError> {
    let text = std::fs::read_to_string(path).map_err(|error| SimError::file(path, error))?;
    match script::play(&text) {
        Ok(played) if played == text => {
            print_line(&format!("{name}: as written"));
            Ok(true)
        }
        Ok(played) if bless => {
            std::fs::write(path, played).map_err(|error| SimError::file(path, error))?;
            print_line(&format!("{name}: rewritten"));
            Ok(true)
        }
        Ok(played) => {
            print_line(&format!(
                "{name}: the output has changed; `cargo xtask sim stories --bless` rewrites it\n{played}"
            ));
            Ok(false)
        }
        Err(why) => {
            print_line(&format!("{name}: {why}"));
            Ok(false)
        }
    }
}
