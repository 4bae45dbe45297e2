//! Asks the members about deleted bodies that a hold, a keep rule or a longer age may have kept on one of them.
//!
//! Until all have answered that they lack such a body, no answer that needs it can be complete without asking them.

use std::collections::BTreeMap;
use std::time::Duration;

use vigil_model::ranges::Ranges;
use vigil_model::{Class, LogId};
use vigil_node::BodyRanges;

use super::PlacementService;
use crate::base::clock::Instant;
use crate::base::task::blocking;
use crate::base::worker::{Next, Outcome, Worker};

/// Interval between rounds while the fate of some bodies is in doubt.
pub(super) const CHECK_EVERY: Duration = Duration::from_secs(2);
/// For how long the same question is not repeated. Held bodies stay in doubt for long, and members may be offline.
const ASK_AGAIN_AFTER: Duration = Duration::from_secs(10);

pub(super) struct Doubts {
    service: PlacementService,
    /// The last question about each class of a log, and when it was asked.
    asked: BTreeMap<(LogId, Class), (Ranges, Instant)>,
}

impl Doubts {
    pub(super) fn new(service: PlacementService) -> Doubts {
        Doubts { service, asked: BTreeMap::new() }
    }
}

impl Worker for Doubts {
    async fn round(&mut self) -> Outcome {
        let now = Instant::now();
        self.asked.retain(|_, (_, asked_at)| now < *asked_at + ASK_AGAIN_AFTER);
        let service = self.service.clone();
        let doubtful = blocking(move || service.ask(|replica| replica.doubtful())).await?;
        if doubtful.is_empty() {
            return Ok(Next::OnChange);
        }
        for bodies in doubtful {
            let BodyRanges { log, class, .. } = bodies;
            if self.asked.get(&(log, class)).is_some_and(|(seqs, _)| *seqs == bodies.seqs) {
                continue;
            }
            self.asked.insert((log, class), (bodies.seqs.clone(), now));
            match self.service.unheld(&bodies).await {
                Ok(unheld) => {
                    let retention = self.service.retention.clone();
                    blocking(move || retention.gaps.remember(|known| known.note_unheld(&bodies, unheld))).await?;
                }
                Err(why) => tracing::debug!(%log, %why, "cannot tell yet whether a member holds deleted bodies"),
            }
        }
        Ok(Next::After(CHECK_EVERY))
    }
}
