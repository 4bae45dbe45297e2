//! Parses the optional host and program of an RFC 3164 header.

use crate::pushed::is_stamped;

/// The header fields between time and message.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Origin<'a> {
    pub(super) host: Option<&'a str>,
    pub(super) program: Option<&'a str>,
    pub(super) pid: Option<&'a str>,
    /// The word in parentheses after the process id: `krb5kdc[7](info):`.
    pub(super) remark: Option<&'a str>,
}

impl Origin<'_> {
    /// Whether all there is of a header is a capitalised word, which more likely begins the message: `Erased: …`.
    pub(super) fn is_word_of_message(&self) -> bool {
        let is_capitalised =
            |word: &str| matches!(word.as_bytes(), [b'A'..=b'Z', rest @ ..] if rest.iter().all(u8::is_ascii_lowercase));
        self.host.is_none()
            && self.pid.is_none()
            && self.program.is_some_and(|name| name.split('-').all(is_capitalised))
    }
}

/// Splits the text after a time into origin and message. If the host is missing, the program comes first and is
/// recognized by its colon or bracketed process id.
pub(super) fn after_time(text: &str) -> (Origin<'_>, &str) {
    // AIX names the host whose message it forwards.
    if let Some((host, rest)) = text.strip_prefix("Message forwarded from ").and_then(|rest| rest.split_once(": ")) {
        let (origin, message) = program(rest);
        return (Origin { host: Some(host), ..origin }, message);
    }
    let Some((first, rest)) = text.split_once(' ') else { return program(text) };
    let is_bracketed = first.starts_with(['[', '(']) && !first.contains("::");
    if is_message(text) || is_bracketed || first.contains(['=', '"']) {
        return (Origin::default(), text);
    }
    // A word that ends in two colons is an IPv6 address rather than a program.
    let address = first.ends_with("::");
    if !address && (is_program(first) || first.ends_with(':') && rest.starts_with('%')) {
        return match rest.starts_with('%') && !first.contains('[') {
            true => (Origin { host: first.strip_suffix(':'), ..Origin::default() }, rest),
            false => program(text),
        };
    }
    let rest = rest.trim_start_matches(' ');
    // Cisco's ASA puts a colon between host and message.
    if let Some(message) = rest.strip_prefix(": ").filter(|message| message.starts_with('%')) {
        return (Origin { host: Some(first), ..Origin::default() }, message);
    }
    let (origin, message) = if is_message(rest) { (Origin::default(), rest) } else { program_after_host(rest) };
    let host = if address { first } else { first.strip_suffix(':').unwrap_or(first) };
    (Origin { host: Some(host), ..origin }, message)
}

/// Splits a leading program tag from the message.
pub(super) fn program(text: &str) -> (Origin<'_>, &str) {
    let word = text.split(' ').next().unwrap_or_default();
    match split_tag(word) {
        Some((program, pid, used)) => {
            let rest = &text[used..];
            let remark = word[..used].strip_suffix("):").and_then(|tag| Some(tag.split_once("](")?.1));
            (Origin { host: None, program: Some(program), pid, remark }, rest.strip_prefix(' ').unwrap_or(rest))
        }
        None => (Origin::default(), text),
    }
}

/// Like [`program`], but also accepts a tag without a colon if a log line follows it. That is how rsyslog forwards a file.
fn program_after_host(text: &str) -> (Origin<'_>, &str) {
    let is_tag = |word: &str| word.starts_with(|first: char| first.is_ascii_lowercase()) && word.bytes().all(is_name);
    let has_words = |line: &str| line.split(' ').skip(1).any(|word| word.contains(char::is_alphabetic));
    match text.split_once(' ') {
        Some((tag, line)) if is_tag(tag) && (line.starts_with("{\"") || is_stamped(line) && has_words(line)) => {
            (Origin { program: Some(tag), ..Origin::default() }, line)
        }
        _ => program(text),
    }
}

/// Whether the text starts a message in another format, such as CEF, JSON or Cisco's.
fn is_message(text: &str) -> bool {
    text.starts_with("CEF:") || text.starts_with("LEEF:") || text.starts_with('%') || text.starts_with('{')
}

/// Whether a word is a whole tag: `su:`, `sshd[12]:`, `sshd[12]`.
fn is_program(word: &str) -> bool {
    split_tag(word).is_some_and(|(_, _, used)| used == word.len())
}

