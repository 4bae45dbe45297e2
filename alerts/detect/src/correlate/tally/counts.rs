//! `event_count`: counts events.

use vigil_model::Timestamp;

use super::{Occurrence, Tally};

#[derive(Default)]
pub(super) struct Counts(usize);

impl Tally for Counts {
    fn enter(&mut self, instant: &[Occurrence]) {
        self.0 += events(instant);
    }

    fn leave(&mut self, instant: &[Occurrence]) {
        self.0 -= events(instant);
    }

    fn number(&self, _: Timestamp) -> Option<f64> {
        (self.0 > 0).then_some(self.0 as f64)
    }
}

fn events(instant: &[Occurrence]) -> usize {
    let by_event = instant.chunk_by(|a, b| a.event == b.event);
    by_event.filter(|same| same.iter().any(|occurrence| occurrence.counts)).count()
}
