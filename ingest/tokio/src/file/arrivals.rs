//! Learns from inotify of new files, and of writes to closed ones, so that they are opened before they are deleted.
//!
//! Where inotify is unavailable or silent, as on network file systems, the regular scans find the files.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::mem::MaybeUninit;
use std::os::fd::OwnedFd;
use std::path::{Path, PathBuf};

use rustix::fs::inotify::{self, CreateFlags, ReadFlags, WatchFlags};

use super::find::{FoundFile, Globs, Matches};
use super::mark::{FileId, written};
use super::names;
use crate::limits::FILES_KNOWN_MAX;

const CHANGES: WatchFlags =
    WatchFlags::CREATE.union(WatchFlags::MOVE).union(WatchFlags::DELETE).union(WatchFlags::ONLYDIR);
/// A busy file causes only one notice.
const FIRST_WRITE: WatchFlags = WatchFlags::MODIFY.union(WatchFlags::ONESHOT);
/// Maximum number of watched directories. A pod's log has two.
const DIRECTORIES_MAX: usize = 2 * FILES_KNOWN_MAX;
/// Maximum number of notices taken at once, and of paths that wait to be opened.
const NOTICES_MAX: usize = 4096;

/// The watches of one source.
pub(super) struct Arrivals {
    inotify: Option<OwnedFd>,
    /// By the descriptor of their watch.
    directories: BTreeMap<i32, PathBuf>,
    /// Closed files by the descriptor of their watch, and the reverse. A write removes the entries.
    sleepers: BTreeMap<i32, (FileId, String)>,
    untouched: BTreeMap<FileId, i32>,
    /// New files and directories that have not been opened yet: their present paths, and those under which they came.
    unopened: BTreeMap<String, String>,
}

/// What the notices have told.
#[derive(Default)]
pub(super) struct News {
    /// Closed files that were written to.
    pub(super) woken: Vec<(FileId, String)>,
    /// Closed files that were deleted without another write.
    pub(super) deleted_untouched: Vec<FileId>,
    /// New files and directories that left before they were opened.
    pub(super) missed: Vec<String>,
    pub(super) calls_for_scan: bool,
}

struct Notice {
    watch: i32,
    flags: ReadFlags,
    /// The same for both halves of a renaming.
    cookie: u32,
    path: Option<String>,
}

impl Arrivals {
    pub(super) fn new() -> Arrivals {
        let inotify = inotify::init(CreateFlags::NONBLOCK | CreateFlags::CLOEXEC)
            .inspect_err(
                |error| tracing::warn!(%error, "no inotify: a file that exists under two seconds may be missed"),
            )
            .ok();
        Arrivals {
            inotify,
            directories: BTreeMap::new(),
            sleepers: BTreeMap::new(),
            untouched: BTreeMap::new(),
            unopened: BTreeMap::new(),
        }
    }

    /// Finds the files that the globs match, and watches the directories in which they may come to match others.
    pub(super) fn find_and_watch(&mut self, globs: &Globs) -> Matches {
        let earlier = std::mem::take(&mut self.directories);
        let matches = globs.files(&mut |directory| self.watch_directory(directory.to_owned()));
        for descriptor in earlier.keys().filter(|descriptor| !self.directories.contains_key(descriptor)) {
            self.remove_watch(*descriptor);
        }
        self.unopened.clear();
        matches
    }

    fn watch_directory(&mut self, path: PathBuf) {
        if self.directories.len() < DIRECTORIES_MAX
            && let Some(descriptor) = self.add_watch(&path, CHANGES)
        {
            self.directories.insert(descriptor, path);
        }
    }

    /// Without a watch, as at the system's limit, only the scans find changes.
    fn add_watch(&self, path: &Path, flags: WatchFlags) -> Option<i32> {
        inotify::add_watch(self.inotify.as_ref()?, Path::new(".").join(path), flags).ok()
    }

    fn remove_watch(&self, descriptor: i32) {
        if let Some(inotify) = &self.inotify {
            // What was deleted has lost its watch already.
            let _ = inotify::remove_watch(inotify, descriptor);
        }
    }

    /// Watches a closed file that has been read to its end.
    pub(super) fn watch_file(&mut self, id: FileId, file: &FoundFile) {
        if self.untouched.contains_key(&id) {
            return;
        }
        let Some(descriptor) = self.add_watch(Path::new(&file.path), FIRST_WRITE) else { return };
        let state = fs::metadata(&file.path).map(|now| (FileId::of(&now), now.len(), written(&now)));
        // The file may have changed between the scan and the watch.
        if state.is_ok_and(|state| state == (id, file.size, file.written)) {
            self.sleepers.insert(descriptor, (id, file.path.clone()));
            self.untouched.insert(id, descriptor);
        }
    }

    /// Ends the watches of the other files.
    pub(super) fn retain_files(&mut self, is_wanted: impl Fn(FileId) -> bool) {
        let unwanted: Vec<(FileId, i32)> = self.untouched.extract_if(.., |id, _| !is_wanted(*id)).collect();
        for (_, descriptor) in unwanted {
            self.sleepers.remove(&descriptor);
            self.remove_watch(descriptor);
        }
    }

