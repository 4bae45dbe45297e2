//! Judges each value of a series by the values before it.
//!
//! Each [`Sign`] is a quantity with a learned [`Range`]. A value is an anomaly if one of them leaves its range. While
//! the series settles after that, only glaring values are reported, so that one incident does not become fifty.

use std::cmp::Ordering;

use crate::limits::LEARNING;
use crate::range::{Excess, Range, Slack};
use crate::season::Seasons;
use crate::sorted::SortedWindow;

/// The local level is the median of this many values.
pub(crate) const LOCAL: usize = 16;
/// The number of values whose mean shows a shift of the level.
const SHIFT_WIDTH: usize = 64;
/// The number of values whose mean shows a departure from the season.
const SEASON_WIDTH: usize = 16;
/// Differences from a prediction are noisier than values, so they must beat their record by this factor.
const JUMP_MARGIN: f64 = 1.25;
const SEASON_MARGIN: f64 = 1.1;
/// A series has settled after this many values without an unusual one.
const SETTLING: usize = 48;
/// A change is sudden if one step makes up this share of it.
const SUDDEN: f64 = 0.4;
/// A series with fewer values may not have shown a whole day yet.
const YOUNG: usize = 288;
/// Small counts rise by this much more than their standard deviation suggests.
const COUNT_SLACK: f64 = 3.0;
/// Smaller relative differences are rounding errors.
const ROUNDING: f64 = 1e-6;
/// Values are capped here, so that their sums and differences stay finite.
const MAGNITUDE_MAX: f64 = 1e300;

/// What can be unusual about a value.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Sign {
    /// The value itself.
    #[default]
    Value,
    /// Its distance from the values just before it.
    Jump,
    /// Its distance from the values at the same time of earlier days or weeks.
    SeasonalJump,
    /// The mean of the latest values.
    Shift,
    /// The distance of the latest values from those of earlier days or weeks.
    Season,
}

impl Sign {
    /// Returns how many of the latest values the sign is about.
    pub fn width(self) -> usize {
        match self {
            Sign::Value | Sign::Jump | Sign::SeasonalJump => 1,
            Sign::Shift => SHIFT_WIDTH,
            Sign::Season => SEASON_WIDTH,
        }
    }
}

/// The judgement of one value.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Verdict {
    /// From 0 to 1. At 0.5, the strongest sign is at its limit, and at 0.9 nine times as far out.
    pub score: f64,
    /// The value that would have been normal.
    pub expected: f64,
    /// The strongest sign.
    pub sign: Sign,
    /// Whether that sign is above or below its usual range.
    pub direction: Ordering,
}

impl Verdict {
    pub fn is_anomaly(&self) -> bool {
        self.score > 0.5
    }
}

/// A streaming detector for one series of evenly spaced values. Its verdicts are the same on every platform.
#[derive(Clone, Debug)]
pub struct Detector {
    value: Range,
    jump: Range,
    seasonal_jump: Range,
    shift: Range,
    season: Range,
    local: SortedWindow,
    seasons: Seasons,
    learned: usize,
    has_fractions: bool,
    was_glaring: bool,
    /// How many more usual values it takes for the series to settle.
    unsettled: usize,
}

impl Default for Detector {
    fn default() -> Detector {
        Detector {
            value: Range::new(1, 1.0),
            jump: Range::new(1, JUMP_MARGIN),
            seasonal_jump: Range::new(1, JUMP_MARGIN),
            shift: Range::new(SHIFT_WIDTH, 1.0),
            season: Range::new(SEASON_WIDTH, SEASON_MARGIN),
            local: SortedWindow::new(LOCAL),
            seasons: Seasons::default(),
            learned: 0,
            has_fractions: false,
            was_glaring: false,
            unsettled: 0,
        }
    }
}

impl Detector {
    /// Judges the next value, and learns it. Returns `None` for the first [`LEARNING`] values, and for a gap: NaN or
    /// an infinity.
    pub fn judge(&mut self, value: f64) -> Option<Verdict> {
        if !value.is_finite() {
            self.skip();
            return None;
        }
        let value = value.clamp(-MAGNITUDE_MAX, MAGNITUDE_MAX);
        self.has_fractions |= value.fract() != 0.0;
        let verdict = self.compare(value);
        self.local.push(value);
        self.seasons.add(value);
        self.learned += 1;
        (self.learned > LEARNING).then_some(verdict)
    }

    /// Returns the median of the latest values.
    pub(crate) fn level(&self) -> Option<f64> {
        self.local.median()
    }

    pub(crate) fn seasons(&self) -> &Seasons {
        &self.seasons
    }

