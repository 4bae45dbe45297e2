//! Interface and types for users, groups and sessions.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use vigil_accounts::{Directory, Grant, Mark, Person, PersonId, Session};
use vigil_crdt::control::Change;
use vigil_model::{EventId, RequestId, Timestamp};

use crate::open_enum::open_enum;
use crate::tokens::reading_warning;
use crate::{Boxed, ClusterFailure, RoleName};

/// The node operations that accounts need. Writes resolve once they are durable and in effect on the node.
pub trait AccountStore: Send + Sync {
    /// Returns all users and groups known to this node.
    fn directory(&self) -> Arc<Directory>;

    /// Writes changes to the control log, where they stay forever.
    fn change(&self, kind: &'static str, changes: Vec<Change>) -> Boxed<'static, Result<(), ClusterFailure>>;

    /// Returns whether any member has set this mark.
    fn is_set(&self, mark: &Mark) -> bool;

    /// Returns the topics under which a person has personal data.
    fn topics(&self, owner: PersonId) -> Vec<String>;

    /// Reads personal data. Fails if it exists but this node cannot read it.
    fn read(&self, owner: PersonId, topic: &str) -> Result<Option<Vec<u8>>, ClusterFailure>;

    /// Sets or removes personal data by topic, atomically.
    fn write(
        &self,
        owner: PersonId,
        entries: Vec<(String, Option<Vec<u8>>)>,
    ) -> Boxed<'static, Result<(), ClusterFailure>>;

    /// Erases all personal data of a person on every member. Returns the erasure request, or `None` if nothing was
    /// left.
    fn erase(&self, owner: PersonId, reason: String) -> Boxed<'static, Result<Option<RequestId>, ClusterFailure>>;

    /// Returns the audit events that hold current personal data.
    fn events(&self) -> BTreeSet<EventId>;

    /// Whether this node may sign a user in. A restricted member needs a grant for each.
    fn may_sign_in(&self, person: PersonId) -> bool;

    /// Encodes a session and signs it with this node's key.
    fn sign(&self, session: &Session) -> String;

    /// Decodes a session, if a member signed it and it has not expired.
    fn verify(&self, text: &str) -> Option<Session>;
}

/// Request of `POST /v1/users`, which creates a local account.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct UserRequest {
    /// The login name.
    pub name: String,
    /// The full name; may be empty.
    pub full_name: String,
    /// The e-mail address; may be empty.
    pub email: String,
    /// `reader`, `writer`, `operator`, `admin` or `none`.
    #[schemars(extend("enum" = ["reader", "writer", "operator", "admin", "none", null]))]
    pub role: Option<String>,
    /// Allowed classes, as for a token.
    pub classes: Option<Vec<String>>,
    /// Filter, as for a token; stored in the control log permanently.
    pub filter: String,
    /// Names of the groups to add the user to.
    pub groups: Vec<String>,
}

/// Request of `POST /v1/users/{user}/profile`. Omitted fields are unchanged.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct ProfileRequest {
    /// The login name.
    pub name: Option<String>,
    /// The full name.
    pub full_name: Option<String>,
    /// The e-mail address.
    pub email: Option<String>,
}

/// `POST /v1/users/{user}/role`
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RoleRequest {
    /// `reader`, `writer`, `operator`, `admin` or `none`.
    #[schemars(extend("enum" = ["reader", "writer", "operator", "admin", "none"]))]
    pub role: String,
    /// Classes that queries may see, as for a token.
    #[serde(default)]
    pub classes: Option<Vec<String>>,
    /// Filter, as for a token; stored in the control log permanently.
    #[serde(default)]
    pub filter: String,
}

/// Request of `PUT /v1/groups/{group}`, which replaces everything except the members.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct GroupRequest {
    /// `reader`, `writer`, `operator`, `admin` or `none`.
    #[schemars(extend("enum" = ["reader", "writer", "operator", "admin", "none", null]))]
    pub role: Option<String>,
    /// Allowed classes, as for a token.
    pub classes: Option<Vec<String>>,
    /// Filter, as for a token; stored in the control log permanently.
    pub filter: String,
    /// Identity provider groups whose members belong to this group.
    pub external: Vec<String>,
}

/// A role with its scope.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "Grant")]
pub struct GrantStatus {
    pub role: RoleName,
    /// The classes that may be queried.
    pub classes: Vec<String>,
    /// Filter applied to every query; empty if there is none.
    pub filter: String,
    /// Set if the scope may not do what its creator intended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub warning: Option<String>,
}

