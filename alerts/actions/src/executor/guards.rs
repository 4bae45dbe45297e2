//! The guard rails: targets that no level and no number of approvals can reach.

use std::sync::LazyLock;

use vigil_net::Network;

use super::Target;
use crate::RefusalKind::{NotAllowed, Protected as IsProtected};
use crate::protocol::{Context, Protected, Protection};
use crate::settings::{Settings, Targets, unit_name};
use crate::{Action, Refusal};

static ALWAYS: LazyLock<[Protected; 7]> = LazyLock::new(|| {
    let networks = [
        ("127.0.0.0/8", Protection::Loopback),
        ("::1", Protection::Loopback),
        ("0.0.0.0", Protection::Special),
        ("::", Protection::Special),
        ("255.255.255.255", Protection::Special),
        ("224.0.0.0/4", Protection::Special),
        ("ff00::/8", Protection::Special),
    ];
    networks.map(|(text, reason)| Protected { network: text.parse().expect("a valid network"), reason })
});

pub(super) fn allowlist(settings: &Settings) -> impl Iterator<Item = Protected> {
    settings.never_block.iter().map(|network| Protected { network: *network, reason: Protection::Allowlist })
}

/// Refuses a protected target. Active actions are checked again, and reverted if they no longer pass.
pub(super) fn check_protection(action: &Action, settings: &Settings, known: &Context) -> Result<(), Refusal> {
    let targets = &settings.targets;
    let reason = match action {
        Action::Block { network } => {
            let mut all = ALWAYS.iter().chain(&known.protected).copied().chain(allowlist(settings));
            all.find(|protected| protected.network.overlaps(*network)).map(|found| overlap(*network, found))
        }
        Action::BlockDomain { domain } if known.peer_names.iter().any(|name| is_within(name, domain)) => {
            Some(format!("{domain} cannot be blocked: a peer of this node has its name there"))
        }
        Action::BlockDomain { domain } => {
            let mut all = targets.never_domains.iter().map(String::as_str).chain(["localhost", "localdomain", "arpa"]);
            let found = all.find(|never| is_within(domain, never) || is_within(never, domain));
            found.map(|never| format!("{domain} cannot be blocked: {never} is on the allowlist"))
        }
        Action::DisableUser { user } if targets.never_users.contains(user) => {
            Some(format!("{user} cannot be disabled: the user is listed under `disable_user.never`"))
        }
        Action::Kill { pid: pid @ 0..=1, .. } => Some(format!("process {pid} cannot be killed: the system needs it")),
        Action::Quarantine { path, .. } if is_below(path, &settings.state) => {
            Some(format!("{path} cannot be quarantined: it belongs to the executor"))
        }
        _ => None,
    };
    reason.map_or(Ok(()), |reason| Err(IsProtected.because(reason)))
}

/// Refuses a target that the settings do not allow, before the host looks at it.
pub(super) fn check_allowed(action: &Action, targets: &Targets) -> Result<(), Refusal> {
    match action {
        Action::Block { network } => {
            let widest = if network.address().is_ipv4() { targets.widest_ipv4 } else { targets.widest_ipv6 };
            if network.prefix() < widest {
                return Err(
                    NotAllowed.because(format!("{network} is wider than /{widest}, the most that this host blocks"))
                );
            }
            Ok(())
        }
        Action::Quarantine { path, .. } if !targets.directories.iter().any(|allowed| is_below(path, allowed)) => {
            Err(NotAllowed.because(format!("{path} is outside this host's `quarantine.directories`")))
        }
        Action::Restart { service } if !targets.services.contains(&unit_name(service)) => {
            Err(NotAllowed.because(format!("{service} is not among this host's `restart.services`")))
        }
        Action::Run { program, arguments } => check_arguments(program, arguments, targets),
        _ => Ok(()),
    }
}

/// Checks what the host has found, and that it is what the request meant.
pub(super) fn check_found(asked: &Action, found: &Action, target: &Target, targets: &Targets) -> Result<(), Refusal> {
    let name = asked.target();
    if !is_same_target(asked, found) {
        let message = format!("the target of `{asked}` has changed: its hash or start time is not the expected one");
        return Err(crate::RefusalKind::Changed.because(message));
    }
    match target {
        Target::User { uid, .. } if *uid < targets.min_uid => {
            Err(IsProtected.because(format!("{name} cannot be disabled: it is a system account (uid {uid})")))
        }
        _ => Ok(()),
    }
}

/// Whether `found` agrees with everything that `asked` specifies.
pub(super) fn is_same_target(asked: &Action, found: &Action) -> bool {
    fn agrees<T: PartialEq>(asked: &Option<T>, found: &Option<T>) -> bool {
        asked.is_none() || asked == found
    }
    match (asked, found) {
        (Action::Quarantine { path, sha256 }, Action::Quarantine { path: found, sha256: hash }) => {
            path == found && agrees(sha256, hash)
        }
        (Action::Kill { pid, start_time, sha256 }, Action::Kill { pid: found, start_time: time, sha256: hash }) => {
            pid == found && agrees(start_time, time) && agrees(sha256, hash)
        }
        _ => asked == found,
    }
}

fn check_arguments(name: &str, arguments: &[String], targets: &Targets) -> Result<(), Refusal> {
    let Some(program) = targets.programs.get(name) else {
        return Err(NotAllowed.because(format!("{name} is not among this host's `run.programs`")));
    };
    let expected = program.arguments.len();
    if arguments.len() != expected {
        return Err(NotAllowed.because(format!("the number of arguments for {name} must be {expected}")));
    }
    match arguments.iter().zip(&program.arguments).find(|(argument, pattern)| !pattern.is_match(argument)) {
        Some((argument, pattern)) => Err(NotAllowed.because(format!("{argument:?} does not match {pattern}"))),
        None => Ok(()),
    }
}

fn overlap(network: Network, Protected { network: protected, reason }: Protected) -> String {
    if protected.prefix() > network.prefix() {
        format!("{network} cannot be blocked: it contains {protected}, which is {reason}")
    } else {
        format!("{network} cannot be blocked: it is {reason}")
    }
}

fn is_within(domain: &str, parent: &str) -> bool {
    domain.strip_suffix(parent).is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
}

fn is_below(path: &str, directory: &str) -> bool {
    path.strip_prefix(directory).is_some_and(|rest| rest.starts_with('/'))
}
