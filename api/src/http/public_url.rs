//! The node's public URL and trusted reverse proxies.

use std::fmt;
use std::net::{IpAddr, SocketAddr};
use std::str::FromStr;

use axum::extract::Request;
use axum::http::{HeaderMap, Uri};

use crate::app::App;
use crate::auth::access::Connection;
use crate::auth::host::{host, host_name};
use crate::middleware::slashes::with_path;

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
    pub(crate) fn origin(&self) -> &str {
        &self.origin
    }

    /// The host without a port.
    pub fn host_name(&self) -> &str {
        host_name(self.origin.split_once("://").map_or("", |(_, authority)| authority))
    }

    /// Empty, or a path without a trailing slash.
    pub(crate) fn prefix(&self) -> &str {
        &self.prefix
    }

    /// Whether the scheme is `https`.
    pub fn is_https(&self) -> bool {
        self.origin.starts_with("https:")
    }

    /// Strips the prefix from `path`, if present.
    fn strip<'a>(&self, path: &'a str) -> Option<&'a str> {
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

/// An item of `web.trusted_proxies`: an address, or a network such as `10.0.0.0/8`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Network {
    address: IpAddr,
    prefix_bits: u32,
}

impl Network {
    /// Whether the address is in this network.
    pub fn contains(&self, address: IpAddr) -> bool {
        let common_bits = match (self.address, address.to_canonical()) {
            (IpAddr::V4(a), IpAddr::V4(b)) => (a.to_bits() ^ b.to_bits()).leading_zeros(),
            (IpAddr::V6(a), IpAddr::V6(b)) => (a.to_bits() ^ b.to_bits()).leading_zeros(),
            _ => return false,
        };
        common_bits >= self.prefix_bits
    }
}

/// A text that is not a [`Network`].
#[derive(Debug, thiserror::Error)]
#[error("`{0}` is not an address or a network such as 10.0.0.0/8")]
pub struct InvalidNetwork(String);

impl FromStr for Network {
    type Err = InvalidNetwork;

    fn from_str(text: &str) -> Result<Network, InvalidNetwork> {
        let wrong = || InvalidNetwork(text.to_owned());
        let (address, bits) = text.split_once('/').map_or((text, None), |(address, bits)| (address, Some(bits)));
        let address = address.parse::<IpAddr>().map_err(|_| wrong())?.to_canonical();
        let most = if address.is_ipv4() { 32 } else { 128 };
        let prefix_bits = bits.map_or(Ok(most), str::parse).map_err(|_| wrong())?;
        // With `/0` every client could choose its own address.
        (1..=most).contains(&prefix_bits).then_some(Network { address, prefix_bits }).ok_or_else(wrong)
    }
}

/// The client address behind the trusted proxies, stored as a request extension.
#[derive(Clone, Copy)]
struct ForwardedFor(IpAddr);

/// Strips the path prefix if the proxy has not, and determines the client's address.
pub(crate) fn unwrap_proxy(app: &App, mut request: Request) -> Request {
    // A prefix such as `/loki` is indistinguishable from a route, so the proxy must strip it.
    let is_route = |path: &str| path.split('/').nth(1).is_some_and(|first| app.needs.begins_with(first));
    let path = app.options.public.as_ref().and_then(|public| public.strip(request.uri().path()));
    if let Some(path) = path
        && !is_route(request.uri().path())
        && let Some(uri) = with_path(request.uri(), path)
    {
        *request.uri_mut() = uri;
    }
    if !app.options.proxies.is_empty()
        && let Some(peer) = client(&request)
    {
        let address = forwarded_for(peer, request.headers(), &app.options.proxies);
        request.extensions_mut().insert(ForwardedFor(address));
    }
    request
}

/// Each proxy appends its own peer, so the list is trustworthy from its end up to the first address that is not a
/// trusted proxy.
fn forwarded_for(peer: IpAddr, headers: &HeaderMap, proxies: &[Network]) -> IpAddr {
    let lines = headers.get_all("x-forwarded-for").iter().rev();
    let mut hops = lines.flat_map(|line| line.as_bytes().rsplit(|byte| *byte == b',')).map(|hop| {
        let hop = str::from_utf8(hop).ok()?.trim();
        hop.parse().ok().or_else(|| hop.parse::<SocketAddr>().ok().map(|socket| socket.ip()))
    });
    let mut address = peer;
    while proxies.iter().any(|proxy| proxy.contains(address)) {
        let Some(hop) = hops.next().flatten() else { break };
        address = hop.to_canonical();
    }
    address
}

/// Returns the client's address, or `None` for a request without a socket.
pub(crate) fn client(request: &Request) -> Option<IpAddr> {
    let peer = || request.extensions().get::<Connection>().map(|connection| connection.remote.ip().to_canonical());
    request.extensions().get().map(|ForwardedFor(address)| *address).or_else(peer)
}

/// Whether browsers reach this node by HTTPS.
pub(crate) fn is_https(app: &App, headers: &HeaderMap) -> bool {
    match &app.options.public {
        Some(public) => public.is_https(),
        None => app.options.tls.is_some() || headers.get("x-forwarded-proto").is_some_and(|proto| proto == "https"),
    }
}

/// Returns the URL of `path`, which starts with a slash. Without a public URL it uses the request's host, so it is
/// valid only for that client.
pub(crate) fn link(app: &App, request: &Request, path: &str) -> String {
    if let Some(public) = &app.options.public {
        return format!("{public}{path}");
    }
    let scheme = if is_https(app, request.headers()) { "https" } else { "http" };
    let host = host(request.uri(), request.headers()).unwrap_or_else(|| "localhost".to_owned());
    format!("{scheme}://{host}{path}")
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

    #[test]
    fn only_trusted_proxies_may_name_the_client() {
        let proxies = ["10.0.0.0/8", "::1"].map(|text| text.parse::<Network>().expect("a network"));
        let client = |peer: &str, lines: &[&str]| {
            let mut headers = HeaderMap::new();
            for line in lines {
                headers.append("x-forwarded-for", line.parse().expect("a header"));
            }
            forwarded_for(peer.parse().expect("an address"), &headers, &proxies).to_string()
        };
        assert_eq!(client("192.0.2.1", &["192.0.2.9"]), "192.0.2.1");
        assert_eq!(client("10.1.1.1", &["192.0.2.7, 192.0.2.9"]), "192.0.2.9", "the client wrote the first");
        assert_eq!(client("::1", &["192.0.2.7", "192.0.2.9:4711, 10.2.2.2"]), "192.0.2.9");
        assert_eq!(client("10.1.1.1", &["192.0.2.7, unknown"]), "10.1.1.1");
        assert_eq!(client("10.1.1.1", &[]), "10.1.1.1");
        for wrong in ["0.0.0.0/0", "10.0.0.0/33", "proxy.example", "10.0.0.0/"] {
            assert!(wrong.parse::<Network>().is_err(), "{wrong}");
        }
    }
}
