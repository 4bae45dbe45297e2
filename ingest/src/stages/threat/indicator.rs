//! Indicator types (address or network, domain, hash, URL) and their detection by syntax.

use std::borrow::Cow;
use std::net::IpAddr;

use crate::networks::{Network, address};
use crate::option_error::OptionError;

/// Maximum length of an indicator.
const INDICATOR_BYTES_MAX: usize = 4_096;
/// Maximum length of a domain name.
const DOMAIN_BYTES_MAX: usize = 253;
/// Number of hex digits in MD5, SHA-1, SHA-256 and SHA-512.
const HASH_DIGITS: [usize; 4] = [32, 40, 64, 128];

/// The type of an indicator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Ip,
    Domain,
    Hash,
    Url,
}

impl Kind {
    pub(super) fn read(text: &str) -> Result<Option<Kind>, OptionError> {
        Ok(Some(match text {
            "auto" => return Ok(None),
            "ip" => Kind::Ip,
            "domain" => Kind::Domain,
            "hash" => Kind::Hash,
            "url" => Kind::Url,
            _ => return Err(OptionError::unknown_choice(text, &["auto", "ip", "domain", "hash", "url"])),
        }))
    }
}

/// Whether a column or member of this name holds indicators, unlike `reference` or `urlhaus_link`.
pub(super) fn names_indicators(name: &str) -> bool {
    const NAMES: [&str; 23] = [
        "ip",
        "ipv4",
        "ipv6",
        "ipaddress",
        "dstip",
        "srcip",
        "destinationip",
        "sourceip",
        "cidr",
        "network",
        "domain",
        "domainname",
        "fqdn",
        "url",
        "md5",
        "sha1",
        "sha256",
        "sha512",
        "hash",
        "filehash",
        "indicator",
        "ioc",
        "iocvalue",
    ];
    let name = name.replace(['_', '-', ' ', '.'], "").to_ascii_lowercase();
    NAMES.contains(&name.as_str()) || name.strip_suffix("hash").is_some_and(|front| NAMES.contains(&front))
}

/// An indicator, normalised for comparison.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Indicator {
    /// A single address or a whole network.
    Network(Network),
    /// Lowercased. Also matches all subdomains.
    Domain(String),
    /// Lowercased.
    Hash(String),
    /// With lowercased scheme and host.
    Url(String),
}

impl Indicator {
    /// Parses a list entry. Returns `None` if it is not an indicator, or not of the list's type.
    pub(super) fn read(text: &str, kind: Option<Kind>) -> Option<Indicator> {
        let text = refanged(text.trim());
        let is = |wanted| kind.is_none_or(|kind| kind == wanted);
        // `192.0.2.7:443`
        let host = text.rsplit_once(':').filter(|(host, port)| !host.contains(':') && port.parse::<u16>().is_ok());
        let as_kind = |kind| match kind {
            Kind::Ip => Network::read(&text).or_else(|| Network::read(host?.0)).map(Indicator::Network),
            Kind::Hash => hash(&text).map(Indicator::Hash),
            Kind::Url => url(&text).map(Indicator::Url),
            Kind::Domain => domain(without_wildcard(&text)).map(Indicator::Domain),
        };
        [Kind::Ip, Kind::Hash, Kind::Url, Kind::Domain].into_iter().filter(|kind| is(*kind)).find_map(as_kind)
    }
}

/// A value from an event, normalised like an [`Indicator`].
pub(super) enum Observable {
    Address(IpAddr),
    Domain(String),
    Hash(String),
    /// A URL and its host.
    Url(String, Option<Box<Observable>>),
}

impl Observable {
    pub(super) fn read(text: &str) -> Option<Observable> {
        if let Some(address) = address(text) {
            return Some(Observable::Address(address));
        }
        let text = text.trim_ascii();
        if let Some(hash) = hash(text) {
            return Some(Observable::Hash(hash));
        }
        if let Some(url) = url(text) {
            let host = host(&url).and_then(Observable::of_host).map(Box::new);
            return Some(Observable::Url(url, host));
        }
        domain(text).map(Observable::Domain)
    }

    fn of_host(host: &str) -> Option<Observable> {
        address(host.trim_matches(['[', ']'])).map(Observable::Address).or_else(|| domain(host).map(Observable::Domain))
    }

    /// Returns the ECS indicator type.
    pub(super) fn name(&self) -> &'static str {
        match self {
            Observable::Address(IpAddr::V4(_)) => "ipv4-addr",
            Observable::Address(IpAddr::V6(_)) => "ipv6-addr",
            Observable::Domain(_) => "domain-name",
            Observable::Hash(_) => "file",
            Observable::Url(..) => "url",
        }
    }
}

