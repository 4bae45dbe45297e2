//! Validates settings from YAML, flags and environment variables, collecting all problems.

use std::collections::BTreeMap;

use vigil_model::tree::{Content, Entry, Node};

use super::definitions::{RENAMED, SETTINGS, Setting, find, flag, variable};
use super::kind::Value;
use super::problem::{Origin, Place, Problem, suggestion, with_hint};
use super::sections::{self, Section, Sections};
use super::substitute::substitute;
use super::value_error::ValueError;

/// A value and where it came from.
#[derive(Clone, Debug, PartialEq)]
pub struct Found {
    /// The value.
    pub value: Value,
    /// Where it came from.
    pub origin: Origin,
}

/// Values by setting path.
pub type Values = BTreeMap<&'static str, Found>;

/// Looks up an environment variable.
pub(crate) type Variables<'a> = &'a dyn Fn(&str) -> Option<String>;

/// The settings and problems of one file.
#[derive(Debug, Default)]
pub(crate) struct Checked {
    /// Values by setting path.
    pub(crate) values: Values,
    /// Sections that are parsed elsewhere.
    pub(crate) sections: Sections,
    pub(crate) problems: Vec<Problem>,
}

/// Validates the YAML tree of one file.
pub(crate) fn check(file: &str, root: Option<Node>, variables: Variables<'_>) -> Checked {
    let mut checker = Checker { file, variables, origins: BTreeMap::new(), found: Checked::default() };
    match root {
        None | Some(Node { content: Content::Nothing, .. }) => {}
        Some(Node { content: Content::Map(entries), .. }) => checker.section("", &entries),
        Some(node) => checker.error(node.at, "expected settings such as `name: site-a`"),
    }
    checker.found.problems.extend(check_renamed(|path| checker.origins.get(path).cloned()));
    checker.found
}

struct Checker<'a> {
    file: &'a str,
    variables: Variables<'a>,
    /// Where each key is, by its path as written.
    origins: BTreeMap<String, Origin>,
    found: Checked,
}

