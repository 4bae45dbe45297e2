//! Walks watched directories. It follows no link, so nobody who can write there can direct it to another file.

use std::collections::BTreeMap;
use std::fs::{self, File, Metadata};
use std::io::{self, ErrorKind};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use rustix::fs::{Mode, OFlags};
use vigil_host::files::{FileState, FileType, Files, States, Version};
use vigil_host::limits::{FILES_MAX, HASHED_BYTES_MAX};
use vigil_host::{Gap, Subject, text_of};

use super::notices::Notices;
use crate::host::{path_of_open, version};
use crate::programs::sha256;
use crate::watchers::Context;

/// Why a path is not watched in full.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Obstacle {
    Forbidden,
    Unreadable,
    Link,
    TooMany,
}

pub(super) struct Scanner<'c> {
    context: &'c Context,
    pub(super) notices: Notices,
    obstacles: BTreeMap<PathBuf, Obstacle>,
}

/// Returns the name of a path in states and events.
pub(super) fn key(path: &Path) -> String {
    text_of(path.as_os_str().as_bytes())
}

impl<'c> Scanner<'c> {
    pub(super) fn new(context: &'c Context) -> Scanner<'c> {
        Scanner { context, notices: Notices::new(), obstacles: BTreeMap::new() }
    }

    /// Returns the states at and below `top`. What cannot be read keeps its known state.
    pub(super) fn scan(&mut self, top: &Path, known: &Files) -> States {
        self.obstacles.retain(|path, _| !path.starts_with(top));
        let mut found = States::new();
        let mut room = FILES_MAX.saturating_sub(known.count());
        let mut pending = vec![top.to_owned()];
        while let Some(path) = pending.pop() {
            let name = key(&path);
            let before = known.get(&name);
            if self.context.scope.ignores(&name) {
                continue;
            }
            if before.is_none() && room == 0 {
                self.obstacles.insert(self.watched_path_of(top), Obstacle::TooMany);
                continue;
            }
            room -= usize::from(before.is_none());
            // The clock of file times is coarse, so an announced file is hashed even if it seems unchanged.
            let reusable = before.filter(|_| path != top);
            match self.visit(&path, reusable, &mut found) {
                Ok(children) => pending.extend(children),
                Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {}
                Err(error) => {
                    self.obstacles.insert(path, Obstacle::of(&error));
                    for (name, state) in before.map(|state| (&name, state)).into_iter().chain(known.below(&name)) {
                        found.entry(name.clone()).or_insert_with(|| state.clone());
                    }
                }
            }
        }
        found
    }

    /// Adds the state of one path, as far as it can be read, and returns the entries of a directory.
    fn visit(&mut self, path: &Path, reusable: Option<&FileState>, found: &mut States) -> io::Result<Vec<PathBuf>> {
        let handle = self.open(path)?;
        let metadata = handle.metadata()?;
        let state = found.entry(key(path)).or_insert(state_of(&metadata));
        match state.file_type {
            FileType::File if metadata.size() <= HASHED_BYTES_MAX => {
                let unchanged = reusable.filter(|before| before.version == state.version);
                let known = unchanged.and_then(|before| before.sha256.clone());
                state.sha256 = Some(known.map_or_else(|| sha256(&handle), Ok)?);
            }
            FileType::Link => {
                state.link_target = Some(text_of(rustix::fs::readlinkat(&handle, "", Vec::new())?.as_bytes()));
                if self.watched_path_of(path) == path {
                    self.obstacles.insert(path.to_owned(), Obstacle::Link);
                }
            }
            FileType::Directory => {
                // Before the listing, so that no new entry falls between the two.
                self.notices.watch(path, &handle);
                let entries = fs::read_dir(path_of_open(&handle))?.take(FILES_MAX + 1);
                let children =
                    entries.map(|entry| Ok(path.join(entry?.file_name()))).collect::<io::Result<Vec<_>>>()?;
                // Part of a listing would make the other entries seem deleted.
                return if children.len() > FILES_MAX { Err(ErrorKind::FileTooLarge.into()) } else { Ok(children) };
            }
            FileType::File | FileType::Special => {}
        }
        Ok(Vec::new())
    }

    /// Takes a handle of the path itself. A path that leads through a link counts as absent.
    fn open(&mut self, path: &Path) -> io::Result<File> {
        let local = self.context.host.path(path);
        let handle =
            File::from(rustix::fs::open(&local, OFlags::PATH | OFlags::NOFOLLOW | OFlags::CLOEXEC, Mode::empty())?);
        let reached = fs::read_link(path_of_open(&handle)).map_err(io::Error::other)?;
        if reached.parent() == local.parent() {
            return Ok(handle);
        }
        if self.watched_path_of(path) == path {
            self.obstacles.insert(path.to_owned(), Obstacle::Link);
        }
        Err(ErrorKind::NotFound.into())
    }

    fn watched_path_of(&self, path: &Path) -> PathBuf {
        let mut watched = self.context.scope.watch.iter().map(Path::new);
        watched.find(|top| path.starts_with(top)).unwrap_or(path).to_owned()
    }

    /// Whether the path itself differs from its known state, without reading it.
    pub(super) fn has_changed(&self, path: &Path, known: &Files) -> bool {
        let outline = |state: &FileState| (state.version, state.mode, state.user_id, state.group_id);
        let current = fs::symlink_metadata(self.context.host.path(path)).ok();
        current.map(|metadata| outline(&state_of(&metadata))) != known.get(&key(path)).map(outline)
    }

    pub(super) fn is_absent(&self, path: &str) -> bool {
        fs::symlink_metadata(self.context.host.path(path)).is_err_and(|error| error.kind() == ErrorKind::NotFound)
    }

    pub(super) fn gaps(&self) -> Vec<Gap> {
        let mut by_obstacle: BTreeMap<Obstacle, (&Path, usize)> = BTreeMap::new();
        for (path, obstacle) in &self.obstacles {
            by_obstacle.entry(*obstacle).and_modify(|(_, more)| *more += 1).or_insert((path, 0));
        }
        let gaps = by_obstacle.into_iter().map(|(obstacle, (first, more))| obstacle.gap(first, more));
        let without_notices = self.notices.failure.map(|error| {
            let detail = format!("some directories are compared only once a minute, since inotify fails: {error}");
            Gap::new(Subject::Files, detail, "raise fs.inotify.max_user_watches and max_user_instances, and restart")
        });
        gaps.chain(without_notices).collect()
    }
}

impl Obstacle {
    fn of(error: &io::Error) -> Obstacle {
        match error.kind() {
            ErrorKind::PermissionDenied => Obstacle::Forbidden,
            ErrorKind::FileTooLarge => Obstacle::TooMany,
            _ => Obstacle::Unreadable,
        }
    }

