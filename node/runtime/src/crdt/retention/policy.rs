//! Derives the fixed part of this node's storage policy from its settings.

use vigil_crdt::control::StoragePolicy;
use vigil_fate::policy::millis;
use vigil_gossip::Interest;
use vigil_model::ClassSet;
use vigil_settings::Settings;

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
