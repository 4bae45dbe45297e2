//! The meanings of "this host is local".
//!
//! They differ on purpose: a question that permits something is strict, and one that only avoids a mix-up is generous.
//! Each takes a name or an address without a port. An IPv6 address may have its brackets.

use std::net::IpAddr;

/// Names under which a machine or a container reaches its own host, besides those with the label `localhost`.
const HOST_ALIASES: [&str; 3] = ["ip6-localhost", "host.docker.internal", "host.containers.internal"];

/// Strips the port and brackets from `host`, `host:port` or `[v6]:port`.
pub fn without_port(authority: &str) -> &str {
    match authority.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
        Some((address, _)) => address,
        None => authority.rsplit_once(':').map_or(authority, |(name, _)| name),
    }
}

/// Returns the address, unless the host is a name.
pub fn address(host: &str) -> Option<IpAddr> {
    host.trim_matches(['[', ']']).parse().ok()
}

/// Whether a connection surely stays on this machine, so that it needs no encryption.
pub fn is_loopback(host: &str) -> bool {
    host == "localhost" || address(host).is_some_and(|address| address.is_loopback())
}

/// Whether a browser takes the host for its own machine. Unlike some resolvers, it never asks DNS for `*.localhost`.
pub fn is_loopback_for_browsers(host: &str) -> bool {
    let host = normalized(host);
    is_loopback(&host) || host.ends_with(".localhost")
}

/// Whether the host is on this machine or its link, where a proxy elsewhere cannot reach it.
pub fn is_loopback_or_link_local(host: &str) -> bool {
    match address(host) {
        Some(IpAddr::V4(address)) if address.is_link_local() => true,
        Some(IpAddr::V6(address)) if address.is_unicast_link_local() => true,
        _ => is_loopback(host),
    }
}

/// Whether two machines that contact this host may each reach a different one.
pub fn differs_by_machine(host: &str) -> bool {
    match address(host).map(|address| address.to_canonical()) {
        Some(IpAddr::V4(address)) if address.is_link_local() => true,
        Some(address) => address.is_loopback() || address.is_unspecified(),
        None => {
            let name = normalized(host);
            let is_localhost = name == "localhost" || name.starts_with("localhost.") || name.ends_with(".localhost");
            name.is_empty() || is_localhost || HOST_ALIASES.contains(&name.as_str())
        }
    }
}

fn normalized(host: &str) -> String {
    host.trim_end_matches('.').to_ascii_lowercase()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_question_has_its_own_answer() {
        let questions = [is_loopback, is_loopback_for_browsers, is_loopback_or_link_local, differs_by_machine];
        for (hosts, answers) in [
            ("localhost 127.9.9.9 ::1 [::1]", [true, true, true, true]),
            ("a.localhost LOCALHOST localhost.", [false, true, false, true]),
            ("169.254.1.1", [false, false, true, true]),
            ("[fe80::1]", [false, false, true, false]),
            ("0.0.0.0 localhost.evil.example host.docker.internal", [false, false, false, true]),
            ("10.0.0.1 evil.example 127.0.0.1.evil.example notlocalhost", [false, false, false, false]),
        ] {
            for host in hosts.split(' ') {
                assert_eq!(questions.map(|question| question(host)), answers, "{host}");
            }
        }
    }

    #[test]
    fn the_port_and_brackets_are_stripped() {
        assert_eq!(["a", "a:80", "[::1]", "[::1]:80"].map(without_port), ["a", "a", "::1", "::1"]);
    }
}
