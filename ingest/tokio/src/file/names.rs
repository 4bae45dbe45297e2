//! Recognises the names that rotation gives to a file or its copy.
//!
//! A number, a date or `old` may follow the name, or a date may stand inside it: `app.log.1`, `app.log.2.gz`,
//! `app.log-20261224`, `app-2026-12-24.log`.

use std::path::Path;

const SEPARATORS: [char; 3] = ['.', '-', '_'];

/// Returns whether `path` may be a rotated name of `original`: `app.log.1`, `app.log-20260801.gz`, `app-20260801.log`
/// or `app.log.old` for `app.log`.
pub(super) fn is_rotated(path: &str, original: &str) -> bool {
    if path == original {
        return false;
    }
    let (name, packed) = unpacked(file_name(path));
    let (of, _) = unpacked(file_name(original));
    let of = before_renamecopy(of).filter(|log| *log != name).unwrap_or(of);
    // Compression comes last, when the number may have changed: `app.log.1` becomes `app.log.2.gz`.
    has_words(name, of) || packed && without_numbers(name) == without_numbers(of)
}

/// Returns whether `path` is certainly a rotated file of `log`: a number, date or `old` follows the name, or a date is
/// inside it. `mail.err` does not belong to `mail`, nor `web-2.log` to `web.log`.
pub(super) fn is_rotated_log(path: &str, log: &str) -> bool {
    let (name, _) = unpacked(file_name(path));
    let mut wanted = words(log).peekable();
    let mut within = Vec::new();
    let mut after = Vec::new();
    for word in words(name) {
        match wanted.peek() {
            Some(next) if *next == word => drop(wanted.next()),
            Some(_) => within.push(word),
            None => after.push(word),
        }
    }
    let is_whole = wanted.peek().is_none();
    let is_dated = within.iter().any(|word| has_year(word)) && within.iter().all(|word| is_time(word));
    let is_numbered = after.iter().all(|word| is_time(word) || *word == "old");
    is_whole && is_numbered && (is_dated || within.is_empty() && !after.is_empty())
}

/// Returns the character before the number, if `path` is the name `log` with a number before an extension, as
/// `app.1.log` and `app-1.log.gz` are for `app.log`. That may be a rotated file or another program's log.
pub(super) fn number_separator(path: &str, log: &str) -> Option<char> {
    let (name, _) = unpacked(file_name(path));
    log.match_indices('.').find_map(|(dot, _)| {
        let inserted = name.strip_prefix(&log[..dot])?.strip_suffix(&log[dot..])?;
        inserted.chars().next().filter(|_| inserted.strip_prefix(SEPARATORS).is_some_and(is_number))
    })
}

/// Returns `app.log` for `app.log.tmp`, which logrotate's `renamecopy` copies to `app.log.1` and then deletes.
pub(super) fn before_renamecopy(path: &str) -> Option<&str> {
    path.strip_suffix(".tmp")
}

/// Returns the last component of a path.
pub(super) fn file_name(path: &str) -> &str {
    Path::new(path).file_name().and_then(|name| name.to_str()).unwrap_or(path)
}

/// Returns whether the name has the extension of a compressed file.
pub(super) fn is_packed(name: &str) -> bool {
    unpacked(name).1
}

/// Strips a compression extension, and returns whether there was one.
pub(super) fn unpacked(name: &str) -> (&str, bool) {
    let inner = [".gz", ".zst", ".xz"].into_iter().find_map(|extension| name.strip_suffix(extension));
    (inner.unwrap_or(name), inner.is_some())
}

/// Yields the words of a file name, without its compression extension.
pub(super) fn words_of(path: &str) -> impl Iterator<Item = &str> {
    words(unpacked(file_name(path)).0)
}

fn words(name: &str) -> impl Iterator<Item = &str> {
    name.split(SEPARATORS)
}

fn is_number(word: &str) -> bool {
    !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_digit())
}

/// Returns whether a word may be a number or part of a timestamp, such as `24T12:30:00Z`.
fn is_time(word: &str) -> bool {
    word.starts_with(|first: char| first.is_ascii_digit())
        && word.bytes().all(|byte| byte.is_ascii_digit() || b"TZ:+".contains(&byte))
}

/// Returns whether a word is a year of this century, or a date that starts with one.
fn has_year(word: &str) -> bool {
    word.starts_with("20") && (word.len() == 4 || word.len() >= 8)
}

fn without_numbers(name: &str) -> Vec<&str> {
    words(name).filter(|word| !is_number(word)).collect()
}

/// Returns whether `name` has the words of `of` in order, with only numbers and times between them and anything after.
fn has_words(name: &str, of: &str) -> bool {
    let mut wanted = words(of).peekable();
    for word in words(name) {
        match wanted.peek() {
            Some(next) if *next == word => drop(wanted.next()),
            Some(_) if !is_time(word) => return false,
            _ => {}
        }
    }
    wanted.peek().is_none()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_of_copies() {
        let rotated =
            ["app.log.1", "app.log-20260801.gz", "app.log.2026-08-01-12.zst", "app-20260801.log", "app.log.old"];
        for name in rotated {
            assert!(is_rotated(&format!("/old/{name}"), "/var/log/app.log"), "{name}");
        }
        assert!(is_rotated("app.log.2.gz", "app.log.1"));
        assert!(is_rotated("app-2027-01-09T02-45-01.000.log.gz", "app.log"));
        assert!(is_rotated("app.log.1", "app.log.tmp") && !is_rotated("app.log", "app.log.tmp"));
        for (name, original) in [("a.log", "b.log"), ("web-2.log", "web-1.log"), ("app.log.2", "app.log.1"), ("a", "a")]
        {
            assert!(!is_rotated(name, original), "{name} of {original}");
        }
    }

    #[test]
    fn names_of_rotated_files() {
        let rotated = [
            "app.log.1",
            "app.log.12.gz",
            "app.log.old",
            "app.log-20261224",
            "app.log.2026-12-24T12:30:00Z",
            "app-2026-12-24-1.log.gz",
            "app-12-24-2026-1.log",
            "app.20261224.log.zst",
        ];
        for name in rotated {
            assert!(is_rotated_log(&format!("/var/log/{name}"), "app.log"), "{name}");
        }
        for (name, log) in [
            ("app.log", "app.log"),
            ("app.log.gz", "app.log"),
            ("app.log.1.bak", "app.log"),
            ("app-2.log", "app.log"),
            ("app-error.log", "app.log"),
            ("mail.err", "mail"),
            ("1.log", "0.log"),
        ] {
            assert!(!is_rotated_log(name, log), "{name} of {log}");
        }
    }
}
