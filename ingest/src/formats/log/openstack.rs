//! Reads what OpenStack's logger adds to a generic log: `DATE TIME PID LEVEL LOGGER [CONTEXT] message`.
//!
//! Each line of a traceback repeats the header of its event, with the level `ERROR` and without the context.

use memchr::{memchr_iter, memmem};

const HEADER_WORDS: usize = 5;
const LEVEL_WORD: usize = 3;
const TRACEBACK: &str = "Traceback (most recent call last):";
const REQUEST_ID_BYTES: usize = "req-00000000-0000-0000-0000-000000000000".len();

/// Returns the header of an event, if a context follows it.
fn header(event: &[u8]) -> Option<&[u8]> {
    let (header, rest) = event.split_at(memchr_iter(b' ', event).nth(HEADER_WORDS - 1)?);
    starts_with_context(&rest[1..]).then_some(header)
}

fn starts_with_context(text: &[u8]) -> bool {
    ["[-", "[req-", "[None "].iter().any(|start| text.starts_with(start.as_bytes()))
}

/// Returns what follows the repetition of a header.
fn after_header<'l>(header: &[u8], line: &'l str) -> Option<&'l str> {
    let mut rest = line;
    for (n, word) in header.split(|byte| *byte == b' ').enumerate() {
        let (own, after) = rest.split_once(' ').unwrap_or((rest, ""));
        if own.as_bytes() != word && (n, own) != (LEVEL_WORD, "ERROR") {
            return None;
        }
        rest = after;
    }
    Some(rest)
}

/// Whether a line is part of the traceback of an event.
pub(crate) fn continues(event: &[u8], line: &str) -> bool {
    let Some(rest) = header(event).and_then(|header| after_header(header, line)) else { return false };
    !starts_with_context(rest.as_bytes())
        && (line.ends_with(TRACEBACK) || memmem::find(event, TRACEBACK.as_bytes()).is_some())
}

/// Returns the message of an event without the repetitions of its header, if it may have any.
pub(super) fn without_headers(event: &str, message: &str) -> Option<String> {
    let (first, below) = message.split_once('\n')?;
    let header = header(event.as_bytes())?;
    let lines = below.split('\n').map(|line| after_header(header, line).unwrap_or(line));
    Some(std::iter::once(first).chain(lines).collect::<Vec<_>>().join("\n").trim_ascii_end().to_owned())
}

/// Returns the id in the context at the start of a message. That of a request across services may precede it.
pub(super) fn request_id(message: &str) -> Option<&str> {
    let (context, _) = message.strip_prefix('[')?.split_once(']')?;
    context.split(' ').take(2).filter(|word| word.starts_with("req-") && word.len() == REQUEST_ID_BYTES).last()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_traceback_has_the_level_error_whatever_its_event_has() {
        let event = "2026-08-15 12:00:00.000 29 CRITICAL nova [-] Unhandled error";
        let line = format!("2026-08-15 12:00:00.000 29 ERROR nova {TRACEBACK}");
        assert!(continues(event.as_bytes(), &line) && !continues(event.as_bytes(), &line.replace("ERROR", "INFO")));
        let message = without_headers(event, &format!("[-] Unhandled error\n{line}"));
        assert_eq!(message, Some(format!("[-] Unhandled error\n{TRACEBACK}")));
    }
}
