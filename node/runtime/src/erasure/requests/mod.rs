//! The erasure service: requests, receipts, legal holds and late events.

mod adopted;
mod arrivals;
mod copies;
mod error;
mod find;
mod late;
mod matches;
mod missed_filters;
mod orphans;
mod progress;
mod quarantines;
mod remains;
mod schedule;
mod search;
mod series;
mod site_finds;
mod tables;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use vigil_backend::{
    Absence, ClusterFailure, ErasureOrder, ErasureStarted, ErasureStatus, FailureKind, Obstacle, QueryFailure, fail,
};
use vigil_crdt::control::{Control, Op, RemainsReport};
use vigil_data_dir::LATE_FILTERS_DIR;
use vigil_encryption::{Notes, random};
use vigil_fate::mask::ErasureMask;
use vigil_index::Requester;
use vigil_model::cipher::Cipher;
use vigil_model::limits::BLOCK_RECORDS_MAX;
use vigil_model::{ClassSet, EventId, RequestId};
use vigil_settings::PrivacySettings;

use super::worker::ErasureContext;
use crate::base::calls::Calls;
use crate::base::clock;
use crate::base::cluster::members::Members;
use crate::base::subsystem::Foundation;
use crate::base::wait::Attempts;
use crate::base::writing::admin::Admin;
use crate::crdt::erased::search_filter::{self, SearchFilter};
use crate::crdt::retention::hold_filter;
use crate::crdt::signed_bodies::ColdReads;
use crate::export::lake::Lake;
use crate::index::search::queries::Queries;
use crate::node::briefing::Briefing;

pub(crate) use adopted::repeat_adopted_erasures;
use late::LateFilter;
pub(crate) use late::watch_late_events;
pub(crate) use search::serve_searches;

/// How long a request waits for its events to be hidden locally.
const HIDE_TIMEOUT: Duration = Duration::from_secs(30);
/// Polling interval for that.
const HIDE_EVERY: Duration = Duration::from_millis(2);

/// The erasure service.
pub(crate) struct Privacy {
    pub(crate) erasure_mask: Arc<ErasureMask>,
    members: Arc<Members>,
    admin: Admin,
    queries: Arc<Queries>,
    lake: Arc<Lake>,
    briefing: Arc<Briefing>,
    calls: Calls,
    /// Stores the filters while late events may still arrive.
    notes: Notes,
    /// On a restricted member, the late events of each request that no full member had erased when they were found.
    unerased_late: Mutex<BTreeMap<RequestId, Vec<EventId>>>,
    settings: PrivacySettings,
}

impl Privacy {
    pub(crate) fn new(
        foundation: &Foundation,
        queries: &Arc<Queries>,
        erasing: &ErasureContext,
        lake: Arc<Lake>,
        briefing: Arc<Briefing>,
        cipher: Option<Arc<dyn Cipher>>,
    ) -> Arc<Privacy> {
        let privacy = Arc::new(Privacy {
            erasure_mask: erasing.erasure_mask.clone(),
            members: foundation.members.clone(),
            admin: foundation.admin.clone(),
            queries: queries.clone(),
            lake,
            briefing,
            calls: foundation.calls.clone(),
            notes: Notes::new(foundation.settings.data_dir.join(LATE_FILTERS_DIR), cipher),
            unerased_late: Mutex::default(),
            settings: foundation.settings.privacy.clone(),
        });
        privacy.serve_site_finds();
        privacy.serve_missed_filters();
        privacy
    }

    /// Returns how many of these events are under a legal hold. Events that are neither here, nor on a member that can
    /// be reached, nor in this node's cold storage do not count.
    pub(crate) fn held(&self, ids: &[EventId]) -> Result<u64, QueryFailure> {
        let legal_holds = hold_filter::legal_holds(self.members.snapshot().holds(), &*self.queries.store);
        if legal_holds.is_empty() {
            return Ok(0);
        }
        let supervisor = self.queries.memory.supervise(Requester::Erasure);
        let mut held = 0;
        let mut archived = BTreeMap::<_, Vec<u32>>::new();
        let mut sorted = ids.to_vec();
        sorted.sort_unstable();
        for ids in sorted.chunks(BLOCK_RECORDS_MAX) {
            // Cold storage counts by itself below, without a budget.
            for (id, lookup) in ids.iter().zip(self.queries.reader.events(ids, ColdReads::Never, &supervisor)?) {
                match lookup {
                    Ok(event) => held += u64::from(event.record().is_some_and(|it| legal_holds.keep(id.class, &it))),
                    Err(Absence::Unreachable(Obstacle::Failed(why))) => return Err(QueryFailure::Failed(why)),
                    Err(Absence::Erased) => {}
                    Err(_) => archived.entry((&id.log, id.seq, id.class)).or_default().push(id.offset),
                }
            }
        }
        let bodies = archived.iter().map(|(&(log, seq, class), offsets)| (log, seq, class, offsets.as_slice()));
        for of_log in Vec::from_iter(bodies).chunk_by(|(one, ..), (other, ..)| one == other) {
            held += match self.queries.cold_storage.held(of_log.iter().copied()) {
                Ok(held) => held,
                Err(error) if error.is_of_other_store() => 0,
                Err(error) => {
                    return Err(QueryFailure::Failed(format!("cannot count the events under a hold: {error}")));
                }
            };
        }
        Ok(held)
    }

