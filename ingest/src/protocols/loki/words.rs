//! Finds a level among the words of a line. As in Loki, a coloured word does not count.

use crate::formats::log::is_usual_level;

/// Words that indicate a level anywhere in a line. The other spellings too often mean something else there.
const WORDS: [&str; 9] = ["trace", "debug", "info", "warn", "warning", "err", "error", "critical", "fatal"];
/// How far into a line the other spellings count, if they are in capitals.
const HEADER_BYTES_MAX: usize = 40;

/// Returns the first standalone level word. `/api/error`, `error.log` and `?level=error` do not count.
pub(super) fn level_word(line: &str) -> Option<&str> {
    if is_klog(line) {
        return Some(&line[..1]);
    }
    let mut at = 0;
    for piece in line.split([' ', '\t', '\n', '[', '(', '{', '"', '=']) {
        let word = piece.split([']', ')', '}', ':', ',', '!']).next()?;
        let is_level = WORDS.iter().any(|known| known.eq_ignore_ascii_case(word))
            || at < HEADER_BYTES_MAX && is_loud_level(word) && !line[..at].ends_with(['"', '=']);
        if is_level && !ends_with_url_parameter(&line[..at]) {
            return Some(word);
        }
        at += piece.len() + 1;
    }
    None
}

/// Whether a line starts like `E1228 10:`.
fn is_klog(line: &str) -> bool {
    let Some([b'I' | b'W' | b'E' | b'F', date @ .., b' ', _, _, b':']) = line.as_bytes().get(..9) else { return false };
    date.iter().all(u8::is_ascii_digit)
}

fn is_loud_level(word: &str) -> bool {
    word.len() > 2 && word.bytes().all(|byte| byte.is_ascii_uppercase()) && is_usual_level(word)
}

/// Whether a text ends with `?name=` or `&name=`.
fn ends_with_url_parameter(text: &str) -> bool {
    let is_of_name = |letter: char| letter.is_alphanumeric() || "_.-%[]".contains(letter);
    text.strip_suffix('=').is_some_and(|text| text.trim_end_matches(is_of_name).ends_with(['?', '&']))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn headers_have_levels_and_urls_do_not() {
        for (line, word) in [
            (r#"{"ref":"x?level=error","status":200}"#, None),
            ("GET /é?a=1&show=error warn", Some("warn")),
            ("status=error", Some("error")),
            ("E1228 10:00:00.000000 1 main.go:1] no info", Some("E")),
            ("E1228 is a part", None),
            ("SEVERE: x", Some("SEVERE")),
            ("[10:00:00 WRN] error seen", Some("WRN")),
            ("severe weather ALERT", None),
            (r#"{"limit":"INF"}"#, None),
            ("\x1b[33mERROR\x1b[0m x", None),
        ] {
            assert_eq!(level_word(line), word, "{line}");
        }
    }
}
