//! A layer: people who take turns, perhaps only in some windows of the week.

use std::ops::Range;

use vigil_model::Timestamp;
use vigil_model::zone::{DAY, HOUR, WEEK, Wall, Zone};

use crate::Invalid;
use crate::form::{Advance, Group, LayerForm, Rotation, Unit};
use crate::limits::INTERVAL_MAX;
use crate::restriction::Windows;
use crate::shifts::{Cover, join};
use crate::time::overlap;

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Layer {
    zone: Zone,
    applies: Range<Timestamp>,
    level: i64,
    /// Never empty.
    pub(crate) groups: Vec<Vec<String>>,
    /// The start of turn 0.
    anchor: Wall,
    length: TurnLength,
    windows: Windows,
    /// For each turn of a cycle, whether it moves the rotation on. At least one does.
    advancing: Vec<bool>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum TurnLength {
    Seconds(i64),
    Months(i64),
}

impl Layer {
    pub(crate) fn read(form: LayerForm, position: usize, zone: &Zone) -> Result<Layer, Invalid> {
        let zone = zone.unless_named(form.zone.as_deref())?;
        let start = zone.moment(&form.start)?;
        let until = form.until.map_or(Ok(Timestamp::MAX), |until| zone.parse(&until))?;
        if until < start.instant {
            return Err(Invalid::NotLater("until", "start"));
        }
        let anchor = form.anchor.map_or(Ok(start), |anchor| zone.moment(&anchor))?.wall;
        let groups = form.people.into_iter().map(Group::checked).collect::<Result<Vec<_>, _>>()?;
        let rotation = match (form.rotation, groups.len()) {
            (_, 0) => return Err(Invalid::Missing("people")),
            (Some(rotation), _) => rotation,
            (None, 1) => Rotation { every: 1, unit: Unit::Week, advance: None },
            (None, _) => return Err(Invalid::Missing("rotation")),
        };
        let length = TurnLength::of(rotation)?;
        let windows = Windows::read(&form.restrictions.unwrap_or_default())?;
        let advancing = match (rotation.advance, length) {
            (Some(Advance::Active), TurnLength::Seconds(seconds)) if seconds < WEEK && windows.per_week() > 0 => {
                active_turns(anchor, seconds, &windows)
            }
            // A turn of a week or more overlaps every window.
            _ => vec![true],
        };
        let level = form.level.unwrap_or(position as i64);
        Ok(Layer { zone, applies: start.instant..until, level, groups, anchor, length, windows, advancing })
    }

    /// See [`crate::limits::STARTS_PER_DAY_MAX`].
    pub(crate) fn starts_per_day(&self) -> usize {
        let turns = match self.length {
            TurnLength::Seconds(seconds) => (DAY / seconds).max(1) as usize,
            TurnLength::Months(_) => 1,
        };
        let largest_group = self.groups.iter().map(Vec::len).fold(1, usize::max);
        (turns + self.windows.per_week().div_ceil(7)) * largest_group
    }

    /// Returns whether `advance: active` can change whose turn it is.
    pub(crate) fn skips_turns(&self) -> bool {
        self.groups.len() > 1 && self.advancing.contains(&false)
    }

    /// Adds who covers which parts of `range`.
    pub(crate) fn cover<'s>(&'s self, range: &Range<Timestamp>, covers: &mut Vec<Cover<'s>>) {
        let range = overlap(range, &self.applies);
        if range.is_empty() {
            return;
        }
        let open = self.open_times(&range);
        let walls = self.zone.around(&range);
        // Going backwards lets the later turn win where a clock change puts two starts out of order.
        let mut end = range.end;
        for turn in (self.turn_near(walls.start) - 1..=self.turn_near(walls.end)).rev() {
            let start = self.zone.instant(self.start_of(turn)).clamp(range.start, end);
            let first = open.partition_point(|window| window.end <= start);
            for window in open[first..].iter().take_while(|window| window.start < end) {
                let time = overlap(window, &(start..end));
                covers.push(Cover { time, level: self.level, people: self.group_of(turn) });
            }
            end = start;
        }
    }

    /// Returns the times around `range` that the restrictions allow, in order and apart from each other.
    fn open_times(&self, range: &Range<Timestamp>) -> Vec<Range<Timestamp>> {
        if self.windows.per_week() == 0 {
            return vec![range.clone()];
        }
        let windows = self.windows.overlapping(self.zone.around(range));
        join(windows.map(|window| self.zone.instant(window.start)..self.zone.instant(window.end)).collect())
    }

    fn start_of(&self, turn: i64) -> Wall {
        match self.length {
            TurnLength::Seconds(seconds) => self.anchor + turn * seconds,
            TurnLength::Months(months) => self.anchor.plus_months(turn * months),
        }
    }

    /// Returns the turn that contains `wall`, or the next one.
    fn turn_near(&self, wall: Wall) -> i64 {
        match self.length {
            TurnLength::Seconds(seconds) => (wall - self.anchor).div_euclid(seconds),
            TurnLength::Months(months) => (wall.month() - self.anchor.month()).div_euclid(months),
        }
    }

    fn group_of(&self, turn: i64) -> &[String] {
        let count = |turns: &[bool]| turns.iter().filter(|advances| **advances).count() as i64;
        let cycle = self.advancing.len() as i64;
        let in_whole_cycles = turn.div_euclid(cycle) * count(&self.advancing);
        let in_this_cycle = count(&self.advancing[..turn.rem_euclid(cycle) as usize]);
        &self.groups[(in_whole_cycles + in_this_cycle).rem_euclid(self.groups.len() as i64) as usize]
    }
}

impl TurnLength {
    fn of(rotation: Rotation) -> Result<TurnLength, Invalid> {
        if !(1..=INTERVAL_MAX).contains(&rotation.every) {
            return Err(Invalid::OutOfRange("every", INTERVAL_MAX));
        }
        Ok(match rotation.unit {
            Unit::Hour => TurnLength::Seconds(rotation.every * HOUR),
            Unit::Day => TurnLength::Seconds(rotation.every * DAY),
            Unit::Week => TurnLength::Seconds(rotation.every * WEEK),
            Unit::Month => TurnLength::Months(rotation.every),
        })
    }
}

/// Returns which turns overlap a window, until turns and weeks line up again. That takes at most 168 turns, so the cost
/// of a lookup does not depend on the age of the anchor.
fn active_turns(anchor: Wall, length: i64, windows: &Windows) -> Vec<bool> {
    let cycle = (0..).take_while(|turn| *turn == 0 || turn * length % WEEK != 0);
    let starts = cycle.map(|turn| anchor + turn * length);
    starts.map(|start| windows.overlapping(start..start + length).next().is_some()).collect()
}
