//! Tests of the transitions, with one observation a second.

use std::collections::BTreeSet;
use std::time::Duration;

use proptest::prelude::*;

use super::*;

/// `x` holds, `.` is clear and `?` is unknown. Returns a letter for each phase, and the number of incidents.
fn run(seconds: [u64; 3], conditions: &str) -> (String, usize) {
    let [pending, keep_firing, flap_window] = seconds.map(Duration::from_secs);
    let timing = Timing { pending, keep_firing, flap_window };
    let mut lifecycle = Lifecycle::default();
    let mut phases = String::new();
    let mut incidents = BTreeSet::new();
    for (second, letter) in (0..).zip(conditions.chars()) {
        let condition = match letter {
            'x' => Condition::Holds,
            '.' => Condition::Clear,
            _ => Condition::Unknown,
        };
        lifecycle.observe(condition, Timestamp::from_millis(second * 1_000), &timing);
        incidents.extend(lifecycle.open().map(|open| open.since));
        phases.push(match lifecycle.phase() {
            Phase::Pending => 'p',
            Phase::Firing => 'F',
            Phase::Unknown => '?',
            Phase::Recovering => 'r',
            Phase::Flapping => '~',
            Phase::Resolved => '.',
        });
    }
    (phases, incidents.len())
}

#[test]
fn each_setting_delays_its_transition() {
    let cases = [
        ([0, 0, 0], "x.x.", "F.F.", 2),
        ([2, 0, 0], "xx.xxx.", "pp.ppF.", 1),
        ([0, 2, 0], "x..x...", "FrrFrr.", 1),
        ([2, 0, 0], "?x??x??.", ".p??F??.", 1),
        ([0, 1, 3], "x.x....", "Fr~~~~.", 1),
        ([0, 1, 3], "x.xxxx..", "Fr~~~Fr.", 1),
        ([1, 0, 3], "xx..xx....", "pF..p~~~~.", 1),
        ([0, 0, 3], "x...x", "F...F", 2),
    ];
    for (timing, conditions, phases, incidents) in cases {
        assert_eq!(run(timing, conditions), (phases.to_owned(), incidents), "{timing:?} {conditions}");
    }
}

proptest! {
    #[test]
    fn a_steady_condition_decides_whatever_came_before(timing in [0u64..5, 0u64..5, 0u64..5], past in "[x.?]{0,30}") {
        let last_phase = |steady: &str| run(timing, &(past.clone() + &steady.repeat(10))).0.pop();
        prop_assert_eq!(last_phase("x"), Some('F'));
        prop_assert_eq!(last_phase("."), Some('.'));
    }
}
