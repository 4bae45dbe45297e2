//! The eight actions, and the form that their targets must have.

use std::fmt;
use std::str::FromStr;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_net::Network;

use crate::limits::{NAME_BYTES_MAX, TEXT_BYTES_MAX};

/// A kind of action. The order is from the least intrusive to the most.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(rename = "ActionVerb")]
pub enum Verb {
    Block,
    BlockDomain,
    Quarantine,
    DisableUser,
    Restart,
    Kill,
    Run,
    Isolate,
}

/// A change to a host.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "verb", rename_all = "snake_case")]
#[schemars(rename = "HostAction")]
pub enum Action {
    /// Drops the packets from and to an address or network.
    Block {
        #[schemars(with = "String")]
        network: Network,
    },
    /// Stops a domain from resolving.
    BlockDomain { domain: String },
    /// Moves a file to where only root can read it. The plan fills in a missing hash.
    Quarantine { path: String, sha256: Option<String> },
    /// Expires a local account.
    DisableUser { user: String },
    /// Restarts a systemd service.
    Restart { service: String },
    /// Kills a process. The plan fills in a missing start time (in clock ticks since boot) or hash of its program.
    Kill { pid: u32, start_time: Option<u64>, sha256: Option<String> },
    /// Runs a program that the executor's file names.
    Run { program: String, arguments: Vec<String> },
    /// Drops all traffic except Vigil's and the administrators'.
    Isolate,
}

/// Why a text is not an action, or not a part of one.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidAction {
    #[error("{text:?} is not {expected}")]
    Malformed { text: String, expected: &'static str },
    #[error("the {what} is longer than {most} bytes")]
    TooLong { what: &'static str, most: usize },
    #[error("the {0} contains a control character")]
    ControlCharacter(&'static str),
}

impl InvalidAction {
    pub(crate) fn malformed(text: &str, expected: &'static str) -> InvalidAction {
        InvalidAction::Malformed { text: text.chars().take(NAME_BYTES_MAX).collect(), expected }
    }
}

impl Verb {
    pub const ALL: [Verb; 8] = [
        Verb::Block,
        Verb::BlockDomain,
        Verb::Quarantine,
        Verb::DisableUser,
        Verb::Restart,
        Verb::Kill,
        Verb::Run,
        Verb::Isolate,
    ];

    pub fn name(self) -> &'static str {
        match self {
            Verb::Block => "block",
            Verb::BlockDomain => "block_domain",
            Verb::Quarantine => "quarantine",
            Verb::DisableUser => "disable_user",
            Verb::Restart => "restart",
            Verb::Kill => "kill",
            Verb::Run => "run",
            Verb::Isolate => "isolate",
        }
    }

    /// Whether the effect is in the kernel, which ends it on time by itself and loses it at a reboot.
    pub fn uses_firewall(self) -> bool {
        matches!(self, Verb::Block | Verb::Isolate)
    }

    pub fn is_reversible(self) -> bool {
        !matches!(self, Verb::Restart | Verb::Kill | Verb::Run)
    }

    /// Whether it keeps an attacker out for a while, and is repeated if the attack goes on.
    pub fn is_block(self) -> bool {
        matches!(self, Verb::Block | Verb::BlockDomain)
    }
}

impl FromStr for Verb {
    type Err = InvalidAction;

    /// Also accepts `-` for `_`, as on a command line.
    fn from_str(text: &str) -> Result<Verb, InvalidAction> {
        let name = text.replace('-', "_");
        let expected = "an action: block, block_domain, quarantine, disable_user, restart, kill, run or isolate";
        Verb::ALL.into_iter().find(|verb| verb.name() == name).ok_or_else(|| InvalidAction::malformed(text, expected))
    }
}

impl fmt::Display for Verb {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(self.name())
    }
}

impl Action {
    /// Builds an action from a target as people write it. A process is `PID[:START_TIME[:SHA256]]`, a program has no
    /// arguments yet, and `isolate` takes the empty text.
    pub fn parse(verb: Verb, target: &str) -> Result<Action, InvalidAction> {
        let action = match verb {
            Verb::Block => {
                let expected = "an address or network, such as 192.0.2.7 or 2001:db8::/64";
                Action::Block { network: target.parse().map_err(|_| InvalidAction::malformed(target, expected))? }
            }
            Verb::BlockDomain => Action::BlockDomain { domain: target.trim_end_matches('.').to_ascii_lowercase() },
            Verb::Quarantine => Action::Quarantine { path: target.to_owned(), sha256: None },
            Verb::DisableUser => Action::DisableUser { user: target.to_owned() },
            Verb::Restart => Action::Restart { service: target.to_owned() },
            Verb::Kill => parse_process(target)
                .ok_or_else(|| InvalidAction::malformed(target, "a process: PID[:START_TIME[:SHA256]]"))?,
            Verb::Run => Action::Run { program: target.to_owned(), arguments: Vec::new() },
            Verb::Isolate if target.is_empty() => Action::Isolate,
            Verb::Isolate => return Err(InvalidAction::malformed(target, "expected: `isolate` takes no target")),
        };
        action.validate()?;
        Ok(action)
    }

