//! The stop of all actions. It is in the control log, which reaches every member first and never expires.
//!
//! Each stop is a document with a random name. Resuming marks the stops that its author has seen, so a concurrent stop
//! stays in force. A member adds its key once it starts no more actions.

use std::sync::Arc;

use data_encoding::HEXLOWER;
use vigil_backend::{ActionStop, ClusterFailure};
use vigil_crdt::control::{Change, Control, DocumentHistory, Op};
use vigil_model::{NodeId, Timestamp};

use super::orders::random_key;
use super::{Desk, wait_for};

const KIND: &str = "action-stop";
const STOP: &[u8] = b"stop";
const RESUME: &[u8] = b"resume";

/// The stops in force, by name.
pub(super) struct Stops(Vec<(String, Arc<DocumentHistory>)>);

impl Stops {
    pub(super) fn read(control: &Control) -> Stops {
        let all = control.documents().of_kind(KIND);
        let in_force = all.iter().filter(|(_, stop)| stop.changes().all(|(_, bytes)| bytes != RESUME));
        Stops(in_force.map(|(name, stop)| (name.clone(), stop.clone())).collect())
    }

    /// Returns `None` if actions are not stopped.
    pub(super) fn since(&self) -> Option<Timestamp> {
        self.0.iter().flat_map(|(_, stop)| stop.changes()).map(|(authorship, _)| authorship.at).min()
    }

    pub(super) fn are_confirmed_by(&self, node: NodeId) -> bool {
        self.0
            .iter()
            .all(|(_, stop)| stop.changes().any(|(authorship, bytes)| authorship.by == node && bytes == node.0))
    }

    fn has(&self, name: &str) -> bool {
        self.0.iter().any(|(known, _)| known == name)
    }

    fn marks(&self, bytes: &[u8]) -> Vec<Change> {
        self.0.iter().map(|(name, _)| Change { document: name.clone(), bytes: bytes.into() }).collect()
    }
}

impl Desk {
    /// Always adds a stop, since one that is in force here may have been ended elsewhere.
    pub(super) async fn stop_all(&self) -> Result<ActionStop, ClusterFailure> {
        let name = HEXLOWER.encode(&random_key()?);
        self.change_stops(vec![Change { document: name.clone(), bytes: STOP.into() }]).await?;
        wait_for(|| {
            let stops = self.stops();
            let is_settled = |node| stops.are_confirmed_by(node) || !self.reaches(node);
            stops.has(&name) && self.acting_members().into_iter().all(is_settled)
        })
        .await;
        Ok(self.stop_view())
    }

    pub(super) async fn resume(&self) -> Result<ActionStop, ClusterFailure> {
        let ended = self.stops();
        self.change_stops(ended.marks(RESUME)).await?;
        wait_for(|| self.stops().0.iter().all(|(name, _)| !ended.has(name))).await;
        Ok(self.stop_view())
    }

    pub(super) async fn confirm(&self, stops: &Stops) -> Result<(), ClusterFailure> {
        self.change_stops(stops.marks(&self.members.me().0)).await
    }

    async fn change_stops(&self, changes: Vec<Change>) -> Result<(), ClusterFailure> {
        for op in Op::change(KIND, changes) {
            self.admin.change(op).await?;
        }
        self.announce_change();
        Ok(())
    }

    pub(super) fn stop_view(&self) -> ActionStop {
        let stops = self.stops();
        let Some(since) = stops.since() else { return ActionStop::default() };
        let mut view = ActionStop { since: Some(since.to_string()), ..ActionStop::default() };
        for node in self.acting_members() {
            let list = if stops.are_confirmed_by(node) { &mut view.confirmed } else { &mut view.not_reached };
            list.push(self.members.name(&node));
        }
        view.confirmed.sort();
        view.not_reached.sort();
        view
    }

    /// Returns the full members, without those whose release has no actions.
    pub(super) fn acting_members(&self) -> Vec<NodeId> {
        let mut outdated = self.rows.outdated_members();
        // One that is away may have been upgraded.
        outdated.retain(|node| self.reaches(*node));
        self.members.snapshot().full_members().copied().filter(|node| !outdated.contains(node)).collect()
    }

    pub(super) fn reaches(&self, node: NodeId) -> bool {
        node == self.members.me() || self.rows.is_reachable(&node)
    }
}
