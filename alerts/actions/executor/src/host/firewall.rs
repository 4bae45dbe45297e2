//! Blocks and isolation, in the nftables table `inet vigil`. Other tables are never touched.
//!
//! Both rest on set elements with a timeout, so the kernel ends them even if the executor is dead. Each prefix length
//! has its own set, since one set of intervals could not hold a network and an address inside it with different timeouts.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use serde::Deserialize;
use serde_json::Value;
use vigil_actions::Action;
use vigil_actions::executor::Change;
use vigil_actions::protocol::{Context, Protected, Protection};
use vigil_net::Network;

use super::Step;
use super::command::{TOOL_TIMEOUT, tool, tool_with};

const TABLE: &str = "inet vigil";
/// A transaction must fit the netlink buffer, which cannot be enlarged inside a container.
const ELEMENTS_PER_TRANSACTION: usize = 1_000;
/// These see forwarded packets too, such as those of containers.
const BLOCK_HOOKS: [&str; 2] = ["prerouting", "postrouting"];
const ISOLATION_HOOKS: [&str; 3] = ["input", "output", "forward"];
const ISOLATION_SET: &str = "isolated";
/// Without these, IPv6 finds no neighbours and neither family learns the path's MTU.
const ESSENTIAL_ICMP: [&str; 2] = [
    "icmp type destination-unreachable",
    "icmpv6 type { packet-too-big, mld-listener-query, mld-listener-report, mld2-listener-report, \
     nd-router-solicit, nd-router-advert, nd-neighbor-solicit, nd-neighbor-advert }",
];

pub(super) fn block(step: Step, changes: &[Change]) -> Result<Vec<bool>> {
    let started = Instant::now();
    let mut blocks = Vec::with_capacity(changes.len());
    for change in changes {
        let Action::Block { network } = change.action else { anyhow::bail!("`{}` is not a block", change.action) };
        blocks.push((network, change.remaining_ms));
    }
    if needs_change(step, changes.iter().all(|change| change.has_failed))? {
        for part in blocks.chunks(ELEMENTS_PER_TRANSACTION) {
            commit(&block_script(step, part))?;
        }
    } else if step == Step::Revert {
        return Ok(vec![false; changes.len()]);
    }
    let table = Table::read()?;
    let in_force = blocks.into_iter().map(|(network, remaining_ms)| {
        let is_listed = table.addresses.contains(&(set_name(network), network.address()));
        (is_listed && table.has_rules(&set_name(network), &BLOCK_HOOKS)) || has_run_out(step, started, remaining_ms)
    });
    Ok(in_force.collect())
}

pub(super) fn isolate(step: Step, open: &Context, change: &Change) -> Result<bool> {
    let started = Instant::now();
    if needs_change(step, change.has_failed)? {
        commit(&isolation_script(step, open, change.remaining_ms))?;
    } else if step == Step::Revert {
        return Ok(false);
    }
    let table = Table::read()?;
    let in_force = table.is_isolated && table.has_rules(ISOLATION_SET, &ISOLATION_HOOKS);
    Ok(in_force || has_run_out(step, started, change.remaining_ms))
}

pub(super) fn has_table() -> Result<bool> {
    Ok(tool(&["nft", "list", "tables"])?.lines().any(|line| line.strip_prefix("table ") == Some(TABLE)))
}

fn needs_change(step: Step, has_failed: bool) -> Result<bool> {
    let is_missing = |error: &anyhow::Error| {
        error.downcast_ref::<std::io::Error>().is_some_and(|error| error.kind() == std::io::ErrorKind::NotFound)
    };
    let is_forbidden = |error: &anyhow::Error| error.to_string().contains("Operation not permitted");
    match step {
        Step::Apply => Ok(true),
        Step::Verify => Ok(false),
        Step::Revert => match has_table() {
            // Without nft or the right to use it, the failed action cannot have left anything behind.
            Err(error) if has_failed && (is_missing(&error) || is_forbidden(&error)) => Ok(false),
            other => other,
        },
    }
}

/// On a slow host, a short timeout can pass before the element is read back.
fn has_run_out(step: Step, started: Instant, remaining_ms: u64) -> bool {
    step == Step::Apply && started.elapsed() >= Duration::from_millis(remaining_ms)
}

/// Tries twice, because deleting an element fails if it times out during the transaction.
fn commit(commands: &[String]) -> Result<()> {
    let script = format!("add table {TABLE}\n{}\n", commands.join("\n"));
    let attempt = || tool_with(&["nft", "--file", "-"], &script, TOOL_TIMEOUT);
    attempt().or_else(|_| attempt()).map(drop)
}

fn block_script(step: Step, blocks: &[(Network, u64)]) -> Vec<String> {
    let mut by_mask = BTreeMap::<IpAddr, BTreeMap<Network, u64>>::new();
    for (network, remaining_ms) in blocks {
        by_mask.entry(network.mask()).or_default().insert(*network, *remaining_ms);
    }
    let mut script = Vec::new();
    for (mask, blocks) in by_mask {
        let Some(first) = blocks.keys().next() else { continue };
        let set = set_name(*first);
        let kind = if mask.is_ipv4() { "ipv4_addr" } else { "ipv6_addr" };
        script.push(format!("add set {TABLE} {set} {{ type {kind}; flags timeout; }}"));
        for (hook, side) in BLOCK_HOOKS.into_iter().zip(["saddr", "daddr"]) {
            script.extend(chain(&set, hook, &[format!("{} {side} & {mask} == @{set} drop", family(*first))]));
        }
        // Deleting a missing element is an error, and adding a present one keeps its old timeout.
        let addresses = braces(blocks.keys().map(|network| network.address()));
        script.push(format!("add element {TABLE} {set} {addresses}"));
        script.push(format!("delete element {TABLE} {set} {addresses}"));
        if step == Step::Apply {
            let timed = blocks.iter().map(|(network, left)| format!("{} {}", network.address(), timeout(*left)));
            script.push(format!("add element {TABLE} {set} {}", braces(timed)));
        }
    }
    script
}

