//! Finds the time of an event that has none under a usual name. Each event is judged by its own fields.
//!
//! Examples are `requestReceivedTimestamp`, `t.$date` and `Date (UTC)`. A `date` and a `time` of day are combined. A
//! timestamp whose name is not conclusive, such as `createdAt`, gives the time and also stays a field.

use std::collections::BTreeMap;

use vigil_model::{Level, Timestamp, Value, roles};

use super::is_date;
use super::time_names::{KEPT_TIME, TimeRank};
use crate::draft::Draft;
use crate::time;
use crate::time::order::Evidence;
use crate::time::prefix::{Clock, DateOrder};

/// Names of a time-of-day field that goes with a date.
const TIMES_OF_DAY: [&str; 3] = ["time", "Time", "TIME"];
/// Number of names whose rank is cached.
const RANKS_MAX: usize = 512;
/// The start of 2010. A smaller number under a doubtful name is more likely something else.
const PLAUSIBLE_FROM: Timestamp = Timestamp(1_262_304_000_000_000_000);

#[derive(Default)]
pub(super) struct TimeSearch {
    /// Whether the field stays even if its name is conclusive.
    keeps_fields: bool,
    ranks: BTreeMap<String, Option<TimeRank>>,
    /// The order of all-numeric dates, once one was seen.
    order: Option<DateOrder>,
    /// Whether the first such date was ambiguous.
    pub(super) guessed_order: bool,
}

impl TimeSearch {
    pub(super) fn keeping_fields() -> TimeSearch {
        TimeSearch { keeps_fields: true, ..TimeSearch::default() }
    }

    /// Takes the time from the field with the best name among those that have one.
    pub(super) fn take(&mut self, draft: &mut Draft<'_>) -> Option<Timestamp> {
        let fields = draft.fields.builder.iter().chain(draft.fields.watch.held());
        let timelike = fields.filter(|(_, value)| may_be_time(value));
        let mut candidates: Vec<_> =
            timelike.filter_map(|(name, value)| Some((self.rank(name)?, name, value))).collect();
        candidates.sort_unstable_by_key(|(rank, name, _)| (*rank, *name));
        let (rank, name, (time, time_of_day)) = candidates.into_iter().find_map(|(rank, name, value)| {
            let read = self.read(value, draft).filter(|(time, _)| is_credible(rank, name, value, *time, draft))?;
            Some((rank, name, read))
        })?;
        if !self.keeps_fields && matches!(rank, TimeRank::Sure(_)) && name != KEPT_TIME {
            let name = name.to_owned();
            draft.fields.forget(&name);
            time_of_day.into_iter().for_each(|name| draft.fields.forget(name));
        }
        Some(time)
    }

    fn rank(&mut self, name: &str) -> Option<TimeRank> {
        if let Some(rank) = self.ranks.get(name) {
            return *rank;
        }
        if self.ranks.len() >= RANKS_MAX {
            self.ranks.clear();
        }
        *self.ranks.entry(name.to_owned()).or_insert(TimeRank::of(name))
    }

    /// Reads a timestamp, or a date together with the field of the time of day, whose name it then returns too.
    fn read(&mut self, value: Value<'_>, draft: &Draft<'_>) -> Option<(Timestamp, Option<&'static str>)> {
        let is_ambiguous = || value.as_str().and_then(Evidence::of) == Some(Evidence::Ambiguous);
        self.guessed_order |= self.order.is_none() && is_ambiguous();
        self.order = order_of(value, self.order, draft.now);
        let clock_fields = if is_date(&value) { &TIMES_OF_DAY[..] } else { &[] };
        let joined = clock_fields.iter().copied().find_map(|other| {
            let written = format!("{} {}", value.as_str()?, draft.fields.value(other)?.as_str()?);
            Some((read_time(Value::Str(&written), self.order, draft)?, Some(other)))
        });
        joined.or_else(|| Some((read_time(value, self.order, draft)?, None)))
    }
}

/// Rules out most values cheaply.
fn may_be_time(value: &Value<'_>) -> bool {
    match value {
        Value::Str(text) => (6..=80).contains(&text.len()) && text.bytes().take(24).any(|byte| byte.is_ascii_digit()),
        Value::Int(number) => time::is_plausible(*number),
        Value::Float(number) => time::is_plausible(*number as i64),
        Value::Time(_) => true,
        _ => false,
    }
}

/// The less a name says, the more the value and the event must fit.
fn is_credible(rank: TimeRank, name: &str, value: Value<'_>, time: Timestamp, draft: &Draft<'_>) -> bool {
    let number = || value.to_string().parse::<f64>().ok();
    match rank {
        TimeRank::Sure(_) => true,
        _ if is_date(&value) => false,
        TimeRank::Likely(_) | TimeRank::Enveloped(_) => {
            let is_of_subject = may_date_subject(name, value) && is_line_of_application(draft);
            !is_of_subject && (time >= PLAUSIBLE_FROM || number().is_none())
        }
        TimeRank::Possible { may_be_duration, .. } => {
            let is_duration = may_be_duration && number().is_some_and(|number| number < 1e12);
            let is_day = number().is_some_and(|number| !time::is_plausible(number as i64));
            let is_plausible = time >= PLAUSIBLE_FROM && time.day() <= draft.now.day() + 1;
            is_plausible && !is_duration && !is_day && !is_line_of_application(draft)
        }
    }
}

/// Whether a field may say when an order was created or a job began. Python's logger has its own time in `created`.
fn may_date_subject(name: &str, value: Value<'_>) -> bool {
    let last = name.rsplit('.').next().unwrap_or(name).as_bytes();
    let begins = |start: &[u8]| last.get(..start.len()).is_some_and(|front| front.eq_ignore_ascii_case(start));
    (begins(b"creat") || begins(b"started")) && !matches!((last, value), (b"created", Value::Float(_)))
}

/// A logger would have given its time a usual name, so any other is part of what the line says.
fn is_line_of_application(draft: &Draft<'_>) -> bool {
    let is_level = |name| draft.fields.value(name).and_then(|value| Level::of_word(value.as_str()?)).is_some();
    let has_level = draft.has("level") || ["severity", "levelname", "log.level", "lvl"].into_iter().any(is_level);
    has_level && roles::MESSAGE.iter().any(|name| draft.has(name)) && !draft.has("observer.vendor")
}

/// Returns the order of day and month, updated with this value.
fn order_of(value: Value<'_>, before: Option<DateOrder>, now: Timestamp) -> Option<DateOrder> {
    let Value::Str(text) = value else { return before };
    let Some(evidence) = Evidence::of(text) else { return before };
    Some(before.unwrap_or_else(|| DateOrder::of(std::iter::once(text), now).0).after(Some(evidence)))
}

fn read_time(value: Value<'_>, order: Option<DateOrder>, draft: &Draft<'_>) -> Option<Timestamp> {
    match value {
        Value::Str(text) => order
            .and_then(|order| Clock { now: draft.now, zone: draft.zone, order }.read_whole(text))
            .or_else(|| time::any(text.trim_matches(['[', ']']), draft.now, draft.zone)),
        value => time::read(value, false, draft.zone),
    }
}
