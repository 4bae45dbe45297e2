//! How a node connects to outside services: through which proxy, and trusting which certificate authorities.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use rustls::ClientConfig;
use ureq::http::{Request, Uri};
use ureq::middleware::MiddlewareNext;
use ureq::unversioned::resolver::DefaultResolver;
use ureq::unversioned::transport::{ConnectProxyConnector, Connector, TcpConnector};
use ureq::{Agent, Proxy, ProxyProtocol, SendBody};
use vigil_net::Network;
use vigil_net::host::{self, is_loopback_or_link_local};

use crate::trust::TlsConnector;
use crate::{Failure, Trust, agent_config, agent_with};

/// The section `outbound`, for notifications, cold storage and single sign-on. Peers and scrape targets do not use it.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Outbound {
    pub proxy: Option<ProxyAddress>,
    /// Whether `http://` addresses use the proxy too.
    pub proxies_plain_http: bool,
    /// The domains, addresses and networks that are reached directly.
    pub no_proxy: Vec<String>,
    /// A PEM file with authorities that are trusted besides the system's.
    pub ca: Option<PathBuf>,
}

/// The address of an HTTP proxy. `Debug` hides its password.
#[derive(Clone, Debug, PartialEq)]
pub struct ProxyAddress(Proxy);

/// A text that is no [`ProxyAddress`]. It is not quoted, since it may hold a password.
#[derive(Debug, thiserror::Error)]
#[error("expected an HTTP proxy such as http://proxy.example.com:3128")]
pub struct InvalidProxy;

impl std::str::FromStr for ProxyAddress {
    type Err = InvalidProxy;

    fn from_str(text: &str) -> Result<ProxyAddress, InvalidProxy> {
        let proxy = Proxy::new(text).map_err(|_| InvalidProxy)?;
        let is_http = matches!(proxy.protocol(), ProxyProtocol::Http | ProxyProtocol::Https);
        if !is_http || proxy.host().is_empty() {
            return Err(InvalidProxy);
        }
        // Plain HTTP is tunnelled too. Otherwise the proxy's own errors would look like answers of the server.
        let mut tunnel = Proxy::builder(proxy.protocol()).host(proxy.host()).port(proxy.port()).force_tunnel(true);
        if let Some(username) = proxy.username() {
            tunnel = tunnel.username(username);
        }
        if let Some(password) = proxy.password() {
            tunnel = tunnel.password(password);
        }
        tunnel.build().map(ProxyAddress).map_err(|_| InvalidProxy)
    }
}

impl Outbound {
    /// Returns which servers are trusted.
    pub fn trust(&self) -> Trust {
        self.ca.clone().map_or(Trust::System, Trust::SystemAnd)
    }

    /// Creates an agent that follows no redirects. Without `https`, it needs no certificate authorities.
    pub fn agent(&self, https: bool, time_limit: Duration) -> Result<Agent, Failure> {
        let tls = if https { Some(self.trust().config()?) } else { None };
        Ok(self.agent_with(time_limit, tls))
    }

    /// Like [`Outbound::agent`], with the caller's own TLS configuration.
    pub fn agent_with(&self, time_limit: Duration, tls: Option<ClientConfig>) -> Agent {
        let Some(ProxyAddress(proxy)) = &self.proxy else { return agent_with(time_limit, tls) };
        let tls = match tls {
            None if proxy.protocol() == ProxyProtocol::Https => self.trust().config().ok(),
            tls => tls,
        };
        // The proxy is chosen per request, because the exceptions of `ureq` know neither subdomains nor networks.
        let outbound = self.clone();
        let defaults = agent_with(time_limit, None);
        let choose_proxy = move |request: Request<SendBody<'_>>, next: MiddlewareNext<'_>| {
            let proxy = outbound.proxy_for(request.uri()).cloned();
            next.handle(defaults.configure_request(request).proxy(proxy).build())
        };
        let config = agent_config(time_limit).middleware(choose_proxy).build();
        let plain = ().chain(ConnectProxyConnector::default()).chain(TcpConnector::default());
        match tls {
            Some(tls) => {
                Agent::with_parts(config, plain.chain(TlsConnector(Arc::new(tls))), DefaultResolver::default())
            }
            None => Agent::with_parts(config, plain, DefaultResolver::default()),
        }
    }

    /// Returns the host and port of the proxy that a request to `url` goes through, for error messages.
    pub fn proxy_name(&self, url: &str) -> Option<String> {
        let proxy = self.proxy_for(&url.parse().ok()?)?;
        Some(format!("{}:{}", proxy.host(), proxy.port()))
    }

    fn proxy_for(&self, uri: &Uri) -> Option<&Proxy> {
        let ProxyAddress(proxy) = self.proxy.as_ref()?;
        let is_https = uri.scheme_str() == Some("https");
        let host = uri.host()?.trim_end_matches('.').to_ascii_lowercase();
        let port = uri.port_u16().unwrap_or(if is_https { 443 } else { 80 });
        // To a proxy on another machine, these addresses mean something else.
        let is_unreachable = is_loopback_or_link_local(&host) && !is_loopback_or_link_local(proxy.host());
        let is_exempt = self.no_proxy.iter().any(|entry| covers(&entry.to_ascii_lowercase(), &host, port));
        ((is_https || self.proxies_plain_http) && !is_unreachable && !is_exempt).then_some(proxy)
    }
}

/// Whether an entry of `no_proxy` covers a destination. A domain includes its subdomains.
fn covers(entry: &str, host: &str, port: u16) -> bool {
    if let Ok(network) = Network::parse_exception(entry) {
        return host::address(host).is_some_and(|address| network.contains(address));
    }
    let name = entry.strip_suffix(&format!(":{port}")).unwrap_or(entry);
    let domain = name.trim_start_matches('*').trim_matches('.');
    name == "*" || host == domain || host.strip_suffix(domain).is_some_and(|rest| rest.ends_with('.'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exceptions_cover_subdomains_networks_and_ports() {
        let no_proxy = ["Corp.example", ".svc", "10.0.0.0/8", "fd00::1", "s3.example:9000"].map(str::to_owned).to_vec();
        let outbound = Outbound { proxy: "ann:tulip@proxy:3128".parse().ok(), no_proxy, ..Outbound::default() };
        let proxy = |host: &str| outbound.proxy_name(&format!("https://{host}/"));
        for host in ["corp.example", "a.CORP.example", "a.svc", "10.1.2.3", "[fd00::1]", "s3.example:9000", "localhost"]
        {
            assert_eq!(proxy(host), None, "{host}");
        }
        for host in ["notcorp.example", "192.0.2.1", "s3.example"] {
            assert_eq!(proxy(host).as_deref(), Some("proxy:3128"), "{host}");
        }
        assert_eq!(outbound.proxy_name("http://s3.example/"), None);
        assert!(!format!("{outbound:?}").contains("tulip"));
    }

    #[test]
    fn a_proxy_tunnels_every_request_and_keeps_its_credentials() {
        let ProxyAddress(proxy) = "http://ann:a%40b@[fd00::1]:3128".parse().unwrap();
        assert!(proxy.force_tunnel());
        assert_eq!((proxy.username(), proxy.password()), (Some("ann"), Some("a@b")));
        assert_eq!((proxy.host(), proxy.port()), ("[fd00::1]", 3128));
    }
}
