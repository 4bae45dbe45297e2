//! The open groups of the `dedupe` stage, and the summaries of closed ones.

use std::collections::{BTreeMap, VecDeque};

use vigil_model::{Hash, Timestamp};

use crate::event::MESSAGE;
use crate::limits::{STAGE_GROUPS_MAX, SUMMARIES_MAX};
use crate::stage::{Event, Summary, SummaryValue};
use crate::stages::key;

/// Events with equal key fields.
pub(super) struct Group {
    /// The first event's message, truncated.
    message: Option<String>,
    /// The key fields, except the message.
    fields: Vec<(String, SummaryValue)>,
    /// Number of events after the first.
    repeated: i64,
    /// The earliest and the latest event time.
    first: Timestamp,
    last: Timestamp,
}

impl Group {
    /// Starts a group with this event.
    pub(super) fn of(event: &Event<'_>, by: &[String]) -> Group {
        let mut fields = key::values(event, by);
        fields.retain(|(name, _)| name != MESSAGE);
        let message = event.text(MESSAGE).map(key::short);
        Group { message, fields, repeated: 0, first: event.time, last: event.time }
    }

    fn summary(self) -> Summary {
        let times = if self.repeated == 1 { "time" } else { "times" };
        let message = match self.message {
            Some(message) => format!("repeated {} {times}: {message}", self.repeated),
            None => format!("repeated {} {times}", self.repeated),
        };
        let mut fields = vec![
            (MESSAGE.to_owned(), SummaryValue::Text(message)),
            ("repeated".to_owned(), SummaryValue::Number(self.repeated)),
            ("first_time".to_owned(), SummaryValue::Text(self.first.to_string())),
            ("last_time".to_owned(), SummaryValue::Text(self.last.to_string())),
        ];
        fields.extend(self.fields);
        Summary { fields }
    }
}

/// All groups whose windows are open.
#[derive(Default)]
pub(super) struct Groups {
    open: BTreeMap<Hash, Group>,
    /// The end of each open group's window, earliest first.
    ends: VecDeque<(i64, Hash)>,
    /// Summaries of closed groups; at most [`SUMMARIES_MAX`].
    summaries: Vec<Summary>,
    /// Repeats of closed groups whose summaries did not fit in `summaries`.
    unreported: i64,
}

impl Groups {
    /// Counts the event if it repeats an open group, and returns whether it does.
    pub(super) fn repeats(&mut self, key: &Hash, time: Timestamp) -> bool {
        let Some(group) = self.open.get_mut(key) else { return false };
        group.repeated += 1;
        group.first = group.first.min(time);
        group.last = group.last.max(time);
        true
    }

    /// Opens a group. At the limit, first closes the one that would end soonest.
    pub(super) fn open(&mut self, key: Hash, group: Group, end: i64) {
        if self.open.len() >= STAGE_GROUPS_MAX {
            self.close_first();
        }
        // Keep the ends ordered even if the clock was set back.
        let end = self.ends.back().map_or(end, |(last, _)| end.max(*last));
        self.ends.push_back((end, key));
        self.open.insert(key, group);
        assert!(self.open.len() == self.ends.len(), "every open group has one end");
    }

    /// Closes every group whose window has ended.
    pub(super) fn close_until(&mut self, now: Timestamp) {
        while self.ends.front().is_some_and(|(end, _)| *end <= now.0) {
            self.close_first();
        }
    }

    /// Takes the pending summaries.
    pub(super) fn take_summaries(&mut self) -> Vec<Summary> {
        let mut summaries = std::mem::take(&mut self.summaries);
        let unreported = std::mem::take(&mut self.unreported);
        if unreported > 0 {
            let message = format!("{unreported} events repeated others, of too many kinds to report separately");
            let fields = vec![
                (MESSAGE.to_owned(), SummaryValue::Text(message)),
                ("repeated".to_owned(), SummaryValue::Number(unreported)),
            ];
            summaries.push(Summary { fields });
        }
        summaries
    }

    fn close_first(&mut self) {
        let Some((_, key)) = self.ends.pop_front() else { return };
        let group = self.open.remove(&key).expect("an end belongs to an open group");
        match group.repeated {
            0 => {}
            _ if self.summaries.len() < SUMMARIES_MAX => self.summaries.push(group.summary()),
            repeated => self.unreported += repeated,
        }
    }
}
