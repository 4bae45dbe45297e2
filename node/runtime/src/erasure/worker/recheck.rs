//! Verifies this node's erasure receipts against its log after startup.
//!
//! An earlier release reported events as destroyed that still existed when erasures overlapped in a block. Mismatches
//! are reported to the state machine, which corrects the receipt and processes the request again. Each receipt is
//! checked once: a file records the newest one checked. With legal holds, all are checked at every start, since a body
//! that was fetched again just before a crash may have brought back events that a hold kept elsewhere.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use crossbeam_channel::Sender;
use vigil_crdt::StoreError;
use vigil_crdt::control::{Erasures, Holds, Receipt, Request};
use vigil_data_dir::CHECKED_RECEIPTS_FILE;
use vigil_model::{NodeId, Timestamp};
use vigil_node::Node;

use super::ErasureContext;
use crate::base::shared::Shared;
use crate::base::worker::{BlockingWorker, Next, Outcome};
use crate::base::writing::message::CoreMessage;
use crate::crdt::retention::hold_filter;

/// The receipt check of a starting node.
pub(crate) struct Recheck {
    erasing: ErasureContext,
    erasures: Erasures,
    holds: Holds,
    me: NodeId,
    path: PathBuf,
    shared: Arc<Shared>,
    core: Sender<CoreMessage>,
}

impl BlockingWorker for Recheck {
    fn round(&mut self) -> Outcome {
        self.check();
        Ok(Next::Never)
    }
}

impl Recheck {
    pub(crate) fn new(
        data_dir: &Path,
        node: &Node,
        erasing: &ErasureContext,
        shared: Arc<Shared>,
        core: Sender<CoreMessage>,
    ) -> Recheck {
        let control = node.control();
        let erasures = control.erasures().clone();
        let holds = control.holds().clone();
        Recheck {
            erasing: erasing.clone(),
            erasures,
            holds,
            me: node.log().node,
            path: data_dir.join(CHECKED_RECEIPTS_FILE),
            shared,
            core,
        }
    }

    /// Checks the receipts that are newer than those checked at the last start.
    fn check(&self) {
        let has_had_holds = self.holds.all().next().is_some();
        let since = if has_had_holds { Timestamp::MIN } else { self.checked() };
        let mut newest = since;
        let mut all_true = true;
        for (id, request) in self.erasures.requests() {
            let receipt = self.erasures.receipts(id).get(&self.me);
            let Some(receipt) = receipt.filter(|it| it.at > since && it.covers(request)) else {
                continue;
            };
            if self.shared.is_stopping() {
                return;
            }
            newest = newest.max(receipt.at);
            match self.left(request, receipt) {
                Ok(0) => {}
                Ok(left) => {
                    all_true = false;
                    tracing::warn!(request = %id, left, "events reported as erased still exist; erasing them now");
                    // The core thread is gone only during shutdown; the events are then found at the next
                    // start.
                    let _ = self.core.send(CoreMessage::Undone { request: *id, left });
                }
                Err(error) => {
                    all_true = false;
                    tracing::warn!(request = %id, %error, "cannot check whether the events are erased; retrying at \
                        the next start");
                }
            }
        }
        if all_true
            && newest > since
            && let Err(error) = std::fs::write(&self.path, newest.0.to_string())
        {
            tracing::warn!(%error, path = %self.path.display(), "receipts will be checked again at the next start");
        }
    }

    /// Returns how many events of a request are in the log although its receipt says otherwise. Hides those under no
    /// legal hold.
    fn left(&self, request: &Request, receipt: &Receipt) -> Result<u64, StoreError> {
        let legal_holds = hold_filter::legal_holds(&self.holds, &*self.erasing.store);
        let mut free = Vec::new();
        let mut count = 0;
        for (log, seq, class, offsets) in request.bodies() {
            let Some(found) = self.erasing.find(log, seq, class, offsets, &legal_holds)? else { continue };
            count += (found.free.offsets.len() + found.held.len()) as u64;
            free.push(found.free);
        }
        self.erasing.erasure_mask.hide(&free);
        Ok(count.saturating_sub(receipt.held))
    }

    /// The time of the newest receipt that was checked.
    fn checked(&self) -> Timestamp {
        let text = std::fs::read_to_string(&self.path).unwrap_or_default();
        text.trim().parse().map_or(Timestamp::MIN, Timestamp)
    }
}
