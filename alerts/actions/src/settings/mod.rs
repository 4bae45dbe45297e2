//! The executor's own file: which actions this host allows, and whose approvals count. Nothing else grants either.

mod read;

use std::collections::BTreeMap;
use std::time::Duration;

use regex::Regex;
use serde::{Deserialize, Serialize};
use vigil_net::Network;

use crate::{Level, PublicKey, Verb};

#[derive(Clone, Debug)]
pub struct Settings {
    pub socket: String,
    /// The group that may use the socket.
    pub socket_group: Option<String>,
    /// The directory of the journal and of quarantined files.
    pub state: String,
    pub approvals: Approvals,
    pub rate_limit: RateLimit,
    pub never_block: Vec<Network>,
    /// The users whose logins protect an address. If it is empty, the host's accounts decide.
    pub administrators: Vec<String>,
    pub(crate) rules: BTreeMap<Verb, Rule>,
    pub targets: Targets,
}

#[derive(Clone, Debug)]
pub struct Approvals {
    pub required: u32,
    pub valid_for: Duration,
    /// Whether the person who has started a workflow may approve its actions.
    pub starter_may_approve: bool,
    /// No two people have a key in common.
    pub approvers: BTreeMap<String, Vec<PublicKey>>,
}

/// How many actions may run without approval in any period of this length.
#[derive(Clone, Copy, Debug)]
pub struct RateLimit {
    pub actions: usize,
    pub per: Duration,
}

/// The settings that every kind of action has.
#[derive(Clone, Copy, Debug, Default)]
pub struct Rule {
    pub level: Level,
    pub duration: Option<Duration>,
    pub max_duration: Option<Duration>,
}

/// What actions may be aimed at.
#[derive(Clone, Debug, Default)]
pub struct Targets {
    pub widest_ipv4: u8,
    pub widest_ipv6: u8,
    pub domain_list: DomainList,
    pub never_domains: Vec<String>,
    pub directories: Vec<String>,
    pub min_uid: u32,
    pub never_users: Vec<String>,
    /// Full unit names.
    pub services: Vec<String>,
    pub never_kill: Vec<String>,
    pub programs: BTreeMap<String, Program>,
    pub keep_ports: Vec<u16>,
}

/// The file that lists blocked domains.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DomainList {
    pub format: DomainFormat,
    pub file: String,
    /// The command that makes the resolver read the file, or nothing.
    pub reload: Vec<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DomainFormat {
    #[default]
    Hosts,
    Dnsmasq,
    Rpz,
}

/// A program that `run` may start.
#[derive(Clone, Debug)]
pub struct Program {
    pub command: Vec<String>,
    /// One pattern for each argument that a request appends.
    pub arguments: Vec<Regex>,
    pub timeout: Duration,
}

impl Settings {
    pub fn rule(&self, verb: Verb) -> Rule {
        self.rules.get(&verb).copied().unwrap_or_default()
    }
}

/// Completes the name of a service, so that it can never name another kind of unit, such as `reboot.target`.
pub fn unit_name(service: &str) -> String {
    format!("{}.service", service.strip_suffix(".service").unwrap_or(service))
}
