//! What the roles of members mean for this node's view of its peers.

use vigil_backend::{Missing, ProblemStatus};
use vigil_crdt::control::Control;
use vigil_model::units::size_round;
use vigil_model::{Class, NodeId};
use vigil_node::QuotaUse;
use vigil_respond::MemberProblem;

use super::peer_status::PeerRows;

impl PeerRows {
    /// Returns the members whose bodies of `class` this node may not read.
    pub(crate) fn withheld(&self, control: &Control, class: Class) -> Vec<Missing> {
        let me = self.members.me();
        let authors = control.members().keys().filter(|author| !control.readable(&me, author).has(class));
        let describe = |author| Missing {
            node: self.members.name(author),
            reason: format!("restricted: this node is not granted its {class}"),
            last_heard: self.last_contact(author).map(|at| at.to_string()),
            ..Missing::default()
        };
        authors.map(describe).collect()
    }

    /// Returns the members whose quota needs attention. Only the quotas of full members keep events out of the cluster.
    pub(crate) fn quotas_running_out(&self) -> Vec<QuotaUse> {
        if self.members.is_restricted() { Vec::new() } else { self.shared.machine.lock().quotas.clone() }
    }

    /// Tells the operator about those members.
    pub(crate) fn quota_problems(&self) -> Vec<ProblemStatus> {
        self.quotas_running_out().iter().map(|usage| quota_problem(&self.members.name(&usage.member), usage)).collect()
    }

    /// Returns the other members whose word shows that this node has all control records. A restricted one could hide
    /// an erasure or a revocation, so it is believed only if there is no other.
    pub(crate) fn sources_of_control(&self) -> Vec<NodeId> {
        let control = self.members.snapshot();
        let others = control.active_members().copied().filter(|node| *node != self.members.me());
        let (full, restricted): (Vec<NodeId>, Vec<NodeId>) = others.partition(|node| control.is_full(node));
        if full.is_empty() { restricted } else { full }
    }
}

fn quota_problem(name: &str, usage: &QuotaUse) -> ProblemStatus {
    let used = size_round(usage.used);
    let consequence = match usage.is_used_up() {
        true => "that uses up its quota, so its events are refused".to_owned(),
        false => format!("at {}, its events will be refused", size_round(usage.quota)),
    };
    ProblemStatus {
        rule: MemberProblem::Quota.rule().to_owned(),
        detail: format!("the restricted member {name} has written {used} of control records; {consequence}"),
        fix: format!(
            "if it may be compromised, run `vigil peers remove {name} --now`; otherwise raise storage.restricted_quota \
             on the full members and restart them"
        ),
        failed: usage.is_used_up(),
    }
}
