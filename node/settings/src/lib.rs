//! Resolves the effective settings and their origins. Per setting, the precedence is flags, environment variables,
//! files, the profile, defaults.

mod address;
mod ambiguous_age;
mod assistant;
mod check;
mod checks;
mod definitions;
mod effective;
mod filters;
pub mod fleet;
mod forming;
mod forwarders;
mod kind;
mod list_value;
mod outbound;
mod outline;
mod plugins;
mod problem;
mod profile;
#[cfg(test)]
mod reference;
mod retention;
mod scrape;
mod sections;
mod status_page;
mod substitute;
#[cfg(test)]
mod tests;
mod typed;
mod usable;
mod value_error;
mod write;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use vigil_crdt_object_store::BUCKET_SCHEMES;
use vigil_fate::rules::Rules;
use vigil_model::{Class, ClassSet};

use check::Checked;
pub use check::{Found, Values};
pub use checks::CheckSettings;
pub use definitions::{SETTINGS, Setting};
pub use filters::search_filters_of_fleet;
pub use forming::JOIN_TICKET_VARIABLE;
pub use forwarders::{directory_of_section, forwarders};
pub use kind::Value;
pub use outline::{Outline, outline};
pub use plugins::{PluginConfig, plugins};
pub use problem::{Origin, Problem, Severity};
pub use scrape::{ScrapeConfig, ScrapeSettings, matching_files, read_scrape_file, scrape};
pub use sections::{Alerts, InputConfig, Section, Sections, alerts, inputs};
pub use status_page::StatusPageListener;
pub use typed::{
    Audit, BackupSettings, BootstrapSettings, ColdStorageSettings, CompactionMode, Compression, HeaderPruning, Index,
    JoinSettings, LakeSettings, Peers, PrivacySettings, QuerySettings, Settings, Storage, Sync, Tls, WhenFull,
};
pub use vigil_fate::rules::AmbiguousAge;
pub use write::{commented_file, origin_rows};

/// Maximum size of a configuration file.
const FILE_BYTES_MAX: u64 = 1024 * 1024;

