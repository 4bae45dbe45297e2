//! Activations of erasable documents.
//!
//! Each is a topic of its own beside the versions, so the control log learns neither the id nor a hash of the text. It
//! holds a copy of its version, which thus stays in force however many drafts follow. The highest order wins, and a
//! node that cannot read an activation yet keeps the previous one.

use serde::{Deserialize, Serialize};
use vigil_crdt::control::Authorship;
use vigil_crdt_automerge::Version;
use vigil_model::{Hash, NodeId, Timestamp};

/// What the last part of an activation's topic begins with.
pub(super) const TOPIC_MARK: &str = "active-";
/// Activations that are kept of a document.
pub(super) const ACTIVATIONS_MAX: usize = 20;

/// Turns a stored version into its activation. With an empty text, it deactivates the document.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Stamp {
    /// The author's clock, or just after the latest activation that it knew.
    order: i64,
    /// Nanoseconds since 1970.
    at: i64,
    /// The key of the node.
    by: String,
}

impl Stamp {
    /// Returns a stamp that wins over `last`, even if this node's clock is behind.
    pub(super) fn after(last: Option<&Activation>, authorship: Authorship) -> Stamp {
        let at = authorship.at.0;
        let order = last.map_or(at, |last| at.max(last.order.saturating_add(1)));
        Stamp { order, at, by: Hash(authorship.by.0).to_hex() }
    }
}

/// An activation that was read from the store.
pub(super) struct Activation {
    pub(super) topic: String,
    pub(super) order: i64,
    pub(super) authorship: Authorship,
    /// `None` deactivates.
    pub(super) version: Option<Version>,
}

impl Activation {
    pub(super) fn new(topic: &str, stamp: &Stamp, version: Version) -> Option<Activation> {
        Some(Activation {
            topic: topic.to_owned(),
            order: stamp.order,
            authorship: Authorship { at: Timestamp(stamp.at), by: NodeId(Hash::from_hex(&stamp.by)?.0) },
            version: if version.text.is_empty() { None } else { Some(version) },
        })
    }
}

pub(super) fn is_activation(topic: &str) -> bool {
    topic.rsplit('.').next().is_some_and(|name| name.starts_with(TOPIC_MARK))
}
