//! Follows growing files across rotation, truncation and restarts.
//!
//! A file is identified by device, inode and its first bytes. A renamed file is read until it goes idle; a truncated
//! one is read again from the start. A new file, compressed or not, that starts with what was read from a vanished or
//! truncated file is a rotation copy and is read from the original's position. Positions are saved only after the
//! preceding events are stored, so a crash may duplicate the last events but loses none. Events that the node refuses
//! are read again in the same way.
//!
//! Each file has an account, which ends as read to its end or as a reported gap.
//!
//! A log is followed by name. Earlier files that were rotated before they were seen are recognised by their rotated
//! names, and are read if they were modified after following started.
//!
//! An event that is incomplete when its file is rotated (parts of a container line, lines of a stack trace, a line cut
//! by truncation) continues in the next file: the decoder moves there once the earlier file is read to its end. Until
//! the event is stored, the positions record its lines in the earlier file, and a restart reads those again.
//!
//! A split event waits five seconds for its rest; container line parts wait ten, and are joined up to 192 KiB. An
//! unterminated last line becomes an event when its file is rotated or removed. Leading NUL bytes are skipped: they
//! appear after truncation if the writer did not open its log in append mode.

mod accounts;
mod arrivals;
mod catch;
mod find;
mod follow;
mod gap;
mod input;
mod logs;
mod mark;
mod names;
mod open;
mod origin;
mod positions;
mod prefix;
mod reading;
mod scan;
mod succession;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use tokio::runtime::Handle;
use vigil_ingest::Spec;

use crate::batcher::Batcher;
use crate::control::Job;
use crate::error::SourceError;
use crate::kubernetes::Pods;
use accounts::Missing;
use arrivals::Arrivals;
use catch::Caught;
use find::Globs;
use follow::{Follow, Predecessor};
use mark::FileId;
use positions::Positions;
use scan::{Obstacle, Seen};
pub(crate) use succession::pass_on;

/// Interval between checks of open files for new data.
const POLL: Duration = Duration::from_millis(150);
/// Interval between scans for new files.
const SCAN: Duration = Duration::from_secs(2);
/// A new file brings the next scan forward, but scans take at most one part in this many of the time.
const SCAN_SHARE: u32 = 20;
/// Without news, they take one part in this many, but are no further apart than `SCAN_MAX`.
const IDLE_SCAN_SHARE: u32 = 100;
const SCAN_MAX: Duration = Duration::from_secs(10);
/// A longer pause between two rounds means that the files were not watched.
const ROUNDS_APART_MAX: Duration = Duration::from_secs(2);
/// Idle time after which a file that no longer matches is closed. One that was only renamed is found again when it
/// grows.
const GONE_AFTER: Duration = Duration::from_secs(10);
/// Idle time after which any file is closed. It is reopened when it grows.
const CLOSED_AFTER: Duration = Duration::from_secs(300);
/// Interval between scans while files wait for their turn to be opened.
const CROWDED_SCAN: Duration = Duration::from_millis(600);
/// Maximum number of chunks read from one file before moving to the next.
const PIECES: usize = 32;
/// How long files are read before waiting for their events to be stored.
const ROUND: Duration = Duration::from_millis(500);
/// Delay before refused events are read again.
const REFUSED_FOR: Duration = Duration::from_secs(1);
/// Interval between saves of the positions while files grow.
const SAVE: Duration = Duration::from_secs(1);

/// Checks that a source can start: validates its globs, creates the state directory and loads the positions.
pub(crate) fn check(spec: &Spec, state: &Path) -> Result<(), SourceError> {
    Globs::of(spec)?;
    std::fs::create_dir_all(state).map_err(|source| SourceError::State { path: state.to_owned(), source })?;
    Positions::load(state, &spec.name).map(drop)
}

/// Reads until stopped. Blocks the calling thread.
pub(crate) fn listen(state: &Path, open_max: Arc<AtomicUsize>, job: Job) {
    let spec = &job.source().spec;
    match Globs::of(spec).and_then(|globs| Ok((globs, Positions::load(state, &spec.name)?))) {
        Ok((globs, positions)) => Watcher::new(globs, positions, open_max, job).run(),
        Err(error) => job.note(&error.to_string()),
    }
}

/// Starts fetching pod labels, if the source wants them.
fn start_pods(job: &Job) -> Option<Pods> {
    let settings = job.source().spec.kubernetes.as_ref().filter(|settings| settings.labels)?;
    let pods = Pods::start(job.intake.pod_api(settings)?);
    pods.inspect_err(|error| job.note(&format!("cannot fetch pod labels: {error}"))).ok()
}

