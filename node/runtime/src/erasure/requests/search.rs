//! Searches this node's events for erasures whose requester could not search everything.
//!
//! `crdt/src/control/coverage.rs` describes the protocol. This task does whatever the control records say is due, so it
//! resumes after a restart.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use tracing::Instrument;
use vigil_backend::{ClusterFailure, Coverage, FailureKind, LateOrder, fail};
use vigil_crdt::control::{Control, CoverageStep, Extent, Op, Search};
use vigil_fate::vouching::{FinishedSearch, Verdict};
use vigil_fate::{NUMBERING_TIME_MAX, has_deleted};
use vigil_model::{Backoff, BlockRef, Class, ClassSet, EventId, NodeId, RequestId, Timestamp};
use vigil_query::{Permission, Query, TimeRange};

use super::error::SearchError;
use super::late::LateFilter;
use super::{Privacy, orphans, tables};
use crate::base::clock;
use crate::base::clock::Instant;
use crate::base::limits::DOWNSAMPLED_PERIOD_MAX;
use crate::base::subsystem::Tasks;
use crate::base::task::blocking;
use crate::base::worker::{Next, Outcome, Plan, Worker};
use crate::crdt::cold_storage::ColdMatches;
use crate::crdt::erased::search_filter::{self, EncryptedFilter, SearchFilter};
use crate::index::search::late_blocks::HiddenBlocks;

/// How often to look for searches that are due.
const EVERY: Duration = Duration::from_millis(250);
/// The pauses after searches that left something undone.
const RETRY: Backoff = Backoff::doubling(Duration::from_secs(2), Duration::from_secs(5 * 60));

/// The last attempt at a search.
struct Attempt {
    /// What was due then. Once that changes, there is no reason to wait.
    task: Task,
    ended: Instant,
    /// How many attempts at the same task came before it.
    repeats: u32,
    /// Whether its obstacles are on record. That is done once, because the text of an error differs at every attempt.
    has_reported: bool,
}

/// What this node can contribute to a search at the moment.
#[derive(Clone, PartialEq, Eq)]
struct Task {
    /// The search of its own events that it owes.
    due: Option<Extent>,
    /// Whether it holds everything that any member holds, apart from cold storage.
    holds_everything: bool,
    /// The removed members whose objects it can try to search.
    removed: BTreeSet<NodeId>,
    /// Whether one of the tables that it writes is unsearched.
    has_table: bool,
}

impl Task {
    fn is_empty(&self) -> bool {
        self.due.is_none() && !self.holds_everything && self.removed.is_empty() && !self.has_table
    }

    /// Whether this can achieve no more than an `earlier` task could.
    fn repeats(&self, earlier: &Task) -> bool {
        let has_caught_up = self.holds_everything && !earlier.holds_everything;
        self.due == earlier.due && !has_caught_up
    }
}

fn tests_id(filter: &str) -> bool {
    vigil_query::parse_stored(filter, clock::now()).is_ok_and(|query| query.filter.tests_id())
}

/// Returns a filter in the form in which cold storage and the lake apply it; `None` if a record alone cannot decide it.
pub(super) fn for_single_records(filter: &str, classes: ClassSet) -> Option<Permission> {
    Permission::with_span_attributes(classes, filter, clock::now()).ok().filter(|_| !tests_id(filter))
}

/// Runs the searches that are due until the node stops.
pub(crate) fn serve_searches(privacy: Arc<Privacy>, tasks: &Tasks) {
    let plan = Plan::new("erasure-searches").wake_on(tasks.control_changes()).debounce(EVERY).long_rounds();
    tasks.worker(plan, Searcher { privacy, attempts: BTreeMap::new(), known_since: BTreeMap::new() });
}

struct Searcher {
    privacy: Arc<Privacy>,
    attempts: BTreeMap<RequestId, Attempt>,
    /// By this node's clock, like `as_of`.
    known_since: BTreeMap<RequestId, Timestamp>,
}

