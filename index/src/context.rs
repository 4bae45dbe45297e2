//! Reads the events before and after an event in its log.
//!
//! Neighbours are events of the same log and class, in ingest order. Those that the caller may not see are skipped and
//! do not count.

use std::cell::{Cell, RefCell};
use std::cmp::Reverse;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use vigil_columns::BodyData;
use vigil_model::{BlockRef, BodyRef, EventId, LogId, LogNumber, Record, Records, Timestamp};
use vigil_query::{Context, Permission};

use crate::limits::{CONTEXT_BLOCKS_MAX, CONTEXT_EVENTS_MAX, CONTEXT_ROWS_MAX};
use crate::table::{BoundedRows, PipeContext};
use crate::{BodySource, OwnedValue, Row, SourceError, Supervisor};

/// Number of decoded bodies that are kept for the next events.
const RECENT_BODIES_MAX: usize = 16;
/// Number of events for which only the neighbours are rebuilt. Many events share bodies, which are then worth decoding.
const EXCERPTS_MAX: usize = 32;

/// Returns an event and its neighbours in log order: at most `before` and `after`, capped at [`CONTEXT_ROWS_MAX`] per
/// side, and fewer at the end of the log or after [`CONTEXT_BLOCKS_MAX`] blocks. Returns `None` if the event is not
/// stored here or not visible to the caller.
pub fn context(
    bodies: &dyn BodySource,
    id: EventId,
    before: u64,
    after: u64,
    permission: &Permission,
) -> Result<Option<Vec<Row>>, SourceError> {
    let around = Context { before, after };
    Ok(neighbours(&RecentBodies::of(bodies, &Supervisor::default()), id, around, permission)?
        .map(|found| found.into_iter().map(|event| event.row).collect()))
}

struct Neighbour {
    place: Place,
    time: Timestamp,
    row: Row,
}

/// Block and offset within a log.
type Place = (u64, u32);

/// Caches the last bodies read, because an event, its neighbours and the next event are mostly in the same ones.
struct RecentBodies<'a> {
    source: &'a dyn BodySource,
    /// The newest first.
    recent: RefCell<VecDeque<(BodyRef, Arc<Records>)>>,
    /// How often [`Walk::excerpt`] was tried.
    excerpts: Cell<usize>,
    supervisor: Supervisor,
}

impl<'a> RecentBodies<'a> {
    fn of(source: &'a dyn BodySource, supervisor: &Supervisor) -> RecentBodies<'a> {
        RecentBodies { source, recent: RefCell::default(), excerpts: Cell::new(0), supervisor: supervisor.clone() }
    }

    fn records(&self, at: BodyRef) -> Result<Option<Arc<Records>>, SourceError> {
        if self.supervisor.is_stopped() {
            return Ok(None);
        }
        let mut recent = self.recent.borrow_mut();
        if let Some((_, records)) = recent.iter().find(|(of, _)| *of == at) {
            return Ok(Some(records.clone()));
        }
        Ok(self.source.records(at)?.inspect(|records| {
            recent.push_front((at, records.clone()));
            recent.truncate(RECENT_BODIES_MAX);
        }))
    }
}

struct Walk<'a> {
    bodies: &'a RecentBodies<'a>,
    permission: &'a Permission,
    id: EventId,
    number: LogNumber,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Side {
    Before,
    After,
}

fn neighbours<'a>(
    bodies: &'a RecentBodies<'a>,
    id: EventId,
    around: Context,
    permission: &'a Permission,
) -> Result<Option<Vec<Neighbour>>, SourceError> {
    let Some(number) = bodies.source.log_number(id.log) else { return Ok(None) };
    let walk = Walk { bodies, permission, id, number };
    let most = |count: u64| usize::try_from(count).unwrap_or(usize::MAX).min(CONTEXT_ROWS_MAX);
    if let Some(found) = walk.excerpt(most(around.before) as u32, most(around.after) as u32) {
        return Ok(Some(found));
    }
    let Some(event) = walk.event()? else { return Ok(None) };
    let mut found = walk.side(Side::Before, most(around.before))?;
    found.reverse();
    found.push(event);
    found.extend(walk.side(Side::After, most(around.after))?);
    Ok(Some(found))
}

