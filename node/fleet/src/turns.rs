//! The order in which members try a version, and how long each leaves to those before it.

use std::collections::BTreeSet;
use std::time::Duration;

use vigil_model::NodeId;
use vigil_turns::{Place, policies};

use crate::{Fleet, Member, Rollout, Version};

/// The time for all members that have not described themselves. One of an older release never does.
pub(crate) const INTRODUCTION: Duration = Duration::from_secs(8);

/// A node's connections.
#[derive(Clone, Debug, Default)]
pub struct Links {
    pub reachable: BTreeSet<NodeId>,
    /// Whether it has all control records of some connected member.
    pub is_caught_up: bool,
}

/// A member's place in the order. The fields are compared from the top, and `false` comes first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Rank<'a> {
    is_restricted: bool,
    is_not_named_first: bool,
    /// Its trial would leave a part of the document untested.
    overrides_a_part: bool,
    name: &'a str,
    id: NodeId,
}

impl Version {
    pub(crate) fn rank<'a>(&self, member: &'a Member) -> Rank<'a> {
        let description = member.reports.description.as_ref();
        Rank {
            is_restricted: member.is_restricted,
            is_not_named_first: self.document.first.as_ref() != Some(&member.name),
            overrides_a_part: description.is_some_and(|it| !it.overrides.is_disjoint(&self.keys)),
            name: &member.name,
            id: member.id,
        }
    }
}

impl Fleet {
    /// Returns the members that can try a version, in their order.
    pub fn candidates(&self, version: &Version) -> Vec<&Member> {
        let can_try =
            |member: &&Member| member.reports.description.is_some() && version.document.group.includes(member);
        let mut candidates: Vec<&Member> = self.active_members().filter(can_try).collect();
        candidates.sort_by_cached_key(|member| version.rank(member));
        candidates
    }

    /// Returns how long a member waits for a result before it tries a version itself.
    pub(crate) fn turn(&self, rollout: &Rollout, member: &Member, links: &Links) -> Duration {
        let Some(version) = &rollout.version else { return Duration::ZERO };
        let group = &version.document.group;
        let rank = version.rank(member);
        let mut place = Place::default();
        let mut for_unknown = Duration::ZERO;
        let mut is_being_tried = false;
        for other in self.active_members().filter(|other| other.id != member.id && group.may_include(other)) {
            let has_a_say = member.is_restricted || !other.is_restricted;
            if has_a_say && other.reports.trying.contains(&rollout.id) {
                is_being_tried = true;
            }
            if version.rank(other) > rank {
                continue;
            }
            if other.reports.description.is_none() {
                for_unknown = INTRODUCTION;
            } else if group.includes(other) && links.reachable.contains(&other.id) {
                place.ahead += 1;
            } else if group.includes(other) {
                place.unheard_ahead += 1;
            }
        }
        // A trial that has begun gets a turn of its own.
        place.ahead += usize::from(is_being_tried);
        policies::FLEET_TRIALS.wait(place).duration() + for_unknown
    }
}
