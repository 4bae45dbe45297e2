//! The address at which browsers reach a node.

use std::fmt;
use std::str::FromStr;

use http::Uri;
use vigil_net::host::without_port;

/// `web.public_url`, such as `https://logs.example.com/vigil`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PublicUrl {
    /// Normalized as browsers do: lower case, without the default port.
    origin: String,
    /// Empty, or a path without a trailing slash.
    prefix: String,
}

impl PublicUrl {
    /// Scheme, host and port, as in the `Origin` header.
    pub fn origin(&self) -> &str {
        &self.origin
    }

    /// The host without a port.
    pub fn host_name(&self) -> &str {
        without_port(self.origin.split_once("://").map_or("", |(_, authority)| authority))
    }

    /// Empty, or a path without a trailing slash.
    pub fn prefix(&self) -> &str {
        &self.prefix
    }

    /// Whether the scheme is `https`.
    pub fn is_https(&self) -> bool {
        self.origin.starts_with("https:")
    }

    /// Strips the prefix from `path`, if present.
    pub fn strip<'a>(&self, path: &'a str) -> Option<&'a str> {
        if self.prefix.is_empty() {
            return None;
        }
        match path.strip_prefix(&self.prefix)? {
            "" => Some("/"),
            rest => rest.starts_with('/').then_some(rest),
        }
    }
}

/// A text that is not a [`PublicUrl`]. The error does not quote it, since it may contain credentials.
#[derive(Debug, thiserror::Error)]
#[error("expected an address such as https://logs.example.com/vigil, without login or query")]
pub struct InvalidPublicUrl;

impl FromStr for PublicUrl {
    type Err = InvalidPublicUrl;

    fn from_str(text: &str) -> Result<PublicUrl, InvalidPublicUrl> {
        let is_plain = text.chars().all(|c| c.is_ascii_alphanumeric() || "-._~:/[]".contains(c));
        if !is_plain {
            return Err(InvalidPublicUrl);
        }
        let uri: Uri = text.parse().map_err(|_| InvalidPublicUrl)?;
        let (scheme, default_port) = match uri.scheme_str() {
            Some("https") => ("https", 443),
            Some("http") => ("http", 80),
            _ => return Err(InvalidPublicUrl),
        };
        let authority = uri.authority().filter(|it| !it.host().is_empty()).ok_or(InvalidPublicUrl)?;
        let port = match authority.port_u16() {
            Some(port) if port != default_port => format!(":{port}"),
            None if authority.as_str() != authority.host() => return Err(InvalidPublicUrl),
            _ => String::new(),
        };
        let prefix = uri.path().trim_end_matches('/').to_owned();
        if prefix.split('/').skip(1).any(|segment| ["", ".", ".."].contains(&segment)) {
            return Err(InvalidPublicUrl);
        }
        Ok(PublicUrl { origin: format!("{scheme}://{}{port}", authority.host().to_ascii_lowercase()), prefix })
    }
}

impl fmt::Display for PublicUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.origin, self.prefix)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_public_address_is_written_as_browsers_write_it() {
        let read = |text: &str| text.parse::<PublicUrl>().map(|url| (url.to_string(), url.host_name().to_owned())).ok();
        for (text, url, host) in [
            ("https://Logs.Example:443/", "https://logs.example", "logs.example"),
            ("https://logs.example:8443/Ops/vigil/", "https://logs.example:8443/Ops/vigil", "logs.example"),
            ("http://[::1]:80", "http://[::1]", "::1"),
        ] {
            assert_eq!(read(text), Some((url.to_owned(), host.to_owned())));
        }
        for wrong in
            ["logs.example", "ftp://a", "https://", "https://u:p@a", "https://a/?b", "https://a:x", "https://a/../b"]
        {
            assert_eq!(read(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn the_prefix_ends_at_a_slash() {
        let url: PublicUrl = "https://a/vigil".parse().expect("an address");
        let stripped = ["/vigil", "/vigil/v1/query", "/vigilant", "/v1/query"].map(|path| url.strip(path));
        assert_eq!(stripped, [Some("/"), Some("/v1/query"), None, None]);
    }
}
