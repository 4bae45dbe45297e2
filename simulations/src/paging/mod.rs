//! The world `paging`: the oracle for the promise that whoever should be paged is paged, and hears the end.
//!
//! A seed draws a history in which people edit rules, routes, silences and schedules, events come late, and members
//! restart or are cut off. The product's detection, registrar and notifier play it. A model that is written from the
//! manual, and shares no code with them, judges the incidents and the notifications.
//!
//! ```text
//! history ─► world ─► members ─► incidents, notifications ─► judge
//!              └────► model ─────────────────────────────────┘
//! ```

mod documents;
mod history;
mod judge;
mod logs;
mod member;
mod metric;
mod model;
mod pages;
mod world;

use std::collections::BTreeMap;
use std::fmt;

use vigil_model::Timestamp;

pub(crate) use self::logs::Pending;

use self::history::{History, Seconds, Step};
use self::world::World;
use crate::checkers::Violation;
use crate::mutants::Mutant;
use crate::trace::{Trace, Tracing};

/// Midnight of [`documents::FIRST_DAY`].
const START: Timestamp = Timestamp(1_799_020_800_000_000_000);

/// What the histories have covered.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PagingStats {
    hours: u64,
    incidents: u64,
    /// How often the model has demanded an open incident.
    demands: u64,
    notifications: u64,
    /// By reason.
    ends: BTreeMap<&'static str, u64>,
}

impl PagingStats {
    pub(crate) fn add(&mut self, other: &PagingStats) {
        self.hours += other.hours;
        self.incidents += other.incidents;
        self.demands += other.demands;
        self.notifications += other.notifications;
        other.ends.iter().for_each(|(reason, count)| *self.ends.entry(reason).or_default() += count);
    }
}

impl fmt::Display for PagingStats {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let PagingStats { hours, incidents, demands, notifications, ends } = self;
        write!(
            f,
            "{hours} hours, {incidents} incidents, {demands} demands, {notifications} notifications, ends {ends:?}"
        )
    }
}

fn time(seconds: Seconds) -> Timestamp {
    START.plus_millis(seconds * 1_000)
}

fn seconds(time: Timestamp) -> Seconds {
    (time.millis() - START.millis()).div_euclid(1_000)
}

/// Plays the history of a seed. If it fails and is traced, the trace is that of the shortest history that fails alike.
pub(crate) fn run(seed: u64, mutant: Option<Mutant>, trace: &mut Trace) -> Result<PagingStats, Violation> {
    let history = History::draw(seed);
    if !trace.is_on() {
        return World::play(&history, mutant, trace);
    }
    let Err(violation) = World::play(&history, mutant, &mut Trace::new(Tracing::Off)) else {
        return World::play(&history, mutant, trace);
    };
    let fails_alike = |history: &History| {
        let result = World::play(history, mutant, &mut Trace::new(Tracing::Off));
        result.is_err_and(|other| other.invariant == violation.invariant)
    };
    let shortest = shrunk(history, fails_alike);
    trace.untimed_line(format_args!("shrunk to {} members and beats of {} s", shortest.members, shortest.beat));
    if let Err(other) = World::play(&shortest, mutant, trace) {
        trace.untimed_line(format_args!("{}", other.what));
    }
    Err(violation)
}

/// Removes steps and members, and shortens waits, for as long as the history still fails.
fn shrunk(mut history: History, fails: impl Fn(&History) -> bool) -> History {
    loop {
        let mut is_shorter = false;
        let mut attempt = |history: &mut History, change: &dyn Fn(&mut History)| {
            let mut simpler = history.clone();
            change(&mut simpler);
            let still_fails = fails(&simpler);
            if still_fails {
                *history = simpler;
            }
            is_shorter |= still_fails;
            still_fails
        };
        for place in (0..history.steps.len()).rev() {
            if !attempt(&mut history, &|history| _ = history.steps.remove(place))
                && let Step::Wait { beats: beats @ 2.. } = history.steps[place]
            {
                attempt(&mut history, &|history| history.steps[place] = Step::Wait { beats: beats / 2 });
            }
        }
        if history.members > 1 {
            attempt(&mut history, &|history| history.members -= 1);
        }
        if !is_shorter {
            return history;
        }
    }
}
