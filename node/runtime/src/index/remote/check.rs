//! Finds out, without reading any body, whether the members answer for everything that this node lacks.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join_all;
use vigil_backend::{HolderCheck, Missing, QueryFailure, requester};
use vigil_model::{Class, NodeId};
use vigil_query::TimeRange;

use super::{Answered, Gathered, Lacking, Remote, Request, Share, failed};
use crate::base::calls::{CallError, Kind};
use crate::base::task::blocking;

/// Question and result are empty; the covered blocks are the answer.
const KIND: Kind = "holdings/1";
/// When the next holder is asked as well, and when one counts as busy. `vigil sync` waits only ten seconds longer.
const TIMEOUT: Duration = Duration::from_secs(1);
const CALL_LIMIT: Duration = Duration::from_secs(3);

impl Remote {
    /// Answers from now on the checks of other members.
    pub(crate) fn serve_checks(self: &Arc<Remote>) {
        let remote = self.clone();
        self.serve_holders(KIND, move |asked| {
            let inventory = remote.inventory(asked.class, None).map_err(failed)?;
            Ok(Answered { covered: remote.coverable(&inventory, &asked.share, &TimeRange::ALL), result: Vec::new() })
        });
    }

    /// See [`vigil_backend::SearchBackend::check_holders`].
    pub(crate) async fn check(self: Arc<Remote>) -> Result<Option<HolderCheck>, QueryFailure> {
        let mut holders = BTreeSet::new();
        let mut missing = Vec::new();
        for (answered, unanswered) in try_join_all(Class::ALL.map(|class| self.check_class(class))).await? {
            holders.extend(answered.iter().map(|member| self.members.name(member)));
            missing.extend(unanswered);
        }
        let lacks_events = !(holders.is_empty() && missing.is_empty());
        Ok(lacks_events.then(|| HolderCheck { answered_by: holders.into_iter().collect(), missing }))
    }

    /// Returns those of the blocks for whose bodies one member answers.
    pub(crate) async fn held_by(
        self: &Arc<Remote>,
        member: NodeId,
        class: Class,
        blocks: Share,
    ) -> Result<Share, CallError> {
        let request = Arc::new(self.holdings_request(class, blocks.clone()));
        Ok(self.clone().call_while_heard(member, blocks, request).await?.0)
    }

    fn holdings_request(&self, class: Class, required: Share) -> Request<()> {
        Request {
            kind: KIND,
            class,
            lacking: Lacking { required, ..Lacking::default() },
            question: Vec::new(),
            decode: Box::new(|_, _| Ok(())),
            supervisor: self.memory.supervise(requester::current()),
        }
    }

    /// Returns the members that have answered, and what none has.
    async fn check_class(self: &Arc<Remote>, class: Class) -> Result<(Vec<NodeId>, Vec<Missing>), QueryFailure> {
        let remote = self.clone();
        let inventory = blocking(move || remote.inventory(class, None)).await?;
        let inventory = inventory.map_err(|error| QueryFailure::Failed(error.to_string()))?;
        let lacking = self.lacking(&inventory, &TimeRange::ALL).required;
        let required = lacking.without(&self.lost_among(class, &lacking));
        let request = self.holdings_request(class, required);
        let Gathered { parts, unanswered, failures, .. } = self.ask_within(request, TIMEOUT, CALL_LIMIT).await;
        let remote = self.clone();
        let missing = blocking(move || remote.missing(class, &TimeRange::ALL, &unanswered, &failures)).await?;
        Ok((parts.into_iter().map(|(member, ())| member).collect(), missing))
    }
}
