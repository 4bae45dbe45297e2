//! The logs that a source follows. A log is a path that rotation assigns to one file after another; earlier files are
//! recognised by their rotated names.

use std::collections::BTreeMap;
use std::fs;
use std::ops::Bound;
use std::path::Path;

use serde::{Deserialize, Serialize};

use super::find::FoundFile;
use super::names;

/// All logs, by the path under which the globs found them.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub(super) struct Logs(BTreeMap<String, Log>);

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Log {
    /// Its directory, with symlinks resolved.
    directory: String,
    name: String,
    /// Rotated files last modified before this time (nanoseconds since 1970) are not read.
    since: i64,
    /// Set once one of its files has turned up with a number before the extension: the character before that number.
    separator: Option<char>,
}

impl Log {
    /// Returns whether `path` certainly has the name of one of its rotated files.
    fn is_rotated_to(&self, path: &str) -> bool {
        names::is_rotated_log(path, &self.name)
            || self.separator.is_some() && self.separator == names::number_separator(path, &self.name)
    }
}

/// The logs of one directory, each with its path as found. There may be thousands, and as many rotated files.
#[derive(Default)]
pub(super) struct Directory<'l> {
    logs: Vec<(&'l str, &'l Log)>,
    /// Logs indexed by the rarest word in their name. A rotated file's name has all the words of its log's.
    by_word: BTreeMap<&'l str, Vec<(&'l str, &'l Log)>>,
}

/// Returns the directory of a file, with symlinks resolved if it still exists.
pub(super) fn real_directory(path: &str) -> String {
    let directory = Path::new(path).parent().unwrap_or(Path::new(""));
    let real = fs::canonicalize(Path::new(".").join(directory));
    real.as_deref().unwrap_or(directory).to_string_lossy().into_owned()
}

impl Logs {
    /// Records a log and returns whether anything changed. Rotated files are read if they were modified after the log
    /// was first found, which is `now` for a new log.
    pub(super) fn found(&mut self, path: &str, now: i64) -> bool {
        let real = fs::canonicalize(path).ok().and_then(|real| real.into_os_string().into_string().ok());
        let real = real.as_deref().unwrap_or(path);
        let (since, separator) = self.0.get(path).map_or((now, None), |log| (log.since, log.separator));
        let log = Log { directory: real_directory(real), name: names::file_name(real).to_owned(), since, separator };
        if self.0.get(path) == Some(&log) {
            return false;
        }
        self.0.insert(path.to_owned(), log);
        true
    }

    /// Learns how rotation names the files of `log` from the path of one of them. Returns whether that is news.
    pub(super) fn learn_name(&mut self, log: &str, path: &str) -> bool {
        let Some(log) = self.0.get_mut(log).filter(|log| log.separator.is_none() && !log.is_rotated_to(path)) else {
            return false;
        };
        log.separator = names::number_separator(path, &log.name);
        log.separator.is_some()
    }

    /// Returns whether the name alone leaves open if `path` is a rotated file of `log` or another program's log.
    pub(super) fn is_in_doubt(&self, path: &str, log: &str) -> bool {
        self.0
            .get(log)
            .is_some_and(|log| names::number_separator(path, &log.name).is_some() && !log.is_rotated_to(path))
    }

    /// Adopts what another source knows of a log.
    pub(super) fn take_over(&mut self, other: &Logs, path: &str) {
        self.0.extend(other.0.get(path).map(|log| (path.to_owned(), log.clone())));
    }

    pub(super) fn has(&self, path: &str) -> bool {
        self.0.contains_key(path)
    }

