//! Glob patterns with `*` and `?` wildcards.

use std::fmt;

use serde::{Deserialize, Serialize};

/// A pattern in which `*` matches zero or more characters and `?` exactly one. A backslash escapes `*`, `?` or another
/// backslash; any other backslash is literal.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Glob {
    parts: Vec<GlobPart>,
}

/// A part of a [`Glob`]. Texts are never empty or adjacent. A run of wildcards has at most one `Many`, at its end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum GlobPart {
    /// Plain text.
    Text(String),
    /// `?`
    One,
    /// `*`
    Many,
}

impl Glob {
    /// Parses a glob. Every string is valid.
    pub fn new(text: &str) -> Glob {
        let mut glob = Glob::default();
        let mut chars = text.chars().peekable();
        while let Some(c) = chars.next() {
            match c {
                '*' => glob.push(GlobPart::Many),
                '?' => glob.push(GlobPart::One),
                '\\' => glob.push_char(chars.next_if(|next| is_special(*next)).unwrap_or('\\')),
                c => glob.push_char(c),
            }
        }
        glob
    }

    /// Creates a glob that matches exactly this text.
    pub fn plain(text: &str) -> Glob {
        let parts = if text.is_empty() { Vec::new() } else { vec![GlobPart::Text(text.to_owned())] };
        Glob { parts }
    }

    /// Prepends `*`.
    #[must_use]
    pub fn with_open_start(self) -> Glob {
        let mut open = Glob { parts: vec![GlobPart::Many] };
        self.parts.into_iter().for_each(|part| open.push(part));
        open
    }

    /// Appends `*`.
    #[must_use]
    pub fn with_open_end(mut self) -> Glob {
        self.push(GlobPart::Many);
        self
    }

    /// Returns the parts, in order.
    pub fn parts(&self) -> &[GlobPart] {
        &self.parts
    }

    /// Returns the literal text if the glob has no wildcards.
    pub fn as_plain(&self) -> Option<&str> {
        match self.parts.as_slice() {
            [] => Some(""),
            [GlobPart::Text(text)] => Some(text),
            _ => None,
        }
    }

    /// Whether the glob matches all of `text`, case-sensitively.
    pub fn describes(&self, text: &str) -> bool {
        crate::eval::describes(self, text)
    }

    /// Appends a part, maintaining the invariants of [`GlobPart`].
    pub fn push(&mut self, part: GlobPart) {
        match (self.parts.last_mut(), part) {
            (Some(GlobPart::Text(text)), GlobPart::Text(more)) => text.push_str(&more),
            (_, GlobPart::Text(text)) if text.is_empty() => {}
            (Some(GlobPart::Many), GlobPart::Many) => {}
            (Some(GlobPart::Many), GlobPart::One) => self.parts.insert(self.parts.len() - 1, GlobPart::One),
            (_, part) => self.parts.push(part),
        }
    }

    fn push_char(&mut self, c: char) {
        match self.parts.last_mut() {
            Some(GlobPart::Text(text)) => text.push(c),
            _ => self.parts.push(GlobPart::Text(c.into())),
        }
    }
}

fn is_special(c: char) -> bool {
    matches!(c, '*' | '?' | '\\')
}

/// The output parses back to the same glob. Backslashes are doubled only where necessary.
impl fmt::Display for Glob {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.parts.iter().enumerate().try_for_each(|(n, part)| match part {
            GlobPart::One => f.write_str("?"),
            GlobPart::Many => f.write_str("*"),
            GlobPart::Text(text) => write_text(text, n + 1 == self.parts.len(), f),
        })
    }
}

fn write_text(text: &str, is_last: bool, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    let mut chars = text.chars().peekable();
    while let Some(c) = chars.next() {
        let escaped = match c {
            '\\' => chars.peek().map_or(!is_last, |next| is_special(*next)),
            c => is_special(c),
        };
        write!(f, "{}{c}", if escaped { "\\" } else { "" })?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_backslash_makes_wildcards_plain() {
        let text = |text: &str| GlobPart::Text(text.to_owned());
        for (written, parts) in [
            ("", vec![]),
            ("a*b?", vec![text("a"), GlobPart::Many, text("b"), GlobPart::One]),
            (r"*\cmd.exe", vec![GlobPart::Many, text(r"\cmd.exe")]),
            (r"a\*\?", vec![text("a*?")]),
            (r"C:\\*", vec![text(r"C:\"), GlobPart::Many]),
            (r"\\\*", vec![text(r"\*")]),
            (r"a\", vec![text(r"a\")]),
            ("**?*", vec![GlobPart::One, GlobPart::Many]),
        ] {
            let glob = Glob::new(written);
            assert_eq!(glob.parts(), parts, "{written}");
            assert_eq!(Glob::new(&glob.to_string()), glob, "{written}");
        }
        assert_eq!(Glob::new(r"C:\Windows\\*").to_string(), r"C:\Windows\\*");
    }

    #[test]
    fn ends_are_opened_once() {
        let open = |text: &str| Glob::new(text).with_open_start().with_open_end().to_string();
        assert_eq!([open("a"), open("*a*"), open(""), open("?a")], ["*a*", "*a*", "*", "?*a*"]);
        let names = ["", "a", "ab", "bab"].map(|name| Glob::new("*ab").describes(name));
        assert_eq!((names, Glob::new("").describes("")), ([false, false, true, true], true));
        assert_eq!(Glob::plain("a*").with_open_end().to_string(), r"a\**");
    }
}
