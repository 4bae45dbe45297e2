//! Turns a discovered address into a target: its labels, its URL and its times.

use std::collections::BTreeMap;
use std::fmt;
use std::net::IpAddr;
use std::time::Duration;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use vigil_model::units::duration_text;
use vigil_net::host::differs_by_machine;
use vigil_promql::LabelSet;

use super::config::{InvalidDuration, parse_duration};
use super::{Job, TargetGroup};
use crate::relabel::{Labels, Verdict, relabel};

/// Names the scraping node in the series of a target that is not shared, which would otherwise collide with those of
/// the same address on other nodes.
pub const NODE_LABEL: &str = "vigil_node";

const ADDRESS: &str = "__address__";
const SCHEME: &str = "__scheme__";
const PATH: &str = "__metrics_path__";
const INTERVAL: &str = "__scrape_interval__";
const TIMEOUT: &str = "__scrape_timeout__";
const PARAM_PREFIX: &str = "__param_";
/// Says whether the address means the same target on every node.
const SHARED: &str = "__shared__";

/// How late a scrape may begin and count as punctual, however short its interval.
const JITTER_MS: i64 = 20;
/// From this interval on, targets are scraped and written in groups.
const GROUPED_INTERVAL_MS_MIN: i64 = 5_000;
/// How long samples wait for those of other targets.
const WRITE_DELAY_MS_MAX: i64 = 5_000;
/// Characters of an address that a message shows.
const SHOWN_CHARS_MAX: usize = 200;

/// The characters that are escaped in the path of a URL.
const ESCAPED_IN_PATH: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'/')
    .remove(b'-')
    .remove(b'_')
    .remove(b'.')
    .remove(b'~')
    .remove(b':')
    .remove(b'@')
    .remove(b'$')
    .remove(b'&')
    .remove(b'+')
    .remove(b',')
    .remove(b';')
    .remove(b'=');

/// An address of a job, before and after relabelling.
#[derive(Clone, Debug, PartialEq)]
pub struct Discovered {
    /// The labels before relabelling.
    pub labels: LabelSet,
    /// `None` if a rule has dropped it.
    pub target: Result<Option<Target>, TargetError>,
}

/// Something to scrape.
#[derive(Clone, Debug, PartialEq)]
pub struct Target {
    /// The labels after relabelling, without those that begin with `__`.
    pub labels: LabelSet,
    /// Labels for the series that lack them after all rules: the external labels and [`NODE_LABEL`].
    pub external_labels: LabelSet,
    pub url: String,
    pub interval: Duration,
    pub timeout: Duration,
    /// Whether the address means the same target on every node, so that one can scrape it for all.
    pub is_shared: bool,
    pub id: TargetId,
}

/// Equal on two nodes if either would get the same samples from the target, so that one can stand in for the other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TargetId(pub(super) u64);

impl fmt::Display for TargetId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

/// Why the labels after relabelling describe no target.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TargetError {
    #[error(
        "its address is not HOST or HOST:PORT; use `scheme`, `metrics_path` and `basic_auth` for the rest of a URL"
    )]
    InvalidAddress,
    #[error("`{SCHEME}` must be http or https")]
    InvalidScheme,
    #[error("`{SHARED}` must be true or false")]
    InvalidShared,
    #[error(transparent)]
    InvalidDuration(#[from] InvalidDuration),
    #[error("its timeout is longer than its interval")]
    TimeoutTooLong,
}

impl Job {
    /// Applies the job's defaults and rules to one address of a group, as seen from the named node.
    pub fn discover(&self, address: &str, group: &TargetGroup, node_name: &str) -> Discovered {
        let mut labels = Labels::default();
        group.labels.iter().for_each(|(name, value)| labels.set(name, value));
        labels.set(ADDRESS, address);
        labels.set_default("job", &self.name);
        labels.set_default(SCHEME, &self.scheme);
        labels.set_default(PATH, &self.metrics_path);
        labels.set_default(INTERVAL, duration_text(self.interval));
        labels.set_default(TIMEOUT, duration_text(self.timeout));
        for (name, values) in &self.params {
            labels.set_default(format!("{PARAM_PREFIX}{name}"), values.first().map_or("", String::as_str));
        }
        let discovered = labels.0.iter().map(|(name, value)| (name.to_string(), value.to_string())).collect();
        let target = match relabel(&self.target_rules, &mut labels) {
            Verdict::Keep => self.target(labels, node_name).map(Some),
            Verdict::Drop => Ok(None),
        };
        Discovered { labels: discovered, target }
    }

