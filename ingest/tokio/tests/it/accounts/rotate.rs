//! Imitates logrotate and the kubelet as lists of single actions, between which anything else can happen.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use super::reader::Clock;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Method {
    Create,
    CopyTruncate,
    /// Renames the log to a temporary name, copies that file and removes it.
    RenameCopy,
    /// Renames by date, and compresses the file before that one through a temporary file.
    Kubelet,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Compress {
    Never,
    AtOnce,
    Delayed,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum OldDir {
    None,
    /// A directory whose files the globs match.
    Listed,
    /// A directory in which the reader does not look.
    Unlisted,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Naming {
    Number,
    Date,
    /// The number follows this separator, and the extension stays at the end.
    NumberWithin(char),
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Style {
    pub(super) method: Method,
    pub(super) compress: Compress,
    pub(super) olddir: OldDir,
    pub(super) naming: Naming,
    /// How many rotated files are kept.
    pub(super) keep: usize,
}

#[derive(Clone, Debug)]
pub(super) enum Action {
    Rename(PathBuf, PathBuf),
    Create(PathBuf),
    /// The writer opens its log again.
    Reopen,
    CopyHalf(PathBuf, PathBuf),
    CopyRest(PathBuf, PathBuf),
    Truncate(PathBuf),
    PackHalf(PathBuf, PathBuf),
    PackRest(PathBuf, PathBuf),
    /// Gives a file the time that the log had when it was last copied.
    Backdate(PathBuf, PathBuf),
    /// Removes a file that was compressed or copied.
    Remove(PathBuf),
    /// Removes the last trace of what was rotated at this turn.
    Expire(PathBuf, usize),
}

impl Style {
    pub(super) fn directory(&self, log: &Path) -> PathBuf {
        let beside = log.parent().unwrap();
        match self.olddir {
            OldDir::None => beside.to_owned(),
            OldDir::Listed => beside.join("old"),
            OldDir::Unlisted => beside.join("away"),
        }
    }

    /// Returns the path that the file of rotation `turn` has when it is `age` rotations old, counted from 1.
    fn rotated(&self, log: &Path, turn: usize, age: usize) -> PathBuf {
        let name = log.file_name().unwrap().to_str().unwrap();
        self.directory(log).join(match self.naming {
            _ if self.method == Method::Kubelet => format!("{name}.20260801-12{turn:04}"),
            Naming::Number => format!("{name}.{age}"),
            Naming::Date => format!("{name}-2026{turn:04}"),
            Naming::NumberWithin(separator) => name.replace(".log", &format!("{separator}{age}.log")),
        })
    }

    /// Returns the actions of the rotation `turn`, counted from 0.
    pub(super) fn actions(&self, log: &Path, turn: usize) -> Vec<Action> {
        let mut actions = Vec::new();
        if self.compress == Compress::Delayed && turn > 0 {
            actions.extend(self.pack(self.rotated(log, turn - 1, 1)));
        }
        let older = |turn, age| {
            let path = self.rotated(log, turn, age);
            if self.compress == Compress::Never { path } else { path.with_added_extension("gz") }
        };
        for age in (1..=turn.min(self.keep)).rev() {
            if older(turn - age, age) != older(turn - age, age + 1) {
                actions.push(Action::Rename(older(turn - age, age), older(turn - age, age + 1)));
            }
        }
        let newest = self.rotated(log, turn, 1);
        let log = log.to_owned();
        let temporary = log.with_added_extension("tmp");
        actions.extend(match self.method {
            Method::CopyTruncate => vec![
                Action::CopyHalf(log.clone(), newest.clone()),
                Action::CopyRest(log.clone(), newest.clone()),
                Action::Truncate(log.clone()),
            ],
            Method::Create | Method::Kubelet => {
                vec![Action::Rename(log.clone(), newest.clone()), Action::Create(log.clone()), Action::Reopen]
            }
            Method::RenameCopy => {
                vec![
                    Action::Rename(log.clone(), temporary.clone()),
                    Action::Create(log.clone()),
                    Action::Reopen,
                    Action::CopyHalf(temporary.clone(), newest.clone()),
                    Action::CopyRest(temporary.clone(), newest.clone()),
                    Action::Remove(temporary.clone()),
                ]
            }
        });
        if self.compress == Compress::AtOnce {
            actions.extend(self.pack(newest.clone()));
            if self.method != Method::Create {
                let copied = if self.method == Method::RenameCopy { temporary } else { log };
                actions.insert(actions.len() - 1, Action::Backdate(newest.with_added_extension("gz"), copied));
            }
        }
        if let Some(expired) = turn.checked_sub(self.keep) {
            actions.push(Action::Expire(older(expired, self.keep + 1), expired));
        }
        actions
    }

    fn pack(&self, plain: PathBuf) -> Vec<Action> {
        let packed = plain.with_added_extension("gz");
        let draft = if self.method == Method::Kubelet { plain.with_added_extension("tmp") } else { packed.clone() };
        let mut actions =
            vec![Action::PackHalf(plain.clone(), draft.clone()), Action::PackRest(plain.clone(), draft.clone())];
        if draft != packed {
            actions.push(Action::Rename(draft, packed));
        }
        actions.push(Action::Remove(plain));
        actions
    }
}

/// Changes files, and dates them by the test's clock.
pub(super) struct Disk {
    clock: Clock,
    spare: PathBuf,
    times_at_copy: BTreeMap<PathBuf, SystemTime>,
    /// Removed files, whose inodes new files get, as on ext4.
    freed: Vec<PathBuf>,
    /// An inode is free only if nobody has the file open.
    pub(super) reuses_inodes: bool,
    /// Empty files, whose inodes new files get from the last to the first.
    reserved: Vec<PathBuf>,
}

impl Disk {
    pub(super) fn new(root: &Path, clock: &Clock) -> Disk {
        let spare = root.join("spare/inodes/here");
        fs::create_dir_all(&spare).unwrap();
        let (times_at_copy, freed, reserved) = Default::default();
        Disk { clock: clock.clone(), spare, times_at_copy, freed, reuses_inodes: false, reserved }
    }

    /// Gives each of the next files a lower inode than the one before, as may happen where inodes are reused.
    pub(super) fn count_inodes_down(&mut self, files: usize) {
        self.reserved = Vec::from_iter((0..files).map(|number| self.spare.join(format!("reserved-{number}"))));
        self.reserved.iter().for_each(|path| drop(File::create(path).unwrap()));
    }

    pub(super) fn create(&mut self, path: &Path) -> File {
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        if let Some(spare) = self.reserved.pop().or_else(|| self.freed.pop_if(|_| self.reuses_inodes)) {
            fs::rename(spare, path).unwrap();
        }
        self.date(&File::create(path).unwrap());
        open(path)
    }

    pub(super) fn append(&self, mut file: &File, bytes: &[u8]) {
        file.write_all(bytes).unwrap();
        self.date(file);
    }

    fn date(&self, file: &File) {
        self.clock.advance(1);
        file.set_modified(self.clock.date()).unwrap();
    }

    fn remove(&mut self, path: &Path) {
        if !self.reuses_inodes {
            return fs::remove_file(path).unwrap();
        }
        let freed = self.spare.join(self.freed.len().to_string());
        fs::rename(path, &freed).unwrap();
        self.freed.push(freed);
    }

    pub(super) fn perform(&mut self, action: &Action) {
        match action {
            Action::Rename(from, to) => {
                fs::create_dir_all(to.parent().unwrap()).unwrap();
                fs::rename(from, to).unwrap();
            }
            Action::Create(path) => drop(self.create(path)),
            Action::Reopen => {}
            Action::CopyHalf(from, to) => {
                self.times_at_copy.insert(from.clone(), fs::metadata(from).unwrap().modified().unwrap());
                self.write_half(&fs::read(from).unwrap(), to);
            }
            Action::Backdate(path, log) => open(path).set_modified(self.times_at_copy[log]).unwrap(),
            Action::CopyRest(from, to) => self.write_rest(&fs::read(from).unwrap(), to),
            Action::Truncate(path) => self.date(&File::create(path).unwrap()),
            Action::PackHalf(from, to) => self.write_half(&packed(from), to),
            Action::PackRest(from, to) => {
                self.write_rest(&packed(from), to);
                // The kubelet leaves the new time, and logrotate restores the old one.
                if to.extension().is_some_and(|extension| extension == "gz") {
                    open(to).set_modified(fs::metadata(from).unwrap().modified().unwrap()).unwrap();
                }
            }
            Action::Remove(path) | Action::Expire(path, _) => self.remove(path),
        }
    }

    fn write_half(&mut self, bytes: &[u8], to: &Path) {
        let file = self.create(to);
        self.append(&file, &bytes[..bytes.len() / 2]);
    }

    fn write_rest(&self, bytes: &[u8], to: &Path) {
        let written = fs::metadata(to).unwrap().len() as usize;
        self.append(&open(to), &bytes[written..]);
    }
}

pub(super) fn open(path: &Path) -> File {
    File::options().append(true).open(path).unwrap()
}

fn packed(path: &Path) -> Vec<u8> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(&fs::read(path).unwrap()).unwrap();
    encoder.finish().unwrap()
}
