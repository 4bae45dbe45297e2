//! Shows the bytes of paths and command lines as text.

/// Writes bytes that are not UTF-8 as `\xNN`.
pub fn text_of(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        text.push_str(chunk.valid());
        text.extend(chunk.invalid().iter().map(|byte| format!("\\x{byte:02x}")));
    }
    text
}

/// Whether `path` is `directory` or lies below it.
pub(crate) fn is_within(path: &str, directory: &str) -> bool {
    let rest = path.strip_prefix(directory.trim_end_matches('/'));
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_bytes_are_escaped() {
        assert_eq!(text_of(b"caf\xc3\xa9\xff"), "café\\xff");
    }

    #[test]
    fn a_common_prefix_is_not_a_directory() {
        assert_eq!(["/etc", "/etc/a", "/etcd"].map(|path| is_within(path, "/etc")), [true, true, false]);
        assert!(is_within("/etc", "/"));
    }
}
