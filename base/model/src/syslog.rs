//! The names and escapes of syslog, shared by ingestion and the `unpack_syslog` pipe.

/// Facility names by number, as used by `logger -p` and rsyslog.
pub const FACILITIES: [&str; 24] = [
    "kern", "user", "mail", "daemon", "auth", "syslog", "lpr", "news", "uucp", "cron", "authpriv", "ftp", "ntp",
    "audit", "alert", "clock", "local0", "local1", "local2", "local3", "local4", "local5", "local6", "local7",
];
/// Severity names by number.
pub const SEVERITIES: [&str; 8] = ["emerg", "alert", "crit", "err", "warning", "notice", "info", "debug"];

/// Unescapes a structured data value, using `plain` as the buffer. Only `"`, `\` and `]` are escaped; any other
/// backslash is literal.
pub fn unescaped<'a>(value: &'a str, plain: &'a mut String) -> &'a str {
    if memchr::memchr(b'\\', value.as_bytes()).is_none() {
        return value;
    }
    plain.clear();
    let mut rest = value;
    while let Some(at) = rest.find('\\') {
        plain.push_str(&rest[..at]);
        let after = &rest[at + 1..];
        match after.chars().next() {
            Some(c @ ('"' | '\\' | ']')) => {
                plain.push(c);
                rest = &after[1..];
            }
            _ => {
                plain.push('\\');
                rest = after;
            }
        }
    }
    plain.push_str(rest);
    plain
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_three_letters_are_escaped() {
        let mut plain = String::new();
        assert_eq!(unescaped(r#"a\\b\"c\]d\ne\"#, &mut plain), r#"a\b"c]d\ne\"#);
    }
}
