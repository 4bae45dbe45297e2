//! Parses list values: comma-separated items, or a single keyword.

use std::borrow::Cow;

use vigil_backend::mask_secrets;

use super::kind::Value;
use super::value_error::ValueError;

/// Parses one keyword of `alone`, or up to `most` distinct items that `item` accepts.
pub(super) fn read(
    text: &str,
    alone: &[&str],
    most: usize,
    item: impl Fn(&str) -> Result<String, ValueError>,
) -> Result<Value, ValueError> {
    if alone.contains(&text) {
        return Ok(Value::Text(text.into()));
    }
    let mut items: Vec<String> = Vec::new();
    for part in text.split(',').map(str::trim) {
        if part.is_empty() {
            return Err(ValueError::EmptyItem { keyword: alone[0].to_owned() });
        }
        let read = item(part)?;
        if items.contains(&read) {
            return Err(ValueError::DuplicateItem(part.to_owned()));
        }
        items.push(read);
    }
    if items.len() > most {
        return Err(ValueError::TooManyItems { count: items.len(), max: most });
    }
    Ok(Value::List(items))
}

/// Validates `HOST:PORT`. Host names are kept and resolved on each dial.
pub(super) fn address(text: &str) -> Result<String, ValueError> {
    let wrong = || ValueError::mismatch(text, "an address such as 10.0.0.5:7701 or site-a.example:7701");
    let (host, port) = text.rsplit_once(':').ok_or_else(wrong)?;
    let bare = host.strip_prefix('[').and_then(|host| host.strip_suffix(']'));
    let good = match bare {
        Some(host) => host.parse::<std::net::Ipv6Addr>().is_ok(),
        None => !host.is_empty() && host.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '_')),
    };
    let port: u16 = port.parse().map_err(|_| wrong())?;
    if good && port > 0 { Ok(text.to_owned()) } else { Err(wrong()) }
}

/// Validates the HTTP address of a node.
pub(super) fn url(text: &str) -> Result<String, ValueError> {
    if text.contains('@') {
        return Err(ValueError::CredentialsInUrl);
    }
    vigil_client::check_url(text).map(|()| text.to_owned()).map_err(ValueError::Url)
}

/// Validates a node name or id prefix.
pub(super) fn name(text: &str) -> Result<String, ValueError> {
    if text.len() > 64 || text.chars().any(char::is_control) {
        return Err(ValueError::InvalidName);
    }
    match mask_secrets(text) {
        Cow::Owned(_) => Err(ValueError::SecretAsName),
        Cow::Borrowed(_) => Ok(text.to_owned()),
    }
}

/// Accepts `text` if it is one of `words`.
pub(super) fn word(text: &str, words: &[&str]) -> Option<String> {
    words.contains(&text).then(|| text.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_checked_and_not_resolved() {
        for good in ["10.0.0.5:7701", "site-a.example:1", "[::1]:65535"] {
            assert_eq!(address(good).expect("valid"), good);
        }
        for wrong in ["10.0.0.5", ":7701", "a b:1", "::1:1x", "::1:1", "[x]:1", "a:0", "a:70000", "quic://a:1"] {
            assert!(address(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn a_list_is_a_keyword_or_distinct_items() {
        let of = |text| read(text, &["all"], 2, name).map_err(|error| error.to_string());
        assert_eq!(of("all"), Ok(Value::Text("all".into())));
        assert_eq!(of("a, b"), Ok(Value::List(vec!["a".into(), "b".into()])));
        assert_eq!(of(""), Err("an item is empty; write all".into()));
        assert_eq!(of("a,a"), Err("`a` is listed twice".into()));
        assert_eq!(of("a,b,c"), Err("3 items exceed the maximum, 2".into()));
    }
}
