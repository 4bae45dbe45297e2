//! The rules of which a policy consists, and the wait that follows from them. All times are in milliseconds.

use std::time::Duration;

use crate::Place;

/// How the members take turns at one kind of work. [`policies`](crate::policies) has all of them.
#[derive(Clone, Copy, Debug)]
pub struct Policy {
    pub(crate) turn: Turn,
    /// Members further back wait no longer than this many turns, and so may act at the same time.
    pub(crate) turns_max: usize,
    pub(crate) unheard: Unheard,
    pub(crate) behind: Behind,
    /// Whether a member that is behind waits even if it reaches nobody who could act instead.
    pub(crate) catches_up_alone: bool,
    pub(crate) lacking: Lacking,
}

/// The time that a member leaves to each one before it.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Turn {
    /// It follows the speed of the links; see [`Roster::spacing`](crate::Roster::spacing).
    Measured,
    Fixed(i64),
}

/// The wait for unreachable members, whose records may still arrive through others.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Unheard {
    Ignored,
    /// For those ahead: `once` if there are any, plus `each` for every one, and at most `max` in all.
    Ahead {
        once: i64,
        each: i64,
        max: i64,
    },
    /// This long if any member is missing.
    TimeIfAny(i64),
    /// This many turns if any member is missing.
    TurnsIfAny(i64),
}

/// The wait of a member that lacks records.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Behind {
    Ignored,
    /// It begins when the wait for unreachable members has ended.
    AfterUnheard(i64),
    /// It runs at the same time as that wait.
    DuringUnheard(i64),
}

/// The wait of a member that lacks something for the work. It acts in the end, if only to record why it cannot.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Lacking {
    Ignored,
    /// It lets a whole round of turns pass.
    GoesLast,
    /// This long for each thing, so that the member that lacks the least goes first.
    Each(i64),
}

/// How long a member leaves work that is due to the others, by reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Wait {
    pub turns_ms: i64,
    pub unheard_ms: i64,
    pub behind_ms: i64,
    pub lacking_ms: i64,
}

impl Wait {
    pub fn millis(self) -> i64 {
        self.turns_ms + self.unheard_ms + self.behind_ms + self.lacking_ms
    }

    pub fn duration(self) -> Duration {
        Duration::from_millis(self.millis().unsigned_abs())
    }
}

impl Policy {
    /// Returns how long the member at `place` waits. Turns come on top of every other reason, so that members with the
    /// same reason still act one after another.
    pub fn wait(&self, place: Place) -> Wait {
        let turn_ms = match self.turn {
            Turn::Measured => place.spacing_ms,
            Turn::Fixed(ms) => ms,
        };
        let unheard_ms = self.unheard_ms(place, turn_ms);
        Wait {
            turns_ms: turn_ms * place.ahead.min(self.turns_max) as i64,
            unheard_ms,
            behind_ms: self.behind_ms(place, unheard_ms),
            lacking_ms: self.lacking_ms(place, turn_ms),
        }
    }

    fn unheard_ms(&self, place: Place, turn_ms: i64) -> i64 {
        match self.unheard {
            Unheard::Ahead { once, each, max } if place.unheard_ahead > 0 => {
                (once + each * place.unheard_ahead as i64).min(max)
            }
            Unheard::TimeIfAny(ms) if place.is_anyone_missing => ms,
            Unheard::TurnsIfAny(turns) if place.is_anyone_missing => turns * turn_ms,
            _ => 0,
        }
    }

    fn behind_ms(&self, place: Place, unheard_ms: i64) -> i64 {
        if !place.is_behind || (place.is_alone() && !self.catches_up_alone) {
            return 0;
        }
        match self.behind {
            Behind::Ignored => 0,
            Behind::AfterUnheard(ms) => ms,
            Behind::DuringUnheard(ms) => (ms - unheard_ms).max(0),
        }
    }

    fn lacking_ms(&self, place: Place, turn_ms: i64) -> i64 {
        if place.lacks == 0 || place.is_alone() {
            return 0;
        }
        match self.lacking {
            Lacking::Ignored => 0,
            Lacking::GoesLast => turn_ms * (place.others + 1) as i64,
            Lacking::Each(ms) => ms * place.lacks as i64,
        }
    }
}
