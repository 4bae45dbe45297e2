//! Shows ingest progress: a bar on a terminal, otherwise a line every ten seconds.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressStyle};
use vigil_model::units::{count_text, events_text, size_round, span_round};

use super::Totals;
use super::input::Input;
use crate::output::{OutputStyle, Paint, print_stderr};

/// Interval between progress lines.
const LINE_EVERY: Duration = Duration::from_secs(10);
/// Delay before the bar appears, so that it does not flicker on short runs.
const BAR_AFTER: Duration = Duration::from_millis(500);

/// Progress display for an ingest run.
pub(super) struct Progress {
    style: OutputStyle,
    bar: ProgressBar,
    /// On-disk bytes of all inputs; 0 if the size of any is unknown.
    total: u64,
    accepted: Arc<AtomicU64>,
    began: Instant,
    last_line: Instant,
}

impl Progress {
    pub(super) fn new(style: OutputStyle, inputs: &[Input]) -> Progress {
        let known = inputs.iter().all(|input| input.length > 0);
        let total = if known { inputs.iter().map(|input| input.length).sum() } else { 0 };
        let bar = if style.quiet { ProgressBar::hidden() } else { bar(total) };
        let now = Instant::now();
        Progress { style, bar, total, accepted: Arc::default(), began: now, last_line: now }
    }

    /// Returns the Ctrl-C handler that prints the final message. `resume` says how to continue.
    pub(super) fn interrupt_handler(&self, resume: Option<String>) -> impl FnOnce() + Send + use<> {
        let bar = self.bar.clone();
        let accepted = Arc::clone(&self.accepted);
        let quiet = self.style.quiet;
        move || {
            bar.finish_and_clear();
            if !quiet {
                print_stderr(&format!(
                    "interrupted: {} accepted until then",
                    events_text(accepted.load(Ordering::Relaxed))
                ));
                if let Some(resume) = resume {
                    print_stderr(&format!("hint: {resume} to continue"));
                }
            }
        }
    }

    /// Updates the display after a batch that ends `read` bytes into the inputs.
    pub(super) fn update(&mut self, read: u64, totals: &Totals) {
        self.accepted.store(totals.accepted, Ordering::Relaxed);
        if self.bar.is_hidden() {
            self.report_periodically(read, totals);
        } else if self.began.elapsed() >= BAR_AFTER {
            self.bar.set_message(self.beside_bar(read, totals));
            self.bar.set_position(read);
        }
    }

    fn report_periodically(&mut self, read: u64, totals: &Totals) {
        if !self.style.quiet && self.last_line.elapsed() >= LINE_EVERY {
            self.last_line = Instant::now();
            print_stderr(&self.line(read, totals));
        }
    }

    /// Prints a warning without disturbing the bar.
    pub(super) fn warn(&self, text: &str) {
        if !self.style.quiet {
            self.bar.suspend(|| print_stderr(&self.style.paint_error(Paint::Yellow, text)));
        }
    }

    /// Like [`Progress::warn`], for informational messages.
    pub(super) fn note(&self, text: &str) {
        self.bar.suspend(|| self.style.note(text));
    }

    /// Clears the bar.
    pub(super) fn clear(&self) {
        self.bar.finish_and_clear();
    }

    fn amount(&self, totals: &Totals) -> String {
        let rate = totals.accepted as f64 / self.began.elapsed().as_secs_f64().max(0.001);
        let rejected =
            if totals.rejected > 0 { format!(", {} rejected", count_text(totals.rejected)) } else { String::new() };
        format!("{}, {}/s{rejected}", events_text(totals.accepted), count_text(rate as u64))
    }

    /// The most important part comes first, because a narrow terminal truncates the end.
    fn beside_bar(&self, read: u64, totals: &Totals) -> String {
        match left(read, self.total, self.began.elapsed()) {
            Some(left) => format!("{} left, {}", seconds_text(left), self.amount(totals)),
            None => format!("{}, {}", size_round(totals.bytes), self.amount(totals)),
        }
    }

    fn line(&self, read: u64, totals: &Totals) -> String {
        let amount = self.amount(totals);
        match left(read, self.total, self.began.elapsed()) {
            Some(left) => {
                let read = size_round(read);
                let total = size_round(self.total);
                format!("{read} of {total}, {amount}, about {} left", seconds_text(left))
            }
            None => format!("{}, {amount}", size_round(totals.bytes)),
        }
    }
}

/// Estimates the remaining time at the average rate so far.
fn left(read: u64, total: u64, took: Duration) -> Option<Duration> {
    let known = total > 0 && read > 0;
    let factor = total.saturating_sub(read) as f64 / read.max(1) as f64;
    known.then(|| Duration::try_from_secs_f64(took.as_secs_f64() * factor).unwrap_or(Duration::MAX))
}

/// Formats an estimate, without fractions of a second.
fn seconds_text(left: Duration) -> String {
    match left.as_secs() {
        0..60 => format!("{} s", left.as_secs_f64().ceil()),
        _ => span_round(left),
    }
}

fn bar(total: u64) -> ProgressBar {
    // A wide message is truncated to the terminal width; any other would wrap and leave stale lines.
    let (bar, template) = match total {
        0 => (ProgressBar::new_spinner(), "{spinner} {wide_msg}"),
        total => (ProgressBar::new(total), "{bar:20} {percent:>3} %  {wide_msg}"),
    };
    let bar_style = ProgressStyle::with_template(template).expect("the template names what there is");
    bar.with_style(bar_style)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_left_is_estimated_from_bytes() {
        let took = Duration::from_secs(10);
        assert_eq!(left(25, 100, took), Some(Duration::from_secs(30)));
        assert_eq!(left(0, 100, took), None);
        assert_eq!(left(50, 0, took), None);
        assert_eq!(left(120, 100, took), Some(Duration::ZERO));
    }

    #[test]
    fn a_guess_is_in_whole_seconds() {
        let text = |ms| seconds_text(Duration::from_millis(ms));
        assert_eq!(
            [text(0), text(100), text(2_900), text(59_500), text(72_000)],
            ["0 s", "1 s", "3 s", "60 s", "1 m 12 s"]
        );
    }
}
