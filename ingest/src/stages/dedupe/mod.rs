//! The `dedupe` stage: keeps the first event, drops and counts its repeats within a window, and emits a summary at the
//! end.
//!
//! The window starts at the first event's arrival and is not extended by repeats. An event with none of the key fields
//! is never a repeat.
//!
//! The summary has the message `repeated 41 times: …`, `repeated`, `first_time`, `last_time` and the key fields. The
//! default window is 30 seconds.

mod groups;
#[cfg(test)]
mod tests;

use std::sync::Mutex;
use std::time::Duration;

use vigil_model::Timestamp;
use vigil_model::tree::Node;

use self::groups::{Group, Groups};
use super::{key, read};
use crate::event::MESSAGE;
use crate::limits::DEDUPE_WINDOW_SECONDS_MAX;
use crate::stage::{Event, Kind, Stage, StageContext, StageOutcome, Summary};
use vigil_model::tree::Options;

pub(crate) const KIND: Kind = Kind { name: "dedupe", make };

const WINDOW_USUAL: Duration = Duration::from_secs(30);

fn make(node: &Node, making: &mut StageContext<'_>) -> Option<Box<dyn Stage>> {
    let faults = making.faults.len();
    let mut options = Options::of(node, KIND.name, &mut making.faults);
    let mut by = read::keys("by", &mut options);
    let window = options.duration("window", Duration::from_secs(DEDUPE_WINDOW_SECONDS_MAX)).unwrap_or(WINDOW_USUAL);
    if window.is_zero() {
        let at = options.at();
        options.fault(at, "`window` must be greater than 0");
    }
    options.finish();
    if by.is_empty() {
        by.push(MESSAGE.to_owned());
    }
    let window = i64::try_from(window.as_nanos()).expect("a window is a day at most");
    let stage = Dedupe { by, window, groups: Mutex::default() };
    (making.faults.len() == faults).then(|| Box::new(stage) as Box<dyn Stage>)
}

struct Dedupe {
    by: Vec<String>,
    /// In nanoseconds.
    window: i64,
    groups: Mutex<Groups>,
}

impl Stage for Dedupe {
    fn apply(&self, event: &mut Event<'_>) -> StageOutcome {
        if !self.by.iter().any(|name| event.fields.contains(name)) {
            return StageOutcome::Keep;
        }
        let key = key::of(event, &self.by);
        let mut groups = key::locked(&self.groups);
        groups.close_until(event.now);
        if groups.repeats(&key, event.time) {
            return StageOutcome::Drop;
        }
        groups.open(key, Group::of(event, &self.by), event.now.0.saturating_add(self.window));
        StageOutcome::Keep
    }

    fn counts_events(&self) -> bool {
        true
    }

    fn summaries(&self, now: Timestamp, last: bool, each: &mut dyn FnMut(Summary)) {
        let pending = {
            let mut groups = key::locked(&self.groups);
            groups.close_until(if last { Timestamp::MAX } else { now });
            groups.take_summaries()
        };
        pending.into_iter().for_each(each);
    }
}
