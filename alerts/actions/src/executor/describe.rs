//! The sentences of a plan. They contain only facts whose change should void an approval.

use std::time::Duration;

use vigil_model::units::duration_text;

use super::Target;
use crate::settings::{DomainFormat, unit_name};
use crate::{Action, Request, Risk};

pub(super) fn effects(request: &Request, target: &Target) -> Vec<String> {
    let end = match request.seconds {
        Some(seconds) => format!("This is reverted after {}.", duration_text(Duration::from_secs(seconds))),
        None if request.action.verb().is_reversible() => "This lasts until it is reverted.".to_owned(),
        None => "This cannot be reverted.".to_owned(),
    };
    vec![change(&request.action, target), end]
}

fn change(action: &Action, target: &Target) -> String {
    match (action, target) {
        (Action::Block { network }, _) => format!("Drop all packets from and to {network} with nftables."),
        (Action::BlockDomain { domain }, Target::Domain(list)) => {
            let scope = if list.format == DomainFormat::Hosts { "but not" } else { "and" };
            format!("Block {domain}, {scope} its subdomains, in {}.", list.file)
        }
        (Action::Quarantine { path, sha256: Some(hash) }, Target::File(file)) => {
            format!("Move {path} into quarantine ({} bytes, uid {}, SHA-256 {hash}).", file.bytes, file.uid)
        }
        (Action::DisableUser { user }, Target::User { uid, .. }) => format!("Expire the account {user} (uid {uid})."),
        (Action::Restart { service }, _) => format!("Restart {}.", unit_name(service)),
        (Action::Kill { pid, sha256: Some(hash), .. }, Target::Process { program, uid }) => {
            format!("Kill process {pid}, which runs {program:?} (uid {uid}, SHA-256 {hash}).")
        }
        (_, Target::Program { command, timeout_seconds }) => {
            format!("Run {command:?} with the executor's privileges, for at most {timeout_seconds}s.")
        }
        (_, Target::Isolation(open)) => {
            let ports: Vec<String> = open.ports.iter().map(u16::to_string).collect();
            let kept = "loopback, DNS, DHCP, UDP with peers, the administrators, the allowlist";
            format!("Drop all traffic except {kept}, and the local ports {}.", ports.join(", "))
        }
        _ => format!("Apply `{action}`."),
    }
}

pub(super) fn risk(action: &Action) -> (Risk, &'static str) {
    match action {
        Action::Block { network } if network.is_single_address() => {
            (Risk::Low, "Everyone who shares this address loses access to the host.")
        }
        Action::Block { .. } => (Risk::Medium, "Everyone in this network loses access to the host."),
        Action::BlockDomain { .. } => (Risk::Low, "Programs that need this domain fail."),
        Action::Quarantine { .. } => (Risk::Medium, "Programs that need this file fail. Running ones continue."),
        Action::DisableUser { .. } => (Risk::Medium, "The user's logins and cron jobs fail. Open sessions continue."),
        Action::Restart { .. } => (Risk::Medium, "The service drops its connections, and may not start again."),
        Action::Kill { .. } => (Risk::High, "The process loses its unsaved work. Its children continue."),
        Action::Run { .. } => (Risk::High, "Vigil does not know what the program changes."),
        Action::Isolate => {
            (Risk::High, "Other services become unreachable, routing stops, and the node notifies only the allowlist.")
        }
    }
}
