//! Reads the executor's file, with its defaults, and reports every error with its position.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::time::Duration;

use regex::Regex;
use vigil_model::tree::{Content, Fault, Node, Options, Place};

use super::{Approvals, DomainFormat, DomainList, Program, RateLimit, Rule, Settings, Targets, unit_name};
use crate::action::{check_path, require};
use crate::executor::MEMORY;
use crate::limits::{APPROVALS_MAX, DURATION_MAX, ENTRIES_MAX, RUN_TIME_MAX};
use crate::protocol::DEFAULT_SOCKET;
use crate::{Action, InvalidAction, Level, PublicKey, Verb};

const MINUTE: Duration = Duration::from_secs(60);
const HOUR: Duration = Duration::from_secs(3_600);
const DAY: Duration = Duration::from_secs(86_400);
/// A node's default ports: two for its peers, and HTTP.
const VIGIL_PORTS: [u16; 3] = [7701, 7702, 8080];

static EMPTY: Node = Node { at: Place { line: 1, column: 1 }, content: Content::Nothing };

impl Settings {
    /// Reads a parsed file. An empty one allows nothing.
    pub fn read(root: Option<&Node>) -> Result<Settings, Vec<Fault>> {
        let mut faults = Vec::new();
        let mut options = Options::of(root.unwrap_or(&EMPTY), "settings", &mut faults);
        let mut settings = Settings {
            socket: options.read("socket", path).unwrap_or_else(|| DEFAULT_SOCKET.to_owned()),
            socket_group: options.text("socket_group").map(|(_, group)| group.to_owned()),
            state: options.read("state", path).unwrap_or_else(|| "/var/lib/vigil-executor".to_owned()),
            approvals: section(&mut options, "approvals", approvals),
            rate_limit: section(&mut options, "rate_limit", rate_limit),
            never_block: list(&mut options, "never_block", str::parse),
            administrators: list(&mut options, "administrators", str::parse),
            rules: BTreeMap::new(),
            targets: Targets::default(),
        };
        section(&mut options, "actions", |actions| {
            for verb in Verb::ALL {
                section(actions, verb.name(), |options| settings.read_action(verb, options));
            }
        });
        options.finish();
        faults.sort_by_key(|fault| fault.at);
        if faults.is_empty() { Ok(settings) } else { Err(faults) }
    }

    fn read_action(&mut self, verb: Verb, options: &mut Options) {
        let rule = rule(verb, options);
        self.rules.insert(verb, rule);
        self.targets.read(verb, options);

        let required = self.approvals.required;
        let listed = self.approvals.approvers.len();
        if rule.level == Level::Approve && listed < required as usize {
            let message = format!("`approvals.required` is {required}, but `approvals.approvers` lists {listed}");
            options.fault(options.at(), message);
        }
        let missing = match verb {
            Verb::Quarantine if self.targets.directories.is_empty() => "directories",
            Verb::Restart if self.targets.services.is_empty() => "services",
            Verb::Run if self.targets.programs.is_empty() => "programs",
            _ => return,
        };
        if rule.level != Level::Off {
            options.fault(options.at(), format_args!("`{missing}` must list what is allowed"));
        }
    }
}

impl Targets {
    fn read(&mut self, verb: Verb, options: &mut Options) {
        let target = |text: &str| Action::parse(verb, text).map(|action| action.target());
        match verb {
            Verb::Block => {
                self.widest_ipv4 = options.number("widest_ipv4", 1, 32).unwrap_or(16) as u8;
                self.widest_ipv6 = options.number("widest_ipv6", 1, 128).unwrap_or(32) as u8;
            }
            Verb::BlockDomain => {
                self.domain_list = domain_list(options);
                self.never_domains = list(options, "never", target);
            }
            Verb::Quarantine => self.directories = list(options, "directories", path),
            Verb::DisableUser => {
                self.min_uid = options.number("min_uid", 1, u32::MAX.into()).unwrap_or(1_000) as u32;
                self.never_users = list(options, "never", target);
            }
            Verb::Restart => {
                self.services = list(options, "services", |text| target(text).map(|name| unit_name(&name)));
            }
            Verb::Kill => self.never_kill = list(options, "never", path),
            Verb::Run => self.programs = section(options, "programs", programs),
            Verb::Isolate => {
                self.keep_ports = list(options, "keep_ports", |text| {
                    text.parse().map_err(|_| InvalidAction::malformed(text, "a port"))
                });
                if self.keep_ports.is_empty() {
                    self.keep_ports = VIGIL_PORTS.to_vec();
                }
            }
        }
    }
}

fn rule(verb: Verb, options: &mut Options) -> Rule {
    let mode_key = options.spelling("mode", "level");
    let level = options.read(mode_key, str::parse).unwrap_or_default();
    if !verb.is_reversible() {
        return Rule { level, ..Rule::default() };
    }
    let duration = span(options, "duration", DURATION_MAX);
    let max_duration = span(options, "max_duration", DURATION_MAX);
    if max_duration.is_some() && duration > max_duration {
        options.fault(options.at(), "`duration` is longer than `max_duration`");
    }
    // Nobody expects malware or a stolen account to come back by itself.
    if matches!(verb, Verb::Quarantine | Verb::DisableUser) {
        return Rule { level, duration: duration.or(max_duration), max_duration };
    }
    let max_duration = max_duration.unwrap_or(duration.unwrap_or_default().max(7 * DAY));
    Rule { level, duration: duration.or(Some(HOUR.min(max_duration))), max_duration: Some(max_duration) }
}

