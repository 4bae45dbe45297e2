//! Finds the addresses that this host cannot do without, independently of the node.

use std::fs;

use anyhow::{Context, Result};
use serde_json::Value;
use vigil_actions::protocol::{Protected, Protection};
use vigil_actions::settings::Settings;
use vigil_net::Network;

use super::command::tool;
use super::users;
use crate::files::{if_present, read_or_empty};

/// The first often names only a local cache. The others have the servers behind it.
const RESOLVER_FILES: [&str; 4] = [
    "/etc/resolv.conf",
    "/run/systemd/resolve/resolv.conf",
    "/run/NetworkManager/no-stub-resolv.conf",
    "/run/dnsmasq/resolv.conf",
];

pub(super) fn protected(settings: &Settings) -> Result<Vec<Protected>> {
    let kinds = [
        (Protection::OwnAddress, from_ip(&["ip", "-json", "address"], &["local"])?),
        (Protection::Gateway, from_ip(&["ip", "-json", "route", "show", "table", "all"], &["gateway", "host"])?),
        (Protection::Dns, resolvers()?),
        (Protection::Administrator, administrators(settings)?),
    ];
    let mut protected = Vec::new();
    for (reason, mut networks) in kinds {
        networks.sort_unstable();
        networks.dedup();
        protected.extend(networks.into_iter().map(|network| Protected { network, reason }));
    }
    Ok(protected)
}

/// Collects the addresses under these keys at any depth, which includes routes with several next hops.
fn from_ip(command: &[&str], keys: &[&str]) -> Result<Vec<Network>> {
    let json: Value = serde_json::from_str(&tool(command)?).context("cannot read the output of ip")?;
    let mut pending = vec![&json];
    let mut found = Vec::new();
    while let Some(value) = pending.pop() {
        match value {
            Value::Array(items) => pending.extend(items),
            Value::Object(members) => {
                found.extend(keys.iter().filter_map(|key| address(members.get(*key)?.as_str()?)));
                pending.extend(members.values());
            }
            _ => {}
        }
    }
    Ok(found)
}

fn resolvers() -> Result<Vec<Network>> {
    let mut found = Vec::new();
    for file in RESOLVER_FILES {
        let text = read_or_empty(file)?;
        found.extend(text.lines().filter_map(|line| address(line.trim_start().strip_prefix("nameserver")?)));
    }
    Ok(found)
}

/// Other users' logins protect nothing, or one guessed password would put an intruder out of reach.
fn administrators(settings: &Settings) -> Result<Vec<Network>> {
    let mut found = Vec::new();
    for Login { user, origin } in logins()? {
        if users::is_administrator(&user, settings)? {
            found.push(origin);
        }
    }
    Ok(found)
}

struct Login {
    user: String,
    origin: Network,
}

impl Login {
    /// Reads a line of `who`.
    fn of_terminal(line: &str) -> Option<Login> {
        let (user, rest) = line.split_once(' ')?;
        let (_, origin) = rest.strip_suffix(')')?.split_once('(')?;
        Some(Login { user: user.to_owned(), origin: address(origin)? })
    }

    /// Reads a file of logind.
    fn of_session(text: &str) -> Option<Login> {
        let value = |key: &str| text.lines().find_map(|line| line.strip_prefix(key));
        // Such a session has logged out, and left processes behind.
        if value("STATE=") == Some("closing") {
            return None;
        }
        Some(Login { user: value("USER=").unwrap_or_default().to_owned(), origin: address(value("REMOTE_HOST=")?)? })
    }
}

/// Only completed logins count: someone who guesses passwords has connections to the SSH port too.
fn logins() -> Result<Vec<Login>> {
    let mut found: Vec<Login> = tool(&["who"])?.lines().filter_map(Login::of_terminal).collect();
    for session in if_present(fs::read_dir("/run/systemd/sessions"))?.into_iter().flatten() {
        let path = session?.path();
        if path.is_file() {
            found.extend(Login::of_session(&read_or_empty(path)?));
        }
    }
    Ok(found)
}

/// Ignores what follows the address, such as the interface in `fe80::1%eth0`.
fn address(text: &str) -> Option<Network> {
    let word = text.trim_start().split(['%', '#', ';', ' ', '\t']).next()?;
    word.parse::<std::net::IpAddr>().ok().map(Network::from)
}
