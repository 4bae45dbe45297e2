//! Verifies a data directory that no node has open, without modifying it.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use serde_json::json;
use vigil_backend::{WalkState, WalkStatus};
use vigil_client::{Exit, Failure};
use vigil_crdt::audit::{Round, UnrequestedHoles};
use vigil_crdt::{LogStore, StoreError};
use vigil_crdt_rocksdb::{Options, RocksStore};
use vigil_encryption::unlock_to_read;
use vigil_model::LogId;
use vigil_runtime::{DAMAGE_REMEDY, walk_status};
use vigil_settings::{Layers, load};
use vigil_verify::CheckpointFile;

use super::checkpoint_file;
use super::parallel::Threads;
use super::progress::Progress;
use super::resume::{self, Saved};
use super::verify::{VerifyArgs, report};
use crate::output::{Paint, print_json, print_stderr};
use crate::{Context, interrupt};

/// Interval at which progress is saved.
const SAVE_EVERY: Duration = Duration::from_secs(2);
/// How long Ctrl-C waits for the progress to be saved.
const LAST_NOTE: Duration = Duration::from_secs(3);
/// Size of a store from which reading all its files takes noticeable time.
const ANNOUNCED_BYTES: u64 = 1 << 30;
/// Store files that are open at a time. Logs are read in order, so few are needed.
const OPEN_FILES: u32 = 128;

/// Runs the verification to completion.
pub(super) fn run(context: &Context, args: &VerifyArgs, dir: &Path) -> Result<Exit, Failure> {
    let only = args.log.as_deref().map(log_of).transpose()?;
    let exported = args.checkpoint.as_deref().map(checkpoint_file::read).transpose()?;
    let store = open(dir)?;
    if let Some(only) = only.filter(|only| store.log_head(only).is_none()) {
        return Err(Failure::new(Exit::No, format!("{} holds nothing of log {only}", dir.display())));
    }
    let file = resume::file(dir);
    let saved = if args.resume { Saved::read(&file, only.as_ref()) } else { None };
    let round = match saved.map(|saved| saved.position()) {
        Some((place, before)) => Round::resume(&store, only.as_ref(), place, before).map_err(failed)?,
        None => Round::begin(&store, only.as_ref()),
    };
    for (log, seq, why) in store.recovered().cut {
        context.style.note(&format!("the end of log {log} is torn at seq {seq}: {why}; a start would cut it"));
    }
    let walk = Offline { store: &store, only, file: &file, context }.walk(round)?;
    // A failure to read the tables must not hide the other results.
    let tables = if only.is_none() && walk.damaged == 0 { table_damage(context, &store) } else { Ok(None) };
    // With damage, the requests themselves may be unreadable.
    let holes = match walk.damaged {
        0 => UnrequestedHoles::find(&store, only.as_ref()).map_err(failed)?,
        _ => UnrequestedHoles::default(),
    };
    let lost_end = write_ahead_damage(&store);
    let file_damage: Vec<_> = lost_end.iter().chain(tables.iter().flatten()).collect();
    // Finished: there is nothing to resume.
    let _ = std::fs::remove_file(&file);
    if context.style.json {
        let result = json!({ "verify": walk, "file_damage": file_damage, "erased_without_request": holes.count });
        print_json(result.to_string().as_bytes())?;
    }
    let exit = report(context, &walk, None)?;
    if let Some(first) = holes.first {
        let text = format!("events were erased without a request: {}, the first is {first}", holes.count);
        print_stderr(&context.style.paint_error(Paint::Red, &text));
    }
    if exported.is_none() && !context.style.json {
        context.style.note("not checked: whether the end of a log was cut off; that needs --checkpoint");
    }
    let differs = exported.is_some_and(|exported| differs(context, &store, &exported));
    file_damage.iter().for_each(|text| print_stderr(&context.style.paint_error(Paint::Red, text)));
    // A damaged table alone loses no event, as after a repair, so it is only a warning.
    if differs || holes.count > 0 || lost_end.is_some() { Ok(Exit::Integrity) } else { tables.map(|_| exit) }
}

fn write_ahead_damage(store: &RocksStore) -> Option<String> {
    let damage = store.engine().write_ahead_damage()?;
    Some(format!(
        "{damage}: unless a power failure interrupted the last write, a start drops later events and fetches what \
         peers hold"
    ))
}

