//! Shows the pure part of detection what this node knows about its members and their events.

use std::cell::OnceCell;
use std::sync::Arc;

use vigil_crdt::control::Control;
use vigil_model::{BlockRef, EventId, NodeId, Record, Timestamp};
use vigil_watch::{Answer, DetectionRecord, Replica};

use super::context::AlertContext;
use crate::base::class_reader::sealed;

/// It is meant for one round, since it holds a snapshot.
pub(super) struct LocalReplica<'c> {
    context: &'c AlertContext,
    pub(super) control: Arc<Control>,
    look_up: OnceCell<Lookups<'c>>,
}

type Lookups<'c> = Box<dyn Fn(&EventId) -> Answer + 'c>;

impl<'c> LocalReplica<'c> {
    pub(super) fn new(context: &'c AlertContext) -> LocalReplica<'c> {
        LocalReplica { context, control: context.members.snapshot(), look_up: OnceCell::new() }
    }

    /// Parses a record of detection, unless a stolen key has signed it beyond its removal.
    pub(super) fn read(&self, id: EventId, record: &Record<'_>) -> Option<DetectionRecord> {
        if self.is_disowned(&id) {
            return None;
        }
        DetectionRecord::read(record, id.log.node)
    }
}

impl Replica for LocalReplica<'_> {
    fn name(&self, node: &NodeId) -> String {
        self.context.members.name(node)
    }

    fn is_restricted(&self, node: &NodeId) -> bool {
        self.control.is_restricted(node)
    }

    fn is_trusted(&self, event: &EventId) -> bool {
        self.control.is_trusted(&event.log, event.seq)
    }

    fn is_erased(&self, event: &EventId) -> bool {
        self.control.erasures().contains(event)
    }

    fn is_disowned(&self, event: &EventId) -> bool {
        self.control.hidden_from(&self.context.log.node, &event.log).is_some_and(|from| event.seq >= from)
    }

    fn arrived(&self, event: &EventId) -> Option<Timestamp> {
        let store = &*self.context.store;
        sealed(store, BlockRef { log: store.log_number(&event.log)?, seq: event.seq })
    }

    fn event(&self, event: &EventId) -> Answer {
        self.look_up.get_or_init(|| Box::new(self.context.evidence.lookups()))(event)
    }
}
