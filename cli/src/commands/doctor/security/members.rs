//! Judges the settings, roles and clocks of the members.

use vigil_backend::{FleetNode, FleetStatus, PeerCause, PeerState, PeerStatus, SecurityStatus, Status};
use vigil_client::Client;

use super::{unanswered, warning_about};
use crate::commands::doctor::{CheckOutcome, Finding};
use crate::commands::{fleet, peers};

/// Something that the checklist asks of every member.
struct Requirement {
    check: &'static str,
    is_met: fn(&SecurityStatus) -> bool,
    met: &'static str,
    unmet: &'static str,
    if_unmet: CheckOutcome,
    fix: &'static str,
}

const OF_EVERY_NODE: [Requirement; 7] = [
    Requirement {
        check: "credentials",
        is_met: |node| node.requires_credentials,
        met: "required",
        unmet: "every local program is an administrator",
        if_unmet: CheckOutcome::Failed,
        fix: "run `vigil user setup NAME`, or `vigil token create NAME --role admin`",
    },
    Requirement {
        check: "https",
        is_met: |node| matches!(Transport::of(node), Transport::Protected | Transport::BehindProxy),
        met: "TLS, a proxy with TLS, or only loopback,",
        unmet: "plain HTTP is offered",
        if_unmet: CheckOutcome::Failed,
        fix: "set `tls_cert` and `tls_key`, or put a proxy with TLS in front; use https in `web.public_url`",
    },
    Requirement {
        check: "host name",
        is_met: |node| !has_path(public_url(node)),
        met: "no path prefix",
        unmet: "a path prefix shares the host name with other applications",
        if_unmet: CheckOutcome::Warning,
        fix: "give Vigil a host name of its own in `web.public_url`",
    },
    Requirement {
        check: "second factor",
        is_met: |node| node.second_factor_required,
        met: "required",
        unmet: "a password alone can sign in",
        if_unmet: CheckOutcome::Warning,
        fix: "set `accounts.second_factor: required`",
    },
    Requirement {
        check: "system user",
        is_met: |node| !node.runs_as_root,
        met: "not root",
        unmet: "the node runs as root",
        if_unmet: CheckOutcome::Warning,
        fix: "run it as a dedicated user, as the packaged service does",
    },
    Requirement {
        check: "encryption",
        is_met: |node| node.encrypted,
        met: "a storage key is set",
        unmet: "events are stored unencrypted",
        if_unmet: CheckOutcome::Warning,
        fix: "set `storage.encryption.key_file`",
    },
    Requirement {
        check: "fleet",
        is_met: |node| !node.accepts_fleet_settings,
        met: "fleet settings are refused",
        unmet: "fleet settings can open ports, drop events and parse them before scrubbing",
        if_unmet: CheckOutcome::Warning,
        fix: "set `fleet.enabled: false` where the cluster's administrators must not change the inputs",
    },
];

/// Things in a member's settings that weaken it, and are reported by name.
struct Risk {
    check: &'static str,
    names: fn(&SecurityStatus) -> &[String],
    fault: &'static str,
    fix: &'static str,
}

const RISKS: [Risk; 3] = [
    Risk {
        check: "plugins",
        names: |node| &node.plugins,
        fault: "these run as the node's user, who can read its key and all events",
        fix: "unless you trust one as you trust Vigil, start its `command` with a sandbox such as `bwrap`",
    },
    Risk {
        check: "scrubbing",
        names: |node| &node.unscrubbed_sources,
        fault: "these sources store secrets unmasked, where readers and their assistants can search them",
        fix: "remove `scrub: off`, or leave these sources out in the filters of tokens and users",
    },
    Risk {
        check: "secret hosts",
        names: |node| &node.secrets_without_path,
        fault: "a document can send these to any path of their hosts",
        fix: "where a provider's customers share a host, add your own path to the secret's `hosts`",
    },
];

impl Risk {
    fn judge(&self, nodes: &[FleetNode]) -> Option<Finding> {
        let mut found = Vec::new();
        for node in nodes {
            let names = node.security.as_ref().map(self.names).unwrap_or_default();
            found.extend(names.iter().map(|name| format!("{name} on {}", node.name)));
        }
        warning_about(self.check, self.fault, &found, self.fix)
    }
}

/// How requests reach a node.
#[derive(PartialEq)]
enum Transport {
    /// By TLS, or from the same machine.
    Protected,
    /// By TLS as far as a proxy, such as an ingress, and by plain HTTP from there.
    BehindProxy,
    Plain,
}

impl Transport {
    fn of(node: &SecurityStatus) -> Transport {
        match public_url(node) {
            url if url.starts_with("http://") => Transport::Plain,
            _ if node.tls || node.loopback => Transport::Protected,
            "" => Transport::Plain,
            _ => Transport::BehindProxy,
        }
    }
}

/// A single node cannot be cut off.
const OF_SEVERAL_NODES: Requirement = Requirement {
    check: "revocation",
    is_met: |node| node.max_offline_s.is_some(),
    met: "`accounts.max_offline` is set",
    unmet: "revoked credentials work for as long as the link is down",
    if_unmet: CheckOutcome::Warning,
    fix: "set `accounts.max_offline` to the longest outage during which people must search there",
};

