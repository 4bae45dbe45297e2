//! Parses Apache and nginx access logs: common and combined, optionally with a leading virtual host and trailing
//! fields.
//!
//! `message` is short, such as `GET /index.html 200`. Everything else is a separate field, and whatever follows the
//! user agent (times, upstreams) goes to `extra` verbatim. A non-HTTP request is kept whole in `http.request.line`. `-`
//! is a missing value. There is no `level`, since a status code is not a severity.

use std::borrow::Cow;
use std::net::IpAddr;

use vigil_model::{Timestamp, quoted};

use super::{LineParser, check_length};
use crate::draft::{Draft, Mismatch};
use crate::event::MESSAGE;
use crate::time::prefix::{Clock, DateOrder};
use crate::{Refusal, time};

/// Parser for access log lines.
#[derive(Default)]
pub(crate) struct Access;

/// The pieces of a line, still escaped.
struct Entry<'t> {
    host: Option<&'t str>,
    client: &'t str,
    identity: &'t str,
    user: Cow<'t, str>,
    time: Timestamp,
    request: &'t str,
    status: &'t str,
    size: &'t str,
    referrer: Option<&'t str>,
    agent: Option<&'t str>,
    extra: &'t str,
}

impl LineParser for Access {
    fn parse(&mut self, line: &str, draft: &mut Draft<'_>) -> Result<(), Mismatch> {
        check_length(line.len())?;
        let entry = Entry::of(line, draft)?;
        draft.time = Some(entry.time);
        // If the fields do not fit in a record, fall back to the plain line.
        entry.put(draft).map_err(|refusal| Mismatch::Form(refusal.to_string()))
    }
}

impl<'t> Entry<'t> {
    fn of(line: &'t str, draft: &Draft<'_>) -> Result<Entry<'t>, Mismatch> {
        let (front, time, after) = at_time(line, draft).ok_or("no time such as [10/Oct/2000:13:55:36 -0700]")?;
        let (host, client, identity, user) = front_words(front).ok_or("no client in front of the time")?;
        let (request, after) = request(after.trim_ascii_start()).ok_or("no request in quotes after the time")?;
        let (status, after) = word(after);
        if status != "-" && !(status.len() == 3 && status.bytes().all(|byte| byte.is_ascii_digit())) {
            return Err("no status after the request".into());
        }
        let (size, after) = word(after);
        let (referrer, after) = optional_quoted(after);
        let (agent, extra) = if referrer.is_some() { optional_quoted(after) } else { (None, after) };
        let extra = extra.trim_ascii();
        Ok(Entry { host, client, identity, user, time, request, status, size, referrer, agent, extra })
    }

    fn put(&self, draft: &mut Draft<'_>) -> Result<(), Refusal> {
        if let Some(host) = self.host {
            put_host(host, draft)?;
        }
        put_client(self.client, draft)?;
        put_known("user.name", &self.user, draft)?;
        put_known("ident", self.identity, draft)?;
        put_request(&unescape(self.request), draft)?;
        for (name, number) in [("http.response.status_code", self.status), ("http.response.body.bytes", self.size)] {
            match number.parse() {
                Ok(number) => draft.number(name, number)?,
                Err(_) => put_known(name, number, draft)?,
            }
        }
        put_known("http.request.referrer", &unescape(self.referrer.unwrap_or_default()), draft)?;
        put_known("user_agent.original", &unescape(self.agent.unwrap_or_default()), draft)?;
        if !self.extra.is_empty() {
            draft.text("extra", self.extra)?;
        }
        if let Some((router, server, duration)) = traefik(self.extra) {
            put_known("traefik.router", router, draft)?;
            put_known("traefik.server", server, draft)?;
            draft.number("traefik.duration_ms", duration)?;
        }
        let request = unescape(self.request);
        // The HTTP version is of little interest in the message.
        let short = request.rsplit_once(" HTTP/").map_or(&*request, |(short, _)| short);
        draft.text(MESSAGE, &format!("{short} {}", self.status))
    }
}

