//! The facts about users and groups that are stored in the control log. None is personal data.
//!
//! # Kind `account`: facts
//!
//! A change is JSON: `{"id": random number, "replaces": [ids of the latest changes that its author knew], "value": …}`.
//! The changes that no other replaces are the current values. An unreadable change has the value `null`.
//!
//! - `role.PERSON`: `{"role", "classes", "filter"}` or `null`. With several current values: the lower role, the common
//!   classes, both filters; no role for reader with writer, or with `null`.
//! - `disabled.PERSON`: a boolean. With several current values: disabled unless all are `false`.
//! - `group.GROUP`: `{"name", "grant", "external"}`, `null` when deleted. With several current values: deleted if any
//!   is; else the grant as above and the common external names.
//! - `member.GROUP.PERSON`: a boolean. With several current values: a member if all are `true`.
//! - `logout.PERSON`: `null`. The total number of changes is the person's **generation**.
//!
//! When a removal voids changes, members that knew them rewrite the current ones with an empty `replaces`, so that they
//! can only reduce access. A role, group or membership with no other valid change is omitted. All voided `logout`
//! changes, marks and erase requests are rewritten too.
//!
//! # Kind `account-mark`: grow-only sets
//!
//! Each change of `signed-out.PERSON` is a session id. Each change of `spent.PERSON` is the first 16 bytes of the hash
//! (`vigil spent v1`) of the name of a single-use item.

use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use vigil_crdt::control::{Change, Documents};
use vigil_model::Hash;

use crate::register::Register;
use crate::{Grant, GroupId, PersonId, SessionId};

/// The kind of the documents that hold facts.
pub const FACTS_KIND: &str = "account";
/// The kind of the documents that hold marks.
pub const MARKS_KIND: &str = "account-mark";

/// The settings of a group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupSettings {
    pub name: String,
    /// What its members may do.
    pub grant: Option<Grant>,
    /// Identity provider groups whose members belong to it.
    pub external: Vec<String>,
}

/// A change of one fact.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Edit {
    /// Sets a person's own role.
    Role(PersonId, Option<Grant>),
    /// Disables or enables a person.
    Disabled(PersonId, bool),
    /// Ends all sessions of a person.
    EndSessions(PersonId),
    /// Sets or deletes a group.
    Group(GroupId, Option<GroupSettings>),
    /// Adds a person to a group, or removes them.
    Member(GroupId, PersonId, bool),
}

impl Edit {
    pub(crate) fn fact(&self) -> (Fact, Value) {
        match self {
            Edit::Role(person, grant) => (Fact::Role(*person), json!(grant)),
            Edit::Disabled(person, disabled) => (Fact::Disabled(*person), json!(disabled)),
            Edit::EndSessions(person) => (Fact::Logout(*person), Value::Null),
            Edit::Group(group, settings) => (Fact::Group(*group), json!(settings)),
            Edit::Member(group, person, is_member) => (Fact::Member(*group, *person), json!(is_member)),
        }
    }
}

/// The name of a register, and of its document.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Fact {
    Role(PersonId),
    Disabled(PersonId),
    Logout(PersonId),
    Group(GroupId),
    Member(GroupId, PersonId),
}

impl Fact {
    pub(crate) fn parse(document: &str) -> Option<Fact> {
        Some(match document.split('.').collect::<Vec<_>>()[..] {
            ["role", person] => Fact::Role(person.parse().ok()?),
            ["disabled", person] => Fact::Disabled(person.parse().ok()?),
            ["logout", person] => Fact::Logout(person.parse().ok()?),
            ["group", group] => Fact::Group(group.parse().ok()?),
            ["member", group, person] => Fact::Member(group.parse().ok()?, person.parse().ok()?),
            _ => return None,
        })
    }
}

impl fmt::Display for Fact {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Fact::Role(person) => write!(f, "role.{person}"),
            Fact::Disabled(person) => write!(f, "disabled.{person}"),
            Fact::Logout(person) => write!(f, "logout.{person}"),
            Fact::Group(group) => write!(f, "group.{group}"),
            Fact::Member(group, person) => write!(f, "member.{group}.{person}"),
        }
    }
}

/// Returns changes that reapply the restrictions of a fact's voided changes. `before` and `now` are all valid changes
/// before and after the voiding.
pub fn restated(document: &str, before: &[&[u8]], now: &[&[u8]]) -> Vec<Vec<u8>> {
    let [known, left] = [before, now].map(|changes| {
        let mut register = Register::default();
        changes.iter().for_each(|bytes| register.add(bytes));
        register
    });
    match Fact::parse(document) {
        Some(Fact::Logout(_)) => known.beside(&left, true),
        Some(Fact::Disabled(_)) => known.beside(&left, false),
        // As the only value, it would grant access.
        Some(_) if !now.is_empty() => known.beside(&left, false),
        _ => Vec::new(),
    }
}

/// An element of a grow-only set that marks a user's session or one-time credential as used up.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mark(Change);

impl Mark {
    /// Marks a session as signed out.
    pub fn signed_out(person: PersonId, session: SessionId) -> Mark {
        Mark(Change { document: format!("signed-out.{person}"), bytes: session.0.into() })
    }

    /// Marks a one-time credential, such as a recovery code, as used. `what` identifies it and is not secret.
    pub fn spent(person: PersonId, what: &str) -> Mark {
        let hash = Hash::of("vigil spent v1", what.as_bytes());
        Mark(Change { document: format!("spent.{person}"), bytes: hash.0[..16].into() })
    }

    /// Whether any member has set it.
    pub fn is_set(&self, documents: &Documents) -> bool {
        let marks = documents.of_kind(MARKS_KIND);
        marks.get(&self.0.document).is_some_and(|set| set.changes().any(|(_, bytes)| *bytes == *self.0.bytes))
    }

    /// Whether this is the change that sets it.
    pub fn is_set_by(&self, document: &str, bytes: &[u8]) -> bool {
        self.0.document == document && *self.0.bytes == *bytes
    }

    /// Returns the change that sets it.
    pub fn change(self) -> Change {
        self.0
    }
}
