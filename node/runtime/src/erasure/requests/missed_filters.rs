//! Fetches the filters for late events whose search this node has missed, because it is new, restored or was offline.
//!
//! A filter leaves the log when its search is closed. But this node may be the only one that gets a late event.
//! No signed record vouches for a fetched filter, so it counts only while its source is a full member.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use serde::{Deserialize, Serialize};
use vigil_model::{Class, NodeId, RequestId};

use super::Privacy;
use super::late::{self, LateFilter};
use crate::base::calls::{CallError, CallRefusal, Kind};
use crate::base::error::RunError;
use crate::base::task::blocking;
use crate::crdt::erased::search_filter::EncryptedFilter;

const KIND: Kind = "late-filters";
const TIME_LIMIT: Duration = Duration::from_secs(5);

/// A filter that was sent to all members.
#[derive(Serialize, Deserialize)]
pub(super) struct SharedFilter {
    pub(super) request: [u8; 16],
    pub(super) encrypted: EncryptedFilter,
    pub(super) classes: Vec<Class>,
}

/// For each connected member, how many searches were closed when it last answered.
pub(super) type Answered = BTreeMap<NodeId, usize>;

impl Privacy {
    pub(super) fn serve_missed_filters(self: &Arc<Self>) {
        let privacy = self.clone();
        self.calls.register(KIND, move |call| {
            let privacy = privacy.clone();
            async move {
                let filters = blocking(move || late::shared(&privacy.notes)).await;
                let filters = filters.map_err(|error| CallRefusal::Failed(error.to_string()))?;
                call.replies.send(postcard::to_vec(&filters).expect("a vector takes everything")).await
            }
        });
    }

    /// Asks the full members that have not answered since the last search was closed.
    pub(super) async fn fetch_missed_filters(&self, answered: &mut Answered) {
        let control = self.members.snapshot();
        let closed = control.closing_requests().len() - control.open_searches().count();
        if closed == 0 || self.members.is_restricted() {
            return;
        }
        let mut due = self.calls.connected_full_members();
        answered.retain(|member, _| due.contains(member));
        due.retain(|member| answered.get(member) != Some(&closed));
        let replies = join_all(due.iter().map(|member| self.calls.exchange(*member, KIND, &(), TIME_LIMIT))).await;
        for (member, reply) in due.into_iter().zip(replies) {
            let filters: Vec<SharedFilter> = match reply {
                Ok(filters) => filters,
                Err(CallError::Unsupported) => Vec::new(),
                Err(error) => {
                    tracing::debug!(%member, %error, "cannot fetch the filters for late events; retrying");
                    continue;
                }
            };
            match filters.into_iter().try_for_each(|filter| self.keep_shared(filter, member)) {
                Ok(()) => drop(answered.insert(member, closed)),
                Err(error) => tracing::warn!(%error, "cannot keep a filter for late events; retrying"),
            }
        }
    }

    fn keep_shared(&self, shared: SharedFilter, source: NodeId) -> Result<(), RunError> {
        let request = RequestId(shared.request);
        // Until its search is known here, this node would open another one.
        if self.members.snapshot().search_origin(&request).is_none() {
            return Ok(());
        }
        let Some(filter) = shared.encrypted.decrypt(&request) else { return Ok(()) };
        let late = LateFilter::of_search(&filter, shared.encrypted, shared.classes.into_iter().collect());
        let Some(mut late) = late else { return Ok(()) };
        late.fetched_from = Some(source);
        late.keep_received(&self.notes, &request)
    }
}
