//! Looks up events by their ids, and their neighbours, here or on the members that hold them.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use vigil_backend::{Neighbours, QueryFailure};
use vigil_index::{OwnedValue, Row, Supervisor};
use vigil_metrics::rows::is_sample_offset;
use vigil_model::{Class, EventId};
use vigil_query::{Permission, TimeRange};

use super::fetched_bodies::FetchedBodies;
use super::queries::Queries;
use super::records_call::{self, Wanted};
use super::samples;
use super::source::{FoundEvent, Source};
use super::spread::Report;
use crate::index::remote::Share;

/// Bodies of which events are fetched in one request. However large they are, they fit into a reply.
const BODIES_AT_ONCE: usize = crate::base::limits::FETCHED_BYTES_MAX / vigil_model::limits::BODY_BYTES_MAX;

const _: () = assert!(BODIES_AT_ONCE > 0 && BODIES_AT_ONCE <= crate::base::limits::FETCHED_BLOCKS_MAX);

fn failed(error: impl ToString) -> QueryFailure {
    QueryFailure::Failed(error.to_string())
}

fn is_sample(id: &EventId) -> bool {
    id.class == Class::Metrics && is_sample_offset(id.offset)
}

impl Queries {
    /// See [`vigil_backend::SearchBackend::events`].
    pub(super) fn events(
        &self,
        ids: &[EventId],
        permission: &Permission,
        supervisor: &Supervisor,
    ) -> Result<Vec<Option<Row>>, QueryFailure> {
        let mut found = self.source().find_all(ids).map_err(failed)?;
        let elsewhere = ids.iter().zip(&found).filter(|(_, found)| found.is_none()).map(|(id, _)| *id);
        let fetched =
            self.fetch_events(elsewhere.filter(|id| permission.classes().has(id.class) && !is_sample(id)), supervisor)?;
        // Cold storage comes last, because it is the slowest and may be frozen.
        let source = self.source_for_lookup();
        let is_wanted =
            |id: &EventId| !fetched.contains_key(id) && !is_sample(id) && permission.classes().has(id.class);
        let absent = ids.iter().zip(&found).filter(|(_, found)| found.is_none()).map(|(id, _)| *id);
        let absent: Vec<EventId> = absent.filter(is_wanted).collect();
        let archived: BTreeMap<_, _> = absent.iter().zip(source.find_all(&absent).map_err(failed)?).collect();
        for (id, found) in ids.iter().zip(&mut found).filter(|(_, found)| found.is_none()) {
            *found = fetched.get(id).or_else(|| archived.get(id)?.as_ref()).cloned();
        }
        let row = |(&id, found): (&EventId, Option<FoundEvent>)| match found.as_ref().map(FoundEvent::record) {
            _ if is_sample(&id) => self.sample(&source, id, permission, supervisor),
            // A record of metrics has samples of many series, so a filter cannot decide who may see it.
            _ if id.class == Class::Metrics && !permission.admits_all(id.class) => Ok(None),
            Some(None) if permission.admits_all(id.class) => Err(QueryFailure::Erased),
            record => Ok(record.flatten().and_then(|record| Row::event(id, &record, permission))),
        };
        ids.iter().zip(found).map(row).collect()
    }

    fn source_for_lookup(&self) -> Source {
        Source { cold: self.cold_storage.open_for_lookup(), ..self.source() }
    }

    /// Looks up a sample, whose batch and definition may each be on another member.
    fn sample(
        &self,
        source: &Source,
        id: EventId,
        permission: &Permission,
        supervisor: &Supervisor,
    ) -> Result<Option<Row>, QueryFailure> {
        if !self.remote.is_on() || !permission.classes().has(id.class) {
            return samples::find(source, id, permission).map_err(failed);
        }
        let inventory = self.remote.inventory(id.class, None).map_err(failed)?;
        let bodies = FetchedBodies::new(self, source, inventory, supervisor);
        let sample = samples::find(&bodies, id, permission).map_err(failed)?;
        if sample.is_none() {
            bodies.into_report().check_holders()?;
        }
        Ok(sample)
    }

