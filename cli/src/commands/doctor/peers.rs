//! Checks the cluster and the peers as the node reports them.

use vigil_backend::{ClusterStatus, IncidentState, IncidentStatus, PeerCause, PeerState, PeerStatus};
use vigil_client::{Client, read_list};

use super::Finding;
use super::remote::NO_SPACE_FIX;
use crate::commands::peers::fetch;

/// Checks the cluster as a whole, then adds a finding for each peer that needs attention.
pub(super) fn check(client: &Client) -> Vec<Finding> {
    let cluster = client.fetch_json("/v1/cluster", &[]);
    match (cluster, fetch(client)) {
        (Ok(cluster), Ok(peers)) => {
            let mut found = findings(&cluster, &peers);
            let mut reported = incidents(client);
            // A node whose own clock is ahead only learns of it from its peers.
            reported.retain(|finding| finding.check != "clock" || found.iter().all(|known| known.check != "clock"));
            found.retain(|finding| reported.is_empty() || finding.fix.is_some());
            found.extend(reported);
            found
        }
        (Err(failure), _) | (_, Err(failure)) => vec![Finding::skipped("peers", failure.message)],
    }
}

/// Returns problems that the peer list does not show. Empty if the token may not read incidents.
fn incidents(client: &Client) -> Vec<Finding> {
    let rules = [("label", r#"rule=~"vigil.member.(full|copied|behind|clock_off)""#.to_owned())];
    let listed = client.fetch("/v1/incidents", &rules).and_then(|bytes| read_list(&bytes, "incidents"));
    let open = listed
        .unwrap_or_default()
        .into_iter()
        .filter(|incident: &IncidentStatus| incident.state != IncidentState::Resolved);
    let finding = |incident: IncidentStatus| match incident.rule.as_str() {
        "vigil.member.clock_off" => Finding::warning("clock", incident.title, incident.description),
        "vigil.member.full" => Finding::warning("peers", incident.title, NO_SPACE_FIX),
        _ => Finding::warning("peers", incident.title, incident.description),
    };
    open.map(finding).collect()
}

fn findings(cluster: &ClusterStatus, peers: &[PeerStatus]) -> Vec<Finding> {
    if let Some(removed) = removed(peers) {
        return vec![removed];
    }
    let mut found: Vec<Finding> = [fence(cluster), forks(cluster)].into_iter().flatten().collect();
    found.extend(peers.iter().filter_map(of_peer));
    if found.is_empty() {
        found.push(Finding::ok("peers", in_step(cluster)));
    }
    found
}

/// Detects that this node was removed. That is then its only problem, and no peer is at fault.
fn removed(peers: &[PeerStatus]) -> Option<Finding> {
    let itself = peers.first().is_some_and(|peer| peer.state == PeerState::Removed);
    let reported_by_peer = peers.iter().any(|peer| peer.causes.contains(&PeerCause::ReportsRemoval));
    let fix = "its key cannot rejoin: start it with an empty data directory, then `vigil invite` on a member and `vigil \
               join` here; `vigil export --format native` saves what only this node has";
    (itself || reported_by_peer).then(|| Finding::failed("membership", "this node was removed from its cluster", fix))
}

fn in_step(cluster: &ClusterStatus) -> String {
    match cluster.members.saturating_sub(1) {
        0 => "alone in its cluster".into(),
        others => format!("{} of {others} connected, nothing wrong", cluster.connected),
    }
}

fn fence(cluster: &ClusterStatus) -> Option<Finding> {
    let fix = "if this is the copy, stop it and let it join with an empty data directory; else stop the other process, then \
               restart this one";
    (!cluster.fenced.is_empty()).then(|| Finding::failed("writing", cluster.fenced.clone(), fix))
}

fn forks(cluster: &ClusterStatus) -> Option<Finding> {
    let names: Vec<&str> = cluster.forks.iter().map(|fork| fork.author.as_str()).collect();
    let fix = "find out who has that node's key: `vigil cluster` names both blocks; `vigil peers remove --stolen` removes the node";
    (!names.is_empty()).then(|| Finding::failed("forks", format!("{} signed two histories", names.join(", ")), fix))
}

fn of_peer(peer: &PeerStatus) -> Option<Finding> {
    let because = if peer.reason.is_empty() { String::new() } else { format!(": {}", peer.reason) };
    let detail = format!("{} is {}{because}", peer.name, peer.state);
    let explain = format!("vigil peers lag {} --explain", peer.name);
    let has = |cause| peer.causes.contains(&cause);
    match peer.state {
        _ if has(PeerCause::ClockOff) => {
            Some(Finding::warning("clock", detail, "run a time service (chrony, systemd-timesyncd) on every machine"))
        }
        PeerState::Offline if has(PeerCause::WrongKey) => {
            let fix = format!(
                "if it has lost its data directory, restore its backup with `vigil restore --key`; or give it up with \
                 `vigil peers remove {}`, which is permanent, and invite the new node unless `vigil peers` already lists it",
                peer.name
            );
            Some(Finding::warning("peers", detail, fix))
        }
        PeerState::Offline if has(PeerCause::UnknownToPeer) => {
            let fix =
                "start a member that knows this node, such as the one that admitted it; the others learn from that one";
            Some(Finding::warning("peers", detail, fix))
        }
        PeerState::Offline if has(PeerCause::ConnectionReplaced) => {
            Some(Finding::warning("peers", detail, "if this persists, a copy of this node runs too: stop that copy"))
        }
        PeerState::Offline => {
            Some(Finding::warning("peers", detail, "start it, or see whether its UDP port is reachable"))
        }
        PeerState::Pending => Some(Finding::warning("peers", detail, "`vigil peers approve` or `vigil peers reject`")),
        // An honest peer causes this too, if it carried out an erasure that was void afterwards.
        _ if peer.faults.len() == 1 && peer.faults.contains_key("holes") => Some(Finding::warning(
            "peers",
            format!("{detail}; it sent events as erased that no valid erasure names, and they were refused"),
            "if a removed or restricted member had requested that erasure, it is void; otherwise do not trust this peer",
        )),
        _ if !peer.faults.is_empty() => {
            let kinds: Vec<&str> = peer.faults.keys().map(String::as_str).collect();
            Some(Finding::warning("peers", format!("{detail}; it broke the protocol: {}", kinds.join(", ")), explain))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::commands::doctor::CheckOutcome;
    use vigil_backend::ForkStatus;

    #[test]
    fn only_problems_that_need_an_operator_are_reported() {
        let peer =
            |name: &str, state: &str| PeerStatus { name: name.into(), state: state.into(), ..PeerStatus::default() };
        let good = ClusterStatus { members: 3, connected: 2, ..ClusterStatus::default() };
        let outcomes = |cluster: &ClusterStatus, peers: &[PeerStatus]| -> Vec<(&str, CheckOutcome)> {
            findings(cluster, peers).iter().map(|finding| (finding.check, finding.outcome)).collect()
        };
        let calm = [peer("a", "this node"), peer("b", "in step"), peer("c", "catching up")];
        assert_eq!(outcomes(&good, &calm), [("peers", CheckOutcome::Ok)]);
        let unavailable = [peer("b", "offline"), peer("c", "pending")];
        assert_eq!(outcomes(&good, &unavailable), [("peers", CheckOutcome::Warning), ("peers", CheckOutcome::Warning)]);
        let bad = ClusterStatus { fenced: "x".into(), forks: vec![ForkStatus::default()], ..good };
        assert_eq!(outcomes(&bad, &calm), [("writing", CheckOutcome::Failed), ("forks", CheckOutcome::Failed)]);
        let liar = PeerStatus { faults: [("bad_root".to_owned(), 1)].into(), ..peer("b", "in step") };
        assert!(findings(&bad, &[liar])[2].detail.ends_with("bad_root"));
    }

    #[test]
    fn the_remedy_follows_the_cause_and_never_the_wording() {
        let peer = |state: &str, causes: &[PeerCause]| PeerStatus {
            name: "b".into(),
            state: state.into(),
            reason: "clock_off: this node was removed; another node answers there".into(),
            causes: causes.to_vec(),
            ..PeerStatus::default()
        };
        let fix = |peers: &[PeerStatus]| {
            let found = findings(&ClusterStatus::default(), peers);
            assert_eq!(found.len(), 1, "{found:?}");
            found[0].fix.clone().unwrap_or_default()
        };
        assert!(fix(&[peer("removed", &[]), peer("offline", &[])]).contains("empty data directory"));
        let reported_by_peer = peer("offline", &[PeerCause::ReportsRemoval]);
        assert!(fix(&[peer("this node", &[]), reported_by_peer]).contains("empty data directory"));
        assert!(fix(&[peer("offline", &[PeerCause::UnknownToPeer])]).contains("start a member that knows"));
        assert!(fix(&[peer("offline", &[PeerCause::WrongKey])]).contains("vigil peers remove b"));
        assert!(fix(&[peer("in step", &[PeerCause::ClockOff])]).contains("time service"));
        assert!(fix(&[peer("offline", &[])]).contains("UDP port"));
    }
}
