//! The restricted member's side: asks a full member for changes, and destroys what is erased.

use std::sync::Arc;
use std::time::Duration;

use vigil_model::NodeId;

use super::{Briefing, KIND, Reply, Request};
use crate::base::calls::CallError;
use crate::base::limits::BRIEFING_ITEMS_PER_CALL_MAX;
use crate::base::subsystem::Tasks;
use crate::base::worker::{Next, Outcome, Plan, Worker};
use crate::node::briefing::PAUSE_MIN;

/// The pause between two calls while nothing changes.
const PAUSE: Duration = Duration::from_secs(2);
/// Enough for a full reply on a slow link.
const TIME_LIMIT: Duration = Duration::from_secs(60);

pub(super) fn start(briefing: &Arc<Briefing>, tasks: &Tasks) {
    // A control record may point to a new item.
    let plan = Plan::new("briefing").wake_on(tasks.control_changes()).debounce(PAUSE_MIN);
    tasks.worker(plan, Fetcher { briefing: briefing.clone(), setbacks: 0 });
    let plan = Plan::new("briefing-erasures").wake_on(tasks.control_changes());
    tasks.worker(plan.stop_when(&tasks.shared.stopped), Eraser(briefing.clone()));
}

struct Fetcher {
    briefing: Arc<Briefing>,
    /// Counts the calls that got nowhere. Each passes the turn to the next full member.
    setbacks: usize,
}

impl Worker for Fetcher {
    async fn round(&mut self) -> Outcome {
        let briefing = &self.briefing;
        if !briefing.members.is_restricted() {
            return Ok(Next::OnChange);
        }
        let mut candidates = briefing.calls.connected_full_members();
        candidates.retain(|member| briefing.rows.is_reachable(member));
        if let Some(&member) = candidates.get(self.setbacks % candidates.len().max(1)) {
            match ask(briefing, member, self.setbacks).await {
                Ok(true) => return Ok(Next::After(PAUSE_MIN)),
                Ok(false) => self.setbacks += usize::from(!briefing.lacking().is_empty() || !briefing.stands_by()),
                Err(error) => {
                    tracing::debug!(%member, %error, "got no briefing; trying the next full member");
                    self.setbacks += 1;
                }
            }
        }
        Ok(Next::OnChangeOrAfter(PAUSE))
    }
}

/// Returns whether anything new has arrived.
async fn ask(briefing: &Briefing, member: NodeId, setbacks: usize) -> Result<bool, CallError> {
    // Items that no member can read must not keep the others from being asked for.
    let lacking = briefing.lacking();
    let batches: Vec<_> = lacking.chunks(BRIEFING_ITEMS_PER_CALL_MAX).collect();
    let wanted = batches.get(setbacks % batches.len().max(1)).map(|batch| batch.to_vec()).unwrap_or_default();
    let request = Request { known: briefing.held().contents.hash(), wanted };
    let reply: Reply = briefing.calls.exchange(member, KIND, &request, TIME_LIMIT).await?;
    let has_news = reply.contents.is_some() || !reply.items.is_empty();
    if has_news {
        tracing::debug!(%member, items = reply.items.len(), "the briefing has changed");
    }
    tokio::task::block_in_place(|| briefing.take(member, reply));
    Ok(has_news)
}

/// A worker of its own, so that an erasure never waits for a call.
struct Eraser(Arc<Briefing>);

impl Worker for Eraser {
    async fn round(&mut self) -> Outcome {
        if !self.0.held().items.is_empty() {
            tokio::task::block_in_place(|| self.0.drop_erased());
        }
        Ok(Next::OnChange)
    }
}
