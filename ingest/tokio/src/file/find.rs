//! Finds the files that currently match a source's globs.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::fs::{self, File, Metadata};
use std::io::{self, ErrorKind};
use std::os::unix::fs::DirEntryExt;
use std::path::{Path, PathBuf};

use glob::{MatchOptions, Pattern};
use vigil_ingest::{Confinement, Spec};

use super::mark::{FileId, written};
use super::names;
use crate::error::SourceError;
use crate::limits::FILES_KNOWN_MAX;
use crate::open_confined;

/// As in a shell, `*` does not match a leading dot: editors and rotation use such files while they write.
const OPTIONS: MatchOptions =
    MatchOptions { case_sensitive: true, require_literal_separator: true, require_literal_leading_dot: true };

/// Maximum number of directories in which a missing file is looked for.
const NEAR_MAX: usize = 128;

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
    /// Otherwise it was caught, and has lost its name since.
    pub(super) has_name: bool,
}

impl FoundFile {
    pub(super) fn new(path: &str, metadata: &Metadata) -> FoundFile {
        let size = metadata.len();
        FoundFile { path: path.to_owned(), size, written: written(metadata), log: None, outside: false, has_name: true }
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
#[derive(Default)]
pub(super) struct Matches {
    pub(super) found: Files,
    /// Directories that hold nothing but found files.
    pub(super) exhausted: BTreeSet<PathBuf>,
    /// The errors for inaccessible paths.
    pub(super) problems: Vec<String>,
    /// For each other glob without a file, why it has none.
    pub(super) unmatched: Vec<String>,
}

/// A pattern of paths. Like the paths that it finds, it has no `./` and no double slash.
struct Glob {
    /// As it is in the settings.
    text: String,
    whole: Pattern,
    /// One for each component.
    parts: Vec<Pattern>,
}

impl Glob {
    fn of(text: &str) -> Result<Glob, SourceError> {
        let parse = |path: &OsStr| {
            Pattern::new(&path.to_string_lossy())
                .map_err(|source| SourceError::Glob { pattern: text.to_owned(), source })
        };
        // With a slash at its end, it matches no file.
        let end = text.ends_with('/').then_some(OsStr::new(""));
        let parts = Path::new(text).iter().filter(|part| *part != ".").chain(end);
        let whole = parse(parts.clone().collect::<PathBuf>().as_os_str())?;
        Ok(Glob { text: text.to_owned(), whole, parts: parts.map(parse).collect::<Result<_, _>>()? })
    }
}

/// The `paths` and `exclude` of a source.
pub(super) struct Globs {
    paths: Vec<Glob>,
    exclude: Vec<Glob>,
    /// The patterns of the directories above the files.
    parents: Vec<Pattern>,
}

impl Globs {
    pub(super) fn of(spec: &Spec) -> Result<Globs, SourceError> {
        Globs::new(spec.paths.iter().map(String::as_str), spec.exclude.iter().map(String::as_str))
    }

    /// The reverse of [`Globs::texts`].
    pub(super) fn of_texts(texts: &[String]) -> Result<Globs, SourceError> {
        let texts = texts.iter().map(String::as_str);
        Globs::new(texts.clone().filter(|text| !text.starts_with('!')), texts.filter_map(|text| text.strip_prefix('!')))
    }

    fn new<'t>(
        paths: impl Iterator<Item = &'t str>,
        exclude: impl Iterator<Item = &'t str>,
    ) -> Result<Globs, SourceError> {
        let paths: Vec<Glob> = paths.map(Glob::of).collect::<Result<_, _>>()?;
        let parents = paths.iter().flat_map(|glob| Path::new(glob.whole.as_str()).ancestors().skip(1));
        let parents = parents.filter_map(|parent| Pattern::new(parent.to_str()?).ok()).collect();
        Ok(Globs { paths, exclude: exclude.map(Glob::of).collect::<Result<_, _>>()?, parents })
    }

    /// Returns the form in which they are saved, to notice a change.
    pub(super) fn texts(&self) -> Vec<String> {
        let excluded = self.exclude.iter().map(|glob| format!("!{}", glob.text));
        self.paths.iter().map(|glob| glob.text.clone()).chain(excluded).collect()
    }

    pub(super) fn match_file(&self, path: &str) -> bool {
        self.paths.iter().any(|glob| glob.whole.matches_with(path, OPTIONS)) && !self.excludes(path)
    }

    pub(super) fn may_match_below(&self, directory: &str) -> bool {
        self.parents.iter().any(|pattern| pattern.matches_with(directory, OPTIONS))
    }

    /// A pattern without a slash applies to the name alone.
    fn excludes(&self, path: &str) -> bool {
        self.exclude.iter().any(|glob| {
            let subject = if glob.text.contains('/') { path } else { names::file_name(path) };
            glob.whole.matches_with(subject, OPTIONS)
        })
    }

    /// Finds the files. `watch` gets each directory in which a new entry may lead to a match, before it is listed.
    pub(super) fn files(&self, watch: &mut dyn FnMut(&Path)) -> Matches {
        let mut walk =
            Walk { globs: self, watch, matches: Matches::default(), has_file: false, visited: BTreeSet::new() };
        for glob in &self.paths {
            walk.has_file = false;
            walk.visited.clear();
            let earlier_problems = walk.matches.problems.len();
            walk.descend(Path::new(""), &glob.parts);
            if !walk.has_file && walk.matches.problems.len() == earlier_problems {
                walk.matches.unmatched.push(why_no_file(&glob.text));
            }
        }
        walk.matches
    }
}

/// A search for matches. That of the crate `glob` hides its directories, and panics on a name that is not UTF-8.
struct Walk<'w> {
    globs: &'w Globs,
    watch: &'w mut dyn FnMut(&Path),
    matches: Matches,
    /// The current glob has matched a file, even if that is excluded.
    has_file: bool,
    /// The directories that a `**` has listed, each with the number of parts that were left. Links may form a loop.
    visited: BTreeSet<(FileId, usize)>,
}

