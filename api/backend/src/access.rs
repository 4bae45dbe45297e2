//! The identity and permissions of an authenticated caller.

use vigil_accounts::Session;
use vigil_crdt::control::{Role, Scope, TokenId};
use vigil_model::{Class, ClassSet};

/// The classes that clients send.
pub(crate) const INGESTED_CLASSES: ClassSet = ClassSet::one(Class::Logs).with(Class::Metrics).with(Class::Traces);

/// What a reader without a scope sees, in a cluster that keeps its audit log from such readers.
pub const READER_CLASSES: ClassSet = INGESTED_CLASSES.with(Class::Findings);

/// A caller's identity and permissions.
#[derive(Clone, Debug, PartialEq)]
pub struct Access {
    /// The token. `None` for a user session, and on loopback without tokens.
    pub token: Option<TokenId>,
    /// The session of a signed-in user.
    pub session: Option<Session>,
    /// Name in audit events: the token's name, `user:ID`, or `local`.
    pub name: String,
    /// The caller's role.
    pub role: Role,
    /// The classes and filter that restrict the role.
    pub scope: Scope,
}

impl Access {
    /// Identifies the caller for rate limits and idempotency keys. `None` on loopback without tokens.
    pub fn key(&self) -> Option<TokenId> {
        self.token.or_else(|| self.session.as_ref()?.person.0.first_chunk().copied().map(TokenId))
    }

    /// Returns whether this is a user without any role that the route accepts.
    pub fn lacks_role(&self) -> bool {
        self.session.is_some() && self.scope.classes.is_empty()
    }

    /// Returns whether there may be events that the caller cannot see. Control records and samples are not events.
    /// Spans do not count either, so that older tokens keep their rights; whatever handles spans checks their class.
    pub fn is_limited(&self) -> bool {
        !self.sees_all_of(ClassSet::one(Class::Logs).with(Class::Audit).with(Class::Findings))
    }

    /// Like [`Access::is_limited`], but lacking only the audit log does not count. This decides about what every plain
    /// reader may see, such as rules and schedules.
    pub fn is_scoped(&self) -> bool {
        // In an earlier release, leaving out `audit` also took the documents away. An upgrade must not give them back.
        let is_plain_reader = self.sees_all_of(READER_CLASSES) && !self.scope.is_of_earlier_release();
        self.is_limited() && !is_plain_reader
    }

    /// Returns whether the caller may see incidents, and what was copied from them. They expose values of any log event.
    pub fn sees_incidents(&self) -> bool {
        self.sees_all_of(ClassSet::one(Class::Logs).with(Class::Findings))
    }

    fn sees_all_of(&self, classes: ClassSet) -> bool {
        self.scope.filter.trim().is_empty() && classes.without(self.scope.classes).is_empty()
    }
}
