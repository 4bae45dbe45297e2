//! Reads `global` and `scrape_configs`. A key that would change what is scraped is either supported or an error.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use vigil_model::tree::{Content, Fault, Node, Options};
use vigil_promql::LabelSet;

use super::http::{self, read_http};
use super::sources::read_sources;
use super::units::{parse_duration, parse_size};
use super::{HistogramSettings, Job, Limits, SampleSettings};
use crate::relabel::read_rules;
use crate::scrape::discovery::{read_group, read_labels};

/// Maximum number of samples in a scrape, unless `sample_limit` is set.
const SAMPLES_DEFAULT_MAX: usize = 1_000_000;
/// Maximum size of a response, unless `body_size_limit` is set.
pub(super) const BODY_BYTES_DEFAULT_MAX: usize = 64 << 20;

/// The way out for a job that needs something unsupported.
pub(super) const LEAVE_TO_AGENT: &str =
    "list the job in `scrape.ignore_jobs` and let an agent send its samples by remote write";

/// Keys of `global` about other parts of Prometheus.
const UNRELATED_GLOBAL_KEYS: [&str; 4] =
    ["evaluation_interval", "rule_query_offset", "query_log_file", "scrape_failure_log_file"];
/// Keys that are supported only with this value.
const FIXED_KEYS: [(&str, &str); 4] = [
    ("convert_classic_histograms_to_nhcb", "false"),
    ("extra_scrape_metrics", "false"),
    ("metric_name_validation_scheme", "utf8"),
    ("metric_name_escaping_scheme", "allow-utf-8"),
];

/// The settings that both `global` and a job may have.
#[derive(Clone)]
struct Defaults {
    interval: Duration,
    timeout: Duration,
    /// `None` unless `scrape_protocols` is set.
    accept: Option<String>,
    histograms: HistogramSettings,
    body_bytes_max: usize,
    target_limit: usize,
    limits: Limits,
}

/// Reads the jobs of one or more files under the same `global`.
pub struct JobReader {
    defaults: Defaults,
    external_labels: LabelSet,
    names: BTreeSet<String>,
    ignored_jobs: Vec<String>,
}

impl JobReader {
    /// Reads the section `global`.
    pub fn new(global: Option<&Node>, faults: &mut Vec<Fault>) -> JobReader {
        let unlimited = usize::MAX;
        let limits = Limits {
            samples: SAMPLES_DEFAULT_MAX,
            labels: unlimited,
            label_name_bytes: unlimited,
            label_value_bytes: unlimited,
        };
        let mut defaults = Defaults {
            interval: Duration::from_secs(60),
            timeout: Duration::from_secs(10),
            accept: None,
            histograms: HistogramSettings::default(),
            body_bytes_max: BODY_BYTES_DEFAULT_MAX,
            target_limit: unlimited,
            limits,
        };
        let mut external_labels = LabelSet::new();
        if let Some(global) = global {
            let mut options = Options::of(global, "global", faults);
            defaults = defaults.overridden_by(&mut options);
            external_labels = read_labels(&mut options, "external_labels");
            skip(&mut options, &UNRELATED_GLOBAL_KEYS);
            options.finish();
        }
        JobReader { defaults, external_labels, names: BTreeSet::new(), ignored_jobs: Vec::new() }
    }

    /// Leaves out the jobs with these names, whatever they contain.
    #[must_use]
    pub fn ignoring(self, ignored_jobs: Vec<String>) -> JobReader {
        JobReader { ignored_jobs, ..self }
    }

    /// Takes the list `scrape_configs` from `options`. Paths in it are relative to `directory`.
    pub fn read_jobs(&mut self, options: &mut Options<'_, '_>, directory: &Path) -> Vec<Job> {
        let mut jobs = Vec::new();
        for item in list(options, "scrape_configs") {
            if !self.is_ignored(item) {
                jobs.push(self.read_job(item, directory, options.faults()));
            }
        }
        jobs
    }

