//! Classifies the words and bracketed groups before a message: level, name, number or source location.

use super::layout::{begins_with_time_of_day, opened};
use super::marked::is_usual_level;
use crate::Severity;
use crate::time::prefix::Clock;

/// Maximum length of a bracketed group. A longer one is part of the message.
pub(super) const GROUP_BYTES_MAX: usize = 100;

/// Skips `count` words and any `|` after them.
pub(super) fn after_words(text: &str, count: u8) -> Option<&str> {
    let mut rest = text;
    for _ in 0..count {
        rest = rest.split_once(' ')?.1.trim_start_matches([' ', '|']);
    }
    Some(rest)
}

/// Splits the content of leading square brackets from the rest, which must start with a space or another bracket.
pub(super) fn after_group(text: &str) -> Option<(&str, &str)> {
    let (inner, after) = group(text)?;
    if !text.starts_with('[') {
        return None;
    }
    after.starts_with([' ', '[']).then(|| (inner, after.trim_start_matches(' ')))
}

/// Returns the level among the first `count` words.
pub(super) fn level_among(text: &str, count: u8) -> &str {
    let words = text.split([' ', '|']).filter(|word| !word.is_empty()).take(count.into());
    words
        .map(|word| word.trim_matches(['[', ']', ':']))
        .find(|word| word.len() > 1 && is_level(word, false))
        .unwrap_or_default()
}

/// Returns the first uppercase word that is a level, whatever separates the words.
pub(super) fn level_in(text: &str) -> &str {
    let mut words = text.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_');
    words.find(|word| word.len() > 2 && is_level(word, false)).unwrap_or_default()
}

/// Splits off a leading level that is marked by a colon, brackets or a following timestamp.
pub(super) fn level_with_mark<'t>(line: &'t str, clock: &Clock<'_>) -> Option<(&'t str, &'t str)> {
    let grouped = line.starts_with('[');
    let timed = |rest: &str| clock.read(opened(rest.trim_start_matches([' ', ',', ':', '-']))).is_some();
    let Some((level, rest)) = level(line, false) else {
        return any_level(line.strip_prefix('[')?, true).filter(|(_, rest)| timed(rest));
    };
    let after_group = || group(rest.trim_start()).is_some_and(|(_, rest)| timed(rest));
    // `INFO[0007] started`: seconds since the start.
    let counted = || group(rest).is_some_and(|(seconds, _)| seconds.len() > 3 && number(seconds).is_some());
    let clocked = || rest.strip_prefix(' ').is_some_and(|rest| begins_with_time_of_day(rest.trim_start()));
    let marked = grouped || rest.starts_with(':') || timed(rest) || after_group() || counted() || clocked();
    marked.then_some((level, rest))
}

/// Splits off a leading level, bracketed or not.
pub(super) fn level(text: &str, open: bool) -> Option<(&str, &str)> {
    if let Some((inner, after)) = group(text) {
        return is_level(inner, true).then(|| (inner.trim_ascii(), after));
    }
    // `W! message`, as Telegraf writes it.
    if let [b'D' | b'I' | b'W' | b'E', b'!', b' ', ..] = text.as_bytes() {
        return Some((&text[..1], &text[2..]));
    }
    let end = text.find([' ', '\t', ':', '|', ',', ';', ']', '[', '\n']).unwrap_or(text.len());
    let (word, after) = text.split_at(end);
    let marked = after.starts_with([':', '|', '\t'])
        || after.starts_with("  ")
        || after.starts_with(" |")
        || open && after.starts_with(']');
    let single = word.len() == 1 && !after.trim_start().starts_with(['|', '[']);
    (!single && is_level(word, marked)).then_some((word, after))
}

/// Like [`level`], where the position alone marks it as a level.
pub(super) fn any_level(text: &str, open: bool) -> Option<(&str, &str)> {
    if let Some((inner, after)) = group(text) {
        return is_level(inner, true).then(|| (inner.trim_ascii(), after));
    }
    let (word, _) = word(text, open);
    let level = word.trim_end_matches([':', ',']);
    is_level(level, true).then(|| (level, &text[level.len()..]))
}

/// Returns the number of words after the timestamp at which all of these texts convincingly have a level.
pub(super) fn level_after(texts: &[&str]) -> Option<u8> {
    (0..=WORDS_BEFORE_LEVEL_MAX).find(|words| {
        let levels = texts.iter().map(|text| {
            let rest = after_words(text.trim_start_matches([' ', '\t', ':', '-', '|']), *words)?;
            // Further into the line, a lowercase word is probably prose.
            any_level(rest, false).filter(|(level, _)| *words == 0 || is_level(level, false))
        });
        let Some(levels) = levels.collect::<Option<Vec<_>>>() else { return false };
        let structured = |(level, after): &(&str, &str)| {
            let (next, after) = word(after.trim_start_matches([' ', ':', ',']), false);
            next.contains('[')
                || after.starts_with(" [")
                || next.ends_with(':') && !level.starts_with(|first: char| first.is_ascii_lowercase())
        };
        let several = levels.iter().any(|(level, _)| *level != levels[0].0);
        let are_loud =
            levels.iter().all(|(level, _)| level.len() > 2 && is_level(level, false) && is_usual_level(level));
        levels.len() >= 2 && are_loud
            || *words == 0 && levels.iter().all(structured)
            || levels.len() >= 3 && several
            || levels.len() >= 8
    })
}

/// Maximum number of words between timestamp and level.
const WORDS_BEFORE_LEVEL_MAX: u8 = 3;

