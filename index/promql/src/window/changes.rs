//! `changes` and `resets`, which compare each sample with the one before.

use super::start_times::Counted;
use super::{Sample, SampleValue, Window};

pub(super) fn changes(window: &Window<'_>) -> usize {
    count_pairs(window, |previous, current| match (previous.value, current.value) {
        (SampleValue::Float(a), SampleValue::Float(b)) => a != b && !(a.is_nan() && b.is_nan()),
        (SampleValue::Histogram(a), SampleValue::Histogram(b)) => !a.has_same_observations(b),
        _ => true,
    })
}

pub(super) fn resets(window: &Window<'_>) -> usize {
    let counted = |sample: &Sample<'_>| Counted { start_time: sample.start_time, time: sample.time };
    count_pairs(window, |previous, current| match (previous.value, current.value) {
        _ if counted(current).restarted_after(counted(previous)) => true,
        (SampleValue::Float(a), SampleValue::Float(b)) => b < a,
        (SampleValue::Histogram(a), SampleValue::Histogram(b)) => a.is_gauge() != b.is_gauge() || b.was_reset(a),
        _ => true,
    })
}

/// Counts the pairs of neighbouring samples that pass `test`.
fn count_pairs(window: &Window<'_>, test: impl Fn(&Sample<'_>, &Sample<'_>) -> bool) -> usize {
    window.samples().zip(window.samples().skip(1)).filter(|(previous, current)| test(previous, current)).count()
}
