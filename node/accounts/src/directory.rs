//! The directory of users and groups, derived from the facts. Of concurrent changes, the more restrictive wins.

use std::collections::{BTreeMap, BTreeSet};

use vigil_crdt::control::{Change, Role};
use vigil_model::Timestamp;

use crate::edit::Fact;
use crate::register::Register;
use crate::{Edit, External, ExternalGroup, Grant, GroupId, GroupSettings, PersonId, Profile, Session};

/// A user's entry in the personal data store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredPerson {
    pub id: PersonId,
    /// When the first profile was written.
    pub created: Timestamp,
    /// `None` if it is erased or cannot be read on this node.
    pub profile: Option<Profile>,
    /// Whether the personal data is erased.
    pub erased: bool,
}

/// A user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Person {
    pub id: PersonId,
    /// When the user was created.
    pub created: Timestamp,
    /// `None` if it is erased or cannot be read on this node.
    pub profile: Option<Profile>,
    /// Whether the personal data is erased.
    pub erased: bool,
    /// Whether an administrator has disabled the account.
    pub disabled: bool,
    /// The user's own role, in addition to those from groups.
    pub grant: Option<Grant>,
    /// The groups to which an administrator added the person.
    pub groups: BTreeSet<GroupId>,
    /// Number of times that all of the user's sessions were ended.
    pub generation: u64,
}

impl Person {
    /// Whether the person may sign in and use sessions.
    pub fn is_active(&self) -> bool {
        !self.disabled && self.profile.is_some()
    }

    fn external(&self) -> Option<&External> {
        self.profile.as_ref()?.external.as_ref()
    }
}

/// A group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Group {
    pub id: GroupId,
    /// Its name, role and mapped identity provider groups.
    pub settings: GroupSettings,
    external: BTreeSet<ExternalGroup>,
}

/// All users and groups, derived from the facts.
#[derive(Clone, Debug, Default)]
pub struct Directory {
    facts: BTreeMap<Fact, Register>,
    people: BTreeMap<PersonId, Person>,
    groups: BTreeMap<GroupId, Group>,
}

