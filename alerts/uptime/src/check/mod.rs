//! The document of a check or heartbeat.

mod http;
mod targets;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::Value;
use vigil_lifecycle::Timing;
use vigil_model::Severity;
use vigil_model::tree::{Content, Entry, Node, Options, Place};

pub use self::http::{HeaderValue, Http, KeywordSearch};
pub use self::targets::{Dns, Endpoint};
use crate::Heartbeat;
use crate::limits::{INTERVAL_MAX, INTERVAL_MIN, LABELS_MAX, PERIOD_MAX, TEXT_BYTES_MAX, TIMEOUT_MAX};

/// The keys that give a check its type and its target.
const TYPES: [&str; 6] = ["http", "tcp", "ping", "dns", "certificate", "heartbeat"];
/// The labels that every incident of a check has.
const OWN_LABELS: [&str; 4] = ["alertname", "check", "severity", "type"];

/// A check or a heartbeat.
#[derive(Clone, Debug)]
pub struct Check {
    /// May be empty.
    pub name: String,
    pub task: Task,
    /// Each site waits out `pending` by itself.
    pub timing: Timing,
    /// The sites that run it; empty for all that can.
    pub sites: Vec<String>,
    /// How many sites must agree on a failure; a majority if `None`.
    pub quorum: Option<u32>,
    pub severity: Severity,
    /// Further labels of its incidents.
    pub labels: BTreeMap<String, String>,
}

#[derive(Clone, Debug)]
pub enum Task {
    Probe { probe: Probe, interval: Duration, timeout: Duration },
    Heartbeat(Heartbeat),
}

/// What a node asks of a target.
#[derive(Clone, Debug)]
pub enum Probe {
    Http(Box<Http>),
    Tcp(Endpoint),
    Ping(String),
    Dns(Dns),
    Certificate { endpoint: Endpoint, min_validity: Duration, verifies: bool },
}

/// The first error of a document.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct CheckError {
    /// The top-level key that has it; empty if that is the whole document.
    pub key: String,
    pub message: String,
}

impl Check {
    pub fn from_json(content: &Value) -> Result<Check, CheckError> {
        let keys: Vec<&String> = content.as_object().into_iter().flat_map(|fields| fields.keys()).collect();
        let types: Vec<&str> = TYPES.into_iter().filter(|name| content.get(name).is_some()).collect();
        let [type_name] = types[..] else {
            let message = format!("a check needs exactly one of the keys {}", TYPES.join(", "));
            return Err(CheckError { key: types.get(1).copied().unwrap_or_default().to_owned(), message });
        };
        let root = to_node(content, Place::default());
        let mut faults = Vec::new();
        let mut options = Options::of(&root, "check", &mut faults);
        let check = Check::read(type_name, &mut options);
        if check.is_some() {
            options.finish();
        }
        let Some(fault) = faults.into_iter().next() else {
            let message = format!("`{type_name}` is empty");
            return check.ok_or(CheckError { key: type_name.to_owned(), message });
        };
        let key = fault.at.line.checked_sub(1).and_then(|index| keys.get(index));
        let message = fault.message.trim_start_matches("check: ").to_owned();
        Err(CheckError { key: key.map(|key| (*key).clone()).unwrap_or_default(), message })
    }

    fn read(type_name: &str, options: &mut Options<'_, '_>) -> Option<Check> {
        let name = options.read("name", short_text).unwrap_or_default();
        let task = if type_name == "heartbeat" {
            Task::Heartbeat(Heartbeat::read(options)?)
        } else {
            read_pace(read_probe(type_name, options)?, options)
        };
        let timing = read_timing(&task, options);
        let mut sites: Vec<String> = options.texts("sites").into_iter().map(|(_, site)| site.to_owned()).collect();
        sites.sort_unstable();
        sites.dedup();
        let quorum_max = if sites.is_empty() { 1_000 } else { sites.len() as u64 };
        let quorum = options.number("quorum", 1, quorum_max).and_then(|quorum| u32::try_from(quorum).ok());
        let severity = options.read("severity", str::parse::<Severity>).unwrap_or(Severity::High);
        Some(Check { name, task, timing, sites, quorum, severity, labels: read_labels(options) })
    }

    /// Returns the key that gives it its type, such as `http`.
    pub fn type_name(&self) -> &'static str {
        match &self.task {
            Task::Probe { probe: Probe::Http(_), .. } => "http",
            Task::Probe { probe: Probe::Tcp(_), .. } => "tcp",
            Task::Probe { probe: Probe::Ping(_), .. } => "ping",
            Task::Probe { probe: Probe::Dns(_), .. } => "dns",
            Task::Probe { probe: Probe::Certificate { .. }, .. } => "certificate",
            Task::Heartbeat(_) => "heartbeat",
        }
    }

    /// Describes its target. A URL lacks its query, which may hold a key.
    pub fn target(&self) -> String {
        match &self.task {
            Task::Probe { probe: Probe::Http(http), .. } => http.url[..url::Position::AfterPath].to_owned(),
            Task::Probe { probe: Probe::Tcp(endpoint) | Probe::Certificate { endpoint, .. }, .. } => {
                endpoint.to_string()
            }
            Task::Probe { probe: Probe::Ping(host), .. } => host.clone(),
            Task::Probe { probe: Probe::Dns(dns), .. } => format!("{} {} at {}", dns.name, dns.record, dns.server),
            Task::Heartbeat(heartbeat) => heartbeat.schedule.to_string(),
        }
    }

    /// Whether a node at this site runs it. `probes` says whether the node may contact any network.
    pub fn runs_at(&self, site: &str, probes: bool) -> bool {
        let is_chosen = self.sites.is_empty() || self.sites.iter().any(|chosen| chosen == site);
        is_chosen && (probes || matches!(self.task, Task::Heartbeat(_)))
    }
}

