//! The retention rules in force on a node with fleet settings.

use std::time::Duration;

use vigil_fate::rules::{KeepRule, Rules};
use vigil_fleet::{Fleet, Links, Member, Target};
use vigil_model::NodeId;
use vigil_settings::fleet::{FleetSettings, common_retention, deletes_no_more, retention};

use super::Versions;

const A_CENTURY: Duration = Duration::from_secs(100 * 365 * 86_400);

/// Whether a node can rely on the retention that it knows.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum RetentionPhase {
    /// It has just started. The fleet may have decided meanwhile to keep events longer.
    CatchingUp,
    Running,
}

/// Returns rules that delete only what the settled, the running and the wanted versions all delete. A longer retention
/// thus applies at once, even where its version fails, and a version that never settles deletes nothing.
pub(crate) fn rules(own: &Rules, settings: &FleetSettings, fleet: &Fleet, me: NodeId, phase: RetentionPhase) -> Rules {
    let Some(member) = fleet.members.get(&me) else { return own.clone() };
    let mut wanted = member.reports.running.clone();
    for id in fleet.rollouts.keys() {
        if let Target::Run(rollout) = fleet.target(id, member, &Links::default(), Duration::MAX) {
            wanted.insert(id.clone(), rollout.id.clone());
        }
    }
    let with = |chosen| retention(own, fleet.versions_in(chosen).values().map(|version| &version.document));
    let running = if settings.enabled { with(&member.reports.running) } else { own.clone() };
    let mut rules = [running, with(&wanted)].iter().fold(with(&member.reports.settled), common_retention);
    // Unlike a change of the rules, this does not begin another grace period.
    rules.dry_run |= phase == RetentionPhase::CatchingUp && rules.classes != own.classes;
    if member.reports.running.keys().any(|id| fleet.unreadable.contains(id)) {
        rules.keep.push(KeepRule { name: "unreadable fleet settings".into(), filter: "*".into(), age: A_CENTURY });
    }
    rules
}

/// Returns a document whose changed retention only keeps more. It settles at once, so that the next change is measured
/// against it.
pub(crate) fn longer_retention<'f>(fleet: &'f Fleet, me: &Member) -> Option<&'f String> {
    let together = |versions: &Versions| retention(&Rules::default(), versions.values().map(|it| &it.document));
    let settled = fleet.versions_in(&me.reports.settled);
    fleet.rollouts.keys().filter(|id| fleet.is_retention_pending(id, me)).find(|&id| {
        let alone = |versions: &Versions| retention(&Rules::default(), versions.get(id).map(|it| &it.document));
        let mut changed = settled.clone();
        changed.remove(id);
        changed.extend(fleet.version_in(&me.reports.running, id).map(|version| (id.clone(), version.clone())));
        // Another document may hide a shorter rule of this one, and this one may hide that of another.
        deletes_no_more(&alone(&changed), &alone(&settled)) && deletes_no_more(&together(&changed), &together(&settled))
    })
}