impl Worker for Searcher {
    async fn round(&mut self) -> Outcome {
        let Searcher { privacy, attempts, known_since } = self;
        let control = privacy.members.snapshot();
        attempts.retain(|request, _| control.open_search(request).is_some());
        known_since.retain(|request, _| control.open_search(request).is_some());
        if control.open_searches().next().is_none() || !control.active(&privacy.members.me()) {
            return Ok(Next::OnChange);
        }
        // A starting node does not know its quarantine files yet.
        if !privacy.queries.shared.plugins.is_configured() {
            return Ok(Next::After(EVERY));
        }
        for (request, search) in control.open_searches() {
            let since = *known_since.entry(*request).or_insert_with(clock::now);
            let last = attempts.remove(request);
            let span = tracing::debug_span!("erasure_search", %request);
            if let Some(attempt) = privacy.advance(request, search, since, last).instrument(span).await {
                attempts.insert(*request, attempt);
            }
        }
        Ok(Next::After(EVERY))
    }
}

impl Privacy {
    /// Whether the other members may hold matching events that a complete search here does not find: this node has
    /// deleted events of that time, and they may not have yet. A table of the lake or a quarantine file may have any
    /// event, and so may a member that has not finished an earlier erasure.
    pub(crate) fn has_deleted(&self, order: &LateOrder) -> bool {
        let query = vigil_query::parse_stored(&order.filter, clock::now());
        let time = query.map_or(TimeRange::ALL, |query| query.time);
        let control = self.members.snapshot();
        let classes = order.classes.iter().copied().collect();
        tables::exist(&control, classes)
            || self.queries.cold_storage.may_have_unknown_objects()
            || control.unfinished_erasures().concern(classes)
            || !self.quarantining_members(&control, classes).is_empty()
            || self.has_deleted_within(&control, classes, &time)
    }

    fn has_deleted_within(&self, control: &Control, classes: ClassSet, time: &TimeRange) -> bool {
        let has_peers = control.active_members().any(|member| *member != self.members.me());
        let store = &*self.queries.store;
        // No query shows the blocks of a removed member that do not count, and no member fetches them.
        if control.has_uncounted_blocks() || !HiddenBlocks::on_disk(&self.members, store).is_empty() {
            return true;
        }
        // Only a member's own search covers all that it holds, even if it has answered a query of this node.
        let heads = store.log_heads();
        let lacks_stored = |class: Class| heads.iter().any(|it| !it.missing[usize::from(class.number())].is_empty());
        // Members get the filter for late events only through a search.
        let is_incomplete = |class: Class| lacks_stored(class) || self.queries.remote.lacks_new_bodies(class);
        has_peers && classes.iter().any(|class| is_incomplete(class) || has_deleted(store, control, class, time))
    }

    /// Refuses a subquery where it cannot work: cold storage is searched one event at a time, and under a placement
    /// rule its rows may be on another member than the events that they select. A single event has no `_id` either.
    pub(crate) fn check_searchable(&self, order: &LateOrder) -> Result<(), ClusterFailure> {
        let control = self.members.snapshot();
        let has_objects = control.cold_objects().next().is_some();
        let has_tables = tables::exist(&control, order.classes.iter().copied().collect());
        let is_placed = control.placement_rules().any(|(class, _)| order.classes.contains(&class));
        let is_spread = has_objects || has_tables || is_placed;
        if is_spread && Permission::new(ClassSet::ALL, &order.filter, clock::now()).is_err() {
            let why = "cold storage, the lake or other holders must be searched, which is not possible with a subquery";
            return Err(fail(
                FailureKind::Invalid,
                "subquery",
                why,
                "nothing was erased; write the values out: `in(a, b)`",
            ));
        }
        if tests_id(&order.filter) && (has_objects || has_tables) {
            let why = "cold storage or the lake must be searched, which is not possible with a filter on `_id`";
            let hint = "nothing was erased; filter by fields, or name the events with --event";
            return Err(fail(FailureKind::Invalid, "id_filter", why, hint));
        }
        Ok(())
    }

    /// Asks every member to add its matching events to a request.
    pub(super) async fn open_search(
        &self,
        request: RequestId,
        filter: &SearchFilter,
        classes: ClassSet,
    ) -> Result<(), ClusterFailure> {
        let search = Search { filter: filter.write(&self.admin, &request).await?, classes };
        // Another member may close the search before this one has taken part.
        self.receive_filter(&request, &search);
        self.report(request, CoverageStep::Search(search)).await
    }

