//! Sets aside a stored document that crashes its parser for a reason that no limit has foreseen.
//!
//! A panic is caught. A stack overflow or a lack of memory is not, so a file names the readings that are under way. One
//! that is still there at the next start may only have met a kill or a power cut. So its text is set aside only when the
//! same reading has been cut short several times in a row.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use parking_lot::Mutex;
use vigil_data_dir::UNFINISHED_DOCUMENTS_FILE;
use vigil_model::Hash;

use crate::base::cluster::software::VERSION;

/// Fewer than the five starts after which systemd gives up.
const ATTEMPTS_MAX: u32 = 3;
const DOMAIN: &str = "vigil 2026 unfinished document";

/// There is one for the process, since that is what crashes.
static GUARD: OnceLock<Guard> = OnceLock::new();

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "it is set aside, because this node crashed while reading it; edit it, or to try again, stop the node and delete \
     `{UNFINISHED_DOCUMENTS_FILE}` in its data directory"
)]
pub(crate) struct SetAside;

/// Learns what earlier runs have left unfinished. The data directory must be locked.
pub(crate) fn open(data_dir: &Path) {
    GUARD.get_or_init(|| Guard::open(data_dir));
}

/// Runs `work`, which parses a stored text, unless that is set aside. `step` is one word that tells this work from other
/// work on the same text. Calls must not be nested.
pub(crate) fn read<T>(step: &str, text: &str, work: impl FnOnce() -> T) -> Result<T, SetAside> {
    match GUARD.get() {
        Some(guard) => guard.read(step, text, work),
        None => Ok(work()),
    }
}

pub(crate) fn is_set_aside(text: &str) -> bool {
    GUARD.get().is_some_and(|guard| {
        let state = guard.state.lock();
        !state.set_aside.is_empty() && state.set_aside.contains(&fingerprint(text))
    })
}

fn fingerprint(text: &str) -> String {
    Hash::of(DOMAIN, text.as_bytes()).to_hex()
}

struct Guard {
    state: Mutex<State>,
    /// Held while a reading is repeated, so that one that merely ran beside a crash is not blamed again.
    retrying: Mutex<()>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Reading {
    fingerprint: String,
    step: String,
}

#[derive(Default)]
struct State {
    path: PathBuf,
    file: Option<File>,
    /// The attempts of earlier runs, until one is finished.
    inherited: BTreeMap<Reading, u32>,
    /// What the file says: those, and the ones under way.
    unfinished: BTreeMap<Reading, u32>,
    /// By fingerprint.
    set_aside: BTreeSet<String>,
}

impl Guard {
    fn open(data_dir: &Path) -> Guard {
        let mut state = State { path: data_dir.join(UNFINISHED_DOCUMENTS_FILE), ..State::default() };
        let left = std::fs::read_to_string(&state.path).unwrap_or_default();
        // Another release may have mended the parser.
        for line in left.strip_prefix(&format!("{VERSION}\n")).unwrap_or_default().lines() {
            let [fingerprint, step, attempts] = line.split(' ').collect::<Vec<_>>()[..] else { continue };
            let Ok(attempts) = attempts.parse::<u32>() else { continue };
            if attempts >= ATTEMPTS_MAX {
                tracing::warn!(step, attempts, "a version of a document has ended this node, and is not read again");
                state.set_aside.insert(fingerprint.to_owned());
            }
            state.inherited.insert(Reading { fingerprint: fingerprint.to_owned(), step: step.to_owned() }, attempts);
        }
        state.unfinished = state.inherited.clone();
        Guard { state: Mutex::new(state), retrying: Mutex::default() }
    }

    fn read<T>(&self, step: &str, text: &str, work: impl FnOnce() -> T) -> Result<T, SetAside> {
        let reading = Reading { fingerprint: fingerprint(text), step: step.to_owned() };
        let is_retry = self.state.lock().inherited.contains_key(&reading);
        let _alone = if is_retry { Some(self.retrying.lock()) } else { None };
        self.state.lock().begin(&reading)?;
        let outcome = catch_unwind(AssertUnwindSafe(work));

        let mut state = self.state.lock();
        state.finish(&reading);
        outcome.map_err(|_| {
            tracing::error!(step, "reading a document has panicked, so it is set aside");
            state.set_aside.insert(reading.fingerprint);
            SetAside
        })
    }
}

impl State {
    fn begin(&mut self, reading: &Reading) -> Result<(), SetAside> {
        if self.set_aside.contains(&reading.fingerprint) {
            return Err(SetAside);
        }
        let earlier = self.inherited.get(reading).copied().unwrap_or(0);
        self.unfinished.insert(reading.clone(), earlier + 1);
        self.save();
        Ok(())
    }

    fn finish(&mut self, reading: &Reading) {
        self.inherited.remove(reading);
        self.unfinished.remove(reading);
        self.save();
    }

    fn save(&mut self) {
        if let Err(error) = self.write() {
            // A full disk must not keep documents from running.
            tracing::debug!(%error, "cannot note which documents are being read");
        }
    }

    /// It needs no sync, because it only has to outlast the process.
    fn write(&mut self) -> io::Result<()> {
        let file = match self.file.take() {
            Some(file) => file,
            None => File::options().write(true).create(true).truncate(false).mode(0o600).open(&self.path)?,
        };
        let mut text = format!("{VERSION}\n");
        text.extend(
            self.unfinished.iter().map(|(it, attempts)| format!("{} {} {attempts}\n", it.fingerprint, it.step)),
        );
        file.write_all_at(text.as_bytes(), 0)?;
        file.set_len(text.len() as u64)?;
        self.file = Some(file);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Leaves the file as a run does that reads the title of a text, and ends while it parses the rest.
    fn crash_in(dir: &Path, text: &str) {
        let guard = Guard::open(dir);
        guard.read("title", text, || ()).unwrap();
        let left = guard.read("rule", text, || std::fs::read(dir.join(UNFINISHED_DOCUMENTS_FILE)).unwrap()).unwrap();
        std::fs::write(dir.join(UNFINISHED_DOCUMENTS_FILE), left).unwrap();
    }

    #[test]
    fn only_crashes_in_a_row_set_a_text_aside() {
        let dir = tempfile::tempdir().unwrap();
        for _ in 0..ATTEMPTS_MAX {
            crash_in(dir.path(), "guilty");
            crash_in(dir.path(), "unlucky");
            crash_in(dir.path(), "unlucky");
            assert_eq!(Guard::open(dir.path()).read("rule", "unlucky", || ()), Ok(()));
        }
        assert_eq!(Guard::open(dir.path()).read("title", "guilty", || ()), Err(SetAside));
    }

    #[test]
    fn a_panic_sets_a_text_aside_until_the_next_start() {
        let dir = tempfile::tempdir().unwrap();
        let guard = Guard::open(dir.path());
        assert_eq!(guard.read::<()>("rule", "a", || panic!("a fault of the parser")), Err(SetAside));
        assert_eq!(guard.read("rule", "a", || ()), Err(SetAside));
        assert_eq!(guard.read("rule", "b", || ()), Ok(()));
        assert_eq!(Guard::open(dir.path()).read("rule", "a", || ()), Ok(()));
    }
}