fn rate_limit(options: &mut Options) -> RateLimit {
    RateLimit {
        actions: options.number("actions", 0, ENTRIES_MAX as u64).unwrap_or(10) as usize,
        per: span(options, "per", MEMORY).unwrap_or(MINUTE),
    }
}

fn approvals(options: &mut Options) -> Approvals {
    Approvals {
        required: options.number("required", 1, APPROVALS_MAX as u64).unwrap_or(2) as u32,
        valid_for: span(options, "valid_for", DAY).unwrap_or(15 * MINUTE),
        starter_may_approve: options.flag("starter_may_approve", false),
        approvers: section(options, "approvers", approvers),
    }
}

fn approvers(options: &mut Options) -> BTreeMap<String, Vec<PublicKey>> {
    let mut approvers = BTreeMap::<String, Vec<PublicKey>>::new();
    for person in options.rest() {
        let name = &person.key;
        let keys = keys(options, &person.value);
        let is_shared = |other: &PublicKey| keys.iter().any(|key| key.shares_secret_with(other));
        for (other, other_keys) in &approvers {
            if other.to_lowercase() == name.to_lowercase() || other_keys.iter().any(is_shared) {
                options.fault(person.at, format_args!("`{name}` has the name or a key of `{other}`"));
            }
        }
        approvers.insert(name.clone(), keys);
    }
    approvers
}

fn keys(options: &mut Options, node: &Node) -> Vec<PublicKey> {
    let items = match &node.content {
        Content::List(items) if !items.is_empty() => items.as_slice(),
        _ => std::slice::from_ref(node),
    };
    let mut keys = Vec::new();
    for item in items {
        let text = if let Content::Scalar(text) = &item.content { text.as_str() } else { "" };
        match text.parse() {
            Ok(key) => keys.push(key),
            Err(error) => options.fault(item.at, error),
        }
    }
    keys
}

fn domain_list(options: &mut Options) -> DomainList {
    let format = options.read("format", |text| match text {
        "hosts" => Ok(DomainFormat::Hosts),
        "dnsmasq" => Ok(DomainFormat::Dnsmasq),
        "rpz" => Ok(DomainFormat::Rpz),
        _ => Err(InvalidAction::malformed(text, "hosts, dnsmasq or rpz")),
    });
    let format = format.unwrap_or_default();
    let file = options.read("file", path);
    let reload = command(options, "reload");
    if format != DomainFormat::Hosts && (file.is_none() || reload.is_empty()) {
        options
            .fault(options.at(), "this format needs a `file`, and a `reload` command that makes the resolver read it");
    }
    DomainList { format, file: file.unwrap_or_else(|| "/etc/hosts".to_owned()), reload }
}

fn programs(options: &mut Options) -> BTreeMap<String, Program> {
    let mut programs = BTreeMap::new();
    for entry in options.rest() {
        let mut program = Options::of(&entry.value, format!("program `{}`", entry.key), options.faults());
        if let Err(error) = Action::parse(Verb::Run, &entry.key) {
            program.fault(entry.at, error);
        }
        let command = command(&mut program, "command");
        if command.is_empty() {
            program.fault(entry.at, "`command` is missing");
        }
        let arguments = list(&mut program, "arguments", |pattern| Regex::new(&format!("^(?:{pattern})$")));
        let timeout = span(&mut program, "timeout", RUN_TIME_MAX).unwrap_or(MINUTE);
        program.finish();
        programs.insert(entry.key.clone(), Program { command, arguments, timeout });
    }
    programs
}

fn command(options: &mut Options, key: &'static str) -> Vec<String> {
    let words = options.texts(key);
    if let Some((at, program)) = words.first()
        && let Err(error) = require(program.starts_with('/'), program, "the absolute path of a program")
    {
        options.fault(*at, format_args!("`{key}`: {error}"));
    }
    words.into_iter().map(|(_, word)| word.to_owned()).collect()
}

fn section<T>(parent: &mut Options, key: &'static str, read: impl FnOnce(&mut Options) -> T) -> T {
    let node = parent.node(key).unwrap_or(&EMPTY);
    let mut options = Options::of(node, key, parent.faults());
    let value = read(&mut options);
    options.finish();
    value
}

fn list<T, E: Display>(options: &mut Options, key: &'static str, parse: impl Fn(&str) -> Result<T, E>) -> Vec<T> {
    let mut values = Vec::new();
    for (at, text) in options.texts(key) {
        match parse(text) {
            Ok(value) => values.push(value),
            Err(error) => options.fault(at, format_args!("`{key}`: {error}")),
        }
    }
    values
}

fn span(options: &mut Options, key: &'static str, most: Duration) -> Option<Duration> {
    let span = options.duration(key, most)?;
    if span.as_secs() == 0 {
        options.fault(options.at(), format_args!("`{key}` must be at least 1s"));
    }
    Some(span)
}

fn path(text: &str) -> Result<String, InvalidAction> {
    let path = text.strip_suffix('/').filter(|path| !path.is_empty()).unwrap_or(text);
    check_path(path)?;
    Ok(path.to_owned())
}
