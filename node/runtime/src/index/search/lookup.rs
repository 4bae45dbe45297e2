//! Looks up events by their ids, and their neighbours, here or on the members that hold them.

use std::ops::Range;

use vigil_backend::{Absence, Neighbours, Obstacle, QueryFailure};
use vigil_index::{OwnedValue, Row, Supervisor};
use vigil_metrics::rows::is_sample_offset;
use vigil_model::{Class, EventId};
use vigil_query::Permission;

use super::fetched_bodies::FetchedBodies;
use super::queries::Queries;
use super::samples;
use super::source::Source;
use super::spread::Report;
use crate::crdt::signed_bodies::ColdReads;
use crate::index::reader::Lookup;

fn failed(error: impl ToString) -> QueryFailure {
    QueryFailure::Failed(error.to_string())
}

fn is_sample(id: &EventId) -> bool {
    id.class == Class::Metrics && is_sample_offset(id.offset)
}

/// Returns the row of an event, or why there is none. Callers who may not see its whole class learn no reason, since it
/// is not known whether they could see the event.
fn row_of(id: EventId, lookup: Lookup, permission: &Permission) -> Result<Option<Row>, QueryFailure> {
    let sees_all = permission.admits_all(id.class);
    match lookup {
        // A record of metrics has samples of many series, so a filter cannot decide who may see it.
        _ if id.class == Class::Metrics && !sees_all => Ok(None),
        Ok(event) => Ok(event.record().and_then(|record| Row::event(id, &record, permission))),
        // An event must not look deleted because its holder is busy.
        Err(Absence::Unreachable(Obstacle::Failed(why))) => Err(QueryFailure::Failed(why)),
        Err(Absence::Unknown) => Ok(None),
        Err(_) if !sees_all => Ok(None),
        Err(Absence::Erased) => Err(QueryFailure::Erased),
        Err(absence) => Err(QueryFailure::Absent(absence)),
    }
}

impl Queries {
    /// Returns for each id what [`vigil_backend::SearchBackend::event`] does.
    pub(super) fn events(
        &self,
        ids: &[EventId],
        permission: &Permission,
        supervisor: &Supervisor,
    ) -> Result<Vec<Result<Option<Row>, QueryFailure>>, QueryFailure> {
        let is_record = |id: &EventId| permission.classes().has(id.class) && !is_sample(id);
        let records: Vec<EventId> = ids.iter().copied().filter(is_record).collect();
        let mut lookups = self.reader.events(&records, ColdReads::Always, supervisor)?.into_iter();
        let source = self.source_for_lookup();
        let row = |id: &EventId| {
            if is_sample(id) {
                return self.sample(&source, *id, permission, supervisor);
            }
            let lookup = if is_record(id) { lookups.next() } else { None };
            lookup.map_or(Ok(None), |lookup| row_of(*id, lookup, permission))
        };
        Ok(ids.iter().map(row).collect())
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
