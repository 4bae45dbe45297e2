//! Reads what OpenStack's logger adds to a generic log: `DATE TIME PID LEVEL LOGGER [CONTEXT] message`.
//!
//! Each line of a traceback repeats the header of its event, but not the context.

use memchr::{memchr_iter, memmem};

const HEADER_WORDS: usize = 5;
const TRACEBACK: &str = "Traceback (most recent call last):";
const REQUEST_ID_BYTES: usize = "req-00000000-0000-0000-0000-000000000000".len();

/// Returns the header of an event, if a context follows it.
fn header(event: &[u8]) -> Option<&[u8]> {
    let (header, rest) = event.split_at(memchr_iter(b' ', event).nth(HEADER_WORDS - 1)?);
    starts_with_context(rest).then_some(header)
}

fn starts_with_context(text: &[u8]) -> bool {
    [" [-", " [req-", " [None "].iter().any(|start| text.starts_with(start.as_bytes()))
}

/// Whether a line is part of the traceback of an event.
pub(crate) fn continues(event: &[u8], line: &str) -> bool {
    let Some(rest) = header(event).and_then(|header| line.as_bytes().strip_prefix(header)) else { return false };
    let lacks_context = rest.is_empty() || rest.starts_with(b" ") && !starts_with_context(rest);
    lacks_context && (line.ends_with(TRACEBACK) || memmem::find(event, TRACEBACK.as_bytes()).is_some())
}

/// Returns the message of an event without the repetitions of its header, if it may have any.
pub(super) fn without_headers(event: &str, message: &str) -> Option<String> {
    let (first, below) = message.split_once('\n')?;
    let header = &event[..header(event.as_bytes())?.len()];
    let lines = below.split('\n').map(|line| match line.strip_prefix(header) {
        Some(rest) => rest.strip_prefix(' ').unwrap_or(rest),
        None => line,
    });
    Some(std::iter::once(first).chain(lines).collect::<Vec<_>>().join("\n").trim_ascii_end().to_owned())
}

/// Returns the id in the context at the start of a message. That of a request across services may precede it.
pub(super) fn request_id(message: &str) -> Option<&str> {
    let (context, _) = message.strip_prefix('[')?.split_once(']')?;
    context.split(' ').take(2).filter(|word| word.starts_with("req-") && word.len() == REQUEST_ID_BYTES).last()
}
