//! Decides which lines of progress are worth showing.

use std::time::{Duration, Instant};

/// How often a line is repeated for the sake of its figures, such as the free bytes of a disk.
const REFRESH_INTERVAL: Duration = Duration::from_secs(30);

#[derive(Default)]
pub(super) struct Progress {
    last_shown: Option<(String, Instant)>,
}

impl Progress {
    /// Returns whether to show a line, and remembers it if so.
    pub(super) fn admits(&mut self, line: &str, now: Instant) -> bool {
        let is_repetition = self.last_shown.as_ref().is_some_and(|(last, shown)| {
            last == line || (wording(last).eq(wording(line)) && now.duration_since(*shown) < REFRESH_INTERVAL)
        });
        if !is_repetition {
            self.last_shown = Some((line.to_owned(), now));
        }
        !is_repetition
    }
}

/// Returns the words of a line that are not figures.
fn wording(line: &str) -> impl Iterator<Item = &str> {
    line.split_whitespace().filter(|word| word.chars().any(char::is_alphabetic))
}