/// Parses router, server and milliseconds from Traefik's suffix: `7 "shop@file" "http://10.0.0.1" 3ms`.
fn traefik(extra: &str) -> Option<(&str, &str, i64)> {
    let (count, rest) = word(extra.strip_suffix("ms")?);
    count.parse::<u64>().ok()?;
    let (router, rest) = optional_quoted(rest);
    let (server, rest) = optional_quoted(rest);
    Some((router?, server?, rest.trim_ascii().parse().ok()?))
}

/// Maximum words before the time, even if a proxy lists many addresses.
const FRONT_WORDS_MAX: usize = 64;

/// Splits the line into the text before the time, the time, and the rest.
fn at_time<'t>(line: &'t str, draft: &Draft<'_>) -> Option<(&'t str, Timestamp, &'t str)> {
    // An IPv6 address may be in brackets too.
    memchr::memchr_iter(b'[', line.as_bytes()).take(4).find_map(|open| {
        let (inner, after) = line[open + 1..].split_once(']')?;
        // Servers other than Apache and nginx use other date formats here.
        let clock = Clock { now: draft.now, zone: draft.zone, order: DateOrder::Day };
        Some((&line[..open], time::clf::read(inner, draft.zone).or_else(|| clock.read_whole(inner))?, after))
    })
}

/// Parses virtual host, client, identity and user from the words before the time.
fn front_words(front: &str) -> Option<(Option<&str>, &str, &str, Cow<'_, str>)> {
    let words: Vec<&str> = front.split_ascii_whitespace().take(FRONT_WORDS_MAX + 1).collect();
    if words.len() > FRONT_WORDS_MAX {
        return None;
    }
    if let [client, user] = words[..] {
        return Some((None, client, "-", Cow::Borrowed(user)));
    }
    // The ident field is practically always empty, so it is the first `-` after the client.
    let identity = (1..words.len()).find(|n| words[*n] == "-" && *n + 1 < words.len());
    let identity = identity.or_else(|| words.len().checked_sub(2).filter(|n| *n > 0))?;
    let user = match &words[identity + 1..] {
        [user] => Cow::Borrowed(*user),
        user => Cow::Owned(user.join(" ")),
    };
    let start = words[0].as_ptr() as usize - front.as_ptr() as usize;
    let last = words[identity - 1];
    let end = last.as_ptr() as usize - front.as_ptr() as usize + last.len();
    let clients = &front[start..end];
    // lighttpd puts the host after the client.
    if identity == 1 && words[1].contains(['.', ':']) {
        return Some((Some(words[1]), clients, "-", user));
    }
    let host = (identity > 1 && !words[0].ends_with(',')).then_some(words[0]);
    let client = host.map_or(clients, |host| clients[host.len()..].trim_ascii_start());
    Some((host.filter(|host| *host != "-"), client, words[identity], user))
}

/// Parses the quoted request. It ends at the quote before a status, since some servers do not escape quotes.
fn request(text: &str) -> Option<(&str, &str)> {
    let inner = text.strip_prefix('"')?;
    let (request, after) = quoted::split(text)?;
    if before_status(after) {
        return Some((request, after));
    }
    let ends = memchr::memchr_iter(b'"', inner.as_bytes());
    let end = ends.take(64).find(|end| before_status(&inner[end + 1..]))?;
    Some((&inner[..end], &inner[end + 1..]))
}

fn before_status(text: &str) -> bool {
    text.strip_prefix(' ').is_some_and(|text| text.starts_with(|first: char| first.is_ascii_digit() || first == '-'))
}

/// Splits off the next word.
fn word(text: &str) -> (&str, &str) {
    let text = text.trim_ascii_start();
    text.split_at(text.find(' ').unwrap_or(text.len()))
}

fn optional_quoted(text: &str) -> (Option<&str>, &str) {
    match quoted::split(text.trim_ascii_start()) {
        Some((inner, after)) => (Some(inner), after),
        None => (None, text),
    }
}

