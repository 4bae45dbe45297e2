//! Asks the members which bodies they hold, to find those that none does.

use std::time::Duration;

use vigil_fate::{Holding, Unheld, members_to_ask};
use vigil_model::ranges::Ranges;
use vigil_model::{Class, LogId};
use vigil_node::BodyRanges;

use super::PlacementService;
use crate::base::calls::{CallError, CallRefusal, Kind};

/// The request is a [`Question`]. The reply is a [`Holding`].
const KIND: Kind = "holds/1";
const ANSWER_TIME_LIMIT: Duration = Duration::from_secs(5);

type Question = (LogId, Class, Ranges);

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
                let answer = Holding::of(&*store, BodyRanges { log, class, seqs });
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
        let mut unheld = Unheld::among(seqs.clone());
        let mut unanswered = None;
        let members = members_to_ask(&self.members.snapshot(), self.members.me(), log);
        for member in members {
            if unheld.seqs.is_empty() {
                break;
            }
            let question: Question = (*log, *class, unheld.seqs.clone());
            match self.calls.exchange::<Holding>(member, KIND, &question, ANSWER_TIME_LIMIT).await {
                Ok(answer) => unheld.add(member, answer),
                Err(cause) => unanswered = Some(Unanswered { name: self.members.name(&member), cause }),
            }
        }
        match unanswered {
            Some(unanswered) if !unheld.seqs.is_empty() => Err(unanswered),
            _ => Ok(unheld),
        }
    }
}
