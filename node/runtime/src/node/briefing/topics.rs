//! The topics of the erasable store that may reach a restricted member. A topic that is not named here never does.

use vigil_accounts::personal::CLUSTER;
use vigil_accounts::{CONTACTS_TOPIC, FACTORS_TOPIC, PASSWORD_TOPIC, PROFILE_TOPIC, PersonId};
use vigil_crdt::control::Grants;
use vigil_documents::kinds;

use crate::node::documents::topic_prefix;

/// Whether a member with these grants may have a topic. It gets a profile and contacts only if it also needs them.
pub(crate) fn is_allowed(grants: &Grants, owner: PersonId, topic: &str) -> bool {
    if owner == CLUSTER {
        return shared_prefixes().any(|prefix| topic.starts_with(&prefix));
    }
    match topic {
        PROFILE_TOPIC | CONTACTS_TOPIC => true,
        PASSWORD_TOPIC | FACTORS_TOPIC => signs_in(grants, owner),
        _ => false,
    }
}

pub(crate) fn signs_in(grants: &Grants, person: PersonId) -> bool {
    grants.users.contains(&person.to_string())
}

pub(crate) fn shared_prefixes() -> impl Iterator<Item = String> {
    kinds::ALL.iter().filter(|kind| kinds::reaches_restricted_members(kind)).map(|kind| topic_prefix(kind))
}