/// The sources of settings.
#[derive(Debug, Default)]
pub struct Layers {
    /// Setting paths and the values given for them on the command line.
    pub flags: Vec<(&'static str, String)>,
    /// The environment.
    pub variables: BTreeMap<String, String>,
    /// Files, highest precedence first.
    pub files: Vec<PathBuf>,
    /// The default locations, if no file was named and none is there. A running node takes one up when it appears.
    pub awaited_files: Vec<PathBuf>,
}

/// The loaded settings and their problems.
#[derive(Debug)]
pub struct Loaded {
    /// Every setting with its value.
    pub values: Values,
    /// Sections too complex for the settings table, such as inputs and event processing.
    pub sections: Sections,
    /// The section `outbound`.
    pub outbound: vigil_client::Outbound,
    /// The section `sso`.
    pub sso: Arc<vigil_signin::sso::Sso>,
    /// All problems, ordered by file and line.
    pub problems: Vec<Problem>,
    /// The filters that may differ from a search, for doctor.
    pub literal_filters: Vec<Problem>,
    /// Whether `--delegate` was given.
    delegates_all: bool,
    /// The files that were read.
    pub files: Vec<PathBuf>,
}

impl Layers {
    /// Uses this process's environment, and the file named by flag or `VIGIL_CONFIG`, or else the files in the default
    /// locations.
    pub fn of_process(config: Option<PathBuf>, flags: Vec<(&'static str, String)>) -> Layers {
        let text = |(name, value): (std::ffi::OsString, std::ffi::OsString)| {
            Some((name.into_string().ok()?, value.into_string().ok()?))
        };
        let variables: BTreeMap<String, String> = std::env::vars_os().filter_map(text).collect();
        let usual = usual_files(&variables);
        let files = match config {
            Some(file) => vec![file],
            None => usual.iter().filter(|file| file.is_file()).cloned().collect(),
        };
        let awaited_files = if files.is_empty() { usual } else { Vec::new() };
        Layers { flags, variables, files, awaited_files }
    }
}

/// Returns the default locations, highest precedence first.
fn usual_files(variables: &BTreeMap<String, String>) -> Vec<PathBuf> {
    let home = || variables.get("HOME").map(|home| Path::new(home).join(".config"));
    let config = variables.get("XDG_CONFIG_HOME").filter(|dir| !dir.is_empty()).map(PathBuf::from).or_else(home);
    let places = [
        Some(PathBuf::from("vigil.yaml")),
        config.map(|dir| dir.join("vigil/config.yaml")),
        Some(PathBuf::from("/etc/vigil/vigil.yaml")),
    ];
    places.into_iter().flatten().collect()
}

/// Loads all layers and collects every problem.
pub fn load(layers: &Layers) -> Loaded {
    let Checked { mut values, mut sections, mut problems } = merge(layers);
    profile::apply(&mut values);
    let literal_filters = filters::settle(&mut sections, &values, &mut problems);
    problems.extend(check_together(&values));
    problems.extend(ambiguous_age::check(&values));
    problems.extend(assistant::check(&values));
    problems.extend(status_page::check(&values));
    problems.extend(usable::check(&values));
    problems.extend(forming::check(&values, &layers.variables));
    let input_config = inputs(&sections, Arc::new(vigil_ingest::NoNames));
    problems.extend(input_config.problems);
    problems.extend(plugins::check(&sections, &input_config.sources));
    problems.extend(alerts(&sections).problems);
    problems.extend(scrape(&sections, &layers.variables).problems);
    problems.extend(forwarders(&sections).1);
    let (rules, faults) = sections::retention(&sections);
    problems.extend(faults);
    problems.extend(check_cold_storage(&values, &rules));
    problems.extend(fleet::read(&sections).1);
    problems.extend(check_lake(&values));
    let (outbound, faults) = outbound::read(&sections, &layers.variables);
    problems.extend(faults);
    let (sso, faults) = sections::sso(&sections, &outbound, is_set(&values, "tls") || is_set(&values, "tls_cert"));
    problems.extend(faults);
    let delegates_all = layers.flags.iter().any(|(path, _)| *path == fleet::DELEGATE);
    Loaded {
        values,
        sections,
        outbound,
        sso: Arc::new(sso),
        problems,
        literal_filters,
        delegates_all,
        files: layers.files.clone(),
    }
}

/// Returns where a node with these settings listens for HTTP. Reads no file that the settings name, and skips what is
/// invalid or unreadable.
pub fn http_address(layers: &Layers) -> std::net::SocketAddr {
    effective::address_of(&merge(layers).values["http"].value)
}

/// Reads the layers and lays them over the defaults.
fn merge(layers: &Layers) -> Checked {
    let mut values = defaults(&layers.variables);
    let mut problems = Vec::new();
    let from_files: Vec<_> = layers.files.iter().map(|file| load_file(file, &layers.variables)).collect();
    let mut sections = Sections::new();
    for found in from_files.into_iter().rev() {
        values.extend(found.values);
        sections.extend(found.sections);
        problems.extend(found.problems);
    }
    for (found, faults) in [check::check_variables(&layers.variables), check::check_flags(&layers.flags)] {
        values.extend(found);
        problems.extend(faults);
    }
    Checked { values, sections, problems }
}

impl Loaded {
    /// Returns whether there are errors that keep the node from starting.
    pub fn has_errors(&self) -> bool {
        self.problems.iter().any(|problem| problem.severity == Severity::Error)
    }
}

/// Reads and validates one file.
fn load_file(file: &Path, variables: &BTreeMap<String, String>) -> Checked {
    let name = file.display().to_string();
    match read_file(file, FILE_BYTES_MAX) {
        Ok(text) => check_text(&name, &text, variables),
        Err(error) => {
            let problem = Problem::error(Origin::WholeFile(name), format!("cannot be read: {error}"));
            Checked { problems: vec![problem], ..Checked::default() }
        }
    }
}

fn read_file(file: &Path, bytes_max: u64) -> std::io::Result<String> {
    let length = std::fs::metadata(file)?.len();
    if length > bytes_max {
        return Err(std::io::Error::other(format!("{length} bytes are more than {bytes_max}")));
    }
    let bytes = std::fs::read(file)?;
    if let Some(utf16) = vigil_ingest::Utf16::of(&bytes) {
        return Ok(utf16.decode(&bytes));
    }
    String::from_utf8(bytes).map_err(std::io::Error::other)
}

/// Like [`load_file`], for a string.
fn check_text(name: &str, text: &str, variables: &BTreeMap<String, String>) -> Checked {
    let (root, faults) = vigil_yaml::read(text);
    let mut found = check::check(name, root, &|variable| variables.get(variable).cloned());
    let faults = faults.into_iter().map(|fault| Problem::error(Origin::File(name.to_owned(), fault.at), fault.message));
    found.problems.extend(faults);
    found.problems.sort_by_key(|problem| match &problem.origin {
        Origin::File(_, at) => (at.line, at.column),
        _ => (0, 0),
    });
    found
}

fn defaults(variables: &BTreeMap<String, String>) -> Values {
    let read = |setting: &'static Setting| {
        let text = default_text(setting, variables);
        let value = setting.kind.read(&text).expect("a default reads");
        (setting.path, Found { value, origin: Origin::Default })
    };
    SETTINGS.iter().map(read).collect()
}

/// Returns a setting's default as text. That of `data_dir` depends on the user.
fn default_text(setting: &Setting, variables: &BTreeMap<String, String>) -> String {
    if setting.path != "data_dir" {
        return setting.default.to_owned();
    }
    let set = |name: &str| variables.get(name).filter(|value| !value.is_empty()).cloned();
    if is_root() {
        return "/var/lib/vigil".to_owned();
    }
    let home = || set("HOME").map(|home| format!("{home}/.local/share"));
    let data = set("XDG_DATA_HOME").or_else(home);
    data.map_or_else(|| "./vigil-data".to_owned(), |data| format!("{data}/vigil"))
}

fn is_root() -> bool {
    rustix::process::geteuid().is_root()
}

/// Validates combinations of settings.
fn check_together(values: &Values) -> Vec<Problem> {
    [check_exposure(values), check_tls(values), check_interval(values), check_when_full(values), check_site(values)]
        .into_iter()
        .flatten()
        .collect()
}

fn is_set(values: &Values, path: &str) -> bool {
    values.get(path).is_some_and(|found| !matches!(found.value, Value::Flag(false) | Value::None))
}

fn check_exposure(values: &Values) -> Option<Problem> {
    let http = values.get("http")?;
    let Value::Address(address) = http.value else { return None };
    if address.ip().is_loopback() || ["insecure_http", "tls", "tls_cert"].into_iter().any(|path| is_set(values, path)) {
        return None;
    }
    let message = format!(
        "{address} is beyond loopback, and plain HTTP exposes events and tokens to the network. Pass --tls (tls: \
         true), or --tls-cert and --tls-key; or listen on 127.0.0.1:{}; or pass --insecure-http (insecure_http: true) \
         if the network is trusted",
        address.port()
    );
    Some(Problem::error(http.origin.clone(), message))
}

fn check_tls(values: &Values) -> Option<Problem> {
    let own = values.get("tls")?;
    let cert = values.get("tls_cert")?;
    let key = values.get("tls_key")?;
    match (&cert.value, &key.value) {
        (Value::None, Value::None) => None,
        (Value::None, _) => Some(Problem::error(key.origin.clone(), "`tls_key` also needs `tls_cert`")),
        (_, Value::None) => Some(Problem::error(cert.origin.clone(), "`tls_cert` also needs `tls_key`")),
        _ if own.value == Value::Flag(true) => {
            let message = "set either `tls`, which generates a certificate, or `tls_cert` and `tls_key`";
            Some(Problem::error(own.origin.clone(), message))
        }
        _ => None,
    }
}

fn check_site(values: &Values) -> Option<Problem> {
    let site = values.get("site")?;
    let Value::Text(name) = &site.value else { return None };
    let fits = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte));
    (!fits)
        .then(|| Problem::error(site.origin.clone(), "the name of a site has only letters, digits, `-`, `_` and `.`"))
}

