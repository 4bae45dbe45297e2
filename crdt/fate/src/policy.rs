//! Derives the storage policy that a node declares to the other members from its rules.

use vigil_crdt::control::StoragePolicy;
use vigil_model::{ClassSet, Hash};

use crate::retention::data_classes;
use crate::rules::Rules;

/// Returns the policy of a node with the `configured` rules, of which those `in_force` are past their grace period.
/// `placed` are the classes that have or had a placement rule.
pub fn of(configured: &Rules, in_force: &Rules, fixed: &StoragePolicy, placed: ClassSet) -> StoragePolicy {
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

/// Returns an age as a policy states it.
pub fn millis(age: std::time::Duration) -> u64 {
    u64::try_from(age.as_millis()).unwrap_or(u64::MAX)
}

/// Returns a digest that is the same for rules that keep the same events, and 0 only if there are none.
pub fn keep_digest(rules: &Rules) -> u32 {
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
