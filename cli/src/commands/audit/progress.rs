//! Shows the progress of a verification: a bar on a terminal, otherwise a line every ten seconds.

use std::cell::Cell;
use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressStyle};
use vigil_backend::WalkStatus;
use vigil_model::units::{count_text, events_text};

use crate::output::{OutputStyle, print_stderr};

/// Interval between progress lines.
const LINE_EVERY: Duration = Duration::from_secs(10);
/// Delay before the bar appears, so that short runs do not flicker.
const BAR_AFTER: Duration = Duration::from_millis(500);

/// Displays the progress.
pub(super) struct Progress {
    style: OutputStyle,
    bar: ProgressBar,
    began: Instant,
    last_line: Cell<Instant>,
}

impl Progress {
    pub(super) fn new(style: OutputStyle) -> Progress {
        let bar = if style.quiet { ProgressBar::hidden() } else { ProgressBar::new(0) };
        let bar_style = ProgressStyle::with_template("{bar:20} {percent:>3} %  {wide_msg}");
        let bar = bar.with_style(bar_style.expect("the template names what there is"));
        let now = Instant::now();
        Progress { style, bar, began: now, last_line: Cell::new(now) }
    }

    /// Updates the display.
    pub(super) fn at(&self, walk: &WalkStatus) {
        if self.bar.is_hidden() {
            if !self.style.quiet && self.last_line.get().elapsed() >= LINE_EVERY {
                self.last_line.set(Instant::now());
                print_stderr(&format!("{} of {} blocks and rows, {}", walk.done, walk.total, amount(walk)));
            }
        } else if self.began.elapsed() >= BAR_AFTER {
            self.bar.set_length(walk.total);
            self.bar.set_message(amount(walk));
            self.bar.set_position(walk.done);
        }
    }

    /// Returns a closure that clears the bar and prints the Ctrl-C message.
    pub(super) fn interrupt_handler(&self) -> impl FnOnce() + Send + use<> {
        let bar = self.bar.clone();
        let quiet = self.style.quiet;
        move || {
            bar.finish_and_clear();
            if !quiet {
                print_stderr("interrupted; continue with --resume");
            }
        }
    }

    /// Removes the bar.
    pub(super) fn clear(&self) {
        self.bar.finish_and_clear();
    }
}

fn amount(walk: &WalkStatus) -> String {
    match walk.damaged {
        0 => events_text(walk.events),
        damaged => format!("{}, {} places damaged", events_text(walk.events), count_text(damaged)),
    }
}
