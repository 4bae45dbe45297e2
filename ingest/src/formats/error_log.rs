//! Parses the error logs of Apache (2.2 and 2.4) and nginx.
//!
//! `log.level` is the server's own level name and `level` the normalized one. Apache's module is `log.logger`, and its
//! code (`AH00128`) is `event.code`. The context that nginx appends (`client`, `server`, `request`, `upstream`, `host`,
//! `referrer`) is removed from the message if all of it parses; unknown Apache brackets stay in the message. Times are
//! in the source's zone.

use std::net::IpAddr;

use vigil_model::quoted;

use super::access::{put_request, unescape};
use super::{LineParser, check_length};
use crate::draft::{Draft, Mismatch};
use crate::event::MESSAGE;
use crate::{Refusal, Severity, time};

/// Parser for error log lines.
pub(crate) struct ErrorLog;

impl LineParser for ErrorLog {
    fn parse(&mut self, line: &str, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
        check_length(line.len())?;
        let read = if line.starts_with('[') { apache(line, draft) } else { nginx(line, draft) };
        match read {
            Some(put) => put.map_err(|refusal| Mismatch::Form(refusal.to_string())),
            None => Err("neither of Apache nor of nginx".into()),
        }
    }
}

/// Splits the content of the leading brackets from the rest.
fn bracket(text: &str) -> Option<(&str, &str)> {
    text.strip_prefix('[')?.split_once(']').map(|(inner, after)| (inner, after.trim_ascii_start()))
}

/// Parses an Apache line. Returns `None`, leaving the draft unchanged, for any other line.
fn apache(line: &str, draft: &mut Draft<'_>) -> Option<Result<(), Refusal>> {
    let (written, after) = bracket(line)?;
    let time = time::month_first::read(written, draft.now, draft.zone)?;
    let (module, after) = bracket(after)?;
    let (logger, word) = module.rsplit_once(':').unwrap_or(("", module));
    let level = level(word)?;
    draft.time = Some(time);
    Some(apache_rest(logger, word, level, after, draft))
}

/// Parses a server's level name, including Apache's `trace1` to `trace8`.
fn level(word: &str) -> Option<Severity> {
    if word.is_empty() || !word.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
        return None;
    }
    Severity::of_word(word.trim_end_matches(|digit: char| digit.is_ascii_digit()))
}

fn apache_rest(
    logger: &str,
    word: &str,
    level: Severity,
    mut text: &str,
    draft: &mut Draft<'_>,
) -> Result<(), Refusal> {
    put_level(word, level, draft)?;
    if !logger.is_empty() {
        draft.text("log.logger", logger)?;
    }
    while let Some((inner, after)) = bracket(text) {
        let known = match inner.split_once(' ') {
            Some(("pid", numbers)) => put_process(numbers, draft)?,
            Some(("client" | "remote", address)) => put_client(address, !logger.is_empty(), draft)?,
            _ => false,
        };
        if !known {
            break;
        }
        text = after;
    }
    // `(13)Permission denied: [client 1.2.3.4:5] AH00132: …`
    let inner = text.split_once(": [client ").and_then(|(_, after)| after.split_once(']'));
    if let Some((address, _)) = inner
        && text.starts_with('(')
        && !draft.has("source.ip")
    {
        put_client(address, !logger.is_empty(), draft)?;
    }
    let message = match text.rsplit_once(", referer: ") {
        Some((message, referrer)) if !referrer.contains(' ') => {
            draft.text("http.request.referrer", referrer)?;
            message
        }
        _ => text,
    };
    if let Some(code) = code(message) {
        draft.text("event.code", code)?;
    }
    draft.text(MESSAGE, message)
}

fn put_level(word: &str, level: Severity, draft: &mut Draft<'_>) -> Result<(), Refusal> {
    draft.text("log.level", word)?;
    draft.text("level", level.name())
}

/// Parses `35708` or `35708:tid 4328636416`.
fn put_process(numbers: &str, draft: &mut Draft<'_>) -> Result<bool, Refusal> {
    let (process, thread) = numbers.split_once(":tid ").unwrap_or((numbers, ""));
    let Ok(process) = process.parse() else { return Ok(false) };
    let thread = match (thread, thread.parse()) {
        ("", _) => None,
        (_, Ok(thread)) => Some(thread),
        (_, Err(_)) => return Ok(false),
    };
    draft.number("process.pid", process)?;
    thread.map_or(Ok(()), |thread| draft.number("process.thread.id", thread))?;
    Ok(true)
}