    async fn report(&self, request: RequestId, step: CoverageStep) -> Result<(), ClusterFailure> {
        self.admin.change(Op::Coverage { request, step }).await.map(drop)
    }

    /// Does what is due for one search, and returns the latest attempt.
    async fn advance(
        &self,
        request: &RequestId,
        search: &Search,
        known_since: Timestamp,
        last: Option<Attempt>,
    ) -> Option<Attempt> {
        // Asked first, so that the control records have the objects that were found.
        let had_unknown_objects = self.queries.cold_storage.may_have_unknown_objects();
        let control = self.members.snapshot();
        if control.is_searched(request) {
            // They would have to be searched too.
            if had_unknown_objects {
                return last;
            }
            let has_taken_part = last.is_some();
            if !self.members.is_restricted() && (has_taken_part || self.stands_for_requester(&control, request)) {
                self.close(request, search).await;
            }
            return None;
        }

        let filter = self.receive_filter(request, search);
        let query =
            filter.as_ref().and_then(|filter| vigil_query::common::parse_policy(&filter.filter, clock::now()).ok());
        let time = query.as_ref().map_or(TimeRange::ALL, |query| query.time);
        let task = self.task(&control, request, search, &time, known_since);
        if task.is_empty() {
            return last;
        }

        let had_reported = last.as_ref().is_some_and(|last| last.has_reported);
        let repeated = last.filter(|last| task.repeats(&last.task));
        let is_pausing = repeated.as_ref().is_some_and(|last| last.ended.elapsed() < RETRY.pause(last.repeats));
        if is_pausing {
            return repeated;
        }

        tracing::debug!(
            due = ?task.due,
            holds_everything = task.holds_everything,
            removed_members = task.removed.len(),
            "searching for the events of an erasure"
        );
        let obstacles = match filter.zip(query) {
            Some((filter, query)) => {
                let searched = self.search_and_report(request, search, &filter, query, &task).await;
                searched.unwrap_or_else(|error| vec![error.to_string()])
            }
            None => vec!["the filter has not arrived here, or cannot be read".to_owned()],
        };
        if !obstacles.is_empty() {
            tracing::debug!(?obstacles, "the search left events unsearched");
        }

        // A first failure often passes by itself, and records stay for ever.
        let is_lasting = had_reported || (task.due.is_some() && repeated.is_some());
        let has_reported = is_lasting && !obstacles.is_empty();
        if has_reported != had_reported {
            // Reports the obstacles, or withdraws them with an empty list.
            self.report_obstacles(request, &obstacles).await;
        }
        let repeats = repeated.map_or(0, |last| last.repeats.saturating_add(1));
        Some(Attempt { task, ended: Instant::now(), repeats, has_reported })
    }

    /// The member with the last report closes a search. In case that one fails, its requester does so too, or every
    /// member if the requester was removed.
    fn stands_for_requester(&self, control: &Control, request: &RequestId) -> bool {
        let Some(origin) = control.search_origin(request) else { return false };
        origin.by == self.members.me() || !control.is_full(&origin.by)
    }

    /// Returns the filter of a search, and keeps it for late events if the request wants that.
    fn receive_filter(&self, request: &RequestId, search: &Search) -> Option<SearchFilter> {
        let encrypted = if self.members.is_restricted() {
            EncryptedFilter::new(search, &self.briefing.item(&search_filter::event(search)?)?)
        } else {
            EncryptedFilter::read(request, search, &*self.queries.store)?
        };
        let filter = encrypted.decrypt(request)?;
        let late = LateFilter::of_search(&filter, encrypted, search.classes);
        if late.is_some() && LateFilter::until(&self.notes, request).is_none() {
            self.queries.cold_storage.keep_on_disk_after(0);
        }
        if let Some(late) = late
            && let Err(error) = late.keep_received(&self.notes, request)
        {
            tracing::debug!(%request, %error, "cannot keep the filter for late events; retrying");
        }
        Some(filter)
    }

