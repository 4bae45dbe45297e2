//! Finds events that match an erasure request but arrive after it, and erases them with a new request.
//!
//! The filter is itself personal data. The node that took the request keeps it, and so does each member that was asked to
//! search: a node that lacks events may never see the late ones. The file is readable only by its owner, and is deleted
//! when the window ends.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use vigil_backend::LateOrder;
use vigil_encryption::{Notes, random};
use vigil_model::{Class, ClassSet, NodeId, RequestId, Timestamp};
use vigil_query::{Query, TimeRange};

use super::Privacy;
use super::error::SearchError;
use super::matches::Matches;
use super::missed_filters::{Answered, SharedFilter};
use super::schedule::{Schedule, Search, event_times};
use crate::base::clock;
use crate::base::clock::Instant;
use crate::base::error::RunError;
use crate::base::subsystem::Tasks;
use crate::base::task::blocking;
use crate::base::worker::{Next, Outcome, Plan, Worker};
use crate::crdt::erased::late_filters::request_of;
use crate::crdt::erased::search_filter::{EncryptedFilter, SearchFilter};

/// How often new events are searched for late matches.
const EVERY: Duration = Duration::from_secs(5);
/// The pause between two requests for stray copies. Each is a permanent record, and a restricted member can cause them.
const COPIES_PAUSE: Duration = Duration::from_secs(10 * 60);
/// Maximum number of filters that share one search.
const FILTERS_PER_SEARCH_MAX: usize = 64;
/// How long after its window a filter may be retained for a final search that keeps failing.
const LAST_SEARCH_MS: i64 = 60_000;

/// A stored filter for late events.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct LateFilter {
    filter: String,
    classes: Vec<Class>,
    reason: String,
    /// Unix nanoseconds.
    until_ns: i64,
    /// Set once it was sent to all members. If another member took the request, `filter` is empty in the file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    encrypted: Option<EncryptedFilter>,
    /// The member on whose word it is kept, if it did not come from the log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) fetched_from: Option<NodeId>,
}

impl LateFilter {
    /// Creates a filter that is retained for `window_ms` from now; `None` if that is zero.
    pub(super) fn new(order: LateOrder, reason: &str, window_ms: u64) -> Option<LateFilter> {
        let until = clock::now().plus_millis(i64::try_from(window_ms).unwrap_or(i64::MAX));
        let LateOrder { filter, classes } = order;
        (window_ms > 0).then(|| LateFilter {
            filter,
            classes,
            reason: reason.to_owned(),
            until_ns: until.0,
            encrypted: None,
            fetched_from: None,
        })
    }

    /// Returns the filter that another member has sent, unless late events are spared or their window has ended.
    pub(super) fn of_search(
        filter: &SearchFilter,
        encrypted: EncryptedFilter,
        classes: ClassSet,
    ) -> Option<LateFilter> {
        let is_current = filter.erases_late && clock::now() < Timestamp(filter.sealed_until_ns);
        is_current.then(|| LateFilter {
            filter: String::new(),
            classes: classes.iter().collect(),
            reason: filter.reason.clone(),
            until_ns: filter.sealed_until_ns,
            encrypted: Some(encrypted),
            fetched_from: None,
        })
    }

    /// Writes the filter; durable on return.
    pub(super) fn keep(&self, notes: &Notes, request: &RequestId) -> Result<(), RunError> {
        let text = serde_json::to_string(self).expect("texts and numbers have a JSON form");
        Ok(notes.write(&path(notes, request), &text)?)
    }

    /// Keeps a filter that came with a search. The requester only adds the encrypted form, to pass it on later.
    pub(super) fn keep_received(self, notes: &Notes, request: &RequestId) -> Result<(), RunError> {
        match read(notes, &path(notes, request)) {
            None => self.keep(notes, request),
            Some(_) if self.fetched_from.is_some() => Ok(()),
            Some(known) if known.fetched_from.is_some() => self.keep(notes, request),
            Some(own) if own.encrypted.is_none() => {
                LateFilter { encrypted: self.encrypted, ..own }.keep(notes, request)
            }
            Some(_) => Ok(()),
        }
    }

