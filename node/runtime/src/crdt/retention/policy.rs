//! Derives the storage policy that this node declares to the other members from its settings.

use vigil_crdt::control::StoragePolicy;
use vigil_gossip::Interest;
use vigil_model::{ClassSet, Hash};
use vigil_settings::Settings;
use vigil_settings::retention_rules::Rules;

use super::pass::data_classes;
use crate::base::defaults;

/// Returns the part of the policy that only a restart can change.
pub(super) fn fixed(settings: &Settings, interest: &Interest) -> StoragePolicy {
    let follows_all_members = interest.nodes.is_none();
    StoragePolicy {
        archive_age_ms: settings.cold_storage.keep.map(millis),
        relies_on_copies: settings.storage.drop_replicated_limit().is_some(),
        limits_peers: settings.storage.limits_peers(),
        prunes_headers: settings.storage.header_pruning.is_some(),
        site: settings.site.clone(),
        defaults: defaults::edition_of(&settings.data_dir),
        offered: if follows_all_members { interest.classes.without(ClassSet::ALWAYS) } else { ClassSet::NONE },
        ..StoragePolicy::default()
    }
}

/// Returns the policy of a node with the `configured` rules, of which those `in_force` are past their grace period.
/// `placed` are the classes that have or had a placement rule.
pub(super) fn of(configured: &Rules, in_force: &Rules, fixed: &StoragePolicy, placed: ClassSet) -> StoragePolicy {
    let ages = in_force.classes.iter().filter_map(|(class, rule)| Some((*class, millis(rule.age?))));
    // Limits are declared before they take effect, so that no member starts to count on this one.
    let with_size = configured.classes.iter().filter(|(_, rule)| rule.size.is_some());
    let with_size: ClassSet = with_size.map(|(class, _)| *class).collect();
    let for_free_disk = if configured.free_disk.is_some() { data_classes(configured) } else { ClassSet::NONE };
    StoragePolicy {
        max_age_ms: ages.collect(),
        size_limited: with_size.union(for_free_disk.without(placed)),
        frees_disk: for_free_disk.common(placed).without(with_size),
        keep_rules: keep_digest(configured),
        ..fixed.clone()
    }
}

fn millis(age: std::time::Duration) -> u64 {
    u64::try_from(age.as_millis()).unwrap_or(u64::MAX)
}

/// Returns a digest that is the same for rules that keep the same events, and 0 only if there are none.
fn keep_digest(rules: &Rules) -> u32 {
    let mut lines: Vec<String> = rules
        .keep
        .iter()
        .map(|rule| format!("{:?} {}", rule.age, vigil_query::common::comparable(&rule.filter)))
        .collect();
    if lines.is_empty() {
        return 0;
    }
    lines.sort();
    let hash = Hash::of("vigil keep rules v1", lines.join("\n").as_bytes());
    u32::from_le_bytes(std::array::from_fn(|n| hash.0[n])).max(1)
}
