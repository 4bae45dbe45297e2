//! Hosts and ports, and the question of a DNS check.

use std::fmt;
use std::net::IpAddr;

use vigil_model::tree::Options;

const RECORD_TYPES: [&str; 10] = ["A", "AAAA", "CAA", "CNAME", "MX", "NS", "PTR", "SOA", "SRV", "TXT"];

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Endpoint {
    /// A name, or an address without brackets.
    pub host: String,
    pub port: u16,
}

impl Endpoint {
    pub(super) fn parse(text: &str, usual_port: Option<u16>) -> Result<Endpoint, String> {
        let is_address = text.trim_matches(['[', ']']).parse::<IpAddr>().is_ok();
        let (name, port) = match text.rsplit_once(':') {
            Some((name, port)) if !is_address => (name, port.parse().ok().filter(|port| *port > 0)),
            _ => (text, usual_port),
        };
        let port = port.ok_or_else(|| format!("`{text}` is not a host and a port, such as db.example.com:5432"))?;
        Ok(Endpoint { host: host(name)?, port })
    }
}

impl fmt::Display for Endpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Endpoint { host, port } = self;
        if host.contains(':') { write!(f, "[{host}]:{port}") } else { write!(f, "{host}:{port}") }
    }
}

/// Parses a host's name or address.
pub(super) fn host(text: &str) -> Result<String, String> {
    match text.trim_matches(['[', ']']).parse::<IpAddr>() {
        Ok(address) => Ok(address.to_string()),
        Err(_) => domain(text).map_err(|_| format!("`{text}` is not the name or the address of a host")),
    }
}

fn domain(text: &str) -> Result<String, String> {
    let is_label = |label: &str| {
        (1..=63).contains(&label.len()) && label.bytes().all(|it| it.is_ascii_alphanumeric() || b"-_".contains(&it))
    };
    if text.len() <= 253 && text.strip_suffix('.').unwrap_or(text).split('.').all(is_label) {
        Ok(text.to_ascii_lowercase())
    } else {
        Err(format!("`{text}` is not a domain name in ASCII"))
    }
}

/// A question to a name server.
#[derive(Clone, Debug)]
pub struct Dns {
    pub name: String,
    /// Such as `AAAA`.
    pub record: &'static str,
    pub server: Endpoint,
    /// Values that the answer must have.
    pub expect: Vec<String>,
}

impl Dns {
    pub(super) fn read(options: &mut Options<'_, '_>) -> Option<Dns> {
        let name = options.read("dns", domain)?;
        let record = options.read("record", |text| {
            let known = RECORD_TYPES.into_iter().find(|name| name.eq_ignore_ascii_case(text));
            known.ok_or_else(|| format!("`{text}` is not one of {}", RECORD_TYPES.join(", ")))
        });
        let expect = options.texts("expect").into_iter().map(|(_, value)| value.to_owned()).collect();
        let (at, server) = options.required("server")?;
        let server = Endpoint::parse(server, Some(53)).inspect_err(|why| options.fault(at, why)).ok()?;
        Some(Dns { name, record: record.unwrap_or("A"), server, expect })
    }

    /// Returns what is wrong with the answer's records of the requested type, given as in a zone file.
    pub fn judge(&self, answers: &[String]) -> Result<(), String> {
        let normal = |value: &str| match value.parse::<IpAddr>() {
            _ if self.record == "TXT" => value.to_owned(),
            Ok(address) => address.to_string(),
            Err(_) => value.trim_end_matches('.').to_ascii_lowercase(),
        };
        if answers.is_empty() {
            return Err(format!("the answer has no {} record", self.record));
        }
        match self.expect.iter().find(|wanted| answers.iter().all(|answer| normal(answer) != normal(wanted))) {
            Some(missing) => Err(format!("the answer lacks {missing}; it has {}", answers.join(", "))),
            None => Ok(()),
        }
    }
}
