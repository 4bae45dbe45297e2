//! Tests the detectors on seeded series of the kinds that people bring.

use crate::limits::{HISTORY, LEARNING};
use crate::peers::{Member, Mix, compare};
use crate::{Detector, Monitor, rounded};

struct Random(u64);

impl Random {
    fn uniform(&mut self) -> f64 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 11) as f64 / (1u64 << 53) as f64
    }

    fn poisson(&mut self, mean: f64) -> f64 {
        let end = (-mean).exp();
        let products = std::iter::successors(Some(self.uniform()), |product| Some(product * self.uniform()));
        products.take_while(|product| *product > end).count() as f64
    }
}

fn counts(length: usize, mean: impl Fn(usize) -> f64) -> Vec<f64> {
    let mut random = Random(length as u64);
    (0..length).map(|index| random.poisson(mean(index))).collect()
}

fn found(values: &[f64]) -> Vec<usize> {
    let mut detector = Detector::default();
    (0..values.len()).filter(|at| detector.judge(values[*at]).is_some_and(|verdict| verdict.is_anomaly())).collect()
}

/// Returns the first and last position of each stretch that a monitor of five-minute values reports.
fn alerts(values: &[f64]) -> Vec<(usize, usize)> {
    let mut monitor = Monitor::new(300_000);
    let is_reported = |at: &usize| monitor.judge(values[*at]).is_some_and(|verdict| verdict.is_anomaly());
    let reported: Vec<usize> = (0..values.len()).filter(is_reported).collect();
    reported.chunk_by(|a, b| a + 1 == *b).map(|run| (run[0], run[run.len() - 1])).collect()
}

fn office_hours(hour: usize) -> f64 {
    if (8..18).contains(&(hour % 24)) { 300.0 } else { 20.0 }
}

#[test]
fn noise_constants_trends_and_seasons_are_quiet() {
    for mean in [0.0, 0.1, 1.0, 10.0, 300.0] {
        assert_eq!(found(&counts(1_500, |_| mean)), [], "{mean}");
    }
    assert_eq!(found(&vec![0.1; HISTORY + 100]), []);
    assert_eq!(found(&(0..1_500).map(f64::from).collect::<Vec<_>>()), []);
    assert_eq!(found(&counts(1_000, office_hours)), []);
}

#[test]
fn a_huge_spike_hides_neither_a_smaller_one_nor_a_drop() {
    for length in [60, 200, 1_500] {
        let mut values = counts(length, |_| 200.0);
        values[length - 25] = 1e6;
        values[length - 20] = 600.0;
        values[length - 10..length - 7].fill(0.0);
        assert_eq!(found(&values), [25, 20, 10, 9, 8].map(|back| length - back));
    }
}

#[test]
fn a_new_level_becomes_normal() {
    let found = found(&counts(1_000, |at| if at < 500 { 100.0 } else { 400.0 }));
    assert_eq!(found.first(), Some(&500));
    assert!(found.iter().all(|at| *at < 520), "{found:?}");
}

#[test]
fn an_alert_lasts_as_long_as_its_outage_and_the_recovery_is_none() {
    let steady: fn(usize) -> f64 = |_| 200.0;
    // After a month without events, the season has to be learned again.
    for (usual, longest) in [(steady, 700), (office_hours, 100)] {
        for length in [1, 8, 30, longest] {
            let mut values = counts(1_500, usual);
            values[490..490 + length].fill(0.0);
            let mut alerts = alerts(&values);
            // Noise causes a rare anomaly of its own.
            alerts.retain(|(first, _)| (400..550 + length).contains(first));
            assert_eq!(alerts, [(490, 489 + length)]);
        }
    }
}

#[test]
fn an_outage_by_day_is_not_excused_by_quiet_nights() {
    for hour in [9, 12, 14] {
        let mut values = counts(1_700, |at| office_hours(at / 12));
        let first = 5 * 288 + hour * 12;
        values[first..first + 30].fill(0.0);
        assert!(alerts(&values).contains(&(first, first + 29)), "{hour}");
    }
}

#[test]
fn an_outage_hides_neither_a_relapse_nor_the_next_one() {
    let mut values = counts(1_500, |_| 200.0);
    let outages = [(500, 540), (543, 560), (1_000, 1_050)];
    for (first, last) in outages {
        values[first..=last].fill(0.0);
    }
    assert_eq!(alerts(&values), outages);
}

#[test]
fn an_alert_ends_with_the_backlog_that_follows_an_outage() {
    let mut values = counts(1_000, |_| 200.0);
    values[500..560].fill(0.0);
    values[560..563].fill(4_000.0);
    assert_eq!(alerts(&values), [(500, 562)]);
}

#[test]
fn an_alert_outlasts_a_partial_recovery_and_accepts_a_new_level_after_a_day() {
    let mut values = counts(1_000, |at| if at < 500 { 100.0 } else { 400.0 });
    values[500..520].fill(5_000.0);
    assert_eq!(alerts(&values), [(500, 787)]);
}

#[test]
fn a_shift_within_the_noise_is_found_by_its_mean() {
    let found = found(&counts(1_000, |at| if at < 800 { 100.0 } else { 115.0 }));
    assert!(matches!(found[..], [800..864]), "{found:?}");
}

#[test]
fn daytime_traffic_at_night_is_unusual_even_after_a_gap() {
    let mut values = counts(400, office_hours);
    values[200..205].fill(f64::NAN);
    values[14 * 24 + 3] = 300.0;
    assert_eq!(found(&values), [14 * 24 + 3]);
}

#[test]
fn a_nightly_job_is_routine_from_its_third_run() {
    assert_eq!(found(&counts(2_000, |at| if at % 288 == 100 { 600.0 } else { 50.0 })), [100, 388]);
}

#[test]
fn gaps_are_not_learned_and_extremes_keep_the_score_in_range() {
    let mut detector = Detector::default();
    for _ in 0..LEARNING {
        assert_eq!([f64::NAN, f64::INFINITY, 0.0].map(|value| detector.judge(value)), [None; 3]);
    }
    for value in [0.0, f64::MAX, f64::MIN, -0.0, 5e-324].repeat(100) {
        let verdict = detector.judge(value).expect("it has learned");
        assert!((0.0..=1.0).contains(&verdict.score) && verdict.expected.is_finite(), "{verdict:?}");
    }
}

#[test]
fn numbers_are_rounded_for_reading() {
    assert_eq!([0.0, 0.012_34, -12.0, 1_234.6, 2e20].map(rounded), ["0", "0.0123", "-12", "1235", "2.00e20"]);
}

#[test]
fn only_a_member_that_changes_without_its_group_has_left() {
    const WEB: [u64; 3] = [90, 10, 0];
    const DATABASE: [u64; 3] = [0, 20, 80];
    let mix = |counts: [u64; 3]| Mix::of_counts((0..).zip(counts));
    let left = |current: &[[u64; 3]]| {
        let usual = [WEB, WEB, WEB, WEB, DATABASE, DATABASE, DATABASE];
        let member = |at: usize| Member { usual: mix(usual[at]), current: mix(*current.get(at).unwrap_or(&usual[at])) };
        compare(&(0..usual.len()).map(member).collect::<Vec<_>>()).departures.into_keys().collect::<Vec<_>>()
    };
    assert_eq!(left(&[WEB, DATABASE]), [1], "it looks like another group");
    assert_eq!(left(&[DATABASE; 4]), [], "all have changed");
    assert_eq!(left(&[[9_000, 1_000, 0]]), [], "it is only busier");
    assert_eq!(left(&[[6, 4, 0]]), [], "few events vary by chance");
}
