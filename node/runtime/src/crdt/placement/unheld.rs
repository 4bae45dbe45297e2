//! Asks the members which bodies they hold, to find those that none does.
//!
//! What gossip knows is too coarse for that: a member reports only a few of its gaps.

use std::time::Duration;

use vigil_model::ranges::{self, Ranges};
use vigil_model::{Class, LogId, NodeId};
use vigil_node::BodyRanges;

use super::PlacementService;
use crate::base::calls::{CallError, CallRefusal, Kind};

/// The request is a [`Question`]. The reply has those of its seqs at which the member holds the body, if there is one.
const KIND: Kind = "holds/1";
const ANSWER_TIME_LIMIT: Duration = Duration::from_secs(5);

type Question = (LogId, Class, Ranges);

/// A member that may hold the bodies has not answered.
#[derive(Debug, thiserror::Error)]
#[error("{name} {cause}")]
pub(super) struct Unanswered {
    name: String,
    cause: CallError,
}

impl PlacementService {
    pub(super) fn serve_holdings(&self) {
        let store = self.store.clone();
        self.calls.register_for_all(KIND, move |call| {
            let store = store.clone();
            async move {
                let question = postcard::from_bytes::<Question>(&call.request);
                let (log, class, seqs) = question.map_err(|_| CallRefusal::Failed("a malformed request".into()))?;
                let held = store.log_head(&log).map_or_else(Vec::new, |head| {
                    let stored = ranges::clip(&ranges::normalise(seqs), 0..head.seq + 1);
                    ranges::subtract(&stored, &head.absent_seqs(class))
                });
                call.replies.send(postcard::to_stdvec(&held).expect("a vector takes everything")).await
            }
        });
    }

    /// Returns those of the bodies that no other member holds.
    pub(super) async fn unheld(&self, bodies: &BodyRanges) -> Result<Ranges, Unanswered> {
        let BodyRanges { log, class, seqs } = bodies;
        let mut left = seqs.clone();
        let mut unanswered = None;
        for member in self.possible_holders(log) {
            if left.is_empty() {
                break;
            }
            let question: Question = (*log, *class, left.clone());
            match self.calls.exchange::<Ranges>(member, KIND, &question, ANSWER_TIME_LIMIT).await {
                Ok(held) => left = ranges::subtract(&left, &ranges::normalise(held)),
                Err(cause) => unanswered = Some(Unanswered { name: self.members.name(&member), cause }),
            }
        }
        match unanswered {
            Some(unanswered) if !left.is_empty() => Err(unanswered),
            _ => Ok(left),
        }
    }

    /// Returns the other members whose copies count, the author first.
    fn possible_holders(&self, log: &LogId) -> Vec<NodeId> {
        let me = self.members.me();
        let control = self.members.snapshot();
        let counts = |member: &NodeId| *member != me && (*member == log.node || control.is_full(member));
        let mut members: Vec<NodeId> = control.active_members().copied().filter(counts).collect();
        members.sort_by_key(|member| *member != log.node);
        members
    }
}
