//! The worker that gives the archive keys to new members. It also runs on members without cold storage, and never waits
//! for a bucket.

use std::sync::Arc;
use std::time::Duration;

use vigil_model::NodeId;

use crate::base::clock::Instant;
use crate::base::worker::{BlockingWorker, Next, Outcome};
use crate::crdt::cold_storage::ColdStorage;

/// How long the node that admitted a member has to give it the keys before the others do. Each copy stays for ever.
const HEAD_START: Duration = Duration::from_secs(5);

pub(crate) struct KeySharing {
    cold_storage: Arc<ColdStorage>,
    /// When to give the keys that members lack now.
    due: Option<Instant>,
}

impl KeySharing {
    pub(crate) fn new(cold_storage: Arc<ColdStorage>) -> KeySharing {
        KeySharing { cold_storage, due: None }
    }
}

impl BlockingWorker for KeySharing {
    fn round(&mut self) -> Outcome {
        let control = self.cold_storage.members.snapshot();
        let me = self.cold_storage.members.me();
        let lacking = self.cold_storage.members_lacking_keys(&control);
        if lacking.is_empty() || !control.is_full(&me) {
            self.due = None;
            return Ok(Next::OnChange);
        }
        let was_admitted_here = |node: &NodeId| control.member(node).is_some_and(|member| member.by == me);
        let wait = if lacking.iter().any(was_admitted_here) { Duration::ZERO } else { HEAD_START };
        let left = self.due.get_or_insert(Instant::now() + wait).saturating_duration_since(Instant::now());
        if !left.is_zero() {
            return Ok(Next::After(left));
        }
        self.cold_storage.share_keys()?;
        self.due = None;
        Ok(Next::OnChange)
    }
}
