//! Parses a node's address in its common spellings and builds endpoint URLs.

use std::borrow::Cow;

use ureq::http::Uri;
use vigil_backend::mask_secrets;
use vigil_net::host::is_loopback;

use crate::exit::{Exit, Failure};

/// `http://HOST:PORT` or `https://HOST:PORT`, optionally with a login and a path, without a trailing slash.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Url(String);

impl Url {
    /// Parses `127.0.0.1:8080`, `http://node:8080/` or `https://node`.
    pub(crate) fn parse(text: &str) -> Result<Url, Failure> {
        let text = text.trim().trim_end_matches('/');
        let (scheme, rest) = match text.split_once("://") {
            Some(("https", rest)) => ("https", rest),
            Some(("http", rest)) => ("http", rest),
            Some(_) => return Err(wrong(text)),
            None => ("http", text),
        };
        let reachable = rest.replacen("0.0.0.0:", "127.0.0.1:", 1).replacen("[::]:", "[::1]:", 1);
        let url = format!("{scheme}://{reachable}");
        // A non-numeric port would be mistaken for the default port.
        let has_valid_port =
            |uri: &Uri| uri.authority().is_some_and(|it| it.port().is_some() || it.as_str().ends_with(it.host()));
        let host = url
            .parse::<Uri>()
            .ok()
            .filter(has_valid_port)
            .and_then(|uri| uri.host().map(str::to_owned))
            .unwrap_or_default();
        // `http:/node` has no scheme, and what follows may be a login.
        let is_typo = ["http:", "https:", "http/", "https/"].iter().any(|start| rest.starts_with(start));
        // After an unescaped `/`, `?` or `#` in a password, the login would be taken for host and port.
        let is_ambiguous =
            rest.contains(['?', '#']) || rest.split_once('/').is_some_and(|(_, path)| path.contains('@'));
        if is_typo || is_ambiguous || host.is_empty() || rest.ends_with(':') || rest.contains(char::is_whitespace) {
            Err(wrong(text))
        } else {
            Ok(Url(url))
        }
    }

    /// Returns the URL for display, with the password masked.
    pub(crate) fn shown(&self) -> Cow<'_, str> {
        mask_secrets(&self.0)
    }

    pub(crate) fn is_https(&self) -> bool {
        self.0.starts_with("https:")
    }

    /// Returns whether the host is this machine.
    pub(crate) fn is_local(&self) -> bool {
        let host = self.0.parse::<Uri>().ok().and_then(|uri| uri.host().map(str::to_owned)).unwrap_or_default();
        is_loopback(&host)
    }

    /// Builds the URL of `path`, whose segments are already escaped, with query parameters.
    pub(super) fn with(&self, path: &str, query: &[(&str, String)]) -> Uri {
        let pairs: Vec<String> = query.iter().map(|(name, value)| format!("{name}={}", segment(value))).collect();
        let mark = if pairs.is_empty() { "" } else { "?" };
        let text = format!("{}{path}{mark}{}", self.0, pairs.join("&"));
        text.parse().expect("a checked address and escaped text make an address")
    }
}

/// Checks that a client accepts this address of a node.
pub fn check_url(text: &str) -> Result<(), Failure> {
    Url::parse(text).map(drop)
}

/// Builds the error without echoing text that contains `@` (it may hold a password anywhere) or a query (it may hold a
/// key).
fn wrong(text: &str) -> Failure {
    let named = if text.contains(['@', '?']) { "this".to_owned() } else { format!("`{text}`") };
    Failure::new(Exit::Usage, format!("{named} is not an address such as http://127.0.0.1:8080"))
}

/// Percent-encodes `text` as a path segment or a query value.
pub fn segment(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for byte in text.bytes() {
        match byte {
            b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'-' | b'_' | b'.' | b'~' => out.push(char::from(byte)),
            byte => out.push_str(&format!("%{byte:02X}")),
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_loopback_addresses_are_local() {
        let is_local = |text| Url::parse(text).is_ok_and(|url| url.is_local());
        assert_eq!(["localhost:1", "127.0.0.2:1", "http://[::1]:1"].map(is_local), [true; 3]);
        assert_eq!(["localhost.example.com:1", "127.example.com:1"].map(is_local), [false; 2]);
    }

    #[test]
    fn addresses_as_people_write_them() {
        let url = |text| Url::parse(text).map(|url| url.0).map_err(|failure| failure.exit);
        assert_eq!(url("127.0.0.1:8080").as_deref(), Ok("http://127.0.0.1:8080"));
        assert_eq!(url("http://node:1/").as_deref(), Ok("http://node:1"));
        assert_eq!(url("0.0.0.0:9").as_deref(), Ok("http://127.0.0.1:9"));
        assert_eq!(url("https://a/b/").as_deref(), Ok("https://a/b"));
        for wrong in ["ftp://a", "", "http://", "a b", "http://a b", "a:80x", "a:99999", "://x"] {
            assert_eq!(url(wrong), Err(Exit::Usage), "{wrong}");
        }
    }

    #[test]
    fn passwords_are_not_shown() {
        let shown = |text| Url::parse(text).map(|url| url.shown().into_owned()).map_err(|failure| failure.message);
        assert_eq!(shown("me:s3cret@node:1").as_deref(), Ok("http://me:***@node:1"));
        for wrong in [
            "me:s3/cret@node",
            "ftp://me:s3cret@node",
            "http://me:s3 cret@node",
            "me:s3cret@node:1 2",
            "http:/me:s3cret@node",
            "http//me:s3cret@node",
            "http://me:123/s3cret@node",
            "http://me:123#s3cret@node",
            "http://node/?key=s3cret",
        ] {
            let message = shown(wrong).expect_err(wrong);
            assert!(!message.contains("s3") && !message.contains("cret"), "{message}");
        }
    }

    #[test]
    fn what_is_put_in_cannot_leave_its_place() {
        let url = Url::parse("node:1").expect("an address");
        let name = segment("../a b?c#d/ü%");
        assert_eq!(name, "..%2Fa%20b%3Fc%23d%2F%C3%BC%25");
        let uri = url.with(&format!("/v1/peers/{name}/lag"), &[("q", "a&b=c +".into())]);
        assert_eq!(uri.to_string(), "http://node:1/v1/peers/..%2Fa%20b%3Fc%23d%2F%C3%BC%25/lag?q=a%26b%3Dc%20%2B");
    }

    #[test]
    fn this_machine() {
        let local = |text| Url::parse(text).expect(text).is_local();
        assert!(local("localhost:1") && local("https://127.0.0.1:1") && local("[::1]:1"));
        assert!(local("me:secret@localhost:1") && !local("site-a:1") && !local("localhost:x@site-a:1"));
    }
}