    fn task(
        &self,
        control: &Control,
        request: &RequestId,
        search: &Search,
        time: &TimeRange,
        known_since: Timestamp,
    ) -> Task {
        let due = control.search_due(request, &self.members.me());
        if self.members.is_restricted() {
            // It vouches for its own disk alone, whatever it is granted.
            return Task { due, holds_everything: false, removed: BTreeSet::new(), has_table: false };
        }
        let rows = &self.queries.rows;
        let is_current = |coverage: Coverage| coverage.missing.is_empty() && coverage.as_of >= known_since;
        let is_in_step = search.classes.iter().all(|class| is_current(rows.coverage(class)));
        let has_cold_storage = self.queries.cold_storage.is_on();
        Task {
            due,
            holds_everything: is_in_step
                && !control.is_cluster_searched(request)
                && !self.awaits_quarantine(control, request, search.classes)
                && !self.has_deleted_within(control, search.classes, time),
            removed: if has_cold_storage { control.unsearched_removed(request) } else { BTreeSet::new() },
            has_table: self.lake.owes_search(control, request),
        }
    }

    /// Adds the matching events to the request and reports how much that covers. Returns what could not be searched.
    async fn search_and_report(
        &self,
        request: &RequestId,
        search: &Search,
        filter: &SearchFilter,
        query: Query,
        task: &Task,
    ) -> Result<Vec<String>, SearchError> {
        let me = self.members.me();
        // Asked before the search, because a body that arrives during it may not be searched.
        let awaits_bodies = orphans::awaits_bodies(&self.members.snapshot(), *request, &self.queries.source());
        let heads = self.queries.store.log_heads();
        // The disk comes first: a body that leaves it meanwhile is then found in cold storage.
        let mut obstacles = self.search_disk(request, search, filter, &query).await?;
        let cold = self.search_cold_storage(request, search, filter, query.time, task).await?;
        // Without a complete search of the disk, no file of a table can be skipped.
        let heads = if obstacles.is_empty() { heads } else { Vec::new() };
        obstacles.extend(self.search_tables(request, search, filter, query.time, heads).await?);
        if awaits_bodies {
            obstacles.push("metrics that may belong to the erased series have not arrived here yet".to_owned());
        }
        obstacles.extend(self.quarantine_obstacles(search.classes));
        let is_disk_searched = obstacles.is_empty();
        obstacles.extend(cold.unreadable.get(&me).into_iter().flatten().cloned());

        let control = self.members.snapshot();
        let has_kept_everything =
            task.holds_everything && !self.has_deleted_within(&control, search.classes, &query.time);
        let finished = FinishedSearch {
            me,
            due: task.due,
            removed: task.removed.clone(),
            has_kept_everything,
            is_disk_searched,
            unreadable_owners: cold.unreadable.into_keys().collect(),
        };
        if let Some(Verdict { extent, removed }) = finished.verdict() {
            tracing::debug!(?extent, removed_members = removed.len(), "reporting a finished search");
            let step = CoverageStep::Searched { extent, removed };
            self.report(*request, step).await.map_err(SearchError::NotRecorded)?;
        }
        Ok(obstacles)
    }

    /// Returns why some events on this disk could not be searched, if so.
    async fn search_disk(
        &self,
        request: &RequestId,
        search: &Search,
        filter: &SearchFilter,
        query: &Query,
    ) -> Result<Vec<String>, SearchError> {
        // The finds of a restricted member do not all become part of the request.
        let mut reported = BTreeSet::new();
        loop {
            let control = self.members.snapshot();
            let is_wanted = |id: &EventId| !reported.contains(id) && self.is_wanted(&control, request, filter, id);
            let matches = self.find(query.clone(), TimeRange::ALL, search.classes, &[*request], is_wanted).await?;
            if self.members.is_restricted() {
                reported.extend(matches.ids.iter().copied());
            }
            self.add(request, matches.ids, filter).await?;
            if !matches.has_more {
                return Ok(matches.problems.iter().map(ToString::to_string).collect());
            }
        }
    }

