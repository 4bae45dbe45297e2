//! The node's public URL and trusted reverse proxies.

use std::net::{IpAddr, SocketAddr};

use axum::extract::Request;
use axum::http::HeaderMap;
use vigil_net::Network;
use vigil_net::host::without_port;

use crate::app::App;
use crate::auth::access::Connection;
use crate::auth::host::host;
use crate::middleware::slashes::with_path;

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

/// Returns the host and the port that the client has addressed. An IPv6 address keeps its brackets.
pub(crate) fn host_and_port(app: &App, request: &Request) -> (String, u16) {
    let named = host(request.uri(), request.headers()).unwrap_or_else(|| "localhost".to_owned());
    if let Some((host, port)) = split_port(&named) {
        return (host.to_owned(), port);
    }
    // Some proxies pass on the host without its port.
    let public_port = app.options.public.as_ref().and_then(|public| {
        let is_addressed = public.host_name().eq_ignore_ascii_case(without_port(&named));
        if is_addressed { split_port(public.origin()) } else { None }
    });
    let usual_port = if is_https(app, request.headers()) { 443 } else { 80 };
    (named, public_port.map_or(usual_port, |(_, port)| port))
}

fn split_port(address: &str) -> Option<(&str, u16)> {
    let (front, port) = address.rsplit_once(':')?;
    Some((front, port.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_trusted_proxies_may_name_the_client() {
        let proxies = ["10.0.0.0/8", "::1"].map(|text| Network::parse_exception(text).expect("a network"));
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
            assert!(Network::parse_exception(wrong).is_err(), "{wrong}");
        }
    }
}
