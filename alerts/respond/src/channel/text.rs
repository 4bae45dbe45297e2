//! Truncates, escapes and sanitizes untrusted text for destinations with length limits and markup.

/// The truncation mark.
pub(super) const CUT: char = '…';

/// Truncates the text to at most `most` characters.
///
/// Counts UTF-16 code units, the most conservative way to count characters, since providers do not say how they count.
pub fn clip(text: &str, most: usize) -> String {
    clip_escaped(text, most, |_| None)
}

/// Escapes the text with `escape` and truncates the result to at most `most` characters, never inside an escape
/// sequence.
pub(crate) fn clip_escaped(text: &str, most: usize, escape: impl Fn(char) -> Option<&'static str>) -> String {
    assert!(most > 0, "there is room for the mark");
    let mut out = String::with_capacity(text.len());
    let mut length = 0;
    let mut fits = 0;
    for c in text.chars() {
        let before = out.len();
        let escaped = escape(c);
        match escaped {
            Some(escaped) => out.push_str(escaped),
            None => out.push(c),
        }
        length += out[before..].chars().map(char::len_utf16).sum::<usize>();
        if length > most {
            out.truncate(fits);
            out.push(CUT);
            return out;
        }
        if length < most {
            fits = out.len();
        }
    }
    out
}

/// Escapes the markup characters of HTML and similar formats.
pub(crate) fn angles(c: char) -> Option<&'static str> {
    match c {
        '&' => Some("&amp;"),
        '<' => Some("&lt;"),
        '>' => Some("&gt;"),
        _ => None,
    }
}

/// Escapes the whole text for HTML, including quoted attributes.
pub fn escaped(text: &str) -> String {
    clip_escaped(text, usize::MAX, |c| if c == '"' { Some("&quot;") } else { angles(c) })
}

/// Inserts an invisible character after `@`, so that an `@name` in an event mentions no one. E-mail addresses stay
/// intact.
pub(super) fn unmentioned(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    let mut before = ' ';
    for letter in text.chars() {
        out.push(letter);
        if letter == '@' && !before.is_alphanumeric() {
            out.push('\u{2060}');
        }
        before = letter;
    }
    out
}

/// Escapes the text for Markdown, so that it has no markup, labelled link or mention, in at most `most` characters.
pub fn markdown(text: &str, most: usize) -> String {
    const ESCAPES: [&str; 11] = [r"\\", r"\`", r"\*", r"\_", r"\~", r"\|", r"\[", r"\]", r"\<", r"\>", r"\#"];
    clip_escaped(text, most, |c| match c {
        '@' => Some("@\u{2060}"),
        // Otherwise `&commat;all` would be read as a mention.
        '&' => Some(r"\&"),
        _ => ESCAPES.into_iter().find(|escape| escape.ends_with(c)),
    })
}

/// Joins the parts that are not empty with blank lines.
pub(super) fn paragraphs(parts: &[&str]) -> String {
    parts.iter().copied().filter(|part| !part.is_empty()).collect::<Vec<&str>>().join("\n\n")
}

/// Puts the text on one line, without control or bidirectional formatting characters.
pub fn one_line(text: &str) -> String {
    plain(text).replace('\n', " ")
}

/// Normalizes line breaks to `\n`, and strips other control and bidirectional formatting characters.
pub fn plain(text: &str) -> String {
    let text = text.replace("\r\n", "\n");
    text.chars().filter(|c| !turns(*c)).map(|c| if c != '\n' && moves(c) { ' ' } else { c }).collect()
}

fn moves(c: char) -> bool {
    c.is_control() || matches!(c, '\u{2028}' | '\u{2029}')
}

fn turns(c: char) -> bool {
    matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn cut_at_characters_with_a_mark() {
        assert_eq!(clip("abc", 3), "abc");
        assert_eq!(clip("abcd", 3), "ab…");
        assert_eq!(clip("😀😀", 4), "😀😀");
        assert_eq!(clip("😀😀", 3), "😀…");
        assert_eq!(clip("a😀b", 3), "a…");
        assert_eq!(clip_escaped("a&b", 7, angles), "a&amp;b");
        assert_eq!(clip_escaped("a&b", 6, angles), "a…");
        assert_eq!(clip_escaped("a&b", 1, angles), "…");
    }

    #[test]
    fn control_characters_are_removed() {
        assert_eq!(one_line("a\r\nb\tc\u{1b}[2J\u{202e}d\u{2028}"), "a b c [2Jd ");
        assert_eq!(plain("a\r\nb\rc\0"), "a\nb c ");
    }

    proptest! {
        #[test]
        fn never_longer_and_only_cut_at_the_end(text in ".{0,40}", most in 1..60usize) {
            let clipped = clip(&text, most);
            prop_assert!(clipped.encode_utf16().count() <= most);
            let kept = clipped.strip_suffix(CUT).unwrap_or(&clipped);
            prop_assert!(text.starts_with(kept));
            prop_assert!(text.encode_utf16().count() > most || clipped == text);
        }
    }
}