    /// Deletes the filter of a request, if there is one.
    pub(super) fn forget(notes: &Notes, request: &RequestId) {
        let path = path(notes, request);
        match fs::remove_file(&path) {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                tracing::error!(path = %path.display(), %error, "delete this file: it identifies the erased person");
            }
            _ => {}
        }
    }

    /// Returns the end of the window.
    pub(super) fn ends(&self) -> Timestamp {
        Timestamp(self.until_ns)
    }

    /// Returns the end of a request's window; `None` if it has no stored filter.
    pub(super) fn until(notes: &Notes, request: &RequestId) -> Option<Timestamp> {
        read(notes, &path(notes, request)).map(|late| late.ends())
    }
}

fn path(notes: &Notes, request: &RequestId) -> PathBuf {
    notes.dir.join(format!("{request}.json"))
}

fn read(notes: &Notes, path: &Path) -> Option<LateFilter> {
    serde_json::from_str(&notes.read(path)?).ok()
}

/// Returns all stored filters with their requests.
fn all(notes: &Notes) -> Vec<(RequestId, LateFilter)> {
    let of = |path: &PathBuf| {
        let request = request_of(path)?;
        let mut late = read(notes, path)?;
        if late.filter.is_empty()
            && let Some(encrypted) = &late.encrypted
        {
            late.filter = encrypted.decrypt(&request)?.filter;
        }
        Some((request, late))
    };
    notes.files().iter().filter_map(of).collect()
}

/// Returns the stored filters that this node has read in the log. Fetched ones are not passed on.
pub(super) fn shared(notes: &Notes) -> Vec<SharedFilter> {
    let of = |(request, late): (RequestId, LateFilter)| {
        Some(SharedFilter { request: request.0, encrypted: late.encrypted?, classes: late.classes })
    };
    all(notes).into_iter().filter(|(_, late)| late.fetched_from.is_none()).filter_map(of).collect()
}

/// Returns the query of a single filter or, for several, a query that matches at least what each does.
fn any_of(filters: &[&LateFilter], now: Timestamp) -> Option<Query> {
    let mut queries = filters.iter().map(|late| vigil_query::common::parse_policy(&late.filter, now).ok());
    let first = queries.next()??;
    queries.try_fold(first, |all, query| {
        let query = query.filter(|query| all.pipes.is_empty() && query.pipes.is_empty())?;
        Some(Query { time: TimeRange::ALL, filter: all.filter.or(query.filter), pipes: Vec::new() })
    })
}

/// Returns how the reason of a request for the late events of `first` begins.
fn reason_prefix(first: &RequestId) -> String {
    format!("arrived late, of {first}: ")
}

/// Searches periodically until the node stops.
pub(crate) fn watch_late_events(privacy: Arc<Privacy>, tasks: &Tasks) {
    if !privacy.notes.files().is_empty() {
        privacy.queries.cold_storage.keep_on_disk_after(0);
    }
    let plan = Plan::new("late-events").start_after(EVERY).long_rounds();
    tasks.worker(
        plan,
        Watcher { privacy, schedule: Schedule::default(), answered: Answered::new(), copies_due: Instant::now() },
    );
}

struct Watcher {
    privacy: Arc<Privacy>,
    schedule: Schedule,
    answered: Answered,
    copies_due: Instant,
}

impl Worker for Watcher {
    async fn round(&mut self) -> Outcome {
        if Instant::now() >= self.copies_due && self.privacy.erase_stray_copies().await {
            self.copies_due = Instant::now() + COPIES_PAUSE;
        }
        self.privacy.fetch_missed_filters(&mut self.answered).await;
        let kept = self.privacy.trusted_filters(&mut self.answered);
        self.privacy.search_due(&kept, &mut self.schedule).await;
        let has_new_filter = all(&self.privacy.notes).len() > kept.len();
        let searched_up_to = if has_new_filter { 0 } else { self.schedule.searched_up_to() };
        self.privacy.queries.cold_storage.keep_on_disk_after(searched_up_to);
        // Searches may be slow, so a whole pause follows them.
        Ok(if self.schedule.is_empty() { Next::Poll(EVERY) } else { Next::After(EVERY) })
    }

    /// The schedule may have advanced past blocks that were not searched.
    fn after_panic(&mut self) {
        self.schedule = Schedule::default();
    }
}