impl Directory {
    /// Builds the directory from the stored users and all fact changes with their document names. Each change must
    /// occur once, in any order.
    pub fn new<'a>(
        people: impl IntoIterator<Item = StoredPerson>,
        changes: impl IntoIterator<Item = (&'a str, &'a [u8])>,
    ) -> Directory {
        let person = |StoredPerson { id, created, profile, erased }| {
            let grant = None;
            let groups = BTreeSet::new();
            (id, Person { id, created, profile, erased, disabled: false, grant, groups, generation: 0 })
        };
        Directory { people: people.into_iter().map(person).collect(), ..Directory::default() }.with(changes)
    }

    /// Returns the directory with further changes applied.
    #[must_use]
    pub fn with<'a>(mut self, changes: impl IntoIterator<Item = (&'a str, &'a [u8])>) -> Directory {
        for (document, bytes) in changes {
            if let Some(fact) = Fact::parse(document) {
                self.facts.entry(fact).or_default().add(bytes);
            }
        }
        self.groups = self.facts.iter().filter_map(|(fact, register)| group(fact, register)).collect();
        let facts = &self.facts;
        let empty = Register::default();
        let register = |fact| facts.get(&fact).unwrap_or(&empty);
        for (id, person) in &mut self.people {
            person.disabled = register(Fact::Disabled(*id)).values().any(|disabled| disabled != Some(false));
            person.grant = register(Fact::Role(*id)).values().reduce(intersection).flatten();
            person.generation = register(Fact::Logout(*id)).writes();
            person.groups.clear();
        }
        for (fact, register) in facts {
            if let Fact::Member(group, person) = fact
                && let Some(person) = self.people.get_mut(person)
                && self.groups.contains_key(group)
                && register.values().reduce(|one, other| one.min(other)) == Some(Some(true))
            {
                person.groups.insert(*group);
            }
        }
        self.disable_duplicates();
        self
    }

    /// Disabling one account disables all accounts of the same identity. See [`Directory::duplicates`].
    fn disable_duplicates(&mut self) {
        let disabled = self.people().filter(|person| person.disabled);
        let identities: BTreeSet<External> = disabled.filter_map(Person::external).cloned().collect();
        for person in self.people.values_mut() {
            person.disabled |= person.external().is_some_and(|external| identities.contains(external));
        }
    }

    /// Returns the change that applies this edit. `id` must be random.
    pub fn change(&self, edit: &Edit, id: u64) -> Change {
        let (fact, value) = edit.fact();
        let bytes = self.facts.get(&fact).unwrap_or(&Register::default()).next(id, value);
        Change { document: fact.to_string(), bytes: bytes.into() }
    }

    /// Whether no user was ever created.
    pub fn is_empty(&self) -> bool {
        self.people.is_empty()
    }

    /// Returns all users, including erased ones.
    pub fn people(&self) -> impl Iterator<Item = &Person> {
        self.people.values()
    }

    pub fn person(&self, id: &PersonId) -> Option<&Person> {
        self.people.get(id)
    }

    /// Returns the local account with this login name; the oldest, if partitioned nodes created several.
    pub fn local(&self, name: &str) -> Option<&Person> {
        self.oldest(|profile| profile.external.is_none() && profile.name.eq_ignore_ascii_case(name))
    }

    /// Returns the account of an external identity.
    pub fn external(&self, external: &External) -> Option<&Person> {
        self.oldest(|profile| profile.external.as_ref() == Some(external))
    }

    fn oldest(&self, fits: impl Fn(&Profile) -> bool) -> Option<&Person> {
        let found = self.people().filter(|person| person.profile.as_ref().is_some_and(&fits));
        found.min_by_key(|person| (person.created, person.id))
    }

    /// Returns all accounts of this user, including this one. An external identity gets one on each side of a partition
    /// where it first signs in.
    pub fn duplicates(&self, person: &Person) -> Vec<PersonId> {
        let is_same = |other: &&Person| other.external().is_some() && other.external() == person.external();
        self.people().filter(|other| other.id == person.id || is_same(other)).map(|other| other.id).collect()
    }

    pub fn groups(&self) -> impl Iterator<Item = &Group> {
        self.groups.values()
    }

    /// Returns the provider's groups that a local group maps. A session needs to carry only those.
    pub fn known_groups(&self, names: &[String]) -> BTreeSet<ExternalGroup> {
        let is_known = |external: &ExternalGroup| self.groups().any(|group| group.external.contains(external));
        names.iter().map(|name| ExternalGroup::of(name)).filter(is_known).collect()
    }

    /// Returns the groups of a user who is in these provider groups.
    pub fn groups_of(&self, person: &Person, external: &BTreeSet<ExternalGroup>) -> Vec<&Group> {
        let has = |group: &&Group| person.groups.contains(&group.id) || !group.external.is_disjoint(external);
        self.groups().filter(has).collect()
    }

    /// Returns the grants of a user who is in these provider groups.
    pub fn grants<'a>(&'a self, person: &'a Person, external: &BTreeSet<ExternalGroup>) -> Vec<&'a Grant> {
        let of_groups = self.groups_of(person, external).into_iter().filter_map(|group| group.settings.grant.as_ref());
        person.grant.iter().chain(of_groups).collect()
    }

    /// Returns the session's user, unless they are disabled or all their sessions were ended since it started.
    pub fn holder(&self, session: &Session) -> Option<&Person> {
        self.person(&session.person).filter(|person| person.is_active() && person.generation <= session.generation)
    }

    /// Returns the active users who are administrators independently of any provider.
    pub fn admins(&self) -> impl Iterator<Item = PersonId> {
        let is_admin = |person: &&Person| {
            self.grants(person, &BTreeSet::new()).iter().any(|grant| grant.role == Role::Admin) && person.is_active()
        };
        self.people().filter(is_admin).map(|person| person.id)
    }
}

fn intersection(one: Option<Grant>, other: Option<Grant>) -> Option<Grant> {
    one?.intersection(other?)
}

/// Returns the group of this fact, unless any of its concurrent writes deletes it.
fn group(fact: &Fact, register: &Register) -> Option<(GroupId, Group)> {
    let Fact::Group(id) = *fact else { return None };
    let common = |one: Option<GroupSettings>, other: Option<GroupSettings>| {
        let mut one = one?;
        let other = other?;
        one.external.retain(|name| other.external.contains(name));
        Some(GroupSettings { grant: intersection(one.grant, other.grant), ..one })
    };
    let settings = register.values().reduce(common)??;
    let external = settings.external.iter().map(|name| ExternalGroup::of(name)).collect();
    Some((id, Group { id, settings, external }))
}
