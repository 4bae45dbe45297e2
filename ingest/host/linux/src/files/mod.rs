//! Watches files. Notices of the kernel only say where to look; every event comes from comparing what is there.

mod notices;
mod scan;

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use vigil_host::files::{Files, States, short_lived};
use vigil_host::{Gap, Loss, Subject};

use self::scan::{Scanner, key};
use crate::now;
use crate::watchers::Context;

/// Changes within this time become one event.
const TICK: Duration = Duration::from_secs(1);
/// The kernel does not announce writes through a mapping, another hard link or another machine.
const FULL_SCAN_INTERVAL: Duration = Duration::from_secs(3600);
const FULL_SCAN_INTERVAL_WITHOUT_NOTICES: Duration = Duration::from_secs(60);

struct Watcher<'c> {
    context: &'c Context,
    scanner: Scanner<'c>,
    files: Files,
    /// Since when there have been changes that are not stored.
    unsaved_since: Option<Instant>,
    save_failure: Option<Gap>,
}

pub(crate) fn watch(context: &Context) {
    let files = context.recall(Subject::Files);
    let scanner = Scanner::new(context);
    let mut watcher = Watcher { context, scanner, files, unsaved_since: Some(Instant::now()), save_failure: None };
    let tops: Vec<PathBuf> = context.scope.watch.iter().map(PathBuf::from).collect();
    let before = watcher.files.adopt(&context.scope);
    for top in &tops {
        let found = watcher.scanner.scan(top, &watcher.files);
        if watcher.scanner.is_absent(&key(top)) {
            tracing::warn!("{} does not exist, and is watched from when it appears", top.display());
        }
        watcher.files.learn(&found, &before);
        watcher.report(top, found);
    }
    let sandbox_gaps = context.host.sandbox_gaps(&tops);
    let mut last_full_scan = Instant::now();
    loop {
        context.set_gaps(
            Subject::Files,
            [sandbox_gaps.clone(), watcher.scanner.gaps(), Vec::from_iter(watcher.save_failure.clone())].concat(),
        );
        if !context.pause(Subject::Files, TICK.min(context.scope.poll)) {
            return;
        }
        watcher.save();
        let has_overflowed = watcher.follow_notices();
        let has_notices = watcher.scanner.notices.are_complete();
        let interval = if has_notices { FULL_SCAN_INTERVAL } else { FULL_SCAN_INTERVAL_WITHOUT_NOTICES };
        let is_due = has_overflowed || last_full_scan.elapsed() >= interval;
        for top in &tops {
            // Nothing announces that a watched path itself appears or is replaced.
            if is_due || watcher.scanner.has_changed(top, &watcher.files) {
                watcher.examine(top);
            }
        }
        if is_due {
            last_full_scan = Instant::now();
        }
    }
}

impl Watcher<'_> {
    /// Examines what the kernel has announced. Returns whether notices were lost.
    fn follow_notices(&mut self) -> bool {
        let announced = self.scanner.notices.take();
        let is_wanted = |path: &&PathBuf| !self.context.scope.ignores(&key(path));
        let unknown = announced.created.iter().filter(is_wanted).map(|path| key(path));
        let unknown: Vec<String> = unknown.filter(|path| self.files.get(path).is_none()).collect();
        announced.changed.iter().for_each(|path| self.examine(path));
        let gone = unknown.iter().filter(|path| self.files.get(path).is_none() && self.scanner.is_absent(path));
        self.context.send(gone.map(|path| short_lived(path, now())));
        if announced.has_overflowed {
            self.context.send_loss(Subject::Files, Loss::Kernel, 1);
        }
        announced.has_overflowed
    }

    fn examine(&mut self, top: &Path) {
        let found = self.scanner.scan(top, &self.files);
        self.report(top, found);
    }

    fn report(&mut self, top: &Path, found: States) {
        let events = self.files.replace(&key(top), found, |id| self.context.host.user(id), now());
        if !events.is_empty() {
            self.unsaved_since.get_or_insert_with(Instant::now);
        }
        self.context.send(events);
    }

    fn save(&mut self) {
        // The whole state is written each time, so a large one waits longer.
        let delay = Duration::from_millis(self.files.count() as u64);
        if self.unsaved_since.is_some_and(|since| since.elapsed() >= delay) {
            let saved = self.context.remember(Subject::Files, &self.files);
            self.unsaved_since = self.unsaved_since.filter(|_| saved != Ok(true));
            self.save_failure = saved.err();
        }
    }
}