impl GrantStatus {
    /// Describes a grant.
    pub fn of(grant: &Grant, now: Timestamp) -> GrantStatus {
        GrantStatus {
            role: grant.role.into(),
            classes: grant.classes.iter().map(|class| class.name().to_owned()).collect(),
            filter: vigil_query::common::as_written(&grant.filter),
            warning: reading_warning(&grant.scope(), now),
        }
    }
}

/// A user.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "User")]
pub struct UserStatus {
    /// Random id that identifies the user in logs.
    pub id: String,
    /// The login name. Empty after erasure, like `full_name`, `email` and `provider`.
    pub name: String,
    /// The full name.
    pub full_name: String,
    /// The e-mail address.
    pub email: String,
    /// `local`, or the company's identity provider.
    pub provider: String,
    pub state: UserState,
    /// Creation time, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    pub created: String,
    /// The user's own role.
    pub grant: Option<GrantStatus>,
    /// Groups to which an administrator added the user.
    pub groups: Vec<String>,
    /// Only in the response to a change that may have reached another person than was meant, or keeps pages from arriving.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub warning: Option<String>,
}

open_enum! {
    /// Whether a user can sign in.
    pub enum UserState {
        Active = "active",
        Disabled = "disabled",
        Erased = "erased",
        /// This node cannot read the profile.
        Unreadable = "unreadable",
    }
}

impl UserStatus {
    /// Describes a user.
    pub fn of(person: &Person, directory: &Directory, now: Timestamp) -> UserStatus {
        let state = match (person.erased, &person.profile, person.disabled) {
            (true, ..) => UserState::Erased,
            (_, None, _) => UserState::Unreadable,
            (.., true) => UserState::Disabled,
            _ => UserState::Active,
        };
        let profile = person.profile.clone().unwrap_or_default();
        let local = if person.profile.is_some() { "local" } else { "" };
        let groups = directory.groups().filter(|group| person.groups.contains(&group.id));
        UserStatus {
            id: person.id.to_string(),
            name: profile.name,
            full_name: profile.full_name,
            email: profile.email,
            provider: profile.external.map_or_else(|| local.to_owned(), |external| external.provider),
            state,
            created: person.created.to_string(),
            grant: person.grant.as_ref().map(|grant| GrantStatus::of(grant, now)),
            groups: groups.map(|group| group.settings.name.clone()).collect(),
            warning: None,
        }
    }
}

/// All personal data stored about a user.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "Account")]
pub struct AccountReport {
    /// The user's profile and state.
    #[serde(flatten)]
    pub user: UserStatus,
    /// Data by topic. Null for secrets and for data that this node cannot read.
    pub data: BTreeMap<String, Value>,
    /// The shared documents that name the user. Only in a privacy report or an erasure.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// A group.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "Group")]
pub struct GroupStatus {
    /// The group's id.
    pub id: String,
    /// The group's name.
    pub name: String,
    /// The role granted to its members.
    pub grant: Option<GrantStatus>,
    /// Identity provider groups whose members belong to this group.
    pub external: Vec<String>,
    /// Ids of the users that an administrator added.
    pub members: Vec<String>,
}

/// A new or renewed session.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct SignedIn {
    /// The session secret, sent like a token's secret.
    pub session: String,
    /// The id of the user.
    pub user: String,
    /// Expiry time unless the session is renewed, RFC 3339.
    pub expires: String,
    /// Absolute expiry time, RFC 3339.
    pub ends: String,
}

/// The sessions of a user that have not been ended.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct SessionList {
    /// Newest first. Renewals are not recorded, so a session that has expired unused is listed until its end.
    pub sessions: Vec<ListedSession>,
    /// Why the list may be incomplete or outdated.
    pub warnings: Vec<String>,
}

/// A session, without its secret.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ListedSession {
    pub id: String,
    /// How the user signed in.
    pub method: String,
    /// When the user signed in, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    pub started: String,
    /// When it ends at the latest, RFC 3339.
    #[schemars(extend("format" = "date-time"))]
    pub ends: String,
    /// The IP address from which the user signed in; empty if unknown.
    pub address: String,
    /// What the browser or program called itself; empty if unknown.
    pub user_agent: String,
    /// Whether it is the session of this request.
    pub current: bool,
}

/// How long a node may accept a session that was revoked on another.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct SessionStatus {
    /// Seconds for which a session is valid unless it is renewed.
    pub idle_s: u64,
    /// Maximum lifetime of a session, in seconds.
    pub max_s: u64,
    /// Seconds for which this node may accept a session that a member in `unheard` has revoked; 0 if no member is
    /// offline.
    pub exposure_s: u64,
    /// The members that are offline.
    pub unheard: Vec<String>,
    /// Since when they are offline, RFC 3339. Null if one has not been seen since this node started.
    pub unheard_since: Option<String>,
}
