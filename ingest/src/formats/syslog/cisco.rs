//! Parses Cisco's non-standard syslog prefixes: counters and mnemonics such as `%ASA-6-302013:`.

use crate::Refusal;
use crate::draft::Draft;

/// The counters before the time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Counters<'a> {
    /// The device's message count: `29: `.
    count: Option<&'a str>,
    /// The sequence number, after the count: `000123: `.
    sequence: Option<&'a str>,
}

impl Counters<'_> {
    pub(super) fn put(self, draft: &mut Draft<'_>) -> Result<(), Refusal> {
        self.count.map_or(Ok(()), |count| draft.text("cisco.message_count", count))?;
        self.sequence.map_or(Ok(()), |sequence| draft.text("event.sequence", sequence))
    }
}

/// Splits off the counters before the time, each followed by a colon. NX-OS writes only the colon.
pub(super) fn counters(text: &str) -> (Counters<'_>, &str) {
    if let Some(rest) = text.strip_prefix(": ") {
        return (Counters::default(), rest);
    }
    let (count, rest) = counter(text);
    let (sequence, rest) = if count.is_some() { counter(rest) } else { (None, rest) };
    (Counters { count, sequence }, rest)
}

/// Splits off the host that `logging origin-id` puts after the message count, and the sequence number after it.
pub(super) fn origin<'a>(counters: Counters<'a>, text: &'a str) -> (Counters<'a>, Option<&'a str>, &'a str) {
    let named = counters.count.and_then(|_| text.split_once(": ")).filter(|(host, rest)| {
        let is_name = host.starts_with(|first: char| first.is_ascii_alphabetic()) && !host.contains([' ', '[', ':']);
        (is_name || host.parse::<std::net::IpAddr>().is_ok()) && (rest.starts_with('%') || rest.contains(": %"))
    });
    let Some((host, rest)) = named else { return (counters, None, text) };
    let (sequence, rest) = counter(rest);
    (Counters { sequence: sequence.or(counters.sequence), ..counters }, Some(host), rest)
}

/// Maximum length of a header before a mnemonic. A longer text merely mentions it.
const HEADER_BYTES_MAX: usize = 80;

/// Whether a word looks like the abbreviation of a time zone: `IST`, `MESZ`.
fn is_zone_name(word: &str) -> bool {
    (3..=5).contains(&word.len()) && word.ends_with(['T', 'Z']) && word.bytes().all(|byte| byte.is_ascii_uppercase())
}

/// Whether `word` is a zone, and `rest` has a host and a mnemonic: `CET asa1 : %ASA-…`.
pub(super) fn is_zone_before_host(word: &str, rest: &str) -> bool {
    is_zone_name(word)
        && rest.trim_start_matches(' ').split_once(' ').is_some_and(|(host, message)| {
            host != ":" && !host.contains('[') && Mnemonic::of(message.trim_start_matches([':', ' '])).is_some()
        })
}

/// Splits off an unknown zone name from the text after a time. `clock timezone` accepts any name, so after the counters
/// or clock marks of IOS, it is whatever stands before the colon.
pub(super) fn zone<'a>(counters: Counters<'_>, stamp: &str, text: &'a str) -> Option<(&'a str, &'a str)> {
    let is_ios = counters.count.is_some() || stamp.starts_with(['*', '.']);
    if !is_ios && !text.starts_with(|first: char| first.is_ascii_uppercase()) || stamp.trim_end().ends_with(':') {
        return None;
    }
    let (word, rest) = text.split_once(' ')?;
    match word.strip_suffix(':') {
        Some(name) if Mnemonic::of(rest).is_some() => (is_ios || is_zone_name(name)).then_some((name, rest)),
        Some(name) => (is_ios && is_zone_name(name)).then_some((name, rest)),
        None => is_zone_before_host(word, rest).then_some((word, rest)),
    }
}

