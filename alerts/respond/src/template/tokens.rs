//! Finds the tags of a template and splits them into tokens, as MiniJinja does. The library keeps its own lexer private.

use super::bounds::string_length;

/// The signs that control the white space around a tag.
const TRIM_SIGNS: [char; 2] = ['-', '+'];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum TagKind {
    /// `{{ … }}`
    Value,
    /// `{% … %}`
    Statement,
}

pub(super) struct Token<'s> {
    pub(super) space_before: &'s str,
    pub(super) text: &'s str,
}

/// Returns the kind of the next tag, and the source from its content on. Skips comments and raw blocks.
pub(super) fn next_tag(mut rest: &str) -> Option<(TagKind, &str)> {
    loop {
        rest = rest.split_once('{')?.1;
        match rest.split_at_checked(1) {
            Some(("{", content)) => return Some((TagKind::Value, without_trim_sign(content))),
            Some(("#", comment)) => rest = comment.split_once("#}")?.1,
            Some(("%", content)) => match after_keyword_tag(content, "raw") {
                Some(raw) => {
                    rest = raw.match_indices("{%").find_map(|(at, _)| after_keyword_tag(&raw[at + 2..], "endraw"))?;
                }
                None => return Some((TagKind::Statement, without_trim_sign(content))),
            },
            _ => {}
        }
    }
}

/// Returns the tokens of a tag and the source after the last, or `None` if it is malformed.
pub(super) fn of_tag(kind: TagKind, mut rest: &str) -> Option<(Vec<Token<'_>>, &str)> {
    let end = if kind == TagKind::Value { "}}" } else { "%}" };
    let mut tokens: Vec<Token<'_>> = Vec::new();
    let mut open_brackets = 0_usize;
    loop {
        let (space_before, start) = rest.split_at(rest.len() - rest.trim_ascii_start().len());
        if open_brackets == 0 && without_trim_sign(start).starts_with(end) {
            return Some((tokens, rest));
        }
        let follows_point = space_before.is_empty() && tokens.last().is_some_and(|token| token.text == ".");
        let (text, after) = start.split_at_checked(token_length(start.as_bytes(), follows_point)?)?;
        match text {
            "(" | "[" | "{" => open_brackets += 1,
            ")" | "]" | "}" => open_brackets = open_brackets.checked_sub(1)?,
            _ => {}
        }
        tokens.push(Token { space_before, text });
        rest = after;
    }
}

fn without_trim_sign(text: &str) -> &str {
    text.strip_prefix(TRIM_SIGNS).unwrap_or(text)
}

fn after_keyword_tag<'s>(content: &'s str, keyword: &str) -> Option<&'s str> {
    let rest = without_trim_sign(content).trim_ascii_start().strip_prefix(keyword)?;
    without_trim_sign(rest.trim_ascii_start()).strip_prefix("%}")
}

fn token_length(text: &[u8], follows_point: bool) -> Option<usize> {
    Some(match text {
        [] | [b'\\', ..] => return None,
        [b'"' | b'\'', ..] => string_length(text),
        [b'0', b'x' | b'X', ..] => end_of_run(text, 2, u8::is_ascii_hexdigit),
        [b'0', b'b' | b'B' | b'o' | b'O', ..] => end_of_run(text, 2, u8::is_ascii_digit),
        [b'0'..=b'9', ..] => decimal_length(text, follows_point),
        [b'/', b'/', ..] | [b'*', b'*', ..] | [b'=' | b'!' | b'<' | b'>', b'=', ..] => 2,
        _ => end_of_run(text, 0, u8::is_ascii_alphanumeric).max(1),
    })
}

/// A number that follows a point is an index, as in `rows.0.1`, and has no fraction.
fn decimal_length(text: &[u8], follows_point: bool) -> usize {
    let is_exponent = |text: &[u8]| matches!(text, [b'e' | b'E', b'+' | b'-' | b'0'..=b'9', ..]);
    let is_field = |text: &[u8]| matches!(text, [b'a'..=b'z' | b'A'..=b'Z' | b'_', ..]) && !is_exponent(text);
    let mut end = end_of_run(text, 0, u8::is_ascii_digit);
    if !follows_point && text[end..].strip_prefix(b".").is_some_and(|after| !is_field(after)) {
        end = end_of_run(text, end + 1, u8::is_ascii_digit);
    }
    if matches!(text.get(end), Some(b'e' | b'E')) {
        // Underscores may stand even before the sign.
        end = end_of_run(text, end + 1, |_| false);
        end += usize::from(matches!(text.get(end), Some(b'+' | b'-')));
        end = end_of_run(text, end, u8::is_ascii_digit);
    }
    end
}

/// Returns the position of the first byte from `start` on that neither belongs nor is an underscore.
fn end_of_run(text: &[u8], start: usize, belongs: fn(&u8) -> bool) -> usize {
    start + text[start..].iter().take_while(|byte| belongs(byte) || **byte == b'_').count()
}