    fn target(&self, mut labels: Labels<'_>, node_name: &str) -> Result<Target, TargetError> {
        let address = labels.get(ADDRESS).to_owned();
        let host = host_of(&address).ok_or(TargetError::InvalidAddress)?;
        let is_shared = match labels.get(SHARED) {
            "" => !differs_by_machine(host),
            written => written.parse().map_err(|_| TargetError::InvalidShared)?,
        };
        let interval = parse_duration(labels.get(INTERVAL))?;
        let timeout = parse_duration(labels.get(TIMEOUT))?;
        if timeout > interval {
            return Err(TargetError::TimeoutTooLong);
        }
        let url = self.url(&labels)?;
        labels.set_default("instance", address);
        let public = labels.0.into_iter().filter(|(name, _)| !name.starts_with("__"));
        let labels: LabelSet = public.map(|(name, value)| (name.into_owned(), value.into_owned())).collect();
        let mut external_labels = self.external_labels.clone();
        if !is_shared {
            external_labels.insert(NODE_LABEL.to_owned(), node_name.to_owned());
        }
        // If another release describes the settings differently, both nodes scrape, which loses nothing.
        let description = format!("{url} {labels:?} {external_labels:?} {interval:?} {}", self.samples.describe());
        let id = TargetId(super::turns::hash(description.as_bytes()));
        Ok(Target { labels, external_labels, url, interval, timeout, is_shared, id })
    }

    fn url(&self, labels: &Labels<'_>) -> Result<String, TargetError> {
        let scheme = labels.get(SCHEME);
        if !matches!(scheme, "http" | "https") {
            return Err(TargetError::InvalidScheme);
        }
        let address = labels.get(ADDRESS);
        let default_host = if address.starts_with(':') { "localhost" } else { "" };
        let path = labels.get(PATH);
        let path = utf8_percent_encode(path.strip_prefix('/').unwrap_or(path), ESCAPED_IN_PATH);
        let query = self.query(labels);
        let separator = if query.is_empty() { "" } else { "?" };
        Ok(format!("{scheme}://{default_host}{address}/{path}{separator}{query}"))
    }

    /// A label `__param_NAME` replaces the first value of that parameter.
    fn query(&self, labels: &Labels<'_>) -> String {
        let mut params: BTreeMap<String, Vec<String>> = self.params.iter().cloned().collect();
        for (label, value) in &labels.0 {
            let Some(name) = label.strip_prefix(PARAM_PREFIX) else { continue };
            let values = params.entry(name.to_owned()).or_default();
            match values.first_mut() {
                Some(first) => *first = value.to_string(),
                None => values.push(value.to_string()),
            }
        }
        let mut query = form_urlencoded::Serializer::new(String::new());
        for (name, values) in &params {
            query.extend_pairs(values.iter().map(|value| (name, value)));
        }
        query.finish()
    }
}

impl Target {
    /// Returns the first time after `now` at which it is due. A hash spreads the targets over their interval, and
    /// gives all nodes the same times.
    pub fn next_time(&self, now: i64) -> i64 {
        let interval = self.interval_ms();
        let offset = (self.id.0 % interval.unsigned_abs()) as i64;
        // Waking a node costs more than a small scrape, so the targets of one second go together.
        let offset = if interval >= GROUPED_INTERVAL_MS_MIN { offset - offset % 1_000 } else { offset };
        now + interval - (now - offset).rem_euclid(interval)
    }

    /// Returns when the round after that of `previous` is due. After a scrape that took its whole interval, the next
    /// one begins late rather than not at all.
    pub fn time_after(&self, previous: i64, now: i64) -> i64 {
        let interval = self.interval_ms();
        let following = previous + interval;
        // It is further away if the clock was set back.
        let is_near = (now - interval / 2..=now + 2 * interval).contains(&following);
        if is_near { following } else { self.next_time(now) }
    }

    /// Returns the time of the samples of a scrape that was due at `due` and begins at `now`. Even distances compress
    /// better, and let the samples of two nodes fit together.
    pub fn sample_time(&self, due: i64, now: i64) -> i64 {
        let tolerance = (self.interval_ms() / 50).max(JITTER_MS);
        if (now - due).abs() <= tolerance { due } else { now }
    }

    /// Returns when to write samples that are ready at `now`. Targets share these times, and so a block and its sync.
    pub fn write_time(&self, now: i64) -> i64 {
        if self.interval_ms() < GROUPED_INTERVAL_MS_MIN {
            return now;
        }
        let period = (self.interval_ms() / 3).min(WRITE_DELAY_MS_MAX) / 1_000 * 1_000;
        // Half a second after a group of scrapes, most of them are done.
        now + (500 - now).rem_euclid(period)
    }

    pub fn interval_ms(&self) -> i64 {
        self.interval.as_millis() as i64
    }
}

/// Returns an address for a message. An invalid one may be a URL with a password or a token.
pub fn shown_address(address: &str) -> String {
    let without_login = address.rsplit_once('@').map_or(address.to_owned(), |(_, rest)| format!("***@{rest}"));
    without_login.chars().take_while(|next| *next != '?').take(SHOWN_CHARS_MAX).collect()
}

/// Returns the host of `HOST` or `HOST:PORT`, without the brackets of an IPv6 address. It is empty in `:9100`.
fn host_of(address: &str) -> Option<&str> {
    let (host, port) = match address.rsplit_once(':') {
        Some((host, port)) if !address.ends_with(']') => (host, Some(port)),
        _ => (address, None),
    };
    if address.is_empty() || port.is_some_and(|port| port.parse::<u16>().is_err()) {
        return None;
    }
    if let Some(ipv6) = host.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
        return ipv6.parse::<IpAddr>().is_ok().then_some(ipv6);
    }
    host.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte)).then_some(host)
}