fn check_when_full(values: &Values) -> Option<Problem> {
    let when_full = values.get("storage.when_full")?;
    let max = values.get("storage.max_disk")?;
    let idle = when_full.value.to_string() != "refuse" && max.value == Value::None;
    let message = format!("`storage.when_full: {}` needs storage.max_disk to set the size limit", when_full.value);
    idle.then(|| Problem::error(when_full.origin.clone(), message))
}

/// Validates the cold storage settings. Events must not expire before they get there, or sooner than retention
/// promises.
fn check_cold_storage(values: &Values, rules: &Rules) -> Option<Problem> {
    let to = values.get("archive.to")?;
    let classes = values.get("archive.classes")?;
    let keep = values.get("archive.keep")?;
    let location = to.value.to_string();
    let location = location.trim_matches('"');
    if location.is_empty() {
        return None;
    }
    let is_bucket = location.split_once("://").is_some_and(|(scheme, _)| BUCKET_SCHEMES.contains(&scheme));
    if !location.starts_with("file:///") && !is_bucket {
        let message = "`archive.to` must be a URL such as file:///mnt/archive, s3://bucket/prefix, \
            az://container/prefix or gs://bucket/prefix";
        return Some(Problem::error(to.origin.clone(), message));
    }
    let named = |class: &Class| match &classes.value {
        Value::List(names) => names.contains(&class.to_string()),
        _ => !ClassSet::ALWAYS.has(*class),
    };
    let keep_ms = millis(keep);
    let ages = ["archive.after", "archive.keep_local"].map(|path| values.get(path).map_or(0, millis));
    for (class, rule) in rules.classes.iter().filter(|(class, _)| named(class)) {
        if rule.age.is_some_and(|age| age.as_millis() <= ages[0]) {
            let message = format!(
                "`retention.{class}.age` must be longer than archive.after, because it also deletes from cold storage; \
                 archive.keep_local sets the time on this disk"
            );
            return Some(Problem::error(to.origin.clone(), message));
        }
        let is_too_short = rules.keep_longer_than(*class, Duration::from_millis(keep_ms as u64));
        // `archive.keep` waits while a rule is ambiguous.
        if keep_ms > 0 && rules.ambiguous.is_empty() && is_too_short {
            let message = format!("`archive.keep` would delete {class} that `retention` keeps; remove or raise it");
            return Some(Problem::error(keep.origin.clone(), message));
        }
    }
    let early = keep_ms > 0 && ages.into_iter().any(|age| keep_ms <= age);
    let message = "`archive.keep` must be longer than archive.after and archive.keep_local";
    early.then(|| Problem::error(keep.origin.clone(), message))
}

