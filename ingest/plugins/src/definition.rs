//! Parses the section `plugins` of a node's own file.

use std::collections::BTreeMap;
use std::fmt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde_json::Value;
use vigil_model::tree::{Content, Entry, Fault, Node, Options};
use vigil_model::units::parse_size;

use crate::limits::{INTERVAL_MAX, INTERVAL_USUAL, MEMORY_USUAL, PLUGINS_MAX, TIMEOUT_MAX, TIMEOUT_USUAL};

/// Plugins by name.
pub type Definitions = BTreeMap<String, Definition>;

/// What a plugin does with events.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Input,
    Transform,
    Output,
}

impl Kind {
    /// Parses a name in the settings or on the command line.
    pub fn parse(name: &str) -> Result<Kind, &'static str> {
        let found = [Kind::Input, Kind::Transform, Kind::Output].into_iter().find(|kind| kind.to_string() == name);
        found.ok_or("expected `input`, `transform` or `output`")
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Kind::Input => "input",
            Kind::Transform => "transform",
            Kind::Output => "output",
        })
    }
}

/// What happens to events that a transform fails on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OnFailure {
    /// They are not stored, since the plugin may be what redacts them.
    Hold,
    /// They are stored untransformed, and marked.
    Store,
}

/// The settings of one plugin. It has no `Debug`, because `env` and `config` may hold secrets.
#[derive(Clone, PartialEq)]
pub struct Definition {
    pub name: String,
    pub kind: Kind,
    /// The program and its arguments.
    pub command: Vec<String>,
    /// Where it runs.
    pub directory: PathBuf,
    pub env: Vec<(String, String)>,
    pub config: Value,
    pub timeout: Duration,
    /// Its limit of resident bytes.
    pub memory: u64,
    /// The pause after an input had no events.
    pub interval: Duration,
    pub on_failure: OnFailure,
    /// Replaces the quarantine file in the data directory.
    pub quarantine: Option<PathBuf>,
}

impl Definition {
    /// Returns a plugin with the default settings.
    pub fn new(name: &str, kind: Kind, command: Vec<String>, directory: &Path) -> Definition {
        Definition {
            name: name.to_owned(),
            kind,
            command,
            directory: directory.to_owned(),
            env: Vec::new(),
            config: Value::Object(Default::default()),
            timeout: TIMEOUT_USUAL,
            memory: MEMORY_USUAL,
            interval: INTERVAL_USUAL,
            on_failure: OnFailure::Hold,
            quarantine: None,
        }
    }
}

/// Parses the section of a file in the absolute `directory`. If that adds to `faults`, do not run the result.
pub fn read_definitions(section: &Node, directory: &Path, faults: &mut Vec<Fault>) -> Definitions {
    let entries = Options::of(section, "plugins", faults).rest();
    if entries.len() > PLUGINS_MAX {
        let message = format!("{} plugins are more than {PLUGINS_MAX}", entries.len());
        faults.push(Fault { at: section.at, message });
    }
    entries.into_iter().filter_map(|entry| Some((entry.key.clone(), read(entry, directory, faults)?))).collect()
}

fn read(entry: &Entry, directory: &Path, faults: &mut Vec<Fault>) -> Option<Definition> {
    let name = &entry.key;
    let mut options = Options::of(&entry.value, format!("plugin `{name}`"), faults);
    // Files in the data directory are named after it.
    let is_plain = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
    if !is_plain || !(1..=64).contains(&name.len()) {
        options.fault(entry.at, "a name has 1 to 64 letters, digits, `-` and `_`");
    }
    let (at, kind) = options.required("kind")?;
    let kind = Kind::parse(kind).inspect_err(|why| options.fault(at, why)).ok()?;
    let command: Vec<String> = options.texts("command").into_iter().map(|(_, word)| word.to_owned()).collect();
    if command.is_empty() {
        options.fault(entry.at, "`command` is missing: the program and its arguments, such as [python3, redact.py]");
    }

    let mut plugin = Definition::new(name, kind, command, directory);
    plugin.env = options.pairs("env").into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
    plugin.config = options.node("config").map_or(plugin.config, json_of);
    plugin.timeout = options.duration("timeout", TIMEOUT_MAX).unwrap_or(plugin.timeout);
    plugin.memory = options.read("memory", parse_size).unwrap_or(plugin.memory);
    if plugin.memory < 1 << 20 {
        options.fault(entry.at, "`memory` must be at least 1MiB");
    }
    match kind {
        Kind::Input => plugin.interval = options.duration("interval", INTERVAL_MAX).unwrap_or(plugin.interval),
        Kind::Transform => {
            plugin.on_failure = options.read("on_failure", on_failure).unwrap_or(plugin.on_failure);
            plugin.quarantine = options.text("quarantine").map(|(_, path)| directory.join(path));
        }
        Kind::Output => {}
    }
    if plugin.timeout.is_zero() || plugin.interval.is_zero() {
        options.fault(entry.at, "`timeout` and `interval` must be longer than 0");
    }
    options.finish();
    Some(plugin)
}

fn on_failure(text: &str) -> Result<OnFailure, &'static str> {
    match text {
        "hold" => Ok(OnFailure::Hold),
        "store" => Ok(OnFailure::Store),
        _ => Err("expected `hold` or `store`"),
    }
}

/// Scalars stay text: a guessed type would turn the password `0123` into a number.
fn json_of(node: &Node) -> Value {
    match &node.content {
        Content::Nothing => Value::Null,
        Content::Scalar(text) => Value::from(text.as_str()),
        Content::List(items) => items.iter().map(json_of).collect(),
        Content::Map(entries) => entries.iter().map(|entry| (entry.key.clone(), json_of(&entry.value))).collect(),
    }
}