impl Walk<'_> {
    /// Returns the event with its neighbours if they are all in its body and visible, and that is stored as columns.
    /// This spares the other pieces of its pack. Errors are left to the full walk, which locates them.
    fn excerpt(&self, before: u32, after: u32) -> Option<Vec<Neighbour>> {
        let tried = self.bodies.excerpts.get();
        if tried == EXCERPTS_MAX {
            return None;
        }
        self.bodies.excerpts.set(tried + 1);
        let EventId { seq, offset, .. } = self.id;
        let offsets = offset.checked_sub(before)?..=offset.checked_add(after)?;
        let Ok(Some(BodyData::Columns(body))) = self.bodies.source.data(self.body(seq)) else { return None };
        let records = body.records_at(seq, offsets.clone()).ok()??;
        offsets.zip(records.iter()).map(|(offset, record)| self.admitted((seq, offset), &record?)).collect()
    }

    fn event(&self) -> Result<Option<Neighbour>, SourceError> {
        let records = self.bodies.records(self.body(self.id.seq))?;
        let record = records.as_ref().and_then(|records| records.get(self.id.offset as usize));
        Ok(record.and_then(|record| self.admitted((self.id.seq, self.id.offset), &record)))
    }

    /// Returns the neighbours on one side, nearest first.
    fn side(&self, side: Side, most: usize) -> Result<Vec<Neighbour>, SourceError> {
        let mut found = Vec::new();
        let mut seq = Some(self.id.seq);
        for _ in 0..=CONTEXT_BLOCKS_MAX {
            let Some(at) = seq else { break };
            if found.len() >= most {
                break;
            }
            self.block(at, side, most, &mut found)?;
            seq = if side == Side::Before { at.checked_sub(1) } else { at.checked_add(1) };
        }
        Ok(found)
    }

    /// Adds the neighbours in one block.
    fn block(&self, seq: u64, side: Side, most: usize, found: &mut Vec<Neighbour>) -> Result<(), SourceError> {
        let Some(records) = self.bodies.records(self.body(seq))? else { return Ok(()) };
        let own = (self.id.seq, self.id.offset);
        let places = (0..records.len() as u32).map(|offset| (seq, offset));
        let places: Vec<Place> = match side {
            Side::Before => places.rev().filter(|place| *place < own).collect(),
            Side::After => places.filter(|place| *place > own).collect(),
        };
        let neighbours = places.into_iter().filter_map(|place| self.admitted(place, &records.get(place.1 as usize)?));
        found.extend(neighbours.take(most - found.len()));
        Ok(())
    }

    fn admitted(&self, place: Place, record: &Record<'_>) -> Option<Neighbour> {
        let id = EventId { seq: place.0, offset: place.1, ..self.id };
        Row::event(id, record, self.permission).map(|row| Neighbour { place, time: record.time(), row })
    }

    fn body(&self, seq: u64) -> BodyRef {
        BodyRef { block: BlockRef { log: self.number, seq }, class: self.id.class }
    }
}

/// A run of adjacent events and their newest time.
struct Group {
    newest: Timestamp,
    log: LogId,
    first: Place,
    rows: Vec<Row>,
}

/// Runs the `context` pipe. Overlapping contexts are merged, so each event appears once, in log order; the newest
/// context comes first. Events from the input rows are kept unchanged.
pub(crate) fn run(rows: Vec<Row>, around: Context, pipe: &PipeContext<'_>) -> (Vec<Row>, Option<String>) {
    let PipeContext { permission, supervisor, .. } = *pipe;
    let bodies = &RecentBodies::of(pipe.bodies, supervisor);
    let mut reason = None;
    let mut memory = supervisor.reserve(0);
    let mut events: BTreeMap<(LogId, Place), (Timestamp, Row)> = BTreeMap::new();
    let mut spans: Vec<(LogId, Place, Place)> = Vec::new();
    let most = format!("the neighbours of {CONTEXT_EVENTS_MAX} events are shown; add a limit");
    if rows.len() > CONTEXT_EVENTS_MAX {
        reason = Some(most);
    }
    for row in rows.into_iter().take(CONTEXT_EVENTS_MAX).take_while(|_| !supervisor.is_stopped()) {
        let Some(OwnedValue::Id(id)) = row.get(crate::row::ID) else {
            reason.get_or_insert("a row without `_id` is not an event and has no neighbours".to_owned());
            continue;
        };
        let id = *id;
        match neighbours(bodies, id, around, permission) {
            Ok(Some(found)) => {
                let places = found.first().zip(found.last()).map(|(first, last)| (first.place, last.place));
                spans.extend(places.map(|(first, last)| (id.log, first, last)));
                for event in found {
                    let own = event.place == (id.seq, id.offset);
                    let entry = events.entry((id.log, event.place)).or_insert_with(|| {
                        memory.grow(event.row.size());
                        (event.time, event.row)
                    });
                    if own {
                        entry.1 = row.clone();
                    }
                }
            }
            Ok(None) => {}
            Err(error) => {
                reason.get_or_insert(format!("the neighbours of {id} cannot be read: {error}"));
            }
        }
    }
    // The rows move to the result, which accounts for them.
    drop(memory);
    let mut held = BoundedRows::new(supervisor);
    grouped(spans, events).into_iter().flat_map(|group| group.rows).for_each(|row| held.push(|| row));
    let (rows, short) = held.into_rows();
    (rows, reason.or(short))
}

fn grouped(
    mut spans: Vec<(LogId, Place, Place)>,
    mut events: BTreeMap<(LogId, Place), (Timestamp, Row)>,
) -> Vec<Group> {
    spans.sort_unstable();
    let mut merged: Vec<(LogId, Place, Place)> = Vec::new();
    for (log, first, last) in spans {
        match merged.last_mut() {
            Some(before) if before.0 == log && first <= before.2 => before.2 = before.2.max(last),
            _ => merged.push((log, first, last)),
        }
    }
    let group = |(log, first, last): (LogId, Place, Place)| {
        let mut later = events.split_off(&(log, first));
        let mut group = Group { newest: Timestamp::MIN, log, first, rows: Vec::new() };
        while let Some(event) = later.first_entry().filter(|event| *event.key() <= (log, last)) {
            let (time, row) = event.remove();
            group.newest = group.newest.max(time);
            group.rows.push(row);
        }
        events = later;
        group
    };
    let mut groups: Vec<Group> = merged.into_iter().map(group).collect();
    groups.sort_by_key(|group| (Reverse(group.newest), group.log, group.first));
    groups
}
