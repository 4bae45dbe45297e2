//! Reads the keys of a job that name services which know its targets: Kubernetes, DNS and HTTP.

use std::path::Path;
use std::time::Duration;

use vigil_model::tree::{Fault, Node, Options};
use vigil_net::Secret;

use super::Http;
use super::http::read_discovery_http;
use super::kubernetes::{KubernetesSource, read_kubernetes};
use super::read::{list, without_unsupported_keys};
use super::units::parse_duration;

/// A service that lists targets.
#[derive(Clone, Debug, PartialEq)]
pub enum Source {
    Kubernetes(KubernetesSource),
    Dns(DnsSource),
    Http(HttpSource),
}

/// One name of `dns_sd_configs`.
#[derive(Clone, Debug, PartialEq)]
pub struct DnsSource {
    pub name: String,
    pub record: DnsRecord,
    /// The port of the targets, unless the records have their own.
    pub port: u16,
    pub refresh_interval: Duration,
}

/// The types of record that can name a target.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DnsRecord {
    Srv,
    A,
    Aaaa,
    Mx,
    Ns,
}

/// One entry of `http_sd_configs`.
#[derive(Clone, Debug, PartialEq)]
pub struct HttpSource {
    pub server: Server,
    pub refresh_interval: Duration,
}

/// A server that is asked for targets.
#[derive(Clone, Debug, PartialEq)]
pub struct Server {
    /// Its parameters may hold a key.
    pub url: Secret,
    pub http: Http,
}

pub(super) fn read_sources(job: &mut Options<'_, '_>, directory: &Path) -> Vec<Source> {
    let mut sources = Vec::new();
    for item in list(job, "kubernetes_sd_configs") {
        sources.extend(read_kubernetes(item, directory, job.faults()).map(Source::Kubernetes));
    }
    for item in list(job, "dns_sd_configs") {
        sources.extend(read_dns(item, job.faults()).into_iter().map(Source::Dns));
    }
    for item in list(job, "http_sd_configs") {
        sources.extend(read_http(item, directory, job.faults()).map(Source::Http));
    }
    sources
}

fn read_dns(node: &Node, faults: &mut Vec<Fault>) -> Vec<DnsSource> {
    let mut options = Options::of(node, "dns_sd_configs", faults);
    let names = options.texts("names");
    if names.is_empty() {
        options.fault(node.at, "`names` is missing");
    }
    let record = options.read("type", parse_record).unwrap_or(DnsRecord::Srv);
    let port = options.number("port", 0, u64::from(u16::MAX)).unwrap_or(0) as u16;
    if port == 0 && record != DnsRecord::Srv {
        options.fault(node.at, "`port` is missing; only SRV records have their own");
    }
    let refresh_interval = options.read("refresh_interval", parse_duration).unwrap_or(Duration::from_secs(30));
    options.finish();
    names.into_iter().map(|(_, name)| DnsSource { name: name.to_owned(), record, port, refresh_interval }).collect()
}

fn parse_record(text: &str) -> Result<DnsRecord, &'static str> {
    match text.to_ascii_uppercase().as_str() {
        "SRV" => Ok(DnsRecord::Srv),
        "A" => Ok(DnsRecord::A),
        "AAAA" => Ok(DnsRecord::Aaaa),
        "MX" => Ok(DnsRecord::Mx),
        "NS" => Ok(DnsRecord::Ns),
        _ => Err("expected SRV, A, AAAA, MX or NS"),
    }
}

fn read_http(node: &Node, directory: &Path, faults: &mut Vec<Fault>) -> Option<HttpSource> {
    let node = without_unsupported_keys(node, faults);
    let mut options = Options::of(&node, "http_sd_configs", faults);
    let mut url = None;
    if let Some((at, text)) = options.required("url") {
        url = parse_url(text).map_err(|error| options.fault(at, format_args!("`url`: {error}"))).ok();
    }
    let http = read_discovery_http(&mut options, directory);
    let refresh_interval = options.read("refresh_interval", parse_duration).unwrap_or(Duration::from_secs(60));
    options.finish();
    Some(HttpSource { server: Server { url: url?, http }, refresh_interval })
}

/// The error does not quote the text, which may hold a password.
pub(super) fn parse_url(text: &str) -> Result<Secret, &'static str> {
    let after_scheme = text.strip_prefix("http://").or(text.strip_prefix("https://")).unwrap_or_default();
    let authority = after_scheme.split(['/', '?']).next().unwrap_or_default();
    if authority.is_empty() {
        return Err("expected a URL that begins with http:// or https://");
    }
    if authority.contains('@') {
        return Err("put the login into `basic_auth`");
    }
    Ok(Secret::new(text.to_owned()))
}
