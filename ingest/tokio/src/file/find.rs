//! Finds the files that currently match a source's globs.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::DirEntryExt;
use std::path::{Path, PathBuf};

use glob::MatchOptions;

use super::mark::{FileId, written};
use crate::error::SourceError;
use crate::limits::FILES_KNOWN_MAX;

/// A file found by a scan.
pub(super) struct FoundFile {
    /// The first of its paths.
    pub(super) path: String,
    /// Current size in bytes.
    pub(super) size: u64,
    /// Modification time in nanoseconds since 1970.
    pub(super) written: i64,
    /// The log that it was rotated from, judging by its name.
    pub(super) log: Option<String>,
    /// No glob matches it, so only the part that rotation left unread is read.
    pub(super) outside: bool,
}

/// What a source's globs match.
pub(super) struct Matches {
    /// The files by id, so that one with several names is read once.
    pub(super) found: BTreeMap<FileId, FoundFile>,
    /// The errors for inaccessible paths.
    pub(super) problems: Vec<String>,
    /// For each other glob without a file, why it has none.
    pub(super) unmatched: Vec<String>,
}

pub(super) fn files(globs: &[String]) -> Matches {
    let mut unmatched = Vec::new();
    let mut found = BTreeMap::new();
    let mut problems = Vec::new();
    for pattern in globs {
        let paths = glob::glob_with(pattern, options()).expect("the globs were checked before");
        let mut has_file = false;
        let earlier_problems = problems.len();
        for path in paths {
            match path {
                Ok(path) => {
                    has_file = has_file || path.is_file();
                    add(&path, &mut found, &mut problems);
                }
                Err(error) => problems.push(error.to_string()),
            }
        }
        if !has_file && problems.len() == earlier_problems {
            unmatched.push(why_no_file(pattern));
        }
    }
    Matches { found, problems, unmatched }
}

fn why_no_file(pattern: &str) -> String {
    match fs::metadata(pattern) {
        Ok(metadata) if metadata.is_dir() => {
            format!("{pattern} is a directory (write {}/* for its files)", pattern.trim_end_matches('/'))
        }
        Ok(_) => format!("{pattern} is not a regular file"),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => format!("{pattern} matches no file"),
        Err(error) => format!("{pattern}: {error}"),
    }
}

/// Returns the files in a directory that are wanted by name or inode. The others, which may be very many, are not
/// inspected.
pub(super) fn within(directory: &str, is_wanted: impl Fn(&str, u64) -> bool) -> BTreeMap<FileId, FoundFile> {
    let mut found = BTreeMap::new();
    let mut problems = Vec::new();
    // Ignore errors: no glob asked for these files.
    for entry in fs::read_dir(directory).into_iter().flatten().flatten() {
        if entry.file_name().to_str().is_some_and(|name| is_wanted(name, entry.ino())) {
            add(&entry.path(), &mut found, &mut problems);
        }
    }
    found
}

/// Returns the directories in which a new entry may lead to a new match.
pub(super) fn directories(pattern: &str) -> Vec<PathBuf> {
    let mut directories = Vec::new();
    for parent in Path::new(pattern).ancestors().skip(1) {
        if Path::new(".").join(parent).is_dir() {
            directories.push(parent.to_owned());
            break;
        }
        let matches = glob::glob_with(&parent.to_string_lossy(), options()).into_iter().flatten().flatten();
        directories.extend(matches.filter(|path| path.is_dir()));
    }
    directories
}

/// Returns whether any of the globs matches the path.
pub(super) fn names(globs: &[String], path: &str) -> bool {
    let mut patterns = globs.iter().filter_map(|glob| glob::Pattern::new(glob).ok());
    patterns.any(|pattern| pattern.matches_with(path, options()))
}

/// Validates a glob.
pub(super) fn check(pattern: &str) -> Result<(), SourceError> {
    glob::Pattern::new(pattern).map(drop).map_err(|source| SourceError::Glob { pattern: pattern.to_owned(), source })
}

fn options() -> MatchOptions {
    // As in a shell, `*` does not match a leading dot: editors and rotation use such files while they write.
    MatchOptions { case_sensitive: true, require_literal_separator: true, require_literal_leading_dot: true }
}

fn add(path: &Path, found: &mut BTreeMap<FileId, FoundFile>, problems: &mut Vec<String>) {
    let Some(name) = path.to_str() else { return problems.push(format!("{}: its name is not utf-8", path.display())) };
    match fs::metadata(path) {
        Ok(metadata) if !metadata.is_file() => {}
        Ok(_) if found.len() >= FILES_KNOWN_MAX => {
            problems.push(format!("more than {FILES_KNOWN_MAX} files are found; `{name}` is not read"));
        }
        Ok(metadata) => {
            let size = metadata.len();
            let written = written(&metadata);
            let entry = found.entry(FileId::of(&metadata));
            entry.or_insert_with(|| FoundFile { path: name.to_owned(), size, written, log: None, outside: false });
        }
        // The file disappeared after it was listed.
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
        Err(error) => problems.push(format!("{name}: {error}")),
    }
}