/// Returns the program, its process id, and the length of the tag including brackets and colon.
fn split_tag(word: &str) -> Option<(&str, Option<&str>, usize)> {
    let bytes = word.as_bytes();
    let at = memchr::memchr2(b'[', b':', bytes)?;
    if at == 0 {
        return None;
    }
    if bytes[at] == b'[' {
        let end = at + memchr::memchr(b']', &bytes[at..])?;
        let pid = &word[at + 1..end];
        // `krb5kdc[7](info):`
        let level = word[end + 1..].strip_prefix('(').and_then(|rest| rest.find("):")).map_or(0, |at| at + 2);
        let colon = usize::from(bytes.get(end + 1 + level) == Some(&b':'));
        let ended = colon == 1 || end + 1 == word.len();
        let named = bytes[..at].iter().any(u8::is_ascii_alphabetic);
        return (ended && named && !pid.is_empty()).then_some((&word[..at], Some(pid), end + 1 + level + colon));
    }
    // Names that contain colons (`Foo::Bar:`) end at the last one.
    if let Some(name) = word.strip_suffix(':') {
        return Some((name.trim_end_matches(':'), None, word.len())).filter(|(name, ..)| !name.is_empty());
    }
    // `su:text` without a space; not `http://`, `C:\` or `10:15`.
    let name = bytes[0].is_ascii_alphabetic() && bytes[..at].iter().all(|byte| is_name(*byte)) && at > 1;
    let text = bytes.get(at + 1).is_some_and(|byte| byte.is_ascii_alphabetic());
    (name && text).then_some((&word[..at], None, at + 1))
}

fn is_name(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'.' | b'/')
}

#[cfg(test)]
mod tests {
    use super::*;

    fn origin<'a>(host: &'a str, program: &'a str, pid: &'a str) -> Origin<'a> {
        let some = |text: &'a str| Some(text).filter(|text| !text.is_empty());
        Origin { host: some(host), program: some(program), pid: some(pid), remark: None }
    }

    #[test]
    fn hosts_and_programs_that_may_be_missing() {
        for (text, host, program, pid, message) in [
            ("web1 sshd[12]: hi", "web1", "sshd", "12", "hi"),
            ("web1 su: hi: there", "web1", "su", "", "hi: there"),
            ("web1  su:hi", "web1", "su", "", "hi"),
            ("web1 sshd[12] hi", "web1", "sshd", "12", "hi"),
            ("web1 postfix/smtpd[9]:  two", "web1", "postfix/smtpd", "9", " two"),
            ("web1 su(pam_unix)[7]: x", "web1", "su(pam_unix)", "7", "x"),
            ("web1 last message repeated 3 times", "web1", "", "", "last message repeated 3 times"),
            ("web1 shop 2026-01-31 12:00:00 ERROR x", "web1", "shop", "", "2026-01-31 12:00:00 ERROR x"),
            (r#"web1 shop {"a":1}"#, "web1", "shop", "", r#"{"a":1}"#),
            ("web1 Expires 2026-01-31 12:00:00 UTC", "web1", "", "", "Expires 2026-01-31 12:00:00 UTC"),
            ("web1 expires 2026-01-31 12:00:00", "web1", "", "", "expires 2026-01-31 12:00:00"),
            ("web1 http://x y", "web1", "", "", "http://x y"),
            ("web1 C:\\x y", "web1", "", "", "C:\\x y"),
            ("sshd[12]: hi", "", "sshd", "12", "hi"),
            ("su: hi", "", "su", "", "hi"),
            ("su:", "", "su", "", ""),
            ("hello", "", "", "", "hello"),
            ("", "", "", "", ""),
            ("fe80::1 su: x", "fe80::1", "su", "", "x"),
            ("fe80:: su: x", "fe80::", "su", "", "x"),
            ("Message forwarded from aix1: su: x", "aix1", "su", "", "x"),
            ("asa1 : %ASA-6-302013: x", "asa1", "", "", "%ASA-6-302013: x"),
            ("asa1: %ASA-6-302013: x", "asa1", "", "", "%ASA-6-302013: x"),
            ("%ASA-6-302013: x", "", "", "", "%ASA-6-302013: x"),
            ("web1 CEF:0|a|b c", "web1", "", "", "CEF:0|a|b c"),
            ("[pid 7] y", "", "", "", "[pid 7] y"),
            ("id=fw n=1", "", "", "", "id=fw n=1"),
            ("web1 [x] y", "web1", "", "", "[x] y"),
            ("web1 a[]: y", "web1", "", "", "a[]: y"),
        ] {
            assert_eq!(after_time(text), (origin(host, program, pid), message), "{text}");
        }
    }
}
