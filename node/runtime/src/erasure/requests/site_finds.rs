//! Lets a restricted member add the events that it has found to an erasure, which it cannot write itself.
//!
//! A full member writes them for it, but only those that no other member holds. The others are left to the searches of
//! their holders, so a stolen node cannot use an open search to wipe its trail.

use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use vigil_backend::{ClusterFailure, FailureKind, fail};
use vigil_model::{Class, EventId, NodeId, RequestId};

use super::Privacy;
use crate::base::calls::{Call, CallError, CallRefusal, Kind};
use crate::base::limits::ERASURE_FINDS_PER_CALL_MAX;
use crate::index::remote::{Share, failed};

/// The request is [`Finds`], and the reply the number of events that were added.
const KIND: Kind = "erasure-finds/1";
const TIME_LIMIT: Duration = Duration::from_secs(60);

#[derive(Serialize, Deserialize)]
struct Finds {
    request: RequestId,
    events: Vec<EventId>,
}

impl Privacy {
    /// Resolves once a full member has dealt with all of the events.
    pub(super) async fn report_site_finds(&self, request: RequestId, events: &[EventId]) -> Result<(), ClusterFailure> {
        for events in events.chunks(ERASURE_FINDS_PER_CALL_MAX) {
            let finds = Finds { request, events: events.to_vec() };
            let mut outcome = Err(CallError::Unreachable);
            for member in self.calls.connected_full_members() {
                outcome = self.calls.exchange::<usize>(member, KIND, &finds, TIME_LIMIT).await;
                if outcome.is_ok() {
                    break;
                }
            }
            let unrecorded = |error| format!("a full member must record what this node has found, but {error}");
            outcome.map_err(|error| fail(FailureKind::Unavailable, "not_written", &unrecorded(error), ""))?;
        }
        Ok(())
    }

    pub(super) fn serve_site_finds(self: &Arc<Privacy>) {
        let privacy = self.clone();
        self.calls.register_for_all(KIND, move |call| privacy.clone().take_site_finds(call));
    }

    async fn take_site_finds(self: Arc<Privacy>, call: Call) -> Result<(), CallRefusal> {
        let Finds { request, events } =
            postcard::from_bytes(&call.request).map_err(|_| failed("a malformed request"))?;
        let control = self.members.snapshot();
        let is_due = control.search_due(&request, &call.caller).is_some();
        let (Some(search), Some(known)) = (control.open_search(&request), control.erasures().request(&request)) else {
            return Err(failed("it knows no such search"));
        };
        if !is_due || events.len() > ERASURE_FINDS_PER_CALL_MAX {
            return Err(failed("it does not expect these events"));
        }
        let mut added = Vec::new();
        for class in Class::ALL {
            if class == Class::Control || !search.classes.has(class) {
                continue;
            }
            let of_class: Vec<EventId> =
                events.iter().filter(|id| id.class == class && !known.contains(id)).copied().collect();
            let blocks: Share = of_class.iter().map(|id| (id.log, id.seq)).collect();
            let unshared = self.held_only_by(call.caller, class, &blocks).await?;
            added.extend(of_class.into_iter().filter(|id| unshared.contains(&id.log, id.seq)));
        }
        let count = added.len();
        tracing::debug!(%request, member = %call.caller, found = events.len(), added = count, "a restricted member has searched");
        if count > 0 {
            let added = self.with_copies(added).await.map_err(failed)?;
            self.write(request, added, &known.reason).await.map_err(failed)?;
        }
        call.replies.send(postcard::to_vec(&count).map_err(failed)?).await
    }

    /// Returns those blocks of a site that are neither on a full member, nor with their author, nor in
    /// cold storage. Its grants do not matter: it keeps what it has received under earlier ones.
    async fn held_only_by(&self, site: NodeId, class: Class, blocks: &Share) -> Result<Share, CallRefusal> {
        let remote = &self.queries.remote;
        let inventory = remote.inventory(class, None).map_err(failed)?;
        if blocks.clipped(|log| inventory.counted(log)) != *blocks {
            return Err(failed("it has not received the headers of these events yet"));
        }
        let control = self.members.snapshot();
        let archived: Share = blocks.iter().map(|(log, _)| (*log, control.archived(log, class))).collect();
        let mut left = blocks.common(&inventory.absent).without(&archived);
        let others: Vec<NodeId> =
            control.active_members().copied().filter(|it| ![site, self.members.me()].contains(it)).collect();
        for member in others {
            let asked =
                left.clipped(|log| if control.is_full(&member) || log.node == member { 0..u64::MAX } else { 0..0 });
            if !asked.is_empty() {
                let held = remote.held_by(member, class, asked).await;
                left = left.without(&held.map_err(|error| failed(format!("{} {error}", self.members.name(&member))))?);
            }
        }
        Ok(left)
    }
}
