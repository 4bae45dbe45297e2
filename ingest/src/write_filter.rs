//! The filter that limits which events a token may write.

use vigil_model::Timestamp;
use vigil_query::common::{as_written, parse_policy};
use vigil_query::{Fields, Matcher, ParseError, TimeRange};

/// A token's filter. It is tested after the stages, so it admits what a reader with the same filter would see.
#[derive(Debug)]
pub struct WriteFilter {
    text: String,
    matcher: Matcher,
    /// Whether the filter restricts the event time, which it may do relative to the present.
    tests_time: bool,
}

impl WriteFilter {
    /// Parses a VQL filter. Relative times count from `now`.
    pub fn new(text: &str, now: Timestamp) -> Result<WriteFilter, ParseError> {
        let query = parse_policy(text, now)?;
        let tests_time = query.time.intersect(&query.filter.time_range()) != TimeRange::ALL;
        Ok(WriteFilter { text: text.to_owned(), matcher: Matcher::for_query(&query), tests_time })
    }

    /// Returns the filter as it was written.
    pub fn text(&self) -> String {
        as_written(&self.text)
    }

    /// Whether the token may write this event or sample.
    pub fn admits(&self, event: &impl Fields, now: Timestamp) -> bool {
        if self.matcher.matches(event) {
            return true;
        }
        // A request may stream for hours, while "the last hour" moves on.
        self.tests_time && WriteFilter::new(&self.text, now).is_ok_and(|later| later.matcher.matches(event))
    }
}