    fn is_ignored(&self, job: &Node) -> bool {
        let name = Options::of(job, "", &mut Vec::new()).text("job_name");
        name.is_some_and(|(_, name)| self.ignored_jobs.iter().any(|ignored| ignored == name))
    }

    fn read_job(&mut self, node: &Node, directory: &Path, faults: &mut Vec<Fault>) -> Job {
        let node = without_unsupported_keys(node, faults);
        let mut options = Options::of(&node, "scrape_configs", faults);
        let name = self.read_name(&mut options);
        let Defaults { interval, timeout, accept, histograms, body_bytes_max, target_limit, limits } =
            self.defaults.overridden_by(&mut options);
        let accept = accept.unwrap_or_else(|| http::default_accept(histograms.scrapes_native));
        let static_configs = list(&mut options, "static_configs");
        let file_sd_configs = list(&mut options, "file_sd_configs");
        let relabel_configs = list(&mut options, "relabel_configs");
        let metric_relabel_configs = list(&mut options, "metric_relabel_configs");
        let samples = SampleSettings {
            honor_labels: options.flag("honor_labels", false),
            honor_timestamps: options.flag("honor_timestamps", true),
            track_timestamps_staleness: options.flag("track_timestamps_staleness", false),
            rules: read_rules(metric_relabel_configs, "metric_relabel_configs", options.faults()),
            limits,
            histograms,
        };
        let job = Job {
            name,
            static_groups: static_configs.iter().map(|item| read_group(item, options.faults())).collect(),
            target_files: read_target_files(file_sd_configs, directory, options.faults()),
            sources: read_sources(&mut options, directory),
            http: read_http(&mut options, directory, accept, body_bytes_max),
            target_limit,
            interval,
            timeout,
            scheme: read_scheme(&mut options),
            metrics_path: options.text("metrics_path").map_or("/metrics", |(_, path)| path).to_owned(),
            params: read_params(&mut options),
            target_rules: read_rules(relabel_configs, "relabel_configs", options.faults()),
            external_labels: self.external_labels.clone(),
            samples,
        };
        options.finish();
        job
    }

    fn read_name(&mut self, options: &mut Options<'_, '_>) -> String {
        let Some((at, name)) = options.required("job_name") else { return String::new() };
        if name.is_empty() {
            options.fault(at, "`job_name` is empty");
        } else if !self.names.insert(name.to_owned()) {
            options.fault(at, format_args!("there is already a job named `{name}`"));
        }
        name.to_owned()
    }
}

impl Defaults {
    fn overridden_by(&self, options: &mut Options<'_, '_>) -> Defaults {
        let interval = options.read("scrape_interval", parse_duration).unwrap_or(self.interval);
        let timeout = options.read("scrape_timeout", parse_duration).unwrap_or(self.timeout.min(interval));
        if timeout > interval {
            options.fault(options.at(), "`scrape_timeout` is longer than `scrape_interval`");
        }
        let limits = Limits {
            samples: limit(options, "sample_limit", self.limits.samples),
            labels: limit(options, "label_limit", self.limits.labels),
            label_name_bytes: limit(options, "label_name_length_limit", self.limits.label_name_bytes),
            label_value_bytes: limit(options, "label_value_length_limit", self.limits.label_value_bytes),
        };
        skip(options, &["keep_dropped_targets"]);
        for (key, supported) in FIXED_KEYS {
            if let Some((at, value)) = options.former_text(key)
                && !value.eq_ignore_ascii_case(supported)
            {
                options.fault(at, format_args!("only `{key}: {supported}` is supported"));
            }
        }
        Defaults {
            interval,
            timeout,
            accept: http::read_accept(options).or_else(|| self.accept.clone()),
            histograms: self.histograms.overridden_by(options),
            body_bytes_max: limit_or(options.read("body_size_limit", parse_size), self.body_bytes_max),
            target_limit: limit(options, "target_limit", self.target_limit),
            limits,
        }
    }
}

