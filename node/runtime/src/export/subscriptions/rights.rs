//! Who may use a subscription.
//!
//! Readers share one position. One that saw less than another would move it past the other's events, so all must see
//! exactly what the creator saw.

use serde::{Deserialize, Serialize};
use vigil_backend::Access;
use vigil_crdt::control::Role;
use vigil_model::Class;
use vigil_query::Denied;
use vigil_subscriptions::Topic;

use super::FeedError;

/// Callers with equal rights see the same events of a topic.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Rights {
    /// The filter of the scope.
    filter: String,
    /// Whether that includes the records of legal holds, which only administrators see.
    holds: bool,
    /// Whether that includes the copies of log events in audit events and findings. `None` for other topics, and if an earlier
    /// release created the subscription.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    copies: Option<bool>,
}

impl Rights {
    /// Fails if the caller may not read the topic at all.
    pub(super) fn of(access: &Access, topic: Topic) -> Result<Rights, FeedError> {
        let classes = access.scope.classes;
        let filter = vigil_query::common::comparable(access.scope.filter.trim());
        let sees_incidents = access.sees_incidents();
        let holds = access.role == Role::Admin;
        match topic {
            Topic::Class(class) if !classes.has(class) => Err(Denied { class, classes }.into()),
            Topic::Incidents if !sees_incidents => Err(FeedError::IncidentsDenied),
            Topic::Class(Class::Audit) => Ok(Rights { filter, holds, copies: Some(sees_incidents) }),
            Topic::Class(Class::Findings) => Ok(Rights { filter, holds: false, copies: Some(sees_incidents) }),
            Topic::Class(Class::Control) => Ok(Rights { filter, holds, copies: None }),
            Topic::Class(_) | Topic::Incidents => Ok(Rights { filter, holds: false, copies: None }),
        }
    }

    /// Whether a reader may share a subscription that was created with these rights.
    pub(super) fn admit(&self, reader: &Rights) -> bool {
        let sees_same_copies = self.copies.is_none() || self.copies == reader.copies;
        self.filter == reader.filter && self.holds == reader.holds && sees_same_copies
    }
}

/// Whether the caller may list and delete every subscription.
pub(super) fn manages_all(access: &Access) -> bool {
    matches!(access.role, Role::Operator | Role::Admin) && !access.is_limited()
}
