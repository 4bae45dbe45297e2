//! `value_count`: counts distinct values.

use std::collections::BTreeMap;

use vigil_model::Timestamp;

use super::{Occurrence, Tally};
use crate::finding::Measure;

#[derive(Default)]
pub(super) struct Values(BTreeMap<[u8; 16], usize>);

impl Tally for Values {
    fn enter(&mut self, instant: &[Occurrence]) {
        for value in values(instant) {
            *self.0.entry(value).or_default() += 1;
        }
    }

    fn leave(&mut self, instant: &[Occurrence]) {
        for value in values(instant) {
            let times = self.0.get_mut(&value).expect("what leaves a window has entered it");
            *times -= 1;
            if *times == 0 {
                self.0.remove(&value);
            }
        }
    }

    fn number(&self, _: Timestamp) -> Option<f64> {
        (!self.0.is_empty()).then_some(self.0.len() as f64)
    }
}

fn values(instant: &[Occurrence]) -> impl Iterator<Item = [u8; 16]> {
    instant.iter().filter(|occurrence| occurrence.counts).filter_map(|occurrence| match occurrence.measure {
        Measure::Value(value) => Some(value),
        Measure::Nothing | Measure::Number(_) => None,
    })
}