/// Adds a client address, and its port if the server writes one. Returns whether it was an address. Apache 2.4 writes
/// ports, without brackets around IPv6 addresses; Apache 2.2 and nginx write none.
fn put_client(address: &str, ported: bool, draft: &mut Draft<'_>) -> Result<bool, Refusal> {
    let bare = |text: &str| text.trim_start_matches('[').trim_end_matches(']').parse::<IpAddr>().ok();
    let with_port = || {
        let (ip, port) = address.rsplit_once(':')?;
        if !ported {
            return None;
        }
        Some((bare(ip)?, Some(port.parse::<u16>().ok()?)))
    };
    let Some((ip, port)) = with_port().or_else(|| Some((bare(address)?, None))) else { return Ok(false) };
    draft.text("source.ip", &ip.to_string())?;
    port.map_or(Ok(()), |port| draft.number("source.port", i64::from(port)))?;
    Ok(true)
}

/// Finds a code such as `AH00128` at the start of the message or after a system error text.
fn code(message: &str) -> Option<&str> {
    let start =
        message.find("AH").filter(|at| *at == 0 || message[..*at].ends_with(": ") || message[..*at].ends_with("] "))?;
    let code = message[start..].split(':').next()?;
    (code.len() == 7 && code.bytes().skip(2).all(|byte| byte.is_ascii_digit())).then_some(code)
}

/// Parses `2026/11/21 10:00:00 [error] 123#0: *45 message`. Returns `None`, leaving the draft unchanged, for any other
/// line.
fn nginx(line: &str, draft: &mut Draft<'_>) -> Option<Result<(), Refusal>> {
    let (written, after) = line.split_once(" [")?;
    let time = time::year_first::read(written, draft.zone)?;
    let (word, after) = after.split_once("] ")?;
    let level = level(word)?;
    let (process, text) = after.split_once(": ")?;
    let (process, thread) = process.split_once('#')?;
    let process = process.parse().ok()?;
    let thread = thread.parse().ok()?;
    draft.time = Some(time);
    let put = put_level(word, level, draft)
        .and_then(|()| draft.number("process.pid", process))
        .and_then(|()| draft.number("process.thread.id", thread))
        .and_then(|()| nginx_rest(text, draft));
    Some(put)
}

fn nginx_rest(text: &str, draft: &mut Draft<'_>) -> Result<(), Refusal> {
    let connection = text.strip_prefix('*').and_then(|text| text.split_once(' '));
    let text = match connection.and_then(|(number, after)| Some((number.parse().ok()?, after))) {
        Some((number, after)) => {
            draft.number("nginx.connection", number)?;
            after
        }
        None => text,
    };
    let Some((message, pieces)) = appended(text) else { return draft.text(MESSAGE, text) };
    for (key, value) in pieces {
        match key {
            "client" => {
                if !put_client(value, false, draft)? {
                    draft.text("source.address", value)?;
                }
            }
            "request" => put_request(&unescape(value), draft)?,
            "host" => draft.text("url.domain", &unescape(value))?,
            "referrer" => draft.text("http.request.referrer", &unescape(value))?,
            other => draft.text(&format!("nginx.{other}"), &unescape(value))?,
        }
    }
    draft.text(MESSAGE, message)
}

/// The context keys that nginx may append, in its order.
const APPENDED: [&str; 9] =
    ["client", "server", "login", "upstream", "request", "subrequest", "upstream", "host", "referrer"];

/// Splits the message from the context that nginx appended. `None` if there is none or it does not fully parse.
fn appended(text: &str) -> Option<(&str, Vec<(&str, &str)>)> {
    let (message, mut rest) = text.rsplit_once(", client: ").map(|(message, _)| text.split_at(message.len()))?;
    let mut pieces: Vec<(&str, &str)> = Vec::with_capacity(APPENDED.len());
    while !rest.is_empty() {
        let (key, after) = rest.strip_prefix(", ")?.split_once(": ")?;
        if !APPENDED.contains(&key) || pieces.iter().any(|(known, _)| *known == key) {
            return None;
        }
        let (value, left) = match quoted::split(after) {
            Some((value, left)) => (value, left),
            None => after.split_at(after.find(", ").unwrap_or(after.len())),
        };
        pieces.push((key, value));
        rest = left;
    }
    Some((message, pieces))
}
