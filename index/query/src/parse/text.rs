//! Parses words, phrases, prefixes and substrings.

use super::cursor::{ends_value, is_quote};
use super::{Parser, Result};
use crate::error::shown;
use crate::{Case, FieldTest};

impl Parser<'_> {
    /// Returns the test for a text with the default case sensitivity.
    pub(super) fn text_test(&self, text: String, prefix: bool) -> FieldTest {
        text_test(text, prefix, self.case)
    }

    /// Parses a quoted string, or plain text up to the end of the value.
    pub(super) fn text_or_quoted(&mut self) -> Result<String> {
        if let Some(text) = self.quoted()? {
            return Ok(text);
        }
        let text = self.run(ends_value);
        if !text.is_empty() {
            return Ok(text.to_owned());
        }
        match self.peek() {
            None | Some('|' | ')') => {
                self.fail(self.here(), "a value is missing here", "write \"\" for the empty text")
            }
            Some(c) => self.fail(self.here(), format!("`{c}` cannot begin a value"), "quote the value"),
        }
    }

    /// Finishes the text that started at `start`. Returns `true` if a `*` makes it a prefix. Fails if other text
    /// follows directly.
    pub(super) fn text_end(&mut self, text: &str, start: usize) -> Result<bool> {
        let prefix = self.eat("*");
        if prefix {
            self.lone_star(start)?;
        }
        match self.peek() {
            Some('(') => {
                let hint = "put a space between them, quote the text, or write field:(a OR b) for one of several";
                self.fail(start..self.at + 1, format!("`{}(` is not a filter function", shown(text)), hint)
            }
            _ => self.untouched(start).map(|()| prefix),
        }
    }

    /// Fails if text directly follows what was parsed since `start`.
    pub(super) fn untouched(&self, start: usize) -> Result<()> {
        match self.peek() {
            Some(c) if is_quote(c) || !ends_value(c) => self.fail(
                start..self.at + c.len_utf8(),
                "missing space between quoted and unquoted text",
                "put a space between them",
            ),
            _ => Ok(()),
        }
    }

    /// Fails if text directly follows the star just consumed. `start` is the start of its word.
    pub(super) fn lone_star(&mut self, start: usize) -> Result<()> {
        match self.peek() {
            Some(c) if c == '*' || is_quote(c) || !ends_value(c) => {
                let span = start..self.at + c.len_utf8();
                self.fail(
                    span,
                    "`*` is only allowed at the start or end of a value",
                    "write word* or *part*, ~\"a.*b\", or quote it",
                )
            }
            _ => Ok(()),
        }
    }

    /// Parses an optional `*text*` or `*"a text"*`. A lone star is not consumed.
    pub(super) fn substring(&mut self, case: Case) -> Result<Option<FieldTest>> {
        let start = self.at;
        let begins = |c: char| is_quote(c) || !(ends_value(c) || c == ':');
        if self.peek() != Some('*') || !self.peek_second().is_some_and(begins) {
            return Ok(None);
        }
        self.at += 1;
        let text = self.text_or_quoted()?;
        if !self.eat("*") {
            let message = "a `*` at the end is missing";
            return self.fail(
                self.since(start),
                message,
                "write *part* for text inside of words, or ~\"part$\" at the end",
            );
        }
        self.lone_star(start)?;
        self.untouched(start)?;
        Ok(Some(if text.is_empty() { FieldTest::Exists } else { FieldTest::Substring(text, case) }))
    }

    /// Parses an optional `c"…"` or `i"…"`, with or without stars.
    pub(super) fn marked_text(&mut self) -> Result<Option<FieldTest>> {
        let case = match self.peek() {
            Some('c') => Case::Exact,
            Some('i') => Case::Folded,
            _ => return Ok(None),
        };
        let mut after = self.rest()[1..].chars();
        let next = after.next();
        let second = after.next();
        // A single quote after a letter may be an apostrophe, as in `i'm`.
        let quoted = |c: char| is_quote(c) && c != '\'';
        if !(next.is_some_and(quoted) || next == Some('*') && second.is_some_and(quoted)) {
            return Ok(None);
        }
        self.at += 1;
        self.cased_text(case).map(Some)
    }

    /// Parses a text, with or without stars, using the given case sensitivity.
    pub(super) fn cased_text(&mut self, case: Case) -> Result<FieldTest> {
        if let Some(test) = self.substring(case)? {
            return Ok(test);
        }
        let start = self.at;
        if self.eat("*") {
            return self.lone_star(start).map(|()| FieldTest::Exists);
        }
        let text = self.text_or_quoted()?;
        let prefix = self.text_end(&text, start)?;
        Ok(text_test(text, prefix, case))
    }
}

/// Returns the test for a word or phrase.
pub(super) fn text_test(text: String, prefix: bool, case: Case) -> FieldTest {
    match (text.is_empty(), prefix, case) {
        (true, false, _) => FieldTest::Empty,
        (true, true, _) => FieldTest::Exists,
        (false, false, Case::Folded) => FieldTest::Phrase(text),
        (false, true, Case::Folded) => FieldTest::Prefix(text),
        (false, false, Case::Exact) => FieldTest::CasedPhrase(text),
        (false, true, Case::Exact) => FieldTest::CasedPrefix(text),
    }
}
