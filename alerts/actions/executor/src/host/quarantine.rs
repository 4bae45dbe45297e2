//! Moves files into the state directory and back.
//!
//! The file's owner may swap any part of its path at any moment. So the path is opened one name at a time, never through
//! a symbolic link, and every later call is relative to the open directory.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::fd::AsRawFd;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};

use anyhow::{Context, Result, bail, ensure};
use data_encoding::HEXLOWER;
use rustix::fs::{AtFlags, Mode, OFlags, RenameFlags, openat, renameat_with, unlinkat};
use sha2::{Digest, Sha256};
use vigil_actions::RefusalKind::{NotAllowed, NotFound};
use vigil_actions::executor::{FileFacts, Target};
use vigil_actions::{Action, Refusal};

use super::Step;
use crate::files::{self, if_present};

/// The directory of quarantined files.
pub(super) struct Vault(PathBuf);

/// One file with a certain content, wherever it is now.
pub(super) struct Item<'a> {
    path: &'a str,
    hash: &'a str,
    facts: FileFacts,
    copy: PathBuf,
}

/// A name in an open directory.
struct Place<'a> {
    path: &'a str,
    directory: File,
    name: &'a str,
}

pub(super) fn inspect(path: &str) -> Result<(Action, Target)> {
    let file = Place::open(path)?.file()?;
    let found = file.metadata()?;
    if found.nlink() > 1 {
        bail!(NotAllowed.because(format!("{path} has other hard links, through which it would stay usable")));
    }
    let facts = FileFacts {
        bytes: found.len(),
        mode: found.mode(),
        uid: found.uid(),
        gid: found.gid(),
        modified: found.mtime(),
    };
    Ok((Action::Quarantine { path: path.to_owned(), sha256: Some(files::hash(&file)?) }, Target::File(facts)))
}

pub(super) fn open_directory(path: &str) -> Result<File> {
    let mut directory = File::open("/")?;
    for name in path.split('/').filter(|name| !name.is_empty()) {
        directory = open_below(&directory, name, path, fs::Metadata::is_dir)?;
    }
    Ok(directory)
}

/// Looks before it opens, since merely opening a device or a pipe can have effects.
fn open_below(directory: &File, name: &str, path: &str, is_expected: fn(&fs::Metadata) -> bool) -> Result<File> {
    let handle = openat(directory, name, OFlags::PATH | OFlags::NOFOLLOW | OFlags::CLOEXEC, Mode::empty());
    let handle = if_present(handle.map(File::from).map_err(io::Error::from))?;
    let handle = handle.ok_or_else(|| NotFound.because(format!("{path} does not exist")))?;
    let found = handle.metadata()?;
    if found.is_symlink() {
        bail!(NotAllowed.because(format!("`{name}` in {path} is a symbolic link; name the real path")));
    }
    if !is_expected(&found) {
        bail!(NotAllowed.because(format!("{path} does not lead to a regular file")));
    }
    Ok(File::open(format!("/proc/self/fd/{}", handle.as_raw_fd()))?)
}

impl Place<'_> {
    fn open(path: &str) -> Result<Place<'_>> {
        let (parent, name) = path.rsplit_once('/').context("the path is not absolute")?;
        Ok(Place { path, directory: open_directory(parent)?, name })
    }

    fn file(&self) -> Result<File> {
        open_below(&self.directory, self.name, self.path, fs::Metadata::is_file)
    }
}

impl Vault {
    pub(super) fn open(state: &Path) -> Result<Vault> {
        let directory = state.join("quarantine");
        fs::create_dir_all(&directory)?;
        vigil_os::sync_parent(&directory)?;
        Ok(Vault(directory))
    }

    pub(super) fn item<'a>(&self, path: &'a str, hash: &'a str, facts: FileFacts) -> Item<'a> {
        let origin = HEXLOWER.encode(&Sha256::digest(path)[..16]);
        Item { path, hash, facts, copy: self.0.join(format!("{hash}-{origin}")) }
    }
}

