//! Numeric aggregates that do not depend on the order or grouping of their inputs.

use std::collections::BTreeMap;

/// Aggregation state for sum, mean, minimum and maximum.
///
/// The sum is fixed-point in steps of 2^-32 (2.3e-10), so that it does not depend on order. Numbers are clamped to
/// ±2^63. NaN and infinities are ignored.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Numbers {
    pub(super) count: u64,
    /// In steps of 2^-32.
    pub(super) sum: i128,
    /// Minimum and maximum; both 0 if empty.
    pub(super) ends: (f64, f64),
}

const STEPS: f64 = 4_294_967_296.0;
const GREATEST: f64 = 9_223_372_036_854_775_808.0;

/// Returns a number within the range that sums can hold, or `None` if it is not finite.
pub(super) fn summable(number: f64) -> Option<f64> {
    number.is_finite().then(|| number.clamp(-GREATEST, GREATEST) + 0.0)
}

impl Numbers {
    pub(super) fn add(&mut self, number: f64) {
        if let Some(number) = summable(number) {
            self.merge(&Numbers { count: 1, sum: (number * STEPS).round() as i128, ends: (number, number) });
        }
    }

    pub(super) fn merge(&mut self, other: &Numbers) {
        self.ends = match (self.count, other.count) {
            (_, 0) => self.ends,
            (0, _) => other.ends,
            _ => (self.ends.0.min(other.ends.0), self.ends.1.max(other.ends.1)),
        };
        self.count = self.count.saturating_add(other.count);
        // Wraps only for values that real events cannot produce: a forged partial must not crash a node.
        self.sum = self.sum.wrapping_add(other.sum);
    }

    pub(super) fn sum(&self) -> f64 {
        self.sum as f64 / STEPS
    }

    pub(super) fn mean(&self) -> Option<f64> {
        (self.count > 0).then(|| self.sum() / self.count as f64)
    }
}

/// A histogram bucketed by the first six significant bits, so a quantile is off by at most 1/64 (1.6 %). Numbers closer
/// to 0 than 2^-32 count as 0; larger ones are clamped to ±2^63.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Histogram(pub(super) BTreeMap<i16, u64>);

/// Mantissa bits that select a bucket.
const DIGITS: u32 = 5;
/// The binary exponent of the smallest numbers distinguished from 0.
const POWER_MIN: i64 = -32;
const POWER_MAX: i64 = 62;
/// Maximum number of buckets on either side of 0.
pub(super) const PLACE_MAX: i16 = ((POWER_MAX - POWER_MIN + 1) << DIGITS) as i16;

impl Histogram {
    pub(super) fn add(&mut self, number: f64) {
        if number.is_finite() {
            *self.0.entry(place(number)).or_default() += 1;
        }
    }

    pub(super) fn merge(&mut self, other: &Histogram) {
        for (place, count) in &other.0 {
            let mine = self.0.entry(*place).or_default();
            *mine = mine.saturating_add(*count);
        }
    }

    /// Returns the quantile `share`, or `None` if the histogram is empty.
    pub(super) fn quantile(&self, share: f64) -> Option<f64> {
        let total = self.0.values().fold(0u64, |sum, count| sum.saturating_add(*count));
        let rank = (share * total.saturating_sub(1) as f64).round() as u64;
        let mut before = 0u64;
        let found = self.0.iter().find(|(_, count)| {
            before = before.saturating_add(**count);
            before > rank
        });
        found.map(|(place, _)| middle(*place))
    }
}

/// Returns the bucket of a number: 0 for 0, increasing with the number.
fn place(number: f64) -> i16 {
    let bits = number.abs().to_bits();
    let power = (bits >> 52) as i64 - 1_023;
    let digits = (bits >> (52 - DIGITS) & ((1 << DIGITS) - 1)) as i64;
    let place = match power {
        power if power < POWER_MIN => 0,
        power if power > POWER_MAX => i64::from(PLACE_MAX),
        power => ((power - POWER_MIN) << DIGITS) + digits + 1,
    };
    if number < 0.0 { -(place as i16) } else { place as i16 }
}

/// Returns the midpoint of a bucket.
fn middle(place: i16) -> f64 {
    if place == 0 {
        return 0.0;
    }
    let index = i64::from(place.unsigned_abs()) - 1;
    let power = (index >> DIGITS) + POWER_MIN;
    let digits = index & ((1 << DIGITS) - 1);
    let number =
        f64::from_bits((((power + 1_023) as u64) << 52) | ((digits as u64) << (52 - DIGITS)) | 1 << (51 - DIGITS));
    if place < 0 { -number } else { number }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_sum_keeps_small_parts_beside_great_ones() {
        let mut numbers = Numbers::default();
        [1e15, 0.25, -1e15, f64::NAN, f64::INFINITY].into_iter().for_each(|number| numbers.add(number));
        assert_eq!((numbers.count, numbers.sum(), numbers.ends), (3, 0.25, (-1e15, 1e15)));
        assert_eq!(Numbers::default().mean(), None);
    }

    proptest! {
        #[test]
        fn a_quantile_is_near_the_true_one(mut numbers in proptest::collection::vec(-1e6f64..1e6, 1..60), share in 0.0f64..=1.0) {
            let mut spread = Histogram::default();
            numbers.iter().for_each(|number| spread.add(*number));
            numbers.sort_by(f64::total_cmp);
            let wanted = numbers[(share * (numbers.len() - 1) as f64).round() as usize];
            let found = spread.quantile(share).expect("there are numbers");
            prop_assert!((found - wanted).abs() <= wanted.abs() / 64.0 + 1e-9, "{found} for {wanted}");
        }

        #[test]
        fn bucket_indexes_grow_with_the_number(a in any::<f64>(), b in any::<f64>()) {
            prop_assume!(a.is_finite() && b.is_finite() && a < b);
            prop_assert!(place(a) <= place(b));
            prop_assert!(place(a).abs() <= PLACE_MAX && middle(place(a)).is_finite());
        }
    }
}