    /// Returns those of the events that other members hold.
    pub(crate) fn fetch_events(
        &self,
        ids: impl Iterator<Item = EventId>,
        supervisor: &Supervisor,
    ) -> Result<BTreeMap<EventId, FoundEvent>, QueryFailure> {
        let mut by_class: BTreeMap<Class, Vec<EventId>> = BTreeMap::new();
        ids.for_each(|id| by_class.entry(id.class).or_default().push(id));
        let mut found = BTreeMap::new();
        for (class, ids) in by_class.into_iter().filter(|_| self.remote.is_on()) {
            let inventory = self.remote.inventory(class, None).map_err(failed)?;
            let lacking = self.remote.lacking(&inventory, &TimeRange::ALL);
            let by_body: Vec<&[EventId]> = ids.chunk_by(|a, b| (a.log, a.seq) == (b.log, b.seq)).collect();
            for ids in by_body.chunks(BODIES_AT_ONCE).map(<[_]>::concat) {
                let blocks: Share = ids.iter().map(|id| (id.log, id.seq)).collect();
                let wanted = Wanted::Events(ids.iter().copied().collect::<BTreeSet<_>>());
                let asked = lacking.within(&blocks);
                let gathered =
                    self.remote.start(records_call::request(class, asked.clone(), &wanted, supervisor)).wait()?;
                let mut report = Report::default();
                let parts = report.add(self, class, &TimeRange::ALL, &asked, gathered);
                report.check_holders()?;
                for body in parts.into_iter().flatten() {
                    let of_body = ids.iter().filter(|id| (id.log, id.seq) == (body.log, body.seq));
                    found.extend(
                        of_body.filter_map(|id| Some((*id, FoundEvent::in_records(&body.records, id.offset)?))),
                    );
                }
            }
        }
        Ok(found)
    }

    /// See [`vigil_backend::SearchBackend::context`].
    pub(super) fn neighbours(
        &self,
        id: EventId,
        before: usize,
        after: usize,
        permission: &Permission,
        supervisor: &Supervisor,
    ) -> Result<Option<Neighbours>, QueryFailure> {
        let asks_members = self.remote.is_on() && permission.classes().has(id.class);
        let mut coverage = self.coverage(id.class, asks_members, false);
        let inventory = asks_members.then(|| self.remote.inventory(id.class, None)).transpose().map_err(failed)?;
        let source = self.source_for_lookup();
        let (rows, report) = match inventory {
            Some(inventory) => {
                let bodies = FetchedBodies::new(self, &source, inventory, supervisor);
                (vigil_index::context(&bodies, id, before as u64, after as u64, permission), bodies.into_report())
            }
            None => (vigil_index::context(&source, id, before as u64, after as u64, permission), Report::default()),
        };
        let cold = source.cold.as_deref();
        let Some(rows) = rows.map_err(failed)? else {
            report.check_holders()?;
            let problem = cold.and_then(|cold| cold.problem_with(&id)).filter(|_| report.lacks_archived);
            return problem.map_or(Ok(None), |problem| Err(failed(problem)));
        };
        let searched = searched_blocks(&rows, id, before, after);
        let gaps = &self.retention.gaps;
        let deleted =
            gaps.missing_blocks(&*self.store, &self.members, &id.log, id.class, searched.clone(), asks_members);
        let lacks_archived = !asks_members || report.lacks_archived;
        let archived = self.cold_storage.missing_blocks(cold, &id.log, id.class, searched).filter(|_| lacks_archived);
        let answered_by = report.answered_by(self);
        coverage.missing.extend(report.missing.into_iter().chain(deleted.or(archived)));
        Ok(Some(Neighbours { rows, coverage, answered_by }))
    }
}

/// Returns the blocks in which neighbours were looked for. On a side with too few, that is the rest of the log.
fn searched_blocks(rows: &[Row], event: EventId, before: usize, after: usize) -> Range<u64> {
    let id_of = |row: &Row| match row.get("_id") {
        Some(OwnedValue::Id(id)) => *id,
        _ => event,
    };
    let seq = |row: Option<&Row>| row.map_or(event, id_of).seq;
    let found_before = rows.iter().position(|row| id_of(row) == event).unwrap_or(0);
    let found_after = rows.len().saturating_sub(found_before + 1);
    let start = if found_before < before { 0 } else { seq(rows.first()) };
    let end = if found_after < after { u64::MAX } else { seq(rows.last()) + 1 };
    start..end
}
