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

const OF_EVERY_NODE: [Requirement; 6] = [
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
        is_met: |node| (node.tls || node.loopback) && !public_url(node).starts_with("http://"),
        met: "TLS, or only loopback,",
        unmet: "plain HTTP is offered",
        if_unmet: CheckOutcome::Failed,
        fix: "set `tls_cert` and `tls_key`, or listen on loopback behind a proxy; use https in `web.public_url`",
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
];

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
    for name in names(&nodes, |node| node.security.is_none()) {
        let fix = "upgrade and connect it, and run this on a full member";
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