struct Watcher {
    job: Job,
    gather: Batcher,
    runtime: Handle,
    globs: Globs,
    positions: Positions,
    open: BTreeMap<FileId, Follow>,
    arrivals: Arrivals,
    caught: BTreeMap<FileId, Caught>,
    missing: Missing,
    /// The file system has reported a change since the last scan.
    wants_scan: bool,
    /// The last scan has left something for the next one to decide.
    has_open_questions: bool,
    /// When the previous round of reading began, and when the current one did.
    rounds: [Option<Instant>; 2],
    /// The source's share of the file descriptors.
    open_max: Arc<AtomicUsize>,
    /// The first file for which the last scan had no descriptor. The next scan starts with it.
    next_to_open: Option<FileId>,
    /// Why paths cannot be read, as the current scan has found.
    problems: Vec<String>,
    /// The file read last. The next round starts after it.
    last: Option<FileId>,
    /// Files found by the last scan.
    seen: BTreeMap<FileId, Seen>,
    /// Maps truncated files that have no new data yet to their copies.
    copies: BTreeMap<FileId, FileId>,
    /// Set if events get the labels of their Kubernetes pods.
    pods: Option<Pods>,
    from_end: bool,
    /// No scan has run yet.
    first: bool,
    next_save: Instant,
}

impl Watcher {
    fn new(globs: Globs, positions: Positions, open_max: Arc<AtomicUsize>, job: Job) -> Watcher {
        let from_end = job.source().spec.from_end && !positions.knows(&globs);
        Watcher {
            gather: Batcher::new(&job),
            runtime: Handle::current(),
            globs,
            positions,
            open: BTreeMap::new(),
            arrivals: Arrivals::new(),
            caught: BTreeMap::new(),
            missing: Missing::new(),
            wants_scan: false,
            has_open_questions: false,
            rounds: [None; 2],
            open_max,
            next_to_open: None,
            problems: Vec::new(),
            last: None,
            seen: BTreeMap::new(),
            copies: BTreeMap::new(),
            pods: start_pods(&job),
            from_end,
            first: true,
            next_save: job.intake.instant(),
            job,
        }
    }

    fn run(mut self) {
        let mut scan = self.now();
        let mut early_scan = scan;
        while !self.job.is_stopping() {
            let has_new_settings = self.job.changed();
            self.positions.sync_date_order(&self.job.source().decoder_config.dates);
            if has_new_settings {
                self.open.values_mut().for_each(|follow| follow.follow(&self.job, &mut self.gather));
            }
            self.rounds = [self.rounds[1], Some(self.now())];
            let busy = self.read();
            if !self.keep() {
                break;
            }
            self.close();
            self.hand_over();
            self.take_news();
            let is_due = scan <= self.now() || early_scan <= self.now() && self.wants_scan;
            // A copy is recognised by the content that its original lost, so truncation must be noticed first.
            if is_due || self.open.values().any(Follow::is_truncated) {
                let began = self.now();
                self.scan();
                let took = self.now() - began;
                early_scan = began + took * SCAN_SHARE;
                scan = self.now() + self.time_to_next_scan(took);
                // The scan may have opened files of which no notice was taken yet.
                self.take_news();
                continue;
            }
            if self.next_save <= self.now() {
                self.save();
            }
            if !busy {
                self.pause(POLL);
            }
        }
        if !self.job.is_abandoned() {
            self.read_last_chances();
        }
        self.open.values_mut().for_each(|follow| follow.rest(&self.job, &mut self.gather));
        // Even if the flush is abandoned, the positions cover only stored events.
        if self.keep() {
            // A truncation that is noticed only now has kept the last events from being recorded.
            for follow in self.open.values().filter(|follow| follow.is_truncated() && !follow.has_rest()) {
                follow.note_truncated(&mut self.positions);
            }
        }
        self.retire_open_files(|_| false);
        self.save();
        self.job.counts().set_unread_paths(None);
    }

    fn time_to_next_scan(&self, last_took: Duration) -> Duration {
        match self.next_to_open {
            Some(_) => CROWDED_SCAN,
            None if self.has_open_questions => SCAN,
            None => (last_took * IDLE_SCAN_SHARE).clamp(SCAN, SCAN_MAX),
        }
    }

    /// Returns whether the files have been watched without a break since the round before this one.
    fn is_attentive(&self) -> bool {
        self.rounds[0].is_some_and(|previous| self.now() - previous <= ROUNDS_APART_MAX)
    }

    /// Before a stop, reads the files that could not be opened again afterwards.
    fn read_last_chances(&mut self) {
        self.take_news();
        self.scan();
        let end = self.now() + ROUND;
        let ids: Vec<FileId> = self.open.keys().copied().filter(|id| !self.is_in_reach(*id)).collect();
        for id in ids {
            self.open.entry(id).and_modify(|follow| follow.before = None);
            self.read_file(id, end);
            if let Some(follow) = self.open.get_mut(&id).filter(|follow| follow.is_at_end()) {
                follow.finish(&self.job, &mut self.gather);
            }
        }
    }

    /// Reads chunks from each file in turn for one round. Returns whether there may be more data.
    fn read(&mut self) -> bool {
        let mut busy = false;
        let end = self.now() + ROUND;
        let mut turns: Vec<FileId> = self.open.keys().copied().collect();
        let next = turns.partition_point(|id| Some(*id) <= self.last);
        turns.rotate_left(next);
        for id in turns {
            busy |= self.read_file(id, end);
            self.last = Some(id);
            if self.now() >= end {
                return true;
            }
        }
        busy
    }