fn put_known(name: &str, text: &str, draft: &mut Draft<'_>) -> Result<(), Refusal> {
    if text.is_empty() || text == "-" { Ok(()) } else { draft.text(name, text) }
}

fn put_host(host: &str, draft: &mut Draft<'_>) -> Result<(), Refusal> {
    match host.rsplit_once(':').and_then(|(host, port)| Some((host, port.parse::<u16>().ok()?))) {
        Some((host, port)) => {
            draft.text("url.domain", host)?;
            draft.number("url.port", i64::from(port))
        }
        None => draft.text("url.domain", host),
    }
}

/// Adds the client: an address, a name, or a list of addresses forwarded by a proxy.
fn put_client(client: &str, draft: &mut Draft<'_>) -> Result<(), Refusal> {
    let first = client.split(',').next().unwrap_or_default().trim_ascii();
    if first.len() < client.len() {
        draft.text("source.address", client)?;
    }
    let bare = first.strip_prefix('[').and_then(|first| first.strip_suffix(']')).unwrap_or(first);
    match bare.parse::<IpAddr>() {
        Ok(_) => draft.text("source.ip", bare),
        Err(_) => put_known("source.domain", first, draft),
    }
}

/// Adds the parts of `GET /path HTTP/1.1`, or the whole text if it has another form. Also used for error logs.
pub(super) fn put_request(request: &str, draft: &mut Draft<'_>) -> Result<(), Refusal> {
    let Some((method, target, version)) = request_parts(request) else {
        return put_known("http.request.line", request, draft);
    };
    draft.text("http.request.method", method)?;
    draft.text("url.original", target)?;
    if target.starts_with('/') {
        draft.text("url.path", target.split(['?', '#']).next().unwrap_or_default())?;
    }
    put_known("http.version", version, draft)
}

fn request_parts(request: &str) -> Option<(&str, &str, &str)> {
    let (method, rest) = request.split_once(' ')?;
    let (target, version) = match rest.rsplit_once(" HTTP/") {
        Some((target, version)) => (target, version),
        None => (rest, ""),
    };
    let plausible = (1..=20).contains(&method.len())
        && method.bytes().all(|byte| byte.is_ascii_uppercase() || matches!(byte, b'-' | b'_'));
    (plausible && !target.is_empty() && version.len() <= 8).then_some((method, target, version))
}

/// Decodes the Apache and nginx escapes that stand for printable text: `\"`, `\\`, `\xc3\xa9`.
pub(super) fn unescape(text: &str) -> Cow<'_, str> {
    if memchr::memchr(b'\\', text.as_bytes()).is_none() {
        return Cow::Borrowed(text);
    }
    let mut plain = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(at) = rest.find('\\') {
        plain.push_str(&rest[..at]);
        rest = &rest[at..];
        let used = match rest.as_bytes().get(1) {
            Some(b'"' | b'\\') => {
                plain.push_str(&rest[1..2]);
                2
            }
            _ => letter(rest, &mut plain).unwrap_or_else(|| {
                plain.push('\\');
                1
            }),
        };
        rest = &rest[used..];
    }
    plain.push_str(rest);
    Cow::Owned(plain)
}

/// Decodes one character from its `\xHH` bytes. A control character stays escaped.
fn letter(text: &str, out: &mut String) -> Option<usize> {
    let mut bytes = [0; 4];
    for n in 0..4 {
        let digits = text.get(4 * n..4 * n + 4)?.strip_prefix("\\x")?;
        bytes[n] = u8::from_str_radix(digits, 16).ok()?;
        if let Ok(letter) = std::str::from_utf8(&bytes[..=n]) {
            let visible = letter.chars().all(|letter| !letter.is_control());
            out.push_str(if visible { letter } else { &text[..4 * n + 4] });
            return Some(4 * n + 4);
        }
    }
    None
}
