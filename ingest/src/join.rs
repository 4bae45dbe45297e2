//! Joins lines into multiline events, deciding for each line whether it continues the previous ones.
//!
//! Order is preserved and nothing is dropped: a line beyond a limit starts a new event. Empty lines inside an event are
//! restored from gaps in the line numbers.

use crate::formats::log::openstack;
use crate::formats::logfmt;
use crate::limits::JOINED_BYTES_MAX;
use crate::multiline::{Multiline, Rule};
use crate::partial_input::empty;
use crate::text::plain;
use crate::traces::{Traces, is_unrelated};

/// Collects the lines of one event: at most [`JOINED_BYTES_MAX`] bytes, or a single longer line.
pub(crate) struct Joiner {
    multiline: Multiline,
    traces: Traces,
    /// The event so far; meaningless if there are no lines.
    text: Vec<u8>,
    lines: usize,
    /// The numbers of the first and last line.
    first: u64,
    last: u64,
}

impl Joiner {
    pub(crate) fn new(multiline: Multiline) -> Joiner {
        Joiner { multiline, traces: Traces::default(), text: Vec::new(), lines: 0, first: 0, last: 0 }
    }

    /// Adds a line. If it starts an event, passes the previous event and its first line number to `each`.
    pub(crate) fn line(&mut self, number: u64, line: &[u8], each: impl FnMut(u64, &[u8])) {
        if self.goes_on(number, line) {
            self.text.extend(std::iter::repeat_n(b'\n', self.gap(number)));
        } else {
            self.flush(each);
            self.begin(number, line);
        }
        self.push(number, line);
    }

    /// Whether the rule knows how an event starts, and not only how it continues.
    pub(crate) fn knows_starts(&self) -> bool {
        matches!(self.multiline.rule, Rule::Start(_) | Rule::Headed(..) | Rule::Layout(_))
    }

    /// Like [`Joiner::line`] if the line starts an event; otherwise does nothing and returns `false`. Requires
    /// [`Joiner::knows_starts`].
    pub(crate) fn start_event(&mut self, number: u64, line: &[u8], each: impl FnMut(u64, &[u8])) -> bool {
        if !self.is_start(line) {
            return false;
        }
        self.flush(each);
        self.begin(number, line);
        self.push(number, line);
        true
    }

    /// Whether the line starts an event. Requires [`Joiner::knows_starts`].
    pub(crate) fn is_start(&mut self, line: &[u8]) -> bool {
        !self.matches(line)
    }

    /// Whether a regular expression says that the line continues the pending event.
    pub(crate) fn continues_by_pattern(&mut self, line: &[u8]) -> bool {
        matches!(self.multiline.rule, Rule::Start(_) | Rule::Continue(_)) && self.lines > 0 && self.matches(line)
    }

    fn push(&mut self, number: u64, line: &[u8]) {
        self.text.extend_from_slice(line);
        self.lines += 1;
        self.last = number;
    }

    /// Emits the pending event, if any.
    pub(crate) fn flush(&mut self, mut each: impl FnMut(u64, &[u8])) {
        if self.lines > 0 {
            each(self.first, &self.text);
        }
        self.lines = 0;
        empty(&mut self.text);
    }

    /// Whether no event is pending.
    pub(crate) fn is_empty(&self) -> bool {
        self.lines == 0
    }

    /// Returns the line numbers of the pending event, including empty lines within it.
    pub(crate) fn held(&self) -> impl Iterator<Item = u64> + use<> {
        let first = self.first;
        let last = self.last;
        (self.lines > 0).then_some(first..=last).into_iter().flatten()
    }

    fn goes_on(&mut self, number: u64, line: &[u8]) -> bool {
        let fits = self.lines < self.multiline.lines
            && self.text.len().saturating_add(self.gap(number)).saturating_add(line.len()) <= JOINED_BYTES_MAX;
        self.lines > 0 && fits && self.matches(line) && !self.stands_alone(line)
    }

    /// Whether the line begins an event although it lacks the format's header. A user's own pattern is not overruled.
    fn stands_alone(&self, line: &[u8]) -> bool {
        if matches!(self.multiline.rule, Rule::Start(_) | Rule::Continue(_)) {
            return false;
        }
        let line = plain(line);
        is_unrelated(&line, &self.text) || logfmt::is_event(&line)
    }

    fn matches(&mut self, line: &[u8]) -> bool {
        let line = &plain(line);
        match &self.multiline.rule {
            Rule::Indent => self.traces.goes_on(line),
            Rule::Start(start) => !start.is_match(line),
            Rule::Headed(heading, start) => {
                let below = self.lines == 1 && self.text.starts_with(heading.as_bytes()) && !line.starts_with(*heading);
                below || !start.is_match(line)
            }
            Rule::Continue(go_on) => go_on.is_match(line),
            Rule::Layout(layout) => !layout.begins(line) || openstack::continues(&self.text, line),
        }
    }

    /// Returns the number of line breaks between the last line and this one.
    fn gap(&self, number: u64) -> usize {
        usize::try_from(number.saturating_sub(self.last)).unwrap_or(usize::MAX).max(1)
    }

    fn begin(&mut self, number: u64, line: &[u8]) {
        self.first = number;
        self.traces.begin(&plain(line));
    }
}

#[cfg(test)]
mod tests {
    use regex::Regex;

    use super::*;

    fn join(multiline: Multiline, lines: &[(u64, &str)]) -> Vec<(u64, String)> {
        let mut joiner = Joiner::new(multiline);
        let mut out = Vec::new();
        let mut each = |number, text: &[u8]| out.push((number, String::from_utf8_lossy(text).into_owned()));
        lines.iter().for_each(|(number, line)| joiner.line(*number, line.as_bytes(), &mut each));
        joiner.flush(&mut each);
        out
    }

    fn by(rule: Rule) -> Multiline {
        Multiline { rule, lines: 4 }
    }

    fn event(number: u64, text: &str) -> (u64, String) {
        (number, text.to_owned())
    }

    #[test]
    fn lines_are_joined_by_start_or_continuation_pattern() {
        let start = Rule::Start(Regex::new("^[0-9]").expect("a pattern"));
        let lines = [(1, "lead"), (2, "1 a"), (3, "b"), (6, "c"), (7, "2 d")];
        assert_eq!(join(by(start), &lines), [event(1, "lead"), event(2, "1 a\nb\n\n\nc"), event(7, "2 d")]);
        let go_on = Rule::Continue(Regex::new("^\\+").expect("a pattern"));
        assert_eq!(join(by(go_on), &[(1, "+a"), (2, "+b"), (3, "c")]), [event(1, "+a\n+b"), event(3, "c")]);
    }

    #[test]
    fn a_new_event_starts_at_the_limit() {
        let five = [(1, "a"), (2, " b"), (3, " c"), (4, " d"), (5, " e")];
        assert_eq!(join(by(Rule::Indent), &five), [event(1, "a\n b\n c\n d"), event(5, " e")]);
        let long = format!(" {}", "x".repeat(JOINED_BYTES_MAX - 3));
        assert_eq!(join(by(Rule::Indent), &[(1, "a"), (2, &long)]).len(), 1);
        assert_eq!(join(by(Rule::Indent), &[(1, "ab"), (2, &long)]).len(), 2);
        assert_eq!(join(by(Rule::Indent), &[(1, "a"), (u64::MAX, " b")]).len(), 2);
    }
}