    /// Writes the request in chunks. Resolves once it is durable and its events are hidden locally.
    pub(crate) async fn erase(&self, order: ErasureOrder) -> Result<ErasureStarted, ClusterFailure> {
        let request = RequestId(
            random().map_err(|error| fail(FailureKind::Internal, "internal", &error.to_string(), "try again"))?,
        );
        let ErasureOrder { ids, reason, late, search, mentions } = order;
        let mut ids = self.with_copies(ids).await?;
        // Input that was refused is in no event, so the request may name nothing.
        self.queries.shared.forget_quoted_input();
        let late = late.and_then(|order| LateFilter::new(order, &reason, self.settings.late_ms));
        // These come first, so that no member sees the request as done without them.
        if !ids.is_empty() || search.is_some() {
            self.note_mentions(request, &mentions).await?;
        }
        if let Some(late) = &late {
            self.admin.change(RemainsReport::LateFilter(late.ends()).about(request)).await?;
            let hint = "free some space, or set no_late";
            self.queries.cold_storage.keep_on_disk_after(0);
            let kept = late.keep(&self.notes, &request);
            kept.map_err(|error| fail(FailureKind::NoSpace, "not_written", &error.to_string(), hint))?;
        }
        let filters_in_use = search_filter::events_in_use(&self.members.snapshot());
        ids.retain(|id| !filters_in_use.contains(id));
        let events = ids.len() as u64;
        let written = match search {
            None => self.write(request, ids, &reason).await,
            Some(search) => {
                let sealed_until = late.as_ref().map_or_else(clock::now, LateFilter::ends);
                let filter = SearchFilter {
                    filter: search.filter,
                    sealed_until_ns: sealed_until.0,
                    erases_late: late.is_some(),
                    reason,
                };
                self.write_with_search(request, ids, &filter, search.classes.into_iter().collect()).await
            }
        };
        if written.is_err() {
            LateFilter::forget(&self.notes, &request);
        }
        let records = written?;
        tracing::debug!(%request, events, records, watches_late = late.is_some(), "wrote an erasure request");
        self.until_hidden(&request, events).await?;
        let late_until = late.map(|late| late.ends().to_string());
        Ok(ErasureStarted { request: Some(request.to_string()), records, late_until, ..ErasureStarted::default() })
    }

    /// The search comes first, so that no node ever sees the request without it and takes it for done.
    async fn write_with_search(
        &self,
        request: RequestId,
        ids: Vec<EventId>,
        filter: &SearchFilter,
        classes: ClassSet,
    ) -> Result<u64, ClusterFailure> {
        self.open_search(request, filter, classes).await?;
        Ok(self.write_or_create(request, ids, &filter.reason).await?.max(1))
    }

    /// Like [`Privacy::write`], but the request exists afterwards even if it names no event.
    async fn write_or_create(
        &self,
        request: RequestId,
        ids: Vec<EventId>,
        reason: &str,
    ) -> Result<u64, ClusterFailure> {
        if !ids.is_empty() || self.members.snapshot().erasures().request(&request).is_some() {
            return self.write(request, ids, reason).await;
        }
        self.admin.change(Op::erase_nothing(request, reason)).await.map(|_| 1)
    }

    async fn write(&self, request: RequestId, ids: Vec<EventId>, reason: &str) -> Result<u64, ClusterFailure> {
        let mut written = 0;
        for op in Op::erase(request, ids, reason) {
            self.admin.change(op).await?;
            written += 1;
        }
        Ok(written)
    }

    /// Waits until local queries no longer find the events of a request.
    pub(crate) async fn until_hidden(&self, request: &RequestId, events: u64) -> Result<(), ClusterFailure> {
        let is_hidden = || self.erasure_mask.hides(request, events);
        if !Attempts::every(HIDE_EVERY).within(HIDE_TIMEOUT).until(is_hidden).await {
            let why = "the request is stored, but this node has not started the erasure yet";
            return Err(fail(FailureKind::Timeout, "slow", why, "see: vigil privacy status"));
        }
        Ok(())
    }

    /// Returns a warning for each request that waits for something other than an offline member, and one about
    /// late events that this node cannot erase.
    pub(crate) fn warnings(&self) -> Vec<String> {
        let mut warnings = progress::blocked(&self.members, clock::now());
        warnings.extend(self.late_event_warning());
        warnings
    }

    /// Returns all requests whose id starts with `prefix`, oldest first.
    pub(crate) fn erasures(&self, prefix: &str) -> Vec<ErasureStatus> {
        let until = |request: &RequestId| LateFilter::until(&self.notes, request);
        let unreported = [self.remains_on_earlier_releases(), self.queries.cold_storage.stray_texts()].concat();
        let remains =
            |control: &Control, request: &RequestId| [self.remains(control, request), unreported.clone()].concat();
        progress::erasures(&self.members, prefix, self.settings.deadline_ms, clock::now(), &until, &remains)
    }
}
