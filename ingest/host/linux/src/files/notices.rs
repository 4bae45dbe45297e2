//! Learns from inotify which paths have changed.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::fs::File;
use std::mem::MaybeUninit;
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use rustix::fs::inotify::{self, CreateFlags, ReadFlags, WatchFlags};
use rustix::io::Errno;
use vigil_host::limits::FILES_MAX;

use crate::host::path_of_open;

const CHANGES: WatchFlags = WatchFlags::CREATE
    .union(WatchFlags::MODIFY)
    .union(WatchFlags::CLOSE_WRITE)
    .union(WatchFlags::ATTRIB)
    .union(WatchFlags::DELETE)
    .union(WatchFlags::MOVE)
    .union(WatchFlags::MOVE_SELF);

pub(super) struct Notices {
    inotify: Option<OwnedFd>,
    /// By the descriptor of their watch.
    directories: BTreeMap<i32, PathBuf>,
    /// Why some directory has no watch.
    pub(super) failure: Option<Errno>,
}

#[derive(Default)]
pub(super) struct Announced {
    pub(super) changed: BTreeSet<PathBuf>,
    /// Some of `changed`.
    pub(super) created: BTreeSet<PathBuf>,
    pub(super) has_overflowed: bool,
}

impl Notices {
    pub(super) fn new() -> Notices {
        let inotify = inotify::init(CreateFlags::NONBLOCK | CreateFlags::CLOEXEC);
        Notices { failure: inotify.as_ref().err().copied(), inotify: inotify.ok(), directories: BTreeMap::new() }
    }

    pub(super) fn are_complete(&self) -> bool {
        self.failure.is_none()
    }

    pub(super) fn watch(&mut self, path: &Path, directory: &File) {
        let Some(inotify) = &self.inotify else { return };
        match inotify::add_watch(inotify, path_of_open(directory), CHANGES) {
            Ok(descriptor) => drop(self.directories.insert(descriptor, path.to_owned())),
            // The scan reports a directory that cannot be read.
            Err(Errno::ACCESS) => {}
            Err(error) => self.failure = Some(error),
        }
    }

    /// Returns what has been announced since the last call.
    pub(super) fn take(&mut self) -> Announced {
        let mut announced = Announced::default();
        let Some(inotify) = &self.inotify else { return announced };
        let mut buffer = [MaybeUninit::uninit(); 4096];
        let mut reader = inotify::Reader::new(inotify, &mut buffer);
        let mut taken = 0;
        while (taken < FILES_MAX || !reader.is_buffer_empty())
            && let Ok(notice) = reader.next()
        {
            taken += 1;
            let flags = notice.events();
            announced.has_overflowed |= flags.contains(ReadFlags::QUEUE_OVERFLOW);
            let Some(mut path) = self.directories.get(&notice.wd()).cloned() else { continue };
            path.extend(notice.file_name().map(|name| OsStr::from_bytes(name.to_bytes())));
            if flags.contains(ReadFlags::IGNORED) {
                self.directories.remove(&notice.wd());
            }
            if flags.contains(ReadFlags::MOVE_SELF) {
                // The watches would report under the old name. Where the directory is now, a scan sets new ones.
                self.directories.retain(|descriptor, directory| {
                    let has_moved = directory.starts_with(&path);
                    if has_moved {
                        let _ = inotify::remove_watch(inotify, *descriptor);
                    }
                    !has_moved
                });
            }
            if flags.intersects(ReadFlags::CREATE | ReadFlags::MOVED_TO) {
                announced.created.insert(path.clone());
            }
            announced.changed.insert(path);
        }
        announced
    }
}
