//! Moves the clock of nodes forward, so that a test need not wait for their timers.

use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use tempfile::NamedTempFile;

use crate::{Site, barrier};

/// A clock that several nodes can share. Between its jumps, it runs like the real one.
#[derive(Clone)]
pub struct TestClock {
    file: Arc<NamedTempFile>,
    offset: Arc<Mutex<Duration>>,
}

impl TestClock {
    pub fn start() -> TestClock {
        let file = NamedTempFile::new().expect("a place for tests");
        let clock = TestClock { file: Arc::new(file), offset: Arc::default() };
        clock.move_by(Duration::ZERO);
        clock
    }

    /// Returns a clock that shows the same time, and jumps by itself.
    pub fn split_off(&self) -> TestClock {
        let clock = TestClock::start();
        clock.move_by(*self.offset.lock().expect("no jump has panicked"));
        clock
    }

    /// Jumps by whole seconds, and waits until the nodes have done what became due.
    #[track_caller]
    pub fn advance(&self, time: Duration) {
        self.move_by(time);
        barrier::after_change();
    }

    fn move_by(&self, time: Duration) {
        let mut offset = self.offset.lock().expect("no jump has panicked");
        *offset += time;
        std::fs::write(self.file.path(), offset.as_secs().to_string()).expect("writable");
    }

    /// The nodes' time, since 1970.
    pub fn now(&self) -> Duration {
        let offset = *self.offset.lock().expect("no jump has panicked");
        SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970") + offset
    }

    /// Returns the arguments with which a node uses this clock.
    pub fn arguments(&self) -> [String; 2] {
        ["--test-clock".to_owned(), self.file.path().display().to_string()]
    }
}

impl Site {
    /// Like [`Site::wait`], while its [`TestClock`] gains a second after each attempt.
    #[track_caller]
    pub fn hurry(&self, what: &str, holds: impl Fn(&Site) -> bool) {
        let clock = self.clock.as_ref().expect("the site has a test clock");
        self.wait(what, |site| {
            if holds(site) {
                return true;
            }
            clock.advance(Duration::from_secs(1));
            false
        });
    }
}