    /// Reads chunks from one file. Returns whether there were any.
    fn read_file(&mut self, id: FileId, end: Instant) -> bool {
        let follow = self.open.get_mut(&id).expect("it is open");
        if let Some(pods) = &mut self.pods
            && !follow.describe_pod(pods, &self.job, &mut self.gather)
        {
            return false;
        }
        for piece in 0..PIECES {
            match follow.step(&self.job, &mut self.gather) {
                Ok(true) => {}
                Ok(false) => return piece > 0,
                Err(error) => {
                    self.job.note(&format!("{}: {error}", follow.path()));
                    follow.give_up();
                    if follow.content().packed {
                        self.seen.entry(id).and_modify(|seen| seen.obstacle = Some(Obstacle::Damaged));
                    }
                }
            }
            let has_room = self.runtime.block_on(self.gather.make_room(&mut self.job));
            if !has_room || self.job.intake.instant() >= end {
                break;
            }
        }
        true
    }

    /// Waits until the events read are stored, then updates the positions. Returns `false` if the job was abandoned.
    fn keep(&mut self) -> bool {
        self.write_gaps();
        let kept = self.runtime.block_on(self.gather.flush(&mut self.job));
        if self.job.is_abandoned() {
            return false;
        }
        if kept.is_err() {
            self.go_back();
            return true;
        }
        self.positions.stored_gaps();
        let now = self.seconds();
        for follow in self.open.values_mut() {
            if let Err(error) = follow.keep(now, &mut self.positions) {
                self.job.note(&format!("{}: {error}", follow.path()));
            }
        }
        self.positions.release(|id| self.open.get(&id).is_some_and(Follow::began_before));
        true
    }

    /// Rewinds every file to its last stored position after the node refused events.
    fn go_back(&mut self) {
        let begun = self.positions.go_back();
        for (id, follow) in std::mem::take(&mut self.open) {
            let path = follow.path().to_owned();
            match follow.go_back(&self.positions, &self.job, &mut self.gather) {
                Ok(Some(follow)) => drop(self.open.insert(id, follow)),
                // The next scan re-examines the file.
                Ok(None) => {}
                Err(error) => self.job.note(&format!("{path}: {error}")),
            }
        }
        for (next, id) in begun {
            self.open.entry(next).and_modify(|next| next.before = Some(Predecessor { id, is_copy: true }));
        }
        let awaited: Vec<FileId> = self.open.values().filter_map(|follow| Some(follow.before?.id)).collect();
        for id in awaited {
            self.open.entry(id).and_modify(Follow::expect_next);
        }
        self.pause(REFUSED_FOR);
    }

    /// Closes files from which no more data is expected. Their events are already stored.
    fn close(&mut self) {
        let now = self.gather.clock();
        let mut closing = Vec::new();
        for follow in self.open.values_mut() {
            let silent = |time| follow.is_silent(time, now);
            // A writer may take a moment to leave a file that was idle when it was moved.
            let gone = !follow.found && now - follow.found_until >= GONE_AFTER && silent(GONE_AFTER);
            let closed = silent(CLOSED_AFTER);
            let ended = || gone || closed && follow.began_before() || silent(GONE_AFTER) && follow.is_replaced();
            if follow.has_rest() && ended() {
                // The last line is unterminated. It is stored in the next round, and then the file is closed.
                follow.finish(&self.job, &mut self.gather);
                self.gather.hand_on();
            } else if gone || closed || follow.is_over() {
                closing.push(follow.id);
            }
        }
        for id in closing {
            let follow = self.open.remove(&id).expect("it is open");
            if !follow.is_over() {
                self.leave_idle(&follow);
            }
        }
    }

    /// Returns whether the last scan has found the file under any name.
    fn is_in_reach(&self, id: FileId) -> bool {
        self.seen.get(&id).is_some_and(|seen| seen.has_name)
    }

    fn save(&mut self) {
        self.next_save = self.now() + SAVE;
        self.positions.sync_date_order(&self.job.source().decoder_config.dates);
        if let Err(error) = self.positions.save_as_of(self.job.now().0) {
            self.job.note(&format!("cannot save file positions: {error}"));
        }
    }

    /// Waits for `time`, or until the source is stopped.
    fn pause(&mut self, time: Duration) {
        let pause = self.job.intake.pause(time);
        self.runtime.block_on(async {
            tokio::select! {
                biased;
                () = self.job.stopping() => {}
                () = pause => {}
            }
        });
    }

    fn now(&self) -> Instant {
        self.job.intake.instant()
    }

    fn seconds(&self) -> i64 {
        self.job.now().0 / 1_000_000_000
    }

    /// Closes the files that have been idle longest, until `wanted` more can be opened. Returns `false` if too many are
    /// busy.
    fn make_place(&mut self, wanted: usize) -> bool {
        while self.open.len() + wanted > self.open_max.load(Ordering::Relaxed) {
            let movable = self.open.values().filter(|follow| follow.may_yield());
            let Some(id) = movable.min_by_key(|follow| follow.last_read()).map(|follow| follow.id) else {
                return false;
            };
            self.open.remove(&id);
        }
        true
    }
}