    /// Whether a zero would be out of place now: the latest values are all far from it, and so is most of the history.
    pub(crate) fn expects_activity(&self) -> bool {
        let Some(level) = self.level() else { return false };
        let is_steady = self.local.percentile(0).is_some_and(|least| least > level / 2.0);
        let is_rarely_idle = self.value.percentile(20).is_some_and(|low| low > 0.0);
        is_steady && is_rarely_idle && !self.seasons.is_routine(0.0, level, self.seasons.period())
    }

    /// Fills a gap with a likely value, so that the seasons stay in step.
    fn skip(&mut self) {
        if let Some(likely) = self.seasons.before(self.seasons.period().unwrap_or(1)) {
            self.seasons.add(likely);
        }
    }

    fn compare(&mut self, value: f64) -> Verdict {
        let overall = self.value.median().unwrap_or(value);
        let local = self.local.median().unwrap_or(value);
        let period = self.seasons.period();
        let seasonal = period.and_then(|period| self.seasons.expected(period, 0, value));
        let usual = seasonal.unwrap_or(overall);
        let slack = self.slack(overall);
        let is_settled = self.unsettled == 0;
        let is_routine = self.seasons.is_routine(value, local, period);
        let is_recovery = !is_settled && (value - usual).abs() < (local - usual).abs();

        let mut findings = Findings::default();
        let of_value = self.value.add(value, slack);
        if !is_routine {
            findings.add(Sign::Value, self.discount_gradual(of_value, value, overall));
        }
        let of_jump = self.jump.add(value - local, slack);
        if !is_routine && !is_recovery {
            findings.add(Sign::Jump, self.discount_gradual(of_jump, value, local));
        }
        findings.add(Sign::Shift, self.shift.add(value, slack));
        if let Some((period, seasonal)) = period.zip(seasonal) {
            for (sign, range) in [(Sign::SeasonalJump, &mut self.seasonal_jump), (Sign::Season, &mut self.season)] {
                let excess = range.add(value - seasonal, slack);
                // Noise differs between day and night, so the range must have seen both.
                if range.learned() >= period && !is_routine {
                    findings.add(sign, excess);
                }
            }
        }

        self.unsettled = if findings.strongest.excess > 1.0 { SETTLING } else { self.unsettled.saturating_sub(1) };
        self.was_glaring = findings.glaring.excess > 1.0;
        let Finding { sign, excess, is_high } = if is_settled { findings.strongest } else { findings.glaring };
        let expected = match sign {
            _ if excess <= 1.0 => seasonal.unwrap_or(local),
            Sign::Jump => local,
            Sign::Value | Sign::Shift | Sign::SeasonalJump | Sign::Season => usual,
        };
        let direction = if is_high { Ordering::Greater } else { Ordering::Less };
        Verdict { score: 1.0 - 1.0 / (1.0 + excess), expected, sign, direction }
    }

    /// A value that was reached in small steps is never glaring. In a young series it is no record either, because
    /// every first morning sets records.
    fn discount_gradual(&self, excess: Excess, value: f64, usual: f64) -> Excess {
        let step = (value - self.seasons.before(1).unwrap_or(value)).abs();
        if self.was_glaring || step >= SUDDEN * (value - usual).abs() {
            return excess;
        }
        let over_record = if self.learned < YOUNG { 0.0 } else { excess.over_record };
        Excess { over_record, over_bulk: 0.0, ..excess }
    }

    fn slack(&self, level: f64) -> Slack {
        let rounding = (level.abs() * ROUNDING).max(f64::MIN_POSITIVE);
        if self.has_fractions {
            return Slack { above: rounding, below: rounding };
        }
        // A steady count may be off by one, unless that is most of it.
        Slack { above: rounding + COUNT_SLACK, below: rounding + (level.abs() / 2.0).min(1.0) }
    }
}

#[derive(Clone, Copy, Debug, Default)]
struct Finding {
    sign: Sign,
    excess: f64,
    is_high: bool,
}

/// The strongest signs of one value.
#[derive(Debug, Default)]
struct Findings {
    strongest: Finding,
    /// Counts only how far the value itself lies beyond the bulk of the history.
    glaring: Finding,
}

impl Findings {
    fn add(&mut self, sign: Sign, excess: Excess) {
        let is_high = excess.is_high;
        let over_bulk = if sign.width() == 1 { excess.over_bulk } else { 0.0 };
        if over_bulk > self.glaring.excess {
            self.glaring = Finding { sign, excess: over_bulk, is_high };
        }
        let excess = over_bulk.max(excess.over_record);
        if excess > self.strongest.excess {
            self.strongest = Finding { sign, excess, is_high };
        }
    }
}
