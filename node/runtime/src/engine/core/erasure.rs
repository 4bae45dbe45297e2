//! Erasure on the core thread: has events hidden as soon as a request is known, and dispatches erase and purge jobs.

use std::ops::Range;

use vigil_crdt::control::Target;
use vigil_model::{Class, LogId, RequestId};
use vigil_node::{Input, WriteFailure};

use super::Core;
use crate::erasure::worker::{EraseJob, EraserMessage, Known, PurgeJob};

impl Core {
    /// Hides the events of newly known erasure requests from local queries.
    pub(super) fn hide_known(&mut self) {
        if !std::mem::take(&mut self.to_hide) {
            return;
        }
        let control = self.node.control();
        if control.erasures().is_empty() {
            return;
        }
        let open = self.node.open_erasures().into_iter();
        let fresh = open.filter(|(id, events)| self.hidden.get(id).is_none_or(|hidden| hidden < events));
        let fresh: Vec<(RequestId, u64)> = fresh.collect();
        if fresh.is_empty() {
            return;
        }
        let requests = fresh.iter().map(|(id, _)| *id).collect();
        let erasures = control.erasures().clone();
        let holds = control.holds().clone();
        let known = EraserMessage::Known(Box::new(Known { requests, erasures, holds }));
        match self.workers.eraser.try_send(known) {
            Ok(()) => self.hidden.extend(fresh),
            // The queue is full: retry after the next input.
            Err(_) => self.to_hide = true,
        }
    }

    /// See [`vigil_node::Effect::Erase`].
    pub(super) fn erase(&mut self, request: RequestId, targets: Vec<Target>) {
        self.shared.forget_quoted_input();
        let holds = self.node.control().holds().clone();
        let job = EraserMessage::Erase(Box::new(EraseJob { request, targets, holds }));
        if self.workers.eraser.try_send(job).is_err() {
            let outcome = Err(WriteFailure::Io("too many erasure jobs are queued".to_owned()));
            self.follow_ups.push(Input::Erased { request, outcome });
        }
    }

    /// See [`vigil_node::Effect::Purge`].
    pub(super) fn purge(&self, ranges: Vec<(LogId, Class, Range<u64>)>, requests: Vec<RequestId>) {
        let (upto, purged) = self.workers.stale.hand_over(ranges.clone());
        self.workers.index_purges.raise();
        // Only one job runs at a time, so the channel has capacity. If the thread is gone, the node is stopping.
        let _ = self.workers.purger.try_send(PurgeJob { ranges, requests, upto, purged });
    }
}
