//! Withdraws an accepted loss once its events are on this node, as after an import. Otherwise nobody would watch
//! their copies, and they would count as lost whenever this node is offline.

use vigil_crdt::StoreError;
use vigil_crdt::control::{ExpiredRange, Op};
use vigil_crdt::limits::EXPIRE_RANGES_MAX;
use vigil_model::ranges;

use super::PlacementService;
use crate::base::task::blocking;
use crate::base::worker::{Next, Outcome, Worker};

pub(super) struct RecoveredBodies(pub(super) PlacementService);

impl Worker for RecoveredBodies {
    async fn round(&mut self) -> Outcome {
        let service = self.0.clone();
        let control = service.members.snapshot();
        if control.accepted_losses().next().is_none() || !control.is_full(&service.members.me()) {
            return Ok(Next::OnChange);
        }
        for op in blocking(move || service.due_withdrawals()).await?? {
            tracing::info!("withdrawing an accepted loss: {}", op.describe());
            self.0.admin.change(op).await?;
        }
        Ok(Next::OnChange)
    }
}

impl PlacementService {
    fn due_withdrawals(&self) -> Result<Vec<Op>, StoreError> {
        let mut due = Vec::new();
        for (log, class, loss) in self.members.snapshot().accepted_losses() {
            let Some(head) = self.store.log_head(&log) else { continue };
            let mut recovered = Vec::new();
            for seqs in ranges::subtract(&ranges::clip(&loss.seqs, 0..head.seq + 1), &head.absent_seqs(class)) {
                // A loss also spans blocks that never had a body of the class.
                let first_stored = self.store.sequences(head.number, class, seqs.start, 1)?;
                if first_stored.iter().any(|seq| seqs.contains(seq)) {
                    recovered.push(ExpiredRange { log, class, seqs });
                }
            }
            let record = |ranges: &[ExpiredRange]| Op::WithdrawLoss { accepted_at: loss.at, ranges: ranges.to_vec() };
            due.extend(recovered.chunks(EXPIRE_RANGES_MAX).map(record));
        }
        Ok(due)
    }
}