    /// Returns the log whose file `renamecopy` has moved to this path.
    pub(super) fn renamed_for_copying<'p>(&self, path: &'p str) -> Option<&'p str> {
        names::before_renamecopy(path).filter(|log| self.has(log))
    }

    /// Returns the name that rotation knows a log by. That of a link to it says nothing.
    pub(super) fn real_name<'l>(&'l self, log: &'l str) -> &'l str {
        self.0.get(log).map_or_else(|| names::file_name(log), |log| &log.name)
    }

    pub(super) fn directory(&self, path: &str) -> Option<&str> {
        Some(&self.0.get(path)?.directory)
    }

    /// Returns whether `path` is the name of a rotated file of a log next to it.
    pub(super) fn has_rotated(&self, path: &str) -> bool {
        // A rotated name begins like its log's, up to the first separator.
        let name = names::file_name(path);
        let stem = &path[..path.len() - name.len() + names::words_of(name).next().unwrap_or_default().len()];
        let alike = self.0.range::<str, _>((Bound::Included(stem), Bound::Unbounded)).map(|(log, _)| log);
        let mut alike = alike.take_while(|log| log.starts_with(stem));
        alike.any(|log| !log[stem.len()..].contains('/') && names::is_rotated_log(path, names::file_name(log)))
    }

    /// Returns whether rotation may have given `path` to a file of `log`. Logs in other directories often have the
    /// same name, as those of pods do.
    pub(super) fn may_be_rotated(&self, path: &str, log: &str) -> bool {
        let name = self.real_name(log);
        if names::file_name(path) == name || !names::is_rotated(path, name) {
            return false;
        }
        let namesake = Path::new(path).with_file_name(name);
        namesake == Path::new(log) || !self.has(&namesake.to_string_lossy())
    }

    /// Yields the logs that `path` is a rotated name of, in any directory.
    pub(super) fn rotated_to(&self, path: &str) -> impl Iterator<Item = &str> {
        // Only beside its log is `app.1.log` likely to be another program's.
        let is_moved =
            move |log: &str| self.is_in_doubt(path, log) && Path::new(log).parent() != Path::new(path).parent();
        let logs = self.0.iter().filter(move |(found_as, log)| log.is_rotated_to(path) || is_moved(found_as));
        logs.map(|(log, _)| log.as_str()).filter(move |log| self.may_be_rotated(path, log))
    }

    /// Excludes this log's rotated files that were last modified before `time`.
    pub(super) fn skip_until(&mut self, path: &str, time: i64) {
        if let Some(log) = self.0.get_mut(path) {
            log.since = log.since.max(time);
        }
    }

    pub(super) fn retain(&mut self, keep: impl Fn(&str) -> bool) {
        self.0.retain(|path, _| keep(path));
    }

    pub(super) fn len(&self) -> usize {
        self.0.len()
    }

    pub(super) fn by_directory(&self) -> BTreeMap<&str, Directory<'_>> {
        let mut directories: BTreeMap<&str, Directory<'_>> = BTreeMap::new();
        for (path, log) in &self.0 {
            directories.entry(&log.directory).or_default().logs.push((path, log));
        }
        directories.values_mut().for_each(Directory::index);
        directories
    }
}

impl<'l> Directory<'l> {
    fn index(&mut self) {
        let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
        for word in self.logs.iter().flat_map(|(_, log)| names::words_of(&log.name)) {
            *counts.entry(word).or_default() += 1;
        }
        for (path, log) in &self.logs {
            let rarest = names::words_of(&log.name).min_by_key(|word| counts.get(word));
            self.by_word.entry(rarest.unwrap_or_default()).or_default().push((path, log));
        }
    }

    /// Yields the logs that a file with this name may belong to, possibly with duplicates.
    fn near<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a (&'l str, &'l Log)> {
        names::words_of(name).filter_map(|word| self.by_word.get(word)).flatten()
    }

    /// Returns whether a file with this name may be a rotated file or a copy of one of the logs.
    pub(super) fn may_have(&self, name: &str) -> bool {
        // A compressed file may have a different number than its log.
        let is_of = |(_, log): &(&str, &Log)| names::is_rotated(name, &log.name);
        self.near(name).any(is_of) || names::is_packed(name) && self.logs.iter().any(is_of)
    }

    /// Returns the log that a file in this directory was rotated from, if the file was modified after following
    /// started.
    pub(super) fn log_of(&self, file: &FoundFile) -> Option<String> {
        let logs = self.near(&file.path).filter(|(_, log)| log.since < file.written);
        let logs = logs.filter(|(_, log)| log.is_rotated_to(&file.path));
        logs.max_by_key(|(_, log)| log.name.len()).map(|(path, _)| (*path).to_owned())
    }
}
