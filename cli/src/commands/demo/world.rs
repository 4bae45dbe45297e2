//! The imaginary company behind all sample data: its sites, its traffic and its recurring trouble.
//!
//! Everything is a function of the site and the second, so different kinds of data tell the same story, and a batch
//! can be generated again.

use std::f64::consts::TAU;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::Range;

use vigil_model::Timestamp;

/// Seconds since 1970.
pub(super) type Second = i64;

/// A site, which has one node.
pub(super) struct Site {
    pub(super) name: &'static str,
    /// The start of its hosts' names.
    pub(super) code: &'static str,
    /// Average requests per second.
    traffic: f64,
    /// Where its traffic is in its cycle, from 0 to 1.
    phase: f64,
    pub(super) trouble: Trouble,
}

/// What goes wrong at a site again and again.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Trouble {
    /// The payment provider times out.
    PaymentOutage,
    /// The database is slow.
    SlowDatabase,
    /// Somebody guesses SSH passwords.
    PasswordGuessing,
}

pub(super) static SITES: [Site; 3] = [
    Site { name: "frankfurt", code: "fra", traffic: 1.6, phase: 0.0, trouble: Trouble::PaymentOutage },
    Site { name: "virginia", code: "iad", traffic: 1.2, phase: 0.2, trouble: Trouble::SlowDatabase },
    Site { name: "singapore", code: "sin", traffic: 0.7, phase: 0.45, trouble: Trouble::PasswordGuessing },
];

/// The length of the traffic's cycle. Shorter than a day, so that a few hours show it.
const TRAFFIC_CYCLE: Second = 150 * 60;
/// How far the traffic rises above its average, and falls below it.
const TRAFFIC_SWING: f64 = 0.35;

/// When a trouble occurs, in seconds.
struct Schedule {
    every: Second,
    lasts: Second,
    /// How long before the start of the demo it last began.
    began: Second,
}

impl Trouble {
    fn schedule(self) -> Schedule {
        match self {
            // Under way at the start, so that there is an incident to look at.
            Trouble::PaymentOutage => Schedule { every: 25 * 60, lasts: 4 * 60, began: 150 },
            Trouble::SlowDatabase => Schedule { every: 70 * 60, lasts: 9 * 60, began: 42 * 60 },
            Trouble::PasswordGuessing => Schedule { every: 55 * 60, lasts: 2 * 60, began: 8 * 60 },
        }
    }
}

/// One run of the demo.
#[derive(Clone, Copy)]
pub(super) struct World {
    pub(super) start: Second,
}

impl World {
    pub(super) fn starting_at(time: Timestamp) -> World {
        World { start: World::second_of(time) }
    }

    pub(super) fn second_of(time: Timestamp) -> Second {
        time.millis().div_euclid(1_000)
    }

    /// Returns the site's requests per second.
    pub(super) fn traffic(self, site: &Site, second: Second) -> f64 {
        site.traffic * (1.0 + TRAFFIC_SWING * self.traffic_angle(site, second).sin())
    }

    /// Returns the site's requests in a period: the integral of its [traffic](World::traffic).
    pub(super) fn requests(self, site: &Site, period: &Range<Second>) -> f64 {
        let swing = self.traffic_angle(site, period.start).cos() - self.traffic_angle(site, period.end).cos();
        let seconds = (period.end - period.start) as f64;
        site.traffic * (seconds + TRAFFIC_SWING * swing * TRAFFIC_CYCLE as f64 / TAU)
    }

    fn traffic_angle(self, site: &Site, second: Second) -> f64 {
        let cycles = (second - self.start) as f64 / TRAFFIC_CYCLE as f64;
        (cycles + site.phase) * TAU
    }

    /// Returns what is going wrong at the site.
    pub(super) fn trouble(self, site: &Site, second: Second) -> Option<Trouble> {
        let Schedule { every, lasts, began } = site.trouble.schedule();
        ((second - self.start + began).rem_euclid(every) < lasts).then_some(site.trouble)
    }

    /// Returns for how many seconds of a period the site has its trouble.
    pub(super) fn troubled_seconds(self, site: &Site, period: &Range<Second>) -> Second {
        let Schedule { every, lasts, began } = site.trouble.schedule();
        let until = |second: Second| {
            let elapsed = second - self.start + began;
            elapsed.div_euclid(every) * lasts + elapsed.rem_euclid(every).min(lasts)
        };
        until(period.end) - until(period.start)
    }
}

/// Repeatable random numbers.
pub(super) struct Dice(DefaultHasher);

impl Dice {
    pub(super) fn new(seed: impl Hash) -> Dice {
        let mut hasher = DefaultHasher::new();
        seed.hash(&mut hasher);
        Dice(hasher)
    }

    pub(super) fn number(&mut self) -> u64 {
        self.0.write_u8(0);
        self.0.finish()
    }

    /// Returns a number from `least` to `most`.
    pub(super) fn between(&mut self, least: u64, most: u64) -> u64 {
        least + self.number() % (most - least + 1)
    }

    /// Returns a number from 0 to below 1.
    pub(super) fn fraction(&mut self) -> f64 {
        (self.number() >> 11) as f64 / (1_u64 << 53) as f64
    }

    pub(super) fn chance(&mut self, probability: f64) -> bool {
        self.fraction() < probability
    }

    pub(super) fn pick<'a, T>(&mut self, choices: &'a [T]) -> &'a T {
        &choices[self.number() as usize % choices.len()]
    }

    /// Returns how often something happens in a second, if it does `rate` times on average.
    pub(super) fn occurrences(&mut self, rate: f64) -> u64 {
        (rate + self.fraction()) as u64
    }

    /// Returns a duration around `typical`, with a long tail.
    pub(super) fn latency(&mut self, typical: u64) -> u64 {
        let tail = -(1.0 - self.fraction()).ln();
        (typical as f64 * (0.6 + 0.5 * tail)) as u64
    }

    /// Returns a time within the second.
    pub(super) fn time_in(&mut self, second: Second) -> Timestamp {
        Timestamp::from_millis(second * 1_000 + self.between(0, 999) as i64)
    }
}
