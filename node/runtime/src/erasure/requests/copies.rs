//! Finds what runs of workflows have copied from the events of an erasure.
//!
//! A run holds labels and rows as text, where neither an event's id nor a filter on its fields finds them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;

use vigil_backend::{ClusterFailure, FailureKind, fail, run_blocking};
use vigil_crdt::control::Control;
use vigil_crdt::{LogStore, StoreError};
use vigil_model::{Class, EventId};
use vigil_workflows::runs::RunRecord;

use super::Privacy;
use crate::base::class_reader::ClassReader;
use crate::base::clock;

impl Privacy {
    /// Adds the content of the runs that have copied from these events.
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
            let mut copies = find(&*store, upto, &control, is_named)?;
            copies.retain(|id| !is_named(id) && !control.erasures().contains(id));
            ids.extend(copies);
            Ok(ids)
        });
        search.await.map_err(unsearched)?.map_err(unsearched)
    }
}

fn unsearched(error: impl std::fmt::Display) -> ClusterFailure {
    let why = format!("cannot search the runs of workflows: {error}");
    fail(FailureKind::Unavailable, "runs_unreadable", &why, "ask another node")
}

/// Later steps quote earlier ones, so all content of such a run counts.
fn find(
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
