//! What acknowledging a batch, or its first events, adds to a position.

use vigil_model::{EventId, IncidentId, LogId, Timestamp};

use crate::incidents::Change;
use crate::position::{Position, place};

/// Everything that was examined for a batch: its events, those that the filter rejected, and its gaps.
#[derive(Clone, Debug, Default)]
pub struct Claim {
    examined: Position,
    /// The places of the batch's events, in order. They ascend within each log.
    events: Vec<(LogId, Vec<u64>)>,
    /// Takes the place of `events` in a batch of incidents.
    changes: Vec<(IncidentId, Change)>,
    first_event: Option<EventId>,
}

impl Claim {
    /// Notes the next event of the batch. Its block must be examined as well.
    pub fn deliver_event(&mut self, id: &EventId) {
        self.first_event.get_or_insert(*id);
        match self.events.last_mut() {
            Some((log, places)) if *log == id.log => places.push(place(id)),
            _ => self.events.push((id.log, vec![place(id)])),
        }
    }

    /// Notes the next event of a batch of incidents. The change must be examined as well.
    pub fn deliver_change(&mut self, incident: IncidentId, change: Change) {
        self.changes.push((incident, change));
    }

    pub fn examine_block(&mut self, log: LogId, seq: u64) {
        self.examined.add_blocks(log, seq..seq + 1);
    }

    /// Notes that a block was examined up to this event, which did not fit into the batch.
    pub fn examine_before(&mut self, id: &EventId) {
        self.examined.add_before(id);
    }

    pub fn examine_change(&mut self, incident: IncidentId, change: Change) {
        self.examined.incidents.entry(incident).or_default().insert(change);
    }

    /// Notes that no change of an incident up to this time is left.
    pub fn examine_incidents_until(&mut self, time: Timestamp) {
        self.examined.incidents_until = Some(time);
    }

    /// Gives up the parts of its blocks that belong to other batches, which may never be acknowledged.
    pub fn leave_out(&mut self, taken: &Position) {
        let logs: Vec<LogId> = self.examined.logs.keys().copied().collect();
        logs.into_iter().for_each(|log| self.examined.remove_places(log, taken.places(&log)));
    }

    /// Returns the number of events in the batch.
    pub fn events(&self) -> usize {
        self.changes.len() + self.events.iter().map(|(_, places)| places.len()).sum::<usize>()
    }

    /// Returns the id of its event, if it has exactly one.
    pub(crate) fn only_event(&self) -> Option<String> {
        if self.events() != 1 {
            return None;
        }
        let of_change = || self.changes.first().map(|(incident, change)| change.id(*incident));
        self.first_event.map(|id| id.to_string()).or_else(of_change)
    }

    /// Returns what acknowledging the whole batch adds.
    pub fn whole(&self) -> &Position {
        &self.examined
    }

    /// Returns what acknowledging the first `count` events adds.
    pub(crate) fn first(&self, count: usize) -> Position {
        let mut position = self.examined.clone();
        let mut to_skip = count;
        for (log, places) in &self.events {
            if let (Some(first), Some(last)) = (places.get(to_skip), places.last()) {
                let rest = *first..last + 1;
                position.remove_places(*log, &[rest]);
            }
            to_skip = to_skip.saturating_sub(places.len());
        }
        for (incident, change) in self.changes.iter().skip(count) {
            position.incidents.entry(*incident).or_default().remove(change);
            position.incidents_until = None;
        }
        position
    }
}
