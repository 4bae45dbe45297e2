//! Connects incidents with the inventory: their assets, the labels that these add, and who owns them.
//!
//! The assets of a case are computed from its labels whenever either changes, and are never written to a log.

use vigil_assets::limits::AFFECTED_MAX;
use vigil_assets::{Affected, Asset, Criticality, Inventory};

use crate::escalation::{Target, TargetKind};
use crate::{Case, LabelMatcher, Labels, Settings};

/// The labels that assets add to an incident.
const NAME: &str = "asset.name";
const KIND: &str = "asset.kind";
const TAG: &str = "asset.tag";
const OWNER: &str = "asset.owner";
const CRITICALITY: &str = "asset.criticality";
/// The names of the related assets too. All other labels leave those out.
const INVOLVED: &str = "asset.involved";

impl Case {
    /// Returns the assets that its labels name, followed by the related ones of its subjects.
    pub fn find_assets(&self, inventory: &Inventory) -> Vec<Affected> {
        // The alert of an uptime check has its address in an annotation.
        let target = self.alert.as_ref().and_then(|alert| alert.annotations.get_key_value("target"));
        let pairs = self.labels_by_host().flatten().chain(target);
        let mut assets = inventory.affected(pairs.map(|(name, value)| (name.as_str(), value.as_str())));
        for Affected { asset, label, .. } in named_by(&self.subjects, inventory) {
            if assets.len() < AFFECTED_MAX && assets.iter().all(|known| known.asset != asset) {
                assets.push(Affected { asset, label, is_related: true });
            }
        }
        assets
    }

    /// Whether it passes a test, by the labels that are shown with it or with one of its hosts.
    pub fn shows(&self, test: &LabelMatcher) -> bool {
        self.labels_by_host().any(|labels| passes(test, labels, &self.assets))
    }
}

/// Whether a test is about assets, would pass without any, and there are none.
pub(crate) fn are_missing_for(test: &LabelMatcher, labels: &Labels, assets: &[Affected]) -> bool {
    let label = test.label.as_str();
    [NAME, KIND, TAG, OWNER, CRITICALITY, INVOLVED].contains(&label)
        && !labels.contains_key(label)
        && own(assets).next().is_none()
        && !test.needs_label()
}

/// Returns the assets of an incident with these labels.
pub fn named_by(labels: &Labels, inventory: &Inventory) -> Vec<Affected> {
    inventory.affected(labels.iter().map(|(name, value)| (name.as_str(), value.as_str())))
}

/// Returns the owner of the most critical asset that has one.
pub fn owner(assets: &[Affected]) -> Option<&str> {
    own(assets).map(|asset| asset.owner.as_str()).find(|owner| !owner.is_empty())
}

/// Leaves out the related assets: where an attack comes from must neither silence it nor decide who is paged.
fn own(assets: &[Affected]) -> impl Iterator<Item = &Asset> {
    assets.iter().filter(|affected| !affected.is_related).map(|affected| &affected.asset)
}

pub(crate) fn passes(test: &LabelMatcher, labels: &Labels, assets: &[Affected]) -> bool {
    values(&test.label, labels, assets).map_or_else(|| test.passes(labels), |values| test.passes_any(&values))
}

/// Returns the values of a label that comes from the assets. A label of that name from the events comes first.
pub(crate) fn values<'a>(label: &str, labels: &Labels, assets: &'a [Affected]) -> Option<Vec<&'a str>> {
    if assets.is_empty() || labels.contains_key(label) {
        return None;
    }
    let all = own(assets);
    Some(match label {
        NAME => all.map(|asset| asset.name.as_str()).collect(),
        KIND => all.map(|asset| asset.kind.name()).collect(),
        TAG => all.flat_map(|asset| &asset.tags).map(String::as_str).collect(),
        OWNER => owner(assets).into_iter().collect(),
        CRITICALITY => all
            .map(|asset| asset.criticality.unwrap_or(Criticality::Medium))
            .max()
            .map(Criticality::name)
            .into_iter()
            .collect(),
        INVOLVED => assets.iter().map(|affected| affected.asset.name.as_str()).collect(),
        _ => return None,
    })
}

impl Settings {
    /// Whether there is a user, group, schedule or receiver that an owner names.
    pub fn knows_owner(&self, owner: &str) -> bool {
        self.knows(&self.owner_target(owner))
    }

    /// Whether a policy pages the owners of assets.
    pub fn pages_owners(&self) -> bool {
        self.policies.values().any(|policy| policy.pages_owner())
    }

    /// Returns what an owner names. Without a prefix such as `group:`, the first kind that has the name is meant.
    pub(crate) fn owner_target(&self, owner: &str) -> Target {
        let target = |kind, name: &str| Target { kind, name: name.trim().to_owned() };
        let (prefix, name) = owner.split_once(':').unwrap_or_default();
        match prefix.to_lowercase().as_str() {
            "user" | "person" => return target(TargetKind::Person, name),
            "group" => return target(TargetKind::Group, name),
            "schedule" => return target(TargetKind::Schedule, name),
            "receiver" => return target(TargetKind::Receiver, name),
            _ => {}
        }
        // People include the receivers.
        let candidates = [TargetKind::Person, TargetKind::Group, TargetKind::Schedule].map(|kind| target(kind, owner));
        candidates.into_iter().find(|it| self.knows(it)).unwrap_or_else(|| target(TargetKind::Person, owner))
    }

    fn knows(&self, Target { kind, name }: &Target) -> bool {
        match kind {
            TargetKind::Person => self.people.find(name).is_some(),
            TargetKind::Group => self.people.has_group(name),
            TargetKind::Schedule => self.schedules.contains_key(name),
            TargetKind::Receiver => self.names.contains_key(name),
            TargetKind::Asset => false,
        }
    }
}