impl Item<'_> {
    pub(super) fn perform(&self, step: Step, has_failed: bool) -> Result<bool> {
        let has_copy = self.copy.try_exists()?;
        let is_in_place = self.is_in_place()?;
        match step {
            Step::Verify => Ok(has_copy && !is_in_place),
            Step::Apply if has_copy && !is_in_place => Ok(true),
            Step::Apply => {
                let taken = self.take();
                // A copy of a file that never left must not be "restored" later.
                if taken.is_err() && !has_copy {
                    self.discard_copy()?;
                }
                let directory = taken.with_context(|| format!("cannot quarantine {}", self.path))?;
                directory.sync_all()?;
                Ok(!self.is_in_place()?)
            }
            Step::Revert => {
                let was_never_taken = has_failed && !has_copy;
                if !is_in_place && !was_never_taken {
                    self.restore()
                        .with_context(|| format!("cannot restore {} from {}", self.path, self.copy.display()))?;
                }
                self.discard_copy()?;
                Ok(false)
            }
        }
    }

    fn is_in_place(&self) -> Result<bool> {
        match Place::open(self.path).and_then(|place| place.file()) {
            Ok(file) => Ok(file.metadata()?.len() == self.facts.bytes && files::hash(&file)? == self.hash),
            Err(error) if error.is::<Refusal>() => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// Copies instead of renaming, so that a process that has the file open cannot change the evidence.
    /// Returns the directory from which the file was removed.
    fn take(&self) -> Result<File> {
        let place = Place::open(self.path)?;
        let file = place.file()?;
        let before = file.metadata()?;
        let attributes = serde_json::to_vec(&files::attributes(&file)?)?;
        files::replace(&self.attributes_path(), 0o400, |out| out.write_all(&attributes))?;
        files::replace(&self.copy, 0o400, |out| self.copy_checked(&file, out))?;

        let version = |found: &fs::Metadata| (found.dev(), found.ino(), found.ctime(), found.ctime_nsec());
        ensure!(version(&place.file()?.metadata()?) == version(&before), "it changed while it was copied");
        unlinkat(&place.directory, place.name, AtFlags::empty())?;
        Ok(place.directory)
    }

    fn restore(&self) -> Result<()> {
        let Place { directory, name, .. } = Place::open(self.path)?;
        ensure!(
            rustix::fs::statat(&directory, name, AtFlags::SYMLINK_NOFOLLOW).is_err(),
            "another file is in its place"
        );
        let pending = format!(".vigil-{}", self.hash);
        let remove_pending = || if_present(unlinkat(&directory, &pending, AtFlags::empty()).map_err(io::Error::from));
        remove_pending()?;
        let flags = OFlags::WRONLY | OFlags::CREATE | OFlags::EXCL | OFlags::CLOEXEC;
        let mut file = File::from(openat(&directory, &pending, flags, Mode::RUSR | Mode::WUSR)?);
        let result = self
            .fill(&mut file)
            .and_then(|()| Ok(renameat_with(&directory, &pending, &directory, name, RenameFlags::NOREPLACE)?));
        remove_pending()?;
        result?;
        directory.sync_all()?;
        ensure!(self.is_in_place()?, "it was replaced at once");
        Ok(())
    }

    fn fill(&self, file: &mut File) -> Result<()> {
        let FileFacts { uid, gid, mode, modified, .. } = self.facts;
        self.copy_checked(&File::open(&self.copy)?, file)?;
        files::set_access(file, uid, gid, mode, &serde_json::from_slice(&fs::read(self.attributes_path())?)?)?;
        file.set_modified(UNIX_EPOCH + Duration::from_secs(modified.try_into().unwrap_or(0)))?;
        Ok(file.sync_all()?)
    }

    fn copy_checked(&self, from: &File, to: &mut File) -> io::Result<()> {
        if files::copy_and_hash(from, to)? == self.hash {
            Ok(())
        } else {
            Err(io::Error::other("its content has changed"))
        }
    }

    fn discard_copy(&self) -> io::Result<()> {
        if_present(fs::remove_file(&self.copy))?;
        if_present(fs::remove_file(self.attributes_path())).map(drop)
    }

    fn attributes_path(&self) -> PathBuf {
        self.copy.with_extension("attributes")
    }
}
