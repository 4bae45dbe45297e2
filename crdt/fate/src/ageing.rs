//! Tells from its header whether a body has expired on all members, even if no mark says so yet.
//!
//! An author marks expired blocks only now and then, and a removed or restricted one never does.

use vigil_crdt::control::{Control, StoragePolicy};
use vigil_model::{Class, Header, NodeId, Timestamp};

use crate::bodies::BodyInfo;

/// How one class of an author's events ages, at one moment.
#[derive(Clone, Copy)]
pub struct Ageing<'a> {
    /// See [`Control::ageing_policy`].
    policy: Option<&'a StoragePolicy>,
    class: Class,
    now: Timestamp,
    may_be_protected: bool,
}

impl<'a> Ageing<'a> {
    pub fn of(control: &'a Control, author: &NodeId, class: Class, now: Timestamp) -> Ageing<'a> {
        let policy = control.ageing_policy(author, class);
        let may_be_protected = policy.is_none_or(|policy| control.may_protect(policy, class));
        Ageing { policy, class, now, may_be_protected }
    }

    /// Whether the events expire at some age.
    pub fn has_rule(&self) -> bool {
        self.policy.is_some()
    }

    /// Whether a legal hold or a keep rule may keep some events beyond that age.
    pub(crate) fn may_be_protected(&self) -> bool {
        self.may_be_protected
    }

    /// Whether the block has a body of the class that has expired, unless a guard protects it.
    pub fn is_past_age(&self, header: &Header) -> bool {
        let body = BodyInfo::of(header, self.class);
        self.policy.zip(body).is_some_and(|(policy, body)| policy.has_expired(self.class, body.aged_from(), self.now))
    }

    /// Whether the block has a body of the class that no rule and no hold needs.
    pub fn has_expired(&self, header: &Header) -> bool {
        self.is_past_age(header) && !self.may_be_protected
    }
}
