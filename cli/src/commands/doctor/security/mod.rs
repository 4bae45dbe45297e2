//! `vigil doctor --security`: judges a cluster against the hardening checklist of the guide on security.
//!
//! Nothing is left out in silence. What a node cannot see, or the caller may not ask, is reported as unchecked.

mod credentials;
mod members;

use serde::de::DeserializeOwned;
use vigil_backend::TierStatus;
use vigil_client::{Client, Failure, read_list};

use super::Finding;
use crate::commands::status;

/// What lies outside the nodes: the check, the question, and what to do.
const BEYOND_THE_NODES: [(&str, &str, &str); 8] = [
    ("sources", "whether the listeners of sources use TLS", "give each a certificate, or keep it on a trusted network"),
    ("machines", "who can act as root or as a node's user", "allow only administrators: they can recover any account"),
    ("keys", "where storage keys and backups with an identity are kept", "keep them away from the data directory"),
    ("firewall", "who can reach the peer ports, and what the nodes can reach", "open the peer ports only to members"),
    ("token use", "whether programs share a token, or put one in a URL", "give each its own, and send it in a header"),
    (
        "audit watch",
        "whether anybody reads the audit log",
        "watch token.create, user.recover, access.refuse and user.login",
    ),
    ("leavers", "whether those who have left still have access", "`vigil user disable` them, and revoke their tokens"),
    (
        "lost machines",
        "whether a machine was lost",
        "`vigil peers remove` it, and `vigil user reset --second-factors` everybody",
    ),
];

/// Fails only if the node does not give its status.
pub(super) fn check(client: &Client) -> Result<Vec<Finding>, Failure> {
    let status = status::parse(&client.fetch("/v1/status", &[])?)?;
    let mut findings = members::check(client, status);
    findings.extend(credentials::check(client));
    match client.fetch_json::<TierStatus>("/v1/archive", &[]) {
        Ok(archive) if archive.to.is_empty() => {}
        Ok(archive) => findings.push(super::encryption::cold_storage(&archive)),
        Err(failure) => findings.push(unanswered("cold storage", &failure)),
    }
    findings.extend(BEYOND_THE_NODES.map(|(check, question, fix)| Finding::unchecked(check, question, fix)));
    Ok(findings)
}

/// Fetches `/v1/NAME`, whose list has that name too.
fn list<T: DeserializeOwned>(client: &Client, name: &str) -> Result<Vec<T>, Failure> {
    read_list(&client.fetch(&format!("/v1/{name}"), &[])?, name)
}

fn unanswered(check: &'static str, failure: &Failure) -> Finding {
    Finding::unchecked(
        check,
        failure.message.as_str(),
        "run this as an administrator, on a full member of this release",
    )
}

/// Returns a warning that names those with a fault, unless there are none.
fn warning_about(check: &'static str, fault: &str, names: &[String], fix: &str) -> Option<Finding> {
    if names.is_empty() {
        return None;
    }
    Some(Finding::warning(check, format!("{fault}: {}", names.join(", ")), fix))
}
