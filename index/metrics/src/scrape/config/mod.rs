//! The jobs of `scrape_configs`, with the defaults of `global` filled in.

mod histograms;
mod http;
mod kubernetes;
mod read;
mod sources;
mod units;

use std::path::PathBuf;
use std::time::Duration;

use vigil_net::SecretSource;
use vigil_promql::LabelSet;

pub(super) use self::histograms::HistogramSettings;
pub use self::kubernetes::KubernetesSource;
pub use self::read::JobReader;
pub use self::sources::{DnsRecord, DnsSource, HttpSource, Server, Source};
pub(super) use self::units::{InvalidDuration, parse_duration};
use super::TargetGroup;
use crate::exposition::{Format, ResponseFormat};
use crate::relabel::RelabelRule;

/// One entry of `scrape_configs`.
#[derive(Clone, Debug, PartialEq)]
pub struct Job {
    pub name: String,
    pub static_groups: Vec<TargetGroup>,
    /// The files that list more targets. The last part of a path may hold `*`.
    pub target_files: Vec<PathBuf>,
    /// The services that list more targets.
    pub sources: Vec<Source>,
    pub http: Http,
    /// Maximum number of targets after relabelling.
    pub target_limit: usize,
    pub(super) interval: Duration,
    pub(super) timeout: Duration,
    pub(super) scheme: String,
    pub(super) metrics_path: String,
    pub(super) params: Vec<(String, Vec<String>)>,
    pub(super) target_rules: Vec<RelabelRule>,
    pub(super) external_labels: LabelSet,
    pub(super) samples: SampleSettings,
}

/// The settings that decide which samples a response yields.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct SampleSettings {
    pub(super) honor_labels: bool,
    pub(super) honor_timestamps: bool,
    pub(super) track_timestamps_staleness: bool,
    pub(super) rules: Vec<RelabelRule>,
    pub(super) limits: Limits,
    pub(super) histograms: HistogramSettings,
}

impl SampleSettings {
    /// Returns a text that differs whenever a response would yield other series.
    pub(super) fn describe(&self) -> String {
        let rules: Vec<String> = self.rules.iter().map(RelabelRule::describe).collect();
        // Other jobs keep the text of earlier releases, and so take turns with them.
        let histograms = if self.histograms.scrapes_native { format!(" {:?}", self.histograms) } else { String::new() };
        format!("{} {} {rules:?}{histograms}", self.honor_labels, self.honor_timestamps)
    }
}

/// A scrape that exceeds one of these fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Limits {
    pub(super) samples: usize,
    pub(super) labels: usize,
    pub(super) label_name_bytes: usize,
    pub(super) label_value_bytes: usize,
}

/// How the targets of a job are asked, or a server that lists them.
#[derive(Clone, Debug, PartialEq)]
pub struct Http {
    /// The value of the header `Accept`.
    pub accept: String,
    /// The format of a response whose `Content-Type` names none.
    pub fallback_format: ResponseFormat,
    pub authorization: Option<Authorization>,
    pub tls: TlsFiles,
    pub follows_redirects: bool,
    pub accepts_gzip: bool,
    /// Maximum size of a response after decompression.
    pub body_bytes_max: usize,
}

/// The contents of the header `Authorization`.
#[derive(Clone, Debug, PartialEq)]
pub enum Authorization {
    Basic {
        username: SecretSource,
        password: SecretSource,
    },
    /// A scheme such as `Bearer`, followed by the credentials.
    Credentials {
        scheme: String,
        credentials: SecretSource,
    },
}

/// The section `tls_config`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct TlsFiles {
    /// Without it, the system's authorities are trusted.
    pub ca_file: Option<PathBuf>,
    /// The client's certificate. It is set if and only if `key_file` is.
    pub cert_file: Option<PathBuf>,
    pub key_file: Option<PathBuf>,
    /// The name that the certificate must have, instead of the target's host.
    pub server_name: Option<String>,
    pub skips_verification: bool,
    pub requires_tls13: bool,
}

impl Http {
    /// Returns the defaults for a server that lists targets.
    pub fn for_discovery() -> Http {
        Http {
            accept: "application/json".to_owned(),
            fallback_format: ResponseFormat::Lines(Format::Text),
            authorization: None,
            tls: TlsFiles::default(),
            follows_redirects: true,
            accepts_gzip: false,
            body_bytes_max: read::BODY_BYTES_DEFAULT_MAX,
        }
    }

    /// Returns the format of a response with this `Content-Type`.
    pub fn format_of(&self, content_type: &str) -> ResponseFormat {
        let media_type = content_type.split(';').next().unwrap_or_default().trim();
        match media_type.to_ascii_lowercase().as_str() {
            "application/openmetrics-text" => ResponseFormat::Lines(Format::OpenMetrics),
            "text/plain" => ResponseFormat::Lines(Format::Text),
            "application/vnd.google.protobuf" => ResponseFormat::Protobuf,
            _ => self.fallback_format,
        }
    }
}
