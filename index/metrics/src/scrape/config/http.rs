//! Reads the keys of a job that concern its requests: formats, credentials and TLS.

use std::path::Path;

use vigil_model::tree::{Fault, Node, Options};
use vigil_net::{Secret, SecretSource};

use super::read::skip;
use super::{Authorization, Http, TlsFiles};
use crate::exposition::{Format, ResponseFormat};

/// A value of `scrape_protocols`.
#[derive(Clone, Copy)]
struct Protocol {
    name: &'static str,
    media_type: &'static str,
    format: ResponseFormat,
}

/// In the default order of preference.
const PROTOCOLS: [Protocol; 5] = [
    Protocol {
        name: "PrometheusProto",
        media_type: "application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited",
        format: ResponseFormat::Protobuf,
    },
    Protocol {
        name: "OpenMetricsText1.0.0",
        media_type: "application/openmetrics-text;version=1.0.0;escaping=allow-utf-8",
        format: ResponseFormat::Lines(Format::OpenMetrics),
    },
    Protocol {
        name: "OpenMetricsText0.0.1",
        media_type: "application/openmetrics-text;version=0.0.1",
        format: ResponseFormat::Lines(Format::OpenMetrics),
    },
    Protocol {
        name: "PrometheusText1.0.0",
        media_type: "text/plain;version=1.0.0;escaping=allow-utf-8",
        format: ResponseFormat::Lines(Format::Text),
    },
    Protocol {
        name: "PrometheusText0.0.4",
        media_type: "text/plain;version=0.0.4",
        format: ResponseFormat::Lines(Format::Text),
    },
];

#[derive(Debug, thiserror::Error)]
#[error("`{0}` is not supported; there are: {known}", known = PROTOCOLS.map(|protocol| protocol.name).join(", "))]
struct UnsupportedProtocol(String);

fn protocol(name: &str) -> Result<Protocol, UnsupportedProtocol> {
    PROTOCOLS.into_iter().find(|protocol| protocol.name == name).ok_or_else(|| UnsupportedProtocol(name.to_owned()))
}

/// Only native histograms are a reason to ask for protobuf.
pub(super) fn default_accept(scrapes_native_histograms: bool) -> String {
    let [_protobuf, texts @ ..] = &PROTOCOLS;
    if scrapes_native_histograms { accept(&PROTOCOLS) } else { accept(texts) }
}

fn accept(protocols: &[Protocol]) -> String {
    let weighted = protocols.iter().zip((2..=9).rev());
    let preferred: String =
        weighted.map(|(protocol, weight)| format!("{};q=0.{weight},", protocol.media_type)).collect();
    preferred + "*/*;q=0.1"
}

/// Takes `scrape_protocols`, and returns the header `Accept` for it.
pub(super) fn read_accept(options: &mut Options<'_, '_>) -> Option<String> {
    let mut protocols = Vec::new();
    for (at, name) in options.texts("scrape_protocols") {
        match protocol(name) {
            Ok(protocol) => protocols.push(protocol),
            Err(error) => options.fault(at, format_args!("`scrape_protocols`: {error}")),
        }
    }
    if protocols.is_empty() { None } else { Some(accept(&protocols)) }
}

pub(super) fn read_http(
    options: &mut Options<'_, '_>,
    directory: &Path,
    accept: String,
    body_bytes_max: usize,
) -> Http {
    skip(options, &["enable_http2", "scrape_failure_log_file"]);
    let fallback = options.read("fallback_scrape_protocol", protocol);
    let tls = options.node("tls_config").map(|node| read_tls(node, directory, options.faults()));
    Http {
        accept,
        fallback_format: fallback.map_or(ResponseFormat::Lines(Format::Text), |protocol| protocol.format),
        authorization: read_authorization(options, directory),
        tls: tls.unwrap_or_default(),
        follows_redirects: options.flag("follow_redirects", true),
        accepts_gzip: options.flag("enable_compression", true),
        body_bytes_max,
    }
}

/// Takes the keys that concern the requests to a server that lists targets.
pub(super) fn read_discovery_http(options: &mut Options<'_, '_>, directory: &Path) -> Http {
    skip(options, &["enable_http2"]);
    let tls = options.node("tls_config").map(|node| read_tls(node, directory, options.faults()));
    Http {
        authorization: read_authorization(options, directory),
        tls: tls.unwrap_or_default(),
        follows_redirects: options.flag("follow_redirects", true),
        ..Http::for_discovery()
    }
}

fn read_authorization(options: &mut Options<'_, '_>, directory: &Path) -> Option<Authorization> {
    let mut found = Vec::new();
    if let Some(node) = options.node("basic_auth") {
        let mut basic = Options::of(node, "basic_auth", options.faults());
        let username = read_secret(&mut basic, "username", "username_file", directory);
        let password = read_secret(&mut basic, "password", "password_file", directory);
        basic.finish();
        let empty = || SecretSource::Text(Secret::default());
        found.push(Authorization::Basic {
            username: username.unwrap_or_else(empty),
            password: password.unwrap_or_else(empty),
        });
    }
    if let Some(node) = options.node("authorization") {
        let mut header = Options::of(node, "authorization", options.faults());
        let scheme = header.text("type").map_or("Bearer", |(_, scheme)| scheme).to_owned();
        match read_secret(&mut header, "credentials", "credentials_file", directory) {
            Some(credentials) => found.push(Authorization::Credentials { scheme, credentials }),
            None => header.fault(node.at, "set `credentials` or `credentials_file`"),
        }
        header.finish();
    }
    if let Some(credentials) = read_secret(options, "bearer_token", "bearer_token_file", directory) {
        found.push(Authorization::Credentials { scheme: "Bearer".to_owned(), credentials });
    }
    if found.len() > 1 {
        options.fault(options.at(), "set only one of `basic_auth`, `authorization` and `bearer_token`");
    }
    found.pop()
}

fn read_secret(
    options: &mut Options<'_, '_>,
    text_key: &'static str,
    file_key: &'static str,
    directory: &Path,
) -> Option<SecretSource> {
    let found = SecretSource::read([text_key, file_key], |key| options.text(key));
    let (_, source) = found.map_err(|both| options.fault(both.file_at, both)).ok()??;
    match source {
        SecretSource::File(file) => Some(SecretSource::File(directory.join(file))),
        SecretSource::Text(_) => Some(source),
    }
}

fn read_tls(node: &Node, directory: &Path, faults: &mut Vec<Fault>) -> TlsFiles {
    let mut options = Options::of(node, "tls_config", faults);
    let requires_tls13 = match options.text("min_version") {
        None | Some((_, "TLS12")) => false,
        Some((_, "TLS13")) => true,
        Some((at, _)) => {
            options.fault(at, "`min_version` must be TLS12 or TLS13");
            false
        }
    };
    let tls = TlsFiles {
        ca_file: options.text("ca_file").map(|(_, file)| directory.join(file)),
        cert_file: options.text("cert_file").map(|(_, file)| directory.join(file)),
        key_file: options.text("key_file").map(|(_, file)| directory.join(file)),
        server_name: options.text("server_name").map(|(_, name)| name.to_owned()),
        skips_verification: options.flag("insecure_skip_verify", false),
        requires_tls13,
    };
    if tls.cert_file.is_some() != tls.key_file.is_some() {
        options.fault(node.at, "set both `cert_file` and `key_file`, or neither");
    }
    options.finish();
    tls
}