fn isolation_script(step: Step, open: &Context, remaining_ms: u64) -> Vec<String> {
    let mut script = vec![
        format!("add set {TABLE} {ISOLATION_SET} {{ type nf_proto; flags timeout; }}"),
        format!("flush set {TABLE} {ISOLATION_SET}"),
    ];
    let accepted = [exceptions(open, &INBOUND), exceptions(open, &OUTBOUND), Vec::new()];
    for (hook, accepted) in ISOLATION_HOOKS.into_iter().zip(accepted) {
        let mut rules = Vec::new();
        if step == Step::Apply {
            rules.extend(accepted.iter().map(|packets| format!("{packets} accept")));
            rules.push(format!("meta nfproto @{ISOLATION_SET} drop"));
        }
        script.extend(chain(ISOLATION_SET, hook, &rules));
    }
    if step == Step::Apply {
        let timeout = timeout(remaining_ms);
        script.push(format!("add element {TABLE} {ISOLATION_SET} {{ ipv4 {timeout}, ipv6 {timeout} }}"));
    }
    script
}

/// What nftables calls the parts of a packet that goes in one direction.
struct Direction {
    interface: &'static str,
    remote: &'static str,
    remote_port: &'static str,
    local_port: &'static str,
    /// Excludes the start of an outgoing TCP connection, for which any program could bind a port that is kept open.
    as_server: &'static str,
}

const INBOUND: Direction =
    Direction { interface: "iif", remote: "saddr", remote_port: "sport", local_port: "dport", as_server: "" };
const OUTBOUND: Direction = Direction {
    interface: "oif",
    remote: "daddr",
    remote_port: "dport",
    local_port: "sport",
    as_server: "tcp flags & (syn | ack) != syn",
};

/// There is no exception for established connections, which may be an intruder's.
fn exceptions(
    open: &Context,
    Direction { interface, remote, remote_port, local_port, as_server }: &Direction,
) -> Vec<String> {
    let mut matches =
        vec![format!("{interface} lo"), format!("udp {local_port} {{ 68, 546 }} udp {remote_port} {{ 67, 547 }}")];
    matches.extend(ESSENTIAL_ICMP.map(str::to_owned));
    let ports = braces(open.ports.iter());
    matches.push(format!("udp {local_port} {ports}"));
    matches.push(format!("tcp {local_port} {ports} {as_server}"));
    for Protected { network, reason } in &open.protected {
        let other = format!("{} {remote} {network}", family(*network));
        match reason {
            Protection::Administrator | Protection::Allowlist => matches.push(other),
            Protection::Peer => matches.push(format!("{other} udp {remote_port} != 0")),
            Protection::Dns => {
                matches.extend(["tcp", "udp"].map(|protocol| format!("{other} {protocol} {remote_port} 53")))
            }
            Protection::Loopback | Protection::Special | Protection::OwnAddress | Protection::Gateway => {}
        }
    }
    matches
}

/// The commands that give a chain exactly these rules, whether or not it exists.
fn chain(set: &str, hook: &str, rules: &[String]) -> Vec<String> {
    let name = format!("{TABLE} {set}_{hook}");
    let mut commands =
        vec![format!("add chain {name} {{ type filter hook {hook} priority raw; }}"), format!("flush chain {name}")];
    commands.extend(rules.iter().map(|rule| format!("add rule {name} {rule}")));
    commands
}

fn family(network: Network) -> &'static str {
    if network.address().is_ipv4() { "ip" } else { "ip6" }
}

fn set_name(network: Network) -> String {
    format!("blocked_{}_{}", family(network), network.prefix())
}

fn timeout(remaining_ms: u64) -> String {
    let seconds = remaining_ms.div_ceil(1_000).max(1);
    format!("timeout {}d{}s", seconds / 86_400, seconds % 86_400)
}

fn braces(items: impl Iterator<Item = impl ToString>) -> String {
    format!("{{ {} }}", items.map(|item| item.to_string()).collect::<Vec<_>>().join(",\n"))
}

/// What the kernel has in the table.
#[derive(Default)]
struct Table {
    /// The elements, each with the name of its set.
    addresses: BTreeSet<(String, IpAddr)>,
    is_isolated: bool,
    dropping_chains: BTreeSet<String>,
}

#[derive(Deserialize)]
struct Listing {
    nftables: Vec<Value>,
}

impl Table {
    fn read() -> Result<Table> {
        let mut table = Table::default();
        let json = match tool(&["nft", "--json", "list", "table", TABLE]) {
            Err(_) if !has_table()? => return Ok(table),
            other => other?,
        };
        let listing: Listing = serde_json::from_str(&json).context("cannot read the output of nft")?;
        for object in &listing.nftables {
            let rule = &object["rule"];
            if items(&rule["expr"]).any(|expression| expression.get("drop").is_some()) {
                table.dropping_chains.extend(rule["chain"].as_str().map(str::to_owned));
            }
            let Some(set) = object["set"]["name"].as_str() else { continue };
            for element in items(&object["set"]["elem"]) {
                table.is_isolated |= set == ISOLATION_SET;
                let address = element["elem"]["val"].as_str().and_then(|text| text.parse().ok());
                table.addresses.extend(address.map(|address| (set.to_owned(), address)));
            }
        }
        Ok(table)
    }

    fn has_rules(&self, set: &str, hooks: &[&str]) -> bool {
        hooks.iter().all(|hook| self.dropping_chains.contains(&format!("{set}_{hook}")))
    }
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}