    /// Returns whether it is certain that nothing was written to the file since it was watched.
    pub(super) fn is_untouched(&self, id: FileId) -> bool {
        self.untouched.contains_key(&id)
    }

    /// Offers the present and the first path of each new file to `open`, which returns whether it has dealt with it.
    pub(super) fn offer_new_files(&mut self, mut open: impl FnMut(&str, &str) -> bool) {
        self.unopened.retain(|path, first_path| !open(path, first_path));
    }

    /// Takes the notices so far. While the source was held up, a new file may have been rotated, compressed and deleted.
    pub(super) fn take_news(&mut self, globs: &Globs) -> News {
        let mut news = News::default();
        let mut new_directories = BTreeSet::new();
        // The first paths of unopened files that are being renamed, by cookie.
        let mut moving = BTreeMap::new();
        // The cookies of files that a scan has found under their earlier name.
        let mut known = BTreeSet::new();
        // New compressed files, by the path of their original.
        let mut packed = BTreeMap::new();
        for Notice { watch, flags, cookie, path } in self.notices() {
            if flags.contains(ReadFlags::QUEUE_OVERFLOW) {
                self.retain_files(|_| false);
                news.calls_for_scan = true;
            }
            let Some(path) = path else {
                self.take_notice_of_file(watch, flags, &mut news);
                continue;
            };
            let is_directory = flags.contains(ReadFlags::ISDIR);
            let is_wanted = if is_directory { globs.may_match_below(&path) } else { globs.match_file(&path) };
            news.calls_for_scan |= is_wanted;
            if flags.intersects(ReadFlags::CREATE | ReadFlags::MOVED_TO) {
                if let (original, true) = names::unpacked(&path) {
                    packed.insert(original.to_owned(), path.clone());
                }
                if is_directory && is_wanted {
                    new_directories.insert(path.clone());
                }
                let is_new = is_wanted && !known.remove(&cookie);
                if let Some(first_path) = moving.remove(&cookie).or_else(|| is_new.then(|| path.clone())) {
                    self.add_unopened(path, first_path);
                }
            } else if let Some(first_path) = self.unopened.remove(&path) {
                if flags.contains(ReadFlags::MOVED_FROM) {
                    moving.insert(cookie, first_path);
                } else if let Some(packed_path) = packed.remove(&path) {
                    self.add_unopened(packed_path, first_path);
                } else {
                    news.missed.push(first_path);
                }
            } else if is_wanted && flags.contains(ReadFlags::MOVED_FROM) {
                known.insert(cookie);
            }
        }
        news.missed.extend(moving.into_values());
        new_directories.iter().for_each(|directory| self.enter(directory, globs));
        news
    }

    fn take_notice_of_file(&mut self, watch: i32, flags: ReadFlags, news: &mut News) {
        // Either notice ends the watch. After a deletion, another file may get the id.
        let Some((id, path)) = self.sleepers.remove(&watch) else { return };
        self.untouched.remove(&id);
        if flags.contains(ReadFlags::MODIFY) {
            news.woken.push((id, path));
            news.calls_for_scan = true;
        } else {
            news.deleted_untouched.push(id);
        }
    }

    fn add_unopened(&mut self, path: String, first_path: String) {
        if self.unopened.len() < NOTICES_MAX {
            self.unopened.insert(path, first_path);
        }
    }

    /// Watches a new directory, and takes note of what was put there before the watch.
    fn enter(&mut self, directory: &str, globs: &Globs) {
        self.watch_directory(directory.into());
        // If it is gone, a notice follows. A scan reports any other error.
        let Ok(entries) = fs::read_dir(directory) else { return };
        self.unopened.remove(directory);
        for entry in entries.flatten() {
            let path = entry.path().to_string_lossy().into_owned();
            let is_directory = entry.file_type().is_ok_and(|kind| kind.is_dir());
            if is_directory && globs.may_match_below(&path) {
                self.enter(&path, globs);
            } else if globs.match_file(&path) {
                self.add_unopened(path.clone(), path);
            }
        }
    }

    fn notices(&self) -> Vec<Notice> {
        let Some(inotify) = &self.inotify else { return Vec::new() };
        let mut buffer = [MaybeUninit::uninit(); 4096];
        let mut reader = inotify::Reader::new(inotify, &mut buffer);
        let mut notices = Vec::new();
        while (notices.len() < NOTICES_MAX || !reader.is_buffer_empty())
            && let Ok(notice) = reader.next()
        {
            let place = self.directories.get(&notice.wd()).zip(notice.file_name());
            let path = place.map(|(directory, name)| directory.join(&*name.to_string_lossy()));
            let path = path.map(|path| path.to_string_lossy().into_owned());
            notices.push(Notice { watch: notice.wd(), flags: notice.events(), cookie: notice.cookie(), path });
        }
        notices
    }
}