    fn gap(self, first: &Path, more: usize) -> Gap {
        // A name may contain control characters, and this text goes to terminals.
        let first = key(first).escape_debug().to_string();
        let paths = if more == 0 { first } else { format!("{first} and {more} more") };
        let (detail, fix) = match self {
            Obstacle::Forbidden => return Gap::unprivileged(Subject::Files, format!("no permission to read {paths}")),
            Obstacle::Unreadable => (format!("cannot read {paths}"), "check the disk, or list the path under `ignore`"),
            Obstacle::Link => (format!("links are not followed, as in {paths}"), "list the target under `watch`"),
            Obstacle::TooMany => {
                (format!("files beyond {FILES_MAX} are not watched, in {paths}"), "narrow `watch`, or use `ignore`")
            }
        };
        Gap::new(Subject::Files, detail, fix)
    }
}

fn state_of(metadata: &Metadata) -> FileState {
    let (file_type, version) = match metadata.file_type() {
        // Its times change with every entry, which has an event of its own.
        kind if kind.is_dir() => (FileType::Directory, Version { inode: metadata.ino(), ..Version::default() }),
        kind if kind.is_file() => (FileType::File, version(metadata)),
        kind if kind.is_symlink() => (FileType::Link, version(metadata)),
        _ => (FileType::Special, version(metadata)),
    };
    let (mode, user_id, group_id) = (metadata.mode() & 0o7777, metadata.uid(), metadata.gid());
    FileState { file_type, version, mode, user_id, group_id, sha256: None, link_target: None }
}
