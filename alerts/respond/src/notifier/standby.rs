//! Lets a restricted member leave its notifications to the full members while it reaches one.
//!
//! It takes no turn among them: it sees only its own site, and they do not believe what it claims to have sent. It still
//! sends what they would not, such as the notifications of a route in its own file.

use std::collections::BTreeSet;

use vigil_model::{Hash, IncidentId, Timestamp};

use super::Notifier;
use super::topic::{PendingNotification, Topic};
use crate::escalation::TargetKind;
use crate::notice::Status;
use crate::settings::{Route, Settings};

/// Hashes of the routes and the working channels of a full member.
pub type Cover = BTreeSet<Hash>;

impl Settings {
    /// Returns what a restricted member can leave to a node with these settings.
    pub fn cover(&self) -> Cover {
        let channels = self.receivers.keys().filter(|id| !self.unavailable.contains_key(*id));
        channels
            .map(|id| channel_hash(id))
            .chain((0..self.routes.len()).map(|index| route_hash(&self.routes, index)))
            .collect()
    }

    /// Returns the ids of the people whom a route can page, apart from the owners of assets.
    pub fn routed_people(&self) -> BTreeSet<String> {
        let policies = self.routes.iter().filter_map(|route| self.policies.get(route.policy.as_ref()?));
        let targets = policies.flat_map(|policy| policy.targets());
        let mut people = Vec::new();
        for target in targets {
            match target.kind {
                TargetKind::Person => people.extend(self.people.find(&target.name)),
                TargetKind::Group => people.extend(self.people.group(&target.name).unwrap_or_default()),
                TargetKind::Schedule => {
                    let names = self.schedules.get(&target.name).into_iter().flat_map(|schedule| schedule.people());
                    people.extend(names.filter_map(|name| self.people.find(name)));
                }
                TargetKind::Receiver | TargetKind::Asset => {}
            }
        }
        people.into_iter().map(|person| person.id.clone()).collect()
    }
}

impl Notifier {
    /// Sets what another member takes care of. With an empty cover, this node does everything itself.
    pub fn stand_by(&mut self, cover: Cover, now: Timestamp) {
        if self.cover != cover {
            self.cover = cover;
            self.unsettle_all();
            self.schedule_evaluation(now);
        }
    }

    /// Whether this node, and no other after it, has told a receiver of an incident.
    pub fn is_announced_here(&self, names: &[IncidentId]) -> bool {
        self.incidents.last_sender(names) == Some(self.me)
    }

    pub(super) fn is_covered(&self, topic: &Topic, notification: &PendingNotification<'_>) -> bool {
        if !topic.route.is_none_or(|route| self.is_route_covered(route)) || !self.is_channel_covered(&topic.receiver) {
            return false;
        }
        // Only this node knows what it has announced while it was cut off, so it also announces the end.
        let is_own_thread = notification.incidents.iter().any(|incident| self.is_announced_here(&incident.names));
        notification.status == Status::Firing || !is_own_thread
    }

    pub(super) fn is_route_covered(&self, route: usize) -> bool {
        !self.cover.is_empty() && self.cover.contains(&route_hash(&self.settings.routes, route))
    }

    pub(super) fn is_channel_covered(&self, channel: &str) -> bool {
        !self.cover.is_empty() && self.cover.contains(&channel_hash(channel))
    }
}

pub(crate) fn channel_hash(id: &str) -> Hash {
    Hash::of("vigil covered channel v1", id.as_bytes())
}

/// Covers the conditions of a route and of all routes above it.
fn route_hash(routes: &[Route], index: usize) -> Hash {
    let parent = |child: &usize| routes.iter().position(|route| route.children.contains(child));
    let Route { receiver, policy, .. } = &routes[index];
    let mut parts = vec![receiver.clone().unwrap_or_default(), policy.clone().unwrap_or_default()];
    for route in std::iter::successors(Some(index), parent).map(|index| &routes[index]) {
        parts.extend(route.tests.iter().map(ToString::to_string));
        parts.extend(route.mute.iter().map(|times| format!("mute {times}")));
        parts.extend(route.active.iter().map(|times| format!("active {times}")));
    }
    Hash::of("vigil covered route v1", parts.join("\n").as_bytes())
}