/// Validates the location of the lake, which every member gets to know.
fn check_lake(values: &Values) -> Option<Problem> {
    let to = values.get("lake.to")?;
    let location = effective::text_of(&to.value)?;
    let is_bucket = location.split_once("://").is_some_and(|(scheme, _)| BUCKET_SCHEMES.contains(&scheme));
    let message = if !location.starts_with("file:///") && !is_bucket {
        "`lake.to` must be a URL such as file:///mnt/lake or s3://bucket/prefix"
    } else if values.get("archive.to").is_some_and(|archive| archive.value == to.value) {
        "`lake.to` must differ from archive.to, because those who read the lake must not read cold storage"
    } else {
        return None;
    };
    Some(Problem::error(to.origin.clone(), message))
}

fn millis(found: &Found) -> u128 {
    if let Value::Duration(span) | Value::AmbiguousDuration(_, span) = found.value { span.as_millis() } else { 0 }
}

fn check_interval(values: &Values) -> Option<Problem> {
    let sync = values.get("storage.sync")?;
    let interval = values.get("storage.sync_interval")?;
    let idle = sync.value.to_string() == "always" && interval.origin != Origin::Default;
    let message = "`storage.sync_interval` has no effect while storage.sync is always";
    idle.then(|| Problem::warning(interval.origin.clone(), message))
}
