//! Sums, variances and quantiles of floats.

/// A sum that keeps what rounding loses, so that small terms survive large ones that cancel each other.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Sum {
    pub(super) rounded: f64,
    pub(super) lost: f64,
}

impl Sum {
    pub(crate) fn add(&mut self, value: f64) {
        self.lost += rounding_loss(self.rounded, value);
        self.rounded += value;
    }

    pub(crate) fn total(self) -> f64 {
        self.rounded + self.lost
    }
}

impl FromIterator<f64> for Sum {
    fn from_iter<I: IntoIterator<Item = f64>>(values: I) -> Sum {
        let mut sum = Sum::default();
        values.into_iter().for_each(|value| sum.add(value));
        sum
    }
}

/// Returns the exact difference between the sum of `a` and `b` and the float `a + b`.
pub(super) fn rounding_loss(a: f64, b: f64) -> f64 {
    let rounded = a + b;
    let loss = if a.abs() >= b.abs() { (a - rounded) + b } else { (b - rounded) + a };
    if rounded.is_finite() { loss } else { 0.0 }
}

/// The variance of a population, by Welford's method.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Spread {
    count: f64,
    mean: f64,
    /// The sum of the squared distances from the mean.
    squares: f64,
}

impl Spread {
    pub(crate) fn add(&mut self, value: f64) {
        self.count += 1.0;
        let distance = value - self.mean;
        self.mean += distance / self.count;
        self.squares += distance * (value - self.mean);
    }

    /// Returns `None` without values.
    pub(crate) fn variance(&self) -> Option<f64> {
        (self.count > 0.0).then(|| self.squares / self.count)
    }
}

/// Returns the result that every kind of quantile has if it is not from 0 to 1.
pub(crate) fn quantile_out_of_range(quantile: f64) -> Option<f64> {
    if (0.0..=1.0).contains(&quantile) { None } else { Some(quantile * f64::INFINITY) }
}

/// Returns a quantile of `values`, which it reorders, interpolated between the two nearest. NaN is the least value.
pub(crate) fn quantile(quantile: f64, values: &mut [f64]) -> Option<f64> {
    let last = values.len().checked_sub(1)?;
    if let Some(result) = quantile_out_of_range(quantile) {
        return Some(result);
    }
    let rank = quantile * last as f64;
    let order = |a: &f64, b: &f64| b.is_nan().cmp(&a.is_nan()).then(a.total_cmp(b));
    let (_, lower, above) = values.select_nth_unstable_by(rank as usize, order);
    let upper = above.iter().copied().min_by(order).unwrap_or(*lower);
    Some(*lower * (1.0 - rank.fract()) + upper * rank.fract())
}

/// Returns the lesser value, or NaN if either is NaN.
pub(crate) fn min(a: f64, b: f64) -> f64 {
    if a.is_nan() || b.is_nan() { f64::NAN } else { a.min(b) }
}

/// Returns the greater value, or NaN if either is NaN.
pub(crate) fn max(a: f64, b: f64) -> f64 {
    -min(-a, -b)
}
