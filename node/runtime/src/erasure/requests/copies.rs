//! Finds what incidents and runs of workflows have copied from the events of an erasure.
//!
//! They hold labels and rows where neither an event's id nor a filter on its fields finds them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;

use vigil_backend::{ClusterFailure, FailureKind, fail, run_blocking};
use vigil_crdt::control::Control;
use vigil_crdt::{LogStore, StoreError};
use vigil_encryption::random;
use vigil_model::limits::CLOCK_AHEAD_MAX_MS;
use vigil_model::{BlockRef, Class, EventId, RequestId, Timestamp};
use vigil_respond::Entry;
use vigil_workflows::runs::RunRecord;

use super::Privacy;
use super::error::SearchError;
use crate::base::class_reader::{ClassReader, sealed};
use crate::base::clock;

impl Privacy {
    /// Adds the labels of incidents, and the content of runs, that were copied from these events.
    pub(super) async fn with_copies(&self, mut ids: Vec<EventId>) -> Result<Vec<EventId>, ClusterFailure> {
        if ids.iter().all(|id| id.class != Class::Logs) {
            return Ok(ids);
        }
        let store = self.queries.store.clone();
        let upto = self.queries.shared.durable.load(Ordering::Acquire);
        let control = self.members.snapshot();
        let search = run_blocking(move || -> Result<Vec<EventId>, StoreError> {
            ids.sort_unstable();
            let is_named = |id: &EventId| ids.binary_search(id).is_ok();
            let mut copies = in_runs(&*store, upto, &control, is_named)?;
            copies.extend(in_incidents(&*store, upto, &ids)?);
            copies.retain(|id| !is_named(id) && !control.erasures().contains(id));
            ids.extend(copies);
            Ok(ids)
        });
        search.await.map_err(unsearched)?.map_err(unsearched)
    }

    /// Erases the labels that a member has copied from an erased event, for example while it was cut off. Returns
    /// whether it has made a request.
    pub(super) async fn erase_stray_copies(&self) -> bool {
        let stray = &self.queries.shared.stray_copies;
        let mut copies = std::mem::take(&mut *stray.lock());
        let control = self.members.snapshot();
        copies.retain(|id| !control.erasures().contains(id));
        // A restricted member cannot request an erasure. The full members have the same records.
        if copies.is_empty() || self.members.is_restricted() {
            return false;
        }
        let written = self.erase_anew(copies.iter().copied().collect()).await;
        if let Err(error) = &written {
            tracing::warn!(%error, "cannot erase the labels that were copied from erased events; retrying");
            stray.lock().extend(copies);
        }
        written.is_ok()
    }

    async fn erase_anew(&self, ids: Vec<EventId>) -> Result<u64, SearchError> {
        self.write(RequestId(random()?), ids, "copied from an erased event").await.map_err(SearchError::NotRecorded)
    }
}

fn unsearched(error: impl std::fmt::Display) -> ClusterFailure {
    let why = format!("cannot search the incidents and the runs of workflows: {error}");
    fail(FailureKind::Unavailable, "runs_unreadable", &why, "ask another node")
}

/// `erased` is sorted.
fn in_incidents(store: &dyn LogStore, upto: u64, erased: &[EventId]) -> Result<Vec<EventId>, StoreError> {
    let first_of_logs = erased.chunk_by(|a, b| a.log == b.log).filter_map(<[EventId]>::first);
    let arrival = |id: &EventId| sealed(store, BlockRef { log: store.log_number(&id.log)?, seq: id.seq });
    // Nothing is copied before it has arrived, but the clocks of two members may be off.
    let earliest = first_of_logs.map(arrival).min().flatten().unwrap_or(Timestamp::MIN);
    let from = earliest.plus_millis(-2 * CLOCK_AHEAD_MAX_MS as i64);
    let mut copies = Vec::new();
    ClassReader::replay(Class::Findings, store, 1..=upto, from, &mut |_, id, record| {
        if let Some(Entry::Labels(excerpt)) = Entry::read(record) {
            copies.extend(excerpt.event.filter(|event| erased.binary_search(event).is_ok()).map(|_| id));
        }
    })?;
    Ok(copies)
}

/// Later steps quote earlier ones, so all content of such a run counts.
fn in_runs(
    store: &dyn LogStore,
    upto: u64,
    control: &Control,
    is_erased: impl Fn(&EventId) -> bool,
) -> Result<Vec<EventId>, StoreError> {
    let mut content_by_run: BTreeMap<String, Vec<EventId>> = BTreeMap::new();
    let mut affected = BTreeSet::new();
    ClassReader::new(Class::Audit).follow(store, upto, clock::now(), &mut |_, id, event| {
        let Some(RunRecord { run, detail: Some(detail), .. }) = RunRecord::read(event) else { return };
        // A restricted member could otherwise have the content of any run erased.
        if !control.is_trusted(&id.log, id.seq) {
            return;
        }
        if detail.copied_events().any(|source| is_erased(&source)) {
            affected.insert(run.clone());
        }
        content_by_run.entry(run).or_default().push(id);
    })?;
    Ok(affected.iter().filter_map(|run| content_by_run.remove(run)).flatten().collect())
}
