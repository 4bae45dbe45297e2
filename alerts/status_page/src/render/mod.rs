//! Writes the page, its feed and its mails. Whatever people wrote stays text.

mod feed;
mod html;
mod letter;

use std::fmt::{self, Write};

pub use self::feed::feed;
pub use self::html::{Message, STYLE, message, page};
pub use self::letter::{Content, letter};

/// Shows a text in HTML or XML, also within an attribute.
struct Escaped<'a>(&'a str);

impl fmt::Display for Escaped<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.chars().try_for_each(|c| match c {
            '&' => f.write_str("&amp;"),
            '<' => f.write_str("&lt;"),
            '>' => f.write_str("&gt;"),
            '"' => f.write_str("&quot;"),
            '\'' => f.write_str("&#39;"),
            '\n' | '\t' => f.write_char(c),
            // XML forbids these, even as references.
            '\0'..='\u{1f}' | '\u{fffe}' | '\u{ffff}' => f.write_char(char::REPLACEMENT_CHARACTER),
            _ => f.write_char(c),
        })
    }
}

/// Returns a text as HTML that keeps its lines without a style sheet.
fn with_breaks(text: &str) -> String {
    Escaped(text).to_string().replace('\n', "<br>\n")
}
