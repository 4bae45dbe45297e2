//! Keeps reporting an anomaly until the series is back to normal.
//!
//! A [`Detector`] reports changes, and soon takes a new level for normal. An alert that followed it would resolve in
//! the middle of an outage, fire at the recovery, and miss the next outage.

use crate::detector::LOCAL;
use crate::limits::LEARNING;
use crate::range::EXTREMES;
use crate::{Detector, Sign, Verdict};

const DAY_MS: i64 = 86_400_000;

/// A [`Detector`] for alerts. A spike or drop lasts until the series returns, or for a day. An outage, which is a drop
/// to zero, has no such limit.
#[derive(Clone, Debug)]
pub struct Monitor {
    detector: Detector,
    /// The number of values after which a new level is accepted.
    patience: usize,
    /// It is kept after its end, until the detector has caught up with the recovery.
    deviation: Option<Deviation>,
    /// The latest outage that was long enough to teach the detector that zero is normal.
    outage: Option<Verdict>,
}

#[derive(Clone, Copy, Debug)]
struct Deviation {
    /// Its strongest verdict.
    verdict: Verdict,
    /// The level that the series has left.
    normal: f64,
    /// What would be normal now, which differs if there is a season.
    expected: f64,
    /// A value that is this close to normal has returned.
    margin: f64,
    /// The season from before it began.
    period: Option<usize>,
    /// The number of values since the first, and how many of the latest ones were normal.
    age: usize,
    returned: usize,
}

impl Monitor {
    /// Takes the time between two values.
    pub fn new(interval_ms: i64) -> Monitor {
        let patience = LEARNING.max((DAY_MS / interval_ms.max(1)) as usize);
        Monitor { detector: Detector::default(), patience, deviation: None, outage: None }
    }

    /// Returns the number of values after which a new level other than zero is normal.
    pub fn patience(&self) -> usize {
        self.patience
    }

    /// Like [`Detector::judge`].
    pub fn judge(&mut self, value: f64) -> Option<Verdict> {
        let level = self.detector.level().unwrap_or(value);
        let lasts = self.follow(value);
        let repeated = self.outage.filter(|_| value == 0.0 && self.detector.expects_activity());
        let mut verdict = self.detector.judge(value)?;

        if let Some(deviation) = &mut self.deviation {
            if lasts {
                deviation.intensify(verdict);
                if value == 0.0 && deviation.is_learned() {
                    self.outage = Some(deviation.verdict);
                }
                return Some(Verdict { expected: deviation.expected, ..deviation.verdict });
            }
            if deviation.is_recovery(value, verdict) {
                return Some(Verdict { score: 0.0, expected: deviation.expected, ..verdict });
            }
        }
        if let Some(outage) = repeated.filter(|_| !verdict.is_anomaly()) {
            verdict = Verdict { expected: level, ..outage };
        }
        // A single value does not show whether a small shift of the mean lasts.
        if verdict.is_anomaly() && (verdict.sign.width() == 1 || value == 0.0) {
            self.begin(value, verdict, level);
        }
        Some(verdict)
    }

    /// Advances the deviation. Returns whether `value` continues it.
    fn follow(&mut self, value: f64) -> bool {
        let Some(deviation) = &mut self.deviation else { return false };
        deviation.age += 1;
        if !value.is_finite() {
            return false;
        }
        let seasonal = |period| self.detector.seasons().expected(period, deviation.age, deviation.expected);
        deviation.expected = deviation.period.and_then(seasonal).unwrap_or(deviation.normal);
        let is_accepted = deviation.age >= self.patience && value != 0.0;
        let lasts = !is_accepted && deviation.is_continued_by(value);
        deviation.returned = if lasts { 0 } else { deviation.returned + 1 };
        if deviation.returned > LOCAL {
            self.deviation = None;
        }
        lasts
    }

    fn begin(&mut self, value: f64, verdict: Verdict, level: f64) {
        let normal = match (verdict.sign, self.deviation) {
            (Sign::SeasonalJump | Sign::Season | Sign::Shift, _) => verdict.expected,
            // The latest values are those of the previous deviation.
            (_, Some(previous)) => previous.expected,
            (_, None) => level,
        };
        let distance = (value - normal).abs();
        let limit = distance * (1.0 - verdict.score) / verdict.score;
        // What is normal may drift meanwhile, so the detector's own limit can be too strict.
        let margin = limit.max(normal.abs() / 2.0).min(distance / 2.0);
        let period = self.detector.seasons().period();
        self.deviation = Some(Deviation { verdict, normal, expected: normal, margin, period, age: 0, returned: 0 });
    }
}

impl Deviation {
    /// Returns how far `value` lies beyond `usual`, in the direction of the deviation.
    fn beyond(&self, value: f64, usual: f64) -> f64 {
        if self.verdict.direction.is_gt() { value - usual } else { usual - value }
    }

    /// Whether it has lasted for so long that the detector would not report it again.
    fn is_learned(&self) -> bool {
        self.age - self.returned >= EXTREMES
    }

    fn is_continued_by(&self, value: f64) -> bool {
        let is_relapse = self.is_learned() && (value == 0.0 || self.beyond(value, self.expected) > self.margin);
        let is_over = self.returned > 0 && !is_relapse;
        let is_out_of_season = self.beyond(value, self.expected) > self.margin.min(self.expected.abs() / 2.0);
        !is_over && is_out_of_season && self.beyond(value, self.normal) > self.margin
    }

    /// The first value may show only a part of the change.
    fn intensify(&mut self, verdict: Verdict) {
        if verdict.direction == self.verdict.direction {
            self.verdict.score = self.verdict.score.max(verdict.score);
        }
    }

    /// Whether a normal value is reported only because the detector got used to the deviation.
    fn is_recovery(&self, value: f64, verdict: Verdict) -> bool {
        verdict.is_anomaly() && self.is_learned() && (value - self.expected).abs() <= self.margin
    }
}