impl Privacy {
    /// Warns of late events that a restricted member has found, until a full member erases them.
    pub(super) fn late_event_warning(&self) -> Option<String> {
        let control = self.members.snapshot();
        let mut unerased = self.unerased_late.lock();
        unerased.retain(|_, events| events.iter().any(|id| !control.erasures().contains(id)));
        let request = unerased.keys().find(|request| control.open_search(request).is_none())?;
        Some(format!(
            "late events match erasure {request}, and a restricted member cannot erase them; if this warning stays, \
             repeat the request on a full member"
        ))
    }

    /// Returns the stored filters. Those from a member that is no longer a full one are deleted, and fetched again.
    fn trusted_filters(&self, answered: &mut Answered) -> Vec<(RequestId, LateFilter)> {
        let control = self.members.snapshot();
        let is_trusted = |late: &LateFilter| late.fetched_from.is_none_or(|member| control.is_full(&member));
        let (trusted, untrusted): (Vec<_>, Vec<_>) =
            all(&self.notes).into_iter().partition(|(_, late)| is_trusted(late));
        for (request, _) in untrusted {
            tracing::info!(%request, "a filter for late events came from a former full member; asking the others");
            LateFilter::forget(&self.notes, &request);
            answered.clear();
        }
        trusted
    }

    /// Runs every due filter on the events that arrived since its last search.
    async fn search_due(&self, kept: &[(RequestId, LateFilter)], schedule: &mut Schedule) {
        let now = clock::now();
        let durable = self.queries.shared.durable.load(Ordering::Acquire);
        for (request, late) in kept.iter().filter(|(_, late)| now < late.ends()) {
            self.share_if_needed(*request, late).await;
        }
        let local_seqs = schedule.advance(durable, kept.iter().map(|(id, _)| *id));
        if !local_seqs.is_empty() {
            let store = self.queries.store.clone();
            let arrived = blocking(move || event_times(&*store, local_seqs)).await;
            schedule.arrived(arrived.unwrap_or(Some(TimeRange::ALL)));
        }
        // Filters with the same range of event times can share a search.
        let mut due: BTreeMap<(Timestamp, Timestamp), Vec<&(RequestId, LateFilter)>> = BTreeMap::new();
        for filter @ (request, late) in kept {
            // Events that arrived during the last pause are still within the window.
            let times =
                if late.ends() < now { schedule.unsearched(request) } else { schedule.due(request, Instant::now()) };
            if let Some(times) = times {
                due.entry((times.from, times.to)).or_default().push(filter);
            }
        }
        for ((from, to), filters) in due {
            for together in filters.chunks(FILTERS_PER_SEARCH_MAX) {
                self.search(together, TimeRange { from, to }, schedule).await;
            }
        }
        for (request, late) in kept {
            let is_finished = late.ends() < now && schedule.unsearched(request).is_none();
            // The filter is personal data, so it goes even if the last search keeps failing.
            let is_overdue = late.ends().plus_millis(LAST_SEARCH_MS) < now;
            if is_finished || is_overdue {
                tracing::debug!(%request, is_finished, "the window for late events has ended");
                LateFilter::forget(&self.notes, request);
            }
        }
    }

    /// Hands a filter to the other members once this node may not get all of their events, as after a new placement
    /// rule. They receive it with a search.
    async fn share_if_needed(&self, request: RequestId, late: &LateFilter) {
        let control = self.members.snapshot();
        let is_placed = control.placement_rules().any(|(class, _)| late.classes.contains(&class));
        // Events may reach cold storage while this node is off.
        let has_cold_storage = self.queries.cold_storage.is_on() || control.cold_objects().next().is_some();
        let may_be_uploaded = has_cold_storage && control.active_members().count() > 1;
        let misses_events = is_placed
            || may_be_uploaded
            || late.classes.iter().any(|class| self.queries.remote.lacks_new_bodies(*class));
        if !misses_events || control.search_origin(&request).is_some() {
            return;
        }
        let LateFilter { filter, classes, reason, until_ns, .. } = late.clone();
        let filter = SearchFilter { filter, sealed_until_ns: until_ns, erases_late: true, reason };
        if let Err(failure) = self.write_with_search(request, Vec::new(), &filter, classes.into_iter().collect()).await
        {
            tracing::warn!(%request, why = failure.message, "cannot share the filter for late events; retrying");
        }
    }

