//! Finds the files that currently match a source's globs.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File, Metadata};
use std::io;
use std::os::unix::fs::DirEntryExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use glob::{MatchOptions, Pattern};
use vigil_ingest::{Confinement, Spec};

use super::mark::{FileId, written};
use super::names;
use crate::error::SourceError;
use crate::limits::FILES_KNOWN_MAX;
use crate::open_confined;

/// Files by id, so that one with several names is read once.
pub(super) type Files = BTreeMap<FileId, FoundFile>;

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
    /// Set if it has lost its name since it was opened.
    pub(super) caught: Option<Arc<File>>,
}

impl FoundFile {
    pub(super) fn new(path: &str, metadata: &Metadata) -> FoundFile {
        let size = metadata.len();
        FoundFile { path: path.to_owned(), size, written: written(metadata), log: None, outside: false, caught: None }
    }

    pub(super) fn open_at(path: &str, confinement: Option<&Confinement>) -> io::Result<File> {
        match confinement {
            Some(confinement) => open_confined(Path::new(path), confinement),
            // Opening a named pipe would block.
            None if !fs::metadata(path)?.is_file() => Err(io::Error::other("it is not a regular file")),
            None => File::open(path),
        }
    }
}

/// What a source's globs match.
pub(super) struct Matches {
    pub(super) found: Files,
    /// The errors for inaccessible paths.
    pub(super) problems: Vec<String>,
    /// For each other glob without a file, why it has none.
    pub(super) unmatched: Vec<String>,
}

/// The `paths` and `exclude` of a source.
pub(super) struct Globs {
    paths: Vec<Pattern>,
    exclude: Vec<Pattern>,
    /// The patterns of the directories above the files.
    parents: Vec<Pattern>,
}

impl Globs {
    pub(super) fn of(spec: &Spec) -> Result<Globs, SourceError> {
        let parse = |pattern: &String| {
            Pattern::new(pattern).map_err(|source| SourceError::Glob { pattern: pattern.clone(), source })
        };
        let parents = spec.paths.iter().flat_map(|pattern| Path::new(pattern).ancestors().skip(1));
        Ok(Globs {
            paths: spec.paths.iter().map(parse).collect::<Result<_, _>>()?,
            exclude: spec.exclude.iter().map(parse).collect::<Result<_, _>>()?,
            // A part that is no pattern by itself matches no directory.
            parents: parents.filter_map(|parent| Pattern::new(parent.to_str()?).ok()).collect(),
        })
    }

    /// Returns the form in which they are saved, to notice a change.
    pub(super) fn texts(&self) -> Vec<String> {
        let excluded = self.exclude.iter().map(|pattern| format!("!{pattern}"));
        self.paths.iter().map(Pattern::to_string).chain(excluded).collect()
    }

    pub(super) fn match_file(&self, path: &str) -> bool {
        self.paths.iter().any(|pattern| pattern.matches_with(path, options())) && !self.excludes(path)
    }

    pub(super) fn may_match_below(&self, directory: &str) -> bool {
        self.parents.iter().any(|pattern| pattern.matches_with(directory, options()))
    }

    /// A pattern without a slash applies to the name alone.
    fn excludes(&self, path: &str) -> bool {
        self.exclude.iter().any(|pattern| {
            let subject = if pattern.as_str().contains('/') { path } else { names::file_name(path) };
            pattern.matches_with(subject, options())
        })
    }

    pub(super) fn files(&self) -> Matches {
        let mut unmatched = Vec::new();
        let mut found = BTreeMap::new();
        let mut problems = Vec::new();
        for pattern in self.paths.iter().map(Pattern::as_str) {
            let paths = glob::glob_with(pattern, options()).expect("the globs were checked before");
            let mut has_file = false;
            let earlier_problems = problems.len();
            for path in paths {
                match path {
                    Ok(path) => {
                        has_file = has_file || path.is_file();
                        if !self.excludes(&path.to_string_lossy()) {
                            add(&path, &mut found, &mut problems);
                        }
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

    /// Returns the directories in which a new entry may lead to a new match.
    pub(super) fn directories(&self) -> BTreeSet<PathBuf> {
        self.paths.iter().flat_map(|pattern| directories(pattern.as_str())).collect()
    }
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
pub(super) fn within(directory: &str, is_wanted: impl Fn(&str, u64) -> bool) -> Files {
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

fn directories(pattern: &str) -> Vec<PathBuf> {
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

fn options() -> MatchOptions {
    // As in a shell, `*` does not match a leading dot: editors and rotation use such files while they write.
    MatchOptions { case_sensitive: true, require_literal_separator: true, require_literal_leading_dot: true }
}

fn add(path: &Path, found: &mut Files, problems: &mut Vec<String>) {
    let Some(name) = path.to_str() else { return problems.push(format!("{}: its name is not utf-8", path.display())) };
    match fs::metadata(path) {
        Ok(metadata) if !metadata.is_file() => {}
        Ok(_) if found.len() >= FILES_KNOWN_MAX => {
            problems.push(format!("more than {FILES_KNOWN_MAX} files are found; `{name}` is not read"));
        }
        Ok(metadata) => {
            found.entry(FileId::of(&metadata)).or_insert_with(|| FoundFile::new(name, &metadata));
        }
        // The file disappeared after it was listed.
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
        Err(error) => problems.push(format!("{name}: {error}")),
    }
}