/// Returns the host, Cisco's own header and the message, if there is such a header: counters, a time, a zone or the
/// uptime, none of which is a host or program.
pub(super) fn relayed(text: &str) -> Option<(Option<&str>, &str, &str)> {
    let front = &text.as_bytes()[..text.len().min(HEADER_BYTES_MAX)];
    let at = front.windows(3).position(|mark| mark == b": %")?;
    let header = &text[..at];
    let message = &text[at + 2..];
    Mnemonic::of(message)?;
    let is_device = |text: &str| text.starts_with(|first: char| first.is_ascii_digit() || matches!(first, '*' | '.'));
    match header.split_once(' ') {
        Some((host, rest)) if is_device(rest) && !host.ends_with(':') => Some((Some(host), rest, message)),
        _ => is_device(header).then_some((None, header, message)),
    }
}

fn counter(text: &str) -> (Option<&str>, &str) {
    let digits = text.bytes().take(20).take_while(u8::is_ascii_digit).count();
    match text[digits..].strip_prefix(": ") {
        Some(rest) if digits > 0 => (Some(&text[..digits]), rest),
        _ => (None, text),
    }
}

/// A Cisco mnemonic such as `%ASA-6-302013: `.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Mnemonic<'a> {
    facility: &'a str,
    /// 0 to 7.
    pub(super) severity: u8,
    code: &'a str,
}

impl<'a> Mnemonic<'a> {
    /// Parses a mnemonic at the start of a message.
    pub(super) fn of(message: &'a str) -> Option<Mnemonic<'a>> {
        let inner = message.strip_prefix('%')?;
        let end = memchr::memchr2(b':', b' ', inner.as_bytes())?;
        let (rest, code) = inner[..end].rsplit_once('-')?;
        let (facility, severity) = rest.rsplit_once('-')?;
        let [severity @ b'0'..=b'7'] = severity.as_bytes() else { return None };
        let is_name = |text: &str| {
            !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-".contains(&byte))
        };
        let whole = inner.as_bytes()[end] == b':' && is_name(facility) && is_name(code);
        whole.then_some(Mnemonic { facility, severity: severity - b'0', code })
    }

    pub(super) fn put(self, draft: &mut Draft<'_>) -> Result<(), Refusal> {
        draft.text("cisco.facility", self.facility)?;
        draft.text("event.code", self.code)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mnemonics() {
        let of = |text| Mnemonic::of(text).map(|found: Mnemonic<'_>| (found.facility, found.severity, found.code));
        assert_eq!(of("%ASA-6-302013: Built"), Some(("ASA", 6, "302013")));
        assert_eq!(of("%FW-SUB-3-X_Y: z"), Some(("FW-SUB", 3, "X_Y")));
        for text in ["%ASA-9-1: x", "%ASA-6-1 x: y", "%%: x", "%-6-1: ", "ASA-6-1: x", "%a-1-2"] {
            assert_eq!(of(text), None, "{text}");
        }
    }

    #[test]
    fn headers_between_host_and_message() {
        let message = "%SYS-5-CONFIG_I: x";
        for (header, host) in [
            ("10.0.0.1 29: *Mar  1 18:46:11.123 UTC: ", Some("10.0.0.1")),
            ("10.0.0.1 30: 12w3d: ", Some("10.0.0.1")),
            ("12w3d: ", None),
            ("00:00:46: ", None),
        ] {
            let own = header.trim_start_matches("10.0.0.1 ").trim_end_matches(": ");
            assert_eq!(relayed(&format!("{header}{message}")), Some((host, own, message)), "{header}");
        }
        for text in ["asa1 : %ASA-6-302013: x", "su: he said: %SYS-5-X: y", "12w3d: none", ""] {
            assert_eq!(relayed(text), None, "{text}");
        }
    }

    #[test]
    fn numbers_in_front_of_the_time() {
        let some = |count, sequence| Counters { count, sequence };
        assert_eq!(counters("29: 000123: *Mar"), (some(Some("29"), Some("000123")), "*Mar"));
        assert_eq!(counters("29: Mar"), (some(Some("29"), None), "Mar"));
        assert_eq!(counters(": 2026 Aug"), (some(None, None), "2026 Aug"));
        assert_eq!(counters("2026-08: x"), (some(None, None), "2026-08: x"));
    }
}