/// Describes the first damage in rows that are superseded or belong to no log.
fn table_damage(context: &Context, store: &RocksStore) -> Result<Option<String>, Failure> {
    if store.stats().disk_bytes > ANNOUNCED_BYTES {
        context.style.note("verifying the checksums of the store's files");
    }
    match store.engine().verify_checksums() {
        Ok(()) => Ok(None),
        Err(error) if error.damaged => Ok(Some(format!(
            "warning: a store file is damaged outside its events: {}; a running node replaces it, and if the node does not \
             start, {DAMAGE_REMEDY}",
            error.why
        ))),
        Err(error) => Err(failed(StoreError::Io(error.why))),
    }
}

/// Prints the differences from the checkpoint, and returns whether there are any.
fn differs(context: &Context, store: &RocksStore, exported: &CheckpointFile) -> bool {
    let differences = vigil_verify::compare(store, exported);
    for difference in &differences {
        print_stderr(&context.style.paint_error(Paint::Red, &format!("not as in the checkpoint: {difference}")));
    }
    !differences.is_empty()
}

/// Opens the log store, given a data directory or the log's own directory.
pub(crate) fn open(dir: &Path) -> Result<RocksStore, Failure> {
    let log = if dir.join("log").is_dir() { dir.join("log") } else { dir.to_owned() };
    let keys = load(&Layers::of_process(None, Vec::new())).settings().storage.keys;
    let cipher = unlock_to_read(log.parent().unwrap_or(&log), &keys)
        .map_err(|error| Failure::new(Exit::Config, error.to_string()))?;
    let options = Options { cipher, open_files: Some(OPEN_FILES), ..Options::default() };
    RocksStore::open_apart(log, &options).map_err(|error| match error {
        StoreError::InUse(_) => Failure::new(Exit::No, format!("{} is in use by a running node", dir.display()))
            .hint("run `vigil audit verify` without --data-dir to verify through that node"),
        error => Failure::new(Exit::No, format!("{}: {error}", dir.display())),
    })
}

fn log_of(text: &str) -> Result<LogId, Failure> {
    let wrong = || Failure::new(Exit::Usage, format!("`{text}` is not a log; logs are written node.epoch"));
    LogId::parse(text).ok_or_else(wrong)
}

fn failed(error: StoreError) -> Failure {
    Failure::new(Exit::No, format!("verification did not finish: {error}"))
}

struct Offline<'a> {
    store: &'a RocksStore,
    only: Option<LogId>,
    file: &'a Path,
    context: &'a Context,
}

impl Offline<'_> {
    fn walk(&self, mut round: Round) -> Result<WalkStatus, Failure> {
        let progress = Progress::new(self.context.style);
        let stop = Arc::new(AtomicBool::new(false));
        let stopped = Arc::new(AtomicBool::new(false));
        on_interrupt(&progress, &stop, &stopped);
        let threads = Threads(std::thread::available_parallelism().map_or(1, usize::from));
        let mut saved = Instant::now();
        while round.step(self.store, &threads).map_err(failed)? {
            progress.at(&walk_status(WalkState::Running, Some(round.place()), round.report()));
            let stops = stop.load(Ordering::Relaxed);
            if stops || saved.elapsed() >= SAVE_EVERY {
                saved = Instant::now();
                self.save(&round);
            }
            if stops {
                stopped.store(true, Ordering::Release);
                std::thread::sleep(LAST_NOTE);
            }
        }
        progress.clear();
        // From here on Ctrl-C has nothing to wait for.
        stopped.store(true, Ordering::Release);
        Ok(walk_status(WalkState::Done, Some(round.place()), round.report()))
    }

    fn save(&self, round: &Round) {
        if let Err(error) = Saved::of(round, self.only.as_ref()).write(self.file) {
            tracing::debug!(%error, file = %self.file.display(), "cannot save the progress");
        }
    }
}

/// Makes Ctrl-C wait until the progress is saved.
fn on_interrupt(progress: &Progress, stop: &Arc<AtomicBool>, stopped: &Arc<AtomicBool>) {
    let stop = Arc::clone(stop);
    let stopped = Arc::clone(stopped);
    let on_interrupt = progress.interrupt_handler();
    interrupt::watch(move || {
        stop.store(true, Ordering::Relaxed);
        let until = Instant::now() + LAST_NOTE;
        while !stopped.load(Ordering::Acquire) && Instant::now() < until {
            std::thread::sleep(Duration::from_millis(5));
        }
        on_interrupt();
    });
}