/// Whether a word is a level. A lowercase word may be prose, so it must be `marked`.
pub(super) fn is_level(word: &str, marked: bool) -> bool {
    let word = word.trim_ascii();
    let loud = word.bytes().all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit());
    (loud || marked) && Severity::of_word(word.trim_end_matches(|digit: char| digit.is_ascii_digit())).is_some()
}

/// Parses `INFO: message` on the second line of an event.
pub(super) fn level_below(text: &str) -> Option<(&str, &str)> {
    let (word, message) = text.split_once(": ")?;
    is_level(word, false).then(|| (word, message.trim_ascii_end()))
}

/// Whether the text is a source location such as `org.example.Class method`.
pub(super) fn is_place(text: &str) -> bool {
    let mut words = text.split(' ');
    let is_method = |word: &str| word.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_$<>".contains(&byte));
    words.next().is_some_and(is_name) && words.next().is_none_or(is_method) && words.next().is_none()
}

/// Splits the content of leading brackets from the rest.
pub(super) fn group(text: &str) -> Option<(&str, &str)> {
    let close = match text.as_bytes().first()? {
        b'[' => b']',
        b'(' => b')',
        b'<' => b'>',
        _ => return None,
    };
    let bytes = text.as_bytes();
    // Handle nested brackets, as in `[Peer[id=1]:Election@77]`.
    let mut open = 0_usize;
    let end = 1 + bytes[1..].iter().take(GROUP_BYTES_MAX - 1).position(|byte| {
        let is_end = open == 0 && *byte == close;
        open = if *byte == b'[' { open + 1 } else { open.saturating_sub(usize::from(*byte == b']')) };
        is_end
    })?;
    let inner = &text[1..end];
    (!inner.is_empty() && !inner.contains('\n')).then(|| (inner, &text[end + 1..]))
}

/// Splits off the next word, which ends at a space, a `|` or the end of an open bracket.
pub(super) fn word(text: &str, open: bool) -> (&str, &str) {
    let is_end = |letter: char| matches!(letter, ' ' | '\t' | '|' | '\n') || open && matches!(letter, ']' | ')');
    text.split_at(text.find(is_end).unwrap_or(text.len()))
}

pub(super) fn number(text: &str) -> Option<i64> {
    let text = text.trim_ascii();
    let digits = (1..=10).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_digit());
    digits.then(|| text.parse().ok()).flatten()
}

/// Whether a text consists of letters only.
pub(super) fn is_plain_word(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphabetic())
}

/// Splits `name[instance]` into its parts.
pub(super) fn program(word: &str) -> Option<(&str, &str)> {
    word.strip_suffix(']')?.split_once('[').filter(|(name, _)| is_name(name))
}

/// Whether a text may name a module, a class or a logger.
pub(super) fn is_name(text: &str) -> bool {
    let fits = |byte: u8| byte.is_ascii_alphanumeric() || b"._$:/#@-<>[]".contains(&byte);
    text.bytes().next().is_some_and(|first| first.is_ascii_alphabetic() || matches!(first, b'_' | b'<' | b'#'))
        && text.len() <= GROUP_BYTES_MAX
        && text.bytes().all(fits)
        && !text.contains("//")
        && !is_level(text, true)
}

/// Whether the text is a qualified name such as `shop.orders` or `shop::queue`.
pub(super) fn is_qualified(text: &str) -> bool {
    let parts = || text.split(['.', ':']).filter(|part| !part.is_empty());
    is_name(text)
        && parts().count() > 1
        && parts().all(|part| !part.as_bytes()[0].is_ascii_digit())
        && !text.contains('/')
}

/// Whether a name looks like a thread's.
pub(super) fn is_thread(text: &str) -> bool {
    let lower = text.to_ascii_lowercase();
    ["main", "thread", "exec-", "pool", "worker", "scheduler"].iter().any(|part| lower.contains(part))
}

/// Whether a qualified name is a host name rather than a module.
pub(super) fn is_domain(text: &str) -> bool {
    const ENDINGS: [&str; 10] =
        ["com", "net", "org", "io", "local", "lan", "internal", "localdomain", "example", "test"];
    let last = text.rsplit('.').next().unwrap_or_default();
    ENDINGS.contains(&last) || last.len() == 2
}

/// Whether the text is a class with its package: `org.example.Class`, `o.e.Class#method`.
pub(super) fn is_class(text: &str) -> bool {
    is_qualified(text)
        && text.matches('.').count() > 1
        && text.starts_with(|first: char| first.is_ascii_lowercase())
        && text.split('.').skip(1).any(|part| part.starts_with(|first: char| first.is_ascii_uppercase()))
}

/// Parses `queue.rs:128`, or `chan.c:` without a line.
pub(super) fn file_and_line(word: &str) -> Option<(&str, Option<i64>)> {
    const ENDINGS: [&str; 18] = [
        "c", "cc", "cpp", "h", "go", "rs", "py", "java", "kt", "scala", "js", "ts", "rb", "php", "cs", "cxx", "erl",
        "m",
    ];
    let named =
        |name: &str| name.rsplit_once('.').is_some_and(|(stem, end)| !stem.is_empty() && ENDINGS.contains(&end));
    let word = word.strip_suffix([':', ']']).unwrap_or(word);
    match word.rsplit_once(':') {
        Some((name, line)) => (named(name) && number(line).is_some()).then(|| (name, number(line))),
        None => named(word).then_some((word, None)),
    }
}
