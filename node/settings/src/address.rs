//! Parses `HOST:PORT` into a socket address.

use std::net::{IpAddr, Ipv4Addr, SocketAddr, ToSocketAddrs};

/// Why a text is not an address to listen on.
#[derive(Debug, thiserror::Error)]
pub(crate) enum AddressError {
    #[error("`{0}` is not an address such as 127.0.0.1:8080")]
    Malformed(String),
    #[error("`{0}` is not an address such as 127.0.0.1:8080 or [::1]:8080")]
    MalformedHost(String),
    #[error("a port is missing; write {}", SocketAddr::new(*.0, 8080))]
    NoPort(IpAddr),
    #[error("`{0}` is not a port from 0 to 65535")]
    InvalidPort(String),
    #[error("a host is missing; write 127.0.0.1:{port} for this machine, 0.0.0.0:{port} for all")]
    NoHost { port: u16 },
    #[error("the host `{host}` is not known ({source})")]
    Lookup { host: String, source: std::io::Error },
    #[error("the host `{0}` is not known")]
    UnknownHost(String),
}

/// Parses `127.0.0.1:8080`, `[::1]:8080`, `localhost:8080` or a host name, which is resolved.
pub(crate) fn read(text: &str) -> Result<SocketAddr, AddressError> {
    if let Ok(address) = text.parse() {
        return Ok(address);
    }
    let Some((host, port)) = text.rsplit_once(':') else {
        return Err(text.parse().map_or_else(|_| AddressError::Malformed(text.to_owned()), AddressError::NoPort));
    };
    let port: u16 = port.parse().map_err(|_| AddressError::InvalidPort(port.to_owned()))?;
    match host {
        "" => Err(AddressError::NoHost { port }),
        "localhost" => Ok(SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), port)),
        host => resolve(host, port),
    }
}

fn resolve(host: &str, port: u16) -> Result<SocketAddr, AddressError> {
    if host.contains(['/', ':', ' ']) {
        return Err(AddressError::MalformedHost(format!("{host}:{port}")));
    }
    let found = (host, port).to_socket_addrs();
    let mut found = found.map_err(|source| AddressError::Lookup { host: host.to_owned(), source })?;
    found.next().ok_or_else(|| AddressError::UnknownHost(host.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_needs_a_host_and_a_port() {
        assert_eq!(read("localhost:1").expect("valid").to_string(), "127.0.0.1:1");
        assert_eq!(read("[::1]:80").expect("valid").port(), 80);
        for wrong in ["", "127.0.0.1", "::1", ":8080", "127.0.0.1:http", "127.0.0.1:99999", "http://127.0.0.1:80"] {
            assert!(read(wrong).is_err(), "{wrong}");
        }
    }
}
