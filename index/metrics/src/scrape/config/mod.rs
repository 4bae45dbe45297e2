//! The jobs of `scrape_configs`, with the defaults of `global` filled in.

mod http;
mod read;
mod units;

use std::path::PathBuf;
use std::time::Duration;

use vigil_net::SecretSource;
use vigil_promql::LabelSet;

pub use self::read::JobReader;
pub(super) use self::units::{InvalidDuration, parse_duration};
use super::TargetGroup;
use crate::exposition::Format;
use crate::relabel::RelabelRule;

/// One entry of `scrape_configs`.
#[derive(Clone, Debug, PartialEq)]
pub struct Job {
    pub name: String,
    pub static_groups: Vec<TargetGroup>,
    /// The files that list more targets. The last part of a path may hold `*`.
    pub target_files: Vec<PathBuf>,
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
}

impl SampleSettings {
    /// Returns a text that differs whenever a response would yield other series.
    pub(super) fn describe(&self) -> String {
        let rules: Vec<String> = self.rules.iter().map(RelabelRule::describe).collect();
        format!("{} {} {rules:?}", self.honor_labels, self.honor_timestamps)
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

/// How the targets of a job are asked.
#[derive(Clone, Debug, PartialEq)]
pub struct Http {
    /// The value of the header `Accept`.
    pub accept: String,
    /// The format of a response whose `Content-Type` names none.
    pub fallback_format: Format,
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
    /// Returns the format of a response with this `Content-Type`.
    pub fn format_of(&self, content_type: &str) -> Format {
        let media_type = content_type.split(';').next().unwrap_or_default().trim();
        match media_type.to_ascii_lowercase().as_str() {
            "application/openmetrics-text" => Format::OpenMetrics,
            "text/plain" => Format::Text,
            _ => self.fallback_format,
        }
    }
}
