//! The runs of all workflows, computed from the records of all members.

mod record;
mod run;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Weak};

use vigil_model::{Hash, IncidentId, NodeId};

pub use self::record::{ACTION_PREFIX, Change, Detail, Ending, Phase, Report, RunRecord, Slot, StepResult, derive_key};
pub use self::run::{Entry, Question, Run, RunError, Standing};
use crate::Workflow;
use crate::limits::HISTORY_BYTES_MAX;

/// The memory of a record, besides its content.
const ENTRY_BYTES: usize = 250;

#[derive(Debug, Default)]
pub struct Runs {
    by_id: BTreeMap<String, Run>,
    by_incident: BTreeSet<(IncidentId, String)>,
    /// The runs that may have something left to do. Only these cost time.
    unsettled: BTreeSet<String>,
    /// The runs for incidents that were dropped for lack of room. They must not start again.
    forgotten: BTreeSet<String>,
    /// By the hash of their text, so that runs share them.
    versions: BTreeMap<Hash, Weak<Workflow>>,
    bytes: usize,
    /// What was left when room was last made.
    bytes_kept: usize,
}

impl Runs {
    /// Adds a record. Duplicates change nothing.
    pub fn apply(&mut self, record: RunRecord, author: NodeId) {
        let RunRecord { run: id, workflow: workflow_id, incident, at, change, mut detail } = record;
        if self.forgotten.contains(&id) {
            return;
        }
        let source = detail.as_mut().map(|detail| std::mem::take(&mut detail.source));
        let version = source.filter(|source| !source.is_empty()).and_then(|source| self.version(&source));
        let new_run =
            || Run { id: id.clone(), workflow_id, incident, workflow: None, entries: BTreeMap::new(), bytes: 0 };
        let run = self.by_id.entry(id.clone()).or_insert_with(new_run);
        let entry = Entry { change, at, author };
        if run.entries.get(&entry).is_some_and(|known| known.is_some() || detail.is_none()) {
            return;
        }
        let bytes = ENTRY_BYTES + detail.as_ref().map_or(0, |detail| 2 * serde_json::json!(detail).to_string().len());
        run.entries.insert(entry, detail.map(Box::new));
        if run.first(Change::Start).is_some_and(|(first, _)| *first == entry) {
            run.workflow = version;
        }
        run.bytes += bytes;
        self.bytes += bytes;
        self.by_incident.extend(run.incident.map(|incident| (incident, id.clone())));
        self.unsettled.insert(id);
        if self.bytes > HISTORY_BYTES_MAX.max(self.bytes_kept + HISTORY_BYTES_MAX / 10) {
            self.make_room();
        }
    }

    fn version(&mut self, source: &str) -> Option<Arc<Workflow>> {
        let known = self.versions.entry(Hash::of("vigil workflow v1", source.as_bytes())).or_default();
        let version = known.upgrade().or_else(|| Workflow::parse(source).ok().map(Arc::new))?;
        *known = Arc::downgrade(&version);
        Some(version)
    }

    /// Drops ended runs, first the oldest of the workflow that has the most. Each workflow keeps its latest.
    fn make_room(&mut self) {
        let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
        let mut ranked = Vec::new();
        for run in self.newest_first().into_iter().filter(|run| run.end().is_some()) {
            let newer = counts.entry(&run.workflow_id).or_default();
            ranked.push((*newer, run.id.clone()));
            *newer += 1;
        }
        ranked.sort_unstable();
        while self.bytes > HISTORY_BYTES_MAX / 10 * 9
            && let Some((1.., id)) = ranked.pop()
            && let Some(run) = self.by_id.remove(&id)
        {
            self.bytes -= run.bytes;
            self.unsettled.remove(&id);
            if let Some(incident) = run.incident {
                self.by_incident.remove(&(incident, id.clone()));
                self.forgotten.insert(id);
            }
        }
        self.bytes_kept = self.bytes;
    }

    pub fn get(&self, id: &str) -> Option<&Run> {
        self.by_id.get(id)
    }

    /// Returns the runs that a workflow has started for an incident with these ids.
    pub(crate) fn about(&self, names: &[IncidentId], workflow: &str) -> Vec<&Run> {
        let of_name = |name| self.by_incident.range((name, String::new())..).take_while(move |(it, _)| *it == name);
        let runs = names.iter().copied().flat_map(of_name).filter_map(|(_, id)| self.get(id));
        runs.filter(|run| run.workflow_id == workflow && self.has_started(&run.id)).collect()
    }

    pub fn all(&self) -> impl Iterator<Item = &Run> {
        self.by_id.values()
    }

    /// Returns the runs to list. One whose start is missing cannot go on, and would be shown as running for ever if that
    /// record never counts, as when a stolen key has signed it.
    pub fn newest_first(&self) -> Vec<&Run> {
        let mut all: Vec<&Run> = self.all().filter(|run| self.has_started(&run.id)).collect();
        all.sort_by_cached_key(|run| std::cmp::Reverse(run.started()));
        all
    }

    /// Returns the runs that may have something left to do.
    pub fn unsettled(&self) -> impl Iterator<Item = &Run> {
        self.unsettled.iter().filter_map(|id| self.by_id.get(id))
    }

    pub(crate) fn has_started(&self, id: &str) -> bool {
        self.forgotten.contains(id)
            || self.get(id).is_some_and(|run| run.first(Change::Start).is_some() || run.end().is_some())
    }

    pub(crate) fn settle(&mut self, id: &str) {
        self.unsettled.remove(id);
    }
}
