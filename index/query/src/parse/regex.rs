//! Parses regular expressions in queries and maps their errors to query positions.
//!
//! In `"…"` or `'…'`, a backslash is removed only before a quote or another backslash. An unquoted expression ends at a
//! space, or at a `)` or `|` outside its own parentheses. Between slashes, spaces are not allowed and a trailing `i`
//! ignores case; `/var/log` is text, because it continues after the second slash.

use super::cursor::is_quote;
use super::{Parser, Result};
use crate::error::shown;
use crate::limits::QUERY_REGEXES_MAX;
use crate::{BadPattern, ParseError, Pattern};

/// The source of a regular expression in a query.
pub(super) struct RegexSource {
    pub(super) text: String,
    /// The query offset of each byte of `text`, plus its end offset.
    places: Vec<usize>,
}

impl Parser<'_> {
    /// Parses an optional `~"re"` or `/re/`. Without a field, `~` may start a path, so quotes are required.
    pub(super) fn regex(&mut self, plain: bool) -> Result<Option<Pattern>> {
        if self.peek() == Some('/') {
            return self.slashed();
        }
        if self.peek() != Some('~') || !(plain || self.peek_second().is_some_and(is_quote)) {
            return Ok(None);
        }
        self.at += 1;
        self.read_pattern().map(Some)
    }

    /// Parses the regex after a `~`: quoted, or up to the next space.
    pub(super) fn read_pattern(&mut self) -> Result<Pattern> {
        let written = self.written_pattern()?;
        self.compiled(&written, Pattern::new)
    }

    pub(super) fn written_pattern(&mut self) -> Result<RegexSource> {
        self.skip_space();
        let start = self.at;
        match self.peek() {
            Some(quote) if is_quote(quote) => {
                let written = self.quoted_pattern(quote)?;
                self.untouched(start)?;
                Ok(written)
            }
            _ => self.plain_pattern(),
        }
    }

    /// Parses a quoted regex, if one is next.
    pub(crate) fn quoted_regex(&mut self) -> Result<Option<Pattern>> {
        let Some(quote) = self.peek().filter(|c| is_quote(*c)) else { return Ok(None) };
        let written = self.quoted_pattern(quote)?;
        self.compiled(&written, Pattern::new).map(Some)
    }

    /// Compiles a regex with `make`, reporting errors at their position in the query.
    pub(super) fn compiled(
        &mut self,
        written: &RegexSource,
        make: fn(&str) -> std::result::Result<Pattern, BadPattern>,
    ) -> Result<Pattern> {
        let place = |at: usize| written.places[at.min(written.text.len())];
        self.patterns += 1;
        if self.patterns > QUERY_REGEXES_MAX {
            let message = format!("more than {QUERY_REGEXES_MAX} regular expressions in one query");
            return self.fail(place(0)..place(usize::MAX), message, "join some of them: ~\"one|two\"");
        }
        make(&written.text).map_err(|bad| {
            let span = place(bad.span.start)..place(bad.span.end);
            let hint = match bad.is_too_large {
                true => "use smaller repetition counts: each {n} expands to n copies",
                false => "escape special characters with a backslash",
            };
            ParseError::new(span, format!("bad regular expression: {}", shown_whole(&bad.message))).hint(hint)
        })
    }

    /// Parses a quoted regex. A backslash before anything but a quote or a backslash is passed to the regex, so both
    /// `"\d"` and `"\\d"` match digits.
    fn quoted_pattern(&mut self, quote: char) -> Result<RegexSource> {
        let mut written = RegexSource { text: String::new(), places: Vec::new() };
        let open = self.at;
        self.at += 1;
        loop {
            let at = self.at;
            let Some(c) = self.peek() else {
                return self.fail(open..open + 1, "this quote is never closed", &format!("end the text with {quote}"));
            };
            self.at += c.len_utf8();
            match (c, self.peek()) {
                (c, _) if c == quote => {
                    written.places.push(at);
                    return Ok(written);
                }
                ('\\', Some(next)) if quote != '`' && (next == '\\' || is_quote(next)) => {
                    self.at += 1;
                    written.push(next, at);
                }
                ('\\', Some(next)) if quote != '`' => {
                    self.at += next.len_utf8();
                    written.push(c, at);
                    written.push(next, at);
                }
                (c, _) => written.push(c, at),
            }
        }
    }

    /// Parses an unquoted regex, up to a space or a `)` or `|` that is not part of it.
    fn plain_pattern(&mut self) -> Result<RegexSource> {
        let start = self.at;
        let rest = self.rest();
        let len = plain_len(rest);
        if len == 0 {
            return self.fail(self.here(), "a regular expression is missing here", "write ~\"time(d )?out\"");
        }
        self.at += len;
        Ok(RegexSource { text: rest[..len].to_owned(), places: (start..=self.at).collect() })
    }

    /// Parses `/re/` or `/re/i`. A path is not a regex, because it continues after its second slash.
    fn slashed(&mut self) -> Result<Option<Pattern>> {
        let rest = self.rest();
        let Some(len) = slashed_len(&rest[1..]) else { return Ok(None) };
        let text = &rest[1..1 + len];
        let after = &rest[2 + len..];
        let any_case = after.starts_with('i');
        if len == 0 || !ends_slashed(after.strip_prefix('i').unwrap_or(after)) {
            return Ok(None);
        }
        let first = self.at + 1;
        let last = first + len;
        self.at = last + 1 + usize::from(any_case);
        let flag = if any_case { "(?i)" } else { "" };
        let places = std::iter::repeat_n(first, flag.len()).chain(first..=last).collect();
        self.compiled(&RegexSource { text: format!("{flag}{text}"), places }, Pattern::new).map(Some)
    }
}

impl RegexSource {
    fn push(&mut self, c: char, place: usize) {
        self.text.push(c);
        self.places.extend(std::iter::repeat_n(place, c.len_utf8()));
    }
}

/// Returns the length of an unquoted regex, including any parentheses and brackets that it opens.
fn plain_len(rest: &str) -> usize {
    let mut depth = 0_usize;
    let mut in_class = false;
    let mut escaped = false;
    for (at, c) in rest.char_indices() {
        match c {
            _ if c.is_whitespace() => return at,
            _ if escaped => escaped = false,
            '\\' => escaped = true,
            ']' => in_class = false,
            _ if in_class => {}
            '[' => in_class = true,
            '(' => depth += 1,
            ')' | '|' if depth == 0 => return at,
            ')' => depth -= 1,
            _ => {}
        }
    }
    rest.len()
}

/// Returns the offset of the first unescaped slash, if it comes before any space.
fn slashed_len(rest: &str) -> Option<usize> {
    let mut escaped = false;
    for (at, c) in rest.char_indices() {
        match c {
            _ if c.is_whitespace() => return None,
            _ if escaped => escaped = false,
            '\\' => escaped = true,
            '/' => return Some(at),
            _ => {}
        }
    }
    None
}

fn ends_slashed(after: &str) -> bool {
    after.chars().next().is_none_or(|c| c.is_whitespace() || c == ')' || c == '|')
}

/// Like [`shown`], but long enough for any message of the regex compiler.
fn shown_whole(message: &str) -> String {
    message.split(' ').map(shown).collect::<Vec<_>>().join(" ")
}
