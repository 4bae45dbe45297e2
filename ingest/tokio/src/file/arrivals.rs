//! Learns of new files from inotify, so that one which exists only briefly is opened in time.
//!
//! Where inotify is unavailable or silent, as on network file systems, the regular scans find the files.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::mem::MaybeUninit;
use std::os::fd::OwnedFd;
use std::path::{Path, PathBuf};

use rustix::fs::inotify::{self, CreateFlags, ReadFlags, WatchFlags};

use super::find;

const CHANGES: WatchFlags =
    WatchFlags::CREATE.union(WatchFlags::MOVE).union(WatchFlags::DELETE).union(WatchFlags::ONLYDIR);
/// Maximum number of watched directories, of new files that are still empty, and of notices taken at once.
const TRACKED_MAX: usize = 4096;

/// The watches of one source.
pub(super) struct Arrivals {
    inotify: Option<OwnedFd>,
    /// By the descriptor of their watch.
    directories: BTreeMap<i32, PathBuf>,
    /// New files that no scan has found with content yet.
    unopened: BTreeSet<String>,
    has_new_directory: bool,
}

impl Arrivals {
    pub(super) fn new() -> Arrivals {
        let inotify = inotify::init(CreateFlags::NONBLOCK | CreateFlags::CLOEXEC)
            .inspect_err(
                |error| tracing::warn!(%error, "no inotify: a file that exists under two seconds may be missed"),
            )
            .ok();
        Arrivals { inotify, directories: BTreeMap::new(), unopened: BTreeSet::new(), has_new_directory: false }
    }

    /// Watches the directories in which the globs may come to match. Call it right before a scan.
    pub(super) fn watch(&mut self, globs: &[String]) {
        let Some(inotify) = &self.inotify else { return };
        let wanted: BTreeSet<PathBuf> =
            globs.iter().flat_map(|glob| find::directories(glob)).take(TRACKED_MAX).collect();
        let watch =
            |path: PathBuf| Some((inotify::add_watch(inotify, Path::new(".").join(&path), CHANGES).ok()?, path));
        let earlier = std::mem::replace(&mut self.directories, wanted.into_iter().filter_map(watch).collect());
        for descriptor in earlier.keys().filter(|descriptor| !self.directories.contains_key(descriptor)) {
            // A deleted directory has lost its watch already.
            let _ = inotify::remove_watch(inotify, *descriptor);
        }
        self.has_new_directory = false;
        self.unopened.retain(|path| fs::metadata(path).is_ok_and(|file| file.is_file() && file.len() == 0));
    }

    /// Takes the notices so far. Returns the files that were deleted before they were opened.
    pub(super) fn take_missed(&mut self, globs: &[String]) -> Vec<String> {
        let mut missed = Vec::new();
        for (flags, path) in self.notices() {
            let appears = flags.intersects(ReadFlags::CREATE | ReadFlags::MOVED_TO);
            if flags.contains(ReadFlags::ISDIR) {
                self.has_new_directory |= appears;
            } else if appears && self.unopened.len() < TRACKED_MAX && find::names(globs, &path) {
                self.unopened.insert(path);
            } else if self.unopened.remove(&path) && flags.contains(ReadFlags::DELETE) {
                missed.push(path);
            }
        }
        missed
    }

    /// Returns whether a scan would find something new.
    pub(super) fn call_for_scan(&self) -> bool {
        self.has_new_directory || self.unopened.iter().any(|path| fs::metadata(path).is_ok_and(|file| file.len() > 0))
    }

    fn notices(&self) -> Vec<(ReadFlags, String)> {
        let Some(inotify) = &self.inotify else { return Vec::new() };
        let mut buffer = [MaybeUninit::uninit(); 4096];
        let mut reader = inotify::Reader::new(inotify, &mut buffer);
        let mut notices = Vec::new();
        while (notices.len() < TRACKED_MAX || !reader.is_buffer_empty())
            && let Ok(notice) = reader.next()
        {
            if let Some((directory, name)) = self.directories.get(&notice.wd()).zip(notice.file_name()) {
                let path = directory.join(&*name.to_string_lossy());
                notices.push((notice.events(), path.to_string_lossy().into_owned()));
            }
        }
        notices
    }
}