/// Restores a defanged indicator such as `hxxp://bad[.]example`.
fn refanged(text: &str) -> Cow<'_, str> {
    let harmless = !text.contains('[') && !text.contains('(') && !text.starts_with("hxxp");
    if harmless || Network::read(text).is_some() {
        return Cow::Borrowed(text);
    }
    let text = text.replace("[.]", ".").replace("(.)", ".").replace("[:]", ":");
    Cow::Owned(match text.strip_prefix("hxxp") {
        Some(rest) => format!("http{rest}"),
        None => text,
    })
}

/// `*.bad.example` and `.bad.example` stand for the subdomains, which a domain matches anyway.
fn without_wildcard(text: &str) -> &str {
    text.strip_prefix("*.").or_else(|| text.strip_prefix('.')).unwrap_or(text)
}

fn hash(text: &str) -> Option<String> {
    let digits = HASH_DIGITS.contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_hexdigit());
    digits.then(|| text.to_ascii_lowercase())
}

/// Parses a domain of at least two labels: a list entry `com` does not mean the top-level domain.
fn domain(text: &str) -> Option<String> {
    let text = text.strip_suffix('.').unwrap_or(text);
    let letter = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_' || byte >= 0x80;
    let fits = text.len() <= DOMAIN_BYTES_MAX && text.contains('.');
    let labels = || text.split('.').all(|label| !label.is_empty() && label.bytes().all(letter));
    let named = || text.rsplit('.').next().is_some_and(|top| top.bytes().any(|byte| !byte.is_ascii_digit()));
    (fits && labels() && named()).then(|| text.to_lowercase())
}

/// Normalises a URL: lowercases scheme and host, and drops the fragment and a lone trailing slash.
fn url(text: &str) -> Option<String> {
    let (scheme, rest) = text.split_once("://")?;
    let schemed =
        !scheme.is_empty() && scheme.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+-.".contains(&byte));
    if !schemed || text.len() > INDICATOR_BYTES_MAX || rest.bytes().any(|byte| byte.is_ascii_whitespace()) {
        return None;
    }
    let rest = rest.split('#').next().unwrap_or_default();
    let (host, path) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
    let path = if path == "/" { "" } else { path };
    (!host.is_empty()).then(|| format!("{}://{}{path}", scheme.to_ascii_lowercase(), host.to_lowercase()))
}

/// Returns the host of a URL normalised by [`url`], without user and port.
fn host(url: &str) -> Option<&str> {
    let (_, rest) = url.split_once("://")?;
    let rest = rest.split(['/', '?']).next()?;
    let rest = rest.rsplit('@').next()?;
    if rest.starts_with('[') {
        return rest.split_inclusive(']').next();
    }
    rest.split(':').next()
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::{Indicator, Kind, Observable};

    #[test]
    fn forms() {
        let output: String = [
            "10.0.0.0/8",
            "Bad.Example.",
            "*.bad.example",
            "hxxps://Bad[.]example:8080/A?b#c",
            "http://bad.example/",
            "1.2.3[.]4",
            "D41D8CD98F00B204E9800998ECF8427E",
            "com",
            "1.2.3.400",
            "two words",
            "://x",
        ]
        .iter()
        .map(|text| format!("{text}: {:?}\n", Indicator::read(text, None)))
        .collect();
        expect![[r#"
            10.0.0.0/8: Some(Network(Network { length: 104, bits: 281470849515520 }))
            Bad.Example.: Some(Domain("bad.example"))
            *.bad.example: Some(Domain("bad.example"))
            hxxps://Bad[.]example:8080/A?b#c: Some(Url("https://bad.example:8080/A?b"))
            http://bad.example/: Some(Url("http://bad.example"))
            1.2.3[.]4: Some(Network(Network { length: 128, bits: 281470698652420 }))
            D41D8CD98F00B204E9800998ECF8427E: Some(Hash("d41d8cd98f00b204e9800998ecf8427e"))
            com: None
            1.2.3.400: None
            two words: None
            ://x: None
        "#]]
        .assert_eq(&output);
        assert_eq!(Indicator::read("bad.example", Some(Kind::Ip)), None);
    }

    #[test]
    fn hosts_of_urls_are_seen() {
        for (url, host) in [
            ("http://u:p@bad.example:80/x", "domain-name"),
            ("ftp://[2001:db8::1]:21", "ipv6-addr"),
            ("https://1.2.3.4?x", "ipv4-addr"),
        ] {
            let Some(Observable::Url(_, Some(seen))) = Observable::read(url) else { panic!("{url}") };
            assert_eq!(seen.name(), host, "{url}");
        }
    }
}
