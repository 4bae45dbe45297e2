//! Asks the members which bodies they hold, to find those that none does.
//!
//! What gossip knows is too coarse for that: a member reports only a few of its gaps.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use vigil_crdt::Dropped;
use vigil_model::ranges::{self, Ranges};
use vigil_model::{Class, LogId, NodeId};
use vigil_node::BodyRanges;

use super::PlacementService;
use crate::base::calls::{CallError, CallRefusal, Kind};

/// The request is a [`Question`]. The reply is an [`Answer`].
const KIND: Kind = "holds/1";
const ANSWER_TIME_LIMIT: Duration = Duration::from_secs(5);

type Question = (LogId, Class, Ranges);

#[derive(Default, Serialize, Deserialize)]
struct Answer {
    /// The asked seqs at which the member holds the body, if there is one.
    held: Ranges,
    deleted_by_rule: Ranges,
}

/// Bodies that no other member holds.
pub(crate) struct Unheld {
    pub(crate) seqs: Ranges,
    /// Those among them that no member has deleted by a rule.
    pub(crate) unexplained: Ranges,
}

/// A member that may hold the bodies has not answered.
#[derive(Debug, thiserror::Error)]
#[error("{name} {cause}")]
pub(crate) struct Unanswered {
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
                let answer = store.log_head(&log).map_or_else(Answer::default, |head| {
                    let stored = ranges::clip(&ranges::normalise(seqs), 0..head.seq + 1);
                    Answer {
                        held: ranges::subtract(&stored, &head.absent_seqs(class)),
                        deleted_by_rule: head.dropped.get(&class).map_or_else(Vec::new, Dropped::by_rule),
                    }
                });
                call.replies.send(postcard::to_vec(&answer).expect("a vector takes everything")).await
            }
        });
    }

    /// Returns those of the bodies that no other member holds.
    pub(crate) async fn unheld(&self, bodies: &BodyRanges) -> Result<Unheld, Unanswered> {
        // The members are asked one by one, so a body that changes its holder meanwhile escapes the first round.
        let first = self.ask_members(bodies).await?;
        self.ask_members(&BodyRanges { seqs: first.seqs, ..*bodies }).await
    }

    async fn ask_members(&self, bodies: &BodyRanges) -> Result<Unheld, Unanswered> {
        let BodyRanges { log, class, seqs } = bodies;
        let mut left = seqs.clone();
        let mut by_rule = Ranges::new();
        let mut unanswered = None;
        for member in self.possible_holders(log) {
            if left.is_empty() {
                break;
            }
            let question: Question = (*log, *class, left.clone());
            match self.calls.exchange::<Answer>(member, KIND, &question, ANSWER_TIME_LIMIT).await {
                Ok(answer) => {
                    left = ranges::subtract(&left, &ranges::normalise(answer.held));
                    by_rule = ranges::union(&by_rule, &ranges::normalise(answer.deleted_by_rule));
                }
                Err(cause) => unanswered = Some(Unanswered { name: self.members.name(&member), cause }),
            }
        }
        match unanswered {
            Some(unanswered) if !left.is_empty() => Err(unanswered),
            _ => Ok(Unheld { unexplained: ranges::subtract(&left, &by_rule), seqs: left }),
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
