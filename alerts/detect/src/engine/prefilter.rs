//! Chooses a rule's prefilter: the witnesses in its clue that occur least often.
//!
//! Prefilters are tuned once, on the first events after a start or a rule change, and not again when the mix of events
//! changes.

use std::collections::BTreeMap;

use super::clue::Clue;
use super::witness::{Where, Witness, WitnessTest};

/// How often each witness occurred in the sampled events of one source.
#[derive(Clone, Debug, Default)]
pub(super) struct WitnessCounts {
    pub(super) events: u32,
    pub(super) counts: BTreeMap<Witness, u32>,
}

/// Minimum sample size for measured frequencies to be used.
const EVENTS_MIN: u32 = 50;

/// Returns one witness of `clue` for each way the rule can match, minimizing their total frequency. `None` if an event
/// can match without any witness.
pub(super) fn prefilter<'c>(clue: &'c Clue, counts: &WitnessCounts) -> Option<Vec<&'c Witness>> {
    cheapest(clue, counts).map(|(_, witnesses)| witnesses)
}

fn cheapest<'c>(clue: &'c Clue, counts: &WitnessCounts) -> Option<(f64, Vec<&'c Witness>)> {
    match clue {
        Clue::Nothing => None,
        Clue::Seen(witness) => Some((counts.cost(witness), vec![witness])),
        Clue::All(parts) => parts.iter().filter_map(|part| cheapest(part, counts)).min_by(|a, b| a.0.total_cmp(&b.0)),
        Clue::Some(parts) => parts.iter().try_fold((0.0, Vec::new()), |(sum, mut all), part| {
            let (cost, witnesses) = cheapest(part, counts)?;
            all.extend(witnesses);
            Some((sum + cost, all))
        }),
    }
}

impl WitnessCounts {
    /// Returns the per-event cost of a witness: its frequency, plus a small share of the estimate.
    fn cost(&self, witness: &Witness) -> f64 {
        if self.events < EVENTS_MIN {
            return guessed(witness);
        }
        let seen = self.counts.get(witness).copied().unwrap_or(0);
        f64::from(seen) / f64::from(self.events) + guessed(witness) / 100.0
    }
}

/// Estimates the frequency of a witness when there is no sample.
fn guessed(witness: &Witness) -> f64 {
    let elsewhere = if witness.field == Where::Anywhere { 4.0 } else { 1.0 };
    elsewhere
        * match &witness.test {
            WitnessTest::Present => 0.5,
            // A short exact value is usually an event type code or a word such as `true`.
            WitnessTest::Text { text, begins: true, ends: true } => 0.3 / text.len() as f64,
            WitnessTest::Text { text, .. } => 1.0 / text.len() as f64,
        }
}
