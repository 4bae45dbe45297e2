//! Reads what a process runs, and hashes programs and files.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Read};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use rustix::fs::{Mode, OFlags};
use sha2::{Digest, Sha256};
use vigil_host::files::Version;
use vigil_host::limits::{
    COMMAND_LINE_BYTES_MAX, FILE_SYSTEM_PATIENCE, HASHED_BYTES_MAX, LATE_HASH_PATIENCE, PROGRAM_HASHES_MAX,
};
use vigil_host::processes::{Program, parse_status};
use vigil_host::{Loss, Subject, text_of};
use vigil_model::Timestamp;

use crate::deadline::Deadline;
use crate::host::{Host, path_of_open, read_start, version};
use crate::now;
use crate::watchers::Context;

/// The `loginuid` of a process that belongs to no login.
const NO_LOGIN: u32 = u32::MAX;

/// What has to be read while a process lives. The slower rest can follow when it is gone.
pub(crate) struct Glimpse {
    pub(crate) program: Program,
    user_id: Option<u32>,
    /// A handle of the program's file. Taking it does not touch the file system, which may hang.
    image: Option<File>,
}

impl Glimpse {
    /// Reads the most telling facts first, since the process may end at any moment.
    pub(crate) fn of(host: &Host, pid: u32) -> Glimpse {
        let directory = host.proc_path(&pid.to_string());
        let image = rustix::fs::open(directory.join("exe"), OFlags::PATH | OFlags::CLOEXEC, Mode::empty());
        let image = image.ok().map(File::from);
        let command_line = read_start(&directory.join("cmdline"), COMMAND_LINE_BYTES_MAX as u64 + 2);
        let later_link = fs::read_link(directory.join("exe"));
        let status = read_start(&directory.join("status"), 1024).unwrap_or_default();
        let working_directory = fs::read_link(directory.join("cwd"));
        let login_id = fs::read_to_string(directory.join("loginuid"));

        let status = String::from_utf8_lossy(&status);
        let (name, user_id) = parse_status(&status).unzip();
        let mut program = Program {
            name: name.map(str::to_owned),
            directory: working_directory.ok().map(|path| text_of(path.as_os_str().as_bytes())),
            login_id: login_id.ok().and_then(|id| id.trim().parse().ok()).filter(|id| *id != NO_LOGIN),
            ..Program::default()
        };
        program.set_command_line(&command_line.unwrap_or_default());
        if let Some(link) = image.as_ref().and_then(|image| fs::read_link(path_of_open(image)).ok()) {
            program.set_image(link.as_os_str().as_bytes());
            if later_link.is_ok_and(|later| !link.as_os_str().as_bytes().starts_with(later.as_os_str().as_bytes())) {
                // It has executed another program meanwhile, to which the command line may belong.
                program = Program { name: None, command_line: None, ..program };
            }
        }
        Glimpse { program, user_id, image }
    }

    pub(crate) fn without_hash(self, host: &Host) -> Program {
        Program { user: self.user_id.and_then(|id| host.user(id)), ..self.program }
    }

    /// The wait for the hash counts from `seen`.
    pub(crate) fn with_hash(mut self, context: &Context, hashes: &mut Hashes, seen: Timestamp) -> Program {
        let age = Duration::from_millis(u64::try_from(now().millis() - seen.millis()).unwrap_or(0));
        let patience = FILE_SYSTEM_PATIENCE.saturating_sub(age).max(LATE_HASH_PATIENCE);
        let path = self.program.image.as_deref().unwrap_or_default();
        let sha256 = self.image.take().map(|image| hashes.of(path, image, patience));
        if sha256 == Some(None) {
            context.send_loss(Subject::Processes, Loss::NoHash, 1);
        }
        Program { sha256: sha256.flatten(), ..self.without_hash(&context.host) }
    }
}

/// The hashes of programs, by device and version.
type Known = Mutex<BTreeMap<(u64, Version), String>>;

#[derive(Default)]
pub(crate) struct Hashes {
    known: Arc<Known>,
    deadline: Deadline,
}

impl Hashes {
    /// A hash that comes too late for this start serves the next.
    fn of(&mut self, path: &str, image: File, patience: Duration) -> Option<String> {
        let known = self.known.clone();
        self.deadline.run(path, patience, move || look_up(&known, &image))?
    }
}

fn look_up(known: &Known, image: &File) -> Option<String> {
    let metadata = image.metadata().ok().filter(|metadata| metadata.size() <= HASHED_BYTES_MAX)?;
    let key = (metadata.dev(), version(&metadata));
    if let Some(hash) = known.lock().get(&key) {
        return Some(hash.clone());
    }
    let hash = sha256(image).ok()?;
    let mut known = known.lock();
    if known.len() >= PROGRAM_HASHES_MAX {
        known.clear();
    }
    known.insert(key, hash.clone());
    Some(hash)
}

/// Hashes the regular file that a handle names.
pub(crate) fn sha256(handle: &File) -> io::Result<String> {
    // A plain open would wait for whoever holds a lease on it.
    let file = rustix::fs::open(path_of_open(handle), OFlags::NONBLOCK | OFlags::CLOEXEC, Mode::empty())?;
    // It may grow while it is read.
    let mut file = File::from(file).take(HASHED_BYTES_MAX);
    let mut hasher = Sha256::new();
    let mut buffer = vec![0; 64 * 1024];
    loop {
        match file.read(&mut buffer)? {
            0 => return Ok(data_encoding::HEXLOWER.encode(&hasher.finalize())),
            length => hasher.update(&buffer[..length]),
        }
    }
}