    /// Late events are rare, so one combined search usually makes the individual ones unnecessary.
    async fn search(&self, filters: &[&(RequestId, LateFilter)], times: TimeRange, schedule: &mut Schedule) {
        let all: Vec<&LateFilter> = filters.iter().map(|(_, late)| late).collect();
        let firsts: Vec<RequestId> = filters.iter().map(|(request, _)| *request).collect();
        let finds_nothing = |matches: Matches| matches.ids.is_empty() && matches.is_complete();
        let is_empty = all.len() > 1 && self.find_late(&firsts, &all, times).await.is_ok_and(finds_nothing);
        for (request, late) in filters {
            let search = if is_empty { Ok(Search::Empty) } else { self.erase_late(request, late, times).await };
            let search = search.unwrap_or_else(|error| {
                tracing::warn!(%request, why = error.to_string(), "the search for late events failed; retrying");
                Search::Incomplete
            });
            tracing::debug!(%request, outcome = ?search, from = %times.from, to = %times.to, "searched for late events");
            schedule.searched(request, search, Instant::now());
        }
    }

    async fn erase_late(&self, first: &RequestId, late: &LateFilter, times: TimeRange) -> Result<Search, SearchError> {
        let found = self.find_late(&[*first], &[late], times).await?;
        let events = found.ids.len();
        let search = if !found.is_complete() {
            Search::Incomplete
        } else if events == 0 {
            Search::Empty
        } else {
            Search::Found
        };
        if events == 0 {
            return Ok(search);
        }
        if self.members.is_restricted() {
            // It cannot request an erasure. Searching the same times again keeps the list whole.
            self.unerased_late.lock().insert(*first, found.ids);
            return Ok(Search::Incomplete);
        }
        // While members search, these may be the events that they look for, and the first request must wait for them.
        let (request, reason) = match self.members.snapshot().open_search(first) {
            Some(_) => (*first, late.reason.clone()),
            None => {
                let request = RequestId(random()?);
                (request, format!("{}{}", reason_prefix(first), late.reason))
            }
        };
        tracing::info!(%first, %request, events, "events arrived late and are erased");
        let ids = self.with_copies(found.ids).await.map_err(SearchError::NotRecorded)?;
        self.write(request, ids, &reason).await.map_err(SearchError::NotRecorded)?;
        Ok(search)
    }

    /// Returns the matching events that no request covers yet.
    async fn find_late(
        &self,
        firsts: &[RequestId],
        filters: &[&LateFilter],
        times: TimeRange,
    ) -> Result<Matches, SearchError> {
        let query = any_of(filters, clock::now()).ok_or(SearchError::UnreadableFilter)?;
        let classes = filters.iter().flat_map(|late| late.classes.iter().copied()).collect();
        let erasures = self.members.snapshot().erasures().clone();
        let prefixes: Vec<String> = firsts.iter().map(reason_prefix).collect();
        let is_follow_up = |reason: &str| prefixes.iter().any(|prefix| reason.starts_with(prefix));
        let mut earlier = firsts.to_vec();
        earlier.extend(erasures.requests().filter(|(_, request)| is_follow_up(&request.reason)).map(|(id, _)| *id));
        self.find(query, times, classes, &earlier, |id| !erasures.contains(id)).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_filter_is_kept_for_its_owner_alone_and_deleted() {
        let place = tempfile::tempdir().expect("a place for tests");
        let notes = Notes::new(place.path().join("privacy"), None);
        let request = RequestId([7; 16]);
        let order = LateOrder { filter: "user:anna".to_owned(), classes: vec![Class::Logs] };
        assert_eq!(LateFilter::new(order.clone(), "r", 0), None, "no window");
        let late = LateFilter::new(order, "r", 60_000).expect("a window");
        late.keep(&notes, &request).expect("writable");
        assert_eq!(all(&notes), [(request, late.clone())]);
        assert_eq!(LateFilter::until(&notes, &request), Some(late.ends()));
        #[cfg(unix)]
        {
            use std::os::unix::fs::PermissionsExt;
            let mode = fs::metadata(path(&notes, &request)).expect("there").permissions().mode();
            assert_eq!(mode & 0o777, 0o600);
        }
        LateFilter::forget(&notes, &request);
        LateFilter::forget(&notes, &request);
        assert_eq!((all(&notes), LateFilter::until(&notes, &request)), (Vec::new(), None));
    }
}
