//! Decides whether `05/12` is in May or in December, from what is known about an input.

use std::cell::Cell;
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};

use vigil_model::Timestamp;

use super::prefix::DateOrder;

/// A date this many days before its arrival, or one day after it, counts as live. The two readings of a date are at
/// least 27 days apart, so only one can be.
const LIVE_DAYS: i64 = 14;

/// How a source writes all-numeric dates.
#[derive(Clone, Debug, Default)]
pub enum Dates {
    /// Each input is judged by itself, since it may come from another sender.
    #[default]
    Guessed,
    /// What one file shows is the first guess for the next.
    Remembered(Arc<SharedOrder>),
    Stated(DateOrder),
}

/// The order that the files of a source have last shown.
#[derive(Debug, Default)]
pub struct SharedOrder(AtomicU8);

impl SharedOrder {
    const STATES: [Option<DateOrder>; 3] = [None, Some(DateOrder::Month), Some(DateOrder::Day)];

    /// Returns `None` until a file has shown an order.
    pub fn get(&self) -> Option<DateOrder> {
        SharedOrder::STATES[usize::from(self.0.load(Ordering::Relaxed))]
    }

    /// Makes this the first guess for files that are opened from now on.
    pub fn set(&self, order: DateOrder) {
        let state = SharedOrder::STATES.iter().position(|state| *state == Some(order));
        self.0.store(state.unwrap_or(0) as u8, Ordering::Relaxed);
    }
}

/// A date whose first two numbers are a day and a month, in either order.
pub(super) struct NumericDate {
    pub(super) first: i64,
    pub(super) second: i64,
    pub(super) year: Option<i64>,
    /// Whether the year has four digits, so that the first number cannot be the year.
    pub(super) has_century: bool,
}

impl NumericDate {
    fn is_live(&self, order: DateOrder, now: Timestamp) -> bool {
        let (month, day) = if order == DateOrder::Day { (self.second, self.first) } else { (self.first, self.second) };
        let is_live_in = |year| super::days(year, month, day).is_some_and(|day| is_live(day, now));
        let about_this_year = 1970 + now.day() / 365;
        self.year.map_or_else(|| (about_this_year - 1..=about_this_year + 1).any(is_live_in), is_live_in)
    }
}

fn is_live(day: i64, now: Timestamp) -> bool {
    (now.day() - LIVE_DAYS..=now.day() + 1).contains(&day)
}

/// What one input has shown of its dates.
#[derive(Debug)]
pub(crate) struct DateMemory {
    pub(super) setting: Dates,
    proven: Cell<Option<DateOrder>>,
    likely: Cell<Option<DateOrder>>,
    /// Whether the previous event was old. An old file has dates that look live by chance.
    is_historical: bool,
}

impl DateMemory {
    pub(crate) fn new(setting: Dates) -> DateMemory {
        let likely = if let Dates::Remembered(shared) = &setting { shared.get() } else { None };
        DateMemory { setting, proven: Cell::new(None), likely: Cell::new(likely), is_historical: false }
    }

    /// Notes that a date of this input can be read in only one order.
    pub(crate) fn prove(&self, order: DateOrder) {
        if order != DateOrder::Year && self.proven.replace(Some(order)) != Some(order) {
            self.prefer(order);
        }
    }

    fn prefer(&self, order: DateOrder) {
        self.likely.set(Some(order));
        if let Dates::Remembered(shared) = &self.setting {
            shared.set(order);
        }
    }

    pub(super) fn note_event(&mut self, time: Timestamp, now: Timestamp) {
        self.is_historical = !is_live(time.day(), now);
    }

    /// Returns the order in which to read a date. `guess` is the one that fits the first lines best.
    pub(super) fn order_of(&self, date: &NumericDate, guess: DateOrder, now: Timestamp) -> DateOrder {
        let only_possible = match (date.first, date.second) {
            (13..=31, 1..=12) => Some(DateOrder::Day),
            (1..=12, 13..=31) => Some(DateOrder::Month),
            _ => None,
        };
        if let Dates::Stated(order) = self.setting {
            return only_possible.filter(|_| date.has_century).unwrap_or(order);
        }
        match only_possible {
            Some(order) if date.has_century || order == guess => {
                self.prove(order);
                order
            }
            None if guess != DateOrder::Year && date.first != date.second => {
                self.proven.get().or_else(|| self.likely_order(date, now)).unwrap_or(guess)
            }
            _ => guess,
        }
    }

    fn likely_order(&self, date: &NumericDate, now: Timestamp) -> Option<DateOrder> {
        if !self.is_historical
            && let Some(live) = [DateOrder::Month, DateOrder::Day].into_iter().find(|order| date.is_live(*order, now))
        {
            self.prefer(live);
        }
        self.likely.get()
    }
}
