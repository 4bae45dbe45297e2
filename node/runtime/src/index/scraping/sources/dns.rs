//! Polls one name of `dns_sd_configs`, at the servers and with the search domains of `/etc/resolv.conf`.

use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::Duration;

use hickory_proto::op::ResponseCode;
use hickory_proto::rr::{RData, Record, RecordType};
use parking_lot::Mutex;
use vigil_metrics::scrape::{DnsRecord, DnsSource, TargetGroup};
use vigil_promql::LabelSet;

use super::Answer;
use crate::base::clock;
use crate::base::dns::{DnsError, DnsQuestion};
use crate::base::task::{TaskError, blocking};

const RESOLV_CONF: &str = "/etc/resolv.conf";
const PORT: u16 = 53;
/// How long one server may take before the next is asked.
const TIME_LIMIT: Duration = Duration::from_secs(3);

#[derive(Debug, thiserror::Error)]
enum LookupError {
    #[error("cannot read {RESOLV_CONF}: {0}")]
    Settings(#[source] io::Error),
    #[error("no name server answers")]
    NoAnswer,
    #[error("the name server answers: {0}")]
    Refused(ResponseCode),
    #[error(transparent)]
    Dns(#[from] DnsError),
    #[error(transparent)]
    Internal(#[from] TaskError),
}

/// The contents of `resolv.conf`.
struct Resolver {
    servers: Vec<IpAddr>,
    search_domains: Vec<String>,
    /// A name with fewer dots is tried in the search domains first.
    dots_min: usize,
}

pub(super) async fn follow(source: &DnsSource, answer: &Mutex<Answer>) {
    let subject = format!("the DNS name `{}`", source.name);
    loop {
        match list(source).await {
            Ok(groups) => answer.lock().set_groups(groups),
            Err(error) => answer.lock().fail(&subject, &error),
        }
        clock::timer(source.refresh_interval).await;
    }
}

/// A name has no targets only if that is the answer for each of its spellings.
async fn list(source: &DnsSource) -> Result<Vec<TargetGroup>, LookupError> {
    let text = blocking(|| std::fs::read_to_string(RESOLV_CONF)).await?.map_err(LookupError::Settings)?;
    let resolver = Resolver::parse(&text);
    let mut outcome = Ok(Vec::new());
    for name in resolver.spellings(&source.name) {
        match resolver.ask(&name, record_type(source.record)).await {
            Ok(records) if records.is_empty() => {}
            Ok(records) => {
                let mut groups: Vec<_> = records.iter().filter_map(|record| target(source, &record.data)).collect();
                // Servers rotate their records, which is no change.
                groups.sort_by(|a, b| a.addresses.cmp(&b.addresses));
                return Ok(groups);
            }
            Err(error) => outcome = Err(error),
        }
    }
    outcome
}

fn record_type(record: DnsRecord) -> RecordType {
    match record {
        DnsRecord::Srv => RecordType::SRV,
        DnsRecord::A => RecordType::A,
        DnsRecord::Aaaa => RecordType::AAAA,
        DnsRecord::Mx => RecordType::MX,
        DnsRecord::Ns => RecordType::NS,
    }
}

fn target(source: &DnsSource, record: &RData) -> Option<TargetGroup> {
    let (host, host_label) = match record {
        RData::A(address) => (address.to_string(), None),
        RData::AAAA(address) => (address.to_string(), None),
        RData::SRV(service) => (service.target.to_ascii(), Some("__meta_dns_srv_record_target")),
        RData::MX(mail) => (mail.exchange.to_ascii(), Some("__meta_dns_mx_record_target")),
        RData::NS(server) => (server.0.to_ascii(), Some("__meta_dns_ns_record_target")),
        _ => return None,
    };
    // The root says that there is no such service. As an empty host, it would mean this machine.
    if host == "." {
        return None;
    }
    let mut labels = LabelSet::from([("__meta_dns_name".to_owned(), source.name.clone())]);
    labels.extend(host_label.map(|name| (name.to_owned(), host.clone())));
    let mut port = source.port;
    if let RData::SRV(service) = record {
        port = service.port;
        labels.insert("__meta_dns_srv_record_port".to_owned(), port.to_string());
    }
    Some(TargetGroup::of_host(host.trim_end_matches('.'), Some(port.into()), labels))
}

impl Resolver {
    fn parse(text: &str) -> Resolver {
        let mut resolver = Resolver { servers: Vec::new(), search_domains: Vec::new(), dots_min: 1 };
        for line in text.lines() {
            let mut words = line.split_whitespace().take_while(|word| !word.starts_with(['#', ';']));
            match words.next() {
                Some("nameserver") => resolver.servers.extend(words.flat_map(str::parse::<IpAddr>)),
                Some("search" | "domain") => {
                    let domains = words.map(|domain| domain.trim_matches('.').to_owned());
                    resolver.search_domains = domains.filter(|domain| !domain.is_empty()).collect();
                }
                Some("options") => {
                    let dots = words.find_map(|option| option.strip_prefix("ndots:")?.parse().ok());
                    resolver.dots_min = dots.unwrap_or(resolver.dots_min);
                }
                _ => {}
            }
        }
        if resolver.servers.is_empty() {
            resolver.servers.push(Ipv4Addr::LOCALHOST.into());
        }
        resolver
    }

    /// Returns the full names that a name may stand for, in the order in which they are tried.
    fn spellings(&self, name: &str) -> Vec<String> {
        if name.ends_with('.') {
            return vec![name.to_owned()];
        }
        let mut names: Vec<String> = self.search_domains.iter().map(|domain| format!("{name}.{domain}")).collect();
        let position = if name.matches('.').count() >= self.dots_min { 0 } else { names.len() };
        names.insert(position, name.to_owned());
        names
    }

    /// Returns the records from the first server that knows whether there are any.
    async fn ask(&self, name: &str, record_type: RecordType) -> Result<Vec<Record>, LookupError> {
        let question = DnsQuestion::new(name, record_type)?;
        let mut failure = LookupError::NoAnswer;
        for server in &self.servers {
            match tokio::time::timeout(TIME_LIMIT, question.ask(SocketAddr::new(*server, PORT))).await {
                Ok(Ok(answer)) => match answer.metadata.response_code {
                    ResponseCode::NoError | ResponseCode::NXDomain => return Ok(answer.answers),
                    code => failure = LookupError::Refused(code),
                },
                Ok(Err(error)) => failure = error.into(),
                Err(_timed_out) => {}
            }
        }
        Err(failure)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_number_of_dots_decides_whether_search_domains_come_first() {
        let resolver = Resolver::parse("nameserver ::1 # own\nsearch shop.svc. .\noptions edns0 ndots:2\n");
        assert_eq!(resolver.servers, [std::net::Ipv6Addr::LOCALHOST]);
        assert_eq!(resolver.spellings("a.b"), ["a.b.shop.svc", "a.b"]);
        assert_eq!(resolver.spellings("a.b.c"), ["a.b.c", "a.b.c.shop.svc"]);
        assert_eq!(resolver.spellings("a."), ["a."]);
    }
}