impl Walk<'_> {
    /// Adds what `parts` match below `path`. Returns whether `path` itself is a found file.
    fn descend(&mut self, path: &Path, parts: &[Pattern]) -> bool {
        let [part, below @ ..] = parts else { return self.add(path) };
        if part.as_str().contains(['*', '?', '[']) {
            if let Err(error) = self.list(path, part, parts)
                && !matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory)
            {
                self.matches.problems.push(format!("{}: {error}", path.display()));
            }
            return false;
        }
        let child = path.join(part.as_str());
        // If the only directory that can match is there already, no news is to be expected.
        if below.is_empty() || !child.is_dir() {
            (self.watch)(path);
        }
        if fs::symlink_metadata(&child).is_ok() {
            self.descend(&child, below);
        }
        false
    }

    /// Descends into the entries that match `part`, the first of `parts`.
    fn list(&mut self, directory: &Path, part: &Pattern, parts: &[Pattern]) -> io::Result<()> {
        let is_recursive = part.as_str() == "**";
        let reachable = Path::new(".").join(directory);
        if is_recursive && !self.visited.insert((FileId::of(&fs::metadata(&reachable)?), parts.len())) {
            return Ok(());
        }
        (self.watch)(directory);
        let mut entries = fs::read_dir(reachable)?.collect::<io::Result<Vec<_>>>()?;
        entries.sort_by_cached_key(fs::DirEntry::file_name);
        let below = if is_recursive { parts } else { &parts[1..] };
        if is_recursive {
            self.descend(directory, &parts[1..]);
        }
        let mut is_exhausted = true;
        for entry in entries {
            let name = entry.file_name();
            let is_dead_end = !below.is_empty() && entry.file_type().is_ok_and(|kind| kind.is_file());
            let is_match = !is_dead_end && part.matches_with(&name.to_string_lossy(), OPTIONS);
            is_exhausted &= is_match && self.descend(&directory.join(name), below);
        }
        if is_exhausted {
            self.matches.exhausted.insert(directory.to_owned());
        }
        Ok(())
    }

    fn add(&mut self, path: &Path) -> bool {
        let Matches { found, problems, .. } = &mut self.matches;
        let is_added = !self.globs.excludes(&path.to_string_lossy()) && add(path, found, problems);
        self.has_file = self.has_file || is_added || path.is_file();
        is_added
    }
}

fn why_no_file(pattern: &str) -> String {
    match fs::metadata(pattern) {
        Ok(metadata) if metadata.is_dir() => {
            format!("{pattern} is a directory (write {}/* for its files)", pattern.trim_end_matches('/'))
        }
        Ok(_) => format!("{pattern} is not a regular file"),
        Err(error) if error.kind() == ErrorKind::NotFound => format!("{pattern} matches no file"),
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

/// Yields the directories in `directory`, and then those beside it.
pub(super) fn directories_near(directory: &str) -> impl Iterator<Item = String> {
    let parents = Path::new(directory).ancestors().take(2);
    let entries = parents.flat_map(fs::read_dir).flatten().flatten();
    let directories = entries.filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()));
    directories.take(NEAR_MAX).filter_map(|entry| entry.path().into_os_string().into_string().ok())
}

/// Returns whether the path leads to a file, which is now among the found ones.
fn add(path: &Path, found: &mut Files, problems: &mut Vec<String>) -> bool {
    match (path.to_str(), fs::metadata(path)) {
        (_, Ok(metadata)) if !metadata.is_file() => {}
        // The file disappeared after it was listed.
        (_, Err(error)) if error.kind() == ErrorKind::NotFound => {}
        (_, Err(error)) => problems.push(format!("{}: {error}", path.display())),
        (None, _) => problems.push(format!("{}: its name is not utf-8", path.display())),
        (Some(name), _) if found.len() >= FILES_KNOWN_MAX => {
            problems.push(format!("more than {FILES_KNOWN_MAX} files are found; `{name}` is not read"));
        }
        (Some(name), Ok(metadata)) => {
            found.entry(FileId::of(&metadata)).or_insert_with(|| FoundFile::new(name, &metadata));
            return true;
        }
    }
    false
}