    pub fn verb(&self) -> Verb {
        match self {
            Action::Block { .. } => Verb::Block,
            Action::BlockDomain { .. } => Verb::BlockDomain,
            Action::Quarantine { .. } => Verb::Quarantine,
            Action::DisableUser { .. } => Verb::DisableUser,
            Action::Restart { .. } => Verb::Restart,
            Action::Kill { .. } => Verb::Kill,
            Action::Run { .. } => Verb::Run,
            Action::Isolate => Verb::Isolate,
        }
    }

    /// What the action is aimed at. It is empty for `isolate`.
    pub fn target(&self) -> String {
        match self {
            Action::Block { network } => network.to_string(),
            Action::BlockDomain { domain } => domain.clone(),
            Action::Quarantine { path, .. } => path.clone(),
            Action::DisableUser { user } => user.clone(),
            Action::Restart { service } => service.clone(),
            Action::Kill { pid, .. } => pid.to_string(),
            Action::Run { program, .. } => program.clone(),
            Action::Isolate => String::new(),
        }
    }

    /// Checks the form of the target, which often comes from a log line and ends up in a file or a command.
    pub fn validate(&self) -> Result<(), InvalidAction> {
        match self {
            Action::Block { .. } | Action::Isolate => Ok(()),
            Action::BlockDomain { domain } => {
                require(is_domain(domain), domain, "a domain in lower-case ASCII, such as bad.example")
            }
            Action::Quarantine { path, sha256 } => {
                check_path(path)?;
                check_hash(sha256.as_deref())
            }
            Action::DisableUser { user } => require(is_name(user), user, "the name of a user"),
            Action::Restart { service } => require(is_name(service), service, "the name of a service"),
            Action::Kill { sha256, .. } => check_hash(sha256.as_deref()),
            Action::Run { program, arguments } => {
                require(is_name(program), program, "the name of a program in the executor's file")?;
                check_text("list of arguments", &arguments.join(" "), TEXT_BYTES_MAX)
            }
        }
    }
}

impl fmt::Display for Action {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Action::Isolate => self.verb().fmt(out),
            Action::Run { program, arguments } if !arguments.is_empty() => write!(out, "run {program} {arguments:?}"),
            _ => write!(out, "{} {}", self.verb(), self.target()),
        }
    }
}

fn parse_process(text: &str) -> Option<Action> {
    let mut parts = text.splitn(3, ':');
    let pid = parts.next()?.parse().ok()?;
    let start_time = parts.next().map(str::parse).transpose().ok()?;
    Some(Action::Kill { pid, start_time, sha256: parts.next().map(str::to_ascii_lowercase) })
}

pub(crate) fn require(holds: bool, text: &str, expected: &'static str) -> Result<(), InvalidAction> {
    if holds { Ok(()) } else { Err(InvalidAction::malformed(text, expected)) }
}

/// Refuses text that could make a plan look like another one to the person who approves it.
pub(crate) fn check_text(what: &'static str, text: &str, most: usize) -> Result<(), InvalidAction> {
    if text.len() > most {
        return Err(InvalidAction::TooLong { what, most });
    }
    let changes_direction = |c| matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    if text.chars().any(|c| c.is_control() || changes_direction(c)) {
        return Err(InvalidAction::ControlCharacter(what));
    }
    Ok(())
}

pub(crate) fn check_path(path: &str) -> Result<(), InvalidAction> {
    check_text("path", path, TEXT_BYTES_MAX)?;
    let is_plain = |relative: &str| relative.split('/').all(|part| !matches!(part, "" | "." | ".."));
    require(path.strip_prefix('/').is_some_and(is_plain), path, "an absolute path without `.`, `..` or `//`")
}

fn check_hash(hash: Option<&str>) -> Result<(), InvalidAction> {
    let Some(hash) = hash else { return Ok(()) };
    let is_hex = hash.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'));
    require(is_hex && hash.len() == 64, hash, "a SHA-256 hash of 64 lower-case hexadecimal digits")
}

fn is_name(text: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"_-.@$".contains(&byte);
    (1..=NAME_BYTES_MAX).contains(&text.len()) && !text.starts_with('-') && text.bytes().all(is_allowed)
}

fn is_domain(text: &str) -> bool {
    let is_allowed = |byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'_');
    let is_label = |label: &str| (1..=63).contains(&label.len()) && label.bytes().all(is_allowed);
    let Some((_, last)) = text.rsplit_once('.') else { return false };
    // In a response policy zone, a name that ends in `rpz-ip` or the like matches addresses instead.
    let is_top_level = last.starts_with(|c: char| c.is_ascii_lowercase()) && !last.starts_with("rpz-");
    text.len() <= 253 && is_top_level && text.split('.').all(is_label)
}