impl Checker<'_> {
    fn section(&mut self, prefix: &str, entries: &[Entry]) {
        for entry in entries {
            let path = format!("{prefix}{}", entry.key);
            if let Some(name) = sections::NAMES.into_iter().find(|name| *name == path) {
                self.store_section(name, entry);
                continue;
            }
            self.origins.insert(path.clone(), Origin::File(self.file.to_owned(), entry.at));
            match find(&path) {
                Some(setting) if !entry.key.contains('.') => self.leaf(setting, entry),
                Some(_) => self.error(entry.at, format!("write `{path}` as nested keys, one below the other")),
                None if is_section(&path) => self.subsection(&path, entry),
                None => self.unknown(prefix, entry),
            }
        }
    }

    /// Stores a section that is parsed elsewhere.
    fn store_section(&mut self, name: &'static str, entry: &Entry) {
        let (section, faults) = Section::new(self.file, &entry.value, self.variables);
        faults.into_iter().for_each(|(at, fault)| self.error(at, format!("`{name}`: {fault}")));
        self.found.sections.insert(name, section);
    }

    fn subsection(&mut self, path: &str, entry: &Entry) {
        match &entry.value.content {
            Content::Map(entries) => self.section(&format!("{path}."), entries),
            Content::Nothing => {}
            _ => self.error(entry.value.at, format!("`{path}` is a section: expected {} beneath it", inside(path))),
        }
    }

    fn leaf(&mut self, setting: &'static Setting, entry: &Entry) {
        let expected = setting.kind.expected();
        match &entry.value.content {
            Content::Scalar(text) => self.scalar(setting, entry.value.at, text),
            Content::Nothing if matches!(setting.kind.read("none"), Ok(Value::None)) => {
                self.enter(setting, entry.at, Value::None);
            }
            Content::Nothing => self.error(entry.at, format!("`{}` has no value: expected {expected}", setting.path)),
            Content::Map(_) => {
                self.error(entry.value.at, format!("`{}` is not a section: expected {expected}", setting.path))
            }
            Content::List(items) if setting.kind.is_list() => self.list(setting, entry.value.at, items),
            Content::List(_) => {
                self.error(entry.value.at, format!("`{}` is not a list: expected {expected}", setting.path))
            }
        }
    }

    fn scalar(&mut self, setting: &'static Setting, at: Place, text: &str) {
        match substitute(text, self.variables) {
            Err(faults) => faults.into_iter().for_each(|fault| self.error(at, format!("`{}`: {fault}", setting.path))),
            Ok(text) => match setting.kind.read(&text) {
                Ok(value) => self.enter(setting, at, value),
                Err(fault) => self.error(at, format!("`{}`: {fault}", setting.path)),
            },
        }
    }

    /// Parses each item separately, so that an error is reported at the item's position.
    fn list(&mut self, setting: &'static Setting, at: Place, items: &[Node]) {
        let mut texts = Vec::with_capacity(items.len());
        for item in items {
            match self.item(setting, item) {
                Ok(text) => texts.push(text),
                Err(fault) => return self.error(item.at, format!("`{}`: {fault}", setting.path)),
            }
        }
        match setting.kind.read(&texts.join(",")) {
            Ok(value) => self.enter(setting, at, value),
            Err(fault) => self.error(at, format!("`{}`: {fault}", setting.path)),
        }
    }

    fn item(&self, setting: &'static Setting, item: &Node) -> Result<String, ValueError> {
        let Content::Scalar(text) = &item.content else { return Err(ValueError::NotText) };
        let text = substitute(text, self.variables).map_err(ValueError::Substitution)?;
        setting.kind.read(&text).map(|_| text)
    }

    fn enter(&mut self, setting: &'static Setting, at: Place, value: Value) {
        let origin = Origin::File(self.file.to_owned(), at);
        self.found.values.insert(setting.path, Found { value, origin });
    }

    fn unknown(&mut self, prefix: &str, entry: &Entry) {
        let key = &entry.key;
        let message = format!("unknown setting `{prefix}{key}`");
        let known = keys_of(prefix);
        let hinted = with_hint(message.clone(), key, &known);
        let elsewhere = SETTINGS.iter().find(|setting| setting.path.rsplit('.').next() == Some(key.as_str()));
        match elsewhere {
            Some(setting) if hinted == message => self.error(entry.at, format!("{message}; it is `{}`", setting.path)),
            None if hinted == message => self.error(entry.at, format!("{message}; there are: {}", known.join(", "))),
            _ => self.error(entry.at, hinted),
        }
    }

    fn error(&mut self, at: Place, message: impl Into<String>) {
        self.found.problems.push(Problem::error(Origin::File(self.file.to_owned(), at), message));
    }
}