pub(super) fn limit(options: &mut Options<'_, '_>, key: &'static str, default: usize) -> usize {
    limit_or(options.number(key, 0, u64::from(u32::MAX)), default)
}

/// A limit of 0 is the same as none being set.
fn limit_or(written: Option<u64>, default: usize) -> usize {
    match written {
        None | Some(0) => default,
        Some(limit) => usize::try_from(limit).unwrap_or(usize::MAX),
    }
}

/// Accepts keys that have no effect.
pub(super) fn skip(options: &mut Options<'_, '_>, keys: &[&'static str]) {
    for key in keys {
        options.former_text(key);
    }
}

/// Takes the items of a list.
pub(super) fn list<'t>(options: &mut Options<'t, '_>, key: &'static str) -> &'t [Node] {
    match options.node(key) {
        None => &[],
        Some(Node { content: Content::List(items), .. }) => items,
        Some(other) => {
            options.fault(other.at, format_args!("`{key}` must be a list"));
            &[]
        }
    }
}

/// Reports the keys that Prometheus has and Vigil lacks, so that they are not taken for typing errors.
pub(super) fn without_unsupported_keys(section: &Node, faults: &mut Vec<Fault>) -> Node {
    let mut section = section.clone();
    let Content::Map(entries) = &mut section.content else { return section };
    entries.retain(|entry| {
        let advice = match entry.key.as_str() {
            "file_sd_configs" | "http_sd_configs" | "dns_sd_configs" | "kubernetes_sd_configs" => return true,
            key if key.ends_with("_sd_configs") => "use `file_sd_configs`, `http_sd_configs` or `dns_sd_configs`, or",
            "kubeconfig_file" => "use `api_server` with `authorization` and `tls_config`, or",
            "oauth2" => "use `authorization` with a `credentials_file`, or",
            "proxy_url" | "no_proxy" | "proxy_from_environment" | "proxy_connect_header" | "http_headers" => {
                "remove it, or"
            }
            _ => return true,
        };
        let key = &entry.key;
        let message = format!("`{key}` is not supported; {advice} {LEAVE_TO_AGENT}");
        faults.push(Fault { at: entry.at, message });
        false
    });
    section
}

fn read_scheme(options: &mut Options<'_, '_>) -> String {
    let (at, scheme) = options.text("scheme").unwrap_or((options.at(), "http"));
    if !matches!(scheme, "http" | "https") {
        options.fault(at, "`scheme` must be http or https");
    }
    scheme.to_owned()
}

fn read_params(options: &mut Options<'_, '_>) -> Vec<(String, Vec<String>)> {
    let Some(node) = options.node("params") else { return Vec::new() };
    let mut options = Options::of(node, "params", options.faults());
    let mut params = Vec::new();
    for entry in options.rest() {
        let items = match &entry.value.content {
            Content::List(items) => items.as_slice(),
            _ => std::slice::from_ref(&entry.value),
        };
        let mut values = Vec::new();
        for item in items {
            match &item.content {
                Content::Scalar(value) => values.push(value.clone()),
                _ => options.fault(item.at, format_args!("`{}` must be a list of strings", entry.key)),
            }
        }
        params.push((entry.key.clone(), values));
    }
    params
}

fn read_target_files(items: &[Node], directory: &Path, faults: &mut Vec<Fault>) -> Vec<PathBuf> {
    let mut patterns = Vec::new();
    for item in items {
        let mut options = Options::of(item, "file_sd_configs", faults);
        let files = options.texts("files");
        if files.is_empty() {
            options.fault(item.at, "`files` is missing");
        }
        for (at, file) in files {
            if file.rsplit_once('/').is_some_and(|(parent, _)| parent.contains('*')) {
                options.fault(at, "only the last part of a path may hold `*`");
            }
            patterns.push(directory.join(file));
        }
        // Changes are noticed within seconds, whatever it says.
        skip(&mut options, &["refresh_interval"]);
        options.finish();
    }
    patterns
}
