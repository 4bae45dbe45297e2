//! The links below a notification, in the markup of each family of channels.

use super::text::escaped;
use crate::limits::NOTICE_LINK_BYTES_MAX;
use crate::{Notice, Status};

pub(super) struct Link<'a> {
    pub(super) label: &'static str,
    pub(super) url: &'a str,
}

/// Returns the links, most urgent first.
pub(super) fn of(notice: &Notice) -> Vec<Link<'_>> {
    let acknowledge = if notice.status == Status::Firing { notice.acknowledge_url.as_deref() } else { None };
    let all = [
        ("Acknowledge", acknowledge),
        ("Runbook", notice.runbook.as_deref()),
        ("Open in Vigil", notice.url.as_deref()),
    ];
    all.into_iter().filter_map(|(label, url)| Some(Link { label, url: url? })).collect()
}

/// Returns one line per link.
pub(super) fn plain(notice: &Notice) -> String {
    joined(notice, "\n", |link| format!("{}: {}", link.label, link.url))
}

pub(super) fn html(notice: &Notice) -> String {
    joined(notice, " | ", |link| format!("<a href=\"{}\">{}</a>", escaped(link.url), link.label))
}

pub(super) fn markdown(notice: &Notice) -> String {
    joined(notice, " | ", |link| format!("[{}]({})", link.label, link.url.replace('(', "%28").replace(')', "%29")))
}

fn joined(notice: &Notice, separator: &str, write: impl Fn(&Link<'_>) -> String) -> String {
    of(notice).iter().map(write).collect::<Vec<String>>().join(separator)
}

/// Returns an untrusted address in normal form, or `None` if it is no web address. A service would refuse the whole
/// notification for one malformed link.
pub(super) fn checked(text: &str) -> Option<String> {
    let text = text.trim();
    let rest = text.strip_prefix("https://").or_else(|| text.strip_prefix("http://"))?;
    let host = rest.split(['/', '?', '#']).next()?;
    if host.is_empty() || !host.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_:[]".contains(&byte)) {
        return None;
    }
    let url = percent_encoding::utf8_percent_encode(text, NOT_IN_LINKS).to_string();
    (url.len() <= NOTICE_LINK_BYTES_MAX).then_some(url)
}

const NOT_IN_LINKS: &percent_encoding::AsciiSet =
    &percent_encoding::CONTROLS.add(b' ').add(b'"').add(b'<').add(b'>').add(b'`').add(b'\\').add(b'|');

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_web_addresses_become_links() {
        assert_eq!(checked(" https://wiki/a b<!here>é ").as_deref(), Some("https://wiki/a%20b%3C!here%3E%C3%A9"));
        for text in ["javascript:alert(1)", "https://", "https://a b/", "see the wiki"] {
            assert_eq!(checked(text), None, "{text}");
        }
    }
}
