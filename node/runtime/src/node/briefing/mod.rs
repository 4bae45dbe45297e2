//! Gives a restricted member the few records of other members that it needs, and keeps them there.
//!
//! Bodies are replicated whole, and a restricted member gets neither the audit events nor the findings of others. It asks a
//! full member for a *briefing* instead:
//!
//! ```text
//! restricted member                       full member
//! fetch ── hash of its contents, wanted ──► serve: works out what this caller may have
//! held  ◄─ new contents, wanted items ─────┘
//! ```
//!
//! An item is the decrypted content of one event, and has that event's id. The pointers and erasures in the control log
//! therefore apply to it as they do on any member, and no key leaves the full members.

mod fetch;
mod held;
pub(crate) mod topics;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use vigil_backend::Status;
use vigil_model::{EventId, Hash, IncidentId};
use vigil_respond::Cover;

pub(crate) use self::held::{Briefing, Held};
use crate::base::calls::Kind;
use crate::base::error::RunError;
use crate::base::subsystem::{Subsystem, Tasks};
use crate::crdt::retention::hold_filter;

pub(crate) const KIND: Kind = "briefing/1";
/// The shortest time between two calls of one member, since each takes some of the notifying worker's.
pub(crate) const PAUSE_MIN: Duration = Duration::from_millis(200);

/// What a full member has for one restricted member.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Contents {
    pub(crate) items: BTreeSet<EventId>,
    /// The incidents on which its decisions count.
    pub(crate) own_incidents: BTreeSet<IncidentId>,
    /// The notifications that the full member sends for it; `None` while that one lacks its findings.
    pub(crate) cover: Option<Cover>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Request {
    pub(crate) known: Hash,
    pub(crate) wanted: Vec<EventId>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Reply {
    /// `None` if the caller knows them.
    pub(crate) contents: Option<Contents>,
    pub(crate) items: Vec<(EventId, Vec<u8>)>,
}

impl Contents {
    pub(crate) fn hash(&self) -> Hash {
        Hash::of("vigil briefing v1", &postcard::to_vec(self).expect("a vector takes everything"))
    }
}

impl Subsystem for Arc<Briefing> {
    fn start(&mut self, tasks: &mut Tasks) -> Result<(), RunError> {
        fetch::start(self, tasks);
        Ok(())
    }

    fn status(&self, status: &mut Status) {
        if !self.members.is_restricted() {
            return;
        }
        status.restricted = Some(self.restricted_status());
        status.warnings.extend(self.warnings());
        for hold in self.members.snapshot().holds().active() {
            if hold_filter::read(hold, &*self.rows.store).is_none() {
                status.warnings.push(format!(
                    "the legal hold {} keeps all events of its classes and times here, because a restricted member \
                     cannot read its filter",
                    hold.name
                ));
            }
        }
    }
}
