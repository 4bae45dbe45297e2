//! Changes the role of a member, and warns of what undermines a restriction.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;
use vigil_backend::{ClusterFailure, FailureKind, fail};
use vigil_crdt::LogHead;
use vigil_crdt::control::{Control, MemberRole, Profile};
use vigil_model::{Class, LogId, NodeId};

use super::service::Membership;
use crate::base::clock;
use crate::base::clock::Instant;
use crate::base::wait::Attempts;
use crate::base::writing::admin::failure;
use crate::base::writing::message::Denied;

/// How long a change of role waits for the member's latest control records.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(10);
/// How often it checks for them.
const CATCH_UP_POLL: Duration = Duration::from_millis(50);
/// How long an ignored change causes a warning.
const IGNORED_SHOWN: Duration = Duration::from_secs(24 * 3_600);

const HOLDS_JOIN_SECRET: &str = "this restricted member has join.secret_file, with which anyone can join as a full \
    member; delete it here, and replace the secret on the other members";

impl Membership {
    /// Restricts a member, replaces its grants, or gives it full rights.
    pub(super) async fn set_role(&self, node: NodeId, role: MemberRole) -> Result<(), ClusterFailure> {
        let control = self.members.snapshot();
        let admissible = control.admissible(&self.members.me(), &control.set_role(node, role.clone(), []));
        admissible.map_err(|error| failure(&Denied::Control(error)))?;
        if control.member(&node).is_some_and(|member| member.role == role) {
            return Ok(());
        }
        self.rows.check_all_know_roles()?;
        let positions = match role {
            MemberRole::Full => self.positions_for_promotion(&node).await?,
            MemberRole::Restricted(_) if control.is_full(&node) => {
                // This saves the member's latest changes. By not answering it cannot prevent its demotion.
                if !self.catch_up_with(&node).await {
                    let member = self.members.name(&node);
                    tracing::warn!(
                        member,
                        "the member does not answer; its changes that have not arrived will be ignored"
                    );
                }
                self.positions_with_control(&node)
            }
            MemberRole::Restricted(_) => self.positions_with_control(&node),
        };
        // From the earlier snapshot, so that a change that has arrived meanwhile counts as concurrent.
        self.admin.change(control.set_role(node, role.clone(), positions)).await?;
        tracing::info!(member = self.members.name(&node), role = role.name(), "changed the role of a member");
        Ok(())
    }

    /// Returns the ends of the member's logs. Whatever it has written beyond them would count after its promotion.
    async fn positions_for_promotion(&self, node: &NodeId) -> Result<Vec<(LogId, u64)>, ClusterFailure> {
        if self.catch_up_with(node).await {
            return Ok(self.positions(node));
        }
        let message = format!("{} has not confirmed what it wrote while it was restricted", self.members.name(node));
        let hint = "nothing was changed; try again when it is connected and in step: vigil peers";
        Err(fail(FailureKind::Conflict, "not_connected", &message, hint))
    }

    /// Returns for each log of a member the number of blocks before its first control body that is missing here. A body
    /// that the member has held back must not count later.
    fn positions_with_control(&self, node: &NodeId) -> Vec<(LogId, u64)> {
        let position = |head: &LogHead| {
            let first_gap = head.missing[usize::from(Class::Control.number())].first();
            (head.log, first_gap.map_or(head.seq + 1, |gap| gap.start))
        };
        self.store.log_heads().iter().filter(|head| head.log.node == *node).map(position).collect()
    }

    /// Waits for the headers and control records that a member has now. Returns whether they arrived.
    async fn catch_up_with(&self, node: &NodeId) -> bool {
        let begun = clock::now();
        let attempts = Attempts::every(CATCH_UP_POLL).within(CATCH_UP_TIMEOUT);
        loop {
            let snapshot = self.rows.snapshots.snapshot();
            if snapshot.freshness.caught_up_at(node, Class::Control, clock::now()) >= Some(begun) {
                return true;
            }
            if self.rows.tracker.seen(node).path.is_empty() || !attempts.another().await {
                return false;
            }
        }
    }

    pub(super) fn role_warnings(&self) -> Vec<String> {
        let control = self.members.snapshot();
        let mut warnings = Vec::new();
        // With a shared secret, nobody has chosen their role in an invitation.
        if self.endpoint.has_full_join_secret() {
            warnings.extend(full_edges_warning(&control));
        }
        if !control.has_roles() {
            return warnings;
        }
        if control.is_restricted(&self.members.me()) && self.endpoint.has_full_join_secret() {
            warnings.push(HOLDS_JOIN_SECRET.to_owned());
        }
        let reporters = self.shared.machine.lock().refused_fork_reporters.clone();
        for name in reporters.iter().map(|node| self.members.name(node)) {
            warnings.push(format!(
                "{name} alone reports a fork that would void a removed member's grants, so the rest of its log is \
                 refused; if that member was cloned, restart {name} and export its missing events by a query there, and \
                 otherwise remove it"
            ));
        }
        for node in self.rows.outdated_members() {
            let name = self.members.name(&node);
            warnings.push(format!("{name} is refused because its release knows no restricted members; upgrade it"));
        }
        for (node, count, op) in control.ignored_changes() {
            if control.active(node) && self.ignored.is_recent(node, count) {
                // Quoted, because that member has chosen parts of the text.
                warnings.push(format!(
                    "changes that {} made while restricted are ignored ({count} so far), such as {:?}; repeat them on a \
                     full member if they are yours, and otherwise remove that member",
                    self.members.name(node),
                    op.describe()
                ));
            }
        }
        warnings
    }
}

fn full_edges_warning(control: &Control) -> Option<String> {
    let full = control.full_members().filter_map(|node| control.member(node));
    let edges: Vec<_> = full.filter(|member| member.profile == Profile::Edge).collect();
    Some(format!(
        "edge nodes are full members ({} in all, such as {}), so root on their machines controls the cluster; run \
         `vigil peers role NAME restricted`, and admit them by `join.restricted_secret_file` (Helm: edge.existingSecret)",
        edges.len(),
        edges.first()?.name
    ))
}

/// When this process first saw each member's present number of ignored changes. The member's own clock could hide them.
#[derive(Default)]
pub(super) struct IgnoredSince(Mutex<BTreeMap<NodeId, (u64, Instant)>>);

impl IgnoredSince {
    fn is_recent(&self, node: &NodeId, count: u64) -> bool {
        let mut seen = self.0.lock();
        let since = seen.get(node).filter(|(known, _)| *known == count).map_or_else(Instant::now, |(_, since)| *since);
        seen.insert(*node, (count, since));
        since.elapsed() < IGNORED_SHOWN
    }
}