    /// Searches this node's objects and those of removed members, and all others if that completes the search.
    async fn search_cold_storage(
        &self,
        request: &RequestId,
        search: &Search,
        filter: &SearchFilter,
        time: TimeRange,
        task: &Task,
    ) -> Result<ColdMatches, SearchError> {
        let classes = search.classes;
        let matching = for_single_records(&filter.filter, classes);
        let cold_storage = self.queries.cold_storage.clone();
        let me = self.members.me();
        let id = *request;
        let task = task.clone();
        let is_searched = move |owner: &NodeId| *owner == me || task.holds_everything || task.removed.contains(owner);
        let mut cold = blocking(move || cold_storage.search(&id, matching.as_ref(), classes, &time, &is_searched))
            .await
            .map_err(SearchError::Interrupted)?;
        let control = self.members.snapshot();
        cold.ids.retain(|id| self.is_wanted(&control, request, filter, id));
        self.add(request, std::mem::take(&mut cold.ids), filter).await?;
        Ok(cold)
    }

    /// Whether a matching event is old enough to be meant by the request, and is not named by it yet.
    pub(super) fn is_wanted(
        &self,
        control: &Control,
        request: &RequestId,
        filter: &SearchFilter,
        id: &EventId,
    ) -> bool {
        if control.erasures().request(request).is_some_and(|known| known.contains(id)) {
            return false;
        }
        // The clock of the event's author may be ahead of the requester's.
        if control.search_origin(request).is_some_and(|origin| origin.had_seen(&id.log, id.seq)) {
            return true;
        }
        let store = &self.queries.store;
        let Some(block) = store.log_number(&id.log).map(|log| BlockRef { log, seq: id.seq }) else { return true };
        let Ok(Some(signed)) = store.header(block) else { return true };
        let until = Timestamp(filter.sealed_until_ns);
        // A member that was cut off may have downsampled the meant samples since. The result is dated at the last
        // arrival of its period.
        let dated_until = until.plus(DOWNSAMPLED_PERIOD_MAX).plus(NUMBERING_TIME_MAX);
        let has_old_metrics =
            id.class == Class::Metrics && signed.header.body(id.class).is_some_and(|body| body.first <= dated_until);
        signed.header.sealed.time() <= until || (has_old_metrics && self.may_be_downsampled(block))
    }

    #[expect(clippy::disallowed_methods, reason = "it must not wait, and a body that is not here counts")]
    fn may_be_downsampled(&self, block: BlockRef) -> bool {
        let body = self.queries.store.body(block, Class::Metrics).ok().flatten();
        body.is_none_or(|(_, records)| vigil_metrics::format::is_downsampled(&records))
    }

    /// Adds events to a request. Its requester may be writing the same ones.
    pub(super) async fn add(
        &self,
        request: &RequestId,
        mut ids: Vec<EventId>,
        filter: &SearchFilter,
    ) -> Result<(), SearchError> {
        let control = self.members.snapshot();
        if let Some(known) = control.erasures().request(request) {
            ids.retain(|id| !known.contains(id));
        }
        if self.members.is_restricted() {
            return self.report_site_finds(*request, &ids).await.map_err(SearchError::NotRecorded);
        }
        if !ids.is_empty() {
            tracing::info!(%request, events = ids.len(), "found events of an erasure that its requester lacks");
        }
        let ids = self.with_copies(ids).await.map_err(SearchError::NotRecorded)?;
        self.write_or_create(*request, ids, &filter.reason).await.map(drop).map_err(SearchError::NotRecorded)
    }

    async fn report_obstacles(&self, request: &RequestId, obstacles: &[String]) {
        let Some(op) = self.members.snapshot().obstacle_report(request, &self.members.me(), obstacles) else { return };
        if !obstacles.is_empty() {
            tracing::warn!(%request, ?obstacles, "cannot search all events for an erasure; retrying");
        }
        if let Err(failure) = self.admin.change(op).await {
            tracing::debug!(%request, why = failure.message, "the obstacles were not recorded");
        }
    }

    async fn close(&self, request: &RequestId, search: &Search) {
        let Some(op) = search_filter::erasure(request, search) else { return };
        if let Err(failure) = self.admin.change(op).await {
            tracing::debug!(%request, why = failure.message, "the filter of an erasure is erased later");
        }
    }
}
