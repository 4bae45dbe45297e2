//! Follows the audit events from which a subsystem computes its state.
//!
//! Clients cannot write audit events, every release replicates them, and they can be erased. A record of this kind is
//! also its own audit trail, so nothing can take effect without one.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use vigil_crdt::control::Erasures;
use vigil_crdt::{LogStore, StoreError};
use vigil_model::{Class, EventId, Record, Timestamp, Value};

use crate::base::authority::Authority;
use crate::base::class_reader::{ClassReader, DAY_MS};
use crate::base::clock;
use crate::base::cluster::members::Members;
use crate::base::shared::Shared;
use crate::base::subsystem::Foundation;

/// What a follower learns next.
pub(crate) enum Followed<'a, 'r> {
    /// The state must be dropped, because records were erased or have aged. All that still count follow.
    Reset,
    Record(EventId, &'a Record<'r>),
}

/// Reads the recent audit events whose `event.action` has a prefix, except those of restricted members.
pub(crate) struct AuditLog {
    store: Arc<dyn LogStore>,
    members: Arc<Members>,
    shared: Arc<Shared>,
    authority: Authority,
    prefix: &'static str,
    window_ms: i64,
    /// `None` if the log must be read again.
    reader: Option<ClassReader>,
    replayed_at: Timestamp,
    visited: Vec<EventId>,
    /// The erasures that `visited` was last compared with.
    erasures: Erasures,
}

impl AuditLog {
    /// `window_ms` is the age up to which events are read.
    pub(crate) fn new(foundation: &Foundation, prefix: &'static str, window_ms: i64) -> AuditLog {
        AuditLog {
            store: foundation.store.clone(),
            members: foundation.members.clone(),
            shared: foundation.shared.clone(),
            authority: Authority::new(foundation.members.clone()),
            prefix,
            window_ms,
            reader: None,
            replayed_at: Timestamp::MIN,
            visited: Vec::new(),
            erasures: Erasures::default(),
        }
    }

    /// Visits the events that have become durable since the last call. After an error, the state is incomplete until a
    /// call succeeds.
    pub(crate) fn follow(&mut self, take: &mut dyn FnMut(Followed<'_, '_>)) -> Result<(), StoreError> {
        let now = clock::now();
        let upto = self.shared.durable.load(Ordering::Acquire);
        let has_aged = !self.visited.is_empty() && now > self.replayed_at.plus_millis(DAY_MS);
        if self.finds_erased_event() || self.authority.has_misjudged() || has_aged {
            self.reader = None;
        }
        if self.reader.is_none() {
            self.visited.clear();
            take(Followed::Reset);
        }
        let mut visit = |_: u64, id: EventId, record: &Record<'_>| {
            let is_wanted =
                matches!(record.get("event.action"), Some(Value::Str(name)) if name.starts_with(self.prefix));
            if is_wanted && !self.erasures.contains(&id) && self.authority.trusts(&id) {
                self.visited.push(id);
                take(Followed::Record(id, record));
            }
        };
        // Taken out, so that a panic in the middle of a batch causes a replay instead of skipping the rest.
        if let Some(mut reader) = self.reader.take() {
            let followed = reader.follow(&*self.store, upto, now, &mut visit);
            self.reader = Some(reader);
            return followed;
        }
        let from = now.plus_millis(-self.window_ms);
        self.reader = Some(ClassReader::replay(Class::Audit, &*self.store, 1..=upto, from, &mut visit)?);
        self.replayed_at = now;
        Ok(())
    }

    /// Takes in new erasures, and returns whether one of them covers an event that was visited.
    fn finds_erased_event(&mut self) -> bool {
        let control = self.members.snapshot();
        if control.erasures().is_same(&self.erasures) {
            return false;
        }
        self.erasures = control.erasures().clone();
        self.visited.iter().any(|id| self.erasures.contains(id))
    }
}