fn public_url(node: &SecurityStatus) -> &str {
    node.public_url.as_deref().unwrap_or_default()
}

fn has_path(url: &str) -> bool {
    url.split_once("://").is_some_and(|(_, rest)| rest.trim_end_matches('/').contains('/'))
}

impl Requirement {
    /// Returns `None` if no member has told.
    fn judge(&self, nodes: &[FleetNode]) -> Option<Finding> {
        let failing = names(nodes, |node| node.security.as_ref().is_some_and(|security| !(self.is_met)(security)));
        if !failing.is_empty() {
            let detail = format!("{} on {}", self.unmet, failing.join(", "));
            return Some(Finding { outcome: self.if_unmet, ..Finding::warning(self.check, detail, self.fix) });
        }
        let judged = names(nodes, |node| node.security.is_some());
        if judged.is_empty() {
            return None;
        }
        Some(Finding::ok(self.check, format!("{} on {}", self.met, judged.join(", "))))
    }
}

pub(super) fn check(client: &Client, status: Status) -> Vec<Finding> {
    let (nodes, of_cluster) = match client.fetch_json::<FleetStatus>(fleet::PATH, &[]) {
        Ok(FleetStatus { nodes, .. }) => {
            let of_cluster = cluster_findings(&nodes);
            (nodes, of_cluster)
        }
        Err(failure) => {
            let this_node = FleetNode { name: status.name, security: status.security, ..FleetNode::default() };
            (vec![this_node], vec![unanswered("other members", &failure)])
        }
    };
    let mut findings: Vec<Finding> = OF_EVERY_NODE.iter().filter_map(|requirement| requirement.judge(&nodes)).collect();
    let proxied = names(&nodes, |node| node.security.as_ref().map(Transport::of) == Some(Transport::BehindProxy));
    let fix = "let only the proxy and trusted senders reach the port, or set `tls_cert` and `tls_key` too";
    findings.extend(warning_about("proxy", "these take plain HTTP from the network behind it", &proxied, fix));
    findings.extend(RISKS.iter().filter_map(|risk| risk.judge(&nodes)));
    for name in names(&nodes, |node| node.security.is_none()) {
        let fix = "upgrade and connect it, and run this on a full member; an earlier release shows auditors the log \
                   rows in audit events, and lets classes limit no writing";
        findings.push(Finding::unchecked("member", format!("{name} has not told its settings"), fix));
    }
    findings.extend(of_cluster);
    findings.push(peers::fetch(client).map_or_else(|failure| unanswered("clock", &failure), |peers| clocks(&peers)));
    findings
}

fn cluster_findings(nodes: &[FleetNode]) -> Vec<Finding> {
    let has_role = |node: &FleetNode, role: &str| node.roles.iter().any(|it| it == role);
    let full = names(nodes, |node| has_role(node, "full"));
    let mut findings = vec![match full.len() {
        0 | 1 => Finding::warning("audit copy", "only one member holds the audit log", "add one with `vigil invite`"),
        count => Finding::ok("audit copy", format!("{count} full members replicate the audit log")),
    }];
    if nodes.len() > 1 {
        findings.extend(OF_SEVERAL_NODES.judge(nodes));
        let fix = "run `vigil peers role NAME restricted`, and admit such nodes with `vigil invite --restricted`";
        let full_edges = names(nodes, |node| has_role(node, "full") && has_role(node, "edge"));
        findings.extend(warning_about("edge nodes", "these can administer the cluster", &full_edges, fix));
        let question = format!("whether strangers can reach a full member: {}", full.join(", "));
        findings.push(Finding::unchecked("exposure", question, fix));
    }
    findings
}

fn clocks(peers: &[PeerStatus]) -> Finding {
    let fix = "run a time service (chrony, systemd-timesyncd) on every machine";
    let wrong = peers.iter().filter(|peer| peer.causes.contains(&PeerCause::ClockOff));
    let wrong: Vec<String> = wrong.map(|peer| peer.name.clone()).collect();
    let is_connected =
        |peer: &PeerStatus| matches!(peer.state, PeerState::InStep | PeerState::CatchingUp | PeerState::Behind);
    match warning_about("clock", "these differ from this node", &wrong, fix) {
        Some(warning) => warning,
        None if peers.iter().any(is_connected) => Finding::ok("clock", "the connected members agree"),
        None => Finding::unchecked("clock", "no member is connected to compare with", fix),
    }
}

fn names(nodes: &[FleetNode], is_wanted: impl Fn(&FleetNode) -> bool) -> Vec<String> {
    nodes.iter().filter(|node| is_wanted(node)).map(|node| node.name.clone()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plain_http_fails_unless_a_proxy_with_tls_is_in_front() {
        let https = OF_EVERY_NODE.iter().find(|requirement| requirement.check == "https").expect("it is listed");
        let passes = |url: Option<&str>| {
            (https.is_met)(&SecurityStatus { public_url: url.map(Into::into), ..Default::default() })
        };
        assert_eq!([None, Some("http://logs.test"), Some("https://logs.test")].map(passes), [false, false, true]);
    }
}