fn read_probe(type_name: &str, options: &mut Options<'_, '_>) -> Option<Probe> {
    Some(match type_name {
        "http" => Probe::Http(Box::new(Http::read(options)?)),
        "tcp" => Probe::Tcp(options.read("tcp", |text| Endpoint::parse(text, None))?),
        "ping" => Probe::Ping(options.read("ping", targets::host)?),
        "dns" => Probe::Dns(Dns::read(options)?),
        _ => Probe::Certificate {
            endpoint: options.read("certificate", |text| Endpoint::parse(text, Some(443)))?,
            min_validity: options.duration("min_validity", PERIOD_MAX).unwrap_or(Duration::from_secs(14 * 86_400)),
            verifies: options.flag("verify", true),
        },
    })
}

fn read_pace(probe: Probe, options: &mut Options<'_, '_>) -> Task {
    let usual = Duration::from_secs(if matches!(probe, Probe::Certificate { .. }) { 3_600 } else { 30 });
    let interval = options.read("interval", |text| duration_within(text, INTERVAL_MIN, INTERVAL_MAX)).unwrap_or(usual);
    let timeout = options.read("timeout", |text| duration_within(text, Duration::from_millis(1), TIMEOUT_MAX));
    Task::Probe { probe, interval, timeout: timeout.unwrap_or(Duration::from_secs(10)) }
}

fn read_timing(task: &Task, options: &mut Options<'_, '_>) -> Timing {
    const MINUTE: Duration = Duration::from_secs(60);
    let mut usual = Timing { pending: Duration::ZERO, keep_firing: MINUTE, flap_window: 5 * MINUTE };
    if let Task::Probe { interval, .. } = task {
        // An alias of `for`.
        usual.pending = options.duration("confirm", Timing::MAX).unwrap_or(MINUTE);
        usual.keep_firing = (3 * *interval).clamp(MINUTE, 5 * MINUTE);
    }
    usual.overridden(|key| options.duration(key, Timing::MAX))
}

pub(crate) fn duration_within(text: &str, least: Duration, most: Duration) -> Result<Duration, String> {
    use vigil_model::units::{duration_text, parse_duration};
    let span = parse_duration(text).map_err(|error| error.to_string())?;
    if (least..=most).contains(&span) {
        Ok(span)
    } else {
        Err(format!("`{text}` is not from {} to {}", duration_text(least), duration_text(most)))
    }
}

fn short_text(text: &str) -> Result<String, String> {
    if text.len() > TEXT_BYTES_MAX || text.contains(char::is_control) {
        return Err(format!("it must be one line of at most {TEXT_BYTES_MAX} bytes"));
    }
    Ok(text.to_owned())
}

fn read_labels(options: &mut Options<'_, '_>) -> BTreeMap<String, String> {
    let mut labels = BTreeMap::new();
    for (at, name, value) in read_map(options, "labels") {
        let is_name = name.starts_with(|first: char| first.is_ascii_alphabetic())
            && name.len() <= 64
            && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
        let value = match &value.content {
            _ if !is_name => Err("a name has up to 64 letters, digits and `_`".to_owned()),
            _ if OWN_LABELS.contains(&name) => Err("every check sets this label itself".to_owned()),
            _ if labels.len() == LABELS_MAX => Err(format!("a check has at most {LABELS_MAX} labels")),
            Content::Scalar(text) => short_text(text),
            _ => Err("it must be a single value".to_owned()),
        };
        match value {
            Ok(value) => _ = labels.insert(name.to_owned(), value),
            Err(why) => options.fault(at, format_args!("the label `{name}`: {why}")),
        }
    }
    labels
}

/// Takes a map whose keys are names that the user chooses.
fn read_map<'t>(options: &mut Options<'t, '_>, key: &'static str) -> Vec<(Place, &'t str, &'t Node)> {
    let Some(node) = options.node(key) else { return Vec::new() };
    let Content::Map(entries) = &node.content else {
        options.fault(node.at, format_args!("`{key}` must be a map of names to values"));
        return Vec::new();
    };
    entries.iter().map(|entry| (entry.at, entry.key.as_str(), &entry.value)).collect()
}

/// Converts a document for [`Options`]. It has no lines, so the line of a place counts the top-level keys instead.
fn to_node(value: &Value, at: Place) -> Node {
    let content = match value {
        Value::Null => Content::Nothing,
        Value::String(text) => Content::Scalar(text.clone()),
        Value::Bool(_) | Value::Number(_) => Content::Scalar(value.to_string()),
        Value::Array(items) => Content::List(items.iter().map(|item| to_node(item, at)).collect()),
        Value::Object(fields) => {
            let entry = |(line, (key, value)): (usize, (&String, &Value))| {
                let at = if at == Place::default() { Place { line, column: 1 } } else { at };
                Entry { key: key.clone(), at, value: to_node(value, at) }
            };
            Content::Map((1..).zip(fields).map(entry).collect())
        }
    };
    Node { at, content }
}
