//! The `limit` stage: rate-limits events with a token bucket, globally or per key. Dropped events are counted and
//! reported in a summary event at most every ten seconds.
//!
//! `burst` defaults to the number in `rate`. The summary has `dropped` and the key fields.

mod bucket;
mod buckets;
#[cfg(test)]
mod tests;

use std::sync::Mutex;

use vigil_model::Timestamp;
use vigil_model::tree::Node;

use self::bucket::Rate;
use self::buckets::Buckets;
use super::{key, read};
use crate::option_error::OptionError;
use crate::stage::{Event, Kind, Stage, StageContext, StageOutcome, Summary};
use vigil_model::tree::Options;

pub(crate) const KIND: Kind = Kind { name: "limit", make };

/// Maximum event count of a rate or burst. Anything higher would not limit in practice.
const COUNT_MAX: u64 = 1_000_000_000;

fn make(node: &Node, making: &mut StageContext<'_>) -> Option<Box<dyn Stage>> {
    let faults = making.faults.len();
    let mut options = Options::of(node, KIND.name, &mut making.faults);
    let mut rate = None;
    if let Some((at, text)) = options.required("rate") {
        match parse_rate(text) {
            Ok(read) => rate = Some((text, read)),
            Err(why) => options.fault(at, format_args!("`rate`: {why}")),
        }
    }
    let burst = options.number("burst", 1, COUNT_MAX);
    let by = read::keys("by", &mut options);
    options.finish();
    if making.faults.len() > faults {
        return None;
    }
    let (written, (count, per)) = rate?;
    let rate = Rate::new(count, per, burst.unwrap_or(count));
    Some(Box::new(Limit { by, written: written.to_owned(), buckets: Mutex::new(Buckets::new(rate)) }))
}

/// Parses a rate such as `1000/s` into the count and the period in nanoseconds.
fn parse_rate(text: &str) -> Result<(u64, u64), OptionError> {
    let malformed = || OptionError::malformed(text, "a rate such as 1000/s, 60/m or 500/h");
    let (count, unit) = text.split_once('/').ok_or_else(malformed)?;
    let seconds = match unit.trim() {
        "s" => 1,
        "m" | "min" => 60,
        "h" => 3_600,
        _ => return Err(malformed()),
    };
    let count = count.trim().replace('_', "").parse().ok().filter(|count| (1..=COUNT_MAX).contains(count));
    Ok((count.ok_or_else(malformed)?, seconds * 1_000_000_000))
}

struct Limit {
    by: Vec<String>,
    /// The rate as configured.
    written: String,
    buckets: Mutex<Buckets>,
}

impl Stage for Limit {
    fn apply(&self, event: &mut Event<'_>) -> StageOutcome {
        let key = key::of(event, &self.by);
        let values = || key::values(event, &self.by);
        if key::locked(&self.buckets).take(key, event.now, values) { StageOutcome::Keep } else { StageOutcome::Drop }
    }

    fn counts_events(&self) -> bool {
        true
    }

    fn summaries(&self, now: Timestamp, last: bool, each: &mut dyn FnMut(Summary)) {
        let due_summaries = key::locked(&self.buckets).due_summaries(now, last, &self.written);
        due_summaries.into_iter().for_each(each);
    }
}
