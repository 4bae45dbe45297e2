//! Shows progress in bytes: a bar on a terminal, otherwise a line every ten seconds.

use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressStyle};
use vigil_model::units::size_round;

use super::{OutputStyle, print_stderr};

/// Interval between progress lines.
const LINE_EVERY: Duration = Duration::from_secs(10);

/// Progress display for a number of bytes.
pub(crate) struct BytesBar {
    bar: ProgressBar,
    quiet: bool,
    last_line: Instant,
}

impl BytesBar {
    pub(crate) fn new(style: &OutputStyle) -> BytesBar {
        let bar = if style.quiet { ProgressBar::hidden() } else { ProgressBar::new(0) };
        let bar_style = ProgressStyle::with_template("{bar:20} {percent:>3} %  {wide_msg}");
        let bar = bar.with_style(bar_style.expect("the template names what there is"));
        BytesBar { bar, quiet: style.quiet, last_line: Instant::now() }
    }

    /// Reports that `done` of `total` bytes are complete.
    pub(crate) fn at(&mut self, done: u64, total: u64) {
        self.show(done, total, format!("{} of {}", size_round(done), size_round(total)));
    }

    /// Like [`BytesBar::at`], in any unit and with the caller's text.
    pub(crate) fn show(&mut self, done: u64, total: u64, text: String) {
        if !self.bar.is_hidden() {
            self.bar.set_length(total);
            self.bar.set_position(done);
            self.bar.set_message(text);
        } else if !self.quiet && self.last_line.elapsed() >= LINE_EVERY {
            self.last_line = Instant::now();
            print_stderr(&text);
        }
    }

    /// Clears the bar.
    pub(crate) fn end(&self) {
        self.bar.finish_and_clear();
    }
}