/// Parses the settings given as flags.
pub(crate) fn check_flags(flags: &[(&'static str, String)]) -> (Values, Vec<Problem>) {
    let given = flags.iter().filter_map(|(path, text)| Some((*path, Origin::Flag(flag(path)?), text.as_str())));
    read_all(given.collect())
}

/// Parses the settings given as environment variables, and warns about likely misspellings.
pub(crate) fn check_variables(all: &BTreeMap<String, String>) -> (Values, Vec<Problem>) {
    let paths = SETTINGS.iter().map(|setting| setting.path).chain(RENAMED.iter().map(|(former, _)| *former));
    let given = paths.filter_map(|path| {
        let fallback = || if path == "http" { all.get_key_value(HTTP_FALLBACK) } else { None };
        let (name, text) = all.get_key_value(&variable(path)).or_else(fallback)?;
        Some((path, Origin::Variable(name.clone()), text.as_str()))
    });
    let (values, mut problems) = read_all(given.collect());
    problems.extend(all.keys().filter_map(|name| misnamed(name)));
    (values, problems)
}

/// Sets `http` unless `VIGIL_HTTP` does. Client commands read it too.
const HTTP_FALLBACK: &str = "VIGIL_ADDR";

/// Variables that are not settings: of client commands, secrets, and for contributors.
const OTHER_VARIABLES: [&str; 12] = [
    "VIGIL_URL",
    "VIGIL_CONFIG",
    "VIGIL_TOKEN_FILE",
    "VIGIL_ARGUMENTS",
    "VIGIL_ENV_FILE_APPLIED",
    "VIGIL_CA_FILE",
    "VIGIL_FINGERPRINT",
    "VIGIL_ENCRYPTION_KEY",
    "VIGIL_ENCRYPTION_OLD_KEY",
    super::JOIN_TICKET_VARIABLE,
    "VIGIL_UI_DIR",
    "VIGIL_LOG_FORMAT",
];

/// Other software also sets VIGIL_ variables (a container platform names services that way), so this only warns, and
/// only if the name resembles one of ours.
fn misnamed(name: &str) -> Option<Problem> {
    let suffix = |name: &str| name.strip_prefix("VIGIL_").map(str::to_ascii_lowercase);
    let given = suffix(name)?;
    let others = OTHER_VARIABLES.into_iter().chain([HTTP_FALLBACK]).map(str::to_owned);
    let known: Vec<String> = SETTINGS.iter().map(|setting| variable(setting.path)).chain(others).collect();
    if known.iter().any(|known| known == name) || RENAMED.iter().any(|(former, _)| variable(former) == name) {
        return None;
    }
    let suffixes: Vec<String> = known.iter().filter_map(|name| suffix(name)).collect();
    let similar = suggestion(&given, &suffixes.iter().map(String::as_str).collect::<Vec<_>>());
    if similar.is_none() && !name.contains("__") {
        return None;
    }
    let hint = similar.map(|name| format!("; did you mean VIGIL_{}?", name.to_ascii_uppercase())).unwrap_or_default();
    Some(Problem::warning(Origin::Variable(name.to_owned()), format!("no setting has this variable{hint}")))
}

/// Parses values, each given with its path and origin.
fn read_all(given: Vec<(&str, Origin, &str)>) -> (Values, Vec<Problem>) {
    let origin_of = |path: &str| given.iter().find(|(of, ..)| *of == path).map(|(_, origin, _)| origin.clone());
    let mut values = Values::new();
    let mut problems = check_renamed(origin_of);
    for (path, origin, text) in given {
        let Some(setting) = find(path) else { continue };
        match setting.kind.read(text) {
            Ok(value) => drop(values.insert(setting.path, Found { value, origin })),
            Err(fault) => problems.push(Problem::error(origin, fault.to_string())),
        }
    }
    (values, problems)
}

/// Reports each setting that one layer (a file, the environment or the flags) sets by its former and its current name.
fn check_renamed(origin_of: impl Fn(&str) -> Option<Origin>) -> Vec<Problem> {
    let conflict = |&(former, current): &(&str, &str)| {
        let origin = origin_of(former)?;
        let other = origin_of(current)?;
        let message = format!("`{former}` was renamed to `{current}`, which is also set ({other}); remove one of them");
        Some(Problem::error(origin, message))
    };
    RENAMED.iter().filter_map(conflict).collect()
}

fn is_section(path: &str) -> bool {
    SETTINGS.iter().any(|setting| setting.path.strip_prefix(path).is_some_and(|rest| rest.starts_with('.')))
}

/// Returns the keys directly under `prefix`, which is empty or ends in a dot.
fn keys_of(prefix: &str) -> Vec<&'static str> {
    let mut keys: Vec<&str> = SETTINGS.iter().filter_map(|setting| setting.path.strip_prefix(prefix)).collect();
    keys.iter_mut().for_each(|key| *key = key.split('.').next().unwrap_or(key));
    keys.dedup();
    if prefix.is_empty() {
        keys.extend(sections::NAMES);
    }
    keys
}

fn inside(path: &str) -> String {
    keys_of(&format!("{path}.")).join(", ")
}
