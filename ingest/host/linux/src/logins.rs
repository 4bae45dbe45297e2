//! Follows `/var/log/wtmp` and `btmp`.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Read, Seek, SeekFrom};
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use serde::{Deserialize, Serialize};
use vigil_host::limits::LOGINS_PER_LOOK_MAX;
use vigil_host::logins::{self, RECORD_BYTES, Sessions};
use vigil_host::{Gap, Subject};

use crate::watchers::Context;

const SESSIONS: &str = "/var/log/wtmp";
const FAILURES: &str = "/var/log/btmp";

#[derive(Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
struct Position {
    inode: u64,
    offset: u64,
    /// When the file had last been written, in seconds.
    modified: i64,
}

/// A position is `None` before the first look, which skips the past.
#[derive(Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
struct Positions {
    sessions: Option<Position>,
    failures: Option<Position>,
}

pub(crate) fn watch(context: &Context) {
    let mut stored: Positions = context.recall(Subject::Logins);
    let mut positions = stored;
    let mut sessions = Sessions::default();
    loop {
        let mut gaps = Vec::new();
        // The events of the previous look have had time to be stored.
        if positions != stored {
            match context.remember(Subject::Logins, &positions) {
                Ok(true) => stored = positions,
                Ok(false) => {}
                Err(gap) => gaps.push(gap),
            }
        }
        match new_records(&context.host.path(SESSIONS), &mut positions.sessions) {
            Ok(bytes) => {
                context.send(bytes.as_chunks::<RECORD_BYTES>().0.iter().filter_map(|record| sessions.take(record)))
            }
            Err(error) => gaps.push(gap("logins", SESSIONS, &error)),
        }
        match new_records(&context.host.path(FAILURES), &mut positions.failures) {
            Ok(bytes) => {
                context.send(bytes.as_chunks::<RECORD_BYTES>().0.iter().filter_map(|record| logins::failure(record)))
            }
            Err(error) => gaps.push(gap("failed logins", FAILURES, &error)),
        }
        context.set_gaps(Subject::Logins, gaps);
        if !context.pause(Subject::Logins, context.scope.poll) {
            return;
        }
    }
}

fn gap(what: &str, path: &str, error: &io::Error) -> Gap {
    let detail = format!("{what} are missed, since {path} cannot be read: {error}");
    let fix = "collect the journal or auth.log instead, and leave `logins` out of `collect`";
    match error.kind() {
        ErrorKind::PermissionDenied => Gap::unprivileged(Subject::Logins, detail),
        _ => Gap::new(Subject::Logins, detail, fix),
    }
}

/// Returns the whole records after the position, and moves it.
fn new_records(path: &Path, position: &mut Option<Position>) -> io::Result<Vec<u8>> {
    let file = File::open(path).inspect_err(|error| {
        if error.kind() == ErrorKind::NotFound {
            // If it appears, all of it is new.
            position.get_or_insert_default();
        }
    })?;
    let metadata = file.metadata()?;
    let end = metadata.size() - metadata.size() % RECORD_BYTES as u64;
    let position = position.get_or_insert(Position { inode: metadata.ino(), offset: end, modified: metadata.mtime() });
    if position.inode != metadata.ino()
        && let Some(rotated) = rotated(path, position.inode)
    {
        let rest = read_from(&rotated, position)?;
        if !rest.is_empty() {
            return Ok(rest);
        }
    }
    if position.inode != metadata.ino() || position.offset > end {
        *position = Position { inode: metadata.ino(), offset: 0, ..*position };
        skip_known(&file, position)?;
    }
    position.modified = metadata.mtime();
    read_from(&file, position)
}

/// Finds the file under its new name, such as `wtmp.1` or `wtmp-20270101`.
fn rotated(path: &Path, inode: u64) -> Option<File> {
    let name = path.file_name()?.as_encoded_bytes();
    let entries = fs::read_dir(path.parent()?).ok()?.flatten();
    let mut namesakes = entries.filter(|entry| entry.file_name().as_encoded_bytes().starts_with(name));
    File::open(namesakes.find(|entry| entry.metadata().is_ok_and(|found| found.ino() == inode))?.path()).ok()
}

/// A file that was shortened or replaced may begin with records that have been reported.
fn skip_known(file: &File, position: &mut Position) -> io::Result<()> {
    let known_until = position.modified.saturating_mul(1000);
    let is_new = |record: &[u8; RECORD_BYTES]| logins::time_of(record).is_some_and(|time| time.millis() >= known_until);
    loop {
        let start = position.offset;
        let bytes = read_from(file, position)?;
        let first_new = bytes.as_chunks::<RECORD_BYTES>().0.iter().position(is_new);
        if first_new.is_some() || bytes.is_empty() {
            position.offset = start + (first_new.unwrap_or(0) * RECORD_BYTES) as u64;
            return Ok(());
        }
    }
}

fn read_from(mut file: &File, position: &mut Position) -> io::Result<Vec<u8>> {
    file.seek(SeekFrom::Start(position.offset))?;
    let mut bytes = Vec::new();
    file.take((LOGINS_PER_LOOK_MAX * RECORD_BYTES) as u64).read_to_end(&mut bytes)?;
    bytes.truncate(bytes.len() - bytes.len() % RECORD_BYTES);
    position.offset += bytes.len() as u64;
    Ok(bytes)
}
