//! Refuses requests from foreign web pages by their `Origin` and `Host` headers.
//!
//! Until a token exists, every local program has full access. Web pages that are open in a browser must not: a page can
//! send requests here (detected by `Origin`) or have its own name resolve to 127.0.0.1 (detected by `Host`).

use axum::extract::Request;
use axum::http::{HeaderMap, Method, header};
use vigil_net::host::{is_loopback_for_browsers, without_port};

use crate::app::App;
use crate::auth::access::Socket;
use crate::auth::host::host;
use crate::http::failure::Failure;

/// Maximum number of characters of a `Host` or `Origin` that an error message quotes.
const NAMED_CHARS_MAX: usize = 256;

/// Checks `Host` on loopback sockets, and `Origin` of requests that write or carry Basic credentials.
pub(crate) fn check_origin_and_host(app: &App, request: &Request) -> Result<(), Failure> {
    let host = host(request.uri(), request.headers());
    let loopback = request.extensions().get::<Socket>().map_or(app.options.loopback, |socket| socket.loopback);
    if loopback
        && let Some(host) = &host
        && !is_loopback_for_browsers(without_port(host))
        && !app
            .options
            .public
            .as_ref()
            .is_some_and(|public| public.host_name().eq_ignore_ascii_case(without_port(host)))
    {
        return Err(Failure::Host(host.chars().take(NAMED_CHARS_MAX).collect()));
    }
    // A browser adds cached Basic credentials automatically; only a page that knows a bearer token can send it.
    let scheme = request.headers().get(header::AUTHORIZATION).and_then(|value| value.as_bytes().get(..5));
    let is_basic = scheme.is_some_and(|scheme| scheme.eq_ignore_ascii_case(b"basic"));
    if is_basic || !matches!(*request.method(), Method::GET | Method::HEAD | Method::OPTIONS) {
        check_page(app, request)?;
    }
    Ok(())
}

/// Checks that the web page that sent this request, if any, is allowed to. Also used for WebSockets: they read via GET,
/// and browsers allow that across origins.
pub(crate) fn check_page(app: &App, request: &Request) -> Result<(), Failure> {
    let headers = request.headers();
    if let (Some(public), Some(origin)) = (&app.options.public, headers.get(header::ORIGIN))
        && origin == public.origin()
    {
        return Ok(());
    }
    let is_https = app.options.tls.is_some() || headers.get("x-forwarded-proto").is_some_and(|proto| proto == "https");
    check_origin(headers, host(request.uri(), headers).as_deref(), is_https, app.backend.token_store().has_tokens())
}

/// Allows this node's own pages. Other local pages are allowed only while there are no tokens: after that, the browser
/// adds its cached credentials for this host to requests from pages on any of its ports.
fn check_origin(headers: &HeaderMap, host: Option<&str>, is_https: bool, has_tokens: bool) -> Result<(), Failure> {
    let Some(origin) = headers.get(header::ORIGIN) else { return Ok(()) };
    let origin = String::from_utf8_lossy(origin.as_bytes()).into_owned();
    let authority = origin.split_once("://").map(|(_, authority)| authority);
    // Without an explicit port, the scheme implies it: `http://node` is port 80, while the node is on 443.
    let is_port_80 =
        |authority: &str| origin.starts_with("http:") && (authority.ends_with(']') || !authority.contains(':'));
    let is_own = |authority: &str| host == Some(authority) && !(is_https && is_port_80(authority));
    let may = |authority: &str| is_own(authority) || (!has_tokens && is_loopback_for_browsers(without_port(authority)));
    if authority.is_some_and(may) {
        Ok(())
    } else {
        Err(Failure::Origin(origin.chars().take(NAMED_CHARS_MAX).collect()))
    }
}

#[cfg(test)]
mod tests {
    use axum::http::HeaderValue;

    use super::*;

    #[test]
    fn pages_of_this_node_may_send_and_others_may_not() {
        let with = |origin: &'static str| HeaderMap::from_iter([(header::ORIGIN, HeaderValue::from_static(origin))]);
        let host = Some("node.lan:8080");
        for has_tokens in [false, true] {
            assert_eq!(check_origin(&with("http://node.lan:8080"), host, false, has_tokens), Ok(()));
            assert_eq!(check_origin(&HeaderMap::new(), host, false, has_tokens), Ok(()), "a program");
            for origin in ["https://evil.example", "null", "http://node.lan:81", "file://", ""] {
                let refused = Err(Failure::Origin(origin.to_owned()));
                assert_eq!(check_origin(&with(origin), host, false, has_tokens), refused);
            }
        }
        for origin in ["http://127.0.0.1:8080", "http://localhost:3000", "http://[::1]"] {
            assert_eq!(check_origin(&with(origin), host, false, false), Ok(()), "{origin}");
            let refused = Err(Failure::Origin(origin.to_owned()));
            assert_eq!(check_origin(&with(origin), host, false, true), refused, "it may use a remembered login");
        }
        assert_eq!(check_origin(&with("https://node.lan"), Some("node.lan"), true, true), Ok(()));
        assert_eq!(check_origin(&with("http://node.lan"), Some("node.lan"), false, true), Ok(()));
        assert!(check_origin(&with("http://node.lan"), Some("node.lan"), true, true).is_err(), "port 80 is not 443");
    }
}
