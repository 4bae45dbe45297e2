//! Decides whether a user whom the provider has confirmed gets an account.

use std::collections::BTreeSet;

use vigil_accounts::{Directory, External, PersonId, Profile};

use super::Identity;

/// The group that contains every user whom a provider accepts.
const ALL_USERS: &str = "*";

/// What becomes of a confirmed user.
pub enum Admission {
    /// The account is used as it is stored.
    Unchanged(PersonId),
    /// The account is created or updated with this profile.
    Provision(Profile),
    /// Refused: the provider did not send the groups, and nothing else gives access.
    GroupsUnknown,
    /// Refused: the user has no account, and none of the groups gives access.
    NoGroup,
}

/// An account is created only for members of a mapped group, since a provider may accept anyone.
pub fn admit(directory: &Directory, identity: &Identity) -> Admission {
    let external = External { provider: identity.provider.clone(), subject: identity.subject.clone() };
    let known = directory.external(&external);
    let is_mapped = !directory.known_groups(&groups(identity)).is_empty();
    if identity.is_incomplete {
        let has_own_role = known.is_some_and(|person| !directory.grants(person, &BTreeSet::new()).is_empty());
        if !is_mapped && !has_own_role {
            return Admission::GroupsUnknown;
        }
        // The stored profile may have a name and an address that are missing now.
        if let Some(person) = known {
            return Admission::Unchanged(person.id);
        }
    }
    if known.is_none() && !is_mapped {
        return Admission::NoGroup;
    }
    let name = identity.name.as_ref().or(identity.email.as_ref()).unwrap_or(&identity.subject).clone();
    let email = identity.email.clone().unwrap_or_default();
    Admission::Provision(Profile { name, email, external: Some(external), ..Profile::default() })
}

/// Returns the user's groups at the provider, and the one that contains everybody.
pub fn groups(identity: &Identity) -> Vec<String> {
    identity.groups.iter().cloned().chain([ALL_USERS.to_owned()]).collect()
}

/// Returns the names of the provider's groups that give access.
pub fn mapped_groups(directory: &Directory) -> BTreeSet<String> {
    let names = directory.groups().flat_map(|group| &group.settings.external);
    names.filter(|name| *name != ALL_USERS).cloned().collect()
}
